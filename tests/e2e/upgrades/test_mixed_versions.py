"""Commands, peer messages and data directories are compatible with the previous release."""
import json
import signal
from collections.abc import Iterator
from itertools import permutations
from pathlib import Path
from typing import Any

from e2e.upgrades.usage import (call, expect_one_state, gavel, let_sessions_expire, make_leader, start,
                                start_at_level, start_mixed, use_everything)
from support.asking import await_that
from support.cluster import Cluster
from support.levels import PREVIOUS, gaveld_of
from support.member import Member
from support.run import Run


def both_ways(run: Run) -> Iterator[tuple[Path, ...]]:
    """Yields the binary of the previous release and this build's, in both orders."""
    return permutations([gaveld_of(PREVIOUS), run.programs / 'gaveld'])


def test_members_go_from_the_release_to_this_build_and_back(run: Run) -> None:
    with Cluster(run) as cluster:
        start_at_level(cluster, PREVIOUS)
        for program in run.programs / 'gaveld', gaveld_of(PREVIOUS):
            for member, end in zip(cluster.members, [signal.SIGKILL, signal.SIGTERM, signal.SIGKILL]):
                for each in cluster.members:
                    use_everything(cluster, each)
                member.stop(end)
                member.gaveld = program
                cluster.start()
                expect_one_state(cluster)


def test_either_binary_can_lead_and_execute_every_kind_of_command(run: Run) -> None:
    for leading, following in both_ways(run):
        with Cluster(run) as cluster:
            start_mixed(cluster, leading, leading, following)
            make_leader(cluster.members[0])
            for member in cluster.members:
                use_everything(cluster, member)
            let_sessions_expire(cluster.members[2])
            expect_one_state(cluster)


def test_a_member_joins_and_leaves_a_cluster_of_the_other_binary(run: Run) -> None:
    for founding, joining in both_ways(run):
        with Cluster(run) as cluster:
            start_mixed(cluster, *3 * [founding])
            first, _, leaving = cluster.members
            use_everything(cluster, first)
            joiner = cluster.add()
            start(cluster, *3 * [founding], joining)
            await_that('the newcomer votes', lambda: joiner.status()['role'] != 'learner')
            make_leader(joiner)
            for member, teller in (leaving, joiner), (joiner, first):
                use_everything(cluster, member)
                expect_one_state(cluster)
                teller.delete(f'/v1/members/{member.status()["member_id"]}?force=true')
                assert member.wait() == 0
                cluster.members.remove(member)
            expect_one_state(cluster)


def test_a_member_installs_a_snapshot_from_the_other_binary_and_then_switches_to_it(run: Run) -> None:
    for giver, taker in both_ways(run):
        with Cluster(run, options=['--log-map-size=16MiB']) as cluster:
            start_mixed(cluster, giver, giver, taker)
            first, _, late = cluster.members
            late.stop()
            cluster.write('after', through=first)
            use_everything(cluster, first)
            for _ in range(40):
                cluster.write('filler', 500_000, first)
            cluster.start()
            expect_one_state(cluster)
            assert 'installed a snapshot' in late.log()

            late.kill()
            start(cluster, giver, giver, giver)

            use_everything(cluster, late)
            expect_one_state(cluster)


def alarm_findings(report: Any) -> list[tuple[str, str | None, str]]:
    return [(each['who'], each.get('alarm'), each['what'])
            for each in report['findings'] if each['code'] == 'alarm']


def test_each_binary_reports_the_alarms_of_the_other(run: Run) -> None:
    """Every member raises the alarm of a quota, so each finding must name all three."""
    with Cluster(run) as cluster:
        start_mixed(cluster, run.programs / 'gaveld', gaveld_of(PREVIOUS), gaveld_of(PREVIOUS))
        new, old, _ = cluster.members
        call(new, 'PUT', 'quotas/app/', {'keys': 10})
        for number in range(10):
            cluster.write(f'app/{number}')

        def alarms_at(member: Member) -> list[tuple[str, str | None, str]]:
            return alarm_findings(call(member, 'GET', 'health'))

        coded = [('n1, n2, n3', 'quota-usage', "prefix 'app/' uses 10 of its quota of 10 keys")]
        await_that('both binaries report all', lambda: alarms_at(new) == alarms_at(old) == coded)
        assert alarm_findings(json.loads(gavel(cluster, 'doctor', '-o', 'json'))) == coded
        assert new.alarm('quota-usage')['severity'] == 'critical'


def test_an_upgrade_through_a_member_of_the_previous_release_is_blocked(run: Run) -> None:
    with Cluster(run) as cluster:
        start_mixed(cluster, gaveld_of(PREVIOUS), run.programs / 'gaveld', gaveld_of(PREVIOUS))
        old = cluster.members[0]
        await_that('the old member knows the new one', lambda: any(
            each.get('newest_level', 0) > PREVIOUS for each in call(old, 'GET', 'members')['members']))

        refusal = gavel(cluster, 'upgrade', '--dry-run', code=125)

        assert 'upgrade-blocked' in refusal and 'by n1, n3;' in refusal
