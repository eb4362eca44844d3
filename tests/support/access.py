"""Provides a cluster with access control, and callers that present an access token."""
import http.client
import json
import os
import socket
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.asking import Answer, ask, await_that
from support.cluster import Cluster
from support.levels import NEWEST
from support.member import Member
from support.user_environment import without_empty

ALL_KEYS = {'config': '*', 'allow': ['read', 'write']}
ALL_LOCKS = {'locks': '*', 'allow': ['read', 'acquire']}


def socket_of(member: Member) -> Path:
    return member.volume / 'gaveld.sock'


@dataclass
class Caller:
    member: Member
    token: str = ''
    is_at_socket: bool = False

    @property
    def token_id(self) -> str:
        return self.token.split('_')[1]

    def at(self, member: Member) -> 'Caller':
        return Caller(member, self.token, self.is_at_socket)

    def connect(self) -> http.client.HTTPConnection:
        connection = self.member.connect()
        if self.is_at_socket:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(30)
            connection.sock.connect(str(socket_of(self.member)))
        return connection

    def fields(self) -> dict[str, str]:
        return {'Authorization': f'Bearer {self.token}'} if self.token else {}

    def ask(self, method: str, target: str, body: object = None, **fields: str) -> Answer:
        connection = self.connect()
        named = {name.replace('_', '-'): value for name, value in fields.items()}
        answer = ask(connection, method, target if target.startswith('/') else f'/v1/{target}',
                     b'' if body is None else json.dumps(body).encode(),
                     {'Content-Type': 'application/json', **self.fields(), **named})
        connection.close()
        return answer

    def call(self, method: str, target: str, body: object = None, **fields: str) -> Any:
        answer = self.ask(method, target, body, **fields)
        assert answer.ok, f'{method} {target}: {answer}'
        return answer.json() if answer.body else None

    def watch(self, query: str) -> http.client.HTTPResponse:
        connection = self.connect()
        connection.request('GET', f'/v1/watch?{query}', headers=self.fields())
        return connection.getresponse()

    def open_session(self) -> str:
        return str(self.call('POST', 'sessions', {'ttl': '10m'})['id'])


def next_event(stream: http.client.HTTPResponse) -> Any:
    """Returns the next event that is not a bookmark, or None when the stream has closed."""
    kind = ''
    while line := stream.readline().decode():
        if line.startswith('event:'):
            kind = line[6:].strip()
        elif line.startswith('data:') and kind != 'bookmark':
            return {**json.loads(line[5:]), 'event': kind}
    return None


class AccessCluster(Cluster):
    def make_member(self) -> Member:
        member = super().make_member()
        member.options.append(f'--socket={socket_of(member)}')
        return member

    @property
    def root(self) -> Caller:
        return Caller(self.members[0], is_at_socket=True)

    @property
    def anonymous(self) -> Caller:
        return Caller(self.members[0])

    def await_serving(self, member: Member) -> None:
        await_that(f'{member.name} serves', lambda: not member.runs() or (
            member.ask('GET', '/readyz').ok and self.root.at(member).ask('GET', 'access').ok))
        assert member.runs(), f'{member.name} ended with {member.wait()}'

    def start(self) -> None:
        for member in self.members:
            if not member.runs():
                member.start()
        for member in self.members:
            self.await_serving(member)

    def status(self, member: Member) -> Any:
        return self.root.at(member).call('GET', 'status')

    def enable_access(self) -> None:
        self.start()
        await_that('the level has risen', lambda: self.status(self.members[0])['format_level'] == NEWEST)
        self.root.call('POST', 'access/enable')

    def restrict_anonymous(self) -> None:
        self.root.call('PUT', 'access/identities/anonymous', {'policies': []})

    def deny_by_default(self) -> None:
        self.enable_access()
        self.restrict_anonymous()

    def allow(self, name: str, *rules: object, is_operator: bool = False) -> None:
        # Below format level 9, a member may know only the empty name for "all names".
        if self.status(self.members[0])['format_level'] < 9:
            rules = json.loads(json.dumps(rules).replace('"*"', '""'))
        target = f'access/policies/{name}'
        creation = {} if rules or self.root.ask('GET', target).ok else {'If_None_Match': '*'}
        self.root.call('PUT', target, {'rules': rules, 'operator': is_operator}, **creation)

    def token_for(self, name: str, **more: str) -> Caller:
        made = self.root.call('POST', 'access/tokens', {'identity': name, **more})
        return Caller(self.members[0], made['token'])

    def enrol(self, name: str, *rules: object, is_operator: bool = False, **limits: int) -> Caller:
        """Creates an identity and a policy with this name, and returns a caller with its token."""
        self.allow(name, *rules, is_operator=is_operator)
        self.root.call('PUT', f'access/identities/{name}', {'policies': [name], 'limits': limits})
        return self.token_for(name)

    def revoke(self, caller: Caller) -> None:
        self.root.call('DELETE', f'access/tokens/{caller.token_id}')

    def environment(self) -> dict[str, str]:
        endpoints = ','.join(f'http://127.0.0.1:{each.port}' for each in self.members)
        return {'PATH': f'{self.run.programs}:{os.environ["PATH"]}', 'GAVEL_ENDPOINTS': endpoints,
                'XDG_CONFIG_HOME': str(self.folder / 'config')}

    def gavel(self, line: str, code: int = 0, typed: str = '', **variables: str) -> str:
        """Runs gavel and returns its output. A line that begins with `sudo` uses the first member's socket.
        """
        line = line.replace('sudo ', f'--endpoint unix:{socket_of(self.members[0])} ')
        ran = subprocess.run([self.run.programs / 'gavel', *line.split()], text=True, input=typed,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=self.folder,
                             env=without_empty({**self.environment(), **variables}), timeout=120)
        assert ran.returncode == code, f'gavel {line} ended with {ran.returncode}: {ran.stdout}'
        return ran.stdout
