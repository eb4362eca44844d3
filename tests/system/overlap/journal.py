"""Reads and checks the journal of an overlap campaign.

All processes append to one file, so the order of its lines is the order of the events, and no check depends
on a clock. A line is `TIME SUBJECT EVENT [VALUE...]`, where the subject is a job or `cluster`.

written by    event
the job       begin TOKEN              It is inside its block or command.
              work                     It is still there. This is repeated five times a second.
              wrote REVISION           Its guarded write, the last step of its work, has succeeded.
the campaign  start LOCK CLIENT ROUTE  The job's process is about to start.
              exit CODE                That process has exited. Its descendants may still run.
              fault KIND               The fault is about to be applied to the subject.
              applied KIND             The fault is over, and its effect was observed.
              replayed STATUS          This is the response to a write with a frozen job's guard.
"""
import itertools
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

CLUSTER = 'cluster'
FREEZE_CLIENT, RESTORE = 'freeze-client', 'restore'
REFUSED = 409


class Moment(NamedTuple):
    line: int
    seconds: float


@dataclass
class Job:
    name: str
    lock: str
    client: str
    route: str
    token: int = 0
    span: list[Moment] = field(default_factory=list)  # These are the first and the last sign of work.
    wrote: int | None = None
    exit_code: int | None = None
    faults: dict[str, int] = field(default_factory=dict)  # The line at which each fault began.
    replayed: int | None = None

    def __str__(self) -> str:
        return f'{self.name} ({self.client}, {self.route}, {"+".join(self.faults) or "no fault"})'


class Violation(NamedTuple):
    rule: str
    jobs: tuple[Job, ...]
    detail: str

    def __str__(self) -> str:
        return f'{self.rule}: {" and ".join(map(str, self.jobs))}: {self.detail}'


class Journal:
    def __init__(self, lines: Iterable[str] = ()) -> None:
        self.jobs: dict[str, Job] = {}
        self.applied: Counter[tuple[str, str]] = Counter()  # The key is a fault, and a client or `cluster`.
        self._lines = 0
        self._is_restoring = False
        for line in lines:
            self.add(line)

    def add(self, line: str) -> None:
        self._lines += 1
        seconds, subject, event, *values = line.split()
        if subject == CLUSTER:
            self._add_to_cluster(event, values[0])
        elif event == 'start':
            self.jobs[subject] = Job(subject, *values)
        else:
            self._add_to_job(self.jobs[subject], Moment(self._lines, float(seconds)), event, *values)

    def _add_to_cluster(self, event: str, fault: str) -> None:
        self.applied[fault, CLUSTER] += event == 'applied'
        self._is_restoring = (event, fault) == ('fault', RESTORE)
        if self._is_restoring:
            for job in self.jobs.values():
                if job.span and job.exit_code is None:
                    job.faults.setdefault(RESTORE, self._lines)

    def _add_to_job(self, job: Job, now: Moment, event: str, value: str = '') -> None:
        if event in ('begin', 'work', 'wrote'):
            job.span = [job.span[0] if job.span else now, now]
        match event:
            case 'begin':
                job.token = int(value)
                if self._is_restoring:  # The old cluster may have granted this lock.
                    job.faults[RESTORE] = now.line
            case 'wrote':
                job.wrote = int(value)
            case 'exit':
                job.exit_code = int(value)
            case 'fault':
                job.faults[value] = now.line
            case 'applied':
                self.applied[value, job.client] += 1
            case 'replayed':
                job.replayed = int(value)
            case _:
                assert event == 'work', event

    def holders(self) -> list[Job]:
        """Returns the jobs that got their lock, in the order in which they began."""
        return sorted((job for job in self.jobs.values() if job.span), key=lambda job: job.span[0])

    def completed(self) -> Counter[tuple[str, str]]:
        """Counts the jobs that did all their work, by client and route."""
        return Counter((job.client, job.route) for job in self.holders()
                       if job.wrote is not None and job.exit_code == 0)

    def violations(self) -> list[Violation]:
        by_lock = defaultdict(list)
        for job in self.holders():
            by_lock[job.lock].append(job)
        return [*(found for jobs in by_lock.values() for pair in itertools.combinations(jobs, 2)
                  for found in violations_between(*pair)),
                *(found for jobs in by_lock.values() for found in tokens_that_do_not_grow(jobs)),
                *(found for job in self.jobs.values() for found in violations_of(job))]

    def gaps(self, faults: Sequence[str], clients: Sequence[str], routes: Sequence[str],
             jobs_each: int) -> list[str]:
        """Returns what the campaign has not done, so that the absence of violations would mean too little."""
        applied, completed = {fault for fault, _ in +self.applied}, self.completed()
        return [*(f'{fault} was never applied' for fault in faults if fault not in applied),
                *(f'{client} completed only {completed[client, route]} jobs on the route {route}'
                  for client in clients for route in routes if completed[client, route] < jobs_each)]


def violations_between(earlier: Job, later: Job) -> Iterator[Violation]:
    began, last = later.span[0], earlier.span[1]
    was_frozen = earlier.faults.get(FREEZE_CLIENT, began.line) < began.line
    if began < last and not was_frozen:
        seconds = min(last, later.span[1]).seconds - began.seconds
        yield Violation('overlap', (earlier, later), f'both worked for {seconds:.1f} s')
    # A fencing token is the revision of its grant.
    if earlier.wrote is not None and earlier.token < later.token <= earlier.wrote:
        yield Violation('stale write', (earlier, later), f'revision {earlier.wrote}, token {later.token}')


def tokens_that_do_not_grow(jobs: list[Job]) -> Iterator[Violation]:
    for earlier, later in itertools.pairwise(jobs):
        if later.token <= earlier.token:
            yield Violation('token', (earlier, later), f'{later.token} follows {earlier.token}')


def violations_of(job: Job) -> Iterator[Violation]:
    if job.replayed not in (None, REFUSED):
        yield Violation('stale write', (job,), f'its guard got {job.replayed} after the next grant')
    if job.exit_code is None:
        yield Violation('hang', (job,), 'it never exited')
    elif job.exit_code != 0 and job.span and not job.faults:
        yield Violation('loss without cause', (job,), f'it exited with {job.exit_code}')
    elif job.exit_code == 0 and job.wrote is None:
        yield Violation('silent loss', (job,), 'it exited with 0 before its work was done')
