"""Shares a bounded number of connections among the coroutines that wait for locks.

A waiter keeps its place in the cluster's queue without a connection. Those nearest the head of a queue get
a seat, which is a connection that stays open, so that a hand-off is prompt. The others renew their requests
in turn, briefly.
"""
import contextlib
import itertools
import math
import time
from collections import deque
from collections.abc import Callable, Iterator

from .connection import Answer
from .errors import Unavailable
from .members import Members
from .request import ATTEMPT, Request
from .scheduling import Stop, is_on_loop
from .slots import Slots, share_of_files

# A request that stays open for this long, and for two round trips, is assumed to have joined the queue.
TURN = 0.25


class Waiter:
    """Sends the queued requests of one acquire."""

    def __init__(self, stop: Stop, turns: Slots, is_seated: bool) -> None:
        self.is_seated, self.is_first = is_seated, False
        self._stop, self._turns = stop, turns
        self._request: Request | None = None  # This request is open on a seat.
        self._renewed_at = -math.inf
        self._interruptions = stop.interruptions

    def place(self, is_seated: bool, is_first: bool) -> None:
        if (is_seated, is_first) == (self.is_seated, self.is_first):
            return
        self.is_seated, self.is_first = is_seated, is_first
        if self._request and not is_seated:
            self._request.is_brief = True
            self._interruptions += 1
            self._stop.interrupt()
        self._stop.wake()

    async def send(self, members: Members, request_of: Callable[[], Request], end: float,
                   round_trip: float) -> Answer:
        """Works like Members.attempt(), but may first wait until the monotonic time `end` for its turn."""
        def limit(most: float) -> float:
            return max(min(most, end - time.monotonic()), 0.01)

        def due() -> float:
            return min(self._renewed_at + (0 if self.is_first else members.longest_wait()), end)

        while not (self.is_seated or self._is_interrupted()) and time.monotonic() < due():
            await self._stop.pause(due() - time.monotonic())
        is_expected, self._interruptions = self._is_interrupted(), self._stop.interruptions
        request, self._renewed_at = request_of(), -math.inf
        if self.is_seated:
            self._request = request
            try:
                return await members.attempt(request, limit(members.longest_wait()), self._stop)
            finally:
                self._request = None
        if is_expected:
            with await members.slots.get().take(self._stop, end):
                return await members.attempt(request, limit(ATTEMPT), self._stop)
        with await self._turns.take(self._stop, end):
            request.is_brief, turn, began = True, max(TURN, 2 * round_trip), time.monotonic()
            try:
                return await members.attempt(request, limit(turn), self._stop)
            except Unavailable as failure:
                if request.attempts and not failure.status and time.monotonic() - began >= turn:
                    self._renewed_at = began
                raise

    def _is_interrupted(self) -> bool:
        """A keep-alive interrupts the acquire when it finds the lock granted or the session gone."""
        return self._stop.interruptions > self._interruptions


class Waiters:
    """Assigns the seats of one client. It is used only on the background Loop."""

    def __init__(self) -> None:
        self._seats, self._turns = share_of_files(8), Slots(share_of_files(16))
        self._queues: dict[str, deque[Waiter]] = {}
        self._seated: set[Waiter] = set()

    @contextlib.contextmanager
    def joined(self, name: str, stop: Stop) -> Iterator[Waiter]:
        """Yields a waiter at the end of the lock's queue. A blocking call always has a seat."""
        waiter = Waiter(stop, self._turns, not is_on_loop())
        if waiter.is_seated:
            yield waiter
            return
        queue = self._queues.setdefault(name, deque())
        queue.append(waiter)
        self._assign(queue)
        try:
            yield waiter
        finally:
            queue.remove(waiter)
            self._seated.discard(waiter)
            if not queue:
                del self._queues[name]
            self._assign(queue)

    def has_many_free_seats(self) -> bool:
        """A waiter's first request uses a slot of the short requests, and may take at most half of them."""
        return not is_on_loop() or len(self._seated) < self._seats // 4

    def record_grant(self, name: str, waiter: Waiter) -> None:
        """A grant to a waiter without a seat shows that the cluster has another order, which happens when
        requests are lost. The waiters that followed it are then the likeliest to be next."""
        if not waiter.is_seated:
            self._queues[name].rotate(-self._queues[name].index(waiter))

    def _assign(self, changed: deque[Waiter]) -> None:
        """Seats the first waiter of each queue, then the second of each, and so on."""
        ranks = itertools.zip_longest(*itertools.islice(self._queues.values(), self._seats))
        seated = set(itertools.islice(filter(None, itertools.chain.from_iterable(ranks)), self._seats))
        for waiter in seated ^ self._seated:
            waiter.place(waiter in seated, waiter.is_first)
        self._seated = seated
        if changed:
            changed[0].place(changed[0].is_seated, True)
