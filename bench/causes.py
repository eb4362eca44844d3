"""Attributes the time of a slow response to its causes, from a perf recording of the whole machine."""
import bisect
import re
from collections import Counter
from collections.abc import Iterable
from typing import NamedTuple

PERIOD_S = 0.001  # A timer samples each core at this period, whether it is busy or idle.
SLOW_SYNC_S = 0.002
# A commit writes, syncs and removes its files with these system calls.
CALLS = 'fdatasync', 'fsync', 'sync_file_range', 'writev', 'pwrite64', 'ftruncate', 'unlinkat', 'close'
EVENTS = [f'cpu-clock/period={round(PERIOD_S * 1e9)}/',
          *(f'syscalls:sys_{edge}_{call}' for call in CALLS for edge in ('enter', 'exit')),
          'syscalls:sys_enter_pwritev']  # The journal's write blocks on the disk, so it counts as sync time.
FIELDS = 'comm,tid,cpu,time,event'  # These fields are requested from perf script.
LINE = re.compile(r'\s*(?P<name>.+?)\s+(?P<thread>-?\d+)\s+\[(?P<core>\d+)\]\s+'
                  r'(?P<time>[\d.]+):\s+(?P<event>\S+)')
LOG, STATE, KEEPER = 'gaveld-log', 'gaveld-state', 'gaveld-keeper'

Span = tuple[float, float]


class Shares(NamedTuple):
    """Divides the seconds of one response. Each moment counts for the first cause that applies."""

    machine: float  # A core produced no samples, so it was not running.
    commit: float  # A majority of the logs was in a slow sync while a state was written to the same disk.
    cut: float  # They were in a slow sync while a log was truncated or its journal was checkpointed.
    disk: float  # They were in a slow sync without either activity.
    rest: float
    threads: Counter[str]  # This counts the samples during the rest, by thread name.

    @property
    def own(self) -> float:
        """Returns the time that neither the machine nor the disk explains."""
        return self.commit + self.cut + self.rest


def where_at_least(count: int, spans: Iterable[Span]) -> list[Span]:
    """Returns the intervals in which at least `count` spans overlap, in order."""
    found: list[Span] = []
    depth, since = 0, 0.0
    for time, step in sorted(edge for begin, end in spans for edge in ((begin, 1), (end, -1))):
        depth += step
        if step > 0 and depth == count:
            since = time
        elif step < 0 and depth == count - 1:
            found.append((since, time))
    return found


def covers(spans: list[Span], time: float) -> bool:
    after = bisect.bisect_right(spans, time, key=lambda span: span[0])
    return after > 0 and time < spans[after - 1][1]


class Trace:
    """Parses the output of perf script. `majority` is the number of logs that a response needs."""

    def __init__(self, lines: Iterable[str], majority: int) -> None:
        self.samples: list[tuple[float, str]] = []
        self.syncs: list[Span] = []  # These are the syncs of the logs.
        stalls: list[Span] = []
        writes: dict[str, list[Span]] = {STATE: [], KEEPER: []}
        sampled: dict[str, float] = {}
        entered: dict[str, float] = {}
        written: dict[str, float] = {}
        for line in filter(None, map(LINE.match, lines)):
            name, thread, core, time = line['name'], line['thread'], line['core'], float(line['time'])
            if line['event'].startswith('cpu-clock'):
                self.samples.append((time, 'idle' if name == 'swapper' else name))
                if time - sampled.get(core, time) > 2 * PERIOD_S:
                    stalls.append((sampled[core] + PERIOD_S, time))
                sampled[core] = time
            elif 'sys_enter_pwritev' in line['event']:
                written[thread] = time
            elif 'sys_enter' in line['event']:
                entered[thread] = written.pop(thread, time)
            elif thread in entered and name in writes:
                writes[name].append((entered.pop(thread), time))
            elif thread in entered and name == LOG and 'fdatasync' in line['event']:
                self.syncs.append((entered.pop(thread), time))
        self.samples.sort()
        self.stalls = where_at_least(1, stalls)
        self.commits = where_at_least(1, writes[STATE])
        self.cuts = where_at_least(1, writes[KEEPER])
        self.waits = where_at_least(majority, ((a, b) for a, b in self.syncs if b - a > SLOW_SYNC_S))

    def has(self, answer: Span) -> bool:
        return bool(self.samples) and self.samples[0][0] <= answer[0] and answer[1] <= self.samples[-1][0]

    def cause_at(self, time: float) -> str:
        if covers(self.stalls, time):
            return 'machine'
        if not covers(self.waits, time):
            return 'rest'
        if covers(self.commits, time):
            return 'commit'
        return 'cut' if covers(self.cuts, time) else 'disk'

    def shares_of(self, answer: Span) -> Shares:
        begin, end = answer
        steps = max(1, round(10 * (end - begin) / PERIOD_S))
        step = (end - begin) / steps
        causes = Counter(self.cause_at(begin + (i + 0.5) * step) for i in range(steps))
        first, last = (bisect.bisect_left(self.samples, (time, '')) for time in answer)
        threads = Counter(name for time, name in self.samples[first:last] if self.cause_at(time) == 'rest')
        return Shares(causes['machine'] * step, causes['commit'] * step, causes['cut'] * step,
                      causes['disk'] * step, causes['rest'] * step, threads)
