"""Acquires locks."""
import contextlib
import functools
import math
import time
from collections.abc import Awaitable, Callable, Sequence
from typing import Any
from urllib.parse import quote, urlencode

from .clock import duration
from .context import Context
from .errors import GavelError, LockTimeout, Unavailable
from .hold import Hold, LockOptions
from .lease import NOT_STARTED, TTL, Grant, Lease, open_by_acquire, open_lease
from .members import PATIENCE, as_final, is_timeout
from .request import ATTEMPT, Request, with_json
from .scheduling import Stop
from .waiters import Waiter

# Even a timeout of 0 must leave time for a response.
LEAST_PATIENCE = 2.0
LEAVE_AFTER = '60s'
# A queued request that stays open for this long was not rejected.
REJECTION_TIME = 1.0
# An acquire that opens its own session may be executed after the call has failed. Its lock is then blocked
# for the TTL plus the lock delay, so above this sum the client opens the session first.
LONGEST_ORPHANED_HOLD = 30.0


def _deadlock(holder: str, name: str) -> GavelError:
    return GavelError('deadlock', f'an enclosing {holder} already holds {name}, and locks are not reentrant')


class Acquire:
    """Holds the state of one acquire call. If the call fails, it gives up its place in the queue."""

    def __init__(self, context: Context, names: str | Sequence[str], options: LockOptions,
                 enclosing: Sequence[Hold], stop: Stop) -> None:
        """`enclosing` has the holds of the blocks around the caller."""
        self._parents = context.enclosing_sessions
        self._context, self._members, self._options, self._stop = context, context.members, options, stop
        self._ttl = TTL if options.ttl is None else options.ttl
        self._names = [names] if isinstance(names, str) else list(names)
        self._job = self._names[0] if options.run else None
        self._nested = [name for hold in enclosing for name in self._names if name in hold.names
                        and hold.lease.context.directory.is_same_cluster(context.directory)]
        self._end = time.monotonic() + (math.inf if options.timeout is None else options.timeout)
        # Without a timeout, the first request has a limit, so that a wrong address is not taken for a queue.
        self._first_patience = PATIENCE if options.timeout is None else math.inf
        self._refusal: GavelError | None = None  # This is the error of the latest request.
        self._try: Request | None = None  # This is the latest request that does not wait.
        self._token = 0  # This is the token of the latest grant.

    async def run(self) -> Hold:
        if self._nested and not (self._options.shared or self._options.limit):
            raise _deadlock('block', self._nested[0])
        if shared := self._options.session:
            return await self._in_shared_session(shared._lease)
        if self._may_use_one_request():
            with self._joined() if self._may_queue_at_once() else contextlib.nullcontext() as waiter:
                if lock := await self._in_one_request(waiter):
                    return lock
        patience = math.inf if self._is_held() else self._first_patience
        while True:
            session = await open_lease(self._context, self._ttl, self._patience(patience), self._stop,
                                       lock_delay=self._options.lock_delay, is_of_one_lock=True)
            if lock := await self._in_own_session(session, self._acquire_in):
                return lock
            patience = math.inf

    def _may_use_one_request(self) -> bool:
        """An orphaned run would use up an attempt, and the other hosts would skip its label."""
        return not self._job and self._ttl + self._options.lock_delay <= LONGEST_ORPHANED_HOLD

    def _may_queue_at_once(self) -> bool:
        """Only a rejected try names the holders, which a short timeout and the deadlock checks need. A client
        that has had no response yet does not know the other members, so it could not resume the wait."""
        return (self._left() > REJECTION_TIME and not self._nested and not self._parents
                and self._members.revision > 0 and self._context.waiters.get().has_many_free_seats())

    def _joined(self) -> contextlib.AbstractContextManager[Waiter]:
        return self._context.waiters.get().joined(self._names[0] if self._names else '', self._stop)

    async def _in_one_request(self, waiter: Waiter | None) -> Hold | None:
        """Sends an acquire that opens its own session, and queues if there is a waiter. Returns None if the
        acquire must continue with a separate session."""
        try:
            session, grant = await open_by_acquire(self._context, self._request(None, '0s'), self._ttl,
                                                   self._patience(self._first_patience), self._stop,
                                                   queues=waiter is not None)
        except GavelError as refusal:
            self._refusal = refusal
            if refusal.code not in ('lock-held', 'stale-token'):
                raise
        else:
            if grant:
                return await self._in_own_session(session, functools.partial(self._take, grant=grant))
            assert waiter
            self._refusal, self._first_patience = GavelError('lock-held', 'the lock is held'), math.inf
            return await self._in_own_session(session, functools.partial(self._acquire_as, waiter))
        await self._refuse_to_wait_for_parent()
        if self._is_held() and self._left() <= 0:
            raise await self._failure()
        return None

    async def _in_own_session(self, session: Lease,
                              get: Callable[[Lease], Awaitable[Hold | None]]) -> Hold | None:
        """Closes the session unless it gets the lock. Returns None if there is time for another session."""
        lock, self._token = None, 0
        try:
            with session.claiming(self._names, self._stop):
                if lock := await get(session):
                    return lock
        finally:
            if not lock:
                await session.abandon(self._job, self._token)
        if self._left() <= 0:
            raise await self._failure()
        return None

    async def _in_shared_session(self, session: Lease) -> Hold:
        if session.is_inherited():
            raise GavelError('session-not-found', 'a forked child cannot use the session of its parent')
        session.has_runs |= bool(self._job)
        with session.claiming(self._names, self._stop):
            try:
                if lock := await self._acquire_in(session):
                    return lock
            except BaseException:
                await self._withdraw(session)
                raise
            raise GavelError('session-not-found', f'session {session.id} has expired or was closed')

    async def _acquire_in(self, session: Lease) -> Hold | None:
        """Returns None if the session is closed, has expired or can no longer be used."""
        with self._joined() as waiter:
            return await self._acquire_as(waiter, session)

    async def _acquire_as(self, waiter: Waiter, session: Lease) -> Hold | None:
        queues, pause = self._is_held() or self._may_have_pending_try(), 0.05
        while not session.is_over:
            began, keeps_limit = time.monotonic(), self._is_at_limit() and self._left() < REJECTION_TIME
            try:
                grant = await self._send_acquire(waiter, session, queues and not self._nested)
            except GavelError as refusal:
                if refusal.status or not keeps_limit:
                    self._refusal = refusal
                if refusal.code == 'session-not-found':
                    return None
                if not isinstance(refusal, Unavailable) and refusal.code not in ('lock-held', 'stale-token'):
                    raise
                await self._refuse_to_wait_for_parent()
                if queues and time.monotonic() - began < REJECTION_TIME:
                    await self._stop.pause(min(pause, self._left(), self._members.longest_wait() / 4))
                    pause = min(2 * pause, 1)
            else:
                self._refusal = None
                if any(session.was_released(name, grant['token']) for name in self._names):
                    await session.release(self._names, grant['token'])  # An earlier release may still arrive.
                    if self._left() > -LEAST_PATIENCE:
                        continue
                elif lock := await self._take(session, grant):
                    return lock
            if self._left() > 0:
                if not queues and self._may_have_pending_try() and not self._options.session:
                    return None
                queues = True
            elif queues and self._refusal and not self._is_at_limit():
                # Neither a queue nor an outage produces a response, so a last try distinguishes them.
                queues = False
            else:
                raise await self._failure()
        return None

    async def _refuse_to_wait_for_parent(self) -> None:
        """An enclosing block or `gavel lock` releases its locks only after this call has ended."""
        if self._nested and self._is_held():
            raise _deadlock('block', self._nested[0])
        if not (self._parents and self._refusal and self._is_held()):
            return
        parents, self._parents, problem = self._parents, frozenset(), self._refusal.problem
        for name in self._names:
            holders = problem.get('holders', []) if name == problem.get('lock', self._names[0]) else []
            with contextlib.suppress(GavelError):
                request = Request('GET', f'/v1/locks/{quote(name)}')
                holders = (await self._members.call(request, LEAST_PATIENCE)).json()['holders']
            if any(each.get('session') in parents for each in holders):
                raise _deadlock('`gavel lock`', name)

    def _is_held(self) -> bool:
        return self._refusal is not None and self._refusal.code == 'lock-held'

    def _is_at_limit(self) -> bool:
        return self._refusal is not None and self._refusal.code == 'limit-reached'

    def _may_have_pending_try(self) -> bool:
        """A stalled member may still execute an earlier try, which removes the session from the queue."""
        return self._try is not None and self._try.attempts > 1

    async def _take(self, session: Lease, grant: Grant) -> Hold | None:
        self._token = grant['token']
        return await session.adopt(lambda: Hold(session, self._names, grant, self._options),
                                   max(self._end, time.monotonic() + LEAST_PATIENCE), self._stop)

    async def _send_acquire(self, waiter: Waiter, session: Lease, queues: bool) -> Grant:
        """A queued request asks for a long wait, because a wait that times out at the server loses its
        place in the queue."""
        def queued() -> Request:
            request = self._request(session, '10m', self._leave_after(waiter, session))
            request.is_taken_back = request.is_queued = True
            if self._refusal and is_timeout(self._refusal):  # A renewal at a frozen member would be too late.
                request.member = self._context.keep_alives.current
            return request

        if queues:
            answer = await waiter.send(self._members, queued, self._end, session.round_trip)
            self._context.waiters.get().record_grant(self._names[0], waiter)
        else:
            self._try = request = self._request(session, '0s')
            request.is_taken_back = True
            patience = self._patience(PATIENCE) if self._left() > 0 else session.tidying()[0]
            limit = min(ATTEMPT, patience / len(self._context.directory.configured))
            answer = await self._members.call(request, patience, limit, self._stop)
        return Grant(answer.json())

    def _leave_after(self, waiter: Waiter, session: Lease) -> str | None:
        """Returns how long the waiter keeps its place after its connection has closed."""
        if self._options.session:  # It stays open, and a request may be executed after it was withdrawn.
            return LEAVE_AFTER
        # A killed waiter must not be granted the lock, and a live one with a seat reconnects at once. A
        # member before 0.4.0, which sends no fingerprint, would also drop a waiter whose member has frozen.
        is_brief = waiter.is_seated and self._context.directory.fingerprint
        return duration(session.tidying()[0]) if is_brief else None

    def _request(self, session: Lease | None, wait: str, leave_after: str | None = None) -> Request:
        """Without a session, the request opens one."""
        fields: dict[str, Any] = {'mode': 'shared'} if self._options.shared else {}
        if self._options.limit is not None:
            fields['limit'] = self._options.limit
        fields |= self._options.run or {}
        body: dict[str, Any] = {'metadata': self._options.metadata or {}}
        times = {'wait': wait}
        if leave_after:
            times['leave_after'] = leave_after
        if session:
            body['session'] = session.id
        else:
            times['ttl'] = duration(self._ttl)
            body['session_name'] = self._context.session_name()
            if self._options.lock_delay:
                body['lock_delay'] = duration(self._options.lock_delay)
        if len(self._names) == 1:
            return with_json('PUT', f'/v1/locks/{quote(self._names[0])}?{urlencode(times)}',
                             {**body, **fields})
        locks = [{'name': name, **fields} for name in self._names]
        body.update(times, locks=locks)
        return with_json('POST', '/v1/locks', body)

    async def _withdraw(self, session: Lease) -> None:
        """Leaves the queue with a try, because a delayed DELETE could release the next hold."""
        with contextlib.suppress(GavelError):
            answer = await self._members.call(self._request(session, '0s'), *session.tidying())
            token = answer.json()['token']
            is_unused = self._job and not session.was_released(self._job, token)
            await session.release(self._names, token, NOT_STARTED if is_unused else '')

    def _left(self) -> float:
        return self._end - time.monotonic()

    def _patience(self, most: float) -> float:
        return min(most, max(self._left(), LEAST_PATIENCE))

    async def _failure(self) -> GavelError:
        """Returns the error at the deadline. It is a timeout only if the lock was reported as held."""
        refusal, waiting = self._refusal, f'waiting for {", ".join(self._names)}'
        if isinstance(refusal, Unavailable):
            return as_final(refusal)
        if self._is_held():
            return LockTimeout('timed-out', f'{waiting}: {await self._holders() or refusal}')
        return Unavailable('unconfirmed', f'{waiting}: {refusal or "no keep-alive was confirmed"}')

    async def _holders(self) -> str:
        """Names the holders of the first lock that is held now, or else those in the last error."""
        problem = self._refusal.problem if self._refusal else {}
        refused, end = problem.get('lock', self._names[0]), time.monotonic() + 0.5
        try:
            for name in dict.fromkeys([refused, *self._names]):
                request = Request('GET', f'/v1/locks/{quote(name)}')
                answer = await self._members.call(request, end - time.monotonic(), 0.25)
                if holders := answer.json()['holders']:
                    break
        except GavelError:
            name, holders = refused, problem.get('holders', [])
        shown = [f'{each["session"]} ({each.get("session_name", "")})' for each in holders[:3]]
        return f'{name} is held by {", ".join(shown)}' if shown else ''
