"""Applies random operator actions and faults to three to seven members under load. After each step, the
cluster must be healthy and have the write that was acknowledged before it."""
import random
import signal
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.asking import await_that
from support.hosts import HostMember, NetworkCluster
from support.namespaces import HOSTS
from support.run import Run
from system.network.helpers import SHAPES, expect_exit_as_removed, links_of
from system.network.load import Load

pytestmark = pytest.mark.namespace(HOSTS)

MEMBERS_MAX = 7


class Campaign:
    def __init__(self, fleet: NetworkCluster, pool: ThreadPoolExecutor) -> None:
        self.fleet, self.pool, self.chance = fleet, pool, fleet.run.chance
        self.steps = [self.join, self.move_one, self.remove, self.cut, self.replace, self.move_all,
                      self.remove_offline_member, self.change_a_role, self.kill]
        self.done: Counter[str] = Counter()
        self.heals_s: list[float] = []
        self.left_addresses: list[str] = []

    def step(self, number: int) -> None:
        fleet = self.fleet
        step = self.steps[number] if number < len(self.steps) else self.chance.choice(self.steps)
        fleet.dns_server.is_silent = self.chance.random() < 0.3
        self.chance.choice(fleet.members).write(f'step/{number}')
        step()
        fleet.expect_healthy()
        await_that('it is read', lambda: fleet.members[-1].ask('GET', f'/v1/config/step/{number}').ok)
        self.done[step.__name__] += 1
        self.done['with a silent name server'] += fleet.dns_server.is_silent

    def some(self, among: list[HostMember]) -> list[HostMember]:
        return self.chance.sample(among, self.chance.randint(1, len(among)))

    def fault(self, members: list[HostMember], chance: random.Random) -> None:
        kind, seconds = chance.choice(['freeze', 'crash', 'partition', 'none']), chance.uniform(0.1, 2)
        self.done[f'accident: {kind}'] += 1
        time.sleep(chance.uniform(0, 0.08))
        if kind == 'partition':
            self.fleet.network.cut(links_of('some', self.fleet.members, chance))
            time.sleep(seconds)
            self.fleet.network.heal()
        elif kind != 'none':
            for member in members:
                member.send(signal.SIGSTOP if kind == 'freeze' else signal.SIGKILL)
            time.sleep(seconds)
            for member in members:
                member.send(signal.SIGCONT)
                if kind == 'crash':
                    assert member.wait() == -signal.SIGKILL, f'{member.name} ended by itself'
                    member.start()

    def change(self, words: list[str], leaving: list[HostMember]) -> None:
        """Retries a change during a fault until it succeeds, and then kills the removed members at once."""
        fleet = self.fleet
        staying = [each for each in fleet.members if each not in leaving]
        fault = self.pool.submit(self.fault, self.some(staying), random.Random(self.chance.random()))

        def succeeds() -> bool:
            urls = [each.url for each in self.chance.sample(fleet.members, len(fleet.members))]
            return fleet.gavel(*words, urls=urls)[0] == 0
        try:
            await_that(' '.join(words), succeeds)
            for member in leaving:
                assert member.stop(signal.SIGKILL) in (0, -signal.SIGKILL)
        finally:
            fault.result()
        for member in leaving:
            self.left_addresses.append(member.host.address)
            fleet.discard(member)
        fleet.expect_healthy()
        if words[0] == 'member':
            fleet.do(*words)

    def an_address(self) -> list[str]:
        """Returns an address that another member once had, or an empty list."""
        return [self.left_addresses.pop()] if self.left_addresses and self.chance.random() < 0.5 else []

    def add(self, role: str, count: int) -> list[HostMember]:
        self.fleet.dns_server.is_silent = False  # No member has a joining member's name in its DNS cache.
        added = []
        for _ in range(min(count, MEMBERS_MAX - len(self.fleet.members))):
            self.fleet.by_name = self.chance.random() < 0.5
            added.append(self.fleet.add(role))
            self.fleet.move(added[-1:], self.an_address())
        self.fleet.start()
        return added

    def join(self) -> None:
        self.add('voter', self.chance.randint(1, 3))

    def remove(self) -> None:
        self.add('voter', 4 - len(self.fleet.members))
        member = self.chance.choice(self.fleet.members)
        self.change(['member', 'rm', member.name], [member])

    def remove_offline_member(self) -> None:
        self.add('voter', 4 - len(self.fleet.members))
        member = self.chance.choice(self.fleet.members)
        member.kill()
        self.fleet.members = [each for each in self.fleet.members if each != member]
        self.change(['member', 'rm', member.name], [])
        if self.chance.random() < 0.5:
            self.fleet.move([member])
        expect_exit_as_removed(member)
        self.fleet.discard(member)

    def replace(self) -> None:
        old = self.fleet.members
        voters = self.add('learner', self.chance.randint(1, 3))
        voters += self.chance.sample(old, 3 - len(voters))
        self.change(['member', 'replace', ','.join(each.name for each in voters)],
                    [each for each in old if each not in voters])

    def change_a_role(self) -> None:
        name = self.chance.choice(self.fleet.members).name
        for words in ['member', 'demote'], ['member', 'promote'], ['leader', 'transfer']:
            self.change([*words, name], [])

    def move_one(self) -> None:
        member = self.chance.choice(self.fleet.members)
        old = member.host.address
        self.fleet.move([member], self.an_address())
        member.kill()
        self.left_addresses.append(old)
        member.start()

    def move_all(self) -> None:
        fleet = self.fleet
        fleet.dns_server.is_silent = False
        for member in fleet.members:
            member.kill()
        fleet.move(fleet.members, [each.host.address for each in self.some(fleet.members)])
        fleet.set_peer_list('peer-addresses')
        fleet.start()

    def kill(self) -> None:
        for member in self.some(self.fleet.members):
            member.stop(self.chance.choice([signal.SIGKILL, signal.SIGTERM]))
        self.fleet.start()

    def cut(self) -> None:
        self.fleet.network.cut(links_of(self.chance.choice(SHAPES), self.fleet.members, self.chance),
                               self.chance.choice(['blackhole', 'unreachable']))
        time.sleep(self.chance.uniform(0.1, self.chance.choice([1, 6])))
        self.heals_s.append(round(self.fleet.heal_s(), 2))


@pytest.mark.campaign
def test_operator_actions_and_faults_break_nothing(run: Run) -> None:
    with NetworkCluster(run, log_retention='2000') as fleet, ThreadPoolExecutor(8) as pool:
        fleet.start()
        load, campaign = Load(fleet), Campaign(fleet, pool)
        clients = [pool.submit(load.read_and_write if each < 4 else load.lock, each) for each in range(6)]
        end, number = time.monotonic() + run.seconds, 0
        try:
            while number < len(campaign.steps) or time.monotonic() < end:
                campaign.step(number)
                number += 1
        finally:
            load.over.set()
            print(f'  {number} steps: {dict(campaign.done)}\n  answers {dict(load.statuses)}, '
                  f'{len(load.holds)} grants; longest waits after a cut {sorted(campaign.heals_s)[-5:]} s')
        for client in clients:
            client.result()
        load.check()
