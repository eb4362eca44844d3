"""Follows the changes of a prefix or of one key."""
import math
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from .arguments import Point, point_text
from .clock import duration
from .config import Change, Entry, Reset, Revision, change_of
from .connection import Answer
from .context import Context
from .errors import Cancelled, GavelError
from .feed import Feed
from .keys import entry_from, key_target
from .members import PATIENCE
from .pages import Pages
from .polling import OnContact, Poller, Reply
from .request import Request
from .scheduling import Stop
from .subscription import Filter, Progress, Subscription

POLL = 1.5


@dataclass
class Batch:
    """Holds a whole snapshot, which has a `reset` and `pages`, or the next revisions."""
    revisions: list[Revision]
    progress: Progress
    reset: Reset | None = None
    pages: list[list[Entry]] = field(default_factory=list)


class Watch:
    """Follows a prefix. One coroutine uses it at a time.

    It loads its snapshot and catches up with requests of its own. Then the client's feed serves it."""

    _IS_KEY = False
    _joined: tuple[Feed, Subscription] | None = None

    def __init__(self, context: Context, name: str, stop: Stop, *, since: Point | None = None,
                 on_contact: OnContact | None = None, patience: float = PATIENCE,
                 is_for_cache: bool = False, logs_outages: bool = True) -> None:
        """`patience` limits the first request, so that a wrong address does not look like an idle watch.

        A cache needs the rights for its whole prefix."""
        self.poller = Poller(context, name, stop, on_contact, logs_outages)
        self._context, self._name, self._stop, self._is_for_cache = context, name, stop, is_for_cache
        self._position, self._reason = None if since is None else point_text(since), 'start'
        self._patience = patience
        self._is_current = self._may_join = False

    def __del__(self) -> None:
        self.close()

    def close(self) -> None:
        """Leaves the feed. A later call of next() continues with a poll."""
        if joined := self._joined:
            joined[0].leave(joined[1])

    def applied(self) -> Progress:
        """Returns how far the batches before the running call of next() are known to reach, because the feed
        has had no change since. Any thread may call it."""
        return joined[1].applied() if (joined := self._joined) else Progress(0, None)

    def is_vouched_for(self) -> bool:
        return self._joined is not None and self._joined[0].vouches_for(self._joined[1])

    def is_fed(self) -> bool:
        return self._joined is not None and not self._joined[1].has_ended

    async def steps(self) -> list[Reset | Revision]:
        """Waits for a snapshot or for changes."""
        while True:
            batch = await self.next()
            if batch.reset:
                number = batch.progress.revision
                return [batch.reset, *(Revision(number, self._changes_of(page),
                                                self._position if page is batch.pages[-1] else None)
                                       for page in batch.pages)]
            if batch.revisions:
                return [*batch.revisions]

    async def next(self) -> Batch:
        """Returns after one poll, snapshot or delivery. It may be called again after an error."""
        self._stop.check()
        if self._may_join and self._position:
            # Only now has the caller applied the poll, whose position the subscription reports as reached.
            self._may_join, feed = False, self._context.feed.get()
            if subscription := feed.join(Filter(self._name, self._IS_KEY), self._position, self._stop):
                self._joined = feed, subscription
        if self._joined and self._is_current:
            return await self._receive(*self._joined)
        self._joined = None
        pause = 0.0
        while True:
            try:
                return await (self._changes(self._position) if self._position else self._snapshot())
            except GavelError as error:
                self._is_current = False
                if error.status != 410:
                    raise
                self._position, self._reason = None, error.code
            await self._stop.pause(pause)
            pause = min(2 * pause + 0.05, 1)

    async def _receive(self, feed: Feed, subscription: Subscription) -> Batch:
        subscription.acknowledge()
        while True:
            revisions, progress, contacts, is_last = subscription.take()
            self._position = f'{progress.revision}.{subscription.history}'
            self._is_current = not (is_last or feed.is_inherited())
            for failure in contacts:
                self.poller.report(failure)
            if revisions or not self._is_current:
                return Batch(revisions, progress)
            try:
                await self._stop.pause()
            except Cancelled:
                self.close()
                raise

    async def _changes(self, position: str) -> Batch:
        wait = POLL if self._is_current else 0
        reply = await self._poll(f'&since={quote(position)}', wait)
        page = reply.answer.json()
        revision, _, history = page['position'].partition('.')
        batch = Batch(_revisions(page['events'], history),
                      Progress(int(revision), None if page.get('more') else reply.sent))
        self._position, self._is_current = page['position'], not page.get('more')
        self._may_join = self._is_current and 'gavel-partial' not in reply.answer.headers
        return batch

    async def _snapshot(self) -> Batch:
        """Reads all pages before it returns any, so that a slow consumer cannot outlast the revision."""
        reply = await self._poll('', 0)
        history = reply.answer.json()['position'].partition('.')[2]
        revision, pages = await self._read()
        self._position = f'{revision}.{history}'
        return Batch([], Progress(revision, reply.sent), Reset(self._reason), pages)

    async def _read(self) -> tuple[int, list[list[Entry]]]:
        async def send(request: Request) -> Answer:
            return self._checked(await self.poller.send(lambda _: request)).answer

        reader, pages = Pages(self._name, send), []
        while (page := await reader.next()) is not None:
            pages.append(page)
        return reader.revision, pages

    def _changes_of(self, page: list[Entry]) -> list[Change]:
        return [Change(each.key, each) for each in page]

    async def _poll(self, since: str, wait: float) -> Reply:
        parameter = 'key' if self._IS_KEY else 'prefix'
        target = f'/v1/watch?{parameter}={quote(self._name)}&values=base64{since}&consistency=linearizable'
        reply = await self.poller.send(lambda wait: Request('GET', f'{target}&wait={duration(wait)}'),
                                       wait, self._patience)
        self._patience = math.inf
        return self._checked(reply)

    def _checked(self, reply: Reply) -> Reply:
        if self._is_for_cache and 'gavel-partial' in reply.answer.headers:
            raise GavelError('partial-rights', f'the caller may read only a part of {self._name!r}: '
                             'grant read on all of it, or use a longer prefix')
        return reply


class KeyWatch(Watch):
    """Follows one key, and needs rights only for it."""

    _IS_KEY = True

    async def _read(self) -> tuple[int, list[list[Entry]]]:
        request = Request('GET', key_target(self._name))
        try:
            entry = entry_from(self._name, (await self.poller.send(lambda _: request)).answer)
        except GavelError as error:
            if error.code != 'key-not-found':
                raise
            entry = None
        return request.revision, [[entry] if entry else []]

    def _changes_of(self, page: list[Entry]) -> list[Change]:
        return [Change(self._name, page[0] if page else None)]


def _revisions(events: list[dict[str, Any]], history: str) -> list[Revision]:
    changes: dict[int, list[Change]] = {}
    for event in events:
        changes.setdefault(event['revision'], []).append(change_of(event['event'], event))
    return [Revision(number, of_one, f'{number}.{history}') for number, of_one in changes.items()]
