"""Defines the values that the client returns, and converts them from and to the HTTP API's forms."""
import binascii
import json
from collections.abc import ItemsView, Iterator, Mapping, ValuesView
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from .clock import seconds_in


@dataclass(frozen=True)
class Entry:
    """Holds a key and its value."""
    key: str
    """The full key."""
    value: bytes
    """The stored bytes, unchanged."""
    content_type: str
    """The content type with which the value was stored."""
    revision: int
    """The revision of the key's last change."""
    version: int
    """The number of puts since the key was created."""
    ttl: float | None = None
    """The TTL that the last put set, or None."""

    @property
    def text(self) -> str:
        """The value, decoded as UTF-8."""
        return self.value.decode()

    def json(self) -> Any:
        """Returns the value, parsed as JSON."""
        return json.loads(self.value)


@dataclass(frozen=True)
class Change:
    """Describes a put or a deletion."""
    key: str
    """The full key."""
    entry: Entry | None
    """The new entry, or None if the key was deleted."""
    expired: bool = False
    """Whether the key was deleted because its TTL ended."""


@dataclass(frozen=True)
class Reset:
    """Tells a watcher to discard its keys, because a snapshot follows."""
    reason: str
    """`start`, `compacted` or `other-cluster`."""


@dataclass(frozen=True)
class Revision:
    """Holds all changes of one revision, or a page of a snapshot."""
    number: int
    """The revision."""
    changes: list[Change]
    """The changes, in order."""
    position: str | None
    """Pass this as `since` to resume the watch. It is None until the last page of a snapshot."""


@dataclass(frozen=True)
class Outcome:
    """Holds the result of a transaction."""
    succeeded: bool
    """True if `then` ran, and False if `otherwise` ran."""
    revision: int
    """The revision at which the transaction ran."""
    got: dict[str, Entry | None]
    """The results of the gets, by key."""


@dataclass(frozen=True)
class Applied:
    """Holds the result of apply()."""
    revision: int
    """The revision of the deployment. After a dry run, pass it as `if_as_at`."""
    previous_revision: int
    """A rollback to this revision undoes the deployment. It equals `revision` if nothing was written."""
    created: int
    """The number of new keys."""
    changed: int
    """The number of keys that got another value."""
    deleted: int
    """The number of keys that were pruned."""
    unchanged: int
    """The number of keys that already had their value."""
    changes: dict[str, str] | None
    """Maps full keys to `created`, `changed` or `deleted`. It can be None if the request was retried."""


@dataclass(frozen=True)
class Tag:
    """Names the state of a prefix at one revision, and keeps its values."""
    name: str
    """The tag's name."""
    prefix: str
    """The prefix to which it belongs."""
    revision: int
    """The revision of the state."""
    keys: int
    """The number of keys that it keeps."""
    bytes: int
    """The size of those keys."""
    time: datetime
    """When the tag was set."""
    author: str
    """The author that the caller gave. It is not verified."""
    reason: str
    """The reason that the caller gave."""
    identity: str | None
    """The authenticated caller, if access control was enabled."""


@dataclass(frozen=True)
class KeyChange:
    """Describes one change in a key's history."""
    revision: int
    """The revision of the change."""
    version: int
    """The version that was written or deleted."""
    value: bytes | None
    """The stored bytes, or None for a deletion."""
    time: datetime
    """The time of the change."""
    author: str
    """The author that the writer gave. It is not verified."""
    reason: str
    """The reason that the writer gave."""
    identity: str | None
    """The authenticated writer, if access control was enabled."""


@dataclass(frozen=True)
class Contender:
    """Describes a session that holds a lock or waits for it."""
    session: str
    """The session's ID."""
    session_name: str
    """The session's name."""
    token: int | None
    """The fencing token of a holder, or None for a waiter."""
    mode: str
    """`exclusive` or `shared`."""
    since: datetime | None
    """When the session acquired the lock or joined the queue."""
    metadata: dict[str, Any]
    """The metadata of the acquire."""


@dataclass(frozen=True)
class LockInfo:
    """Describes the holders and waiters of a lock. The cluster lists up to 1,000 of each."""
    name: str
    """The lock's name."""
    holders: list[Contender]
    """The holders, oldest first."""
    waiters: list[Contender]
    """The waiters, in queue order."""
    holder_count: int
    """The number of holders, including those that are not listed."""
    queue_length: int
    """The number of waiters, including those that are not listed."""


class Snapshot(Mapping[str, Entry]):
    """Maps each key of a cache to its Entry at one revision. It is immutable."""

    def __init__(self, revision: int, entries: Mapping[str, Entry]) -> None:
        self._revision, self._entries = revision, entries

    def __getitem__(self, key: str) -> Entry:
        return self._entries[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._entries)

    def __len__(self) -> int:
        return len(self._entries)

    def items(self) -> ItemsView[str, Entry]:
        """Returns the keys with their entries."""
        return self._entries.items()

    def values(self) -> ValuesView[Entry]:
        """Returns the entries."""
        return self._entries.values()

    @property
    def revision(self) -> int:
        """The revision at which the prefix had exactly these entries."""
        return self._revision


def encoded(value: object) -> tuple[bytes, str]:
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value), 'application/octet-stream'
    if isinstance(value, str):
        return value.encode(), 'text/plain; charset=utf-8'
    return json.dumps(value, allow_nan=False, ensure_ascii=False).encode(), 'application/json'


def entry_of(item: Mapping[str, Any]) -> Entry:
    """Bypasses the constructor of the frozen class, which would take most of the time of a list."""
    entry = object.__new__(Entry)
    fields = entry.__dict__
    fields['key'] = item['key']
    fields['value'] = binascii.a2b_base64(item['value'])
    fields['content_type'] = item['content_type']
    fields['revision'] = item['revision']
    fields['version'] = item['version']
    if 'ttl' in item:
        fields['ttl'] = seconds_in(item['ttl'])
    return entry


def change_of(kind: str, event: Mapping[str, Any]) -> Change:
    return Change(event['key'], entry_of(event) if kind == 'put' else None, event.get('expired', False))
