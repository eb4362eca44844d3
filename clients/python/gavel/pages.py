"""Reads the keys with a prefix, in pages."""
import contextlib
import re
from collections.abc import Awaitable, Callable
from urllib.parse import quote, unquote

from .arguments import Point, point_text
from .config import Entry, entry_of
from .connection import Answer
from .request import Request

_NEXT_CURSOR = re.compile(r'[?&]cursor=([^&>\s]+)>; rel="next"')
_MINIMAL = {'Prefer': 'return=minimal'}  # The member then omits the fields that an Entry lacks.


class _Page:
    def __init__(self, answer: Answer) -> None:
        self._answer = answer
        self._decoded: tuple[int, list[Entry], str | None] | None = None

    def decoded(self) -> tuple[int, list[Entry], str | None]:
        """Returns the revision, the entries and the next cursor."""
        if not self._decoded:
            page = self._answer.json()
            self._decoded = page['revision'], list(map(entry_of, page['items'])), page.get('next_cursor')
        return self._decoded

    def decode_early(self) -> None:
        # The error is raised again when the page is used, where it cannot be blamed on the next request.
        with contextlib.suppress(ValueError, LookupError, TypeError):
            self.decoded()

    def next_cursor(self) -> str | None:
        """A proxy may have removed the header."""
        link = _NEXT_CURSOR.search(self._answer.headers.get('link', ''))
        return unquote(link[1]) if link else self.decoded()[2]


class Pages:
    """Reads all pages at one revision. It decodes each while the member prepares the next."""

    def __init__(self, prefix: str, send: Callable[[Request], Awaitable[Answer]],
                 at: Point | None = None) -> None:
        self.revision = 0
        self._target, self._send = f'/v1/config?prefix={quote(prefix)}&values=base64&limit=1000', send
        # Later pages have the revision in their cursor. An age or a tag could mean another one by then.
        point = '' if at is None else f'&revision={quote(point_text(at))}'
        self._request: Request | None = Request('GET', self._target + point, headers=dict(_MINIMAL))
        self._page: _Page | None = None  # This has been received, but not returned.

    async def next(self) -> list[Entry] | None:
        """Returns None after the last page. It may be called again after an error."""
        if not self._page:
            self._page = await self._fetch()
        if not (page := self._page):
            return None
        self._page = await self._fetch()
        self.revision, entries, _ = page.decoded()
        return entries

    async def _fetch(self) -> _Page | None:
        if not (request := self._request):
            return None
        page = _Page(await self._send(request))
        cursor = page.next_cursor()
        # Only the member that served this page keeps the list's revision readable.
        self._request = Request('GET', f'{self._target}&cursor={quote(cursor)}', headers=dict(_MINIMAL),
                                member=request.member, meanwhile=page.decode_early) if cursor else None
        return page
