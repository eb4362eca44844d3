"""Stores all present and past values of keys by revision, and checks how the API shows them."""
from dataclasses import dataclass, field
from typing import Any

from e2e.models.client import expect, same
from e2e.models.values import Value, member, shown

LISTS = 'In lists, JSON values are JSON, other UTF-8 is a string, the rest is base64'
PATCH = 'for two JSON values of at most 256 KiB together a JSON Patch (RFC 6902)'


@dataclass(frozen=True)
class Change:
    """Records what a revision did to a key. A deletion has no value."""

    revision: int
    version: int
    created: int
    value: Value | None
    author: str = ''
    reason: str = ''
    session: str = ''


@dataclass
class Store:
    """Holds all changes of all keys. It never compacts, so a model must stay within the members' history."""

    past: dict[str, list[Change]] = field(default_factory=dict)
    newest: int = 0

    def now(self, key: str) -> Change | None:
        return self.at(key, self.newest)

    def at(self, key: str, revision: int) -> Change | None:
        for change in reversed(self.past.get(key, [])):
            if change.revision <= revision:
                return change if change.value is not None else None
        return None

    def listed(self, prefix: str, revision: int) -> list[tuple[str, Change]]:
        found = [(key, self.at(key, revision)) for key in self.past if key.startswith(prefix)]
        return sorted(((key, change) for key, change in found if change is not None),
                      key=lambda entry: entry[0].encode())

    def tree(self, key: str) -> list[str]:
        below = [name for name, _ in self.listed(key + '/', self.newest)]
        return ([key] if self.now(key) else []) + below

    def put(self, key: str, revision: int, value: Value, by: tuple[str, str] = ('', ''),
            session: str = '', recreated: bool = False) -> Change:
        old = None if recreated else self.now(key)
        change = Change(revision, old.version + 1 if old else 1, old.created if old else revision,
                        value, *by, session)
        self.past.setdefault(key, []).append(change)
        return change

    def delete(self, key: str, revision: int, by: tuple[str, str] = ('', '')) -> None:
        old = self.now(key)
        assert old is not None
        self.past[key].append(Change(revision, old.version, old.created, None, *by))


def fields(key: str, change: Change) -> dict[str, Any]:
    """Returns the fields of an item, apart from its value."""
    named = {'key': key, 'create_revision': change.created, 'revision': change.revision,
             'version': change.version, 'author': change.author, 'reason': change.reason,
             'content_type': change.value.content_type if change.value else None}
    return named | ({'session': change.session} if change.session else {})


def check_item(key: str, change: Change, plain: Any, raw: Any, keys_only: bool = False) -> None:
    wanted = fields(key, change)
    same(wanted, {name: plain.get(name) for name in wanted}, LISTS)
    same(change.session, plain.get('session', ''), 'A GET has the session in `Gavel-Session`.')
    if keys_only:
        same(False, 'value' in plain, '`&keys_only=true` leaves the values out')
        return
    assert change.value is not None
    got = {name: member(raw, name) for name in ('value', 'encoding') if name in plain}
    same(shown(change.value), got, LISTS)


def alike(one: Any, other: Any) -> bool:
    """Returns whether two JSON values are equal. Numbers are compared by value."""
    if isinstance(one, dict) and isinstance(other, dict):
        return one.keys() == other.keys() and all(alike(one[name], other[name]) for name in one)
    if isinstance(one, list) and isinstance(other, list):
        return len(one) == len(other) and all(map(alike, one, other))
    return isinstance(one, bool) == isinstance(other, bool) and bool(one == other)


def patched(document: Any, patch: list[dict[str, Any]]) -> Any:
    """Applies a JSON Patch (RFC 6902), with only the operations that a difference uses."""
    holder = {'': document}
    for step in patch:
        at: Any = holder
        *way, last = [''] + [part.replace('~1', '/').replace('~0', '~')
                             for part in step['path'].split('/')[1:]]
        for part in way:
            at = at[int(part)] if isinstance(at, list) else at[part]
        if isinstance(at, list):
            place = len(at) if last == '-' else int(last)
            if step['op'] != 'add':
                del at[place]
            if step['op'] != 'remove':
                at.insert(place, step['value'])
        elif step['op'] == 'remove':
            del at[last]
        else:
            expect(step['op'] == 'add' or last in at, 'a member to replace', step, PATCH)
            at[last] = step['value']
    return holder['']
