"""Members as processes, each on a disk of its own, and the record of what they acknowledged."""
import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from asking import Answer, ask, await_that
from levels import LAST_LEVEL_IN_TABLES, gaveld_of
from parts import Run
from ports import free_ports, give_back
from seam import Seam

MIB = 1 << 20
SANITIZED = os.environ.get('GAVEL_SANITIZED', '')
# Under the thread sanitizer one megabyte holds a member up for most of an election timeout.
SLOW = SANITIZED == 'thread'
FOR_LARGE_VALUES = ['--election-timeout=8s'] if SLOW else []
# A large write is refused after half of this timeout in line, and 30 of them may stand there.
FOR_MANY_LARGE_VALUES = [*FOR_LARGE_VALUES, '--request-timeout=5m'] if SLOW else []


class Member:
    def __init__(self, name: str, programs: Path, folder: Path) -> None:
        self.name = name
        self.gaveld = programs / 'gaveld'
        self.reserved = free_ports(2)
        self.port, self.peer_port = self.reserved
        self.volume = folder / name
        self.volume.mkdir()
        self.directory = self.volume / 'data'
        self.log_file = folder / f'{name}.log'
        self.log_file.touch()
        self.seam = Seam(programs / 'disk-seam.so', self.volume, folder / f'{name}.seam')
        self.environment: dict[str, str] = {}
        self.options: list[str] = []
        self.log_format = 'text'
        self.group: int | None = None
        self.context: ssl.SSLContext | None = None  # With one it is asked over TLS.
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        assert not self.runs()
        with open(self.log_file, 'ab') as log:
            self.process = subprocess.Popen(
                [self.gaveld, f'--name={self.name}', f'--data-dir={self.directory}',
                 f'--listen=127.0.0.1:{self.port}', f'--peer-listen=127.0.0.1:{self.peer_port}',
                 f'--log-format={self.log_format}', *self.options],
                env={**os.environ, **self.environment}, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                group=self.group)

    def leave_the_group_of_root(self) -> None:
        """Before its start; may_dump_core() needs it."""
        self.group = os.getegid() or 1

    def may_dump_core(self) -> bool:
        """The kernel gives the files of a process that may not to root (proc(5))."""
        assert self.process and self.group
        return os.stat(f'/proc/{self.process.pid}/environ').st_gid == self.group

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def send(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)
        # Its other threads go on until the one that takes the signal has run.
        if number == signal.SIGSTOP and self.process and self.runs():
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def wait(self) -> int:
        return self.process.wait(60) if self.process else 0

    def stop(self, number: int = signal.SIGTERM) -> int:
        self.send(number)
        return self.wait()

    def await_state_written(self) -> None:
        applied = self.status()['applied']
        await_that('the state is written', lambda: self.status()['durable_applied'] >= applied)

    def stop_with_state_written(self) -> int:
        """After large values, a plain stop may leave the state to the next start."""
        self.await_state_written()
        return self.stop()

    def kill(self) -> None:
        self.stop(signal.SIGKILL)

    def connect(self, seconds: float = 330 if SLOW else 30) -> http.client.HTTPConnection:
        if self.context:
            return http.client.HTTPSConnection('127.0.0.1', self.port, timeout=seconds, context=self.context)
        return http.client.HTTPConnection('127.0.0.1', self.port, timeout=seconds)

    def ask(self, method: str, target: str, body: bytes = b'',
            headers: dict[str, str] | None = None) -> Answer:
        connection = self.connect()
        answer = ask(connection, method, target, body, headers)
        connection.close()
        return answer

    def delete(self, target: str) -> None:
        """Asks until it is gone. A try whose outcome is not known may have deleted it."""
        statuses: set[int] = set()

        def is_gone() -> bool:
            answer = self.ask('DELETE', target)
            assert answer.status != 404 or statuses & {0, 504}, f'{target} was not there'
            statuses.add(answer.status)
            return answer.ok or answer.status == 404
        await_that(f'{target} is deleted', is_gone)

    def comes_to(self, target: str) -> bool:
        """Waits until it answers that well. False: it has ended instead."""
        await_that(f'{self.name} answers {target}', lambda: not self.runs() or self.ask('GET', target).ok)
        return self.runs()

    def serves(self) -> bool:
        return self.comes_to('/readyz') and self.comes_to('/v1/config?prefix=none/')

    def status(self) -> Any:
        return self.ask('GET', '/v1/status').json()

    def has_alarm(self, words: str) -> bool:
        return any(words in alarm for alarm in self.status()['alarms'])

    def metric(self, name: str) -> int:
        return int(re.findall(rf'^{name} (\d+)', self.ask('GET', '/metrics').body.decode(), re.M)[0])

    def log(self) -> str:
        return self.log_file.read_text(errors='replace')

    def file_bytes(self, environment: str) -> int:
        files = [self.directory / environment / 'data.mdb']
        if environment == 'state':
            files += self.row_files()
        size = 0
        for file in files:
            with contextlib.suppress(FileNotFoundError):  # A merge has removed it.
                size += file.stat().st_size
        return size

    def row_files(self) -> list[Path]:
        """The oldest first."""
        return sorted(self.directory.glob('state/*.rows'), key=lambda file: int(file.name.split('-')[0]))

    def lose(self, folder: str = '') -> None:
        """Removes its directory or a folder of it. It may make and rename files meanwhile."""
        def is_gone() -> bool:
            shutil.rmtree(self.directory / folder, ignore_errors=True)
            return not (self.directory / folder).exists()
        await_that('it is gone', is_gone)

    def has_settled(self) -> bool:
        """A founder begins in tables. Its move frees blocks and inodes, so no volume stays full before it."""
        has_nothing_to_move = '--first-revision=1' in self.options
        return ((has_nothing_to_move or 'the state has moved to files' in self.log())
                and (self.directory / 'state/reserve').exists())

    def fill_volume(self) -> None:
        """As another program would, to the last block."""
        assert self.volume.is_mount()
        with open(self.volume / 'filler', 'ab', buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(MIB))
            except OSError:
                pass

    def shrink_volume(self) -> bool:
        """To what is used, which is quicker than filling a large one. False: it has grown meanwhile."""
        options = f'remount,size={shutil.disk_usage(self.volume).used}'
        return subprocess.run(['mount', '--options-mode=ignore', '-o', options, self.volume]).returncode == 0

    def leave_room(self, free_bytes: int) -> None:
        """Another program takes the reserve of a stopped member, and all but so much of the volume."""
        (self.directory / 'state/reserve').unlink(missing_ok=True)  # A short first run makes none.
        self.fill_volume()
        filler = self.volume / 'filler'
        os.truncate(filler, filler.stat().st_size - free_bytes)

    def free_volume(self) -> None:
        (self.volume / 'filler').unlink(missing_ok=True)


class Cluster:
    """Owns processes, mounts and files: all are gone when its `with` ends."""

    def __init__(self, run: Run, size: int = 3, options: Sequence[str] = (), seam: bool = False,
                 volume_mib: int = 0) -> None:
        self.run, self.options, self.seam, self.volume_mib = run, options, seam, volume_mib
        self.folder = Path(tempfile.mkdtemp(prefix='gavel-members-')).resolve()
        self.made: list[Member] = []
        self.members = [self.make_member() for _ in range(size)]
        founders = ','.join(f'{each.name}=127.0.0.1:{each.peer_port}' for each in self.members)
        for member in self.members:
            member.options.append(f'--initial-cluster={founders}')
        # By key, the value that was acknowledged last and those whose outcome is not known.
        self.written: dict[str, bytes] = {}
        self.revisions: dict[bytes, int] = {}
        self.unsure: dict[str, set[bytes]] = {}

    def __enter__(self) -> 'Cluster':
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        for member in self.made:
            member.kill()
        for member in self.made:
            if failure:
                print(f'---- {member.name} {member.seam.fired()}\n{member.log()[-2500:]}')
            if member.volume.is_mount():
                subprocess.run(['umount', member.volume], check=True)
            give_back(member.reserved)
        shutil.rmtree(self.folder)

    def make_member(self) -> Member:
        member = Member(f'n{len(self.made) + 1}', self.run.programs, self.folder)
        self.made.append(member)
        member.options = [*self.options]
        if self.seam:
            member.environment = member.seam.environment
        if self.volume_mib:
            subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={self.volume_mib}m', 'none', member.volume],
                           check=True)
        return member

    def add(self, role: str = 'voter') -> Member:
        """A member that joins when it is started."""
        member = self.make_member()
        member.options += [f'--join=http://127.0.0.1:{self.members[0].port}', f'--join-as={role}']
        self.members.append(member)
        return member

    def start(self) -> None:
        """Starts those that do not run, and waits until all serve."""
        is_new = not any(member.process for member in self.made)
        for member in self.members:
            if not member.runs():
                member.start()
        for member in self.members:
            assert member.serves(), f'{member.name} ended with {member.wait()}'
        for member in self.members:
            if is_new and self.volume_mib and member.gaveld == self.run.programs / 'gaveld':
                await_that('it has settled on its volume', member.has_settled)

    def start_in_tables(self) -> None:
        """An older program founds the cluster, so this one keeps the state in LMDB until a rise."""
        for member in self.members:
            member.gaveld = gaveld_of(LAST_LEVEL_IN_TABLES)
        self.start()
        self.write('founded')
        self.stop()
        for member in self.members:
            member.gaveld = self.run.programs / 'gaveld'
        self.start()

    def leader(self) -> Member:
        found: list[Member] = []

        def is_found() -> bool:
            found.extend(each for each in self.members if each.status()['role'] == 'leader')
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
        """One thread at a time for each key."""
        value = os.urandom(8).hex().encode().ljust(size, b'.')
        answer = (through or self.members[0]).ask('PUT', f'/v1/config/{key}', value)
        if answer.ok:
            self.written[key] = value
            self.revisions[value[:16]] = answer.json()['revision']
        elif answer.status in (0, 504):
            self.unsure.setdefault(key, set()).add(value)
        return answer

    def write(self, key: str, size: int = 16, through: Member | None = None) -> None:
        await_that(f'{key} is written', lambda: self.put(key, size, through).ok)

    def await_log_of(self, member: Member) -> None:
        """Until a start would execute all that it has executed. The others' disks may be ahead of its own."""
        self.write('logged', through=member)  # Its record brings along how far everything is chosen.
        enough = member.metric('gavel_commits_total') + 2  # One batch is synced while the next collects.
        await_that('its log has it', lambda: self.put('logged', through=member).ok
                   and member.metric('gavel_commits_total') >= enough)

    def expect_whole(self) -> None:
        """Every member runs, has every acknowledged write, and takes another one."""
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
        """What the pages advise for a member whose directory is refused."""
        member.kill()
        self.members.remove(member)
        gavel = [str(self.run.programs / 'gavel'), f'--endpoint=http://127.0.0.1:{self.members[0].port}']
        await_that(f'{member.name} is removed', lambda: subprocess.run(
            [*gavel, 'member', 'rm', member.name], capture_output=True).returncode == 0)
        newcomer = self.add()
        self.start()
        await_that('the newcomer votes', lambda: newcomer.status()['role'] != 'learner')

    def recover(self, directories: Sequence[Path], into: Member | None = None) -> tuple[int, Any]:
        """Exit code and report of `gaveld recover`. With `into` it makes that member's directory."""
        command = [str(self.run.programs / 'gaveld'), 'recover', '-o', 'json']
        command += [f'--data-dir={each}' for each in directories]
        if into:
            cluster = self.recover(directories)[1]['directories'][0]['cluster_id']
            command += [f'--make-cluster={into.directory}', f'--peer-address=127.0.0.1:{into.peer_port}',
                        f'--name={into.name}', f'--accept-loss={cluster}']
        ran = subprocess.run(command, capture_output=True, timeout=60,
                             env={**os.environ, **(into.environment if into else {})})
        return ran.returncode, json.loads(ran.stdout or 'null')
