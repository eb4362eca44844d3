"""Implements keys, transactions and watches."""
import base64
import contextlib
import json
import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from .context import Context
from .errors import GavelError
from .lock import Lock
from .members import ATTEMPT, LONGEST_WAIT, PATIENCE, Members, Request, Stop, with_json
from .session import Session, duration


@dataclass(frozen=True)
class Entry:
    key: str
    value: bytes  # These are the stored bytes, unchanged.
    content_type: str
    revision: int
    version: int

    @property
    def text(self) -> str:
        return self.value.decode()

    def json(self) -> Any:
        return json.loads(self.value)


@dataclass(frozen=True)
class Change:
    key: str
    entry: Entry | None  # This is None if the key was deleted.


@dataclass(frozen=True)
class Reset:
    """Discard cached keys: a snapshot follows. `reason` is `start`, `compacted` or `other-cluster`."""
    reason: str


@dataclass(frozen=True)
class Revision:
    """Holds all changes of one revision, or a page of a snapshot."""
    number: int
    changes: list[Change]
    # Pass this as `since` to resume the watch. It is None until the last page of a snapshot.
    position: str | None


@dataclass(frozen=True)
class Outcome:
    succeeded: bool  # This is True if `then` ran, and False if `otherwise` ran.
    revision: int
    got: dict[str, Entry | None]


def encoded(value: object) -> tuple[bytes, str]:
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value), 'application/octet-stream'
    if isinstance(value, str):
        return value.encode(), 'text/plain; charset=utf-8'
    return json.dumps(value, allow_nan=False, ensure_ascii=False).encode(), 'application/json'


def _entry(item: Mapping[str, Any]) -> Entry:
    return Entry(item['key'], base64.b64decode(item['value']), item['content_type'], item['revision'],
                 item['version'])


def _encoded_part(part: Mapping[str, Any]) -> dict[str, Any]:
    if 'put' in part:
        return {**part, 'put': _encoded_part(part['put'])}
    if 'value' not in part:
        return dict(part)
    if 'encoding' in part:
        raise ValueError('the encoding field is not supported: pass the value as bytes')
    body, content_type = encoded(part['value'])
    return {'content_type': content_type, **part, 'value': base64.b64encode(body).decode(),
            'encoding': 'base64'}


class Config:
    """Reads and writes keys. A retried write is applied at most once. A `guard` lock must be held."""

    _context: Context
    _members: Members
    _stop: Stop | None = None

    def get(self, key: str) -> Entry | None:
        try:
            answer = self._members.call(Request('GET', f'/v1/config/{quote(key)}'), stop=self._stop)
        except GavelError as error:
            if error.code == 'key-not-found':
                return None
            raise
        return Entry(key, answer.body, answer.headers['Content-Type'],
                     int(answer.headers['ETag'].strip('W/"')), int(answer.headers['Gavel-Version']))

    def put(self, key: str, value: object, *, if_revision: int | None = None, guard: Lock | None = None,
            session: Session | None = None, content_type: str | None = None) -> int:
        """Stores a value and returns the revision. Values other than bytes and str are encoded as JSON.

        With `if_revision`, raises Conflict unless the key is at that revision; 0 means it must not exist.
        With `session`, the key is deleted when that session expires or is closed."""
        body, own_type = encoded(value)
        target = f'/v1/config/{quote(key)}' + (f'?session={session.id}' if session else '')
        request = Request('PUT', target, body, {'Content-Type': content_type or own_type})
        return int(self._write(request, if_revision, guard)['revision'])

    def delete(self, key: str, *, if_revision: int | None = None, guard: Lock | None = None,
               recursive: bool = False) -> bool:
        """Deletes a key. Returns False if it did not exist."""
        target = f'/v1/config/{quote(key)}' + ('?recursive=true' if recursive else '')
        try:
            self._write(Request('DELETE', target), if_revision, guard)
        except GavelError as error:
            if error.code == 'key-not-found':
                return False
            raise
        return True

    def entries(self, prefix: str = '') -> Iterator[Entry]:
        """Yields all keys with the prefix, at a single revision. They are fetched in pages."""
        for page in self._pages(prefix, self._stop or Stop()):
            yield from map(_entry, page['items'])

    def transact(self, conditions: Sequence[Mapping[str, Any]], then: Sequence[Mapping[str, Any]],
                 otherwise: Sequence[Mapping[str, Any]] = (), *, guard: Lock | None = None) -> Outcome:
        """Runs a transaction. Conditions and operations are as in the HTTP API, and values as in put()."""
        parts = {'if': conditions, 'then': then, 'else': otherwise}
        document = {name: [_encoded_part(each) for each in part] for name, part in parts.items()}
        answer = self._write(with_json('POST', '/v1/transactions?values=base64', document), None, guard)
        got: dict[str, Entry | None] = {}
        for item in (result['get'] for result in answer['results'] if 'get' in result):
            # The response to a retry includes only values that are still current.
            if item['exists'] and 'value' not in item:
                target = f'/v1/config/{quote(item["key"])}?revision={item["revision"]}'
                past = self._members.call(Request('GET', target), stop=self._stop)
                item.update(value=base64.b64encode(past.body), content_type=past.headers['Content-Type'],
                            version=int(past.headers['Gavel-Version']))
            got[item['key']] = _entry(item) if item['exists'] else None
        return Outcome(answer['succeeded'], answer['revision'], got)

    def watch(self, prefix: str = '', *, since: str | None = None) -> Iterator[Reset | Revision]:
        """Yields a Reset and a snapshot, then each change exactly once, reconnecting as needed.

        To resume an earlier watch, pass the `position` of a Revision as `since`."""
        return self._watch(prefix, since, Stop())

    def _write(self, request: Request, if_revision: int | None, guard: Lock | None) -> Any:
        if if_revision == 0:
            request.headers['If-None-Match'] = '*'
        elif if_revision is not None:
            request.headers['If-Match'] = f'"{if_revision}"'
        if guard:
            guard.check()
            request.headers['Gavel-Lock'] = guard.guard()
        with guard.heeding_refusals() if guard else contextlib.nullcontext():
            return self._context.sequencer.write(request, stop=self._stop).json()

    def _pages(self, prefix: str, stop: Stop, patience: float = PATIENCE) -> Iterator[Any]:
        first = target = f'/v1/config?prefix={quote(prefix)}&values=base64&limit=500'
        while True:
            page = self._members.call(Request('GET', target), patience, stop=stop).json()
            yield page
            if not page.get('next_cursor'):
                return
            target = f'{first}&cursor={quote(page["next_cursor"])}'

    def _poll(self, prefix: str, more: str, wait: float, patience: float, stop: Stop) -> Any:
        target = f'/v1/watch?prefix={quote(prefix)}&values=base64&wait={duration(wait)}{more}'
        return self._members.call(Request('GET', target), patience, wait + ATTEMPT, stop).json()

    def _watch(self, prefix: str, position: str | None, stop: Stop) -> Iterator[Reset | Revision]:
        reason = 'start'
        # The first poll has a time limit, so that a wrong address does not look like an idle watch.
        self._poll(prefix, '', 0, PATIENCE, stop)
        while True:
            try:
                if not position:
                    history = self._poll(prefix, '', 0, math.inf, stop)['position'].partition('.')[2]
                    for number, page in enumerate(self._pages(prefix, stop, math.inf)):
                        if number == 0:
                            yield Reset(reason)
                        if not page.get('next_cursor'):
                            position = f'{page["revision"]}.{history}'
                        changes = [Change(item['key'], _entry(item)) for item in page['items']]
                        yield Revision(page['revision'], changes, position)
                page = self._poll(prefix, f'&since={position}', LONGEST_WAIT - ATTEMPT, math.inf, stop)
            except GavelError as error:
                if error.status != 410:
                    raise
                position, reason = None, error.code
                continue
            position = page['position']
            yield from _revisions(page['events'], page['position'].partition('.')[2])


def _revisions(events: list[dict[str, Any]], history: str) -> Iterator[Revision]:
    changes: dict[int, list[Change]] = {}
    for event in events:
        entry = _entry(event) if event['event'] == 'put' else None
        changes.setdefault(event['revision'], []).append(Change(event['key'], entry))
    for number, of_one in changes.items():
        yield Revision(number, of_one, f'{number}.{history}')
