"""Three members of one cluster, as processes on free loopback ports."""
import random
import signal
import socket
import subprocess
import sys
import threading
import time
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / 'support'))
from ports import free_ports  # noqa: E402

COUNT = 3
START_MAX_S = 30.0


class MemberEnded(Exception):
    """It did not serve, though nobody ended it."""


class Members:
    """Owns the processes: each of them is ended by stop(), whatever state it is in."""

    def __init__(self, gaveld: Path, folder: Path) -> None:
        self.gaveld = gaveld
        self.folder = folder
        ports = free_ports(2 * COUNT)
        self.ports, self.peer_ports = ports[:COUNT], ports[COUNT:]
        self.processes: list[subprocess.Popen[bytes] | None] = [None] * COUNT
        self.paused: threading.Timer | None = None
        self.troubles: Counter[str] = Counter()

    def start(self) -> None:
        for member in range(COUNT):
            self.start_member(member)
        self.await_ready()

    def start_member(self, member: int) -> None:
        name = f'n{member + 1}'
        cluster = ','.join(f'n{i + 1}=127.0.0.1:{port}' for i, port in enumerate(self.peer_ports))
        with open(self.folder / f'{name}.log', 'ab') as log:
            self.processes[member] = subprocess.Popen(
                [self.gaveld, '--name', name, '--data-dir', self.folder / name,
                 '--listen', f'127.0.0.1:{self.ports[member]}',
                 '--peer-listen', f'127.0.0.1:{self.peer_ports[member]}',
                 '--initial-cluster', cluster, '--log-level', 'warning'],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def ask(self, member: int, target: str, method: str = 'POST') -> bytes:
        """The status line, if there is any within some seconds."""
        try:
            with socket.create_connection(('127.0.0.1', self.ports[member]), 2) as connection:
                connection.sendall(f'{method} {target} HTTP/1.1\r\nHost: localhost\r\n'
                                   'Content-Length: 0\r\n\r\n'.encode())
                return connection.recv(100).partition(b'\r\n')[0]
        except OSError:
            return b''

    def is_ready(self, member: int) -> bool:
        return b' 200 ' in self.ask(member, '/readyz', 'GET')

    def await_ready(self) -> None:
        """Until all serve; a member that ended by itself is trouble at once."""
        end = time.monotonic() + START_MAX_S
        while not all(self.is_ready(member) for member in range(COUNT)):
            self.check_alive()
            if time.monotonic() > end:
                raise MemberEnded(f'not ready after {START_MAX_S:.0f} s: {self.last_words()}')
            time.sleep(0.02)

    def check_alive(self) -> None:
        for member, process in enumerate(self.processes):
            if process is not None and process.poll() is not None:
                raise MemberEnded(f'n{member + 1} ended by itself with {process.returncode}: '
                                  + self.last_words())

    def last_words(self) -> str:
        logs = sorted(self.folder.glob('*.log'))
        return '\n'.join(log.read_text(errors='replace')[-500:] for log in logs)

    def trouble(self, chance: random.Random) -> None:
        """One kind at a time; whatever it is, a majority is back soon."""
        if not all(self.is_ready(member) for member in range(COUNT)):
            return
        member = chance.randrange(COUNT)
        kind = chance.choices(['kill', 'pause', 'kill all', 'pause two', 'leader', 'voters'],
                              [35, 30, 8, 7, 10, 10])[0]
        self.troubles[kind] += 1
        if kind in ('kill', 'kill all'):
            self.kill([member] if kind == 'kill' else [*range(COUNT)])
        elif kind in ('pause', 'pause two'):
            paused = [member] if kind == 'pause' else [member, (member + 1) % COUNT]
            self.pause(paused, chance.choice([0.1, 0.7, 1.5]))
        elif kind == 'leader':
            self.ask(member, '/v1/leader')
        else:
            way = chance.choice(['promote', 'demote'])
            self.ask(member, f'/v1/members/{chance.randrange(COUNT) + 1}/{way}')

    def kill(self, members: list[int]) -> None:
        """As by `kill -9`, and started again at once."""
        self.go_on()
        for process in self.of(members):
            process.kill()
        for process in self.of(members):
            process.wait()
        for member in members:
            self.start_member(member)

    def pause(self, members: list[int], seconds: float) -> None:
        """Stopped in the middle of whatever they do."""
        self.go_on()
        processes = self.of(members)
        for process in processes:
            process.send_signal(signal.SIGSTOP)

        def go_on() -> None:
            for process in processes:
                process.send_signal(signal.SIGCONT)

        self.paused = threading.Timer(seconds, go_on)
        self.paused.start()

    def of(self, members: list[int]) -> list[subprocess.Popen[bytes]]:
        return [process for member in members if (process := self.processes[member])]

    def go_on(self) -> None:
        if self.paused is not None:
            self.paused.join()
            self.paused = None

    def stop(self) -> None:
        self.go_on()
        for process in self.of([*range(COUNT)]):
            process.kill()
            process.wait()
