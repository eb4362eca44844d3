"""Sends the requests of a watch, and finds a member that responds."""
import math
import time
from collections.abc import Callable
from dataclasses import dataclass

from .callbacks import log
from .clock import Stamp
from .connection import Answer
from .context import Context
from .errors import GavelError, Unavailable
from .members import as_final, is_timeout, more_informative
from .request import Request
from .scheduling import Stop

OnContact = Callable[[bool, GavelError | None], object]
# A member may be silent for this long beyond the wait. The limit doubles when all members exceed it.
SILENCE, LONGEST_SILENCE = 2.0, 8.0
# Contact counts as lost when a request has been failing for this long.
OUTAGE = 2.0


@dataclass
class Reply:
    request: Request
    answer: Answer
    sent: Stamp


class Poller:
    """Serves one watch. `on_contact` must not block on a Loop."""

    def __init__(self, context: Context, subject: str, stop: Stop, on_contact: OnContact | None,
                 logs_outages: bool) -> None:
        self.failure: GavelError | None = None  # This says why the current request has not succeeded.
        self._context, self._subject, self._stop, self._on_contact = context, subject, stop, on_contact
        self._logs_outages = logs_outages
        self._silence = SILENCE
        self._has_contact = True

    async def send(self, request_for: Callable[[float], Request], wait: float = 0,
                   patience: float = math.inf) -> Reply:
        """Retries until a member responds. `request_for` gets the seconds for which the member may wait."""
        members, polls = self._context.members, self._context.polls.get()
        began, pause, timeouts = time.monotonic(), 0.05, 0
        end = began + patience
        # The start of a watch does not queue behind the long polls of others.
        slots = polls if wait else members.slots.get()
        if self._has_contact:
            self.failure = None
        while True:
            for _ in members.endpoints:
                try:
                    with await slots.take(self._stop, end):
                        # With more watches than connections, shorter polls let each have its turn in time.
                        return await self._attempt(request_for, wait * polls.supply(), end)
                except Unavailable as failure:
                    self.failure = more_informative(self.failure, failure)
                    timeouts = timeouts + 1 if is_timeout(failure) else 0
                except GavelError:
                    self.failure = None  # An earlier member's failure must not hide a denial.
                    raise
                if time.monotonic() - began >= OUTAGE:
                    self.report(self.failure)
                if time.monotonic() >= end:
                    raise as_final(self.failure)
                slots, wait = polls, 0  # The next member shows at once whether it works.
            if timeouts >= len(members.endpoints):
                self._silence = min(2 * self._silence, LONGEST_SILENCE)
            await self._stop.pause(min(pause, end - time.monotonic()))
            pause = min(2 * pause, 1)

    async def _attempt(self, request_for: Callable[[float], Request], wait: float, end: float) -> Reply:
        request, sent = request_for(wait), Stamp(self._context.clock)
        request.connect_limit = self._silence
        limit = max(min(wait + self._silence, end - time.monotonic()), 0.05)
        answer = await self._context.members.attempt(request, limit, self._stop)
        if request.took < wait + SILENCE / 2:
            self._silence = SILENCE
        self.report(None)
        return Reply(request, answer, sent)

    def report(self, failure: GavelError | None) -> None:
        """Records that contact is lost, or with None that a member has responded."""
        self.failure = failure
        if self._has_contact == (failure is None):
            return
        self._has_contact = failure is None
        if failure and self._logs_outages:
            log.warning('the watch of %r has lost contact with the cluster: %s', self._subject, failure)
        if self._on_contact:
            self._on_contact(self._has_contact, failure)
