"""Models single keys: puts, deletes, reads, lists, past revisions, long polls and ephemeral keys."""
import random
from dataclasses import dataclass
from urllib.parse import quote

from e2e.models.client import Answer, Client, Request, Waiter, expect, path, same
from e2e.models.model import HEADER, LINEARIZABLE, Event, EventGroup, Model
from e2e.models.store import Change, Store, check_item
from e2e.models.values import (BYTES, JSON, NOT_JSON, VALUE_MAX, Value, bad_names, draw_value, exact, member,
                               names_below, render, shown)

AS_PUT = 'The value comes back as it was put, byte for byte, with its `Content-Type`'
CONDITION = 'A condition that does not hold: 412 `precondition-failed` with the present `revision`'
GUARD = 'A write with `Gavel-Lock: NAME;token=N` is done only while that token is live.'
PAST = 'reads a key or a list as it was when revision N had been executed'
PAGES = 'of keys all pages are, that of the first one, which the cursor carries'
TREE = 'deletes `app`, if there is such a key, and all keys that begin with `app/`, at one revision'
EPHEMERAL = 'A key that is put with `?session=` is deleted when that session ends'
PERMANENT = 'replaces a permanent key only with a condition such as `If-Match`'
POLL = 'waits until the key differs (200, or 404 when it is gone)'
TIME_UP = 'or time is up (304)'
AHEAD = '`?min_revision=N` waits until this member has executed N'
FAR = 1000000
WRITES = 'Any member answers any request.'
NEW = '201 for a new key, 200 for an old one.'
NAMES = '1 to 2048 bytes of UTF-8 in segments separated by `/`, none of them empty, `.` or `..`'
IS_JSON = 'under a JSON type (`application/json`, `…+json`) it must be JSON'
ONCE = 'A write whose outcome is not known says so; a compare-and-set compares with the present value'


@dataclass(frozen=True)
class Done:
    """Records a write with an Idempotency-Key, and its response."""

    request: Request
    answer: Answer


class Keys(Model):
    def __init__(self, client: Client, seed: int, root: str) -> None:
        super().__init__(client, seed, root)
        self.names = names_below(self.root)
        self.store = Store()
        self.done: list[Done] = []
        self.sessions: list[str] = []
        self.ended = 's1'
        self.token = self.last_token = 0
        self.lock = f'{self.root}guard é;'
        self.keeper = self.open_session()
        self.first = self.newest
        self.operations = {
            'put': (30, self.put), 'delete': (8, self.delete), 'tree': (4, self.delete_tree),
            'get': (12, self.get), 'list': (8, self.list_keys), 'guard': (3, self.guard),
            'poll': (3, self.poll), 'gone': (1, self.poll_until_gone), 'refused': (4, self.refused),
            'lost': (2, self.lose), 'ahead': (1, self.read_ahead)}

    def finish(self) -> None:
        self.read_list(self.root, self.newest, {}, keys_only=False)
        self.overwrite(self.names[0], b'the end')

    def watched(self) -> str:
        return f'prefix={quote(self.root, safe="")}'

    def some_names(self, chance: random.Random) -> list[str] | None:
        return [self.names[0], *chance.sample(self.names[1:], 2)] if chance.random() < 0.5 else None

    def expected_events(self) -> list[EventGroup]:
        by_revision: dict[int, list[Event]] = {}
        for key, changes in self.store.past.items():
            for change in changes:
                by_revision.setdefault(change.revision, []).append(event_of(key, change))
        return [(revision, by_revision[revision]) for revision in sorted(by_revision)]

    # All writes share these helpers.

    def write(self, method: str, target: str, headers: dict[str, str],
              body: bytes | None = None) -> Answer:
        request = Request(method, target, headers, body)
        if self.chance.random() < 0.6:
            request = request.under(self.client.fresh_key())
        answer = self.checked(self.client.send(request))
        if 'Idempotency-Key' in request.headers:
            self.done = [*self.done[-30:], Done(request, answer)]
        return answer

    def about(self) -> tuple[dict[str, str], tuple[str, str]]:
        """Draws the author and the reason of a change."""
        if self.chance.random() < 0.6:
            return {}, ('', '')
        author, reason = self.chance.choice([('ann', 'é 😀'), ('', 'r' * 256), ('é' * 128, '')])
        said = {'Gavel-Author': author, 'Gavel-Reason': reason}
        return {name: text for name, text in said.items() if text}, (author, reason)

    def guarded(self) -> tuple[dict[str, str], bool]:
        """Draws a fencing header or none, and returns it with whether the write must succeed."""
        if self.chance.random() < 0.8:
            return {}, True
        token = self.chance.choice([self.token, self.last_token, self.newest])
        text = f'{quote(self.lock)};token={token}'
        session = self.chance.choice(['', self.keeper, self.ended])
        live = token == self.token != 0 and session != self.ended
        return {'Gavel-Lock': text + (f';session={session}' if session else '')}, live

    def conditions(self, key: str) -> tuple[dict[str, str], bool]:
        now = self.store.now(key)
        kind = self.chance.randrange(14)
        revision = now.revision if now else 0
        other = self.chance.choice([change.revision for change in self.store.past.get(key, [])] + [3])
        table: list[tuple[dict[str, str], bool]] = [
            ({'If-Match': f'"{revision}"'}, now is not None),
            ({'If-Match': f'"{other}"'}, now is not None and other == revision),
            ({'If-Match': f'"x", "{other}" , "{revision}"'}, now is not None),
            ({'If-Match': f'W/"{revision}"'}, False),
            ({'If-Match': '*'}, now is not None),
            ({'If-None-Match': '*'}, now is None),
            ({'If-None-Match': f'W/"{revision}"'}, now is None)]
        return table[kind] if kind < len(table) else ({}, True)

    # These operations write.

    def put(self) -> None:
        key, value = self.chance.choice(self.names), draw_value(self.chance)
        self.put_value(key, value)

    def put_value(self, key: str, value: Value) -> None:
        conditions, holds = self.conditions(key)
        guard, live = self.guarded()
        about, by = self.about()
        headers = about | guard | conditions
        if value.content_type != BYTES or self.store.now(key) or self.chance.random() < 0.5:
            headers['Content-Type'] = value.content_type
        session = self.chance.choice(['', '', *self.sessions])
        if not headers and self.chance.random() < 0.1:
            session = self.ended
        query = f'?session={session}' if session else ''
        answer = self.write('PUT', f'/v1/config/{path(key)}{query}', headers, value.data)
        now = self.store.now(key)
        if not live:
            return self.refusal(answer, 409, 'stale-token', GUARD, token=self.token)
        if not holds:
            return self.refusal(answer, 412, 'precondition-failed', CONDITION,
                                revision=now.revision if now else 0)
        if session == self.ended:
            return self.refusal(answer, 404, 'session-not-found', EPHEMERAL)
        if session and now and not now.session and not conditions:
            return self.refusal(answer, 409, 'key-not-ephemeral', PERMANENT)
        revision = self.changed(answer, NEW, (200 if now else 201,))
        change = self.store.put(key, revision, value, by, session)
        self.store.newest = revision
        same({'key': key, 'revision': revision, 'version': change.version},
             answer.json, NEW)

    def put_plainly(self, key: str, data: bytes) -> int:
        """Puts a value without a condition, and returns the version in the response."""
        answer = self.write('PUT', f'/v1/config/{path(key)}', {'Content-Type': BYTES}, data)
        revision = self.changed(answer, NEW, (200, 201))
        self.store.newest = revision
        return int(answer.json['version'])

    def overwrite(self, key: str, data: bytes) -> None:
        version = self.put_plainly(key, data)
        same(self.store.put(key, self.newest, Value(data, BYTES)).version, version, NEW)

    def lose(self) -> None:
        """Loses the response of a compare-and-set. The next put shows that it was executed at most once."""
        key = self.chance.choice(self.names)
        now = self.store.now(key)
        if now is None:
            return
        self.client.lose(Request('PUT', f'/v1/config/{path(key)}',
                                 {'If-Match': f'"{now.revision}"', 'Content-Type': BYTES}, b'perhaps'))
        version = self.put_plainly(key, b'surely')
        if version == now.version + 2:
            answer = self.send('GET', f'/v1/history?key={quote(key, safe="")}&limit=2')
            same(2, len(answer.json['changes']), ONCE)
            revision = int(answer.json['changes'][1]['revision'])
            expect(now.revision < revision < self.newest, 'a revision between', revision, ONCE)
            self.store.put(key, revision, Value(b'perhaps', BYTES))
        change = self.store.put(key, self.newest, Value(b'surely', BYTES))
        same(change.version, version, ONCE)

    def delete(self) -> None:
        key = self.chance.choice(self.names)
        conditions, holds = self.conditions(key)
        guard, live = self.guarded()
        about, by = self.about()
        answer = self.write('DELETE', f'/v1/config/{path(key)}', conditions | guard | about)
        now = self.store.now(key)
        if not live:
            return self.refusal(answer, 409, 'stale-token', GUARD, token=self.token)
        if now is None and (holds or answer.code == 'key-not-found'):
            # RFC 9110 ignores conditions if there is nothing to delete.
            return self.refusal(answer, 404, 'key-not-found', 'no such key')
        if not holds:
            return self.refusal(answer, 412, 'precondition-failed', CONDITION,
                                revision=now.revision if now else 0)
        revision = self.changed(answer, WRITES)
        same({'key': key, 'revision': revision}, answer.json, AS_PUT)
        self.store.delete(key, revision, by)
        self.store.newest = revision

    def delete_tree(self) -> None:
        key = self.chance.choice([*self.names, self.root[:-1]])
        guard, live = self.guarded()
        about, by = self.about()
        target = f'/v1/config/{path(key)}?recursive=true'
        gone = self.store.tree(key)
        if self.chance.random() < 0.5:
            gone = [name for name in gone if name != key]
            key, target = key + '/', target.replace('?', '/?')
        answer = self.write('DELETE', target, guard | about)
        if not live:
            return self.refusal(answer, 409, 'stale-token', GUARD, token=self.token)
        if not gone:
            return self.refusal(answer, 404, 'key-not-found', '404 when there is nothing')
        revision = self.changed(answer, WRITES)
        same({'key': key, 'revision': revision, 'deleted': len(gone)}, answer.json, TREE)
        for name in gone:
            self.store.delete(name, revision, by)
        self.store.newest = revision

    def refused(self) -> None:
        """Invalid names and values change nothing."""
        if self.chance.random() < 0.5:
            name = self.chance.choice(bad_names(self.root))
            answer = self.write(self.chance.choice(['PUT', 'DELETE', 'GET']),
                                f'/v1/config/{path(name)}', {})
            return self.refusal(answer, 400, 'bad-name', NAMES)
        target = f'/v1/config/{path(self.chance.choice(self.names))}'
        if self.chance.random() < 0.1:
            answer = self.write('PUT', target, {}, b'x' * (VALUE_MAX + 1))
            return self.refusal(answer, 413, 'body-too-large', 'At most 1 MiB')
        answer = self.write('PUT', target, {'Content-Type': JSON}, self.chance.choice(NOT_JSON))
        self.refusal(answer, 400, 'value-not-json', IS_JSON)

    # These operations read.

    def get(self) -> None:
        key = self.chance.choice(self.names)
        past = self.chance.random() < 0.4
        if past:
            revision = self.chance.randint(self.first, self.newest)
            query = f'revision={revision}'
        else:
            query = self.chance.choice(['', f'min_revision={self.newest}', 'consistency=stale',
                                        f'consistency=stale&min_revision={self.newest}'])
        view = self.chance.random() < 0.3
        target = f'/v1/config/{path(key)}?{query}' + ('&meta=true' if view else '')
        answer = self.send(self.chance.choice(['GET', 'GET', 'HEAD'][:3 - view]), target)
        if not past:
            revision = answer.revision
            if query != 'consistency=stale':
                expect(revision >= self.newest, f'{self.newest} or more', revision, LINEARIZABLE)
        sentence = PAST if past else HEADER
        change = self.store.at(key, revision)
        if change is None:
            same(404, answer.status, sentence)
            return
        same(200, answer.status, sentence)
        assert change.value is not None
        if view:
            return check_item(key, change, answer.json, exact(answer.body))
        self.check_value(change, answer, sentence)

    def check_value(self, change: Change, answer: Answer, sentence: str) -> None:
        assert change.value is not None
        wanted = {'etag': f'"{change.revision}"', 'gavel-create-revision': str(change.created),
                  'gavel-version': str(change.version), 'gavel-session': change.session,
                  'content-type': change.value.content_type, 'gavel-author': change.author,
                  'gavel-reason': change.reason, 'content-length': str(len(change.value.data))}
        same(wanted, {name: answer.headers.get(name, '') for name in wanted}, sentence)
        if answer.body:
            expect(answer.body == change.value.data, change.value.data[:200], answer.body[:200], AS_PUT)

    def list_keys(self) -> None:
        prefix = self.chance.choice([self.root, self.root + 'a', self.root + 'a/', *self.names])
        query: dict[str, object] = {}
        if self.chance.random() < 0.5:
            query['revision'] = self.chance.randint(self.first, self.newest)
        elif self.chance.random() < 0.3:
            query['consistency'] = 'stale'
        if self.chance.random() < 0.7:
            query['limit'] = self.chance.choice([1, 2, 3, 5])
        self.read_list(prefix, self.newest, query, keys_only=self.chance.random() < 0.3)

    def read_list(self, prefix: str, newest: int, query: dict[str, object],
                  keys_only: bool) -> None:
        """Reads a list page by page, and sometimes writes between two pages."""
        target = f'/v1/config?prefix={quote(prefix, safe="")}'
        target += '&keys_only=true' if keys_only else ''
        target += ''.join(f'&{name}={value}' for name, value in query.items())
        answer = self.send('GET', target)
        revision = int(answer.json['revision'])
        if 'revision' in query:
            same(query['revision'], revision, PAST)
        elif 'consistency' not in query:
            expect(revision >= newest, f'{newest} or more', revision, LINEARIZABLE)
        expect(revision <= answer.revision, f'at most {answer.revision}', revision, HEADER)
        left = self.store.listed(prefix, revision)
        while True:
            same(200, answer.status, PAGES)
            same(revision, answer.json['revision'], PAGES)
            items, raws = answer.json['items'], member(exact(answer.body), 'items')
            names = [key for key, _ in left[:len(items)]]
            same(names, [item['key'] for item in items], 'One page, in order of the keys.')
            for (key, change), item, raw in zip(left, items, raws):
                check_item(key, change, item, raw, keys_only)
            left = left[len(items):]
            cursor = answer.json.get('next_cursor')
            if cursor is None:
                break
            if self.chance.random() < 0.3:
                self.put()
            answer = self.send('GET', f'{target}&cursor={quote(cursor, safe="")}')
        same([], [key for key, _ in left], 'more is told by `next_cursor`')

    def poll(self) -> None:
        """Runs a long poll concurrently with the change that it waits for."""
        there = [key for key in self.names if self.store.now(key)]
        if not there:
            return
        key = self.chance.choice(there)
        now = self.store.now(key)
        assert now is not None
        target = f'/v1/config/{path(key)}?wait='
        condition = {'If-None-Match': f'"{now.revision}"'}
        same(304, self.send('GET', target + '1ms', condition).status, TIME_UP)
        waiter = Waiter(self.client, Request('GET', target + '30s', condition, None, 30))
        while self.store.now(key) == now:
            if self.chance.random() < 0.5:
                self.delete()
            else:
                self.put_value(key, draw_value(self.chance))
        changed = self.store.now(key)
        answer = self.checked(waiter.answer(POLL))
        same(200 if changed else 404, answer.status, POLL)
        if changed:
            self.check_value(changed, answer, POLL)

    def poll_until_gone(self) -> None:
        """A new value does not end a wait for the deletion of a key."""
        key = self.names[0]
        self.overwrite(key, b'1')
        request = Request('GET', f'/v1/config/{path(key)}?wait=30s', {'If-None-Match': '*'}, None, 30)
        waiter = Waiter(self.client, request)
        self.overwrite(key, b'2')
        answer = self.write('DELETE', f'/v1/config/{path(key)}', {})
        revision = self.changed(answer, WRITES)
        self.store.delete(key, revision)
        self.store.newest = revision
        same(404, waiter.answer(POLL).status, POLL)

    def read_ahead(self) -> None:
        """A read at a future revision is rejected, but a read with that `min_revision` waits for it."""
        key = self.names[0]
        target = f'/v1/config/{path(key)}'
        self.refusal(self.send('GET', f'{target}?revision={self.newest + FAR}'), 409, 'future-revision', PAST)
        before = self.store.now(key)
        asked = self.newest + 1  # Another client may reach this revision first.
        how = self.chance.choice(['', '&consistency=stale'])
        waiter = Waiter(self.client, Request('GET', f'{target}?min_revision={asked}{how}'))
        self.overwrite(key, b'ahead')
        answer = waiter.answer(AHEAD)
        expect(answer.revision >= asked, f'{asked} or more', answer.revision, AHEAD)
        tags = [f'"{change.revision}"' if change else '' for change in (before, self.store.now(key))]
        expect(answer.headers.get('etag', '') in tags, ' or '.join(tags), answer, AHEAD)

    # These manage the session and the lock that fence the writes.

    def open_session(self, ttl: str = '1h') -> str:
        answer = self.write('POST', '/v1/sessions', {}, render({'ttl': ttl}).encode())
        same(201, answer.status, 'Make a session.')
        session = str(answer.json['id'])
        self.grown(answer, int(session[1:]))
        return session

    def guard(self) -> None:
        """Acquires or releases the lock that fences the writes."""
        target = f'/v1/locks/{path(self.lock)}'
        if self.token:
            answer = self.send('DELETE', f'{target}?session={self.keeper}')
            self.changed(answer, WRITES)
            self.last_token, self.token = self.token, 0
            return
        answer = self.send('PUT', target, {}, render({'session': self.keeper}).encode())
        same(201, answer.status, '201 when granted')
        self.token = self.grown(answer, int(answer.json['token']))


def event_of(key: str, change: Change) -> Event:
    """Returns the event with which a watch reports the change."""
    note = {field: text for field, text in (('author', change.author), ('reason', change.reason)) if text}
    if change.value is None:
        return {'event': 'delete', 'revision': change.revision, 'key': key, **note}
    event = {'event': 'put', 'revision': change.revision, 'key': key, **shown(change.value),
             'content_type': change.value.content_type, 'version': change.version, **note}
    return event | ({'session': change.session} if change.session else {})
