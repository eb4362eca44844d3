"""Tracks who holds each lock, who waits and who is next, as the manual specifies. It sends no requests."""
from collections.abc import Iterable
from copy import deepcopy
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Want:
    """Describes one lock of an acquire."""

    name: str
    shared: bool = False
    limit: int = 0  # 0 means that there is no limit.


@dataclass(frozen=True)
class Ask:
    """Describes an acquire of one lock, or of several locks atomically."""

    session: str
    wants: tuple[Want, ...]

    def want(self, name: str) -> Want:
        return next(want for want in self.wants if want.name == name)


@dataclass(frozen=True)
class Hold:
    session: str
    token: int
    want: Want

    @property
    def mode(self) -> str:
        return 'shared' if self.want.shared else 'exclusive'


@dataclass
class Lock:
    holds: list[Hold] = field(default_factory=list)
    queue: list[Ask] = field(default_factory=list)
    last: tuple[str, int, str] | None = None  # This holds the session, token and reason of the last release.
    delayed: bool = False

    def hold(self, session: str) -> Hold | None:
        return next((hold for hold in self.holds if hold.session == session), None)

    def waits(self, session: str) -> Ask | None:
        return next((ask for ask in self.queue if ask.session == session), None)

    def has_capacity(self, want: Want) -> bool:
        if self.delayed:
            return False
        if not self.holds:
            return True
        sharing = want.shared and all(hold.want.shared for hold in self.holds)
        return sharing and (not want.limit or len(self.holds) < want.limit)


@dataclass
class Session:
    ends_with_locks: bool = False


class Locks:
    """Holds all locks and sessions. Its methods follow the commands of the state machine."""

    def __init__(self) -> None:
        self.locks: dict[str, Lock] = {}
        self.sessions: dict[str, Session] = {}

    def lock(self, name: str) -> Lock:
        return self.locks.setdefault(name, Lock())

    def held(self, session: str) -> list[str]:
        return [name for name, lock in self.locks.items() if lock.hold(session)]

    def awaited(self, session: str) -> list[str]:
        return [name for name, lock in self.locks.items() if lock.waits(session)]

    def limit(self, name: str) -> int | None:
        """Returns the limit set by the sessions that share the lock or wait to share it, or None."""
        lock = self.lock(name)
        wants = [hold.want for hold in lock.holds] + [ask.want(name) for ask in lock.queue]
        return next((want.limit for want in wants if want.shared), None)

    def has_all(self, ask: Ask) -> int:
        """Returns the token if one grant gave the session all the requested locks, and otherwise 0."""
        holds = [self.lock(want.name).hold(ask.session) for want in ask.wants]
        tokens = {hold.token if hold else 0 for hold in holds}
        return tokens.pop() if len(tokens) == 1 else 0

    def refusals(self, ask: Ask) -> set[str]:
        """Returns each reason why the acquire can never succeed. The response may give any of them."""
        if ask.session not in self.sessions:
            return {'session-not-found'}
        codes = set()
        for want in ask.wants:
            lock = self.lock(want.name)
            hold, waiting = lock.hold(ask.session), lock.waits(ask.session)
            mine = hold.want if hold else waiting.want(want.name) if waiting else None
            if mine and mine.shared != want.shared:
                codes.add('mode-mismatch')
            if want.shared and self.limit(want.name) not in (None, want.limit):
                codes.add('limit-mismatch')
            if hold and not self.has_all(ask):
                codes.add('already-held')
            if waiting and {each.name for each in waiting.wants} != {each.name for each in ask.wants}:
                codes.add('already-waiting')
        return codes

    def is_free(self, ask: Ask) -> bool:
        """Returns whether the acquire would be granted without waiting."""
        return all(not self.lock(want.name).queue and self.lock(want.name).has_capacity(want)
                   for want in ask.wants)

    def is_waiting(self, ask: Ask) -> bool:
        return self.lock(ask.wants[0].name).waits(ask.session) is not None

    def grant(self, ask: Ask, token: int) -> None:
        for want in ask.wants:
            self.lock(want.name).holds.append(Hold(ask.session, token, want))

    def enqueue(self, ask: Ask) -> None:
        for want in ask.wants:
            self.lock(want.name).queue.append(ask)

    def serve(self, token: int) -> list[Ask]:
        """Grants each acquire that is first in all of its queues, until no more can be granted."""
        granted = []
        while ask := self.next_one():
            self.leave(ask)
            self.grant(ask, token)
            granted.append(ask)
        return granted

    def next_one(self) -> Ask | None:
        for lock in self.locks.values():
            if lock.queue and all(self.lock(want.name).queue[0] is lock.queue[0]
                                  and self.lock(want.name).has_capacity(want)
                                  for want in lock.queue[0].wants):
                return lock.queue[0]
        return None

    def leave(self, ask: Ask) -> None:
        for want in ask.wants:
            self.lock(want.name).queue.remove(ask)

    def release(self, name: str, session: str, reason: str) -> Hold:
        lock = self.lock(name)
        hold = lock.hold(session)
        assert hold is not None
        lock.holds.remove(hold)
        lock.last = (session, hold.token, reason)
        return hold

    def release_all(self, session: str, reason: str) -> list[tuple[str, Hold]]:
        """Applies the end of a session, and returns the holds that it releases."""
        for name in self.awaited(session):
            waiting = self.lock(name).waits(session)
            if waiting:
                self.leave(waiting)
        self.sessions.pop(session, None)
        return [(name, self.release(name, session, reason)) for name in self.held(session)]

    def ended_with_locks(self, sessions: Iterable[str]) -> list[str]:
        """Removes and returns the sessions that end now, because they hold and await no lock."""
        gone = [session for session in sessions
                if session in self.sessions and self.sessions[session].ends_with_locks
                and not self.held(session) and not self.awaited(session)]
        for session in gone:
            del self.sessions[session]
        return gone

    def would_deadlock(self, ask: Ask) -> bool:
        """Returns whether the acquire would deadlock, even if every session that is not waiting released all.
        """
        then = deepcopy(self)
        then.enqueue(ask)
        for lock in then.locks.values():
            lock.delayed = False
        while then.is_waiting(ask):
            idle = [(name, hold.session) for name, lock in then.locks.items() for hold in lock.holds
                    if not then.awaited(hold.session)]
            for name, session in idle:
                then.release(name, session, 'released')
            if not then.serve(0) and not idle:
                return True
        return False
