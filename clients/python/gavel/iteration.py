"""Iterates over a watch. Unlike a generator, an iterator continues after an exception or a cancellation."""
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator
from typing import TypeVar

from .bridge import complete
from .errors import Cancelled
from .scheduling import Stop, Work, run_call

T = TypeVar('T')


async def _nothing() -> None:
    return None


class Steps(Iterator[T]):
    """Ends when `stop` is set, or when `fetch` returns None."""

    def __init__(self, fetch: Callable[[], Work[list[T] | None]], stop: Stop) -> None:
        self._fetch, self._stop, self._ready = fetch, stop, deque[T]()

    def __next__(self) -> T:
        if self._ready and not self._stop.is_set():
            return self._ready.popleft()
        try:
            self._stop.as_open_call(Stop.check, self._stop)
            while not self._ready:
                if (steps := run_call(lambda _: self._fetch(), self._stop)) is None:
                    raise StopIteration
                self._ready += steps
        except Cancelled:
            raise StopIteration from None
        return self._ready.popleft()

    def close(self) -> None:
        self._stop.set()
        self._fetch = _nothing  # A watch leaves the feed when it is dropped.


class AsyncSteps(AsyncIterator[T]):
    """Calls `start` at the first step, when an event loop runs. That returns the function that fetches."""

    def __init__(self, start: Callable[[Stop], Callable[[], Work[list[T]]]]) -> None:
        self._start, self._stop, self._ready = start, Stop(), deque[T]()
        self._fetch: Callable[[], Work[list[T]]] | None = None
        self._is_closed = self._is_fetching = False

    async def __anext__(self) -> T:
        if self._is_closed:
            raise StopAsyncIteration
        if self._is_fetching:
            raise RuntimeError('another task is already waiting for this watch')
        if not self._ready:
            self._fetch = self._fetch or self._start(self._stop)
            self._is_fetching = True
            try:
                await complete(self._fill(self._fetch), self._stop)
            finally:
                self._is_fetching = False
                self._stop.clear()
        return self._ready.popleft()

    async def aclose(self) -> None:
        self._is_closed, self._fetch = True, None

    async def _fill(self, fetch: Callable[[], Work[list[T]]]) -> None:
        """Keeps the steps even if the caller is cancelled at the same time."""
        self._ready += await fetch()
