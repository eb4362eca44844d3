"""Provides a cluster in which each member has its own host, and the operator's commands for it."""
import itertools
import os
import shutil
import subprocess
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.network import ROUTER, Host, Network, fresh_address
from support.run import Run


class HostMember(Member):
    def __init__(self, name: str, programs: Path, folder: Path, by_name: bool) -> None:
        super().__init__(name, programs, folder)
        self.host, self.by_name = Host(), by_name
        self.port, self.peer_port = 7400, 7500

    @property
    def address(self) -> str:
        return self.host.address or ROUTER

    @property
    def peer_address(self) -> str:
        return f'{self.name}.test:{self.peer_port}' if self.by_name else super().peer_address

    @property
    def url(self) -> str:
        return f'http://{self.address}:{self.port}'

    def default_options(self) -> dict[str, object]:
        named = {'peer-listen': f'0.0.0.0:{self.peer_port}', 'peer-advertise': self.peer_address}
        return super().default_options() | (named if self.by_name else {})

    def command(self) -> list[str | Path]:
        return [*self.host.enter, *super().command(), '--insecure-listen']

    def listed(self, field: str) -> dict[str, Any]:
        """Returns this field of each member in this member's list, keyed by name."""
        answer = self.ask('GET', '/v1/members')
        return {each['name']: each[field] for each in answer.json()['members']} if answer.ok else {}

    def write(self, key: str = 'probe', value: bytes = b'x') -> None:
        def is_written() -> bool:
            assert self.runs(), f'{self.name} ended with {self.wait()}'
            return self.ask('PUT', f'/v1/config/{key}', value).ok
        await_that(f'{self.name} takes a write', is_written, 30)

    def await_log(self, words: str) -> None:
        await_that(f'{self.name} says: {words}', lambda: words in self.log(), 30)


class NetworkCluster(Cluster):
    """The test needs the namespace HOSTS. With `by_name`, members reach each other by host name."""

    def __init__(self, run: Run, size: int = 3, by_name: bool = False, **options: str) -> None:
        self.by_name = by_name
        flags = [f'--{name.replace("_", "-")}={value}' for name, value in options.items()]
        super().__init__(run, size, flags)

    def make_folder(self) -> Path:
        """The directories are in memory, so that a busy disk does not look like a slow network."""
        folder = super().make_folder()
        subprocess.run(['mount', '-t', 'tmpfs', 'none', folder], check=True)
        self.network = Network(folder)
        self.dns_server = self.network.dns_server
        return folder

    def remove_folder(self) -> None:
        for member in self.made:
            member.host.close()
        self.network.close()
        subprocess.run(['umount', '--lazy', self.folder], check=True)
        super().remove_folder()

    def new_member(self, name: str) -> HostMember:
        member = HostMember(name, self.run.programs, self.folder, self.by_name)
        self.dns_server.names[f'{name}.test'] = [member.host.address]
        return member

    def discard(self, member: HostMember) -> None:
        """Shuts the member's host down permanently, and deletes its data."""
        self.members = [each for each in self.members if each != member]
        member.host.close()
        member.kill()
        shutil.rmtree(member.directory, ignore_errors=True)

    def set_peer_list(self, option: str) -> None:
        for member in self.members:
            member.set_option(option, ','.join(f'{each.name}={each.peer_address}' for each in self.members))

    def add(self, role: str = 'voter') -> HostMember:
        """Creates a member that joins the cluster when it is started."""
        member = self.make_member()
        member.set_option('join', ','.join(each.url for each in self.members))
        member.set_option('join-as', role)
        self.members = [*self.members, member]
        return member

    def move(self, members: Sequence[HostMember], addresses: Sequence[str] = ()) -> None:
        """Moves the members to the given addresses, or else to unused ones."""
        for member in members:
            member.host.drop_address()
        for member, address in itertools.zip_longest(members, addresses):
            member.host.take(address or fresh_address())
            self.dns_server.names[f'{member.name}.test'] = [member.host.address]

    def start(self) -> None:
        """Starts the members that are not running, and waits until all of them are healthy."""
        for member in self.members:
            if not member.runs():
                member.start()
        self.expect_healthy()

    def stop_one_by_one(self) -> None:
        for member in self.members:
            assert member.stop() == 0

    def expect_healthy(self) -> None:
        """Asserts that each member serves, and that it knows and reaches the address of every other member.
        """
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
        """Heals all partitions, and returns the seconds until every member has accepted a write."""
        self.network.heal()
        healed = time.monotonic()
        with ThreadPoolExecutor(len(self.members)) as pool:
            list(pool.map(HostMember.write, self.members))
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

    def recover_alone(self, member: HostMember, cluster: str, *words: str) -> tuple[int, str]:
        ran = subprocess.run([member.gaveld, 'recover', f'--data-dir={member.directory}', *words,
                              f'--make-cluster={self.folder}/recovered', f'--accept-loss={cluster}',
                              f'--peer-address={ROUTER}:7500', '--access=open'],
                             capture_output=True, text=True, timeout=60)
        return ran.returncode, ran.stderr
