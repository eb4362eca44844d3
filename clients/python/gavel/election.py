"""Implements leader election: a lock, and an ephemeral key with the same name."""
from collections.abc import Sequence

from .acquiring import Acquire
from .config import Entry, Revision
from .context import Context
from .ephemeral import put_ephemeral
from .hold import Hold, LockOptions
from .keys import Keys, WriteOptions
from .scheduling import Stop
from .watch import KeyWatch


async def campaign(context: Context, name: str, value: object, options: LockOptions,
                   enclosing: Sequence[Hold], stop: Stop) -> Hold:
    if options.session or options.shared or options.limit:
        raise ValueError('an election cannot use a shared lock or an existing session')
    hold = await Acquire(context, name, options, enclosing, stop).run()
    hold.is_election = True
    try:
        await proclaim(hold, value, stop)
        hold.check()
    except BaseException:
        await hold.release()
        raise
    return hold


async def proclaim(hold: Hold, value: object, stop: Stop) -> int:
    return await put_ephemeral(Keys(hold.lease.context, stop), hold.names[0], value, hold.lease.id,
                               WriteOptions(guard=hold, if_revision=hold.key_revision))


class Observer:
    """Follows the key of an election."""

    def __init__(self, context: Context, name: str, stop: Stop) -> None:
        self._watch = KeyWatch(context, name, stop)
        self._last: list[Entry | None] = []

    async def steps(self) -> list[Entry | None]:
        """Waits for changes. A snapshot that shows the same leader as before is not a change."""
        leaders: list[Entry | None] = []
        while not leaders:
            for step in await self._watch.steps():
                if isinstance(step, Revision) and (latest := [step.changes[-1].entry]) != self._last:
                    self._last = latest
                    leaders += latest
        return leaders
