"""Follows the changes of a prefix or of one key."""
import math
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from .clock import Stamp, duration
from .config import Change, Reset, Revision, entry_of
from .context import Context
from .errors import GavelError
from .keys import entry_from, key_target, page_request
from .members import PATIENCE
from .polling import OnContact, Poller, Reply
from .request import Request
from .scheduling import Stop

POLL = 1.5


@dataclass
class Batch:
    """Holds a whole snapshot, which has a `reset`, or the result of one poll."""
    reset: Reset | None
    revisions: list[Revision]
    revision: int  # The watch has reached this revision.
    covers: Stamp | None  # It has seen every write that was completed before this moment.


class Watch:
    """Follows a prefix. One coroutine uses it at a time."""

    _PARAMETER = 'prefix'

    def __init__(self, context: Context, name: str, stop: Stop, *, since: str | None = None,
                 on_contact: OnContact | None = None, patience: float = PATIENCE,
                 is_for_cache: bool = False, logs_outages: bool = True) -> None:
        """`patience` limits the first request, so that a wrong address does not look like an idle watch.

        A cache needs the rights for its whole prefix."""
        self.poller = Poller(context, name, stop, on_contact, logs_outages)
        self._context, self._name, self._stop, self._is_for_cache = context, name, stop, is_for_cache
        self._position, self._reason = since, 'start'
        self._patience = patience
        self._is_current = False

    async def steps(self) -> list[Reset | Revision]:
        """Waits for a snapshot or for changes."""
        while True:
            batch = await self.next()
            if batch.revisions:
                return [batch.reset, *batch.revisions] if batch.reset else [*batch.revisions]

    async def next(self) -> Batch:
        """Returns after one poll or snapshot. It may be called again after an error."""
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

    async def _changes(self, position: str) -> Batch:
        wait = POLL if self._is_current else 0
        reply = await self._poll(f'&since={quote(position)}', wait)
        page = reply.answer.json()
        self._position = page['position']
        revision, _, history = page['position'].partition('.')
        self._is_current = not page.get('more')
        return Batch(None, _revisions(page['events'], history), int(revision),
                     reply.sent if self._is_current else None)

    async def _snapshot(self) -> Batch:
        """Reads all pages before it returns any, so that a slow consumer cannot outlast the revision."""
        reply = await self._poll('', 0)
        history = reply.answer.json()['position'].partition('.')[2]
        revision, pages = await self._read()
        self._position = f'{revision}.{history}'
        revisions = [Revision(revision, page, self._position if page is pages[-1] else None)
                     for page in pages]
        return Batch(Reset(self._reason), revisions, revision, reply.sent)

    async def _read(self) -> tuple[int, list[list[Change]]]:
        pages: list[list[Change]] = []
        request = page_request(self._name, None, None)
        while True:
            page = self._checked(await self.poller.send(lambda _: request)).answer.json()
            pages.append([Change(item['key'], entry_of(item)) for item in page['items']])
            if not page.get('next_cursor'):
                return page['revision'], pages
            request = page_request(self._name, page['next_cursor'], request.member)

    async def _poll(self, since: str, wait: float) -> Reply:
        target = (f'/v1/watch?{self._PARAMETER}={quote(self._name)}&values=base64{since}'
                  '&consistency=linearizable')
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

    _PARAMETER = 'key'

    async def _read(self) -> tuple[int, list[list[Change]]]:
        request = Request('GET', key_target(self._name))
        try:
            entry = entry_from(self._name, (await self.poller.send(lambda _: request)).answer)
        except GavelError as error:
            if error.code != 'key-not-found':
                raise
            entry = None
        return request.revision, [[Change(self._name, entry)]]


def _revisions(events: list[dict[str, Any]], history: str) -> list[Revision]:
    changes: dict[int, list[Change]] = {}
    for event in events:
        entry = entry_of(event) if event['event'] == 'put' else None
        changes.setdefault(event['revision'], []).append(Change(event['key'], entry))
    return [Revision(number, of_one, f'{number}.{history}') for number, of_one in changes.items()]
