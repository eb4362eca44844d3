"""Service must resume within one and a half election timeouts after a partition heals."""
import itertools
import time

import pytest

from support.asking import await_that
from support.hosts import HostMember, NetworkCluster
from support.namespaces import HOSTS
from support.run import Run
from system.network.helpers import SHAPES, links_of

pytestmark = pytest.mark.namespace(HOSTS)


@pytest.mark.timed_campaign
def test_service_resumes_soon_after_a_partition_of_any_length(run: Run) -> None:
    # The short run shares its CPUs with other tests, so its members get a longer timeout.
    timeout_s = 0.5 if run.long else 0.7
    cuts = [('all', 0.9), ('all', 1.6), ('all', 4.2), ('leader', 1.7), ('follower', 1.7), ('one way', 1.6)]
    if run.long:
        lengths = [tenths / 10 for tenths in (*range(1, 12), 15, 17, 20, 25, 33, 45)]
        cuts = [*itertools.product(SHAPES, lengths), ('all', 20), ('all', 70)]
    with NetworkCluster(run, election_timeout=f'{timeout_s * 1000:.0f}ms') as fleet:
        fleet.start()
        waits = []
        for shape, seconds in cuts:
            how = run.chance.choice(['blackhole', 'blackhole', 'unreachable'])
            fleet.network.cut(links_of(shape, fleet.members, run.chance), how)
            time.sleep(seconds)
            waits.append((round(fleet.heal_s(), 3), shape, seconds, how))
            fleet.expect_healthy()
        waits.sort()
    print(f'  {len(waits)} cuts: median {waits[len(waits) // 2][0]} s, longest {waits[-3:]}')
    assert waits[-1][0] <= 1.5 * timeout_s


def test_a_partitioned_candidate_does_not_block_the_cluster_for_long(run: Run) -> None:
    with NetworkCluster(run, 5, election_timeout='1s') as fleet:
        fleet.start()
        leader, candidate = fleet.members[0], fleet.members[-1]
        fleet.do('leader', 'transfer', leader.name)
        fleet.expect_healthy()
        fleet.network.cut((candidate.host, each.host) for each in fleet.members[:-1])
        before = candidate.status()['elections']
        leader.ask('POST', '/v1/leader', b'{"member_id":5}', seconds=5)
        assert candidate.status()['elections'] > before
        assert fleet.heal_s() <= 1.5


def test_no_removal_relies_on_a_voter_that_only_the_leader_cannot_reach(run: Run) -> None:
    with NetworkCluster(run, election_timeout='2s') as fleet:
        fleet.start()
        leader, needed, cut_off = fleet.members
        fleet.do('leader', 'transfer', leader.name)

        def may_go(asked: HostMember) -> bool:
            return fleet.gavel('member', 'rm', '--dry-run', needed.name, urls=[asked.url])[0] == 0

        await_that('it may go', lambda: all(map(may_go, fleet.members)))

        fleet.network.cut([(leader.host, cut_off.host)])

        await_that('it must stay', lambda: not any(map(may_go, fleet.members)), 30)
        refusal = needed.ask('DELETE', '/v1/members/2')
        assert refusal.status == 409 and b'no-live-majority' in refusal.body, refusal
        fleet.network.heal()
        await_that('it may go again', lambda: all(map(may_go, fleet.members)))


def test_a_leader_may_not_stop_or_leave_while_its_followers_are_partitioned(run: Run) -> None:
    with NetworkCluster(run, election_timeout='2s') as fleet:
        fleet.start()
        leader, second, third = fleet.members
        fleet.do('leader', 'transfer', leader.name)

        fleet.network.cut([(second.host, third.host)])

        await_that('it is known', lambda: b'unheard_by' in leader.ask('GET', '/v1/members').body, 40)
        for words in ['can-stop'], ['rm', '--dry-run', leader.name]:
            code, output = fleet.gavel('member', *words, urls=[leader.url])
            assert code != 0 and ' cannot reach ' in output, output
        fleet.do('member', 'rm', '--dry-run', third.name, urls=[leader.url])
        fleet.network.heal()
        await_that('it may stop', lambda: fleet.gavel('member', 'can-stop', urls=[leader.url])[0] == 0)


def test_no_restart_hides_a_broken_link_from_a_removal(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        first, second, third = fleet.members
        fleet.do('leader', 'transfer', first.name)
        fleet.network.cut([(second.host, third.host)])

        def is_refused_for_the_link() -> bool:
            plan = first.ask('DELETE', '/v1/members/1?dry_run=true')
            assert b'"verdict":"safe"' not in plan.body, plan
            # The unreachable member is the other follower, or the old leader after a takeover.
            return b') cannot reach' in plan.body

        for restarted in [second, third], [first]:
            for each in restarted:
                each.kill()
            if first.runs():
                await_that('they are gone', lambda: sum(first.listed('connected').values()) == 1)
            for each in restarted:
                each.start()
            await_that('the link is named', is_refused_for_the_link, 40)
