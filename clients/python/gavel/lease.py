"""Keeps a session alive, and detects its loss and that of its locks."""
import contextlib
import functools
import logging
import math
import os
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, Protocol, TypeVar
from urllib.parse import quote

from .arguments import validate_seconds
from .callbacks import in_background, log, log_later
from .clock import Stamp, duration
from .connection import Answer
from .context import Context
from .endpoints import Endpoint
from .errors import Cancelled, GavelError, SessionLost
from .loss import Loss, OnLost, validate_on_lost
from .request import ATTEMPT, Request, with_json
from .scheduling import Stop, green_threads, keeper, watchdog

# These fractions of the TTL are measured from when the last confirmed keep-alive was sent.
DUE, JEOPARDY, LOST, EXIT = 1 / 3, 1 / 2, 3 / 4, 9 / 10
TTL = 15.0
# A removed member announces its successors for only a few seconds, so a keep-alive must come by in that time.
LONGEST_INTERVAL = 5.0
# A keep-alive may be early by this fraction of its interval.
GATHERING = 1 / 20
# A block has this long to unwind if its lock may already have passed on.
UNWIND = 1.0
TIDY_PATIENCE = 2.0
# An acquire that opens its own session waits this long. Then it needs the session, for keep-alives.
QUEUE_FOR = 0.25
# A release reports one of these results for a run. Without one, the run counts as interrupted.
SUCCEEDED, FAILED, NOT_STARTED = '&exit_code=0', '&exit_code=1', '&started=false'


class HeldLock(Protocol):
    """Declares the part of a Hold that its lease uses."""
    names: list[str]
    token: int

    def lose(self, why: str, has_passed_on: bool) -> None:
        """Reports that the lock is lost."""

    def has_block(self) -> bool:
        """Returns whether a block that the library must stop still runs under the lock."""

    def tend(self) -> float:
        """Checks the lock's deadlines, and returns the seconds until the next one."""


H = TypeVar('H', bound=HeldLock)
Grant = dict[str, Any]  # This is the response to an acquire.


class Lease:
    """Holds the state of a session. The keeper sends its keep-alives until close(), and the watchdog
    reports losses."""

    def __init__(self, context: Context, id: str, ttl: float, is_of_one_lock: bool, confirmed: Stamp,
                 round_trip: float, on_lost: OnLost = None) -> None:
        self.context, self.id, self.ttl, self.is_of_one_lock = context, id, ttl, is_of_one_lock
        self._pid = os.getpid()
        self._keeping, self._watching = Stop(), Stop()
        self.mutex = threading.RLock()  # This guards all fields below.
        self.loss = Loss(on_lost, functools.partial(_session_lost, id))
        self.round_trip = round_trip  # This is measured at the opening and at each keep-alive.
        self.is_over = False  # The session was closed, or the cluster reported that it is gone.
        self._confirmed = confirmed
        self.is_closed = self._has_sent_close = False
        self.has_runs = False  # An acquire in this shared session has asked for a run.
        self._claims: dict[str, HeldLock | Stop] = {}  # A Stop marks an acquire in progress.
        self._released: dict[str, int] = {}  # An acquire may still receive these tokens.

    async def start(self, member: Endpoint | None) -> None:
        """`member` has just opened the session, so it is a good choice for the keep-alives."""
        try:
            if self.ttl < 5:
                log.warning('a TTL of %g s may expire during a leader election', self.ttl)
            if green_threads():
                _warn_of_green_threads()
            if member is not None:
                self.context.keep_alives.current = member
            keeper.get().spawn(self._keep_alive())
            watchdog.get().spawn(self._watch())
        except BaseException:
            await self.close()
            raise

    async def close(self) -> bool:
        """Returns False if the session had already expired or been closed by another client.

        While blocks still run under its locks, it only stops them. Each release then calls it again."""
        if self.is_inherited():
            return True
        with self.mutex:
            self.is_closed = True
            self.end('the session was closed', has_passed_on=False)
            if self._has_sent_close or any(lock.has_block() for lock in self._locks()):
                return True
            self._has_sent_close = True
            self._lose('the session was closed', has_passed_on=True)
        return await self._clean_up(Request('DELETE', f'/v1/sessions/{self.id}')) is not False

    async def abandon(self, job: str | None, token: int = 0) -> None:
        """Closes the session of a failed acquire. That alone would use up an attempt of a granted run."""
        try:
            if job:
                await self.release([job], token, NOT_STARTED)
        finally:
            await self.close()

    def end(self, why: str, has_passed_on: bool = True) -> None:
        with self.mutex:
            self.is_over = True
            self._lose(why, has_passed_on)
            for claim in self._claims.values():
                if isinstance(claim, Stop):
                    claim.interrupt()
        self._keeping.set()
        self._watching.wake()

    def give_up(self) -> None:
        """Stops the keep-alives, so that the session expires even if the program hangs."""
        self._keeping.set()

    def is_inherited(self) -> bool:
        return os.getpid() != self._pid

    def age(self) -> float:
        """Returns the age of the lease as a fraction of the TTL."""
        return self._confirmed.age() / self.ttl

    def attempt_limit(self) -> float:
        return _attempt_limit(self.ttl)

    def check(self) -> None:
        if self.is_inherited():
            raise _session_lost(self.id, 'a forked child does not own the sessions of its parent')
        self.check_age()
        if self.loss.why or self.is_over:
            raise _session_lost(self.id, self.loss.why or 'the session was closed')

    def check_age(self) -> None:
        """Records the loss if the lease is too old. It runs before every read or renewal of the lease, so
        an unobserved loss still counts."""
        with self.mutex:
            if (age := self.age()) >= LOST:
                # After a pause of the process, the work has had no chance to stop yet.
                self._lose(f'no keep-alive was confirmed for {age * self.ttl:.1f} s', has_passed_on=age >= 1)

    def record(self, loss: Loss, why: str, has_passed_on: bool) -> None:
        """Records a loss of the session or one of its locks. The caller must hold `mutex`."""
        # Work that was told earlier gets no time beyond its deadline.
        if has_passed_on and not loss.passed_on and (not loss.why or self._safe_for() > self._unwind()):
            loss.passed_on = Stamp(self.context.clock)
            self._watching.wake()
        if not loss.why:
            loss.record(why)
            self._watching.wake()

    def enforce(self, loss: Loss) -> float:
        return loss.enforce(self._safe_for(), self._unwind()) if loss.why else math.inf

    def _safe_for(self) -> float:
        return (EXIT - self.age()) * self.ttl

    def _unwind(self) -> float:
        return min(UNWIND, (EXIT - LOST) * self.ttl)

    @contextlib.contextmanager
    def claiming(self, names: list[str], stop: Stop) -> Iterator[None]:
        with self.mutex:
            if taken := [name for name in names if name in self._claims]:
                raise GavelError('already-held',
                                 f'session {self.id} already holds or is waiting for {taken[0]}')
            self._claims.update(dict.fromkeys(names, stop))
        try:
            yield
        except BaseException:
            self.forget(names)
            raise

    async def adopt(self, create: Callable[[], H], end: float, stop: Stop) -> H | None:
        """Adds a lock once the lease is fresh. Returns None if the session is gone or time has run out."""
        while True:
            with self.mutex:
                if not self.is_over and self.age() < JEOPARDY:
                    lock = create()
                    self._claims.update(dict.fromkeys(lock.names, lock))
                    if lock.tend() < math.inf:
                        self._watching.wake()
                    return lock
            if self.is_over or time.monotonic() >= end:
                return None
            await stop.pause(0.05)

    def forget(self, names: list[str]) -> None:
        with self.mutex:
            for name in names:
                self._claims.pop(name, None)

    def was_released(self, name: str, token: int) -> bool:
        return token <= self._released.get(name, 0)

    async def release(self, names: list[str], token: int, result: str = '') -> bool:
        """Returns False if a lock was not held. The token keeps a delayed request from releasing the next
        hold, so it may be 0 only before the session is closed."""
        with self.mutex:
            self._record_released(dict.fromkeys(names, token))
        were_held, query = True, f'session={self.id}' + (f'&token={token}' if token else '') + result
        for name in names:
            request = Request('DELETE', f'/v1/locks/{quote(name)}?{query}')
            # Expiry would release the lock, but lose the result of a run.
            if (was_held := await self._clean_up(request, self.ttl if result and token else 0)) is None:
                break  # The next keep-alive finds the remaining locks.
            were_held = were_held and was_held
        return were_held

    def tidying(self) -> tuple[float, float]:
        """Returns the total and per-attempt limits of a release. A new connection takes four round trips."""
        limit = min(max(TIDY_PATIENCE / 3, 5 * self.round_trip), ATTEMPT)
        return 3 * limit, limit

    def _record_released(self, tokens: dict[str, int]) -> None:
        """Keeps the highest token, because a late keep-alive response may report an earlier hold."""
        for name, token in tokens.items():
            self._released[name] = max(token, self._released.get(name, 0))

    async def _clean_up(self, request: Request, least_patience: float = 0) -> bool | None:
        """Returns False if the first attempt found nothing to release, and None if no member responded."""
        patience, limit = self.tidying()
        try:
            await self.context.members.call(request, max(patience, least_patience), limit)
        except GavelError as error:
            if error.status in (404, 409):
                return request.attempts > request.rejections
            log.warning('%s %s failed; a later keep-alive or session expiry will clean up: %s',
                        request.method, request.target, error)
            return None
        return True

    def _locks(self) -> list[HeldLock]:
        return [claim for claim in self._claims.values() if not isinstance(claim, Stop)]

    def _is_in_use(self) -> bool:
        """The program does not know the session of an acquire that is still waiting."""
        return not self.is_closed and (not self.is_of_one_lock or bool(self._locks()))

    def _lose(self, why: str, has_passed_on: bool) -> None:
        for lock in self._locks():
            lock.lose(why, has_passed_on)
        if self._is_in_use():
            if not self.loss.why:
                log_later(logging.WARNING, 'session %s is lost: %s', self.id, why)
            self.record(self.loss, why, has_passed_on)

    async def _keep_alive(self) -> None:
        interval, is_retry = min(DUE * self.ttl, LONGEST_INTERVAL), False
        with contextlib.suppress(Cancelled):
            while True:
                # Keep-alives that are due at about the same time go together, a little early, as one batch.
                now = time.monotonic()
                due = now + interval - self._confirmed.age()
                if (left := due - due % (GATHERING * interval) - now) > 0:
                    await self._keeping.pause(min(left, _until_next_check()))
                    continue
                self._keeping.check()
                limit = self._retry_limit(interval) if is_retry else self.attempt_limit()
                if is_retry := not await self._renew(limit):
                    await self._keeping.pause(min(self.ttl / 60, 0.5))

    def _retry_limit(self, interval: float) -> float:
        """Leaves time for an attempt at each member before the session counts as lost."""
        if self.age() >= LOST:
            return self.attempt_limit()
        share = (LOST * self.ttl - interval - self.attempt_limit()) / max(self.context.directory.size, 3)
        return min(max(share, 4 * self.round_trip), self.attempt_limit())

    async def _renew(self, limit: float) -> bool:
        members = self.context.keep_alives
        request = Request('POST', f'/v1/sessions/{self.id}/keepalive', is_taken_back=True, may_batch=True)
        try:
            with await members.slots.get().take(self._keeping):
                sent = Stamp(self.context.clock)
                answer = (await members.attempt(request, limit, self._keeping)).json()
        except Cancelled:
            raise
        except (GavelError, ValueError) as error:
            log_later(logging.DEBUG, 'a keep-alive of %s failed: %s', self.id, error)
            if isinstance(error, GavelError) and error.code == 'session-not-found':
                asked = error.problem.get('asked_to_let_go')
                self.end(_describe(asked), has_passed_on=asked is None)
            return False
        with self.mutex:
            self.check_age()
            released = self._released
            strays = self._reconcile(answer) if 'held' in answer else {}
            self._confirmed, self.round_trip = sent, request.took
        if not self.is_of_one_lock:
            for name, token in strays.items():
                is_unused = self.has_runs and token > released.get(name, 0)
                in_background(self.release([name], token, NOT_STARTED if is_unused else ''))
        return True

    def _reconcile(self, answer: dict[str, Any]) -> dict[str, int]:
        """Returns the holds that have no local claim. An abandoned request may have been executed."""
        held = {each['name']: each['token'] for each in answer['held']}
        for name, claim in self._claims.items():
            if isinstance(claim, Stop):
                if name in held:
                    claim.interrupt()  # It may have no request open, or its member may have stalled.
            elif answer['revision'] >= claim.token and held.get(name) != claim.token:
                claim.lose(f'{name} was revoked', has_passed_on=True)
        strays = {name: token for name, token in held.items() if name not in self._claims}
        self._released = {name: token for name, token in self._released.items()
                          if name in held or name in self._claims or answer['revision'] < token}
        self._record_released(strays)
        return strays

    async def _watch(self) -> None:
        was_in_jeopardy = False
        while True:
            with self.mutex:
                self.check_age()
                due = min([math.inf if self.is_closed else self.enforce(self.loss),
                           *(lock.tend() for lock in self._locks())])
                if self.is_over and due == math.inf:
                    return
                age = self.age()
                if age >= JEOPARDY and not was_in_jeopardy and self._is_in_use():
                    log_later(logging.WARNING, 'session %s may expire: keep-alives are not being confirmed',
                              self.id)
            was_in_jeopardy = age >= JEOPARDY
            ahead = [(mark - age) * self.ttl for mark in (JEOPARDY, LOST) if mark > age]
            await self._watching.pause(min(_until_next_check(), due, *ahead))


async def open_lease(context: Context, ttl: float, patience: float, stop: Stop, *, lock_delay: float = 0,
                     is_of_one_lock: bool = False, name: str | None = None, on_lost: OnLost = None) -> Lease:
    validate_seconds('ttl', ttl)
    validate_seconds('lock_delay', lock_delay)
    validate_on_lost(on_lost)
    body = {'name': name or context.session_name(), 'ttl': duration(ttl), 'lock_delay': duration(lock_delay),
            'ends_with_locks': is_of_one_lock}
    request = with_json('POST', '/v1/sessions', body)
    confirmed = Stamp(context.clock)  # A retry gets the session of the first attempt.
    limit = _opening_limit(context, ttl, patience)
    id = (await context.sequencer.write(request, patience, limit, stop)).json()['id']
    if not is_of_one_lock and confirmed.age() >= JEOPARDY * ttl:
        # Without a keep-alive, the session could count as lost from the start.
        with contextlib.suppress(GavelError):
            sent, keep_alive = Stamp(context.clock), Request('POST', f'/v1/sessions/{id}/keepalive')
            await context.members.call(keep_alive, min(patience, JEOPARDY * ttl), limit, stop)
            confirmed = sent
    lease = Lease(context, id, ttl, is_of_one_lock, confirmed, request.took, on_lost)
    await lease.start(request.member)
    return lease


async def open_by_acquire(context: Context, request: Request, ttl: float, patience: float,
                          stop: Stop, queues: bool) -> tuple[Lease, Grant | None]:
    """Sends an acquire that opens its own session. Returns that session, and the grant unless the session is
    still in the queue."""
    began = Stamp(context.clock)  # A retry gets the session of the first attempt.
    limit = _opening_limit(context, ttl, patience)
    queue_for = min(QUEUE_FOR, limit / 4)
    if queues:
        request.headers['Queue-For'] = duration(queue_for)

    def lease_of(answer: Answer) -> Lease:
        round_trip = max(request.took - queue_for, 0) if answer.status == 202 else request.took
        return Lease(context, answer.json()['session'], ttl, True, began, round_trip)

    answer = await context.sequencer.write(request, patience, limit, stop,
                                           undo=lambda late: lease_of(late).close())
    lease = lease_of(answer)
    await lease.start(request.member)
    return lease, None if answer.status == 202 else answer.json()


def _until_next_check() -> float:
    """Timers stop while the machine is suspended, so all leases look at the clock together every second."""
    return 1 - time.monotonic() % 1


def _attempt_limit(ttl: float) -> float:
    return min(ttl / 6, 5)


def _opening_limit(context: Context, ttl: float, patience: float) -> float:
    return min(_attempt_limit(ttl), patience / len(context.directory.configured))


def _session_lost(id: str, why: str) -> SessionLost:
    return SessionLost('session-lost', f'session {id}: {why}')


def _describe(asked: dict[str, Any] | None) -> str:
    if asked is None:
        return 'the session expired, or was ended by another client'
    author, identity, reason = (asked.get(name) for name in ('author', 'identity', 'reason'))
    who = f'{author} ({identity})' if author and identity else author or identity or 'another client'
    return f'{who} asked the holder to stop' + (f': {reason}' if reason else '')


@functools.cache
def _warn_of_green_threads() -> None:
    log.warning('gevent or eventlet has patched threading: while a greenlet does not yield, no keep-alives '
                'are sent and a lost lock cannot stop it; call check() before each step')
