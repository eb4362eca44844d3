"""Runs the coroutines in which the protocol is written once for both clients.

They await only the functions of this module. Under run() those block the calling thread, so the coroutine
never suspends. On a Loop they suspend it, so one thread serves many coroutines. A Loop is not an asyncio
loop, because under gevent the whole program would see that one as running.
"""
import contextlib
import heapq
import itertools
import math
import select
import socket
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Coroutine, Generator, Iterator
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any, TypeVar

from .errors import Cancelled
from .processes import PerProcess, private_sockets

T = TypeVar('T')
W = TypeVar('W')
Work = Coroutine[Any, Any, T]
# A threading.Event cannot wake a thread that waits for a socket, so it is checked this often.
EVENT_CHECK = 0.05
LONGEST_SLEEP = 3600.0
# The thread of a Loop exits when it has had no coroutine for this long.
LINGER = 1.0
_loop_threads = PerProcess[set[int]](set)
# This maps a thread to the call of the program in which it is blocked. A clean-up is not listed.
open_calls: dict[int, 'Stop'] = {}


def is_on_loop() -> bool:
    return threading.get_ident() in _loop_threads.get()


def green_threads() -> str | None:
    """Returns the name of the library that has replaced threads with greenlets."""
    if (gevent := sys.modules.get('gevent.monkey')) and gevent.is_module_patched('threading'):
        return 'gevent'
    if (eventlet := sys.modules.get('eventlet.patcher')) and eventlet.is_monkey_patched('thread'):
        return 'eventlet'
    return None


def run(work: Work[T]) -> T:
    """Runs the coroutine on the calling thread."""
    # A log handler or a finaliser may make a blocking call on the thread of a Loop.
    if was_on_loop := is_on_loop():
        _loop_threads.get().remove(threading.get_ident())
    try:
        work.send(None)
    except StopIteration as finished:
        result: T = finished.value
        return result
    finally:
        if was_on_loop:
            _loop_threads.get().add(threading.get_ident())
    raise RuntimeError('a blocking call was suspended')


def run_call(work: Callable[['Stop'], Work[T]], stop: 'Stop | None' = None) -> T:
    """Runs a call of the program on its thread. The loss of an enclosing block's lock ends it."""
    stop = stop or Stop()
    return stop.as_open_call(run, work(stop))


def poll(sockets: dict[int, bool], seconds: float) -> list[int]:
    """Returns the descriptors that are ready. The values say whether to wait for writing.

    It needs no descriptor of its own, because a process that has none left must keep its locks."""
    seconds = min(max(seconds, 0), LONGEST_SLEEP)
    if not hasattr(select, 'poll'):
        writers = [each for each in sockets if sockets[each]]
        readers = [each for each in sockets if not sockets[each]]
        return list(itertools.chain(*select.select(readers, writers, writers, seconds)))
    polling = select.poll()
    for descriptor, is_write in sockets.items():
        polling.register(descriptor, select.POLLOUT if is_write else select.POLLIN)
    return [descriptor for descriptor, _ in polling.poll(math.ceil(seconds * 1000))]


class Stop:
    """Lets other threads wake, interrupt or cancel the one coroutine that waits through it.

    Setting `event` also cancels it, but only under run()."""

    def __init__(self, event: threading.Event | None = None) -> None:
        self.interruptions = 0
        self._event, self._longest_wait = event, LONGEST_SLEEP if event is None else EVENT_CHECK
        self._is_set = self._is_woken = False
        self._waker: Callable[[], object] | None = None
        self._mutex = threading.RLock()
        self._socket: socket.socket | None = None
        self._cause: Callable[[], Exception] | None = None

    def set(self) -> None:
        """Cancels the current request and all later ones."""
        self._is_set = True
        self.interrupt()

    def clear(self) -> None:
        self._is_set = False

    def fail_open_call(self, cause: Callable[[], Exception]) -> None:
        """Makes the open call raise `cause()`. Later calls are not affected."""
        self._cause = self._cause or cause
        self.interrupt()

    def as_open_call(self, wait: Callable[[W], T], argument: W) -> T:
        thread, self._cause = threading.get_ident(), None
        try:
            open_calls[thread] = self
            return wait(argument)
        except Cancelled:
            if self._cause:
                raise self._cause() from None
            raise
        finally:
            open_calls.pop(thread, None)

    def interrupt(self) -> None:
        """Aborts only the current request, as a broken connection would, or ends the current pause."""
        with self._mutex, contextlib.suppress(OSError):
            self.interruptions += 1
            if self._socket:
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)
        self.wake()

    def wake(self) -> None:
        """Ends the current pause, or else the next one."""
        self._is_woken = True
        if waker := self._waker:
            waker()

    def is_set(self) -> bool:
        return self._is_set or bool(self._cause) or (self._event is not None and self._event.is_set())

    def check(self) -> None:
        if self.is_set():
            raise Cancelled('cancelled', 'the call was cancelled')

    async def pause(self, seconds: float = math.inf) -> None:
        """Waits until the time has passed or wake() is called."""
        self.check()
        if seconds <= 0:
            return
        end = time.monotonic() + seconds
        try:
            if is_on_loop():
                await _Wait(end, stop=self)
            else:
                self._block(end)
        finally:
            self._waker, self._is_woken = None, False
        self.check()

    async def ready(self, link: socket.socket, is_write: bool, seconds: float) -> None:
        """Waits until the socket is ready, or raises TimeoutError."""
        end = time.monotonic() + seconds
        if is_on_loop():
            if await _Wait(end, link.fileno(), is_write):
                return
        else:
            while not poll({link.fileno(): is_write}, min(end - time.monotonic(), self._longest_wait)):
                self.check()
                if time.monotonic() >= end:
                    break
            else:
                return
        raise TimeoutError('timed out')

    async def result(self, future: Future[T], seconds: float = math.inf) -> T:
        """Waits for the future, or raises TimeoutError."""
        end = time.monotonic() + seconds
        future.add_done_callback(lambda _: self.wake())
        while not future.done() and time.monotonic() < end:
            await self.pause(end - time.monotonic())
        return future.result(0)

    @contextlib.contextmanager
    def watching(self, watched: socket.socket) -> Iterator[None]:
        """Lets interrupt() shut the socket down within the block."""
        with self._mutex:
            self._socket = watched
        try:
            self.check()
            yield
        finally:
            with self._mutex:
                self._socket = None

    def wake_with(self, waker: Callable[[], object]) -> None:
        self._waker = waker
        if self._is_woken:
            waker()

    def _block(self, end: float) -> None:
        # An Event would deadlock if a signal handler woke the thread that it has interrupted.
        asleep = threading.Lock()
        asleep.acquire()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):
                asleep.release()

        self.wake_with(wake)
        while (left := end - time.monotonic()) > 0 and not self.is_set():
            if asleep.acquire(timeout=min(left, self._longest_wait)):
                return


def in_thread(work: Callable[[], T]) -> Future[T]:
    """Runs a function that may block on a new thread, or on this one if no thread can be started.

    The threads of a pool would delay the exit."""
    future: Future[T] = Future()

    def complete() -> None:
        try:
            future.set_result(work())
        except BaseException as error:
            future.set_exception(error)

    if not sys.is_finalizing():  # Thread.start() would never return.
        with contextlib.suppress(RuntimeError):
            threading.Thread(target=complete, daemon=True).start()
            return future
    complete()
    return future


@dataclass(slots=True)
class _Wait:
    """Describes what a coroutine waits for. `task` is set only until it is resumed."""
    end: float = math.inf
    descriptor: int = -1
    is_write: bool = False
    stop: Stop | None = None
    task: tuple[Work[Any], Future[Any]] | None = None

    def __await__(self) -> Generator['_Wait', Any, Any]:
        """Returns whether the socket became ready."""
        return (yield self)


async def next_turn() -> None:
    """Lets the other coroutines of the Loop that are ready now run first."""
    await _Wait(time.monotonic())


class Loop:
    """Runs coroutines on one thread, which exists only while it has some. It is thread-safe."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._mutex = threading.RLock()  # This guards the next three fields.
        self._bell: socket.socket | None = None  # This wakes the thread. It is None without a thread.
        self._has_rung = False
        self._woken: deque[_Wait] = deque()
        self._tasks: set[Work[Any]] = set()
        self._sockets: dict[int, _Wait] = {}
        self._timers: list[tuple[float, int, _Wait]] = []
        self._numbers = itertools.count()

    def spawn(self, work: Work[T]) -> Future[T]:
        future: Future[T] = Future()
        self._wake(_Wait(task=(work, future)))
        return future

    def _wake(self, wait: _Wait) -> None:
        with self._mutex:
            if self._bell is None:
                self._start()
            self._woken.append(wait)
            must_ring, self._has_rung, bell = not self._has_rung, True, self._bell
        if bell and must_ring:
            with contextlib.suppress(OSError):  # The thread may have finished by now.
                bell.send(b'.')

    def _start(self) -> None:
        bell, heard = socket.socketpair()
        private_sockets.update((bell, heard))
        threading.Thread(target=self._run, args=(bell, heard), name=self._name, daemon=True).start()
        self._bell, self._has_rung = bell, False

    def _run(self, bell: socket.socket, heard: socket.socket) -> None:
        _loop_threads.get().add(threading.get_ident())
        try:
            with self._mutex:
                is_needed = self._bell is bell  # After a Ctrl-C within _start(), another thread takes over.
            with bell, heard:
                while is_needed and self._turn(heard):
                    pass
        finally:
            _loop_threads.get().remove(threading.get_ident())

    def _turn(self, heard: socket.socket) -> bool:
        """Resumes the coroutines that can continue. Returns False if the thread is no longer needed."""
        while self._timers and not self._timers[0][2].task:
            heapq.heappop(self._timers)
        with self._mutex:
            self._has_rung = bool(self._woken)  # Only a thread that may sleep needs the bell.
            seconds = 0 if self._woken else math.inf if self._tasks else LINGER
        if self._timers:
            seconds = min(seconds, self._timers[0][0] - time.monotonic())
        sockets = {descriptor: wait.is_write for descriptor, wait in self._sockets.items()}
        ready = poll({heard.fileno(): False, **sockets}, seconds)
        # A timer that expires after this moment must first give its socket another look.
        now = time.monotonic()
        with self._mutex:
            if not (ready or self._woken or self._tasks):
                self._bell = None
                return False
            self._has_rung, woken, self._woken = True, self._woken, deque()
        if heard.fileno() in ready:
            heard.recv(4096)
        for wait in [self._sockets[each] for each in ready if each in self._sockets]:
            self._resume(wait, True)
        for wait in woken:
            self._resume(wait, None)
        while self._timers and self._timers[0][0] <= now:
            self._resume(heapq.heappop(self._timers)[2], False)
        return True

    def _resume(self, wait: _Wait, is_ready: bool | None) -> None:
        task, wait.task, wait.stop = wait.task, None, None
        if not task:
            return
        work, future = task
        self._sockets.pop(wait.descriptor, None)
        try:
            following: _Wait = work.send(is_ready)
        except BaseException as end:
            self._tasks.discard(work)
            future.set_result(end.value) if isinstance(end, StopIteration) else future.set_exception(end)
            return
        self._tasks.add(work)
        following.task = task
        if following.end < math.inf:
            heapq.heappush(self._timers, (following.end, next(self._numbers), following))
        if following.stop:
            following.stop.wake_with(lambda: self._wake(following))
        elif following.descriptor >= 0:
            self._sockets[following.descriptor] = following


# This runs the calls of AsyncGavel, caches and registrations.
background = PerProcess(lambda: Loop('gavel-background'))
# This only sends keep-alives, so that no amount of other work delays them.
keeper = PerProcess(lambda: Loop('gavel-keeper'))
# This detects lost locks. It does no I/O, so that a hanging file system cannot delay that.
watchdog = PerProcess(lambda: Loop('gavel-watchdog'))


def call_in_background(work: Callable[[Stop], Work[T]], undo: Callable[[], object] | None = None) -> T:
    """Runs a coroutine on the background Loop and waits for it. Ctrl-C cancels it, or undoes its success."""
    stop = Stop()
    if sys.is_finalizing():  # Only this thread still runs.
        return run(work(stop))
    future = background.get().spawn(work(stop))
    try:
        return stop.as_open_call(future.result, None)
    except BaseException:
        stop.set()
        if future.exception() is None and undo:
            undo()
        raise
