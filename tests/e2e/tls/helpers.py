"""Several TLS tests share these helpers."""
import socket
import subprocess
from pathlib import Path

from support.member import Member
from support.tls import TlsCluster, set_option

HEAD = b' HTTP/1.1\r\nHost: localhost\r\n'
STREAM = b'GET /v1/watch?prefix=' + HEAD + b'Accept: text/event-stream\r\n\r\n'
NO_FILES = {'GAVEL_CA': '', 'GAVEL_CERT': ''}


def read_until(connection: socket.socket, words: bytes) -> None:
    seen = b''
    while words not in seen:
        seen += (more := connection.recv(1 << 16))
        assert more, seen


def plain_members(member: Member) -> object:
    return member.status()['tls']['peers']['plain']


def has_alarm_with(member: Member, code: str, name: str, *words: str) -> bool:
    """Returns whether an alarm with this code has all the words in the named value.

    Each port raises its own alarms.
    """
    return any(each['code'] == code and all(part in each['values'][name] for part in words)
               for each in member.status()['active_alarms'])


def reload_failed(member: Member, *words: str) -> bool:
    return has_alarm_with(member, 'tls-reload-failed', 'reason', *words)


def add_socket(member: Member) -> Path:
    path = member.volume / 'gaveld.sock'
    set_option(member, 'socket', path)
    return path


def via_socket(cluster: TlsCluster, line: str) -> subprocess.CompletedProcess[str]:
    return cluster.gavel(f'--endpoint unix:{cluster.members[0].volume}/gaveld.sock {line}', **NO_FILES)
