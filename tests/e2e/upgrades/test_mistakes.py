"""An upgrade is finalised despite crashes, full disks, a broken link or a lost quorum."""
import itertools
import signal

from e2e.upgrades.helpers import expect_release_rejects, move_apart, refusal_by, upgrade_binaries
from e2e.upgrades.usage import await_level, call, expect_one_state, gavel, make_leader, start_mixed
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST, PREVIOUS, gaveld_of
from support.run import Run


def test_an_upgrade_resumes_after_all_members_die_during_it(run: Run) -> None:
    with Cluster(run) as cluster:
        upgrade_binaries(cluster)
        first = cluster.members[0]
        connection = first.connect()
        connection.request('POST', '/v1/upgrade')
        while first.status()['marked_level'] == PREVIOUS:
            assert first.runs()
        cluster.stop(signal.SIGKILL)
        connection.close()
        expect_release_rejects(first)
        cluster.start()
        await_level(cluster, NEWEST)
        expect_one_state(cluster)


def test_after_a_crash_during_the_marking_the_release_serves_or_reports_the_level(run: Run) -> None:
    for calls in itertools.count(1):
        with Cluster(run, seam=True) as cluster:
            start_mixed(cluster, *3 * [run.programs / 'gaveld'])
            first, _, last = cluster.members
            make_leader(first)
            last.seam.arm(calls, 'kill')
            connection = first.connect()
            connection.request('POST', '/v1/upgrade')
            last.wait()
            connection.close()
            last.seam.disarm()
            last.seam.lose_power(run.chance)

            last.gaveld = gaveld_of(PREVIOUS)
            last.start()
            if last.serves():
                assert first.status()['format_level'] == PREVIOUS
            else:
                assert refusal_by(PREVIOUS) in last.log() and 'damaged' not in last.log()
            has_marked = first.status()['format_level'] == NEWEST
            last.stop()
            last.gaveld = first.gaveld
            cluster.start()
            gavel(cluster, 'upgrade')
            await_level(cluster, NEWEST)
            expect_one_state(cluster)
        if has_marked:
            return


def test_an_upgrade_waits_for_disk_space_and_the_cluster_serves_meanwhile(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        upgrade_binaries(cluster)
        first, _, last = cluster.members
        make_leader(first)
        last.seam.set_full(True)
        first.ask('POST', '/v1/upgrade')
        cluster.write('k')
        assert first.status()['format_level'] == PREVIOUS
        last.seam.set_full(False)
        await_that('the level rises', lambda: first.ask('POST', '/v1/upgrade').ok)
        await_level(cluster, NEWEST)
        expect_one_state(cluster)


def test_an_upgrade_completes_although_the_leader_cannot_reach_one_member(run: Run) -> None:
    with Cluster(run) as cluster:
        upgrade_binaries(cluster)
        first, second, _ = cluster.members
        move_apart(cluster)
        make_leader(second)
        assert call(first, 'POST', 'upgrade')['from_level'] == PREVIOUS
        assert second.status()['role'] == 'leader'


def test_unreachable_members_are_named_even_without_a_leader(run: Run) -> None:
    with Cluster(run, options=['--request-timeout=3s']) as cluster:
        upgrade_binaries(cluster)
        for member in cluster.members[1:]:
            member.stop()
        del cluster.members[1:]
        said = gavel(cluster, 'upgrade', code=125)
        assert 'no-leader' in said and 'member rm' not in said, said
        assert said.count('is unreachable') == 2 and 'begun' not in said and 'started' not in said, said
