"""Tracks the work that a block starts, which an exception in the block does not stop.

The standard library does not record who started a task, thread, pool job or subprocess. So the first block
wraps the methods that start them. A wrapper only reports to the blocks around its caller."""
import asyncio
import contextlib
import contextvars
import functools
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor, ThreadPoolExecutor
from multiprocessing.process import BaseProcess
from pathlib import Path
from subprocess import Popen
from typing import Any

from .processes import kill_trees, start_of, with_descendants

# The threads of these packages serve the whole program. The jobs of a pool count instead of its threads.
_SHARED_THREADS = ('gavel.', 'concurrent.', 'anyio.', 'multiprocessing.queues.')
# Tasks and asyncio.to_thread() inherit this. It may still list blocks that have ended.
_owners = contextvars.ContextVar[tuple['Offshoots', ...]]('gavel.offshoots', default=())


class Offshoots:
    """Holds what one block has started, directly or through its tasks and threads.

    It finds no subprocesses on a platform without Linux's /proc."""

    def __init__(self, surrounds_caller: Callable[[], bool], task: asyncio.Task[Any] | None) -> None:
        """Starts to track the caller, which runs in `task`."""
        self._surrounds_caller: Callable[[], bool] | None = surrounds_caller
        self._began = time.monotonic()
        self._jobs: set[Future[Any]] = set()
        self._tasks: set[asyncio.Task[Any]] = set()
        self._threads: dict[int, threading.Thread] = {}
        self._starts: dict[int, float | None] = {}  # The start time tells a process from a later one.
        self._pool_workers: set[int] = set()  # These also serve the jobs of later callers.
        loop: type | None = type(task.get_loop()) if task else None
        _install(loop)
        _owners.set((*(each for each in _owners.get() if each._surrounds_caller), self))

    def close(self) -> None:
        self._surrounds_caller = None

    def has_jobs(self) -> bool:
        return any(not job.done() for job in self._jobs.copy())

    def has_uncancellable_work(self) -> bool:
        return self.has_jobs() or bool(self._running_processes())

    def is_alive(self) -> bool:
        return (self.has_jobs() or any(thread.is_alive() for thread in self._threads.copy().values())
                or any(not (task.done() or task.get_loop().is_closed()) for task in self._tasks.copy()))

    def find_processes(self, thread: int | None = None) -> None:
        """Remembers all descendants before a clean-up can orphan them.

        The children of the native `thread` also count, because os.system() and fork() are not wrapped."""
        roots = self._running_processes()
        if thread and hasattr(time, 'CLOCK_BOOTTIME'):
            # A start time is rounded down to 10 ms.
            since = time.clock_gettime(time.CLOCK_BOOTTIME) - (time.monotonic() - self._began) - 0.01
            with contextlib.suppress(OSError):
                children = map(int, Path(f'/proc/self/task/{thread}/children').read_text().split())
                roots |= {pid for pid in children if (start_of(pid) or 0) >= since}
        self._starts.update({pid: start_of(pid) for pid in with_descendants(roots - self._pool_workers)})

    def kill_processes(self) -> None:
        kill_trees(self._running_processes())

    def cancel_tasks(self) -> None:
        for task in self._tasks.copy():
            if not task.cancelling():  # A second cancellation would hit its clean-up.
                with contextlib.suppress(RuntimeError):  # The event loop may be closed.
                    task.get_loop().call_soon_threadsafe(task.cancel)

    def _running_processes(self) -> set[int]:
        for pid, start in self._starts.copy().items():
            if not start or start_of(pid) != start:
                self._starts.pop(pid, None)
        return set(self._starts) - self._pool_workers

    def _add_job(self, pool: object, job: Future[Any]) -> None:
        self._pool_workers.update(getattr(pool, '_processes', None) or ())
        self._jobs.add(job)
        job.add_done_callback(self._jobs.discard)

    def _add_task(self, _: object, task: asyncio.Task[Any]) -> None:
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def _add_thread(self, thread: threading.Thread, _: None) -> None:
        for key, each in self._threads.copy().items():
            if not each.is_alive():
                self._threads.pop(key, None)
        self._threads[id(thread)] = thread

    def _add_process(self, process: Popen[Any] | asyncio.subprocess.Process | BaseProcess, _: None) -> None:
        if process.pid and process.pid not in self._running_processes():
            self._starts[process.pid] = start_of(process.pid)


def _owners_of_caller() -> list[Offshoots]:
    inherited = getattr(threading.current_thread(), '_gavel_owners', ())
    return [each for each in (*inherited, *_owners.get()) if (test := each._surrounds_caller) and test()]


def _wrap(kind: type, name: str, add: Callable[[Offshoots, Any, Any], None]) -> None:
    method = getattr(kind, name)

    @functools.wraps(method)
    def wrapper(self: object, /, *arguments: object, **options: object) -> object:
        owners = _owners_of_caller()
        if owners and isinstance(self, threading.Thread):
            module = getattr(getattr(self, '_target', None) or self, '__module__', None)
            owners = [] if f'{module}.'.startswith(_SHARED_THREADS) else owners
            setattr(self, '_gavel_owners', owners)
        result = method(self, *arguments, **options)
        for each in owners:
            add(each, self, result)
        return result

    setattr(kind, name, wrapper)


@functools.cache
def _install(loop: type | None) -> None:
    if loop:
        _install(None)
        _wrap(loop, 'create_task', Offshoots._add_task)
        _wrap(asyncio.subprocess.Process, '__init__', Offshoots._add_process)  # uvloop uses no Popen.
    else:
        _wrap(threading.Thread, 'start', Offshoots._add_thread)
        _wrap(ThreadPoolExecutor, 'submit', Offshoots._add_job)
        _wrap(ProcessPoolExecutor, 'submit', Offshoots._add_job)
        _wrap(Popen, '__init__', Offshoots._add_process)
        _wrap(BaseProcess, 'start', Offshoots._add_process)
