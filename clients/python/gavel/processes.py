"""Keeps forked children apart from their parent, and kills descendant processes."""
import contextlib
import os
import signal
import socket
import weakref
from collections.abc import Callable
from pathlib import Path
from typing import Generic, TypeVar

T = TypeVar('T')
# A forked child must neither use these sockets of its parent, nor keep them open.
private_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
_forks = 0


def _after_fork() -> None:
    global _forks
    _forks += 1
    for each in list(private_sockets):
        if each.fileno() >= 0:
            os.close(each.detach())


if hasattr(os, 'register_at_fork'):
    os.register_at_fork(after_in_child=_after_fork)


class PerProcess(Generic[T]):
    """Holds a value that a forked child creates again. The child never finalises its parent's value."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values: dict[tuple[int, int], T] = {}

    def get(self) -> T:
        process = os.getpid(), _forks  # A descendant can get the pid of an ancestor that has exited.
        try:
            return self._values[process]
        except KeyError:
            return self._values.setdefault(process, self._create())


def kill_descendants() -> None:
    """Kills all descendant processes. It does nothing on a platform without Linux's /proc."""
    stopped: set[int] = set()
    try:
        # A killed process would hand its children to init, so the whole tree is stopped first.
        while found := _children_of({os.getpid(), *stopped}) - stopped:
            stopped |= found
            _send(found, signal.SIGSTOP)
    finally:
        if stopped:
            _send(stopped, signal.SIGKILL)


def _children_of(parents: set[int]) -> set[int]:
    children = set()
    for process in Path('/proc').glob('[0-9]*'):
        with contextlib.suppress(OSError, IndexError):
            if int((process / 'stat').read_bytes().rpartition(b')')[2].split()[1]) in parents:
                children.add(int(process.name))
    return children


def _send(processes: set[int], number: int) -> None:
    for pid in processes:
        with contextlib.suppress(OSError):
            os.kill(pid, number)
