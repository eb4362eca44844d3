"""Tracks the work that a block starts, which an exception in the block does not stop.

The standard library does not record who started a task, thread, pool job or subprocess. So the first block
wraps the methods that start them. A wrapper only reports to the blocks around its caller.

Popen also puts a marker into the child's environment, which identifies the orphans of that child."""
import asyncio
import contextlib
import contextvars
import functools
import os
import threading
import time
import weakref
from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor, ThreadPoolExecutor
from multiprocessing.pool import Pool
from multiprocessing.process import BaseProcess
from pathlib import Path
from subprocess import Popen
from typing import Any

from .hold import Hold
from .processes import environments_with, kill_trees, start_of, with_descendants
from .termination import Termination

# The threads of these packages serve the whole program. The jobs of a pool count instead of its threads.
_SHARED_THREADS = ('gavel.', 'concurrent.', 'anyio.', 'multiprocessing.queues.')
# Tasks and asyncio.to_thread() inherit this. It may still list blocks that have ended.
_owners = contextvars.ContextVar[tuple['Offshoots', ...]]('gavel.offshoots', default=())
# These blocks have started a process, and are not closed yet.
_parents: set['Offshoots'] = set()
# This is the index of `env` among the positional arguments of Popen.
_ENV = 10


class Offshoots:
    """Holds what one block has started, directly or through its tasks and threads.

    It finds no subprocesses on a platform without Linux's /proc."""

    def __init__(self, hold: Hold, surrounds_caller: Callable[[], bool],
                 task: asyncio.Task[Any] | None) -> None:
        """Starts to track the caller, which runs in `task`."""
        self._hold, self._loop = hold, task.get_loop() if task else None
        self._surrounds_caller: Callable[[], bool] | None = surrounds_caller
        self._began = time.monotonic()
        self._jobs: set[Future[Any]] = set()
        self._tasks: set[asyncio.Task[Any]] = set()
        self._threads: dict[int, threading.Thread] = {}
        self._starts: dict[int, float | None] = {}  # The start time tells a process from a later one.
        self._pools = weakref.WeakSet[Pool]()
        self._pool_workers: set[int] = set()  # These also serve the jobs of later callers.
        self._id, self._has_marked = os.urandom(8).hex(), False  # Each marker starts with the ID.
        self._markers: dict[str, int] = {}  # These have the pids of running children, or 0 during the start.
        loop: type | None = type(self._loop) if self._loop else None
        _install(loop)
        _owners.set((*(each for each in _owners.get() if each._surrounds_caller), self))

    def close(self) -> None:
        self._surrounds_caller = None
        if self in _parents:
            _parents.discard(self)
            _termination.update()

    def is_guarded(self) -> bool:
        """Returns whether the library must stop this work. A program takes that duty with `on_lost`."""
        return self._hold.loss.exits and self._holds_lock()

    def has_jobs(self) -> bool:
        return any(not job.done() for job in self._jobs.copy())

    def has_uncancellable_work(self) -> bool:
        return self.has_jobs() or bool(self._running_processes())

    def has_foreground_work(self) -> bool:
        return self.has_jobs() or any(not thread.daemon for thread in self._running_threads())

    def is_alive(self) -> bool:
        return (self.has_jobs() or bool(self._running_threads())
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

    def stop_processes(self) -> None:
        """A Pool whose workers are killed replaces them, and then blocks the exit of the program."""
        if pools := list(self._pools):
            self.find_processes()
        for pool in pools:
            pool.terminate()
        self.kill_processes()

    def kill_processes(self) -> None:
        kill_trees(self._running_processes())
        self._markers.clear()  # A killed child counts as exited, although that takes a moment.

    def kill_orphans(self) -> None:
        """Kills what the exited children have left behind."""
        killed: set[int] = set()
        while found := self._orphans() - killed:  # An orphan may fork and exit during the search.
            kill_trees(found)
            killed |= found

    def cancel_tasks(self) -> None:
        for task in self._tasks.copy():
            if not task.cancelling():  # A second cancellation would hit its clean-up.
                with contextlib.suppress(RuntimeError):  # The event loop may be closed.
                    task.get_loop().call_soon_threadsafe(task.cancel)

    def _holds_lock(self) -> bool:
        return not (self._hold.is_released or self._hold.lease.is_inherited())

    def _running_threads(self) -> list[threading.Thread]:
        # Before Python 3.13, is_alive() is False for a running thread whose join() was interrupted.
        for key in set(self._threads) - set(map(id, threading.enumerate())):
            self._threads.pop(key, None)
        return list(self._threads.copy().values())

    def _running_processes(self) -> set[int]:
        """Also forgets the processes that have exited."""
        for pid, start in self._starts.copy().items():
            if not start or start_of(pid) != start:
                self._starts.pop(pid, None)
        for marker, pid in self._markers.copy().items():
            if pid and pid not in self._starts:
                self._markers.pop(marker, None)
        return set(self._starts) - self._pool_workers

    def _orphans(self) -> set[int]:
        marked = environments_with(self._id) if self._has_marked else {}
        self._running_processes()
        return {pid for pid, text in marked.items() if not any(each in text for each in self._markers.copy())}

    def _has_processes(self) -> bool:
        self._running_processes()
        return bool(self._starts or self._markers or self._orphans())

    def _watch_termination(self) -> None:
        _parents.add(self)
        if not _termination.update() and self._loop:
            with contextlib.suppress(RuntimeError):  # The event loop may be closed.
                self._loop.call_soon_threadsafe(_termination.update)

    def _add_job(self, pool: object, job: Future[Any]) -> None:
        self._pool_workers.update(getattr(pool, '_processes', None) or ())
        self._jobs.add(job)
        job.add_done_callback(self._jobs.discard)

    def _add_pool(self, pool: Pool, _: None) -> None:
        self._pools.add(pool)

    def _add_task(self, _: object, task: asyncio.Task[Any]) -> None:
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def _add_thread(self, thread: threading.Thread, _: None) -> None:
        self._running_threads()
        self._threads[id(thread)] = thread

    def _add_process(self, process: Popen[Any] | asyncio.subprocess.Process | BaseProcess, _: None) -> None:
        if process.pid and process.pid not in self._running_processes():
            self._starts[process.pid] = start_of(process.pid)
            if not isinstance(process, Popen):
                self._watch_termination()

    def _mark(self, environment: dict[str, str]) -> str:
        """Prepares the environment of a new child, and returns its marker."""
        self._has_marked = True
        marker = f'{self._id}.{os.urandom(8).hex()}'
        # A shared session also holds the locks of other blocks, for which the child may wait.
        session = self._hold.lease.id if self._hold.lease.is_of_one_lock else None
        for name, item in (('GAVEL_BLOCKS', marker), ('GAVEL_ENCLOSING_SESSIONS', session)):
            if item:
                environment[name] = ','.join(filter(None, [environment.get(name), item]))
        self._markers[marker] = 0
        self._watch_termination()
        return marker


def _guarded_parents() -> list[Offshoots]:
    return [each for each in _parents.copy() if each.is_guarded()]


def _kill_all() -> None:
    for each in _guarded_parents():
        each._pool_workers.clear()  # There will be no later callers.
        each.kill_processes()
        each.kill_orphans()


_termination = Termination(lambda: any(each._has_processes() for each in _guarded_parents()), _kill_all)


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


def _wrap_popen() -> None:
    start, record_exit = Popen.__init__, getattr(Popen, '_handle_exitstatus', None)

    @functools.wraps(start)
    def start_marked(self: Popen[Any], /, *arguments: Any, **options: Any) -> None:
        if not (owners := _owners_of_caller()):
            return start(self, *arguments, **options)
        markers: dict[Offshoots, str] = {}
        try:
            if holders := [each for each in dict.fromkeys(owners) if each._holds_lock()]:
                given = arguments[_ENV] if len(arguments) > _ENV else options.get('env')
                environment = {os.fsdecode(name): os.fsdecode(value)
                               for name, value in (os.environ if given is None else given).items()}
                markers = {each: each._mark(environment) for each in holders}
                if len(arguments) > _ENV:
                    arguments = (*arguments[:_ENV], environment, *arguments[_ENV + 1:])
                else:
                    options['env'] = environment
            start(self, *arguments, **options)
            for each in owners:
                each._add_process(self, None)
        finally:
            for each, marker in markers.items():
                each._markers[marker] = getattr(self, 'pid', None) or -1
            _termination.update()  # The start may have failed.

    # A wrapper around wait() would shield the whole wait from LockLost.
    def record_exit_and_update(*arguments: object, **options: object) -> None:
        if record_exit:
            record_exit(*arguments, **options)
        if _parents:
            _termination.update()

    setattr(Popen, '__init__', start_marked)
    setattr(Popen, '_handle_exitstatus', record_exit_and_update)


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
        _wrap(Pool, '__init__', Offshoots._add_pool)
        _wrap_popen()
        _wrap(BaseProcess, 'start', Offshoots._add_process)
