"""Holds the state of an acquired lock."""
import contextlib
import functools
import math
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Protocol
from urllib.parse import quote

from .arguments import validate_flag, validate_seconds
from .errors import LockLost, Unavailable
from .lease import LOST, NOT_STARTED, Grant, Lease
from .loss import Loss, OnLost, validate_on_lost
from .request import Request
from .scheduling import Stop
from .session import Session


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
    run: dict[str, object] | None = None  # These fields of the acquire make its grant a run.

    def __post_init__(self) -> None:
        for name in ('timeout', 'ttl', 'lock_delay', 'hold_at_most'):
            validate_seconds(name, getattr(self, name), is_optional=name in ('timeout', 'ttl'))
        if self.timeout is not None and self.timeout < 0:
            raise ValueError('timeout must not be negative: pass 0 to try once, or None for no limit')
        validate_flag('shared', self.shared)
        if self.session and (self.ttl or self.lock_delay or self.hold_at_most < math.inf):
            raise ValueError('ttl, lock_delay and hold_at_most cannot be used with an existing session')
        if self.session and self.session._lease.is_of_one_lock:
            raise ValueError('this session belongs to a single lock: open a shared one with session()')
        validate_on_lost(self.on_lost)


class OpenBlock(Protocol):
    """Declares the part of a Block that its hold uses."""

    def tell(self) -> float:
        """Tries to interrupt the block, and returns the seconds until the next try."""

    def record_told(self) -> None:
        """Reports that the calling thread is about to get LockLost."""


class Hold:
    """Is kept by its lease until the release, while the program keeps a Lock. The lease's mutex guards it."""

    def __init__(self, lease: Lease, names: list[str], grant: Grant, options: LockOptions) -> None:
        self.lease, self.names, self.token = lease, names, int(grant['token'])
        self.label, self.attempt = grant.get('label'), grant.get('attempt')
        self.result = NOT_STARTED if self.label else ''  # The release reports this.
        self.session = options.session or Session(lease)
        self.loss = Loss(options.on_lost, functools.partial(_lock_lost, names))
        self.is_released = self.is_election = False
        self.key_revision = 0  # This is the revision of an election's latest put.
        self._ends_at = time.monotonic() + options.hold_at_most
        self._on_lost = options.on_lost
        self._block: OpenBlock | None = None

    def enter(self, block: OpenBlock, is_async: bool) -> None:
        """Ties the work of a block to the lock, unless the program has taken that duty."""
        if self.loss.why:
            return  # The block will not start.
        self.loss.exits = self._on_lost in (None, 'exit')
        if self.loss.exits or (is_async and self._on_lost != 'continue'):
            self._block = block

    def error(self) -> LockLost:
        return _lock_lost(self.names, self.loss.why or 'the lock was released')

    def check(self) -> None:
        if self.lease.is_inherited():
            raise LockLost('lock-lost', 'a forked child does not hold the locks of its parent')
        with self.lease.mutex:
            self._check_deadlines()
            if self.loss.why or self.is_released:
                self._record_told()
                raise self.error()

    async def confirm(self, stop: Stop) -> None:
        lease = self.lease
        for name in self.names:
            self.check()
            request = Request('GET', f'/v1/locks/{quote(name)}?token={self.token}&session={lease.id}')
            try:
                with self.heeding_refusals():
                    await lease.context.members.call(request, lease.ttl * (LOST - lease.age()),
                                                     lease.attempt_limit(), stop)
            except Unavailable:
                self.check()
                raise
        self.check()

    async def release(self) -> bool:
        lease = self.lease
        if lease.is_inherited():
            return True
        with lease.mutex:
            self._check_deadlines()
            if self.is_released:
                return not self.loss.why
            self.is_released, self._block = True, None
            result = '' if self.loss.why and self.result != NOT_STARTED else self.result
        # Closing a session reports only whether it still held any lock.
        if lease.is_of_one_lock and len(self.names) == 1 and not result:
            was_held = await lease.close()
        else:
            try:
                was_held = await lease.release(self.names, self.token, result)
            finally:  # Otherwise the keep-alives would hold the lock forever after a Ctrl-C.
                lease.forget(self.names)
                if lease.is_of_one_lock or lease.is_closed:
                    await lease.close()
        self.loss.why = self.loss.why or ('' if was_held else 'the lock was revoked')
        return not self.loss.why

    def guard(self) -> str:
        return f'{quote(self.names[0])};token={self.token};session={self.lease.id}'

    @contextlib.contextmanager
    def heeding_refusals(self) -> Iterator[None]:
        """Marks the lock as lost if the cluster rejects its fencing token within the block."""
        try:
            yield
        except LockLost:
            with self.lease.mutex:
                self.lose('the lock was revoked', has_passed_on=True)
                self._record_told()
            raise

    def has_block(self) -> bool:
        return self._block is not None

    def lose(self, why: str, has_passed_on: bool) -> None:
        if not self.is_released:
            self.lease.record(self.loss, why, has_passed_on)

    def tend(self) -> float:
        if self.is_released:
            return math.inf
        self._check_deadlines()
        retry = self._block.tell() if self._block and self.loss.why else math.inf
        return min(self._ends_at - time.monotonic(), self.lease.enforce(self.loss), retry)

    def _record_told(self) -> None:
        if self._block:
            self._block.record_told()

    def _check_deadlines(self) -> None:
        if not self.loss.why:
            self.lease.check_age()
        if time.monotonic() >= self._ends_at:
            self._ends_at = math.inf
            self.lose('the lock was held for longer than hold_at_most', has_passed_on=False)
            self.lease.give_up()


def _lock_lost(names: list[str], why: str) -> LockLost:
    return LockLost('lock-lost', f'{", ".join(names)}: {why}')
