"""Bounds the connections that the coroutines of a Loop use."""
import contextlib
import math
import sys
import time
from collections import OrderedDict

from .errors import Unavailable
from .scheduling import Stop, is_on_loop

# A higher limit on open files does not raise the number of connections further.
MOST_FILES = 4096


def share_of_files(divisor: int) -> int:
    """Returns a fraction of the process's limit on open files."""
    limit = 512  # This is the limit of select() on Windows.
    if sys.platform != 'win32':
        import resource
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    return max((limit if 0 < limit < MOST_FILES else MOST_FILES) // divisor, 1)


class Slots:
    """Is a fair semaphore for the coroutines of one Loop. A blocking call has its own thread and passes."""

    def __init__(self, size: int) -> None:
        self._size = self._free = size
        self._queue: OrderedDict[Stop, None] = OrderedDict()

    def supply(self) -> float:
        """Returns the fraction of the interested coroutines that have a slot."""
        return self._size / (self._size + len(self._queue)) if is_on_loop() else 1

    async def take(self, stop: Stop, end: float = math.inf) -> contextlib.AbstractContextManager[None]:
        """Waits for a slot until the monotonic time `end`. Use the result in `with`."""
        if not is_on_loop():
            return contextlib.nullcontext()
        if self._free:
            self._free -= 1
            return self
        self._queue[stop] = None
        try:
            while stop in self._queue:
                if time.monotonic() >= end:
                    raise Unavailable('unreachable', 'all connections are in use') from TimeoutError()
                await stop.pause(end - time.monotonic())
        except BaseException:
            self._queue.pop(stop) if stop in self._queue else self.__exit__()
            raise
        return self

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        if self._queue:
            self._queue.popitem(last=False)[0].wake()
        else:
            self._free += 1
