"""Provides members that serve Consul's API, and kills their leaders."""
import contextlib
import http.client
import json
import subprocess
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.access import AccessCluster
from support.asking import Answer, ask, await_that
from support.levels import NEWEST
from support.member import Member
from support.ports import free_ports
from support.run import Run


@dataclass
class Agent:
    """Sends requests to any server that speaks Consul's API on this port."""
    port: int
    token: str = ''

    def ask(self, method: str, target: str, body: object = b'') -> Answer:
        with contextlib.closing(http.client.HTTPConnection('127.0.0.1', self.port, timeout=60)) as connection:
            sent = body if isinstance(body, bytes) else json.dumps(body).encode()
            fields = {'X-Consul-Token': self.token} if self.token else {}
            return ask(connection, method, f'/v1/{target}', sent, fields)

    def call(self, method: str, target: str, body: object = b'') -> Any:
        answer = self.ask(method, target, body)
        assert answer.ok, f'{method} {target}: {answer}'
        return answer.json() if answer.body else None

    def entry(self, key: str) -> Any:
        return self.call('GET', f'kv/{key}')[0]

    def open_session(self, **fields: object) -> str:
        fields.setdefault('LockDelay', 0)
        return str(self.call('PUT', 'session/create', fields)['ID'])


def index_of(answer: Answer) -> int:
    return int(answer.headers['X-Consul-Index'])


class ConsulCluster(AccessCluster):
    def __init__(self, run: Run, options: Sequence[str] = ()) -> None:
        self.ports: dict[str, int] = {}
        super().__init__(run, options=options)

    def __enter__(self) -> 'ConsulCluster':
        try:
            self.start()
            await_that('the level has risen',
                       lambda: all(self.status(each)['format_level'] == NEWEST for each in self.members))
        except BaseException as failure:
            self.__exit__(failure)
            raise
        return self

    def make_member(self) -> Member:
        member = super().make_member()
        member.reserved += free_ports(1)
        self.ports[member.name] = member.reserved[-1]
        member.options.append(f'--consul-listen=127.0.0.1:{member.reserved[-1]}')
        return member

    def environment(self) -> dict[str, str]:
        return {**super().environment(), 'GAVEL_EXIT_CODES': 'distinct'}

    def agent(self, number: int = 0, token: str = '') -> Agent:
        return Agent(self.ports[self.members[number].name], token)

    def lose_leader(self, spares_first: bool = False) -> None:
        """Kills the leader, and restarts it once another member leads. Clients use the first member."""
        def leads_elsewhere() -> bool:
            if self.leader() is not self.members[0]:
                return True
            self.root.ask('POST', 'leader', {'member_id': self.run.chance.choice([2, 3])})
            return False

        if spares_first:
            await_that('another member leads', leads_elsewhere)
        leader = self.leader()
        leader.kill()
        self.write('led', through=next(each for each in self.members if each is not leader))
        self.start()

    def leader(self) -> Member:
        found: list[Member] = []

        def is_found() -> bool:
            found.extend(each for each in self.members if each.runs() and each.status()['role'] == 'leader')
            return bool(found)

        await_that('one leads', is_found)
        return found[0]


@contextlib.contextmanager
def losing_leaders(cluster: ConsulCluster, pause: float = 0.5) -> Iterator[list[None]]:
    """Keeps killing leaders, but never the first member. The yielded list grows with each kill."""
    losses: list[None] = []
    is_over = threading.Event()

    def kill() -> None:
        while not is_over.wait(pause):
            cluster.lose_leader(spares_first=True)
            losses.append(None)

    with ThreadPoolExecutor() as pool:
        killer = pool.submit(kill)
        try:
            yield losses
        finally:
            is_over.set()
            killer.result()
    print(f'{len(losses)} leaders were killed')


def output_of(command: Sequence[str | Path], seconds: float = 120, **more: Any) -> str:
    ran = subprocess.run(command, text=True, stdin=subprocess.DEVNULL, capture_output=True, timeout=seconds,
                         **more)
    said = ran.stdout[-4000:] + ran.stderr[-4000:]
    assert ran.returncode == 0, f'{command} ended with {ran.returncode}: {said}'
    return str(ran.stdout)
