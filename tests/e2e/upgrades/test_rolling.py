"""Three members under load get a rolling upgrade, a rollback and another upgrade, which is then finalised."""
import itertools
import random
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from e2e.upgrades.state import listed
from e2e.upgrades.usage import change_binary, expect_one_state, finalise_upgrade, start_at_level
from support.asking import Answer, ask, await_that
from support.cluster import Cluster
from support.history import Operation, find_violation, operations_of
from support.levels import PREVIOUS, gaveld_of
from support.run import Run

CLIENTS = 3
KEYS = 2
LONGEST_PAUSE_S = 0.5


class Load:
    """Runs clients that know all members, and that retry a write under its idempotency key."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.over = threading.Event()
        self.histories: list[list[Operation]] = [[] for _ in range(KEYS)]
        self.made: list[str] = []
        self.served: Counter[int] = Counter()
        self.waits: list[float] = []

    def work(self, client: int) -> None:
        chance = random.Random(client)
        connections = [member.connect() for member in self.cluster.members]
        connections = connections[client:] + connections[:client]

        def insist(method: str, key: str, value: bytes, headers: dict[str, str]) -> Answer:
            asked = time.monotonic()
            while (answer := ask(connections[0], method, f'/v1/config/{key}', value, headers)
                   ).status in (0, 503, 504):
                assert time.monotonic() < asked + 60, f'{method} {key}: {answer}'
                connections.append(connections.pop(0))
            self.waits.append(time.monotonic() - asked)
            assert answer.ok or (method, answer.status) == ('GET', 404), f'{method} {key}: {answer}'
            return answer

        for number in itertools.count():
            if self.over.is_set():
                return
            name, key = f'{client}.{number}', chance.randrange(KEYS)
            # Every other write has a sequenced key.
            once = f'gavel-seq.{client:016}.{number}.0' if number % 2 else f'made-{name}'
            # A write that was executed twice would find its own key.
            insist('PUT', f'made/{name}', b'v', {'If-None-Match': '*', 'Idempotency-Key': once})
            self.made.append(f'made/{name}')
            value, asked = name.encode() if chance.random() < 0.5 else b'', time.monotonic()
            answer = insist('PUT' if value else 'GET', f'register/{key}', value,
                            {'Idempotency-Key': name} if value else {})
            self.histories[key] += operations_of(value, answer, asked)
            self.served[client] += 1
            if number % 20 == 19:  # Otherwise no client would return to a member that had stopped.
                connections.append(connections.pop(0))


def upgrade(run: Run, order: tuple[int, ...]) -> list[float]:
    """Returns the longest wait of each round. In `order`, 0 is the member that leads at first."""
    with Cluster(run) as cluster, ThreadPoolExecutor(CLIENTS) as pool:
        start_at_level(cluster, PREVIOUS)
        leader = cluster.leader()
        places = sorted(cluster.members, key=lambda each: each is not leader)
        load = Load(cluster)
        clients = [pool.submit(load.work, each) for each in range(CLIENTS)]

        def let_all_be_served() -> None:
            enough = {each: load.served[each] + 60 for each in range(CLIENTS)}
            await_that('all clients are served', lambda: all(
                clients[each].done() or load.served[each] >= enough[each] for each in enough), 120)

        def change_all_to(program: Path) -> float:
            before = len(load.waits)
            for member in (places[each] for each in order):
                change_binary(cluster, member, program)
                let_all_be_served()
            return max(load.waits[before:], default=0)

        try:
            let_all_be_served()
            new = run.programs / 'gaveld'
            waits = [change_all_to(program) for program in (new, gaveld_of(PREVIOUS), new)]
            before = len(load.waits)
            finalise_upgrade(cluster, PREVIOUS)
            let_all_be_served()
            waits.append(max(load.waits[before:], default=0))
        finally:
            load.over.set()
        for client in clients:
            client.result()
        for member in cluster.members:
            kept = listed(member, 'config?prefix=made/&limit=1000', 'items')
            assert {each['key'] for each in kept} == set(load.made), member.name
        for history in load.histories:
            assert not find_violation(history), find_violation(history)
        expect_one_state(cluster)
        print(f'  order {order}: {len(load.waits):,} requests;',
              'the longest forth, back, forth and rise:',
              ', '.join(f'{each * 1000:.0f}' for each in waits), 'ms', flush=True)
        return waits


@pytest.mark.timed_campaign
def test_no_write_is_lost_or_executed_twice_in_any_order(run: Run) -> None:
    waits = [each for order in itertools.permutations(range(3)) for each in upgrade(run, order)]
    # Other tests that run meanwhile can cause a pause, so only a run by itself is held to the limit.
    assert not run.long or max(waits) <= LONGEST_PAUSE_S, f'a request took {max(waits):.2f} s'
