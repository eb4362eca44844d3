"""Implements the blocking client."""
import asyncio
import functools
import inspect
import math
import os
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Self

from .acquiring import Acquire
from .arguments import OMITTED, Point, given
from .block import enclosing_holds
from .cache import Cache
from .callbacks import Dispatcher, call_safely, validate_callbacks
from .clock import Clock, clock_of_sleep
from .config import Applied, Entry, KeyChange, LockInfo, Outcome, Reset, Revision, Tag
from .context import Context
from .credentials import Credentials
from .deployments import Deployments
from .directory import Directory
from .election import Observer, campaign
from .environment import variable
from .hold import LockOptions
from .inspection import inspect_lock
from .iteration import Steps
from .keys import Keys, WriteOptions
from .lease import FAILED, SUCCEEDED, TTL, open_lease
from .lock import Leadership, Lock
from .loss import OnLost
from .members import PATIENCE
from .pages import Pages
from .polling import OnContact
from .registration import OnRegistered, Registrar, Registration
from .replica import OnChange, OnState, Replica
from .runs import acquire_run, as_run
from .scheduling import Stop, call_in_background, run_call
from .session import Session
from .watch import Watch


def _write_options(if_revision: int, guard: Lock, author: str | None, reason: str | None) -> WriteOptions:
    return WriteOptions(if_revision=given('if_revision', if_revision), author=author, reason=reason,
                        guard=None if given('guard', guard) is None else guard._hold)


class Gavel:
    """Talks to one cluster. It is thread-safe, survives a fork and can be pickled. Times are in seconds.

    Omitted arguments default to GAVEL_ENDPOINTS, GAVEL_TOKEN_FILE, GAVEL_JWT_FILE, GAVEL_CA, GAVEL_CERT,
    GAVEL_CERT_KEY, GAVEL_CLUSTER_FINGERPRINT and GAVEL_DISCOVER, unless `use_environment` is False. An empty
    variable or path raises ValueError.

    - `jwt_file`: the client signs in with the JWT in this file instead of using `token_file`.
    - `cluster_fingerprint`: the only cluster to use. By default, it is the first one that responds.
    - `discover`: whether to fall back to the addresses that the cluster advertises. The default is True.
    - `author`, `session_name`: the default author of writes, and the default name of sessions.
    - `clock`: returns seconds, and must advance while the machine is suspended."""

    def __init__(self, endpoints: str | Sequence[str] | None = None, *, token_file: str | None = None,
                 jwt_file: str | None = None, ca: str | None = None, cert: str | None = None,
                 cert_key: str | None = None, cluster_fingerprint: str | None = None,
                 discover: bool | None = None, author: str | None = None, session_name: str | None = None,
                 use_environment: bool = True, clock: Clock = clock_of_sleep) -> None:
        environment = dict(os.environ) if use_environment else {}
        credentials = Credentials(token_file, jwt_file, ca, cert, cert_key, environment)
        directory = Directory(endpoints, credentials, cluster_fingerprint, discover, environment)
        parents = (variable(environment, 'GAVEL_ENCLOSING_SESSIONS') or '').replace(',', ' ').split()
        self._context = Context(directory, credentials, clock, author, session_name, frozenset(parents))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes idle connections. Locks stay held, and watches, caches and registrations continue."""
        for endpoint in self._context.directory.endpoints:
            self._context.directory.disconnect(endpoint)

    def lock(self, names: str | Sequence[str], *, timeout: float | None = None, ttl: float | None = None,
             shared: bool = False, limit: int | None = None, metadata: dict[str, Any] | None = None,
             lock_delay: float = 0, hold_at_most: float = math.inf, on_lost: OnLost = None,
             session: Session | None = None, stop: threading.Event | None = None) -> Lock:
        """Acquires one lock, or several atomically. Use the result in `with`.

        If the lock is lost, LockLost is raised inside the block. If the block still runs when the lock could
        pass on, the process exits with code 122. The threads that it started count as part of it. Locks are
        not reentrant: inside a block, acquiring the same name fails with `deadlock` instead of waiting.

        - `timeout`: the maximum time to wait, also through an outage. With 0, it tries once without queueing.
        - `ttl`: how long the lock outlives the last keep-alive. The default is 15.
        - `shared`: whether other shared holders are allowed.
        - `limit`: the maximum number of holders, which makes the lock a semaphore.
        - `metadata`: a JSON object that is shown with the holder or waiter.
        - `lock_delay`: how long the lock stays unavailable after the session expires.
        - `hold_at_most`: the maximum hold time, after which the lock is treated as lost and expires.
        - `on_lost`: with a function, which runs on a new thread, or with `"continue"`, the block is not
          stopped, and the program must stop its work itself. `"exit"` is the default of a block.
        - `session`: an existing session to use instead of a new one.
        - `stop`: setting this event ends the wait with Cancelled."""
        options = LockOptions(timeout=timeout, ttl=ttl, shared=shared, limit=limit, metadata=metadata,
                              lock_delay=lock_delay, hold_at_most=hold_at_most, on_lost=on_lost,
                              session=session)
        return Lock(run_call(lambda stopping: Acquire(self._context, names, options, enclosing_holds(),
                                                      stopping).run(), Stop(stop)))

    acquire = lock
    """Works like lock(). Use this name without `with`; the caller must call release().

    Without a block, a loss stops nothing. Call check() before each step, or pass `on_lost="exit"`."""

    def run_once(self, name: str, function: Callable[[Lock], object], *, label: str = OMITTED,
                 every: float = OMITTED, offset: float = 0, attempts: int = 1,
                 stop: threading.Event | None = None, **options: Any) -> bool:
        """Calls `function` as the block of the lock `name`, unless its label has already run on any host.

        Returns whether it was called. The cluster records a return as a success, an exception as a failure,
        and a lost lock as an interruption. The exception is passed on.

        - `label`: names the run, such as a date or a version.
        - `every`: the job's period. Without `label`, the label is the period's start by the cluster's clock.
        - `offset`: shifts the periods, which are multiples of `every` since 1970 in UTC.
        - `attempts`: how many runs the label may have until one succeeds.

        The other options are those of lock(), except `shared` and `limit`."""
        if not callable(function):
            raise TypeError(f'function must be callable, not {function!r}')
        validate_callbacks(function=function)
        parsed = as_run(LockOptions(**options), name, label, every, offset, attempts)
        if hold := run_call(functools.partial(acquire_run, self._context, name, parsed, enclosing_holds()),
                            Stop(stop)):
            with Lock(hold) as lock:
                hold.result = FAILED
                # A further frame of this package, as that of call_fully(), would keep LockLost out.
                if inspect.iscoroutine(result := function(lock)):
                    asyncio.run(result)
                hold.result = SUCCEEDED
        return hold is not None

    def inspect_lock(self, name: str) -> LockInfo:
        """Returns the holders and waiters of a lock."""
        return run_call(functools.partial(inspect_lock, self._context, name))

    def lead(self, name: str, value: object, *, stop: threading.Event | None = None,
             **options: Any) -> Leadership:
        """Waits to be elected leader, and stores `value` in the key `name` for the leader's term.

        The options are those of lock(), except `shared`, `limit` and `session`. If `name` is an ordinary key,
        it fails with `key-not-ephemeral`."""
        return Leadership(run_call(functools.partial(
            campaign, self._context, name, value, LockOptions(**options), enclosing_holds()), Stop(stop)))

    def leader(self, name: str) -> Entry | None:
        """Returns the entry of the election's current leader, or None."""
        return self.get(name)

    def observe(self, name: str, *, stop: threading.Event | None = None) -> Iterator[Entry | None]:
        """Yields the current leader's entry or None, and then each change, until `stop` is set."""
        stopping = Stop(stop)
        return Steps(Observer(self._context, name, stopping).steps, stopping)

    def session(self, ttl: float = TTL, *, lock_delay: float = 0, name: str | None = None,
                on_lost: OnLost = None) -> Session:
        """Opens a session for ephemeral keys, or for many locks to share. Use it in `with`.

        `on_lost` is a function, which runs on a new thread, or `"exit"`. That exits the process with code 122
        unless the session is closed in time. A loss also stops the blocks of the session's locks."""
        return Session(run_call(functools.partial(open_lease, self._context, ttl, PATIENCE,
                                                  lock_delay=lock_delay, name=name, on_lost=on_lost)))

    def register(self, key: str, value: object, *, ttl: float = TTL,
                 on_state: OnRegistered | None = None) -> Registration:
        """Puts an ephemeral key, and puts it again whenever it is gone. Use it in `with`.

        It replaces the key of another session, but fails with `key-not-ephemeral` for an ordinary key.
        `on_state(registered)` runs on another thread, first with True and then after each transition."""
        validate_callbacks(on_state=on_state)
        registrar = Registrar(self._context, key, value, ttl, on_state, Dispatcher())
        registration = Registration(registrar)
        call_in_background(registrar.open, registration.close)
        return registration

    def get(self, key: str, *, at: Point = OMITTED, timeout: float | None = None) -> Entry | None:
        """Returns the entry of a key, or None. It raises Unavailable after `timeout`, 15 by default.

        `at` reads the key as it was at a point: a revision, a datetime, an age such as `"12h"`, or a tag."""
        return run_call(lambda stop: Keys(self._context, stop, timeout).get(key, given('at', at)))

    def put(self, key: str, value: object, *, if_revision: int = OMITTED, guard: Lock = OMITTED,
            session: Session = OMITTED, ttl: float | None = None, content_type: str | None = None,
            author: str | None = None, reason: str | None = None, timeout: float | None = None) -> int:
        """Stores a value and returns the revision. Values other than bytes and str are encoded as JSON.
        Without `content_type`, an existing key keeps its content type, and the value must be valid for it.

        - `if_revision`: raises Conflict unless the key is at this revision. 0 means that it must not exist.
        - `guard`: raises LockLost unless all locks of this Lock are still held.
        - `session`: the key is deleted when this session expires or is closed.
        - `ttl`: the key is deleted after this time. A put without it makes the key permanent.
        - `author`, `reason`: one line each for the key's history.
        - `timeout`: as for get().

        None as `if_revision`, `guard` or `session` raises TypeError: omit the option instead."""
        options = _write_options(if_revision, guard, author, reason)
        return run_call(lambda stop: Keys(self._context, stop, timeout).put(
            key, value, options, session.id if given('session', session) else None, content_type, ttl))

    def delete(self, key: str, *, if_revision: int = OMITTED, guard: Lock = OMITTED,
               recursive: bool = False, author: str | None = None, reason: str | None = None,
               timeout: float | None = None) -> bool:
        """Deletes a key, and with `recursive` all keys below it. Returns False if it did not exist.

        More than 10,000 keys are deleted in several revisions. The other options are as for put()."""
        options = _write_options(if_revision, guard, author, reason)
        return run_call(lambda stop: Keys(self._context, stop, timeout).delete(key, options, recursive))

    def transact(self, conditions: Sequence[Mapping[str, Any]], then: Sequence[Mapping[str, Any]],
                 otherwise: Sequence[Mapping[str, Any]] = (), *, guard: Lock = OMITTED,
                 author: str | None = None, reason: str | None = None,
                 timeout: float | None = None) -> Outcome:
        """Runs a transaction. Conditions and operations are as in the HTTP API, and the rest as in put().

        The `ttl` of a put is in seconds."""
        options = _write_options(OMITTED, guard, author, reason)
        return run_call(lambda stop: Keys(self._context, stop, timeout).transact(
            conditions, then, otherwise, options))

    def entries(self, prefix: str = '', *, at: Point = OMITTED) -> Iterator[Entry]:
        """Yields all keys with the prefix, at a single revision. They are fetched in pages.

        `at` is a point, as for get()."""
        stop = Stop()
        send = functools.partial(self._context.members.call, stop=stop)
        return Steps(Pages(prefix, send, given('at', at)).next, stop)

    def apply(self, prefix: str, values: Mapping[str, object], *, prune: bool = False, dry_run: bool = False,
              if_as_at: Point = OMITTED, guard: Lock = OMITTED, author: str | None = None,
              reason: str | None = None, timeout: float | None = None) -> Applied:
        """Writes the differences between `values` and a prefix that ends in `/`, at a single revision.

        It takes up to 10,000 keys and 16 MiB. The names are relative to the prefix. Values other than bytes
        and str are encoded as JSON; for those two, a name's extension chooses the content type.

        - `prune`: deletes the other keys with the prefix, except ephemeral ones.
        - `dry_run`: makes every check, and changes nothing.
        - `if_as_at`: raises Conflict if the prefix has changed since this point.

        The other options are as for put()."""
        options = _write_options(OMITTED, guard, author, reason)
        return run_call(lambda stop: Deployments(self._context, stop, timeout).apply(
            prefix, values, prune, dry_run, given('if_as_at', if_as_at), options))

    def rollback(self, name: str, to: Point, *, guard: Lock = OMITTED, author: str | None = None,
                 reason: str | None = None, timeout: float | None = None) -> int:
        """Restores a key, or all keys with a prefix that ends in `/`, to their state at a point.

        It writes one new revision, and returns it. The options are as for put()."""
        options = _write_options(OMITTED, guard, author, reason)
        return run_call(lambda stop: Deployments(self._context, stop, timeout).rollback(name, to, options))

    def set_tag(self, name: str, prefix: str, *, at: Point = OMITTED, replace: bool = False,
                author: str | None = None, reason: str | None = None, timeout: float | None = None) -> Tag:
        """Tags the current state of a prefix that ends in `/`, or its state at the point `at`.

        Without `replace`, it fails with `tag-exists` if the prefix has a tag of this name."""
        return run_call(lambda stop: Deployments(self._context, stop, timeout).set_tag(
            name, prefix, given('at', at), replace, WriteOptions(author=author, reason=reason)))

    def tags(self, prefix: str = '', *, timeout: float | None = None) -> list[Tag]:
        """Returns the tags of a prefix, and of the prefixes above and below it, newest revision first."""
        return run_call(lambda stop: Deployments(self._context, stop, timeout).tags(prefix))

    def delete_tag(self, name: str, prefix: str, *, timeout: float | None = None) -> bool:
        """Deletes a tag. Returns False if it did not exist."""
        return run_call(lambda stop: Deployments(self._context, stop, timeout).delete_tag(name, prefix))

    def history(self, key: str, *, limit: int | None = None) -> list[KeyChange]:
        """Returns the retained changes of a key, newest first."""
        return run_call(lambda stop: Keys(self._context, stop).history(key, limit))

    def watch(self, prefix: str = '', *, since: Point | None = None, on_contact: OnContact | None = None,
              stop: threading.Event | None = None) -> Iterator[Reset | Revision]:
        """Yields a Reset and a snapshot, then each change exactly once, reconnecting as needed.

        - `since`: the `position` of a Revision, from which an earlier watch is resumed, or a point, as for
          get(). The changes after it are yielded without a snapshot, if they are still retained.
        - `on_contact(connected, error)`: runs on the iterating thread, with False when no member has
          responded for 2 s, and with True when one does again.
        - `stop`: setting this event ends the iteration."""
        validate_callbacks(on_contact=on_contact)
        stopping = Stop(stop)
        report = functools.partial(call_safely, on_contact) if on_contact else None
        watch = Watch(self._context, prefix, stopping, since=since, on_contact=report)
        return Steps(watch.steps, stopping)

    def cache(self, prefix: str, *, on_change: OnChange | None = None, on_state: OnState | None = None,
              file: str | os.PathLike[str] | None = None, timeout: float = PATIENCE) -> Cache:
        """Loads the keys with the prefix, and keeps them current through any outage. Use it in `with`.

        - `on_change(changes, revision)`: gets each later revision in order, once it is visible. After a
          reload it gets the difference. The cache applies no further revision until it returns.
        - `on_state(state)`: gets each transition. It may run at the same time as `on_change`.
        - `file`: keeps a copy. If the cluster does not respond within 2 s, the cache starts from it, stale.
          A file that is neither empty nor a cache of this prefix raises `bad-file`.
        - `timeout`: how long to try the first load during an outage, before Unavailable is raised.

        Without a valid file, a denial, `bad-file` or `partial-rights` is raised at once. An invalid prefix
        always is. The callbacks run on other threads. Their exceptions are logged."""
        validate_callbacks(on_change=on_change, on_state=on_state)
        replica = Replica(self._context, prefix, on_change, on_state, file, Dispatcher)
        call_in_background(functools.partial(replica.open, timeout), replica.close)
        return Cache(replica)
