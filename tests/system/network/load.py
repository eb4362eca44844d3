"""Runs clients that read, write and lock through any current member, and checks their responses."""
import itertools
import random
import threading
import time
from collections import Counter

from support.history import Operation, find_violation, operations_of
from support.hosts import NetworkCluster

KEYS = 3
TTL_S = 3


class Load:
    def __init__(self, fleet: NetworkCluster) -> None:
        self.fleet = fleet
        self.over = threading.Event()
        self.histories: list[list[Operation]] = [[] for _ in range(KEYS)]
        self.statuses: Counter[int] = Counter()
        # Each entry has a fencing token and the period in which the lock was certainly held.
        self.holds: list[tuple[int, float, float]] = []

    def read_and_write(self, client: int) -> None:
        chance = random.Random(client)
        for number in itertools.count():
            if self.over.wait(0.03):
                return
            key, member = chance.randrange(KEYS), chance.choice(self.fleet.members)
            value = f'{client}.{number}'.encode() if chance.random() < 0.5 else b''
            asked = time.monotonic()
            answer = member.ask('PUT' if value else 'GET', f'/v1/config/register/{key}', value, seconds=1)
            self.statuses[answer.status] += 1
            self.histories[key] += operations_of(value, answer, asked)

    def lock(self, client: int) -> None:
        chance = random.Random(client)
        while not self.over.wait(0.05):
            asked = time.monotonic()
            answer = chance.choice(self.fleet.members).ask('PUT', f'/v1/locks/a?ttl={TTL_S}s', seconds=1)
            if not answer.ok:
                continue
            token, granted = answer.json()['token'], time.monotonic()
            self.over.wait(chance.uniform(0, 0.3))
            if granted < asked + TTL_S:
                self.holds.append((token, granted, min(time.monotonic(), asked + TTL_S)))
            chance.choice(self.fleet.members).ask('DELETE', f'/v1/locks/a?token={token}', seconds=1)

    def check(self) -> None:
        assert self.holds and self.statuses[200] > 100
        assert set(self.statuses) <= {0, 200, 201, 404, 503, 504}, self.statuses
        for history in self.histories:
            assert not find_violation(history), find_violation(history)
        for earlier, later in itertools.pairwise(sorted(self.holds)):
            assert earlier[0] < later[0] and earlier[2] <= later[1], f'two held the lock: {earlier}, {later}'
