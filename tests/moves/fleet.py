"""Members, each on a host of its own, and what an operator does with them."""
import http.client
import itertools
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

from asking import Answer, ask, await_that
from network import ROUTER, Host, Network, fresh_address
from parts import Run


class Member:
    def __init__(self, name: str, programs: Path, folder: Path, by_name: bool) -> None:
        self.name, self.by_name = name, by_name
        self.gaveld = programs / 'gaveld'
        self.host = Host()
        self.directory = folder / name
        self.log_file = folder / f'{name}.log'
        self.log_file.touch()
        self.options: dict[str, str] = {}
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def peer_address(self) -> str:
        return f'{self.name}.test:7500' if self.by_name else f'{self.host.address}:7500'

    @property
    def url(self) -> str:
        return f'http://{self.host.address}:7400'

    def start(self) -> None:
        assert not self.runs()
        options = {'name': self.name, 'data-dir': str(self.directory), 'log-format': 'text',
                   'listen': f'{self.host.address}:7400', 'peer-listen': f'{self.host.address}:7500'}
        if self.by_name:
            options |= {'peer-listen': '0.0.0.0:7500', 'peer-advertise': self.peer_address}
        flags = [f'--{name}={value}' for name, value in (options | self.options).items()]
        with open(self.log_file, 'ab') as log:
            self.process = subprocess.Popen([*self.host.enter, self.gaveld, '--insecure-listen', *flags],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def send(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)

    def wait(self, seconds: float = 30) -> int:
        return self.process.wait(seconds) if self.process else 0

    def stop(self, number: int = signal.SIGTERM) -> int:
        self.send(number)
        return self.wait()

    def kill(self) -> None:
        self.stop(signal.SIGKILL)

    def ask(self, method: str, target: str, body: bytes = b'', seconds: float = 15) -> Answer:
        with closing(http.client.HTTPConnection(self.host.address or ROUTER, 7400, seconds)) as connection:
            return ask(connection, method, target, body)

    def status(self) -> Any:
        return self.ask('GET', '/v1/status').json()

    def listed(self, field: str) -> dict[str, Any]:
        """That field of each member, by name, as this one knows it."""
        answer = self.ask('GET', '/v1/members')
        return {each['name']: each[field] for each in answer.json()['members']} if answer.ok else {}

    def write(self, key: str = 'probe', value: bytes = b'x') -> None:
        def is_written() -> bool:
            assert self.runs(), f'{self.name} ended with {self.wait()}'
            return self.ask('PUT', f'/v1/config/{key}', value).ok
        await_that(f'{self.name} takes a write', is_written, 30)

    def log(self) -> str:
        return self.log_file.read_text(errors='replace')

    def await_log(self, words: str) -> None:
        await_that(f'{self.name} says: {words}', lambda: words in self.log(), 30)


class Fleet:
    """Owns hosts, processes and files: all are gone when its `with` ends. The directories are in memory,
    so that a busy disk is not taken for a slow network."""

    def __init__(self, run: Run, size: int = 3, by_name: bool = False, **options: str) -> None:
        self.run, self.by_name = run, by_name
        self.options = {name.replace('_', '-'): value for name, value in options.items()}
        self.folder = Path(tempfile.mkdtemp(prefix='gavel-moves-'))
        subprocess.run(['mount', '-t', 'tmpfs', 'none', self.folder], check=True)
        self.network = Network(self.folder)
        self.name_server = self.network.name_server
        self.numbers = itertools.count(1)
        self.made: list[Member] = []
        self.members = [self.make_member() for _ in range(size)]
        self.tell_all('initial-cluster')

    def __enter__(self) -> 'Fleet':
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        for member in self.made if failure else ():
            print(f'---- {member.name} at {member.host.address}\n{member.log()[-2500:]}')
        for member in self.made[:]:
            self.discard(member)
        self.network.close()
        subprocess.run(['umount', '--lazy', self.folder], check=True)
        self.folder.rmdir()

    def make_member(self) -> Member:
        member = Member(f'n{next(self.numbers)}', self.run.programs, self.folder, self.by_name)
        member.options = dict(self.options)
        self.made.append(member)
        self.name_server.names[f'{member.name}.test'] = [member.host.address]
        return member

    def discard(self, member: Member) -> None:
        """Its machine is switched off for good."""
        self.members = [each for each in self.members if each != member]
        member.host.close()
        member.kill()
        self.made.remove(member)
        shutil.rmtree(member.directory, ignore_errors=True)

    def tell_all(self, option: str) -> None:
        for member in self.members:
            member.options[option] = ','.join(f'{each.name}={each.peer_address}' for each in self.members)

    def add(self, role: str = 'voter') -> Member:
        """A member that joins when it is started."""
        member = self.make_member()
        member.options |= {'join': ','.join(each.url for each in self.members), 'join-as': role}
        self.members = [*self.members, member]
        return member

    def move(self, members: Sequence[Member], addresses: Sequence[str] = ()) -> None:
        """To fresh addresses, unless some are given."""
        for member in members:
            member.host.drop_address()
        for member, address in itertools.zip_longest(members, addresses):
            member.host.take(address or fresh_address())
            self.name_server.names[f'{member.name}.test'] = [member.host.address]

    def start(self) -> None:
        """Starts those that do not run, and waits until all are whole."""
        for member in self.members:
            if not member.runs():
                member.start()
        self.expect_whole()

    def stop(self) -> None:
        for member in self.members:
            assert member.stop() == 0

    def expect_whole(self) -> None:
        """Each serves, knows where each other one is, and hears from it."""
        for member in self.members:
            member.write()
        await_that('newcomers vote', lambda: not any(self.members[0].listed('wants_vote').values()))
        applied = self.members[0].status()['applied']
        for one, other in itertools.product(self.members, repeat=2):
            await_that(f'{one.name} hears {other.name}',
                       lambda: (one.listed('applied').get(other.name) or 0) >= applied, 30)
            await_that(f'{one.name} knows where {other.name} is',
                       lambda: one.listed('peer_address').get(other.name, '').lower() == other.peer_address)

    def heal_s(self) -> float:
        """Heals all cuts. Gives the time until every member has taken a write."""
        self.network.heal()
        healed = time.monotonic()
        with ThreadPoolExecutor(len(self.members)) as pool:
            list(pool.map(Member.write, self.members))
        return time.monotonic() - healed

    def spawn(self, *words: str, urls: Sequence[str] = ()) -> 'subprocess.Popen[str]':
        endpoints = ','.join(urls or [each.url for each in self.members])
        return subprocess.Popen([self.run.programs / 'gavel', *words], text=True, stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                env={**os.environ, 'GAVEL_ENDPOINTS': endpoints})

    def gavel(self, *words: str, urls: Sequence[str] = ()) -> tuple[int, str]:
        process = self.spawn(*words, urls=urls)
        said = process.communicate(timeout=90)[0]
        return process.returncode, said

    def do(self, *words: str, urls: Sequence[str] = ()) -> str:
        code, said = self.gavel(*words, urls=urls)
        assert code == 0, f'gavel {" ".join(words)}: {said}'
        return said

    def recover(self, member: Member, cluster: str, *words: str) -> tuple[int, str]:
        ran = subprocess.run([member.gaveld, 'recover', f'--data-dir={member.directory}', *words,
                              f'--make-cluster={self.folder}/recovered', f'--accept-loss={cluster}',
                              f'--peer-address={ROUTER}:7500'], capture_output=True, text=True, timeout=60)
        return ran.returncode, ran.stderr
