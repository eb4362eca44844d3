"""Implements sessions, their keep-alives and the detection of lost locks."""
import contextlib
import logging
import math
import os
import socket
import threading
import time
from collections.abc import Iterator
from types import TracebackType
from typing import Any, Protocol, Self
from urllib.parse import quote

from .context import Clock, Context
from .errors import Cancelled, GavelError
from .members import ATTEMPT, Answer, Members, Request, Stop, with_json

log = logging.getLogger('gavel')
Stamp = tuple[float, float]
# These fractions of the TTL are measured from when the last confirmed keep-alive was sent.
DUE, JEOPARDY, LOST, EXIT = 1 / 3, 1 / 2, 3 / 4, 9 / 10
TTL = 15.0
TIDY_PATIENCE = 2.0


def clock_of_sleep() -> float:
    """Returns the seconds of a clock that advances while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, 'CLOCK_BOOTTIME') else time.time()


def duration(seconds: float) -> str:
    return f'{round(seconds * 1000)}ms'


def session_name() -> str:
    return f'{socket.gethostname()}:{os.getpid()}'[-200:]


def _stamp(clock: Clock) -> Stamp:
    return time.monotonic(), clock()


def _attempt_limit(ttl: float) -> float:
    return min(ttl / 6, 5)


class HeldLock(Protocol):
    """Declares the part of a Lock that its session uses."""
    names: list[str]
    token: int

    def lose(self, why: str, left: float) -> None:
        """Reports that the lock is lost."""

    def tend(self) -> float:
        """Checks the lock's deadlines, and returns the seconds until the next one."""


class Session:
    """Owns locks and ephemeral keys. One thread sends keep-alives until close(), and another reports lost
    locks."""

    def __init__(self, context: Context, id: str, ttl: float, is_of_one_lock: bool, confirmed: Stamp,
                 round_trip: float) -> None:
        if ttl < 5:
            log.warning('a TTL of %g s may expire during a leader election', ttl)
        self.id, self.ttl, self._pid = id, ttl, os.getpid()
        self._members, self._clock = context.members, context.clock
        self.is_of_one_lock = is_of_one_lock
        self.changed = threading.Condition()  # This guards all fields below.
        self._confirmed = confirmed
        self.is_over = False  # The session was closed, or the cluster reported that it is gone.
        self._is_closed = False
        self._claims: dict[str, HeldLock | Stop] = {}  # A Stop marks an acquire in progress.
        self._released: dict[str, int] = {}  # An acquire may still receive these tokens.
        self._keeping = Stop()
        self._round_trip = round_trip  # This is measured at the opening and at each keep-alive.

    def start(self) -> None:
        for work in (self._keep_alive, self._watch):
            threading.Thread(target=work, name=f'gavel-{self.id}', daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 traceback: TracebackType | None) -> None:
        self.close()

    def close(self) -> bool:
        """Closes the session, which releases its locks and deletes its ephemeral keys.

        Returns False if it had already expired or been closed by another client. It never raises."""
        if self.is_inherited():
            return True
        with self.changed:
            if self._is_closed:
                return True
            self._is_closed = True
            self._end('the session was closed')
        self._keeping.set()
        return self._clean_up(Request('DELETE', f'/v1/sessions/{self.id}')) is not False

    def is_inherited(self) -> bool:
        return os.getpid() != self._pid

    def age(self) -> float:
        """Returns the age of the lease as a fraction of the TTL."""
        return max(now - then for now, then in zip(self._now(), self._confirmed)) / self.ttl

    def judge(self) -> None:
        """Marks the locks as lost if the lease is too old. It runs before every read or renewal of the
        lease, so an unobserved loss still counts."""
        with self.changed:
            if (age := self.age()) >= LOST:
                for lock in self._locks():
                    lock.lose(f'no keep-alive was confirmed for {age * self.ttl:.1f} s', EXIT - age)

    def await_freshness(self, end: float, stop: Stop) -> bool:
        """Returns False if the session is gone or the time has run out. The caller must hold `changed`."""
        while not self.is_over and self.age() >= JEOPARDY and time.monotonic() < end:
            stop.pause(0)
            self.changed.wait(0.05)
        return not self.is_over and self.age() < JEOPARDY

    def give_up(self) -> None:
        """Stops the keep-alives, so that the session expires even if the program hangs."""
        self._keeping.set()

    @contextlib.contextmanager
    def claiming(self, names: list[str], stop: Stop) -> Iterator[None]:
        with self.changed:
            if taken := [name for name in names if name in self._claims]:
                raise GavelError('already-held',
                                 f'session {self.id} already holds or is waiting for {taken[0]}')
            self._claims.update(dict.fromkeys(names, stop))
        try:
            yield
        except BaseException:
            self.forget(names)
            raise

    def adopt(self, lock: HeldLock) -> None:
        with self.changed:
            self._claims.update(dict.fromkeys(lock.names, lock))
            self.changed.notify_all()

    def forget(self, names: list[str]) -> None:
        with self.changed:
            for name in names:
                self._claims.pop(name, None)

    def was_released(self, name: str, token: int) -> bool:
        return token <= self._released.get(name, 0)

    def release(self, names: list[str], token: int) -> bool:
        """Returns False if a lock was not held. The token keeps a delayed request from releasing the next
        hold."""
        with self.changed:
            self._record_released(dict.fromkeys(names, token))
        were_held = True
        for name in names:
            target = f'/v1/locks/{quote(name)}?session={self.id}&token={token}'
            if (was_held := self._clean_up(Request('DELETE', target))) is None:
                break  # The next keep-alive finds the remaining locks.
            were_held = were_held and was_held
        return were_held

    def _record_released(self, tokens: dict[str, int]) -> None:
        """Keeps the highest token, because a late keep-alive response may report an earlier hold."""
        for name, token in tokens.items():
            self._released[name] = max(token, self._released.get(name, 0))

    def tidying(self) -> tuple[float, float]:
        """Returns the total and per-attempt limits of a release. A new connection takes four round trips."""
        limit = min(max(TIDY_PATIENCE / 3, 5 * self._round_trip), ATTEMPT)
        return 3 * limit, limit

    def _clean_up(self, request: Request) -> bool | None:
        """Returns False if the first attempt found nothing to release, and None if no member responded."""
        try:
            self._members.call(request, *self.tidying())
        except GavelError as error:
            if error.status in (404, 409):
                return request.attempts > 1
            log.warning('%s %s failed; a later keep-alive or session expiry will clean up: %s',
                        request.method, request.target, error)
            return None
        return True

    def _now(self) -> Stamp:
        return _stamp(self._clock)

    def attempt_limit(self) -> float:
        return _attempt_limit(self.ttl)

    def _locks(self) -> list[HeldLock]:
        return [claim for claim in self._claims.values() if not isinstance(claim, Stop)]

    def _end(self, why: str) -> None:
        self.is_over = True
        for claim in self._claims.values():
            claim.interrupt() if isinstance(claim, Stop) else claim.lose(why, EXIT - self.age())
        self.changed.notify_all()

    def _keep_alive(self) -> None:
        with contextlib.suppress(Cancelled), contextlib.closing(self._members.apart()) as members:
            while not self.is_over:
                # A timer does not advance while the machine is suspended.
                self._keeping.pause(min((DUE - self.age()) * self.ttl, 1))
                if self.age() >= DUE and not self._renew(members):
                    self._keeping.pause(min(self.ttl / 60, 0.5))

    def _renew(self, members: Members) -> bool:
        sent = self._now()
        try:
            request = Request('POST', f'/v1/sessions/{self.id}/keepalive')
            answer = members.attempt(request, self.attempt_limit(), self._keeping).json()
        except Cancelled:
            raise
        except (GavelError, ValueError) as error:
            log.debug('a keep-alive of %s failed: %s', self.id, error)
            if isinstance(error, GavelError) and error.code == 'session-not-found':
                with self.changed:
                    self._end('the session expired or was closed, or an administrator requested the lock')
            return False
        with self.changed:
            self.judge()
            strays = self._reconcile(answer) if 'held' in answer else {}
            self._confirmed, self._round_trip = sent, request.took
            self.changed.notify_all()
        if strays and not self.is_of_one_lock:
            threading.Thread(target=lambda: [self.release([name], token) for name, token in strays.items()],
                             daemon=True).start()
        return True

    def _reconcile(self, answer: dict[str, Any]) -> dict[str, int]:
        """Returns the holds that have no local claim. An abandoned request may have been executed."""
        held = {each['name']: each['token'] for each in answer['held']}
        is_whole = len(held) == answer['held_count']
        for name, claim in self._claims.items():
            if isinstance(claim, Stop):
                if name in held:
                    claim.interrupt()  # The member at which it waits may have stalled.
            elif is_whole and answer['revision'] >= claim.token and held.get(name) != claim.token:
                claim.lose(f'{name} was revoked', EXIT - self.age())
        strays = {name: token for name, token in held.items() if name not in self._claims}
        self._released = {
            name: token for name, token in self._released.items()
            if name in held or name in self._claims or not is_whole or answer['revision'] < token}
        self._record_released(strays)
        return strays

    def _watch(self) -> None:
        """Detects lost locks. It never blocks, so a hanging DNS server cannot delay that."""
        was_in_jeopardy = False
        with self.changed:
            while not self._is_closed or any(lock.tend() < math.inf for lock in self._locks()):
                self.judge()
                age = self.age()
                if age >= JEOPARDY and not was_in_jeopardy and self._locks():
                    warning = ('session %s may expire: keep-alives are not being confirmed', self.id)
                    threading.Thread(target=log.warning, args=warning, daemon=True).start()
                was_in_jeopardy = age >= JEOPARDY
                ahead = [(mark - age) * self.ttl for mark in (JEOPARDY, LOST) if mark > age]
                self.changed.wait(min([1.0, *ahead, *(lock.tend() for lock in self._locks())]))


def opened(context: Context, ttl: float, lock_delay: float, is_of_one_lock: bool, patience: float,
           stop: Stop) -> Session:
    body = {'name': session_name(), 'ttl': duration(ttl), 'lock_delay': duration(lock_delay),
            'ends_with_locks': is_of_one_lock}
    request = with_json('POST', '/v1/sessions', body)
    began = _stamp(context.clock)  # A retry gets the session of the first attempt.
    answer = context.sequencer.write(request, patience, _opening_limit(context, ttl, patience), stop)
    return _started(Session(context, answer.json()['id'], ttl, is_of_one_lock, began, request.took))


def opened_by_acquire(context: Context, request: Request, ttl: float, patience: float,
                      stop: Stop) -> tuple[Session, int]:
    """Sends an acquire that opens its own session. Returns that session and the token."""
    began = _stamp(context.clock)  # A retry gets the session of the first attempt.

    def session_of(grant: Answer) -> Session:
        return Session(context, grant.json()['session'], ttl, True, began, request.took)

    grant = context.sequencer.write(request, patience, _opening_limit(context, ttl, patience), stop,
                                    undo=lambda late: session_of(late).close())
    return _started(session_of(grant)), int(grant.json()['token'])


def _opening_limit(context: Context, ttl: float, patience: float) -> float:
    return min(_attempt_limit(ttl), patience / len(context.members.endpoints))


def _started(session: Session) -> Session:
    try:
        session.start()
    except BaseException:
        session.close()
        raise
    return session
