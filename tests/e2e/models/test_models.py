"""Compares three members with models of keys, locks, sessions and watches that were written from the manual.

The operations are random. A failure shows the shortest sequence of requests that has the difference."""
import random
import threading
import time

import pytest

from e2e.models.client import UnknownOutcome
from e2e.models.nemesis import Nemesis
from e2e.models.rounds import Mismatch, draw_round, play, shrink
from e2e.models.wrong_responses import wrong_responses
from support.cluster import Cluster

CLIENTS = ['keys', 'locks', 'keys', 'locks', 'rivals', 'leases']
ROUNDS_PER_WRONG_RESPONSE = 50
CALM = 0.4  # This share of the operations runs without faults.
SHRINKING_S = 20


def ports_of(cluster: Cluster) -> list[int]:
    return [member.port for member in cluster.members]


class Campaign:
    """Runs rounds on several clients in parallel, until enough operations are done or one differs."""

    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.ports = ports_of(cluster)
        self.nemesis = Nemesis(cluster, random.Random(f'{seed} trouble'))
        self.seed = seed
        self.mismatch: Mismatch | None = None
        self.failures: list[BaseException] = []
        self.unsettled = 0
        self.lock = threading.Lock()

    def run(self, operations: int, disturbed: bool) -> None:
        left = operations

        def client(number: int) -> None:
            nonlocal left
            chance = random.Random(f'{self.seed} {disturbed} {number}')
            while left > 0 and not self.mismatch and not self.failures:
                of = draw_round(chance, CLIENTS[number], ())
                with self.lock:
                    left -= len(of.steps)
                try:
                    mismatch = play(self.ports, of, disturbed)
                except UnknownOutcome:
                    self.unsettled += 1
                    continue
                except BaseException as failure:
                    self.failures.append(failure)
                    raise
                with self.lock:
                    self.mismatch = self.mismatch or mismatch

        threads = [threading.Thread(target=client, args=(number,), daemon=True)
                   for number in range(len(CLIENTS))]
        for thread in threads:
            thread.start()
        chance = random.Random(f'{self.seed} trouble')
        while any(thread.is_alive() for thread in threads):
            time.sleep(chance.uniform(0.1, 0.8) if disturbed else 0.02)
            self.nemesis.expect_running()
            if disturbed:
                self.nemesis.strike()
        self.nemesis.finish()


@pytest.mark.campaign
def test_members_respond_as_the_models_predict(run):
    operations = 40_000 if run.long else 1_500
    with Cluster(run) as cluster:
        cluster.start()
        campaign = Campaign(cluster, run.chance.getrandbits(32))
        for disturbed, share in (False, CALM), (True, 1 - CALM):
            campaign.run(int(operations * share), disturbed)
            assert not campaign.failures
            if campaign.mismatch:
                shorter = shrink(campaign.ports, campaign.mismatch, time.monotonic() + SHRINKING_S)
                pytest.fail(f'A difference {"with" if disturbed else "without"} faults:\n'
                            f'{shorter or campaign.mismatch}', pytrace=False)
        print(f'{dict(campaign.nemesis.counts)}; {campaign.unsettled} rounds were undecided')


def is_noticed(ports: list[int], which: int) -> bool:
    """A round with the wrong response must differ from the model, and not as the unchanged round does."""
    for number in range(ROUNDS_PER_WRONG_RESPONSE):
        wrong = wrong_responses()[which]
        of = draw_round(random.Random(f'1 {which} {number}'), wrong.kind, (), 40)
        mismatch = play(ports, of, wrong=wrong)
        if not wrong.injected:
            continue
        if not mismatch:
            return False
        honest = play(ports, of)
        if not honest or honest.difference.sentence != mismatch.difference.sentence:
            return True
    return False


def test_the_models_notice_each_kind_of_wrong_response(run):
    with Cluster(run) as cluster:
        cluster.start()
        ports = ports_of(cluster)
        assert [wrong.name for which, wrong in enumerate(wrong_responses())
                if not is_noticed(ports, which)] == []
