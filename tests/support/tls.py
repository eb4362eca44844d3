"""Provides a cluster in which each member has its own certificates and keys."""
import json
import os
import socket
import ssl
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from support.asking import Answer, await_that
from support.authority import Authority, replace
from support.cluster import Cluster
from support.member import Member
from support.run import Run
from support.user_environment import without_empty

LOOPBACK = 'IP:127.0.0.1'


def file_of(member: Member, option: str) -> Path:
    return member.volume / f'{option}.pem'


def set_option(member: Member, option: str, value: object = None) -> None:
    """Sets an option for the member's next start. None removes the option."""
    member.options = [each for each in member.options if not each.startswith(f'--{option}=')]
    if value is not None:
        member.options.append(f'--{option}={value}')


def install(member: Member, option: str, *sources: Path) -> None:
    replace(file_of(member, option), *sources)
    set_option(member, option, file_of(member, option))


def await_log(member: Member, words: str, times: int = 1) -> None:
    await_that(f'{member.name} logs "{words}"', lambda: member.log().count(words) >= times)


def renew(member: Member, option: str, *sources: Path) -> None:
    """Replaces a file, and waits until the member has reloaded it."""
    before = member.log().count('certificates-reloaded')
    replace(file_of(member, option), *sources)
    await_log(member, 'certificates-reloaded', before + 1)


def expect_refused_start(member: Member, words: str, code: int = 1) -> None:
    member.log_file.write_text('')
    member.start()
    assert (member.wait(), words in member.log()) == (code, True), member.log()
    assert not member.directory.exists()


def read_all(connection: socket.socket) -> bytes:
    return b''.join(iter(lambda: connection.recv(1 << 16), b''))


class TlsCluster(Cluster):
    def __init__(self, run: Run, size: int = 3, options: Sequence[str] = ()) -> None:
        super().__init__(run, size, options)
        self.member_ca = Authority(self.folder / 'member-ca')
        self.client_ca = Authority(self.folder / 'client-ca')
        self.tester = self.client_ca.sign('tester')

    def context(self, certificate: Path | None, *authorities: Authority) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        for authority in authorities or [self.member_ca]:
            context.load_verify_locations(authority.file)
        if certificate:
            context.load_cert_chain(certificate)
        return context

    def secure_clients(self, member: Member) -> None:
        install(member, 'tls-cert', self.member_ca.sign(member.name, LOOPBACK))
        install(member, 'tls-client-ca', self.client_ca.file)
        member.context = self.context(self.tester)

    def secure_peers(self, member: Member) -> None:
        install(member, 'peer-cert', self.member_ca.sign(member.name))
        install(member, 'peer-ca', self.member_ca.file)

    def secure(self) -> None:
        for member in self.members:
            self.secure_clients(member)
            self.secure_peers(member)

    def ask_with(self, context: ssl.SSLContext | None, target: str = '/v1/status',
                 member: Member | None = None) -> Answer:
        member = member or self.members[0]
        before, member.context = member.context, context
        try:
            return member.ask('GET', target)
        finally:
            member.context = before

    def dial(self, context: ssl.SSLContext, port: int = 0) -> ssl.SSLSocket:
        plain = socket.create_connection(('127.0.0.1', port or self.members[0].port), 30)
        return context.wrap_socket(plain, server_hostname='127.0.0.1')

    def environment(self) -> dict[str, str]:
        """Returns the variables with which gavel presents the certificate `tester`."""
        endpoints = [f'{"https" if each.context else "http"}://127.0.0.1:{each.port}'
                     for each in self.members]
        return {'PATH': f'{self.run.programs}:{os.environ["PATH"]}', 'GAVEL_ENDPOINTS': ','.join(endpoints),
                'GAVEL_CA': str(self.member_ca.file), 'GAVEL_CERT': str(self.tester)}

    def gavel(self, line: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.run.programs / 'gavel', *line.split()], text=True, capture_output=True,
                              env=without_empty({**os.environ, **self.environment(), **variables}),
                              timeout=120)

    def findings(self, code: str) -> list[Any]:
        told = json.loads(self.gavel('doctor -o json').stdout)
        return [each for each in told['findings'] if each['code'] == code]

    def await_advice(self, code: str, words: str, who: str = '') -> None:
        await_that(f'the doctor says "{words}"', lambda: any(
            words in f'{each["what"]} {each["advice"]}' and who in json.dumps(each)
            for each in self.findings(code)))
