"""Connects asyncio to the background Loop, on which requests continue while the event loop is blocked."""
import asyncio
import contextlib
import contextvars
import inspect
import weakref
from collections import deque
from collections.abc import Awaitable, Callable, Generator
from concurrent.futures import Future
from typing import Any, Generic, Protocol, TypeVar

from .callbacks import Dispatcher, log
from .scheduling import Stop, Work, background

T = TypeVar('T')


class _Mailbox:
    """Hands calls from other threads to an event loop, and wakes it once for all that arrive together."""

    _by_loop = weakref.WeakValueDictionary[int, '_Mailbox']()

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop, self._calls, self._is_announced = loop, deque[Callable[[], object]](), False

    @classmethod
    def of_running_loop(cls) -> '_Mailbox':
        loop = asyncio.get_running_loop()
        return cls._by_loop.get(id(loop)) or cls._by_loop.setdefault(id(loop), cls(loop))

    def post(self, call: Callable[[], object]) -> None:
        if self._loop.is_closed():
            return
        self._calls.append(call)
        if not self._is_announced:
            self._is_announced = True
            with contextlib.suppress(RuntimeError):  # The event loop may be closed by then.
                # The calls must not count as the work of a block that surrounds this caller.
                self._loop.call_soon_threadsafe(self._deliver, context=contextvars.Context())

    def _deliver(self) -> None:
        self._is_announced = False
        while self._calls:
            self._calls.popleft()()


async def finished(future: Future[T], stop: Stop | None = None,
                   undo: Callable[[T], Awaitable[object]] | None = None) -> T:
    """Returns the future's result. A cancellation sets `stop`, waits for the end, and undoes a success."""
    mailbox, is_done = _Mailbox.of_running_loop(), asyncio.Event()
    future.add_done_callback(lambda _: mailbox.post(is_done.set))
    try:
        await is_done.wait()
    except asyncio.CancelledError:
        if stop:
            stop.set()
        while not is_done.is_set():
            with contextlib.suppress(asyncio.CancelledError):
                await is_done.wait()
        if undo and future.exception() is None:
            await undo(future.result())
        raise
    return future.result()


async def complete(work: Work[T], stop: Stop | None = None,
                   undo: Callable[[T], Awaitable[object]] | None = None) -> T:
    """Runs the coroutine on the background Loop."""
    return await finished(background.get().spawn(work), stop, undo)


async def call(work: Callable[[Stop], Work[T]], undo: Callable[[T], Awaitable[object]] | None = None) -> T:
    """A cancelled write must not be retried, because it would overwrite later ones."""
    stop = Stop()
    return await complete(work(stop), stop, undo)


class AsyncDispatcher(Dispatcher):
    """Makes the calls in a task of the event loop that created it, and awaits their results."""

    def __init__(self) -> None:
        super().__init__()
        self._mailbox = _Mailbox.of_running_loop()
        self._task: asyncio.Task[None] | None = None

    def _start(self) -> None:
        def create() -> None:
            self._task = asyncio.create_task(self._drain_in_task())

        self._mailbox.post(create)

    async def _drain_in_task(self) -> None:
        has_more = True
        while has_more:
            for each in self._current():
                try:
                    if inspect.isawaitable(result := each()):
                        await result
                except (Exception, asyncio.CancelledError):
                    if self._task and self._task.cancelling():
                        raise
                    log.exception('a callback raised an exception')
            has_more = self._finish()


class Closable(Protocol):
    async def close(self) -> None:
        """Releases the resource."""


C = TypeVar('C', bound=Closable)


class Opening(Generic[C]):
    """Opens a resource. Either await it and call close() later, or use it in `async with`."""

    def __init__(self, open: Callable[[], Work[C]]) -> None:
        self._open = open

    def __await__(self) -> Generator[Any, None, C]:
        return self._open().__await__()

    async def __aenter__(self) -> C:
        self._resource = await self._open()
        return self._resource

    async def __aexit__(self, *_: object) -> None:
        await self._resource.close()
