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
from .config import encoded
from .context import Context
from .errors import Cancelled, GavelError, Unavailable
from .keys import Keys, WriteOptions
from .lease import Lease, open_lease
from .members import PATIENCE
from .scheduling import Stop, call_in_background
from .slots import Slots

OnRegistered = Callable[[bool], object]


class Registrar:
    """Does the work of a registration on the background Loop."""

    def __init__(self, context: Context, key: str, value: object, ttl: float, on_state: OnRegistered | None,
                 dispatcher: Dispatcher) -> None:
        self._context, self._key, self._value, self._ttl = context, key, encoded(value), ttl
        self._on_state, self._dispatcher, self._pid = on_state, dispatcher, os.getpid()
        self._lease: Lease | None = None  # This session has the key.
        self._writing = Slots(1)  # This keeps an older value from overwriting a newer one.
        self._stop = Stop()
        self._keeping: Future[None] | None = None

    def is_registered(self) -> bool:
        if lease := self._lease:
            with contextlib.suppress(GavelError):
                lease.check()
                return True
        return False

    async def open(self, stop: Stop) -> None:
        self._keeping = in_background(self._keep(await self._register(PATIENCE, stop)))

    async def update(self, value: object, stop: Stop) -> None:
        latest = encoded(value)
        if self._stop.is_set() or os.getpid() != self._pid:
            raise GavelError('cancelled', f'the registration of {self._key} is closed in this process')
        with await self._writing.take(stop):
            earlier, self._value = self._value, latest
            if not (lease := self._lease):
                return
            try:
                await self._put(lease, stop)
            except GavelError as error:
                if error.code == 'session-not-found':
                    return lease.end('the session expired or was closed')
                if not isinstance(error, (Unavailable, Cancelled)):
                    self._value = earlier  # The next session must not put a value that is rejected.
                raise

    async def close(self) -> None:
        if self._keeping and os.getpid() == self._pid:
            self._stop.set()
            if not sys.is_finalizing():
                await Stop().result(self._keeping)
            elif self._lease:  # The background Loop no longer runs.
                await self._lease.close()

    async def _put(self, lease: Lease, stop: Stop) -> None:
        body, content_type = self._value
        await Keys(self._context, stop).put(self._key, body, WriteOptions(), lease.id, content_type)

    async def _register(self, patience: float, stop: Stop) -> Lease:
        lease = await open_lease(self._context, self._ttl, patience, stop)
        try:
            with await self._writing.take(stop):
                await self._put(lease, stop)
                self._lease = lease
        except BaseException:
            await lease.close()
            raise
        self._dispatcher.post(self._on_state, True)
        return lease

    async def _keep(self, lease: Lease) -> None:
        with contextlib.suppress(Cancelled):
            try:
                while True:
                    with lease.mutex:
                        lease.loss.add_hook(self._stop.wake)
                    while not lease.loss.why:
                        await self._stop.pause()
                    self._lease = None
                    self._dispatcher.post(self._on_state, False)
                    # The cluster may still have the lost session. Closing it first would delete the key.
                    lost, lease = lease, await self._register_again()
                    await lost.close()
            finally:
                await lease.close()

    async def _register_again(self) -> Lease:
        has_warned = False
        while True:
            try:
                return await self._register(math.inf, self._stop)
            except GavelError as error:
                self._stop.check()
                if not has_warned:
                    log_later(logging.WARNING, 'cannot register %s again, retrying: %s', self._key, error)
                has_warned = True
            await self._stop.pause(1)


class Registration:
    """Keeps an ephemeral key, and puts it again after its session is lost. `with` closes it.

    It does not restore a key that another client overwrites or deletes while the session lives."""

    def __init__(self, registrar: Registrar) -> None:
        self._registrar = registrar

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def registered(self) -> bool:
        """Whether the key has been put and its session is certainly alive."""
        return self._registrar.is_registered()

    def update(self, value: object) -> None:
        """Replaces the value. While the key is not registered, the value is kept for the next session."""
        call_in_background(lambda stop: self._registrar.update(value, stop))

    def close(self) -> None:
        """Deletes the key by closing its session. It never raises."""
        call_in_background(lambda _: self._registrar.close())
