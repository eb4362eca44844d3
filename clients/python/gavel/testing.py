"""Starts a throwaway member for the tests of a program.

With pytest, put `pytest_plugins = ["gavel.testing"]` into `conftest.py`, and use the fixtures.
"""
import os
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Self

import pytest

from .client import Gavel
from .errors import Unavailable

__all__ = ['gavel_member', 'gavel_client', 'Member']
# Another process can take a free port before the member binds it.
_STARTS = 3


class Member:
    """Runs a single-member cluster on loopback, in a temporary folder. `with` stops it.

    It runs the program $GAVELD, or else `gaveld` from the PATH, and ignores all other GAVEL_* and GAVELD_*
    variables. The constructor returns when the member accepts writes, or raises RuntimeError."""

    endpoint: str
    """The member's URL."""
    pid: int
    """The member's process ID."""

    def __init__(self, timeout: float = 30) -> None:
        name = os.environ.get('GAVELD') or 'gaveld'
        if not (program := shutil.which(name)):
            raise RuntimeError(f'cannot find {name}: install Gavel, or set GAVELD to the path of gaveld')
        end = time.monotonic() + timeout
        for _ in range(_STARTS):
            folder = self._start(program)
            try:
                if self._becomes_writable(end):
                    return
                output = (folder / 'log').read_text(errors='replace')
            except BaseException:
                self.close()
                raise
            self.close()
            if time.monotonic() >= end:
                break
        raise RuntimeError(f'{program} did not start:\n{output[-2000:]}')

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def client(self) -> Gavel:
        """Returns a new client of the member, without credentials."""
        return Gavel(self.endpoint, use_environment=False)

    def close(self) -> None:
        """Stops the member, and deletes its data."""
        self._process.kill()
        self._process.wait()
        self._folder.cleanup()

    def _start(self, program: str) -> Path:
        with socket.create_server(('127.0.0.1', 0)) as one, socket.create_server(('127.0.0.1', 0)) as other:
            listen, peer_listen = (f'127.0.0.1:{each.getsockname()[1]}' for each in (one, other))
        self._folder = tempfile.TemporaryDirectory(prefix='gavel-')
        folder = Path(self._folder.name)
        environment = {name: value for name, value in os.environ.items()
                       if not name.startswith(('GAVEL_', 'GAVELD_'))}
        with open(folder / 'log', 'wb') as log:
            self._process = subprocess.Popen(
                [program, f'--data-dir={folder}/data', f'--listen={listen}', f'--peer-listen={peer_listen}',
                 '--socket='], env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.endpoint, self.pid = f'http://{listen}', self._process.pid
        return folder

    def _becomes_writable(self, end: float) -> bool:
        with self.client() as client:
            while self._process.poll() is None and time.monotonic() < end:
                try:
                    client.transact([], [{'get': {'key': 'ready'}}], timeout=0.25)
                    return self._process.poll() is None
                except Unavailable:
                    continue
        return False


@pytest.fixture
def gavel_member() -> Iterator[Member]:
    """Provides a new Member for one test."""
    with Member() as member:
        yield member


@pytest.fixture
def gavel_client(gavel_member: Member) -> Iterator[Gavel]:
    """Provides a Gavel that is connected to `gavel_member`."""
    with gavel_member.client() as client:
        yield client
