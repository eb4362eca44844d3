"""Implements the blocking client."""
import copy
import math
from collections.abc import Sequence
from typing import Any, Self

from .acquiring import Acquire
from .config import Config
from .context import Clock, Context
from .lock import Lock, LockOptions, OnLost
from .members import PATIENCE, Members, Stop
from .session import TTL, Session, clock_of_sleep, opened


class Gavel(Config):
    """Talks to one cluster. It is thread-safe and remains usable after a fork.

    Omitted arguments default to GAVEL_ENDPOINTS, GAVEL_TOKEN_FILE, GAVEL_CA, GAVEL_CERT and
    GAVEL_CERT_KEY. `clock` returns seconds, and must advance while the machine is suspended."""

    def __init__(self, endpoints: str | Sequence[str] | None = None, *, token_file: str | None = None,
                 ca: str | None = None, cert: str | None = None, cert_key: str | None = None,
                 clock: Clock = clock_of_sleep) -> None:
        self._members = Members(endpoints, token_file, ca, cert, cert_key)
        self._context = Context(self._members, clock)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes idle connections. Locks stay held."""
        self._members.close()

    def lock(self, names: str | Sequence[str], *, timeout: float | None = None, ttl: float | None = None,
             shared: bool = False, limit: int | None = None, metadata: dict[str, Any] | None = None,
             lock_delay: float = 0, hold_at_most: float = math.inf, on_lost: OnLost = None,
             session: Session | None = None) -> Lock:
        """Acquires one lock, or several atomically. Use the result in `with`. Times are in seconds.

        timeout       maximum time to wait; 0 tries once without queueing
        ttl           how long the lock outlives the last keep-alive; 15 by default
        limit         maximum number of holders, which makes the lock a semaphore
        lock_delay    how long the lock stays unavailable after the session expires
        hold_at_most  maximum hold time, after which the lock is treated as lost and expires
        on_lost       "exit" exits the process unless the block ends in time; a function runs on a new thread
        session       an existing session to use instead of a new one"""
        options = LockOptions(timeout=timeout, ttl=ttl, shared=shared, limit=limit, metadata=metadata,
                              lock_delay=lock_delay, hold_at_most=hold_at_most, on_lost=on_lost,
                              session=session)
        return self._acquire(names, options, Stop())

    acquire = lock  # Use this name without `with`. The caller must call release().

    def lead(self, name: str, value: object, **options: Any) -> Lock:
        """Waits to be elected leader, and stores `value` in the key `name` for the leader's term."""
        return self._lead(name, value, LockOptions(**options), Stop())

    def session(self, ttl: float = TTL, *, lock_delay: float = 0) -> Session:
        """Opens a session for ephemeral keys, or for many locks to share. Use it in `with`."""
        return opened(self._context, ttl, lock_delay, False, PATIENCE, self._stop or Stop())

    def _until(self, stop: Stop) -> Self:
        """Returns a copy of the client that sends nothing once `stop` is set."""
        stopping = copy.copy(self)
        stopping._stop = stop
        return stopping

    def _acquire(self, names: str | Sequence[str], options: LockOptions, stop: Stop) -> Lock:
        return Acquire(self._context, names, options, stop).run()

    def _lead(self, name: str, value: object, options: LockOptions, stop: Stop) -> Lock:
        if options.session or options.shared or options.limit:
            raise ValueError('an election cannot use a shared lock or an existing session')
        lock = self._acquire(name, options, stop)
        try:
            self._until(stop).put(name, value, guard=lock, session=lock.session)
            lock.check()
        except BaseException:
            lock.release()
            raise
        return lock
