"""Measures time, including the time for which the machine is suspended."""
import time
from collections.abc import Callable

Clock = Callable[[], float]


def clock_of_sleep() -> float:
    """Returns the seconds of a clock that advances while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, 'CLOCK_BOOTTIME') else time.time()


def duration(seconds: float) -> str:
    return f'{round(seconds * 1000)}ms'


def seconds_in(text: str | None) -> float | None:
    """The cluster writes a duration of a second or more as, for example, `1.5s`."""
    return None if text is None else float(text[:-1])


class Stamp:
    """Records a moment by two clocks, because one may stop during a suspend and the other may be set back."""

    def __init__(self, clock: Clock) -> None:
        self._clock, self._monotonic, self._with_sleep = clock, time.monotonic(), clock()

    def later(self, seconds: float) -> 'Stamp':
        """Returns the moment that many seconds after this one, or the present if that is earlier."""
        stamp = Stamp(self._clock)
        stamp._monotonic = min(stamp._monotonic, self._monotonic + seconds)
        stamp._with_sleep = min(stamp._with_sleep, self._with_sleep + seconds)
        return stamp

    def age(self) -> float:
        return max(time.monotonic() - self._monotonic, self._clock() - self._with_sleep)
