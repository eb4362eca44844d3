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
    kill_trees(_children_of({os.getpid()}))


def kill_trees(roots: set[int]) -> None:
    # A killed process would hand its children to init, so the whole tree is stopped first.
    if tree := with_descendants(roots, lambda found: _send(found, signal.SIGSTOP)):
        _send(tree, signal.SIGKILL)


def with_descendants(roots: set[int], visit: Callable[[set[int]], object] = lambda _: None) -> set[int]:
    """`visit` gets each generation before its children are looked up."""
    tree: set[int] = set()
    while roots:
        visit(roots)
        tree |= roots
        roots = _children_of(tree) - tree
    return tree


def start_of(pid: int) -> float | None:
    """Returns the seconds from the boot to the start of the process, or None if it has exited."""
    has_memory = _status_field(pid, 20)  # A zombie has none.
    ticks = _status_field(pid, 19) if has_memory else None
    return ticks and ticks / os.sysconf('SC_CLK_TCK')


def environments_with(text: str) -> dict[int, str]:
    """Returns the initial environment of each process that has `text` in it."""
    found = {}
    for pid in _all_processes():
        with contextlib.suppress(OSError), open(f'/proc/{pid}/environ', 'rb', buffering=0) as file:
            if text in (environment := file.read().decode('latin-1')):
                found[pid] = environment
    return found


def has_default_action(number: int) -> bool:
    """Unlike signal.getsignal(), this sees the handlers of C code. It is False without Linux's /proc."""
    ignored, caught = (_status_field(os.getpid(), index) for index in (30, 31))
    return ignored is not None and caught is not None and not (ignored | caught) & 1 << (number - 1)


def _all_processes() -> list[int]:
    with contextlib.suppress(OSError):
        return [int(name) for name in os.listdir('/proc') if name.isdigit()]
    return []


def _children_of(parents: set[int]) -> set[int]:
    return {pid for pid in _all_processes() if _status_field(pid, 1) in parents}


def _status_field(pid: int, index: int) -> int | None:
    with contextlib.suppress(OSError, IndexError):
        return int(Path(f'/proc/{pid}/stat').read_bytes().rpartition(b')')[2].split()[index])
    return None


def _send(processes: set[int], number: int) -> None:
    for pid in processes:
        with contextlib.suppress(OSError):
            os.kill(pid, number)
