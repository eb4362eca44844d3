"""Provides a prefix cache to the program."""
from typing import Self

from .config import Entry, Snapshot
from .errors import GavelError
from .replica import Replica, State
from .scheduling import run_call


class CacheReader:
    """Has the reads that Cache and AsyncCache share. They are local and thread-safe."""

    def __init__(self, replica: Replica) -> None:
        self._replica = replica

    @property
    def revision(self) -> int:
        """The revision at which the prefix equalled the contents."""
        return self._replica.contents.revision

    @property
    def state(self) -> State:
        """`ready` if the contents include every write that was completed 4.5 s ago, `stale` if they may
        not, and `stopped` after close()."""
        return self._replica.state()

    @property
    def error(self) -> GavelError | None:
        """The reason why the cache is stale, if it is known."""
        return self._replica.error()

    def get(self, key: str) -> Entry | None:
        """Returns the entry of a full key, or None. Use snapshot() to read several at one revision."""
        return self._replica.read().get(key)

    def snapshot(self) -> Snapshot:
        """Returns all entries at one revision. Later changes do not affect the result."""
        return self._replica.read().snapshot()


class Cache(CacheReader):
    """Holds a local copy of the keys with a prefix. `with` closes it.

    In a forked child it is stale, with the error `forked`, and the first read logs a warning."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def wait_for(self, revision: int, timeout: float | None = None) -> None:
        """Waits until the contents include a revision, such as that of a put, or raises CacheTimeout.

        Do not call it from `on_change`, because the next revision is applied after that returns."""
        run_call(lambda stop: self._replica.wait_for(revision, timeout, stop))

    def close(self) -> None:
        """Stops the updates and writes the file. The contents stay readable."""
        if saving := self._replica.close():
            saving.result()
