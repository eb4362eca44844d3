"""Consul's API can listen on a Unix socket."""
import contextlib
import http.client
import signal
import socket
import stat
from pathlib import Path

from e2e.consul.agents import ConsulCluster
from support.access import socket_of
from support.asking import Answer, ask
from support.member import Member
from support.run import Run


def consul_socket(member: Member) -> Path:
    return socket_of(member).with_name('consul.sock')


class SocketCluster(ConsulCluster):
    """The first member spells the address as unix:PATH, and the others as unix://PATH."""

    def make_member(self) -> Member:
        member = super().make_member()
        scheme = 'unix:' if len(self.ports) == 1 else 'unix://'
        member.options[-1] = f'--consul-listen={scheme}{consul_socket(member)}'
        return member


def ask_socket(member: Member, method: str, target: str, body: bytes = b'', token: str = '',
               host: str = 'localhost') -> Answer:
    fields = {'Host': host, **({'X-Consul-Token': token} if token else {})}
    with contextlib.closing(http.client.HTTPConnection('localhost')) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(60)
        connection.sock.connect(str(consul_socket(member)))
        return ask(connection, method, f'/v1/{target}', body, fields)


def test_the_socket_serves_keys_after_a_crash_and_makes_no_caller_an_operator(run: Run) -> None:
    with SocketCluster(run) as cluster:
        first, second = cluster.members[:2]
        assert stat.S_IMODE(consul_socket(first).stat().st_mode) == 0o660
        assert ask_socket(first, 'PUT', 'kv/a', b'1').body == b'true'
        assert ask_socket(second, 'GET', 'kv/a?raw').body == b'1'

        cluster.stop(signal.SIGKILL)
        cluster.deny_by_default()
        token = cluster.enrol('ann', {'config': 'a', 'allow': ['read']}).token
        assert ask_socket(first, 'GET', 'kv/a?raw').status == 403
        assert ask_socket(first, 'GET', 'kv/a?raw', token=token).body == b'1'


def test_the_socket_refuses_a_foreign_host_but_not_its_own_path(run: Run) -> None:
    with SocketCluster(run, options=['--hosts=gavel.test']) as cluster:
        member = cluster.members[0]
        hosts = ['', str(consul_socket(member)), 'gavel.test', 'other.test']
        statuses = [ask_socket(member, 'GET', 'agent/self', host=host).status for host in hosts]
        assert statuses == [200, 200, 200, 400]
