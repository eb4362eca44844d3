"""The client."""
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
    """One for a process is enough: all threads may use it, and a forked child, too.

    What is not given comes from GAVEL_ENDPOINTS, GAVEL_TOKEN_FILE, GAVEL_CA, GAVEL_CERT and GAVEL_CERT_KEY.
    `clock` gives seconds, and has to run while the machine sleeps."""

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
        """Waits for the lock, or for several at once. Use it in `with`. Times are seconds.

        timeout       of the wait, not of the hold; 0 does not queue
        ttl           how long a dead holder keeps others out; 15 by default
        limit         at most so many share it
        lock_delay    after a lapse nobody gets the lock for so long
        hold_at_most  it then counts as lost, and lapses
        on_lost       "exit" ends the process unless the block ends in time; a function gets a thread
        session       in place of one of its own"""
        options = LockOptions(timeout=timeout, ttl=ttl, shared=shared, limit=limit, metadata=metadata,
                              lock_delay=lock_delay, hold_at_most=hold_at_most, on_lost=on_lost,
                              session=session)
        return self._acquire(names, options, Stop())

    acquire = lock  # For code without a block, which calls release().

    def lead(self, name: str, value: object, **options: Any) -> Lock:
        """Waits, as lock() does, until this one leads. The key `name` has the value while it does."""
        return self._lead(name, value, LockOptions(**options), Stop())

    def session(self, ttl: float = TTL, *, lock_delay: float = 0) -> Session:
        """For keys that go with this process, and for hundreds of locks. Use it in `with`."""
        return opened(self._context, ttl, lock_delay, False, PATIENCE, self._stop or Stop())

    def _until(self, stop: Stop) -> Self:
        """The same client, which sends nothing more once that is set."""
        stopping = copy.copy(self)
        stopping._stop = stop
        return stopping

    def _acquire(self, names: str | Sequence[str], options: LockOptions, stop: Stop) -> Lock:
        return Acquire(self._context, names, options, stop).run()

    def _lead(self, name: str, value: object, options: LockOptions, stop: Stop) -> Lock:
        if options.session or options.shared or options.limit:
            raise ValueError('a leader shares neither its lock nor its session')
        lock = self._acquire(name, options, stop)
        try:
            self._until(stop).put(name, value, guard=lock, session=lock.session)
            lock.check()
        except BaseException:
            lock.release()
            raise
        return lock
