"""Holds the entries of a cache."""
import os
import threading
from collections.abc import Iterable, Mapping

from .config import Change, Entry, Snapshot

# All caches share this mutex, so that a fork never copies a revision that is half applied.
_mutex = threading.RLock()
if hasattr(os, 'register_at_fork'):
    os.register_at_fork(before=_mutex.acquire, after_in_parent=_mutex.release,
                        after_in_child=_mutex._at_fork_reinit)  # type: ignore[attr-defined]


class Contents:
    """Always equals the prefix at `revision`. Any thread may read it, and one at a time may change it."""

    def __init__(self) -> None:
        self.revision = 0
        self._entries: dict[str, Entry] = {}
        self._is_shared = False  # A snapshot uses the dictionary, so the next change must copy it.

    def get(self, key: str) -> Entry | None:
        with _mutex:
            return self._entries.get(key)

    def snapshot(self) -> Snapshot:
        with _mutex:
            self._is_shared = True
            return Snapshot(self.revision, self._entries)

    def apply(self, revision: int, changes: Iterable[Change]) -> None:
        with _mutex:
            for change in changes:
                if self._is_shared:
                    self._entries, self._is_shared = self._entries.copy(), False
                if change.entry:
                    self._entries[change.key] = change.entry
                else:
                    self._entries.pop(change.key, None)
            self.revision = revision

    def difference(self, entries: Mapping[str, Entry]) -> list[Change]:
        """Returns the changes that turn the contents into `entries`."""
        return [Change(key, entries.get(key)) for key in sorted(entries.keys() | self._entries.keys())
                if entries.get(key) != self._entries.get(key)]
