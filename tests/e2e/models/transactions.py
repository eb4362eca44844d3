"""Models retries, and the commands that change several keys at once: rollbacks and transactions."""
import base64
import re
from typing import Any

from e2e.models.client import Answer, Client, Request, expect, path, same
from e2e.models.ephemeral import EphemeralKeys
from e2e.models.key_history import KeyHistory
from e2e.models.keys import GUARD, Done
from e2e.models.store import check_item
from e2e.models.values import (BYTES, JSON, TEXT, Value, Written, compact, draw_json, draw_text, exact,
                               has_duplicates, member, render)

ROLLBACK = ('Value and content type come back as a new version; keys that were deleted are put again, '
            'keys that were created since are deleted, what is as it was is not touched.')
NO_MATCH = 'It fails if it matches no key, or if an ephemeral key has taken the place of a value'
DRY_RUN = '`dry_run=true` is refused as the rollback would be'
TRANSACTION = 'if all conditions hold, what stands in `then` is done, else what stands in `else`'
IN_ORDER = 'They are done in order, and a get sees what those before it did.'
ONLY_READS = 'A transaction without puts and deletes is a linearizable read'
REPEAT = 'The first outcome is replicated and kept for 24 hours'
REUSED = 'under that key get it again, another request gets 422 `idempotency-key-reused`'
BODY_LEVELS_MAX = 32


class ManyKeys(EphemeralKeys, KeyHistory):
    def __init__(self, client: Client, seed: int, root: str) -> None:
        super().__init__(client, seed, root)
        self.operations |= {'rollback': (5, self.roll_back), 'transaction': (16, self.transaction),
                            'repeat': (8, self.repeat)}
    # These operations change several keys at once.

    def roll_back(self) -> None:
        revision = self.chance.randint(self.first, self.newest)
        one = self.chance.random() < 0.3
        prefix = self.chance.choice([*self.names, *([] if one else [self.root, self.root + 'a'])])
        guard, live = self.guarded()
        about, by = self.about()
        body = render({'key' if one else 'prefix': prefix, 'to_revision': revision}).encode()
        keys = [key for key in self.store.past if key == prefix or not one and key.startswith(prefix)]
        put, gone, skipped, hidden = [], [], [], []
        for key in sorted(keys, key=str.encode):
            then, now = self.store.at(key, revision), self.store.now(key)
            if then and then.session or now and now.session:
                (hidden if then and not then.session else skipped).append(key)
                continue
            if then and then.value != (now.value if now else None):
                put.append((key, then.value))
            elif now and not then:
                gone.append(key)
        wanted = {'to_revision': revision, 'restored': len(put), 'deleted': len(gone)}
        answer = self.send('POST', '/v1/rollback?dry_run=true', {}, body)
        if hidden or skipped == sorted(keys, key=str.encode):
            refusal = (409, 'key-is-ephemeral') if keys else (404, 'key-not-found')
            self.refusal(answer, *refusal, DRY_RUN)
            return self.refusal(self.write('POST', '/v1/rollback', about, body), *refusal, NO_MATCH)
        got = {name: answer.json.get(name) for name in wanted}
        same((200, wanted), (answer.status, got), DRY_RUN)
        kinds = {key: 'put' for key, _ in put} | {key: 'delete' for key in gone}
        same(kinds, {each['key']: each['kind'] for each in answer.json['changes']}, ROLLBACK)
        answer = self.write('POST', '/v1/rollback', guard | about, body)
        if not live:
            return self.refusal(answer, 409, 'stale-token', GUARD, token=self.token)
        new = self.changed(answer, ROLLBACK)
        same(wanted, {name: answer.json.get(name) for name in wanted}, ROLLBACK)
        for key, value in put:
            assert value is not None
            self.store.put(key, new, value, by)
        for key in gone:
            self.store.delete(key, new, by)
        self.store.newest = new

    def drawn_value(self) -> tuple[dict[str, object], Value]:
        """Draws a value, and returns it as a transaction takes it and as it is stored."""
        kind = self.chance.randrange(4)
        if kind == 0:
            data = b'\xff' + self.chance.randbytes(5)
            return ({'value': base64.b64encode(data).decode(), 'encoding': 'base64'},
                    Value(data, BYTES))
        if kind == 1:
            text = draw_text(self.chance)
            return {'value': text}, Value(text.encode(), TEXT)
        written = draw_json(self.chance, depth=2)
        if written.startswith('"'):
            return ({'value': Written(written), 'content_type': 'application/json'},
                    Value(written.encode(), JSON))
        return {'value': Written(written)}, Value(written.encode(), JSON)

    def condition(self) -> tuple[dict[str, object], bool]:
        kind = self.chance.randrange(5)
        if kind == 0:
            token = self.chance.choice([self.token, self.last_token]) or 1
            session = self.chance.choice([None, self.keeper, self.ended])
            named = {'lock': self.lock, 'token': token} | ({'session': session} if session else {})
            return named, token == self.token and session != self.ended
        key = self.chance.choice(self.names)
        now = self.store.now(key)
        there = self.chance.random() < 0.7
        right = self.chance.random() < 0.8
        if kind == 1:
            return {'key': key, 'exists': there}, there == (now is not None)
        if kind == 2 or now is None or now.value is None:
            version = (now.version if now else 0) + (not right)
            return {'key': key, 'revision': now.revision if now else 0, 'version': version}, right
        data = now.value.data
        deep = data.startswith(b'[' * BODY_LEVELS_MAX)
        if now.value.is_json and len(data) < 300 and not deep and not has_duplicates(exact(data)):
            return {'key': key, 'value': Written(compact(data).decode()), 'exists': there,
                    'content_type': now.value.content_type}, there
        return {'key': key, 'value': 'never this'}, False

    def branch(self) -> list[dict[str, Any]]:
        """Draws operations that write no key twice."""
        steps: list[dict[str, Any]] = []
        names = self.chance.sample(self.names, len(self.names))
        if self.chance.random() < 0.25:
            top = self.root + 'a'
            steps.append({'delete': {'key': top, 'recursive': True}})
            names.remove(top)
        for key in names[:self.chance.randrange(5)]:
            kind = self.chance.choice(['put', 'put', 'delete', 'get'])
            if kind == 'put':
                value, stored = self.drawn_value()
                if self.store.now(key):
                    value['content_type'] = stored.content_type
                session = {'session': self.sessions[0]} if self.sessions and len(key) % 3 == 0 else {}
                steps.append({'put': {'key': key, **value, **session}, 'stored': stored})
            elif kind == 'get' or steps and 'recursive' in steps[0].get('delete', {}):
                steps.append({'get': {'key': key}})
            else:
                steps.append({'delete': {'key': key}})
            if self.chance.random() < 0.4:
                steps.append({'get': {'key': key}})
        return steps

    def transaction(self) -> None:
        conditions = [self.condition() for _ in range(self.chance.randrange(3))]
        branches = {'then': self.branch(), 'else': self.branch()}
        guard, live = self.guarded()
        about, by = self.about()
        body: dict[str, object] = {'if': [condition for condition, _ in conditions]}
        for name, steps in branches.items():
            body[name] = [{kind: of for kind, of in step.items() if kind != 'stored'}
                          for step in steps]
        if not (conditions or branches['then'] or branches['else']):
            return
        only_reads = all('get' in step for steps in branches.values() for step in steps)
        send = self.send if only_reads else self.write
        answer = send('POST', '/v1/transactions', guard | about, render(body).encode())
        if not live:
            return self.refusal(answer, 409, 'stale-token', GUARD, token=self.token)
        failed = next((i for i, (_, holds) in enumerate(conditions) if not holds), None)
        new = self.read_at(answer) if only_reads else self.changed(answer, TRANSACTION)
        same((failed is None, failed), (answer.json['succeeded'], answer.json.get('failed')),
             '`failed` is the first condition that did not hold, counted from 0')
        steps = branches['then' if failed is None else 'else']
        same(len(steps), len(answer.json['results']), TRANSACTION)
        raws = member(exact(answer.body), 'results')
        deleted: set[str] = set()
        self.store.newest = new
        for step, got, raw in zip(steps, answer.json['results'], raws):
            self.do(step, got, raw, new, by, deleted)

    def read_at(self, answer: Answer) -> int:
        """Checks that a read-only transaction saw all earlier writes, and returns its revision."""
        same(200, answer.status, ONLY_READS)
        revision = int(answer.json['revision'])
        expect(revision >= self.newest, f'a revision of {self.newest} or more', revision, ONLY_READS)
        self.newest = revision
        return revision

    def do(self, step: dict[str, Any], got: Any, raw: Any, new: int, by: tuple[str, str],
           deleted: set[str]) -> None:
        if 'get' in step:
            key = step['get']['key']
            now = self.store.now(key)
            same((key, now is not None), (got['get']['key'], got['get']['exists']),
                 IN_ORDER)
            if now:
                check_item(key, now, got['get'], member(raw, 'get'))
        elif 'put' in step:
            key = step['put']['key']
            if key in deleted:
                # Watchers and the history see only one change of the key.
                self.store.past[key].pop()
            change = self.store.put(key, new, step['stored'], by, step['put'].get('session', ''),
                                    recreated=key in deleted)
            same({'put': {'key': key, 'revision': new, 'version': change.version}}, got, TRANSACTION)
        else:
            key = step['delete']['key']
            gone = self.store.tree(key) if step['delete'].get('recursive') else [key]
            gone = [name for name in gone if self.store.now(name)]
            same({'delete': {'key': key, 'deleted': len(gone)}}, got, TRANSACTION)
            for name in gone:
                self.store.delete(name, new, by)
                deleted.add(name)

    # These operations retry earlier writes.

    def repeat(self) -> None:
        if not self.done:
            return
        done = self.chance.choice(self.done)
        if done.answer.status not in (400, 413) and self.chance.random() < 0.2:
            other = Request('PUT', f'/v1/config/{path(self.names[0])}', {}, b'another request')
            answer = self.client.send(other.under(done.request.headers['Idempotency-Key']))
            return self.refusal(answer, 422, 'idempotency-key-reused', REUSED)
        answer = self.client.send(done.request)
        first, again = done.answer.json, answer.json
        if answer.code == 'session-not-found' and self.ended_since(done):
            return
        same((done.answer.status, done.answer.code), (answer.status, answer.code), REPEAT)
        if answer.status >= 400:
            return
        if done.request.target == '/v1/sessions':
            return same(first['id'], again['id'], REPEAT)
        for result, repeated in zip(first.get('results', []), again.get('results', [])):
            if 'get' in result and 'value' not in repeated['get']:
                kept = ('key', 'exists', 'revision')
                for got in (result['get'], repeated['get']):
                    for name in set(got) - set(kept):
                        del got[name]
        same(first, again, REPEAT)

    def ended_since(self, done: Done) -> bool:
        """Returns whether the write put a key that was since deleted with its session."""
        named = re.findall(r's[1-9]\d*', done.request.target.partition('?')[2]
                           + (done.request.body or b'').decode(errors='replace'))
        return any(session not in self.sessions for session in named)
