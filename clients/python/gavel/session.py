"""Provides a session to the program."""
import threading
from collections.abc import Callable
from typing import Self

from .errors import LockLost
from .lease import Lease
from .scheduling import run


class Session:
    """Owns locks and ephemeral keys, and sends keep-alives until it is closed. `with` closes it.

    It is thread-safe. A lost session stays lost, but leaving its block raises nothing."""

    id: str
    """The session's ID in the cluster."""
    ttl: float
    """The seconds for which the session outlives its last keep-alive."""
    lost: threading.Event
    """This is set when the session is lost, but not when it is closed."""

    def __init__(self, lease: Lease) -> None:
        self._lease = lease
        self.id, self.ttl, self.lost = lease.id, lease.ttl, lease.loss.event

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def is_over(self) -> bool:
        """Whether the session was closed, or the cluster reported that it is gone."""
        return self._lease.is_over

    def check(self) -> None:
        """Raises SessionLost unless the session is certainly still alive. It sends no request."""
        self._lease.check()

    def when_lost(self, listener: Callable[[LockLost], object]) -> None:
        """Calls `listener` once, on another thread, when the session is lost or if it already is."""
        with self._lease.mutex:
            self._lease.loss.add_listener(listener)

    def close(self) -> bool:
        """Closes the session, which releases its locks and deletes its ephemeral keys.

        Blocks that still run under its locks are stopped first, and the last one completes the close.
        Returns False if it had already expired or been closed by another client. It never raises."""
        return run(self._lease.close())
