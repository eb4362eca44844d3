"""Provides one member, and the home folder and terminal of a user who runs `gavel` against it."""
import os
import select
import signal
import subprocess
import tempfile
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from support.asking import Answer, await_that
from support.cluster import Cluster
from support.run import Run


def is_alive(pid: int) -> bool:
    with suppress(OSError):
        return Path(f'/proc/{pid}/stat').read_text().rsplit(')', 1)[1].split()[0] != 'Z'
    return False


def without_empty(variables: dict[str, str]) -> dict[str, str]:
    """Lets a test unset a variable by giving it no value, which gavel itself would refuse."""
    return {name: value for name, value in variables.items() if value}


class UserEnvironment(ExitStack):
    def __init__(self, run: Run) -> None:
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix='gavel-desk-')))
        cluster = self.enter_context(Cluster(run, 1))
        cluster.start()
        self.member, = cluster.members
        self.port = self.member.port
        self.environment = {'PATH': f'{run.programs}:{os.environ["PATH"]}', 'HOME': str(self.folder),
                            'GAVEL_ENDPOINTS': f'127.0.0.1:{self.port}', 'TERM': 'xterm', 'LANG': 'C.UTF-8'}
        self.environment |= {name: os.environ[name] for name in os.environ if name.endswith('SAN_OPTIONS')}

    def ask(self, method: str, target: str, body: bytes = b'') -> Answer:
        return self.member.ask(method, target, body)

    def is_held(self, lock: str) -> bool:
        return bool(self.ask('GET', f'/v1/locks/{lock}').json().get('held'))

    def start(self, *words: str, **streams: Any) -> 'subprocess.Popen[bytes]':
        streams = {'stdin': subprocess.DEVNULL, 'stdout': subprocess.PIPE, 'stderr': subprocess.STDOUT,
                   **streams}
        process = subprocess.Popen(['env', '--default-signal', *words], cwd=self.folder,
                                   env=self.environment, **streams)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def run(self, *words: str) -> tuple[int, bytes]:
        process = self.start(*words)
        said = process.communicate(timeout=60)[0]
        return process.returncode, said

    def pid_in(self, name: str) -> int:
        """Waits until a command has written a PID to this file, and returns it. The process is killed on
        exit.
        """
        file = self.folder / name
        await_that(f'{name} is written', lambda: file.exists() and file.read_text().endswith('\n'))
        pid = int(file.read_text())
        file.unlink()
        self.callback(end_process, os.pidfd_open(pid))
        return pid


def end_process(descriptor: int) -> None:
    with suppress(ProcessLookupError):
        signal.pidfd_send_signal(descriptor, signal.SIGKILL)
    os.close(descriptor)


class Terminal:
    """Runs a program as the session leader of a pseudo-terminal."""

    def __init__(self, user: UserEnvironment, *words: str) -> None:
        self.master, slave = os.openpty()
        user.callback(os.close, self.master)
        self.process = user.start('setsid', '--ctty', *words, stdin=slave, stdout=slave, stderr=slave)
        os.close(slave)
        self.unread = b''

    def type(self, keys: str) -> None:
        os.write(self.master, keys.encode())

    def shown(self) -> bytes:
        with suppress(OSError):
            while select.select([self.master], [], [], 0)[0] and (piece := os.read(self.master, 4096)):
                self.unread += piece
        return self.unread

    def expect(self, text: str) -> None:
        try:
            await_that(f'{text!r} is shown', lambda: text.encode() in self.shown(), 20)
        except AssertionError as error:
            processes = subprocess.getoutput(f'ps -o pid,pgid,tpgid,stat,args -s {self.process.pid}')
            raise AssertionError(f'{error}; there is {self.unread!r}\n{processes}') from None
        self.unread = self.unread.split(text.encode(), 1)[1]
