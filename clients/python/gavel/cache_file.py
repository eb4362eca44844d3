"""Stores the contents of a cache in a file. The clients of all languages share the format."""
import base64
import contextlib
import json
import os
import re
import stat
import tempfile
import threading
from collections.abc import Callable
from typing import Any

from .callbacks import log
from .config import Entry, Snapshot
from .errors import GavelError

FORMAT = 1
# Every library begins the file like this, so a corrupt one can still be recognised.
_HEAD = re.compile(rb'\{\s*"format":\s*\d+,\s*"prefix":\s*("(?:[^"\\]|\\.)*"),\s*"revision":')
_INVALID = (ValueError, LookupError, TypeError, RecursionError)


class CacheFile:
    """Replaces only an empty file, or a cache of the same prefix. It is thread-safe."""

    def __init__(self, path: str | os.PathLike[str], prefix: str) -> None:
        self._path, self._prefix = os.path.abspath(path), prefix
        self._mutex = threading.Lock()
        self._is_closed = self._is_failing = False

    def load(self) -> Snapshot | None:
        saved = self._read_own()
        try:
            return None if saved is None else self._parse(json.loads(saved))
        except _INVALID as error:
            log.warning('ignoring the cache file %s: %r', self._path, error)
            return None

    def save(self, current: Callable[[], Snapshot], is_last: bool = False) -> bool:
        """Returns False if the write failed.

        It takes the snapshot in its turn, so that an older one never replaces a newer one."""
        with self._mutex:
            if self._is_closed:
                return True
            self._is_closed = is_last
            try:
                self._write(current())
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
                self._parse(json.loads(saved))
            return True
        except _INVALID:
            return False

    def _parse(self, document: Any) -> Snapshot:
        if _field(document, 'format', int) != FORMAT:
            raise ValueError('its format is unknown')
        if document['prefix'] != self._prefix:
            raise ValueError(f'it is for the prefix {document["prefix"]!r}')
        entries = [Entry(_field(item, 'key', str), base64.b64decode(item['value'], validate=True),
                         _field(item, 'content_type', str), _field(item, 'revision', int),
                         _field(item, 'version', int)) for item in _field(document, 'entries', list)]
        if not all(each.key.startswith(self._prefix) for each in entries):
            raise ValueError('it has a key outside the prefix')
        return Snapshot(_field(document, 'revision', int), {each.key: each for each in entries})

    def _write(self, snapshot: Snapshot) -> None:
        entries = [{'key': key, 'value': base64.b64encode(each.value).decode(),
                    'content_type': each.content_type, 'revision': each.revision, 'version': each.version}
                   for key, each in sorted(snapshot.items())]
        document = {'format': FORMAT, 'prefix': self._prefix, 'revision': snapshot.revision,
                    'entries': entries}
        self._read_own()
        folder, name = os.path.split(target := os.path.realpath(self._path))
        descriptor, temporary = tempfile.mkstemp('.tmp', f'{name}.', folder)
        try:
            with open(descriptor, 'wb') as file:
                file.write(json.dumps(document, separators=(',', ':')).encode() + b'\n')
                file.flush()
                os.fsync(descriptor)
            os.replace(temporary, target)
        except BaseException:
            with contextlib.suppress(OSError):
                os.unlink(temporary)
            raise


def _field(document: Any, name: str, kind: type) -> Any:
    if type(value := document[name]) is not kind:
        raise ValueError(f'its field {name} is invalid')
    return value
