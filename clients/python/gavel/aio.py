"""Implements the asyncio client."""
import asyncio
import contextlib
import functools
import os
from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Any, Self, TypeVar

from .acquiring import Acquire
from .bridge import AsyncDispatcher, Opening, call, complete, finished
from .cache import CacheReader
from .callbacks import log
from .client import Gavel
from .config import Entry, KeyChange, LockInfo, Outcome, Reset, Revision
from .election import Observer, campaign, proclaim
from .hold import Hold, LockOptions
from .inspection import inspect_lock
from .keys import Keys, Pages, WriteOptions
from .lease import TTL, Lease, open_lease
from .lock import Leadership, Lock
from .loss import OnLost
from .members import PATIENCE
from .polling import OnContact
from .registration import OnRegistered, Registrar
from .replica import OnChange, OnState, Replica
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
    session: Session
    """The session that holds the lock."""

    def __init__(self, held: Lock) -> None:
        self.held, self.names, self.token, self.session = held, held.names, held.token, held.session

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
        """Whether the key has been put and its session is certainly alive."""
        return self._registrar.is_registered()

    async def update(self, value: object) -> None:
        """Replaces the value. While the key is not registered, the value is kept for the next session."""
        await call(lambda stop: self._registrar.update(value, stop))

    async def close(self) -> None:
        """Deletes the key by closing its session. It never raises."""
        await complete(self._registrar.close())


L = TypeVar('L', bound=AsyncLock)


async def _release(hold: Hold) -> bool:
    return await complete(hold.release())


async def _close(lease: Lease) -> bool:
    return await complete(lease.close())


def _end_cancelled_hold(hold: Hold) -> None:
    """A cancellation does not stop a thread that the body awaited, so the lock must not pass on early."""
    if hold.lease.is_of_one_lock:
        hold.leave_to_expire()
    log.warning('%s; the block was cancelled, but a thread that it awaited may still be running, and the '
                'lock %s', hold.error(), 'is left to expire' if hold.is_released else 'is released')


@contextlib.asynccontextmanager
async def _holding(lock: L) -> AsyncIterator[L]:
    loop, task, hold = asyncio.get_running_loop(), asyncio.current_task(), lock.held._hold
    assert task
    cancels_before, is_within, has_cancelled = task.cancelling(), True, False

    def cancel() -> None:
        nonlocal has_cancelled
        if is_within and task:
            has_cancelled = task.cancel()

    def on_lost() -> None:
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(cancel)

    with hold.lease.mutex:
        hold.loss.add_hook(on_lost)
    is_ours = False
    try:
        lock.check()  # The loop may have been blocked since the grant.
        yield lock
    except asyncio.CancelledError:
        if has_cancelled:
            _end_cancelled_hold(hold)
        if not has_cancelled or task.cancelling() > cancels_before + 1:
            raise
        is_ours = True
    finally:
        is_within = False
        if has_cancelled:
            task.uncancel()
        was_held = await lock.release()
    if is_ours or not was_held:
        lock.check()


class AsyncGavel:
    """Provides Gavel for asyncio, with the same arguments and options. Cancel a task to end its wait.

    One background thread sends the requests of all tasks, and another the keep-alives, so a blocked event
    loop loses no lock. The client uses up to about half of the limit on open files. Further lock waiters and
    watches take turns. `on_lost` runs on a new thread. All other callbacks run on the event loop, and may be
    coroutine functions."""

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

        A cancellation does not stop a thread that the body awaits. The lock is therefore left to expire
        instead of being released, unless its session is shared. Let such a thread call `held.check()`."""
        async with _holding(await self.acquire(names, **options)) as lock:
            yield lock

    async def acquire(self, names: str | Sequence[str], **options: Any) -> AsyncLock:
        """Acquires a lock without a block. The caller must call release()."""
        parsed = LockOptions(**options)
        return AsyncLock(Lock(await call(lambda stop: Acquire(self._context, names, parsed, stop).run(),
                                         _release)))

    async def inspect_lock(self, name: str) -> LockInfo:
        """Returns the holders and waiters of a lock."""
        return await call(functools.partial(inspect_lock, self._context, name))

    @contextlib.asynccontextmanager
    async def lead(self, name: str, value: object, **options: Any) -> AsyncIterator[AsyncLeadership]:
        """Leads within `async with`, and stores `value` in the key `name`. A loss is handled as in lock()."""
        hold = await call(functools.partial(campaign, self._context, name, value, LockOptions(**options)),
                          _release)
        async with _holding(AsyncLeadership(Leadership(hold))) as lock:
            yield lock

    async def leader(self, name: str) -> Entry | None:
        """Returns the entry of the election's current leader, or None."""
        return await self.get(name)

    async def observe(self, name: str) -> AsyncIterator[Entry | None]:
        """Yields the current leader's entry or None, and then each change."""
        stop = Stop()
        observer = Observer(self._context, name, stop)
        while True:
            for step in await complete(observer.steps(), stop):
                yield step

    @contextlib.asynccontextmanager
    async def session(self, ttl: float = TTL, *, lock_delay: float = 0, name: str | None = None,
                      on_lost: OnLost = None) -> AsyncIterator[Session]:
        """Keeps a session open within `async with`. Its loss does not cancel the body."""
        lease = await call(functools.partial(open_lease, self._context, ttl, PATIENCE, lock_delay=lock_delay,
                                             name=name, on_lost=on_lost), _close)
        try:
            yield Session(lease)
        finally:
            await _close(lease)

    def register(self, key: str, value: object, *, ttl: float = TTL,
                 on_state: OnRegistered | None = None) -> Opening[AsyncRegistration]:
        """Works like Gavel.register(). Use the result in `async with`, or await it."""
        async def open() -> AsyncRegistration:
            registrar = Registrar(self._context, key, value, ttl, on_state, AsyncDispatcher())
            registration = AsyncRegistration(registrar)
            await call(registrar.open, lambda _: registration.close())
            return registration

        return Opening(open)

    async def get(self, key: str, *, timeout: float | None = None) -> Entry | None:
        """Returns the entry of a key, or None."""
        return await call(lambda stop: Keys(self._context, stop, timeout).get(key))

    async def put(self, key: str, value: object, *, if_revision: int | None = None,
                  guard: AsyncLock | None = None, session: Session | None = None,
                  content_type: str | None = None, author: str | None = None, reason: str | None = None,
                  timeout: float | None = None) -> int:
        """Stores a value and returns the revision, as Gavel.put() does."""
        options = WriteOptions(if_revision=if_revision, guard=guard.held._hold if guard else None,
                               author=author, reason=reason)
        return await call(lambda stop: Keys(self._context, stop, timeout).put(
            key, value, options, session.id if session else None, content_type))

    async def delete(self, key: str, *, if_revision: int | None = None, guard: AsyncLock | None = None,
                     recursive: bool = False, author: str | None = None, reason: str | None = None,
                     timeout: float | None = None) -> bool:
        """Deletes a key, as Gavel.delete() does. Returns False if it did not exist."""
        options = WriteOptions(if_revision=if_revision, guard=guard.held._hold if guard else None,
                               author=author, reason=reason)
        return await call(lambda stop: Keys(self._context, stop, timeout).delete(key, options, recursive))

    async def transact(self, conditions: Sequence[Mapping[str, Any]], then: Sequence[Mapping[str, Any]],
                       otherwise: Sequence[Mapping[str, Any]] = (), *, guard: AsyncLock | None = None,
                       author: str | None = None, reason: str | None = None,
                       timeout: float | None = None) -> Outcome:
        """Runs a transaction, as Gavel.transact() does."""
        options = WriteOptions(guard=guard.held._hold if guard else None, author=author, reason=reason)
        return await call(lambda stop: Keys(self._context, stop, timeout).transact(
            conditions, then, otherwise, options))

    async def entries(self, prefix: str = '') -> list[Entry]:
        """Returns all keys with the prefix, at a single revision."""
        pages, entries = Pages(self._context, prefix), []
        while (page := await call(pages.next)) is not None:
            entries += page
        return entries

    async def history(self, key: str, *, limit: int | None = None) -> list[KeyChange]:
        """Returns the retained changes of a key, newest first."""
        return await call(lambda stop: Keys(self._context, stop).history(key, limit))

    async def watch(self, prefix: str = '', *, since: str | None = None,
                    on_contact: OnContact | None = None) -> AsyncIterator[Reset | Revision]:
        """Yields a Reset and a snapshot, then each change exactly once, as Gavel.watch() does."""
        stop = Stop()
        watch = Watch(self._context, prefix, stop, since=since,
                      on_contact=functools.partial(AsyncDispatcher().post, on_contact))
        while True:
            for step in await complete(watch.steps(), stop):
                yield step

    def cache(self, prefix: str, *, on_change: OnChange | None = None, on_state: OnState | None = None,
              file: str | os.PathLike[str] | None = None, timeout: float = PATIENCE) -> Opening[AsyncCache]:
        """Works like Gavel.cache(). Use the result in `async with`, or await it."""
        async def open() -> AsyncCache:
            replica = Replica(self._context, prefix, on_change, on_state, file, AsyncDispatcher)
            cache = AsyncCache(replica)
            await call(functools.partial(replica.open, timeout), lambda _: cache.close())
            return cache

        return Opening(open)
