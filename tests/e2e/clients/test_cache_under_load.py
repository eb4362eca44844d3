"""Services in all clients cache 5,000 keys, while a key is rewritten at full speed, members are killed and
frozen, and access tokens are rotated.
"""
import bisect
import contextlib
import hashlib
import itertools
import json
import random
import signal
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

import pytest

from e2e.clients.driver import LANGUAGES, Driver, b64, endpoints_of
from support.access import ALL_KEYS, AccessCluster, Caller
from support.asking import ask, await_that
from support.member import Member
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures how soon a cache becomes stale')

KEYS = 5000
BUSY_KEY = 'app/busy'
MAX_LAG_S = 5
# A cache that stays with a frozen member must exceed the lag, although the writers also lose up to 3 s.
FREEZE_S = MAX_LAG_S + 4
SAMPLE_EVERY_S = 0.25

Values = dict[str, str | None]


@dataclass
class Write:
    revision: int
    acknowledged_at: float
    values: Values


class Writer:
    """Sends each transaction until a member responds. Its idempotency key makes every revision known."""

    def __init__(self, cluster: AccessCluster, caller: Caller, writes: list[Write]) -> None:
        self._members, self._caller, self._writes = itertools.cycle(cluster.members), caller, writes
        self._connection = next(self._members).connect(1)
        self._client, self._sequence, self._revision = uuid.uuid4().hex, 0, 0

    def write(self, values: Values) -> None:
        self._sequence += 1
        key = f'gavel-seq.{self._client}.{self._sequence}.{self._revision}'
        body = json.dumps({'then': [
            {'delete': {'key': name}} if value is None
            else {'put': {'key': name, 'value': value, 'encoding': 'base64'}}
            for name, value in values.items()]}).encode()

        def is_acknowledged() -> bool:
            answer = ask(self._connection, 'POST', '/v1/transactions', body,
                         {**self._caller.fields(), 'Idempotency-Key': key})
            assert answer.status in (200, 0, 503, 504), answer
            if answer.ok:
                self._revision = answer.json()['revision']
            else:
                self._connection.close()
                self._connection = next(self._members).connect(1)
            return answer.ok

        await_that('a write is acknowledged', is_acknowledged)
        self._writes.append(Write(self._revision, time.time(), values))


class Service:
    """Runs one cache with its own identity, and samples it."""

    def __init__(self, cluster: AccessCluster, language: str, stack: contextlib.ExitStack) -> None:
        self.language, self._cluster = language, cluster
        self._token_file = cluster.folder / f'{language}.token'
        self._caller = cluster.enrol(language, {'config': 'app/', 'allow': ['read']})
        self._token_file.write_text(self._caller.token)
        self.driver = stack.enter_context(Driver(cluster, language, {
            'GAVEL_ENDPOINTS': endpoints_of(cluster), 'GAVEL_TOKEN_FILE': str(self._token_file)}))
        self.samples: list[dict[str, Any]] = []

    def sample(self) -> dict[str, Any]:
        self.samples.append(self.driver.read(digest=True))
        return self.samples[-1]

    def is_ready_at(self, revision: int) -> bool:
        sample = self.sample()
        return bool(sample['state'] == 'ready' and sample['revision'] >= revision)

    def rotate_token(self) -> None:
        old, self._caller = self._caller, self._cluster.token_for(self.language)
        partial = self._token_file.with_suffix('.partial')
        partial.write_text(self._caller.token)
        partial.rename(self._token_file)
        self._cluster.revoke(old)


@contextlib.contextmanager
def repeating(actions: list[tuple[Callable[[], object], float]]) -> Iterator[None]:
    """Repeats each action on a thread of its own, with its pause in seconds, until the block exits."""
    stop = threading.Event()

    def repeat(action: Callable[[], object], pause: float) -> None:
        while not stop.wait(pause):
            action()

    with ThreadPoolExecutor(len(actions)) as pool:
        futures = [pool.submit(repeat, *each) for each in actions]
        try:
            yield
        finally:
            stop.set()
    for future in futures:
        future.result()


def random_values(chance: random.Random) -> Values:
    """Always has a put, because a transaction that only deletes missing keys has no revision of its own."""
    put, other, deleted = (f'app/{number}' for number in chance.sample(range(KEYS), 3))
    return {put: b64(chance.randbytes(8)), other: b64(chance.randbytes(8)), deleted: None}


def expected_digests(writes: list[Write], revisions: set[int]) -> dict[int, str]:
    lines: dict[str, str] = {}
    digests = {}
    remaining = sorted(writes, key=lambda each: each.revision, reverse=True)
    for revision in sorted(revisions):
        while remaining and remaining[-1].revision <= revision:
            write = remaining.pop()
            for key, value in write.values.items():
                lines[key] = '' if value is None else f'{key} {write.revision} {value}\n'
        digests[revision] = hashlib.sha256(''.join(sorted(lines.values())).encode()).hexdigest()
    return digests


def lags_while_ready(writes: list[Write], samples: list[dict[str, Any]]) -> list[float]:
    """For each ready sample, returns the age of the oldest acknowledged write that it lacks."""
    writes = sorted(writes, key=lambda each: each.revision)
    revisions = [each.revision for each in writes]
    oldest_from = [*itertools.accumulate((each.acknowledged_at for each in reversed(writes)), min,
                                         initial=float('inf'))][::-1]
    return [max(0, each['at'] - oldest_from[bisect.bisect_right(revisions, each['revision'])])
            for each in samples if each['state'] == 'ready']


def freeze(member: Member) -> None:
    member.send(signal.SIGSTOP)
    time.sleep(FREEZE_S)
    member.send(signal.SIGCONT)


@pytest.mark.serial
@pytest.mark.timed_campaign
def test_every_cache_equals_the_cluster_at_its_revision_and_says_when_it_is_stale(run: Run) -> None:
    with AccessCluster(run) as cluster, contextlib.ExitStack() as stack:
        cluster.deny_by_default()
        writes: list[Write] = []
        caller = cluster.enrol('writer', ALL_KEYS)
        busy, other = Writer(cluster, caller, writes), Writer(cluster, caller, writes)
        for first in range(0, KEYS, 100):
            other.write({f'app/{number}': b64(b'initial') for number in range(first, first + 100)})
        services = [Service(cluster, language, stack) for language in LANGUAGES]
        numbers, chance = itertools.count(), random.Random(run.chance.random())

        with repeating([(lambda: busy.write({BUSY_KEY: b64(b'%d' % next(numbers))}), 0),
                        (lambda: other.write(random_values(chance)), 0.05)]):
            for service in services:
                service.driver.cache('app/', quiet=True)
            with repeating([(each.sample, SAMPLE_EVERY_S) for each in services]):
                # A client moves to the next member after a failure, so the faults follow the caches.
                faults = zip(itertools.cycle(cluster.members), itertools.cycle([Member.kill, freeze]))
                end = time.monotonic() + max(run.seconds, 2 * FREEZE_S)
                while time.monotonic() < end:
                    member, fault = next(faults)
                    fault(member)
                    cluster.start()
                    written = len(writes)
                    await_that('writes succeed again', lambda: len(writes) > written + 100)
                    for service in services:
                        service.rotate_token()

        other.write(random_values(chance))
        for service in services:
            await_that(f'{service.language} is current', lambda: service.is_ready_at(writes[-1].revision), 20)
        digests = expected_digests(writes, {each['revision'] for one in services for each in one.samples})
        for service in services:
            samples, lags = service.samples, lags_while_ready(writes, service.samples)
            print(f'{service.language}: {len(lags)} of {len(samples)} samples were ready, '
                  f'at most {max(lags):.2f} s behind {len(writes)} writes')
            revisions = [each['revision'] for each in samples]
            assert revisions == sorted(revisions), service.language
            for sample in samples:
                assert sample['digest'] == digests[sample['revision']], (service.language, sample)
            assert max(lags) <= MAX_LAG_S and len(lags) > len(samples) / 2, service.language
