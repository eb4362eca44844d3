"""Runs a cluster of real members, and records the writes that they acknowledged."""
import json
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Self

from support.asking import Answer, await_that
from support.levels import gaveld_of
from support.member import Member
from support.ports import release_ports
from support.run import Run


class Cluster:
    """This is the cluster fixture of all Python tests. Its processes, mounts and files are removed on exit.

    With `seam`, the test can make each member's disk fail, stall or lose power (seam.py).
    With `volume_mib`, each member gets a file system of this size. The test needs a mount namespace.
    With `level`, the members run the binary of this earlier format level.

    Subclasses add TLS (tls.py), access control (access.py) and a host for each member (hosts.py).
    """

    def __init__(self, run: Run, size: int = 3, options: Sequence[str] = (), seam: bool = False,
                 volume_mib: int = 0, level: int | None = None) -> None:
        self.run, self.options, self.seam, self.volume_mib = run, options, seam, volume_mib
        self.gaveld = gaveld_of(level) if level else run.programs / 'gaveld'
        self.folder = self.make_folder()
        self.made: list[Member] = []
        self.members = [self.make_member() for _ in range(size)]
        self.set_initial_cluster({})
        # For each key, these hold the last acknowledged value and the values whose outcome is unknown.
        self.written: dict[str, bytes] = {}
        self.revisions: dict[bytes, int] = {}
        self.unsure: dict[str, set[bytes]] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        for member in self.made:
            member.kill()
        for member in self.made:
            if failure:
                print(f'---- {member.name} {member.seam.fired()}\n{member.log()[-2500:]}')
            if member.volume.is_mount():
                subprocess.run(['umount', member.volume], check=True)
            release_ports(member.reserved)
        self.remove_folder()

    def make_folder(self) -> Path:
        return Path(tempfile.mkdtemp(prefix='gavel-members-')).resolve()

    def remove_folder(self) -> None:
        shutil.rmtree(self.folder)

    def set_initial_cluster(self, addresses: dict[str, str]) -> None:
        """`addresses` replaces the peer addresses of some members, by name, for example with a proxy's."""
        listed = ','.join(f'{each.name}={addresses.get(each.name, each.peer_address)}'
                          for each in self.members)
        for member in self.members:
            member.set_option('initial-cluster', listed)

    def new_member(self, name: str) -> Member:
        return Member(name, self.run.programs, self.folder)

    def make_member(self) -> Member:
        member = self.new_member(f'n{len(self.made) + 1}')
        member.gaveld = self.gaveld
        self.made.append(member)
        member.options = [*self.options]
        if self.seam:
            member.environment = member.seam.environment
        if self.volume_mib:
            subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={self.volume_mib}m', 'none', member.volume],
                           check=True)
        return member

    def add(self, role: str = 'voter') -> Member:
        """Creates a member that joins the cluster when it is started."""
        member = self.make_member()
        member.options += [f'--join=http://127.0.0.1:{self.members[0].port}', f'--join-as={role}']
        self.members.append(member)
        return member

    def start(self) -> None:
        """Starts the members that are not running, and waits until all of them serve."""
        is_new = not any(member.process for member in self.made)
        for member in self.members:
            if not member.runs():
                member.start()
        for member in self.members:
            assert member.serves(), f'{member.name} ended with {member.wait()}'
        for member in self.members:
            if is_new and self.volume_mib and member.gaveld == self.run.programs / 'gaveld':
                await_that('it has reserved disk space', member.has_reserve)

    def start_idle(self) -> None:
        """Also waits for a new leader's own commands: its start, the upgrade, and its directory's record."""
        self.start()
        # The first revision is a multiple of 1,000.
        await_that('it is idle', lambda: self.members[0].status()['applied'] % 1000 >= 3)

    def leader(self) -> Member:
        found: list[Member] = []

        def is_found() -> bool:
            found.extend(each for each in self.members if each.runs() and each.status()['role'] == 'leader')
            return bool(found)

        await_that('one leads', is_found)
        return found[0]

    def stop(self, number: int = signal.SIGTERM) -> None:
        for member in self.members:
            member.send(number)
        for member in self.members:
            member.wait()

    def lose_power(self) -> None:
        self.stop(signal.SIGKILL)
        for member in self.members:
            member.seam.lose_power(self.run.chance)

    def put(self, key: str, size: int = 16, through: Member | None = None) -> Answer:
        """Writes a random value and records the outcome. Only one thread at a time may write a key."""
        value = os.urandom(8).hex().encode().ljust(size, b'.')
        # Without a type, a key that holds JSON would refuse the value.
        answer = (through or self.members[0]).ask('PUT', f'/v1/config/{key}', value,
                                                  {'Content-Type': 'application/octet-stream'})
        if answer.ok:
            self.written[key] = value
            self.revisions[value[:16]] = answer.json()['revision']
        elif answer.status in (0, 504):
            self.unsure.setdefault(key, set()).add(value)
        return answer

    def write(self, key: str, size: int = 16, through: Member | None = None) -> None:
        await_that(f'{key} is written', lambda: self.put(key, size, through).ok)

    def await_log_of(self, member: Member) -> None:
        """Waits until the member's log has all that it has executed, so that a restart would replay it.

        The disks of the other members may be ahead of its own.
        """
        self.write('logged', through=member)  # The record of this write also stores the highest chosen slot.
        enough = member.metric('gavel_commits_total') + 2  # One batch is synced while the next collects.
        await_that('its log has it', lambda: self.put('logged', through=member).ok
                   and member.metric('gavel_commits_total') >= enough)

    def expect_healthy(self) -> None:
        """Asserts that every member is running, has every acknowledged write, and accepts another one."""
        for member in self.members:
            assert member.serves(), f'{member.name} ended with {member.wait()}'
            for key, value in self.written.items():
                found = member.ask('GET', f'/v1/config/{key}')
                if found.status in (503, 504) and member.serves():
                    found = member.ask('GET', f'/v1/config/{key}')
                is_right = found.body == value or (found.body in self.unsure.get(key, ())
                                                   and int(found.etag[1:-1]) > self.revisions[value[:16]])
                assert is_right, f'{member.name} has lost {key}: {found.status} {found.body[:200]!r}'
            self.write('whole', through=member)

    def replace(self, member: Member) -> None:
        """Removes the member and adds a new one, as the manual advises for a rejected data directory."""
        member.kill()
        self.members.remove(member)
        gavel = [str(self.run.programs / 'gavel'), f'--endpoint=http://127.0.0.1:{self.members[0].port}']
        await_that(f'{member.name} is removed', lambda: subprocess.run(
            [*gavel, 'member', 'rm', member.name], capture_output=True).returncode == 0)
        joiner = self.add()
        self.start()
        await_that('the newcomer votes', lambda: joiner.status()['role'] != 'learner')

    def recover(self, directories: Sequence[Path], into: Member | None = None) -> tuple[int, Any]:
        """Returns the exit code and report of `gaveld recover`. With `into`, it creates that member's
        directory.
        """
        command = [str(self.run.programs / 'gaveld'), 'recover', '-o', 'json']
        command += [f'--data-dir={each}' for each in directories]
        if into:
            cluster = self.recover(directories)[1]['directories'][0]['cluster_id']
            command += [f'--make-cluster={into.directory}', f'--peer-address=127.0.0.1:{into.peer_port}',
                        f'--name={into.name}', f'--accept-loss={cluster}', '--access=open']
        ran = subprocess.run(command, capture_output=True, timeout=60,
                             env={**os.environ, **(into.environment if into else {})})
        return ran.returncode, json.loads(ran.stdout or 'null')
