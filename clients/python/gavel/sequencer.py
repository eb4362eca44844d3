"""Exactly-once writes with sequenced idempotency keys."""
import contextlib
import os
import secrets
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from .errors import GavelError, Unavailable
from .members import ATTEMPT, PATIENCE, Answer, Members, Request, Stop

# The limit of one attempt to learn the outcome of an abandoned write. There is time for two.
UNDO_ATTEMPT = 1.5


@dataclass
class _ClientId:
    name: str = field(default_factory=lambda: secrets.token_urlsafe(16))
    pid: int = field(default_factory=os.getpid)
    sequence: int = 0


class Sequencer:
    """Sends each write under a client id that has no other write open. Any thread may use it."""

    def __init__(self, members: Members, clock: Callable[[], float]) -> None:
        self._members, self._clock = members, clock
        self._idle: list[_ClientId] = []

    def write(self, request: Request, patience: float = PATIENCE, limit: float = ATTEMPT,
              stop: Stop | None = None, undo: Callable[[Answer], object] | None = None) -> Answer:
        """As Members.call(), but the cluster executes the request at most once.

        If the call ends with an unknown outcome, the request is repeated and `undo` gets its response."""
        client = self._borrow()
        try:
            return self._send(client, request, time.monotonic() + patience, limit, stop)
        except BaseException as error:
            is_rejected = isinstance(error, GavelError) and error.status not in (0, 504)
            if undo and request.attempts and not is_rejected:
                with contextlib.suppress(GavelError):
                    undo(self._members.call(request, 2 * UNDO_ATTEMPT, UNDO_ATTEMPT))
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

    def _send(self, client: _ClientId, request: Request, end: float, limit: float,
              stop: Stop | None) -> Answer:
        revision = self._members.revision
        while True:
            client.sequence += 1
            request.headers['Idempotency-Key'] = f'gavel-seq.{client.name}.{client.sequence}.{revision}'
            began, began_with_sleep = time.monotonic(), self._clock()
            try:
                return self._members.call(request, end - began, limit, stop)
            except GavelError as error:
                if error.code != 'idempotency-key-expired':
                    raise
                revision = self._members.revision = request.revision
                age = max(time.monotonic() - began, self._clock() - began_with_sleep)
                # The cluster remembers all writes of the last retained_ms, so a younger one did not run.
                if 2 * age * 1000 >= error.problem.get('retained_ms', 0):
                    detail = 'the cluster no longer remembers whether it executed the write'
                    raise Unavailable('outcome-unknown', detail, error.status, error.problem) from None
                if time.monotonic() >= end:
                    raise Unavailable(error.code, error.detail, error.status, error.problem) from None
