"""Provides a held lock to the program."""
import sys
import threading
from collections.abc import Callable
from types import TracebackType
from typing import NoReturn, Self

from .callbacks import log
from .election import proclaim
from .errors import LockLost
from .hold import Hold
from .scheduling import Stop, run
from .session import Session


class Lock:
    """Represents a held lock. It is thread-safe. `with` releases it, and raises LockLost if it was lost."""

    names: list[str]
    """The names of the locks."""
    token: int
    """The fencing token."""
    session: Session
    """The session that holds the lock."""
    lost: threading.Event
    """This is set when the lock is lost."""

    def __init__(self, hold: Hold) -> None:
        self._hold, self._was_entered = hold, False
        self.names, self.token, self.session = hold.names, hold.token, hold.session
        self.lost = hold.loss.event

    def __del__(self, is_exiting: Callable[[], bool] = sys.is_finalizing) -> None:
        hold = self._hold
        if not (is_exiting() or hold.is_released or hold.lease.is_over or hold.lease.is_inherited()):
            log.warning('the lock %s is still held, but the program has dropped its Lock object: '
                        'use it in `with`, or keep it and call release()', ', '.join(self.names))

    def __enter__(self) -> Self:
        with self._hold.lease.mutex:
            if self._was_entered:
                raise RuntimeError('a Lock can be entered only once: call lock() for each block')
            self._was_entered = True
        try:
            self.check()
        except LockLost:
            self.release()
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 traceback: TracebackType | None) -> None:
        if not self.release() and error is None:
            raise self._hold.error()

    def acquire(self, *arguments: object, **options: object) -> NoReturn:
        """Raises RuntimeError. Unlike in other libraries, lock() has already acquired the lock."""
        raise RuntimeError('lock() has already acquired the lock: write `with gavel.lock(name):`, '
                           'or `lock = gavel.acquire(name)` and later `lock.release()`')

    def check(self) -> None:
        """Raises LockLost unless the lock is certainly still held. It sends no request, so it is cheap."""
        self._hold.check()

    def confirm(self) -> None:
        """Works like check(), but also verifies the fencing token with the cluster."""
        run(self._hold.confirm(Stop()))

    def release(self) -> bool:
        """Releases the lock. Returns False if it had been lost, and never raises."""
        return run(self._hold.release())

    def when_lost(self, listener: Callable[[LockLost], object]) -> None:
        """Calls `listener` once, on another thread, when the lock is lost or if it already is."""
        with self._hold.lease.mutex:
            self._hold.loss.add_listener(listener)

    def guard(self) -> str:
        """Returns the `Gavel-Lock` header value that makes a write conditional on this lock."""
        return self._hold.guard()


class Leadership(Lock):
    """Is the Lock of an elected leader."""

    def proclaim(self, value: object) -> int:
        """Replaces the value of the election's key and returns the revision, or raises LockLost."""
        return run(proclaim(self._hold, value, Stop()))
