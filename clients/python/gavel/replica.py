"""Keeps the contents of a cache equal to its prefix, and knows whether they are."""
import contextlib
import functools
import logging
import math
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from typing import Literal

from .arguments import validate_seconds
from .cache_file import CacheFile
from .callbacks import Call, Dispatcher, in_background, log, log_later
from .clock import Stamp
from .config import Change
from .contents import Contents
from .context import Context
from .errors import CacheTimeout, Cancelled, GavelError, Unavailable
from .members import as_final
from .scheduling import Stop, in_thread
from .watch import Batch, Watch

State = Literal['ready', 'stale', 'stopped']
OnChange = Callable[[list[Change], int], object]
OnState = Callable[[State], object]
# The contents are ready if they include every write that was completed this long ago.
FRESHNESS = 4.5
# With a valid file, the opening waits this long for the cluster.
FILE_WAIT = 2.0
SAVE_INTERVAL = 1.0
# Callbacks that take longer than this may make the contents stale, although the feed works.
SLOW_CALLBACK = 0.5


class Replica:
    """Runs on the background Loop. Any thread may read it, wait for it and stop it."""

    def __init__(self, context: Context, prefix: str, on_change: OnChange | None, on_state: OnState | None,
                 file: str | os.PathLike[str] | None, dispatcher: Callable[[], Dispatcher]) -> None:
        self._prefix, self._on_change, self._on_state, self._pid = prefix, on_change, on_state, os.getpid()
        self._file = None if file is None else CacheFile(file, prefix)
        # States have their own dispatcher, because a blocked on_change is one cause of `stale`.
        self._changes, self._states = dispatcher(), dispatcher()
        self._following, self._monitoring, self._saving = Stop(), Stop(), Stop()
        self._watch = watch = Watch(context, prefix, self._following, patience=math.inf, is_for_cache=True,
                                    logs_outages=False)
        self.contents = Contents(lambda: watch.applied().revision)
        self._feed = context.feed.get()
        self._first_load: Future[None] = Future()
        self._is_open = self._is_stopped = self._is_loaded = self._has_unsaved_changes = False
        self._is_monitor_idle = False
        self._covers: Stamp | None = None
        self._failure: GavelError | None = None
        self._waiters: set[Stop] = set()
        self._mutex = threading.RLock()  # This orders the reports of states.
        self._reported: State | None = None
        self._reader_pid = self._pid

    def read(self) -> Contents:
        """Warns once in each forked child, where no coroutine reports that the cache is stale."""
        if self._reader_pid != (pid := os.getpid()) and not self._is_stopped:
            self._reader_pid = pid
            log.warning('the cache of %r is stale: %s', self._prefix, self._cause())
        return self.contents

    def state(self) -> State:
        if self._is_stopped:
            return 'stopped'
        return 'ready' if self._freshness() > 0 and not self._is_inherited() else 'stale'

    def error(self) -> GavelError | None:
        return self._cause() if self.state() == 'stale' else None

    async def open(self, timeout: float, stop: Stop) -> None:
        try:
            validate_seconds('timeout', timeout)
            stored = await stop.result(in_thread(self._file.load)) if self._file else None
            in_background(self._follow())
            try:
                await stop.result(self._first_load, min(timeout, math.inf if stored is None else FILE_WAIT))
            except (TimeoutError, GavelError) as error:
                stop.check()
                # A cache with an invalid prefix would stay stale forever.
                if stored is None or (isinstance(error, GavelError) and error.status == 400):
                    raise as_final(self._cause() or Unavailable(
                        'unreachable', f'the prefix {self._prefix!r} was not loaded in time')) from None
                self.contents.replace(stored.revision, dict(stored.items()))
            self._is_open = True
            self._report_state()
            in_background(self._monitor())
            if self._file:
                await self._save(self._file, stop)
                in_background(self._keep_saving(self._file))
        except BaseException:
            self._on_state = None
            self._stop()
            raise

    def close(self) -> Future[bool] | None:
        """Returns the future of the last write to the file, if there is one."""
        # At the exit of the interpreter, a stopped thread may be in the middle of a write.
        if self._is_stopped or self._is_inherited() or sys.is_finalizing():
            self._is_stopped = True
            return None
        self._stop()
        if self._file and self._is_loaded:
            return in_thread(functools.partial(self._file.save, self.contents.take_unsaved, is_last=True))
        return None

    async def wait_for(self, revision: int, timeout: float | None, stop: Stop) -> None:
        validate_seconds('timeout', timeout, is_optional=True)
        end = time.monotonic() + (math.inf if timeout is None else timeout)
        self._waiters.add(stop)
        self._feed.waiters.add(stop)
        try:
            # The revision of a file may belong to another cluster.
            while not self._is_loaded or self.contents.revision < revision:
                if self._is_stopped:
                    raise Cancelled('cancelled', f'the cache of {self._prefix!r} is closed')
                if self._is_inherited():
                    raise _inherited()
                if time.monotonic() >= end:
                    raise CacheTimeout('timed-out', f'the cache of {self._prefix!r} is {self.state()} at '
                                       f'revision {self.contents.revision}, and has not reached {revision}')
                await stop.pause(end - time.monotonic())
        finally:
            self._waiters.discard(stop)
            self._feed.waiters.discard(stop)

    def _stop(self) -> None:
        self.contents.freeze()
        self._is_stopped = True
        for stop in (self._following, self._monitoring, self._saving):
            stop.set()
        self._wake_waiters()
        self._report_state()

    def _freshness(self) -> float:
        """Returns the seconds for which the contents stay ready."""
        moments = self._watch.applied().covers, self._covers
        return max((FRESHNESS - each.age() for each in moments if each), default=0)

    def _cause(self) -> GavelError | None:
        return _inherited() if self._is_inherited() else self._watch.poller.failure or self._failure

    def _is_inherited(self) -> bool:
        return os.getpid() != self._pid

    def _wake_waiters(self) -> None:
        for waiter in self._waiters.copy():
            waiter.wake()

    async def _follow(self) -> None:
        pause = 0.05
        with contextlib.suppress(Cancelled), contextlib.closing(self._watch):
            while not self._is_stopped:
                try:
                    batch = await self._watch.next()
                except (GavelError, ValueError, LookupError) as error:
                    self._following.check()
                    self._record_failure(error)
                    await self._following.pause(pause)
                    pause = min(2 * pause, 1)
                    continue
                self._failure, pause = None, 0.05
                await self._accept(batch)

    def _record_failure(self, error: Exception) -> None:
        self._failure = failure = error if isinstance(error, GavelError) else Unavailable(
            'bad-response', f'a response is malformed: {error!r}')
        # The opening waits only for the end of an outage.
        if not isinstance(failure, Unavailable) and not self._first_load.done():
            self._first_load.set_exception(failure)

    async def _accept(self, batch: Batch) -> None:
        calls = self._apply(batch)
        if self._is_monitor_idle and not self._watch.is_fed():
            self._monitoring.wake()
        if self._on_change and self._is_open and (batch.revisions or batch.reset):
            done = self._changes.submit(calls)
            try:
                await self._following.result(done, SLOW_CALLBACK)
            except TimeoutError:
                self._monitoring.wake()
                await self._following.result(done)
        else:
            for _ in calls:
                pass
        if covers := batch.progress.covers:
            self._record_covers(covers)
        if not self._first_load.done():
            self._first_load.set_result(None)

    def _record_covers(self, covers: Stamp) -> None:
        if self._is_monitor_idle:  # The state is `ready`, and stays so.
            self._covers = covers
        elif not self._covers or covers.age() < self._covers.age():
            self._report_state()  # The monitor may not have run since the contents became stale.
            self._covers = covers
            self._report_state()

    def _apply(self, batch: Batch) -> Iterator[Call]:
        """Applies one revision at a time, and yields the call of on_change after each."""
        last, on_change = batch.progress.revision, self._on_change if self._is_open else None
        if batch.reset and not self._is_stopped:
            entries = {each.key: each for page in batch.pages for each in page}
            changes = self.contents.difference(entries) if on_change else []
            self.contents.replace(last, entries)
            self._record_change()
            if changes and on_change:
                yield functools.partial(on_change, changes, last)
        for each in batch.revisions:
            if self._is_stopped:
                return
            self.contents.apply(each.number, each.changes)
            self._record_change()
            if on_change:
                yield functools.partial(on_change, each.changes, each.number)
        if not self._is_stopped:
            self.contents.apply(last, ())
            self._wake_waiters()

    def _record_change(self) -> None:
        self._is_loaded = True
        self._wake_waiters()
        if not self._has_unsaved_changes:
            self._has_unsaved_changes = True
            self._saving.wake()

    def _report_state(self) -> None:
        with self._mutex:
            if not self._is_open or (state := self.state()) == self._reported:
                return
            if self._reported:
                self._states.post(self._on_state, state)
            self._reported = state
        if state == 'stale':
            log_later(logging.WARNING, 'the cache of %r is stale: %s', self._prefix,
                      self._cause() or 'no recent response of the cluster has been applied')

    async def _monitor(self) -> None:
        """Reports when the contents become stale. While the feed vouches for them, it needs no timer."""
        with contextlib.suppress(Cancelled):
            while True:
                left = self._freshness()
                self._report_state()
                self._is_monitor_idle = left > 0 and self._watch.is_vouched_for()
                # A timer does not advance while the machine is suspended.
                seconds = math.inf if self._is_monitor_idle else min(left, 1) if left > 0 else 1
                self._feed.monitors.add(self._monitoring)
                try:
                    await self._monitoring.pause(seconds)
                finally:
                    self._feed.monitors.discard(self._monitoring)

    async def _save(self, file: CacheFile, stop: Stop) -> None:
        if self._has_unsaved_changes:
            self._has_unsaved_changes = False
            if not await stop.result(in_thread(lambda: file.save(self.contents.take_unsaved))):
                self._has_unsaved_changes = True

    async def _keep_saving(self, file: CacheFile) -> None:
        with contextlib.suppress(Cancelled):
            while True:
                due = time.monotonic() + SAVE_INTERVAL
                while (left := due - time.monotonic()) > 0 or not self._has_unsaved_changes:
                    await self._saving.pause(left if left > 0 else math.inf)
                await self._save(file, self._saving)


def _inherited() -> GavelError:
    return GavelError('forked', 'a cache follows no changes in a forked child: open it after the fork')
