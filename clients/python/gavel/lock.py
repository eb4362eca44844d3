"""Implements a held lock."""
import contextlib
import math
import os
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from types import TracebackType
from typing import Any, Literal, Self
from urllib.parse import quote

from .errors import LockLost, Unavailable
from .members import Members, Request
from .session import EXIT, LOST, Session

EXIT_LOCK_LOST = 122
OnLost = Literal['exit'] | Callable[[LockLost], object] | None


@dataclass(frozen=True, kw_only=True)
class LockOptions:
    """Gavel.lock() describes these options."""
    timeout: float | None = None
    ttl: float | None = None
    shared: bool = False
    limit: int | None = None
    metadata: dict[str, Any] | None = None
    lock_delay: float = 0
    hold_at_most: float = math.inf
    on_lost: OnLost = None
    session: Session | None = None

    def __post_init__(self) -> None:
        if self.session and (self.ttl or self.lock_delay or self.hold_at_most < math.inf):
            raise ValueError('ttl, lock_delay and hold_at_most cannot be used with an existing session')
        if self.session and self.session.is_of_one_lock:
            raise ValueError('this session belongs to a single lock: open a shared one with session()')
        if self.on_lost not in (None, 'exit') and not callable(self.on_lost):
            raise ValueError('on_lost must be "exit" or a function')


class Lock:
    """Represents a held lock. It is thread-safe. `with` releases it, and raises LockLost if it was lost."""

    def __init__(self, members: Members, session: Session, names: list[str], token: int,
                 options: LockOptions) -> None:
        self.names, self.token, self.session = names, token, session
        self.lost = threading.Event()
        self._members, self._on_lost = members, options.on_lost
        self._has_own_session = options.session is None
        self._why = ''
        self._is_released = self._was_entered = False
        self._ends_at = time.monotonic() + options.hold_at_most
        self._exits_at = math.inf
        self._listeners = [self._on_lost] if callable(self._on_lost) else []

    def __enter__(self) -> Self:
        with self.session.changed:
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
            raise self._loss()

    def check(self) -> None:
        """Raises LockLost unless the lock is certainly still held. It sends no request, so it is cheap."""
        if self.session.is_inherited():
            raise LockLost('lock-lost', 'a forked child does not hold the locks of its parent')
        with self.session.changed:
            self._check_deadlines()
            if self._why or self._is_released:
                raise self._loss()

    def confirm(self) -> None:
        """Works like check(), but also verifies the fencing token with the cluster."""
        for name in self.names:
            self.check()
            target = f'/v1/locks/{quote(name)}?token={self.token}&session={self.session.id}'
            try:
                with self.heeding_refusals():
                    self._members.call(Request('GET', target), self.session.ttl * (LOST - self.session.age()),
                                       self.session.attempt_limit())
            except Unavailable:
                self.check()
                raise
        self.check()

    def release(self) -> bool:
        """Releases the lock. Returns False if it had been lost, and never raises."""
        if self.session.is_inherited():
            return True
        with self.session.changed:
            self._check_deadlines()
            if self._is_released:
                return not self._why
            self._is_released = True
        # Closing a session reports only whether it still held any lock.
        if self._has_own_session and len(self.names) == 1:
            was_held = self.session.close()
        else:
            try:
                was_held = self.session.release(self.names, self.token)
            finally:  # Otherwise the keep-alives would hold the lock forever after a Ctrl-C.
                self.session.forget(self.names)
                if self._has_own_session:
                    self.session.close()
        self._why = self._why or ('' if was_held else 'the lock was revoked')
        return not self._why

    def when_lost(self, listener: Callable[[LockLost], object]) -> None:
        """Calls `listener` once, on another thread, when the lock is lost or if it already is."""
        with self.session.changed:
            self._listeners.append(listener)
            self._notify_listeners()

    def guard(self) -> str:
        """Returns the `Gavel-Lock` header value that makes a write conditional on this lock."""
        return f'{quote(self.names[0])};token={self.token};session={self.session.id}'

    @contextlib.contextmanager
    def heeding_refusals(self) -> Iterator[None]:
        """Marks the lock as lost if the cluster rejects its fencing token within the block."""
        try:
            yield
        except LockLost:
            with self.session.changed:
                self.lose('the lock was revoked', EXIT - self.session.age())
            raise

    def lose(self, why: str, left: float) -> None:
        """Marks the lock as lost. The work has the fraction `left` of the TTL to stop. The caller must
        hold `session.changed`."""
        if self._why or self._is_released:
            return
        self._why = why
        if self._on_lost == 'exit':
            self._exits_at = time.monotonic() + min(left, EXIT - LOST) * self.session.ttl
        self.lost.set()
        self._notify_listeners()
        self.session.changed.notify_all()

    def tend(self) -> float:
        """Checks the deadlines, and returns the seconds until the next one. The caller must hold
        `session.changed`."""
        if self._is_released:
            return math.inf
        self._check_deadlines()
        if time.monotonic() >= self._exits_at:
            os._exit(EXIT_LOCK_LOST)
        return min(self._ends_at, self._exits_at) - time.monotonic()

    def _check_deadlines(self) -> None:
        if self.session.age() >= LOST:
            self.session.judge()
        if time.monotonic() >= self._ends_at:
            self._ends_at = math.inf
            self.lose('the lock was held for longer than hold_at_most', EXIT - self.session.age())
            self.session.give_up()

    def _notify_listeners(self) -> None:
        while self._why and self._listeners:
            threading.Thread(target=self._listeners.pop(), args=(self._loss(),), daemon=True).start()

    def _loss(self) -> LockLost:
        return LockLost('lock-lost', f'{", ".join(self.names)}: {self._why or "the lock was released"}')
