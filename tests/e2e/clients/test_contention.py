"""This tests guarantee 1: clients in all languages compete for one lock, while they and the members fail."""
import contextlib
import signal
import time

import pytest

from e2e.clients.puppet import LANGUAGES, Puppet
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 2


@pytest.mark.campaign
def test_1_no_two_clients_believe_at_once_that_they_hold_the_lock(run: Run) -> None:
    with Cluster(run) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        puppets = [stack.enter_context(Puppet(cluster, language)) for language in LANGUAGES * 2]
        for puppet in puppets:
            puppet.tell('churn', name='deploy', ttl=TTL)
        await_that('all have had it', lambda: all(each.has('believes') for each in puppets))

        def holder() -> Puppet:
            return max(puppets, key=lambda each: float(each.has('believes')[-1]['at']))

        end, faults = time.monotonic() + (run.seconds if run.long else 30), 0
        while time.monotonic() < end:
            puppet, member = holder(), run.chance.choice(cluster.members)
            fault = ('freeze', 'cut', 'kill a member', 'freeze a member')[faults % 4]
            puppet.faults.is_cut = fault == 'cut'
            if fault == 'freeze':
                puppet.process.send_signal(signal.SIGSTOP)
            elif fault != 'cut':
                member.kill() if fault == 'kill a member' else member.send(signal.SIGSTOP)
            time.sleep(run.chance.uniform(0.6, 1.6) * TTL)
            puppet.faults.is_cut = False
            puppet.process.send_signal(signal.SIGCONT)
            member.send(signal.SIGCONT)
            cluster.start()
            faults += 1
        healed = time.time()
        await_that('all have it again',
                   lambda: all(each.has('believes')[-1]['at'] > healed for each in puppets))

        beliefs = sorted((each['at'], each['token'], number)
                         for number, puppet in enumerate(puppets) for each in puppet.has('believes'))
        for before, after in zip(beliefs, beliefs[1:]):
            assert before[1:] == after[1:] or before[1] < after[1], (before, after)
        print(f'{len({each[1] for each in beliefs})} holds, {faults} faults')
