"""Runs one gaveld process with its own directory, ports and log."""
import contextlib
import http.client
import os
import re
import shutil
import signal
import ssl
import subprocess
from pathlib import Path
from typing import Any

from support.asking import Answer, ask, await_that
from support.ports import free_ports
from support.run import SANITIZED
from support.seam import Seam

MIB = 1 << 20
# Under the thread sanitizer, one megabyte delays a member for most of an election timeout.
SLOW = SANITIZED == 'thread'
FOR_LARGE_VALUES = ['--election-timeout=8s'] if SLOW else []
# A large write is rejected after it has queued for half of this timeout, and 30 of them may be queued.
FOR_MANY_LARGE_VALUES = [*FOR_LARGE_VALUES, '--request-timeout=5m'] if SLOW else []
REQUEST_TIMEOUT_S = 330 if SLOW else 30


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
        self.context: ssl.SSLContext | None = None  # If this is set, requests use TLS.
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def address(self) -> str:
        return '127.0.0.1'

    @property
    def peer_address(self) -> str:
        return f'{self.address}:{self.peer_port}'

    def option(self, name: str) -> str | None:
        prefix = f'--{name}='
        return next((each.removeprefix(prefix) for each in self.options if each.startswith(prefix)), None)

    def set_option(self, name: str, value: str | None) -> None:
        """Takes effect at the next start. None removes the option."""
        self.options = [each for each in self.options if not each.startswith(f'--{name}=')]
        if value is not None:
            self.options.append(f'--{name}={value}')

    def default_options(self) -> dict[str, object]:
        return {'name': self.name, 'data-dir': self.directory, 'listen': f'{self.address}:{self.port}',
                'peer-listen': self.peer_address, 'log-format': self.log_format}

    def command(self) -> list[str | Path]:
        defaults = self.default_options().items()
        return [self.gaveld, *(f'--{name}={value}' for name, value in defaults if self.option(name) is None),
                *self.options]

    def start(self) -> None:
        assert not self.runs()
        with open(self.log_file, 'ab') as log:
            self.process = subprocess.Popen(self.command(), env={**os.environ, **self.environment},
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            group=self.group)

    def leave_root_group(self) -> None:
        """Runs the member in a group other than root's, for may_dump_core(). Call it before start()."""
        self.group = os.getegid() or 1

    def may_dump_core(self) -> bool:
        """The kernel makes root the owner of the /proc files of a process that may not dump core (proc(5)).
        """
        assert self.process and self.group
        return os.stat(f'/proc/{self.process.pid}/environ').st_gid == self.group

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def send(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)
        # The other threads keep running until the thread that receives the signal has been scheduled.
        if number == signal.SIGSTOP and self.process and self.runs():
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def wait(self, seconds: float = 60) -> int:
        return self.process.wait(seconds) if self.process else 0

    def stop(self, number: int = signal.SIGTERM) -> int:
        self.send(number)
        return self.wait()

    def await_state_written(self) -> None:
        applied = self.status()['applied']
        await_that('the state is written', lambda: self.status()['durable_applied'] >= applied)

    def stop_with_state_written(self) -> int:
        """After large values, a plain stop may leave the writing of the state to the next start."""
        self.await_state_written()
        return self.stop()

    def kill(self) -> None:
        self.stop(signal.SIGKILL)

    def connect(self, seconds: float = REQUEST_TIMEOUT_S) -> http.client.HTTPConnection:
        if self.context:
            return http.client.HTTPSConnection(self.address, self.port, timeout=seconds, context=self.context)
        return http.client.HTTPConnection(self.address, self.port, timeout=seconds)

    def ask(self, method: str, target: str, body: bytes = b'',
            headers: dict[str, str] | None = None, seconds: float = REQUEST_TIMEOUT_S) -> Answer:
        connection = self.connect(seconds)
        answer = ask(connection, method, target, body, headers)
        connection.close()
        return answer

    def delete(self, target: str) -> None:
        """Retries until the target is gone. An attempt whose outcome is unknown may have deleted it."""
        statuses: set[int] = set()

        def is_gone() -> bool:
            answer = self.ask('DELETE', target)
            assert answer.status != 404 or statuses & {0, 504}, f'{target} was not there'
            statuses.add(answer.status)
            return answer.ok or answer.status == 404
        await_that(f'{target} is deleted', is_gone)

    def await_ok(self, target: str) -> bool:
        """Waits until a GET of the target succeeds. Returns False if the member exits first."""
        await_that(f'{self.name} answers {target}', lambda: not self.runs() or self.ask('GET', target).ok)
        return self.runs()

    def serves(self) -> bool:
        return self.await_ok('/readyz') and self.await_ok('/v1/config?prefix=none/')

    def status(self) -> Any:
        return self.ask('GET', '/v1/status').json()

    def alarm(self, code: str) -> dict[str, Any] | None:
        """Returns the first active alarm with this code. Released versions have no codes."""
        return next((each for each in self.status()['active_alarms'] if each['code'] == code), None)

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
            with contextlib.suppress(FileNotFoundError):  # A compaction has removed the file.
                size += file.stat().st_size
        return size

    def row_files(self) -> list[Path]:
        """Returns the row files, oldest first."""
        return sorted(self.directory.glob('state/*.rows'), key=lambda file: int(file.name.split('-')[0]))

    def lose(self, folder: str = '') -> None:
        """Removes the data directory or one of its folders. The member may create and rename files meanwhile.
        """
        def is_gone() -> bool:
            shutil.rmtree(self.directory / folder, ignore_errors=True)
            return not (self.directory / folder).exists()
        await_that('it is gone', is_gone)

    def has_reserve(self) -> bool:
        return (self.directory / 'state/reserve').exists()

    def fill_volume(self) -> None:
        """Fills the volume to the last block, as another program would."""
        assert self.volume.is_mount()
        with open(self.volume / 'filler', 'ab', buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(MIB))
            except OSError:
                pass

    def leave_free_space(self, free_bytes: int) -> None:
        """Takes the reserve of a stopped member and all but `free_bytes` of its volume, as another program
        would.
        """
        (self.directory / 'state/reserve').unlink(missing_ok=True)  # A short first run creates no reserve.
        self.fill_volume()
        filler = self.volume / 'filler'
        os.truncate(filler, filler.stat().st_size - free_bytes)

    def free_volume(self) -> None:
        (self.volume / 'filler').unlink(missing_ok=True)
