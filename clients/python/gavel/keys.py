"""Reads and writes keys. A retried write is applied at most once."""
import base64
import contextlib
import json
import math
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import quote, urlencode

from .arguments import Point, point_text, validate_flag, validate_seconds
from .clock import duration, seconds_in
from .config import Entry, KeyChange, Outcome, encoded, entry_of
from .connection import Answer
from .context import Context
from .errors import GavelError
from .hold import Hold
from .members import PATIENCE
from .request import ATTEMPT, Request
from .scheduling import Stop

Parts = Sequence[Mapping[str, Any]]
HISTORY_PAGE = 1000
SECONDS_PER_MIB = 1  # A large request gets this much more time to be sent and committed.


def key_target(key: str) -> str:
    return f'/v1/config/{quote(key)}'


def entry_from(key: str, answer: Answer) -> Entry:
    return Entry(key, answer.body, answer.headers['content-type'], int(answer.headers['etag'].strip('W/"')),
                 int(answer.headers['gavel-version']), seconds_in(answer.headers.get('gavel-ttl')))


def _ttl_text(ttl: float) -> str:
    validate_seconds('ttl', ttl)
    return duration(ttl)


def _without_value(part: Mapping[str, Any], values: list[bytes]) -> dict[str, Any]:
    """Moves the value to `values`, and leaves NaN in its place, which no valid transaction contains."""
    if 'put' in part:
        put = _without_value(part['put'], values)
        if (ttl := put.pop('ttl', None)) is not None:
            put['ttl'] = _ttl_text(ttl)
        return {**part, 'put': put}
    if 'value' not in part:
        return dict(part)
    if 'encoding' in part:
        raise ValueError('the encoding field is not supported: pass the value as bytes')
    body, content_type = encoded(part['value'])
    values.append(base64.b64encode(body))
    return {'content_type': content_type, **part, 'value': math.nan, 'encoding': 'base64'}


def _transaction_body(parts: Mapping[str, Parts]) -> bytes:
    """Values in base64 need no escapes, so they bypass the JSON encoder, which is slow for large ones."""
    values: list[bytes] = []
    document = {name: [_without_value(each, values) for each in part] for name, part in parts.items()}
    first, *rest = json.dumps(document).encode().split(b'"value": NaN')
    pieces = [first]
    for value, following in zip(values, rest, strict=True):
        pieces += b'"value":"', value, b'"', following
    return b''.join(pieces)


@dataclass(frozen=True, kw_only=True)
class WriteOptions:
    if_revision: int | None = None
    guard: Hold | None = None
    author: str | None = None
    reason: str | None = None


class Keys:
    """Makes one call. `timeout` limits all its requests together."""

    def __init__(self, context: Context, stop: Stop, timeout: float | None = None) -> None:
        validate_seconds('timeout', timeout, is_optional=True)
        self._context, self._stop = context, stop
        self._deadline = math.inf if timeout is None else time.monotonic() + timeout

    async def get(self, key: str, at: Point | None = None) -> Entry | None:
        try:
            if at is not None:
                return await self._get_at(key, at)
            return entry_from(key, await self.read(key_target(key), may_batch=True))
        except GavelError as error:
            if error.code == 'key-not-found':
                return None
            raise

    async def put(self, key: str, value: object, options: WriteOptions, session: str | None = None,
                  content_type: str | None = None, ttl: float | None = None) -> int:
        guard = options.guard
        if term := guard if guard and guard.is_election and key == guard.names[0] else None:
            session = session or term.lease.id  # Otherwise the key would outlive the leader's term.
        body, own_type = encoded(value)
        query = ({'session': session} if session else {}) | ({} if ttl is None else {'ttl': _ttl_text(ttl)})
        request = Request('PUT', key_target(key) + (f'?{urlencode(query)}' if query else ''), body,
                          {'Content-Type': content_type or own_type}, may_batch=True)
        request.headers['Keep-Type'] = 'false' if content_type else 'true'
        revision = int((await self._write(request, options))['revision'])
        if term:
            term.key_revision = revision
        return revision

    async def delete(self, key: str, options: WriteOptions, recursive: bool) -> bool:
        validate_flag('recursive', recursive)
        try:
            await self._write(Request('DELETE', key_target(key) + ('?recursive=true' if recursive else ''),
                                      may_batch=not recursive), options)
        except GavelError as error:
            if error.code == 'key-not-found':
                return False
            raise
        return True

    async def transact(self, conditions: Parts, then: Parts, otherwise: Parts,
                       options: WriteOptions) -> Outcome:
        body = _transaction_body({'if': conditions, 'then': then, 'else': otherwise})
        request = Request('POST', '/v1/transactions?values=base64', body, may_batch=True)
        request.headers['Content-Type'] = 'application/json'
        if puts := [each['put'] for each in (*then, *otherwise) if 'put' in each]:
            keeps = ('false' if 'content_type' in put else 'true' for put in puts)
            request.headers['Keep-Type'] = ','.join(keeps)
        answer = await self._write(request, options)
        got: dict[str, Entry | None] = {}
        for item in (result['get'] for result in answer['results'] if 'get' in result):
            # The response to a retry includes only values that are still current.
            if item['exists'] and 'value' not in item:
                got[item['key']] = await self._get_at(item['key'], item['revision'])
            else:
                got[item['key']] = entry_of(item) if item['exists'] else None
        return Outcome(answer['succeeded'], answer['revision'], got)

    async def history(self, key: str, limit: int | None) -> list[KeyChange]:
        changes: list[KeyChange] = []
        cursor = ''
        try:
            while (size := HISTORY_PAGE if limit is None else min(HISTORY_PAGE, limit - len(changes))) > 0:
                page = (await self.read(f'/v1/history?key={quote(key)}&limit={size}{cursor}')).json()
                for item in page['changes']:
                    changes.append(KeyChange(
                        item['revision'], item['version'], await self._past_value(key, item),
                        datetime.fromisoformat(item['time']), item['author'], item['reason'],
                        item.get('identity')))
                if not page.get('next_cursor'):
                    break
                cursor = f'&cursor={quote(page["next_cursor"])}'
        except GavelError as error:
            # The older changes can leave the history while it is being read.
            if error.code != 'key-not-found' and not (error.code == 'compacted' and changes):
                raise
        return changes

    async def read(self, target: str, may_batch: bool = False) -> Answer:
        request = Request('GET', target, deadline=self._deadline, may_batch=may_batch)
        return await self._context.members.call(request, self._patience(), stop=self._stop)

    async def _get_at(self, key: str, at: Point) -> Entry:
        return entry_from(key, await self.read(f'{key_target(key)}?revision={quote(point_text(at))}'))

    async def _past_value(self, key: str, item: Mapping[str, Any]) -> bytes | None:
        if item['kind'] == 'delete':
            return None
        if 'encoding' in item:
            return base64.b64decode(item['value'])
        if isinstance(item.get('value'), str) and 'json' not in item['content_type'].lower():
            return bytes(item['value'], 'utf-8')
        # The history embeds a JSON value, which does not preserve its bytes.
        return (await self._get_at(key, item['revision'])).value

    async def _write(self, request: Request, options: WriteOptions) -> Any:
        request.deadline = self._deadline
        if options.if_revision == 0:
            request.headers['If-None-Match'] = '*'
        elif options.if_revision is not None:
            request.headers['If-Match'] = f'"{options.if_revision}"'
        author = self._context.author if options.author is None else options.author
        for name, text in (('Gavel-Author', author), ('Gavel-Reason', options.reason)):
            if text and ('\r' in text or '\n' in text):
                raise GavelError('bad-header', f'{name} must not contain a line break')
            if text:
                request.headers[name] = text.encode().decode('latin-1')  # The header carries UTF-8.
        if guard := options.guard:
            guard.check()
            request.headers['Gavel-Lock'] = guard.guard()
            if len(guard.names) > 1:
                request.headers['If-Locks-Held'] = str(len(guard.names))
        extra = (len(request.body or b'') >> 20) * SECONDS_PER_MIB
        with guard.heeding_refusals() if guard else contextlib.nullcontext():
            return (await self._context.sequencer.write(request, self._patience(extra), ATTEMPT + extra,
                                                        self._stop)).json()

    def _patience(self, extra: float = 0) -> float:
        return PATIENCE + extra if self._deadline == math.inf else self._deadline - time.monotonic()
