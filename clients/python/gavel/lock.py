"""Provides a held lock to the program."""
import sys
import threading
from collections.abc import Callable
from types import TracebackType
from typing import NoReturn, Self

from .block import Block
from .callbacks import log
from .election import proclaim
from .errors import LockLost
from .hold import Hold
from .scheduling import run, run_call
from .session import Session


class Lock:
    """Represents a held lock. It is thread-safe.

    `with` releases it at the end, and stops the block with LockLost if it is lost: see Gavel.lock()."""

    names: list[str]
    """The names of the locks."""
    token: int
    """The fencing token."""
    label: str | None
    """The label of a run, or None for an ordinary hold."""
    attempt: int | None
    """The number of a run among those of its label, from 1."""
    session: Session
    """The session that holds the lock."""
    lost: threading.Event
    """This is set when the lock is lost."""

    def __init__(self, hold: Hold) -> None:
        self._hold, self._was_entered = hold, False
        self.names, self.token, self.session = hold.names, hold.token, hold.session
        self.label, self.attempt = hold.label, hold.attempt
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
        self._block = Block(self._hold, sys._getframe(1))
        try:
            self.check()
        except LockLost as error:
            self.__exit__(LockLost, error, None)
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 traceback: TracebackType | None) -> None:
        is_own = self._block.end(error)
        was_held = not self._hold.loss.why if self._block.defer(self.release) else self.release()
        if is_own or (error is None and not was_held):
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
        run_call(self._hold.confirm)

    def release(self) -> bool:
        """Releases the lock. Returns False if it had been lost, and never raises."""
        return run(self._hold.release())

    def when_lost(self, listener: Callable[[LockLost], object]) -> None:
        """Calls `listener` once, on another thread, when the lock is lost or if it already is."""
        with self._hold.lease.mutex:
            self._hold.loss.add_listener(listener)

    def guard(self) -> str:
        """Returns the `Gavel-Lock` header value that makes a write conditional on this lock.

        For several locks, also send their number as `If-Locks-Held`."""
        return self._hold.guard()


class Leadership(Lock):
    """Is the Lock of an elected leader."""

    def proclaim(self, value: object) -> int:
        """Replaces the value of the election's key and returns the revision, or raises LockLost."""
        return run_call(lambda stop: proclaim(self._hold, value, stop))
