"""Implements the asyncio client. Requests run on threads, so a blocked event loop loses no lock."""
import asyncio
import contextlib
import functools
import threading
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from typing import Any, Self, TypeVar

from .client import Gavel
from .config import Entry, Outcome, Reset, Revision
from .errors import LockLost
from .lock import Lock, LockOptions
from .members import Stop
from .session import TTL, Session

T = TypeVar('T')


async def _in_thread(work: Callable[[], T], stop: Stop | None = None,
                     undo: Callable[[T], object] | None = None) -> T:
    """Runs `work` on a new thread, because waiters would fill a pool and its threads delay the exit.

    A cancellation sets `stop`, waits for the work to finish, and undoes its result."""
    loop = asyncio.get_running_loop()
    done: asyncio.Future[T] = loop.create_future()
    done.add_done_callback(lambda future: future.exception())

    def run() -> None:
        with contextlib.suppress(RuntimeError):  # The loop may be closed by then.
            try:
                result = work()
            except BaseException as error:
                loop.call_soon_threadsafe(done.set_exception, error)
            else:
                loop.call_soon_threadsafe(done.set_result, result)

    threading.Thread(target=run, daemon=True).start()
    try:
        return await asyncio.shield(done)
    except asyncio.CancelledError:
        if stop is None:
            raise
        stop.set()
        while not done.done():
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.wait([done])
        if undo and done.exception() is None:
            await _in_thread(functools.partial(undo, done.result()), Stop())
        raise


class AsyncLock:
    """Provides Lock for asyncio. `held` is the underlying Lock."""

    def __init__(self, held: Lock) -> None:
        self.held, self.names, self.token, self.session = held, held.names, held.token, held.session

    def check(self) -> None:
        self.held.check()

    async def confirm(self) -> None:
        await _in_thread(self.held.confirm)

    async def release(self) -> bool:
        return await _in_thread(self.held.release, Stop())


@contextlib.asynccontextmanager
async def _holding(lock: AsyncLock) -> AsyncIterator[AsyncLock]:
    loop, task = asyncio.get_running_loop(), asyncio.current_task()
    assert task
    cancels_before, is_within, has_cancelled = task.cancelling(), True, False

    def cancel() -> None:
        nonlocal has_cancelled
        if is_within and task:
            has_cancelled = task.cancel()

    def on_lost(_: LockLost) -> None:
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(cancel)

    lock.held.when_lost(on_lost)
    is_ours = False
    try:
        lock.check()  # The loop may have been blocked since the grant.
        yield lock
    except asyncio.CancelledError:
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
    """Provides Gavel for asyncio.

    If a lock is lost, `async with` cancels its body and raises LockLost."""

    def __init__(self, endpoints: str | Sequence[str] | None = None, **options: Any) -> None:
        self.blocking = Gavel(endpoints, **options)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.blocking.close()

    @contextlib.asynccontextmanager
    async def lock(self, names: str | Sequence[str], **options: Any) -> AsyncIterator[AsyncLock]:
        async with _holding(await self.acquire(names, **options)) as lock:
            yield lock

    async def acquire(self, names: str | Sequence[str], **options: Any) -> AsyncLock:
        parsed, stop = LockOptions(**options), Stop()
        return AsyncLock(await _in_thread(lambda: self.blocking._acquire(names, parsed, stop), stop,
                                          Lock.release))

    @contextlib.asynccontextmanager
    async def lead(self, name: str, value: object, **options: Any) -> AsyncIterator[AsyncLock]:
        parsed, stop = LockOptions(**options), Stop()
        held = await _in_thread(lambda: self.blocking._lead(name, value, parsed, stop), stop, Lock.release)
        async with _holding(AsyncLock(held)) as lock:
            yield lock

    @contextlib.asynccontextmanager
    async def session(self, ttl: float = TTL, *, lock_delay: float = 0) -> AsyncIterator[Session]:
        session = await self._do(lambda gavel: gavel.session(ttl, lock_delay=lock_delay), Session.close)
        try:
            yield session
        finally:
            await _in_thread(session.close, Stop())

    async def get(self, key: str) -> Entry | None:
        return await self._do(lambda gavel: gavel.get(key))

    async def put(self, key: str, value: object, *, if_revision: int | None = None,
                  guard: AsyncLock | None = None, session: Session | None = None,
                  content_type: str | None = None) -> int:
        return await self._do(lambda gavel: gavel.put(
            key, value, if_revision=if_revision, guard=guard.held if guard else None, session=session,
            content_type=content_type))

    async def delete(self, key: str, *, if_revision: int | None = None, guard: AsyncLock | None = None,
                     recursive: bool = False) -> bool:
        return await self._do(lambda gavel: gavel.delete(
            key, if_revision=if_revision, guard=guard.held if guard else None, recursive=recursive))

    async def entries(self, prefix: str = '') -> list[Entry]:
        return await self._do(lambda gavel: list(gavel.entries(prefix)))

    async def transact(self, conditions: Sequence[Mapping[str, Any]], then: Sequence[Mapping[str, Any]],
                       otherwise: Sequence[Mapping[str, Any]] = (), *,
                       guard: AsyncLock | None = None) -> Outcome:
        return await self._do(lambda gavel: gavel.transact(
            conditions, then, otherwise, guard=guard.held if guard else None))

    async def watch(self, prefix: str = '', *, since: str | None = None) -> AsyncIterator[Reset | Revision]:
        stop = Stop()
        steps = self.blocking._watch(prefix, since, stop)
        while True:
            yield await _in_thread(lambda: next(steps), stop)

    async def _do(self, work: Callable[[Gavel], T], undo: Callable[[T], object] | None = None) -> T:
        """A cancelled write must not be retried, because it would overwrite later ones."""
        stop = Stop()
        return await _in_thread(lambda: work(self.blocking._until(stop)), stop, undo)
