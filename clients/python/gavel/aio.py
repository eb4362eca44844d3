"""Implements the asyncio client."""
import contextlib
import functools
import inspect
import os
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from typing import Any, Self, TypeVar

from .acquiring import Acquire
from .arguments import OMITTED, Point, given
from .block import Block, enclosing_holds
from .bridge import AsyncDispatcher, Opening, call, complete, finished
from .cache import CacheReader
from .callbacks import validate_callbacks
from .client import Gavel
from .config import Applied, Entry, KeyChange, LockInfo, Outcome, Reset, Revision, Tag
from .deployments import Deployments
from .election import Observer, campaign, proclaim
from .errors import LockLost
from .hold import Hold, LockOptions
from .inspection import inspect_lock
from .iteration import AsyncSteps
from .keys import Keys, WriteOptions
from .lease import FAILED, SUCCEEDED, TTL, Lease, open_lease
from .lock import Leadership, Lock
from .loss import OnLost
from .members import PATIENCE
from .pages import Pages
from .polling import OnContact
from .registration import OnRegistered, Registrar
from .replica import OnChange, OnState, Replica
from .runs import acquire_run, as_run
from .scheduling import Stop
from .session import Session
from .watch import Watch


class AsyncLock:
    """Provides Lock for asyncio."""

    held: Lock
    """The underlying Lock, for use on other threads."""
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

    def __init__(self, held: Lock) -> None:
        self.held, self.names, self.token, self.session = held, held.names, held.token, held.session
        self.label, self.attempt = held.label, held.attempt

    def check(self) -> None:
        """Raises LockLost unless the lock is certainly still held. It sends no request, so it is cheap."""
        self.held.check()

    async def confirm(self) -> None:
        """Works like check(), but also verifies the fencing token with the cluster."""
        await call(self.held._hold.confirm)

    async def release(self) -> bool:
        """Releases the lock. Returns False if it had been lost, and never raises."""
        return await _release(self.held._hold)


class AsyncLeadership(AsyncLock):
    """Is the AsyncLock of an elected leader."""

    async def proclaim(self, value: object) -> int:
        """Replaces the value of the election's key and returns the revision, or raises LockLost."""
        return await call(lambda stop: proclaim(self.held._hold, value, stop))


class AsyncCache(CacheReader):
    """Provides Cache for asyncio."""

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def wait_for(self, revision: int, timeout: float | None = None) -> None:
        """Waits until the contents include a revision, as Cache.wait_for() does."""
        await call(lambda stop: self._replica.wait_for(revision, timeout, stop))

    async def close(self) -> None:
        """Stops the updates and writes the file. The contents stay readable."""
        if saving := self._replica.close():
            await finished(saving)


class AsyncRegistration:
    """Provides Registration for asyncio."""

    def __init__(self, registrar: Registrar) -> None:
        self._registrar = registrar

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    @property
    def registered(self) -> bool:
        """Whether the key is there, belongs to this registration, and its session is certainly alive."""
        return self._registrar.is_registered()

    async def update(self, value: object) -> None:
        """Replaces the value. After Unavailable, or while the key is not registered, it is put later."""
        await call(lambda stop: self._registrar.update(value, stop))

    async def close(self) -> None:
        """Deletes the key by closing its session. It never raises."""
        await complete(self._registrar.close())


L = TypeVar('L', bound=AsyncLock)


async def _release(hold: Hold | None) -> bool:
    return hold is not None and await complete(hold.release())


async def _close(lease: Lease) -> bool:
    return await complete(lease.close())


def _awaiting(on_lost: OnLost) -> OnLost:
    """Returns a listener that hands the coroutine of `on_lost`, if it has one, to the running event loop."""
    if not callable(on_lost):
        return on_lost
    validate_callbacks(can_await=True, on_lost=on_lost)
    callback, dispatcher = on_lost, AsyncDispatcher()

    def listener(error: LockLost) -> None:
        if inspect.isawaitable(result := callback(error)):
            dispatcher.post(lambda: result)

    return listener


def _lock_options(on_lost: OnLost = None, **options: Any) -> LockOptions:
    return LockOptions(on_lost=_awaiting(on_lost), **options)


def _write_options(if_revision: int, guard: AsyncLock, author: str | None,
                   reason: str | None) -> WriteOptions:
    return WriteOptions(if_revision=given('if_revision', if_revision), author=author, reason=reason,
                        guard=None if given('guard', guard) is None else guard.held._hold)


@contextlib.asynccontextmanager
async def _holding(lock: L) -> AsyncIterator[L]:
    block = Block(lock.held._hold, None)
    error: BaseException | None = None
    try:
        lock.check()  # The loop may have been blocked since the grant.
        yield lock
    except BaseException as raised:
        error = raised
    is_own = block.end(error)
    was_held = not lock.held.lost.is_set() if block.defer(lock.held.release) else await lock.release()
    if is_own or (error is None and not was_held):
        raise lock.held._hold.error()
    if error:
        raise error


class AsyncGavel:
    """Provides Gavel for asyncio, with the same arguments and options. Cancel a task to end its wait.

    One background thread sends the requests of all tasks, and another the keep-alives, so a blocked event
    loop loses no lock. Key calls that are ready at the same time share a request. The client uses up to about
    half of the limit on open files, and further calls take turns. All callbacks may be coroutine functions,
    which are awaited in order on the event loop. Plain functions also run there, except for `on_lost`, which
    runs on a new thread."""

    blocking: Gavel
    """A blocking client that shares the connections."""

    def __init__(self, endpoints: str | Sequence[str] | None = None, **options: Any) -> None:
        self.blocking = Gavel(endpoints, **options)
        self._context = self.blocking._context

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes idle connections. Locks stay held, and watches, caches and registrations continue."""
        self.blocking.close()

    @contextlib.asynccontextmanager
    async def lock(self, names: str | Sequence[str], **options: Any) -> AsyncIterator[AsyncLock]:
        """Holds a lock within `async with`. If it is lost, the body is cancelled and LockLost is raised.

        If the body still runs when the lock could pass on, the process exits with code 122. The tasks and
        threads that it started count as part of it. A function as `on_lost` prevents the exit, and
        `"continue"` also the cancellation."""
        async with _holding(await self.acquire(names, **options)) as lock:
            yield lock

    async def acquire(self, names: str | Sequence[str], **options: Any) -> AsyncLock:
        """Acquires a lock without a block. The caller must call release(), and a loss stops nothing."""
        parsed, enclosing = _lock_options(**options), enclosing_holds()
        return AsyncLock(Lock(await call(
            lambda stop: Acquire(self._context, names, parsed, enclosing, stop).run(), _release)))

    async def run_once(self, name: str, function: Callable[[AsyncLock], Awaitable[object]], *,
                       label: str = OMITTED, every: float = OMITTED, offset: float = 0, attempts: int = 1,
                       **options: Any) -> bool:
        """Awaits `function` as Gavel.run_once() calls it. A loss is handled as in lock()."""
        if not callable(function):
            raise TypeError(f'function must be callable, not {function!r}')
        validate_callbacks(can_await=True, function=function)
        parsed = as_run(_lock_options(**options), name, label, every, offset, attempts)
        if hold := await call(functools.partial(acquire_run, self._context, name, parsed, enclosing_holds()),
                              _release):
            async with _holding(AsyncLock(Lock(hold))) as lock:
                hold.result = FAILED
                if inspect.isawaitable(result := function(lock)):
                    await result
                hold.result = SUCCEEDED
        return hold is not None

    async def inspect_lock(self, name: str) -> LockInfo:
        """Returns the holders and waiters of a lock."""
        return await call(functools.partial(inspect_lock, self._context, name))

    @contextlib.asynccontextmanager
    async def lead(self, name: str, value: object, **options: Any) -> AsyncIterator[AsyncLeadership]:
        """Leads within `async with`, and stores `value` in the key `name`. A loss is handled as in lock()."""
        hold = await call(functools.partial(campaign, self._context, name, value, _lock_options(**options),
                                            enclosing_holds()), _release)
        async with _holding(AsyncLeadership(Leadership(hold))) as lock:
            yield lock

    async def leader(self, name: str) -> Entry | None:
        """Returns the entry of the election's current leader, or None."""
        return await self.get(name)

    def observe(self, name: str) -> AsyncIterator[Entry | None]:
        """Yields the current leader's entry or None, and then each change."""
        return AsyncSteps(lambda stop: Observer(self._context, name, stop).steps)

    @contextlib.asynccontextmanager
    async def session(self, ttl: float = TTL, *, lock_delay: float = 0, name: str | None = None,
                      on_lost: OnLost = None) -> AsyncIterator[Session]:
        """Keeps a session open within `async with`. Its loss does not cancel the body."""
        lease = await call(functools.partial(open_lease, self._context, ttl, PATIENCE, lock_delay=lock_delay,
                                             name=name, on_lost=_awaiting(on_lost)), _close)
        try:
            yield Session(lease)
        finally:
            await _close(lease)

    def register(self, key: str, value: object, *, ttl: float = TTL,
                 on_state: OnRegistered | None = None) -> Opening[AsyncRegistration]:
        """Works like Gavel.register(). Use the result in `async with`, or await it."""
        validate_callbacks(can_await=True, on_state=on_state)

        async def open() -> AsyncRegistration:
            registrar = Registrar(self._context, key, value, ttl, on_state, AsyncDispatcher())
            registration = AsyncRegistration(registrar)
            await call(registrar.open, lambda _: registration.close())
            return registration

        return Opening(open)

    async def get(self, key: str, *, at: Point = OMITTED, timeout: float | None = None) -> Entry | None:
        """Returns the entry of a key, or None, as Gavel.get() does."""
        return await call(lambda stop: Keys(self._context, stop, timeout).get(key, given('at', at)))

    async def put(self, key: str, value: object, *, if_revision: int = OMITTED,
                  guard: AsyncLock = OMITTED, session: Session = OMITTED, ttl: float | None = None,
                  content_type: str | None = None, author: str | None = None, reason: str | None = None,
                  timeout: float | None = None) -> int:
        """Stores a value and returns the revision, as Gavel.put() does."""
        options = _write_options(if_revision, guard, author, reason)
        return await call(lambda stop: Keys(self._context, stop, timeout).put(
            key, value, options, session.id if given('session', session) else None, content_type, ttl))

    async def delete(self, key: str, *, if_revision: int = OMITTED, guard: AsyncLock = OMITTED,
                     recursive: bool = False, author: str | None = None, reason: str | None = None,
                     timeout: float | None = None) -> bool:
        """Deletes a key, as Gavel.delete() does. Returns False if it did not exist."""
        options = _write_options(if_revision, guard, author, reason)
        return await call(lambda stop: Keys(self._context, stop, timeout).delete(key, options, recursive))

    async def transact(self, conditions: Sequence[Mapping[str, Any]], then: Sequence[Mapping[str, Any]],
                       otherwise: Sequence[Mapping[str, Any]] = (), *, guard: AsyncLock = OMITTED,
                       author: str | None = None, reason: str | None = None,
                       timeout: float | None = None) -> Outcome:
        """Runs a transaction, as Gavel.transact() does."""
        options = _write_options(OMITTED, guard, author, reason)
        return await call(lambda stop: Keys(self._context, stop, timeout).transact(
            conditions, then, otherwise, options))

    async def entries(self, prefix: str = '', *, at: Point = OMITTED) -> list[Entry]:
        """Returns all keys with the prefix, at a single revision. `at` is a point, as for Gavel.get()."""
        async def read(stop: Stop) -> list[Entry]:
            send = functools.partial(self._context.members.call, stop=stop)
            pages, entries = Pages(prefix, send, given('at', at)), []
            while (page := await pages.next()) is not None:
                entries += page
            return entries

        return await call(read)

    async def apply(self, prefix: str, values: Mapping[str, object], *, prune: bool = False,
                    dry_run: bool = False, if_as_at: Point = OMITTED, guard: AsyncLock = OMITTED,
                    author: str | None = None, reason: str | None = None,
                    timeout: float | None = None) -> Applied:
        """Writes the differences between `values` and a prefix, as Gavel.apply() does."""
        options = _write_options(OMITTED, guard, author, reason)
        return await call(lambda stop: Deployments(self._context, stop, timeout).apply(
            prefix, values, prune, dry_run, given('if_as_at', if_as_at), options))

    async def rollback(self, name: str, to: Point, *, guard: AsyncLock = OMITTED, author: str | None = None,
                       reason: str | None = None, timeout: float | None = None) -> int:
        """Restores a key or a prefix, as Gavel.rollback() does."""
        options = _write_options(OMITTED, guard, author, reason)
        return await call(lambda stop: Deployments(self._context, stop, timeout).rollback(name, to, options))

    async def set_tag(self, name: str, prefix: str, *, at: Point = OMITTED, replace: bool = False,
                      author: str | None = None, reason: str | None = None,
                      timeout: float | None = None) -> Tag:
        """Tags a state of a prefix, as Gavel.set_tag() does."""
        return await call(lambda stop: Deployments(self._context, stop, timeout).set_tag(
            name, prefix, given('at', at), replace, WriteOptions(author=author, reason=reason)))

    async def tags(self, prefix: str = '', *, timeout: float | None = None) -> list[Tag]:
        """Returns the tags of a prefix, as Gavel.tags() does."""
        return await call(lambda stop: Deployments(self._context, stop, timeout).tags(prefix))

    async def delete_tag(self, name: str, prefix: str, *, timeout: float | None = None) -> bool:
        """Deletes a tag. Returns False if it did not exist."""
        return await call(lambda stop: Deployments(self._context, stop, timeout).delete_tag(name, prefix))

    async def history(self, key: str, *, limit: int | None = None) -> list[KeyChange]:
        """Returns the retained changes of a key, newest first."""
        return await call(lambda stop: Keys(self._context, stop).history(key, limit))

    def watch(self, prefix: str = '', *, since: Point | None = None,
              on_contact: OnContact | None = None) -> AsyncIterator[Reset | Revision]:
        """Yields a Reset and a snapshot, then each change exactly once, as Gavel.watch() does."""
        validate_callbacks(can_await=True, on_contact=on_contact)
        return AsyncSteps(lambda stop: Watch(
            self._context, prefix, stop, since=since,
            on_contact=functools.partial(AsyncDispatcher().post, on_contact)).steps)

    def cache(self, prefix: str, *, on_change: OnChange | None = None, on_state: OnState | None = None,
              file: str | os.PathLike[str] | None = None, timeout: float = PATIENCE) -> Opening[AsyncCache]:
        """Works like Gavel.cache(). Use the result in `async with`, or await it."""
        validate_callbacks(can_await=True, on_change=on_change, on_state=on_state)

        async def open() -> AsyncCache:
            replica = Replica(self._context, prefix, on_change, on_state, file, AsyncDispatcher)
            cache = AsyncCache(replica)
            await call(functools.partial(replica.open, timeout), lambda _: cache.close())
            return cache

        return Opening(open)
