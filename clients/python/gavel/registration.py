"""Keeps an ephemeral key in place across the loss of its session."""
import contextlib
import logging
import math
import os
import sys
from collections.abc import Callable
from concurrent.futures import Future
from typing import Self

from .callbacks import Dispatcher, in_background, log_later
from .config import Entry, Revision, encoded
from .context import Context
from .ephemeral import put_ephemeral
from .errors import Cancelled, Conflict, GavelError, Unavailable
from .keys import Keys, WriteOptions
from .lease import Lease, open_lease
from .members import PATIENCE
from .scheduling import Stop, call_in_background
from .slots import Slots
from .watch import KeyWatch

OnRegistered = Callable[[bool], object]


class Registrar:
    """Does the work of a registration on the background Loop."""

    def __init__(self, context: Context, key: str, value: object, ttl: float, on_state: OnRegistered | None,
                 dispatcher: Dispatcher) -> None:
        self._context, self._key, self._value, self._ttl = context, key, encoded(value), ttl
        self._on_state, self._dispatcher, self._pid = on_state, dispatcher, os.getpid()
        self._lease: Lease | None = None  # This session should have the key.
        self._lost: list[Lease] = []  # These may still have it, so closing them early would delete it.
        self._revision = 0  # This is the revision of the latest confirmed put.
        self._has_key = False
        self._is_current = False  # The key certainly has the wanted value.
        self._writing = Slots(1)  # This orders the puts, and the events that they cause.
        self._stop, self._following = Stop(), Stop()
        self._keeping: Future[None] | None = None

    def is_registered(self) -> bool:
        if self._has_key and (lease := self._lease):
            with contextlib.suppress(GavelError):
                lease.check()
                return True
        return False

    async def open(self, stop: Stop) -> None:
        lease = await self._open_session(PATIENCE, stop)
        try:
            await self._put(lease, stop)
        except BaseException:
            await lease.close()
            raise
        self._keeping = in_background(self._keep())
        in_background(self._follow())

    async def update(self, value: object, stop: Stop) -> None:
        latest = encoded(value)
        if self._stop.is_set() or os.getpid() != self._pid:
            raise GavelError('cancelled', f'the registration of {self._key} is closed in this process')
        with await self._writing.take(stop):
            earlier, self._value, self._is_current = self._value, latest, False
            try:
                if self._has_key and self._lease:
                    await self._put(self._lease, stop)
            except GavelError as error:
                if _is_displaced(error) or error.code == 'session-not-found':
                    return
                if not isinstance(error, (Unavailable, Cancelled)):
                    self._value = earlier  # A rejected value must not be retried.
                raise
            finally:
                self._stop.wake()

    async def close(self) -> None:
        if self._keeping and os.getpid() == self._pid:
            self._stop.set()
            self._following.set()
            if sys.is_finalizing():  # The background Loop no longer runs.
                await self._close_sessions()
            else:
                await Stop().result(self._keeping)

    async def _open_session(self, patience: float, stop: Stop) -> Lease:
        lease = self._lease = await open_lease(self._context, self._ttl, patience, stop)
        with lease.mutex:
            lease.loss.add_hook(self._stop.wake)
        return lease

    async def _close_sessions(self) -> None:
        for lease in filter(None, [*self._lost, self._lease]):
            await lease.close()

    async def _put(self, lease: Lease, stop: Stop) -> None:
        """Only the first put takes the key from another session, which is then a predecessor's."""
        body, content_type = self._value
        own = [each.id for each in (lease, *self._lost)] if self._revision else None
        try:
            self._revision = await put_ephemeral(Keys(self._context, stop), self._key, body, lease.id,
                                                 WriteOptions(if_revision=self._revision), content_type, own)
        except GavelError as error:
            if error.code == 'session-not-found':
                lease.end('the session expired or was closed')
            elif _is_displaced(error):
                self._report(False)
            raise
        self._is_current = True
        self._report(True)

    def _report(self, has_key: bool) -> None:
        if has_key != self._has_key:
            self._has_key = has_key
            self._dispatcher.post(self._on_state, has_key)

    async def _keep(self) -> None:
        has_warned = False
        try:
            while not self._stop.is_set():
                try:
                    await self._restore()
                    has_warned, pause = False, math.inf
                except GavelError as error:
                    if not (has_warned or self._stop.is_set()):
                        log_later(logging.WARNING, 'cannot register %s again, retrying: %s', self._key, error)
                    has_warned, pause = True, 1
                    if _is_displaced(error):
                        pause = self._ttl / 3
                        await self._close_lost()
                # The wait for a slot or a request may have consumed a wake-up.
                if has_warned or (self._is_current and self.is_registered()):
                    with contextlib.suppress(Cancelled):
                        await self._stop.pause(pause)
        finally:
            await self._close_sessions()

    async def _restore(self) -> None:
        if self._lease and self._lease.loss.why:
            self._lost.append(self._lease)
            self._lease, self._is_current = None, False
            self._report(False)
        lease = self._lease or await self._open_session(math.inf, self._stop)
        with await self._writing.take(self._stop):
            if not self._is_current:
                await self._put(lease, self._stop)
        await self._close_lost()

    async def _close_lost(self) -> None:
        while self._lost:
            await self._lost.pop().close()

    async def _follow(self) -> None:
        """Has the key put again when another client changes it. Without the right to read it, it cannot."""
        watch = KeyWatch(self._context, self._key, self._following, patience=math.inf, logs_outages=False)
        with contextlib.suppress(Cancelled), contextlib.closing(watch):
            while True:
                try:
                    latest = (await watch.steps())[-1]
                except (GavelError, ValueError, LookupError) as error:
                    await self._following.pause(60 if getattr(error, 'status', 0) == 403 else 1)
                    continue
                with await self._writing.take(self._following):
                    if isinstance(latest, Revision) and latest.number >= self._revision:
                        self._compare(latest.changes[-1].entry)

    def _compare(self, entry: Entry | None) -> None:
        if not entry:
            self._report(False)
        if not entry or entry.revision != self._revision:
            self._is_current = False
            self._stop.wake()


def _is_displaced(error: GavelError) -> bool:
    return isinstance(error, Conflict) or error.code == 'key-not-ephemeral'


class Registration:
    """Keeps an ephemeral key, and puts it again after it is deleted or its session is lost. `with` closes it.

    If another client overwrites the key, the registration waits until that key is gone."""

    def __init__(self, registrar: Registrar) -> None:
        self._registrar = registrar

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def registered(self) -> bool:
        """Whether the key is there, belongs to this registration, and its session is certainly alive."""
        return self._registrar.is_registered()

    def update(self, value: object) -> None:
        """Replaces the value. After Unavailable, or while the key is not registered, it is put later."""
        call_in_background(lambda stop: self._registrar.update(value, stop))

    def close(self) -> None:
        """Deletes the key by closing its session. It never raises."""
        call_in_background(lambda _: self._registrar.close())
