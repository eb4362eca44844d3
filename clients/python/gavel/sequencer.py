"""Makes each write execute exactly once, with sequenced idempotency keys."""
import contextlib
import os
import secrets
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from .clock import Clock, Stamp
from .connection import Answer
from .errors import GavelError, Unavailable
from .members import PATIENCE, Members
from .request import ATTEMPT, Request
from .scheduling import Stop

# This limits one attempt to learn the outcome of an abandoned write. There is time for two.
UNDO_ATTEMPT = 1.5


def _random_id() -> str:
    """Reads the kernel's generator each time, so clones of a process get different values."""
    return secrets.token_urlsafe(16)


@dataclass
class _ClientId:
    name: str = field(default_factory=_random_id)
    pid: int = field(default_factory=os.getpid)
    sequence: int = 0

    def replace(self) -> None:
        """Discards an id that a clone of this process may be using."""
        self.name, self.sequence = _random_id(), 0


class Sequencer:
    """Sends each write under a client id that has no other write in flight. It is thread-safe."""

    def __init__(self, members: Members, clock: Clock) -> None:
        self._members, self._clock = members, clock
        self._idle: list[_ClientId] = []

    async def write(self, request: Request, patience: float = PATIENCE, limit: float = ATTEMPT,
                    stop: Stop | None = None,
                    undo: Callable[[Answer], Awaitable[object]] | None = None) -> Answer:
        """Works like Members.call(), but the cluster executes the request at most once.

        If the call fails after an attempt that may have been executed, it is retried and `undo` gets the
        response.
        """
        client = self._borrow()
        try:
            return await self._send(client, request, time.monotonic() + patience, limit, stop)
        except BaseException as error:
            is_final = isinstance(error, GavelError) and error.status and not isinstance(error, Unavailable)
            if undo and request.attempts > request.rejections and not is_final:
                with contextlib.suppress(GavelError):
                    await undo(await self._members.call(request, 2 * UNDO_ATTEMPT, UNDO_ATTEMPT))
            raise
        finally:
            self._idle.append(client)

    def _borrow(self) -> _ClientId:
        with contextlib.suppress(IndexError):
            while True:
                client = self._idle.pop()
                if client.pid == os.getpid():  # A forked child must not use its parent's ids.
                    return client
        return _ClientId()

    async def _send(self, client: _ClientId, request: Request, end: float, limit: float,
                    stop: Stop | None) -> Answer:
        revision = self._members.revision
        while True:
            client.sequence += 1
            key = f'gavel-seq.{client.name}.{client.sequence}.{revision}.{_random_id()}'
            request.headers['Idempotency-Key'] = key
            began = Stamp(self._clock)
            try:
                return await self._members.call(request, end - time.monotonic(), limit, stop)
            except GavelError as error:
                if error.code not in ('idempotency-key-expired', 'idempotency-key-reused'):
                    raise
                revision = self._members.revision = request.revision
                is_reused = error.code == 'idempotency-key-reused'
                if is_reused:
                    # The key was used by a clone, or by an unanswered attempt that a proxy rewrote.
                    is_unknown = request.attempts > request.rejections
                else:
                    # The cluster remembers all writes of the last retained_ms, so a younger one did not run.
                    is_unknown = 2 * began.age() * 1000 >= error.problem.get('retained_ms', 0)
                if is_reused or is_unknown:
                    client.replace()
                if is_unknown:
                    detail = 'the write may have been applied, but the cluster no longer has its result'
                    raise Unavailable('outcome-unknown', detail, error.status, error.problem) from None
                request.rejections = request.attempts
                if time.monotonic() >= end:
                    raise Unavailable(error.code, error.detail, error.status, error.problem) from None
