"""Hands the revisions of the shared feed to one watch, and finds the watches of a key."""
from collections import Counter, deque
from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from .clock import Stamp
from .config import Revision
from .errors import GavelError
from .scheduling import Stop

# A subscriber with more unconsumed changes than this returns to its own polls.
BACKLOG_BYTES = 4 << 20


class Filter(NamedTuple):
    name: str
    is_key: bool  # Otherwise the name is a prefix.


class Progress(NamedTuple):
    revision: int  # Every change up to this revision is included.
    covers: Stamp | None  # So is every write that was completed before this moment.


@dataclass(eq=False)
class Source:
    """Shares the progress of a stream with all its subscribers, so that a bookmark touches none of them."""
    progress: Progress


class Delivery(NamedTuple):
    revisions: list[Revision]
    progress: Progress
    contacts: list[GavelError | None]  # Each failure is a loss of contact, and None is its return.
    is_last: bool


class Subscription:
    """Connects the feed with one consumer, which may be on another thread.

    There is no mutex, which a fork could leave locked. Each field has one writer. The feed queues a revision
    before it advances the progress, and the others read in the opposite order."""

    def __init__(self, filter: Filter, history: str, progress: Progress, stop: Stop) -> None:
        self.filter, self.history, self._stop = filter, history, stop
        self.has_ended = False
        self.source = Source(progress)
        self._floor = progress  # This was reached before the current source.
        self._before_backlog = progress
        self._revisions = deque[tuple[Revision, int]]()
        self._contacts = deque[GavelError | None](maxlen=2)  # Only the latest outage matters.
        self._queued_bytes = self._taken_bytes = self._applied_bytes = 0  # These only grow.

    def reached(self) -> Progress:
        """Returns how far the feed has delivered."""
        shared, floor = self.source.progress, self._floor
        return Progress(max(shared.revision, floor.revision), shared.covers or floor.covers)

    def applied(self) -> Progress:
        """Returns a progress whose changes the consumer has all applied. Any thread may call it."""
        reached = self.reached()
        return self._before_backlog if self.has_backlog() else reached

    def has_backlog(self) -> bool:
        return self._queued_bytes != self._applied_bytes

    def attach(self, source: Source) -> None:
        self._floor = self.reached()
        self.source = source

    def deliver(self, revision: Revision, size: int) -> bool:
        """Returns False if the backlog is full."""
        if revision.number <= self._floor.revision:
            return True
        if self._queued_bytes - self._taken_bytes > BACKLOG_BYTES:
            return False
        if not self.has_backlog():
            self._before_backlog = self.reached()
        self._queued_bytes += size
        self._revisions.append((revision, self._queued_bytes))
        self._stop.wake()
        return True

    def report_contact(self, failure: GavelError | None) -> None:
        self._contacts.append(failure)
        self._stop.wake()

    def end(self) -> None:
        self.attach(Source(self.reached()))
        self.has_ended = True
        self._stop.wake()

    def acknowledge(self) -> None:
        """Records that the consumer has applied all that it has taken."""
        self._applied_bytes = self._taken_bytes

    def take(self) -> Delivery:
        is_last, progress = self.has_ended, self.reached()
        revisions, contacts = [], []
        while self._revisions:
            revision, self._taken_bytes = self._revisions.popleft()
            revisions.append(revision)
        while self._contacts:
            contacts.append(self._contacts.popleft())
        if revisions and revisions[-1].number > progress.revision:
            progress = Progress(revisions[-1].number, progress.covers)
        return Delivery(revisions, progress, contacts, is_last)


class Index:
    """Holds the subscriptions of a feed. Finding those of a key takes one look-up for each prefix length."""

    def __init__(self) -> None:
        self.by_filter: dict[tuple[str, bool], set[Subscription]] = {}
        self._lengths = Counter[int]()

    def all(self) -> list[Subscription]:
        return [each for group in self.by_filter.values() for each in group]

    def add(self, subscription: Subscription) -> None:
        self.by_filter.setdefault(subscription.filter, set()).add(subscription)
        if not subscription.filter.is_key:
            self._lengths[len(subscription.filter.name)] += 1

    def discard(self, subscription: Subscription) -> None:
        if subscription not in (group := self.by_filter.get(subscription.filter, set())):
            return
        group.remove(subscription)
        if not group:
            del self.by_filter[subscription.filter]
        if not subscription.filter.is_key:
            self._lengths[length := len(subscription.filter.name)] -= 1
            if not self._lengths[length]:
                del self._lengths[length]

    def matching(self, key: str) -> Iterator[Subscription]:
        yield from self.by_filter.get((key, True), ())
        for length in self._lengths:
            if length <= len(key):
                yield from self.by_filter.get((key[:length], False), ())
