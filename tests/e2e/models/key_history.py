"""Models key history: the changes of a key, the difference between two revisions, and compaction."""
from typing import Any
from urllib.parse import quote

from e2e.models.client import Client, expect, path, same
from e2e.models.keys import Keys
from e2e.models.store import PATCH, Change, alike, check_item, patched
from e2e.models.values import exact, member, shown

HISTORY = 'The history of a key has its changes newest first'
KEPT = 'The answer is exact, or it is 410 `compacted` with `oldest_revision`, from which on it is known'
VALUES_KEPT = 100  # The limit applies to each key.


class KeyHistory(Keys):
    def __init__(self, client: Client, seed: int, root: str) -> None:
        super().__init__(client, seed, root)
        self.operations |= {'history': (6, self.history), 'difference': (6, self.difference),
                            'forget': (0.2, self.forget)}

    def history(self) -> None:
        key = self.chance.choice(self.names)
        target = f'/v1/history?key={quote(key, safe="")}&limit={self.chance.choice([1, 3, 100])}'
        answer = self.send('GET', target)
        left = self.store.past.get(key, [])[::-1]
        if not left:
            return self.refusal(answer, 404, 'key-not-found', '404: there is no such key')
        while True:
            same(200, answer.status, HISTORY)
            expect(answer.json['oldest_revision'] <= left[-1].revision, f'{left[-1].revision} or less',
                   answer.json['oldest_revision'], '`oldest_revision` says from when on')
            raws = member(exact(answer.body), 'changes')
            for got, raw in zip(answer.json['changes'], raws):
                expect(bool(left), 'no more changes', got, HISTORY)
                self.check_past(left.pop(0), got, raw)
            cursor = answer.json.get('next_cursor')
            if cursor is None:
                break
            answer = self.send('GET', f'{target}&cursor={quote(cursor, safe="")}')
        same([], left, HISTORY)

    def check_past(self, change: Change, got: Any, raw: Any) -> None:
        wanted = {'kind': 'put' if change.value else 'delete', 'revision': change.revision,
                  'version': change.version, 'author': change.author, 'reason': change.reason}
        same(wanted, {name: got.get(name) for name in wanted}, HISTORY)
        if change.value:
            seen = {name: member(raw, name) for name in ('value', 'encoding') if name in got}
            same((change.value.content_type, shown(change.value)), (got['content_type'], seen),
                 HISTORY)

    def difference(self) -> None:
        key = self.chance.choice(self.names)
        sides = [self.chance.randint(self.first, self.newest) for _ in range(2)]
        target = f'/v1/history?key={quote(key, safe="")}&from={sides[0]}&to={sides[1]}'
        answer = self.send('GET', target)
        if not self.store.past.get(key):
            return self.refusal(answer, 404, 'key-not-found', '404: there is no such key')
        same(200, answer.status, 'With `from` and maybe `to` (else now) it tells the difference')
        before, after = (self.store.at(key, revision) for revision in sides)
        for name, change in (('from', before), ('to', after)):
            if change is None:
                same(None, answer.json[name], 'null where the key was not there')
            else:
                check_item(key, change, answer.json[name], member(exact(answer.body), name))
        equal = (before.value if before else None) == (after.value if after else None)
        same(equal, answer.json['same'], 'The same bytes and content type.')
        patch = answer.json.get('json_patch')
        if before and after and before.value and after.value and patch is not None:
            expect(before.value.is_json and after.value.is_json, 'no patch', patch, PATCH)
            made = patched(answer.json['from']['value'], patch)
            expect(alike(made, answer.json['to']['value']), answer.json['to']['value'], made, PATCH)

    def forget(self) -> None:
        """The latest values of a frequently changed key are kept, and older ones may be reported as
        compacted.
        """
        target = f'/v1/config/{path(self.root[:-1])}%20old{self.newest}'
        revisions = []
        for number in range(VALUES_KEPT + 10):
            answer = self.send('PUT', target, {}, str(number).encode())
            revisions.append(self.grown(answer, int(answer.json['revision'])))
        for number in [0, 8, 9, 10, 11, 50, len(revisions) - 1]:
            answer = self.send('GET', f'{target}?revision={revisions[number]}')
            if answer.status == 410:
                oldest = int(answer.json['oldest_revision'])
                expect(revisions[number] < oldest <= revisions[-VALUES_KEPT - 1],
                       f'more than {revisions[number]}, and {VALUES_KEPT} old values', answer, KEPT)
                number = max(each for each, revision in enumerate(revisions) if revision <= oldest)
                answer = self.send('GET', f'{target}?revision={oldest}')
            same((200, str(number).encode()), (answer.status, answer.body), KEPT)
