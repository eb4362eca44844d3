"""Implements leader election: a lock, and an ephemeral key with the same name."""
import contextlib

from .acquiring import Acquire
from .callbacks import log
from .config import Entry, Revision
from .context import Context
from .errors import GavelError
from .hold import Hold, LockOptions
from .keys import Keys, WriteOptions, key_target
from .scheduling import Stop
from .watch import KeyWatch

# The look at the existing key only serves a warning, so it may delay the leader by at most this long.
LOOK_TIME = 1.0


async def campaign(context: Context, name: str, value: object, options: LockOptions, stop: Stop) -> Hold:
    if options.session or options.shared or options.limit:
        raise ValueError('an election cannot use a shared lock or an existing session')
    hold = await Acquire(context, name, options, stop).run()
    hold.is_election = True
    try:
        with contextlib.suppress(GavelError):
            existing = await Keys(context, stop, LOOK_TIME).read(f'{key_target(name)}?meta=true')
            if not existing.json().get('session'):
                log.warning('the election overwrites the ordinary key %s, and deletes it when the term ends',
                            name)
        await proclaim(hold, value, stop)
        hold.check()
    except BaseException:
        await hold.release()
        raise
    return hold


async def proclaim(hold: Hold, value: object, stop: Stop) -> int:
    return await Keys(hold.lease.context, stop).put(hold.names[0], value, WriteOptions(guard=hold))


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
