"""Stops the body of a `with` or `async with` when its lock is lost."""
import asyncio
import atexit
import contextlib
import contextvars
import dis
import functools
import inspect
import operator
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from types import CodeType, FrameType
from typing import Any

from .callbacks import log
from .errors import LockLost
from .hold import Hold
from .offshoots import Offshoots
from .scheduling import green_threads, in_thread, open_calls

# The watchdog looks this often for a moment at which it can interrupt a block.
RETRY = 0.02
# The exit of the interpreter waits this long for a deferred release.
LAST_RELEASE = 0.5
# An exception would break the clean-up or the locks of this code, or abandon work that goes on elsewhere.
_SHIELDED_PACKAGES = {'gavel', 'logging', 'concurrent', 'multiprocessing'}
_SHIELDED_FUNCTIONS = {'__enter__', '__exit__', '__del__'}
_SHIELDED_METHODS = {'Thread.start', 'Thread.join', 'Queue.join'}
# A thread of these packages takes unrelated jobs.
_POOLS = {'concurrent', 'anyio'}
# A process ignores this signal by default, and hardly any program uses it.
_SIGNAL = getattr(signal, 'SIGURG', None)
# Tasks and asyncio.to_thread() inherit this. It may still list blocks that have ended.
_enclosing = contextvars.ContextVar[tuple['Block', ...]]('gavel.blocks', default=())
_signalled: set['Block'] = set()


def enclosing_holds() -> list[Hold]:
    """Returns the holds of the blocks around the caller."""
    return [block.hold for block in _enclosing.get() if block.is_open() and block.surrounds_caller()]


class Block:
    """Tells one block of its loss, once. The watchdog does that while it holds the mutex of the lease.

    A suspended task is cancelled. Running code gets LockLost: the main thread from a signal handler, which
    also ends a blocking call, and other threads from the interpreter."""

    def __init__(self, hold: Hold, caller: FrameType | None) -> None:
        """`caller` has the `with` statement. An `async with` has none, and is only ever cancelled."""
        self.hold, self._thread, self._native_thread = hold, threading.get_ident(), threading.get_native_id()
        # A reference to a frame would keep its variables alive, even while the interpreter exits.
        self._outer_frames = {id(each): each.f_code for each in _stack(caller)}
        self._body_frames = _body_frames(caller)
        self._outer_error = sys.exception()
        self._task = asyncio.current_task() if asyncio._get_running_loop() else None
        self._cancels_before = self._task.cancelling() if self._task else 0
        self._greenlet = sys.modules['gevent'].getcurrent() if green_threads() == 'gevent' else None
        self._has_ended = self._is_told = self._has_cancelled = self._is_pending = False
        self._has_failed = self._is_interrupted = False
        self._raised: LockLost | None = None
        self._offshoots = Offshoots(hold, self.surrounds_caller, self._task)
        self._keeps_lock: Callable[[], bool] = lambda: False
        self._outer_holds = enclosing_holds()
        if caller and self._thread == threading.main_thread().ident:
            _install_handler()
        _enclosing.set((*(each for each in _enclosing.get() if not each._has_ended), self))
        with hold.lease.mutex:
            hold.enter(self, is_async=not caller)

    def is_open(self) -> bool:
        return not (self._has_ended or self.hold.is_released or self.hold.lease.is_inherited()
                    or self._missed_exit())

    def surrounds_caller(self) -> bool:
        """The caller has the block's context. That is not enough on the block's own thread or task."""
        if threading.get_ident() != self._thread or not self._is_running():
            return True
        return not self._has_ended and self._is_in_body(sys._getframe())

    def tell(self) -> float:
        """Tries to interrupt the block. Returns the seconds until it should be called again."""
        if manager := self._missed_exit():
            error, self._raised = self._raised, None
            in_thread(functools.partial(manager.__exit__, LockLost, error, None))
        if self._is_told or self._has_ended:
            return 5 * RETRY
        if self._task:
            with contextlib.suppress(RuntimeError):  # The event loop may be closed.
                self._task.get_loop().call_soon_threadsafe(self._cancel)
        if (self._outer_frames and self._is_running()
                and self._is_in_body(sys._current_frames().get(self._thread))):
            self._offshoots.find_processes(self._native_thread)
            self._interrupt()
        return RETRY

    def record_told(self) -> None:
        """A block that has got LockLost from a call needs no second one, which would hit its clean-up."""
        if self._outer_frames and threading.get_ident() == self._thread and self._is_running():
            self._is_told = True
            self._offshoots.find_processes(self._native_thread if self.surrounds_caller() else None)

    def end(self, error: BaseException | None) -> bool:
        """Returns whether `error` is only this block's own cancellation."""
        with self.hold.lease.mutex:
            self._has_ended, self._outer_frames, self._outer_error = True, {}, None
            _signalled.discard(self)
            if self._is_pending and threading.get_ident() != self._thread:
                _async_raiser(self._thread, None)()
        if not self.hold.lease.is_inherited():
            # The exit at the deadline limits the wait for work that may never end.
            must_stop = any(hold.loss.why and hold.loss.exits and not hold.is_released
                            for hold in (self.hold, *self._outer_holds))
            # Other errors spare running children, tasks and threads, because libraries start those lazily.
            self._has_failed = must_stop or (error is not None and self._offshoots.is_guarded())
            self._is_interrupted = self._has_failed and isinstance(error, KeyboardInterrupt | SystemExit)
            if must_stop or self._is_told or self._is_interrupted:
                self._offshoots.stop_processes()
            if must_stop or self._is_told:
                self._offshoots.cancel_tasks()
            if must_stop:
                self._keeps_lock = self._offshoots.is_alive
            elif self._is_interrupted:
                self._keeps_lock = self._offshoots.has_foreground_work
            elif isinstance(error, asyncio.CancelledError):
                self._keeps_lock = self._offshoots.has_uncancellable_work
        is_own = bool(self._task and self._has_cancelled and self._task.uncancel() <= self._cancels_before)
        return is_own and isinstance(error, asyncio.CancelledError)

    def defer(self, release: Callable[[], object]) -> bool:
        """Releases the lock later if work that the block started still runs. Returns False if none does."""
        keeps_lock = self._keeps_lock()
        if self._has_failed:
            self._offshoots.kill_orphans()
        if not keeps_lock:
            self._offshoots.close()
            return False

        def finish() -> None:
            while self._keeps_lock():
                time.sleep(RETRY)
            if self.hold.loss.why or self._is_interrupted:
                self._offshoots.stop_processes()
            if self._has_failed:
                self._offshoots.kill_orphans()
            self._offshoots.close()
            release()
            atexit.unregister(thread.join)

        log.warning('the block of %s has ended, but work that it started is still running; '
                    'the lock is released when that has finished', ', '.join(self.hold.names))
        thread = threading.Thread(target=finish, name='gavel-release', daemon=True)
        thread.start()
        atexit.register(thread.join, LAST_RELEASE)
        return True

    def _is_in_body(self, frame: FrameType | None) -> bool:
        """`frame` is the innermost one of the block's thread."""
        body = self._body_frames
        return body is None or any(body.get(id(each)) is each.f_code for each in _stack(frame))

    def _is_running(self) -> bool:
        return not self._task or asyncio.current_task(self._task.get_loop()) is self._task

    def _is_waiting(self) -> bool:
        return not (self._is_told or self._has_ended or self.hold.is_released)

    def _cancel(self) -> None:
        if self._task and self._is_waiting():
            self._offshoots.find_processes()
            self._is_told = self._has_cancelled = self._task.cancel()

    def _take_error(self) -> LockLost:
        self._is_told, self._is_pending, self._raised = True, False, self.hold.error()
        return self._raised

    def _may_raise(self, frame: FrameType | None, handled: object) -> bool:
        """`frame` and `handled` are the innermost frame and exception of the block's thread."""
        if not (frame and self._is_waiting() and self._is_running() and self._is_in_body(frame)):
            return False
        if isinstance(handled, LockLost) and handled is not self._outer_error:
            return False  # The thread is cleaning up after the loss of another lock.
        for each in _stack(frame):
            if self._outer_frames.get(id(each)) is each.f_code:
                break
            if (_package_of(each) in _SHIELDED_PACKAGES or each.f_code.co_name in _SHIELDED_FUNCTIONS
                    or each.f_code.co_qualname in _SHIELDED_METHODS):
                return False
        return True

    def _interrupt(self) -> None:
        handled = getattr(sys, '_current_exceptions')().get(self._thread)
        handled = handled[1] if isinstance(handled, tuple) else handled  # Python 3.11 gives a tuple.
        if stop := open_calls.get(self._thread):
            # A pending exception may have ended the block since tell() looked at it.
            if self._is_waiting() and (not isinstance(handled, LockLost) or handled is self._outer_error):
                stop.fail_open_call(self._take_error)
        elif greenlet := self._greenlet:
            sys.modules['gevent'].get_hub().loop.run_callback(
                lambda: self._may_raise(greenlet.gr_frame, None) and greenlet.throw(self._take_error()))
        elif self._may_raise(frame := sys._current_frames().get(self._thread), handled):
            if (_SIGNAL and self._thread == threading.main_thread().ident
                    and signal.getsignal(_SIGNAL) is _on_signal):
                _signalled.add(self)
                signal.pthread_kill(self._thread, _SIGNAL)
            else:
                self._raise_in(frame)

    def _raise_in(self, frame: FrameType | None) -> None:
        """Makes the thread raise LockLost when it next runs Python code, if it is still in `frame`."""
        # The interpreter takes only a class, and calls it on the target thread, maybe again with the result.
        kind = type('LockLost', (LockLost,), {'__new__': lambda _, error=None: error or self._deliver()})
        inject = _async_raiser(self._thread, kind)
        # CPython may switch threads after a call, but not after unpacking. So no other thread runs between
        # this look at the frames and the injection.
        frames: Any
        [frames] = map(operator.methodcaller('__call__'), [sys._current_frames])
        if self._thread in frames and frames[self._thread] is frame:
            self._is_pending = True
            inject()

    def _deliver(self) -> LockLost:
        """Runs on the block's thread. If a blocking call fails while LockLost is pending, the interpreter
        raises that before the first statement of the next `__exit__`, so this calls the method instead."""
        error, frame = self._take_error(), sys._getframe(1).f_back
        if frame and frame.f_code.co_name == '__exit__' and _instruction(frame) == 'RESUME':
            self._raised = None
            if (manager := frame.f_locals.get('self')) is not None:
                manager.__exit__(LockLost, error, None)
        return error

    def _missed_exit(self) -> Any:
        """Python 3.11 calls _deliver() too late if the block ends without an error. Returns the object whose
        `__exit__` was skipped then."""
        if self._raised and (frames := [each for each, _ in traceback.walk_tb(self._raised.__traceback__)]):
            if _package_of(frames[-1]) in ('gavel', 'contextlib') and frames[-1].f_code.co_name == '__exit__':
                return frames[-1].f_locals['self']
        return None


def _stack(frame: FrameType | None) -> Iterator[FrameType]:
    while frame:
        yield frame
        frame = frame.f_back


def _body_frames(caller: FrameType | None) -> dict[int, CodeType] | None:
    """Returns the frames of which one is on the stack while the body runs, or None if it always does.

    A generator that yields inside a block leaves it, unless it yields to a `with` or a `for` statement."""
    def is_generator(frame: FrameType) -> bool:
        return bool(frame.f_code.co_flags & inspect.CO_GENERATOR)

    for frame in _stack(caller):
        if is_generator(frame):
            consumer = frame.f_back or frame
            if not (is_generator(consumer) or _package_of(consumer) == 'contextlib'):
                body = [frame, consumer] if _instruction(consumer) == 'FOR_ITER' else [frame]
                return {id(each): each.f_code for each in body}
        elif _package_of(frame) != 'contextlib' and frame.f_code.co_name != '__enter__':
            return {} if _package_of(frame) in _POOLS else None
    return None


def _instruction(frame: FrameType) -> str:
    code, at = frame.f_code.co_code, frame.f_lasti
    while at > 0 and dis.opname[code[at]] == 'CACHE':
        at -= 2
    return dis.opname[code[at]]


def _package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get('__name__')).partition('.')[0]


def _install_handler() -> None:
    if _SIGNAL and signal.getsignal(_SIGNAL) == signal.SIG_DFL:
        with contextlib.suppress(ValueError):  # Only the main interpreter has signal handlers.
            signal.signal(_SIGNAL, _on_signal)


def _on_signal(_: int, frame: FrameType | None) -> None:
    for block in list(_signalled):
        if block._may_raise(frame, sys.exception()):
            raise block._take_error()


def _async_raiser(thread: int, kind: type | None) -> Callable[[], object]:
    """Returns a C function that sets the pending exception of a thread, or clears it."""
    try:
        import ctypes
        return functools.partial(ctypes.pythonapi.PyThreadState_SetAsyncExc, ctypes.c_ulong(thread),
                                 kind and ctypes.py_object(kind))
    except (ImportError, AttributeError):  # The exit at the deadline still protects the lock.
        return lambda: None
