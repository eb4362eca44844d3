"""Stores the contents of a cache in a file. The clients of all languages share the format.

The first line has all entries. Each further line has the changes since the line before it."""
import base64
import contextlib
import json
import os
import re
import stat
import tempfile
import threading
from collections.abc import Callable, Iterable
from typing import Any, BinaryIO

from .callbacks import log
from .clock import seconds_in
from .config import Entry, Snapshot
from .errors import GavelError

FORMAT = 1
# The file is rewritten when its further lines exceed both the first line and this size.
LEAST_APPENDED = 64 << 10
# Every library begins the file like this, so a corrupt one can still be recognised.
_HEAD = re.compile(rb'\{\s*"format":\s*\d+,\s*"prefix":\s*("(?:[^"\\]|\\.)*"),\s*"revision":')
_INVALID = (ValueError, LookupError, TypeError, RecursionError)


class CacheFile:
    """Replaces only an empty file, or a cache of the same prefix. It is thread-safe."""

    def __init__(self, path: str | os.PathLike[str], prefix: str) -> None:
        self._path, self._prefix = os.path.abspath(path), prefix
        self._mutex = threading.Lock()
        self._is_closed = self._is_failing = False
        self._written: tuple[int, ...] | None = None  # This identifies the file as the last save left it.
        self._appendable = 0  # This many more bytes may be appended.

    def load(self) -> Snapshot | None:
        saved = self._read_own()
        try:
            return None if saved is None else self._parse(saved)
        except _INVALID as error:
            log.warning('ignoring the cache file %s: %r', self._path, error)
            return None

    def save(self, current: Callable[[], tuple[Snapshot, set[str] | None]], is_last: bool = False) -> bool:
        """Returns False if the write failed.

        `current` returns a snapshot, and the keys that differ from the previous one, or None for all. It is
        called in this save's turn, so that an older snapshot never replaces a newer one."""
        with self._mutex:
            if self._is_closed:
                return True
            self._is_closed = is_last
            try:
                (snapshot, keys), written, self._written = current(), self._written, None
                if keys is None or not written or not self._append(snapshot, keys, written):
                    self._rewrite(snapshot)
                self._is_failing = False
            except (OSError, GavelError) as error:
                if not self._is_failing:
                    log.warning('cannot write the cache file %s: %s', self._path, error)
                self._is_failing = True
            return not self._is_failing

    def _read_own(self) -> bytes | None:
        """Returns None if the file is missing, and raises if it must not be replaced."""
        try:
            if stat.S_ISREG(os.stat(self._path).st_mode):
                with open(self._path, 'rb') as file:
                    if self._is_own(saved := file.read()):
                        return saved
        except FileNotFoundError:
            return None
        except OSError as error:
            raise GavelError('bad-file', f'{self._path} cannot be read: {error.strerror}') from None
        raise GavelError('bad-file', f'{self._path} is not a cache file of the prefix {self._prefix!r}: '
                         'choose another path, or remove it')

    def _is_own(self, saved: bytes) -> bool:
        try:
            if head := _HEAD.match(saved):
                return bool(json.loads(head[1]) == self._prefix)
            if saved.strip():
                self._parse(saved)
            return True
        except _INVALID:
            return False

    def _parse(self, saved: bytes) -> Snapshot:
        first, _, rest = saved.partition(b'\n')
        try:
            document = json.loads(first)
        except ValueError:  # An editor may have spread the document over several lines.
            document, rest = json.loads(saved), b''
        if _field(document, 'format', int) != FORMAT:
            raise ValueError('its format is unknown')
        if document['prefix'] != self._prefix:
            raise ValueError(f'it is for the prefix {document["prefix"]!r}')
        revision, entries = _field(document, 'revision', int), self._entries_of(document)
        # A last line without its newline is from an interrupted save.
        for update in map(json.loads, rest.split(b'\n')[:-1] if rest.strip() else ()):
            revision = _field(update, 'revision', int)
            entries.update(self._entries_of(update))
            for key in _field(update, 'deleted', list):
                entries.pop(self._own_key(key), None)
        return Snapshot(revision, entries)

    def _entries_of(self, document: Any) -> dict[str, Entry]:
        entries = (Entry(self._own_key(item['key']), base64.b64decode(item['value'], validate=True),
                         _field(item, 'content_type', str), _field(item, 'revision', int),
                         _field(item, 'version', int), seconds_in(item.get('ttl')))
                   for item in _field(document, 'entries', list))
        return {each.key: each for each in entries}

    def _own_key(self, key: object) -> str:
        if not isinstance(key, str) or not key.startswith(self._prefix):
            raise ValueError('it has a key outside the prefix')
        return key

    def _append(self, snapshot: Snapshot, keys: set[str], written: tuple[int, ...]) -> bool:
        """Returns False if the file must be rewritten instead."""
        changed = {key: snapshot.get(key) for key in sorted(keys)}
        line = _line({'revision': snapshot.revision, 'entries': _items(filter(None, changed.values())),
                      'deleted': [key for key, entry in changed.items() if not entry]})
        with contextlib.suppress(OSError):
            # The first look keeps it from opening a pipe, and the second from racing with another writer.
            if len(line) <= self._appendable and _identity(os.stat(self._path)) == written:
                with open(self._path, 'r+b') as file:
                    if _identity(os.fstat(file.fileno())) == written:
                        file.seek(0, os.SEEK_END)
                        self._written = _write_durably(file, line)
                        self._appendable -= len(line)
                        return True
        return False

    def _rewrite(self, snapshot: Snapshot) -> None:
        line = _line({'format': FORMAT, 'prefix': self._prefix, 'revision': snapshot.revision,
                      'entries': _items(sorted(snapshot.values(), key=lambda each: each.key))})
        self._read_own()
        folder, name = os.path.split(target := os.path.realpath(self._path))
        descriptor, temporary = tempfile.mkstemp('.tmp', f'{name}.', folder)
        try:
            with open(descriptor, 'wb') as file:
                written = _write_durably(file, line)
            os.replace(temporary, target)
            self._written, self._appendable = written, max(len(line), LEAST_APPENDED)
        except BaseException:
            with contextlib.suppress(OSError):
                os.unlink(temporary)
            raise


def _items(entries: Iterable[Entry]) -> list[dict[str, object]]:
    return [{'key': each.key, 'value': base64.b64encode(each.value).decode(),
             'content_type': each.content_type, 'revision': each.revision, 'version': each.version,
             **({'ttl': f'{each.ttl}s'} if each.ttl else {})} for each in entries]


def _line(document: object) -> bytes:
    return json.dumps(document, separators=(',', ':')).encode() + b'\n'


def _write_durably(file: BinaryIO, line: bytes) -> tuple[int, ...]:
    file.write(line)
    file.flush()
    os.fsync(file.fileno())
    return _identity(os.fstat(file.fileno()))


def _identity(status: os.stat_result) -> tuple[int, ...]:
    """The time tells the file from a later one that has reused its inode."""
    return status.st_dev, status.st_ino, status.st_size, status.st_mtime_ns


def _field(document: Any, name: str, kind: type) -> Any:
    if type(value := document[name]) is not kind:
        raise ValueError(f'its field {name} is invalid')
    return value
