"""Holds the entries of a cache."""
import math
import os
import threading
from collections.abc import Callable, ItemsView, Iterable, Iterator, Mapping, ValuesView

from .config import Change, Entry, Snapshot

# All caches share this mutex, so that a fork never copies a revision that is half applied.
_mutex = threading.RLock()
if hasattr(os, 'register_at_fork'):
    os.register_at_fork(before=_mutex.acquire, after_in_parent=_mutex.release,
                        after_in_child=_mutex._at_fork_reinit)  # type: ignore[attr-defined]


class _Layers(Mapping[str, Entry]):
    """Combines a large dictionary with the few changes made since. None marks a deleted key."""

    def __init__(self, base: dict[str, Entry], changed: dict[str, Entry | None]) -> None:
        self.base, self.changed = base, changed

    def find(self, key: str) -> Entry | None:
        return self.changed[key] if key in self.changed else self.base.get(key)

    def merged(self) -> dict[str, Entry]:
        """The result must not be changed unless `changed` has entries."""
        if not self.changed:
            return self.base
        entries = self.base.copy()
        for key, entry in self.changed.items():
            _store(entries, key, entry)
        return entries

    def __getitem__(self, key: str) -> Entry:
        if entry := self.find(key):
            return entry
        raise KeyError(key)

    def __iter__(self) -> Iterator[str]:
        return iter(self.merged())

    def __len__(self) -> int:
        return len(self.base) + sum(bool(entry) - (key in self.base) for key, entry in self.changed.items())

    def items(self) -> ItemsView[str, Entry]:
        return self.merged().items()

    def values(self) -> ValuesView[Entry]:
        return self.merged().values()


class Contents:
    """Always equals the prefix at `revision`. Any thread may read it, and one at a time may change it.

    A change after a snapshot copies only the upper layer. That is merged when it exceeds a multiple of the
    square root of the size, which balances the two kinds of copies at a few microseconds for each change."""

    def __init__(self, unchanged_until: Callable[[], int]) -> None:
        """`unchanged_until` returns a revision up to which all changes have been applied."""
        self._revision, self._unchanged_until = 0, unchanged_until
        self._layers = _Layers({}, {})
        self._shares_base = self._shares_changes = False  # A snapshot uses that layer.
        self._unsaved: set[str] | None = None  # None stands for all keys.

    @property
    def revision(self) -> int:
        with _mutex:
            return max(self._revision, self._unchanged_until())

    def get(self, key: str) -> Entry | None:
        with _mutex:
            return self._layers.find(key)

    def snapshot(self) -> Snapshot:
        with _mutex:
            self._shares_base = self._shares_changes = True
            return Snapshot(self.revision, self._layers)

    def take_unsaved(self) -> tuple[Snapshot, set[str] | None]:
        """Also returns the keys that have changed since the previous call, or None for all."""
        with _mutex:
            keys, self._unsaved = self._unsaved, set()
            return self.snapshot(), keys

    def apply(self, revision: int, changes: Iterable[Change]) -> None:
        with _mutex:
            for change in changes:
                self._apply(change)
            self._revision = revision

    def replace(self, revision: int, entries: dict[str, Entry]) -> None:
        with _mutex:
            self._revision, self._layers, self._unsaved = revision, _Layers(entries, {}), None
            self._shares_base = self._shares_changes = False

    def freeze(self) -> None:
        """Keeps the revision from advancing without a change."""
        with _mutex:
            self._revision, self._unchanged_until = self.revision, lambda: 0

    def difference(self, entries: Mapping[str, Entry]) -> list[Change]:
        """Returns the changes that turn the contents into `entries`."""
        own = self._layers.merged()
        return [Change(key, entries.get(key)) for key in sorted(entries.keys() | own.keys())
                if entries.get(key) != own.get(key)]

    def _apply(self, change: Change) -> None:
        layers = self._layers
        if self._unsaved is not None:
            self._unsaved.add(change.key)
            if len(self._unsaved) > len(layers.base) + 1000:  # The saves may have stalled.
                self._unsaved = None
        if not self._shares_base:
            return _store(layers.base, change.key, change.entry)
        if self._shares_changes:
            layers = self._layers = _Layers(layers.base, layers.changed.copy())
            self._shares_changes = False
        layers.changed[change.key] = change.entry
        if len(layers.changed) > 2 * math.isqrt(len(layers.base)):
            self._layers, self._shares_base = _Layers(layers.merged(), {}), False


def _store(entries: dict[str, Entry], key: str, entry: Entry | None) -> None:
    if entry:
        entries[key] = entry
    else:
        entries.pop(key, None)
