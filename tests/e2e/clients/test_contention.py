"""This tests guarantee 1: clients in all languages compete for one lock, while they and the members fail."""
import contextlib
import signal
import time

import pytest

from e2e.clients.driver import LANGUAGES, Driver
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 2


@pytest.mark.campaign
def test_1_no_two_clients_believe_at_once_that_they_hold_the_lock(run: Run) -> None:
    with Cluster(run) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        drivers = [stack.enter_context(Driver(cluster, language)) for language in LANGUAGES * 2]
        for driver in drivers:
            driver.send('churn', name='deploy', ttl=TTL)
        await_that('all have had it', lambda: all(each.has('believes') for each in drivers))

        def holder() -> Driver:
            return max(drivers, key=lambda each: float(each.has('believes')[-1]['at']))

        end, faults = time.monotonic() + (run.seconds if run.long else 30), 0
        while time.monotonic() < end:
            driver, member = holder(), run.chance.choice(cluster.members)
            fault = ('freeze', 'cut', 'kill a member', 'freeze a member')[faults % 4]
            driver.faults.is_cut = fault == 'cut'
            if fault == 'freeze':
                driver.process.send_signal(signal.SIGSTOP)
            elif fault != 'cut':
                member.kill() if fault == 'kill a member' else member.send(signal.SIGSTOP)
            time.sleep(run.chance.uniform(0.6, 1.6) * TTL)
            driver.faults.is_cut = False
            driver.process.send_signal(signal.SIGCONT)
            member.send(signal.SIGCONT)
            cluster.start()
            faults += 1
        healed = time.time()
        await_that('all have it again',
                   lambda: all(each.has('believes')[-1]['at'] > healed for each in drivers))

        beliefs = sorted((each['at'], each['token'], number)
                         for number, driver in enumerate(drivers) for each in driver.has('believes'))
        for before, after in zip(beliefs, beliefs[1:]):
            assert before[1:] == after[1:] or before[1] < after[1], (before, after)
        print(f'{len({each[1] for each in beliefs})} holds, {faults} faults')
