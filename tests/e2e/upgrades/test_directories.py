"""This build opens the directories of the first release without loss, however that release exited."""
import itertools
import signal
from collections.abc import Callable, Sequence

import pytest

from e2e.upgrades.helpers import expect_release_rejects, read_with_history
from e2e.upgrades.state import expect_kept
from e2e.upgrades.usage import expect_one_state, start, use_everything
from support.asking import await_that
from support.cluster import Cluster
from support.levels import OLDEST_SERVED, gaveld_of
from support.run import Run

ENDS: list[Callable[[Cluster], None]] = [
    Cluster.stop, lambda cluster: cluster.stop(signal.SIGKILL), Cluster.lose_power]


def old_cluster(run: Run, size: int, options: Sequence[str] = ()) -> Cluster:
    cluster = Cluster(run, size, options, seam=True)
    for member in cluster.members:
        member.gaveld = gaveld_of(1)
    return cluster


def upgrade_all(cluster: Cluster) -> None:
    start(cluster, *len(cluster.members) * [cluster.run.programs / 'gaveld'])


def expect_to_open_whole(cluster: Cluster, end: Callable[[Cluster], None]) -> None:
    before = read_with_history(cluster.members[0])
    end(cluster)
    upgrade_all(cluster)
    for member in cluster.members:
        assert member.status()['format_level'] == OLDEST_SERVED
        expect_kept(before, read_with_history(member), member.name)
    use_everything(cluster, cluster.members[0])
    expect_one_state(cluster)


def test_the_directories_of_a_used_cluster_open_intact(run: Run) -> None:
    for size, end in itertools.product((1, 3), ENDS):
        with old_cluster(run, size) as cluster:
            cluster.start()
            use_everything(cluster, cluster.members[0])
            expect_to_open_whole(cluster, end)


def test_the_directories_of_an_unused_cluster_open_intact(run: Run) -> None:
    for size, end in itertools.product((1, 3), ENDS):
        with old_cluster(run, size) as cluster:
            cluster.start()
            expect_to_open_whole(cluster, end)


def test_directories_with_a_truncated_log_open_intact(run: Run) -> None:
    for end in ENDS:
        with old_cluster(run, 1, ['--log-map-size=16MiB']) as cluster:
            cluster.start()
            use_everything(cluster, cluster.members[0])
            for _ in range(40):  # These values are more than the log can hold.
                cluster.write('filler', 500_000)
            expect_to_open_whole(cluster, end)


def test_an_upgraded_member_refuses_the_first_release_and_serves_once_a_quorum_is_upgraded(run: Run) -> None:
    with old_cluster(run, 3, ['--request-timeout=1s']) as cluster:
        cluster.start()
        cluster.write('k')
        first, second, third = cluster.members
        await_that('it has the key', lambda: first.ask('GET', '/v1/config/k').ok)
        first.stop()
        first.gaveld = run.programs / 'gaveld'
        first.start()

        await_that('the others are refused', lambda: 'supports format levels only up to 1' in first.log())
        for method, target in ('GET', 'k'), ('GET', 'k?consistency=stale'), ('PUT', 'k'):
            assert first.ask(method, f'/v1/config/{target}').json()['code'] == 'not-ready'
        first.stop()
        expect_release_rejects(first, 1, OLDEST_SERVED)

        second.stop()
        cluster.members.remove(third)
        upgrade_all(cluster)
        assert first.status()['format_level'] == OLDEST_SERVED
        cluster.expect_healthy()


@pytest.mark.campaign
def test_a_directory_whose_first_start_was_interrupted_opens_intact(run: Run) -> None:
    stride = 1 if run.long else 3
    for call in itertools.count(run.chance.randint(1, stride), stride):
        with old_cluster(run, 1) as cluster:
            member, = cluster.members
            member.seam.arm(call, 'kill')
            member.start()
            if member.serves():
                cluster.put('first')
            member.kill()
            member.seam.disarm()
            if not member.seam.fired():
                break
            print(end=f' {call}', flush=True)
            upgrade_all(cluster)
            cluster.expect_healthy()
    print()
    assert call > 10, 'the seam does not see the calls'


def test_a_lost_field_item_or_value_is_noticed() -> None:
    before = {'keys': [{'key': 'a', 'version': 1}]}
    expect_kept(before, {'keys': [{'key': 'a', 'version': 1, 'new': 0}]})
    for wrong in [], [{'key': 'a'}], [{'key': 'a', 'version': 2}], 2 * before['keys']:
        try:
            expect_kept(before, {'keys': wrong})
        except AssertionError:
            continue
        raise AssertionError(f'{wrong} passes')
