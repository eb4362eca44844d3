"""Calls the program's callbacks and log handlers, which may block, away from the Loops."""
import asyncio
import contextlib
import functools
import inspect
import logging
import threading
from collections import deque
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from typing import Any

from .processes import PerProcess
from .scheduling import Work, background
from .workers import workers

log = logging.getLogger('gavel')
Call = Callable[[], object]


def validate_callbacks(can_await: bool = False, **callbacks: object) -> None:
    """Refuses a function whose body would never run."""
    for name, callback in callbacks.items():
        for function in (callback, type(callback).__call__) if callable(callback) else ():
            if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
                raise TypeError(f'{name} must not be a generator function')
            if inspect.iscoroutinefunction(function) and not can_await:
                raise TypeError(f'{name} is a coroutine function, but no event loop runs it: pass a plain '
                                'function, or pass it as an option to AsyncGavel')


def call_fully(callback: Callable[..., object], *arguments: object) -> None:
    """A plain function may still return a coroutine, as a lambda around a coroutine function does."""
    if inspect.iscoroutine(result := callback(*arguments)):
        asyncio.run(result)


def call_safely(callback: Callable[..., object], *arguments: object) -> None:
    try:
        call_fully(callback, *arguments)
    except Exception:
        log.exception('a callback raised an exception')


class Dispatcher:
    """Makes calls one at a time and in order, on a thread that it has only while there are some."""

    def __init__(self) -> None:
        self._mutex = threading.RLock()
        self._batches: deque[tuple[Iterable[Call], Future[None]]] = deque()

    def post(self, callback: Callable[..., object] | None, *arguments: object) -> None:
        """Skips the call if no thread can be started, as in an atexit handler of Python 3.12."""
        if callback:
            with contextlib.suppress(RuntimeError):
                self.submit([functools.partial(callback, *arguments)])

    def submit(self, calls: Iterable[Call]) -> Future[None]:
        """Takes each call from `calls` when the previous one has returned. The future reports the end."""
        done: Future[None] = Future()
        with self._mutex:
            if not self._batches:
                self._start()
            self._batches.append((calls, done))
        return done

    def _start(self) -> None:
        workers.get().submit(self._drain)

    def _drain(self) -> None:
        has_more = True
        while has_more:
            for call in self._current():
                try:
                    call_fully(call)
                except BaseException:  # Even SystemExit must not stop the later calls.
                    log.exception('a callback raised an exception')
            has_more = self._finish()

    def _current(self) -> Iterable[Call]:
        with self._mutex:
            return self._batches[0][0]

    def _finish(self) -> bool:
        with self._mutex:
            done, has_more = self._batches.popleft()[1], bool(self._batches)
        done.set_result(None)
        return has_more


_logging = PerProcess(Dispatcher)


def log_later(level: int, message: str, *arguments: object) -> None:
    """Logs without waiting for the handlers."""
    if log.isEnabledFor(level):
        _logging.get().post(log.log, level, message, *arguments)


def in_background(work: Work[Any]) -> Future[Any]:
    """Runs a coroutine whose result is not awaited, and logs its failure."""
    def report(done: Future[Any]) -> None:
        if error := done.exception():
            log.error('a background task of the client failed', exc_info=error)

    future = background.get().spawn(work)
    future.add_done_callback(report)
    return future
