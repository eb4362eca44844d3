"""Connects asyncio to the background Loop, on which requests continue while the event loop is blocked."""
import asyncio
import contextlib
import inspect
from collections.abc import Awaitable, Callable, Generator
from concurrent.futures import Future
from typing import Any, Generic, Protocol, TypeVar

from .callbacks import Dispatcher, log
from .scheduling import Stop, Work, background

T = TypeVar('T')


async def finished(future: Future[T], stop: Stop | None = None,
                   undo: Callable[[T], Awaitable[object]] | None = None) -> T:
    """Returns the future's result. A cancellation sets `stop`, waits for the end, and undoes a success."""
    loop, is_done = asyncio.get_running_loop(), asyncio.Event()

    def notify(_: object) -> None:
        with contextlib.suppress(RuntimeError):  # The event loop may be closed by then.
            loop.call_soon_threadsafe(is_done.set)

    future.add_done_callback(notify)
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
        self._loop = asyncio.get_running_loop()
        self._task: asyncio.Task[None] | None = None

    def _start(self) -> None:
        def create() -> None:
            self._task = self._loop.create_task(self._drain_in_task())

        with contextlib.suppress(RuntimeError):  # The event loop may be closed by then.
            self._loop.call_soon_threadsafe(create)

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
