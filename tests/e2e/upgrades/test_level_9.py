"""Holders keep their locks during an upgrade from 0.3.0, and the rules of level 9 wait for its end."""
import itertools
import signal

from e2e.storage.helpers import FAULTS, commit, expect_recovery
from e2e.upgrades.helpers import hold_through_an_upgrade
from e2e.upgrades.usage import (await_level, call, change_binary, expect_one_state, finalise_upgrade,
                                make_leader, start, start_at_level, start_mixed)
from support.cluster import Cluster
from support.levels import gaveld_of
from support.member import Member
from support.run import Run


def test_this_gavel_keeps_its_lock_through_an_upgrade_and_a_rollback(run: Run) -> None:
    hold_through_an_upgrade(run, run.programs / 'gavel')


def test_a_holder_that_was_asked_to_stop_stays_so_under_the_release_and_after_the_upgrade(run: Run) -> None:
    with Cluster(run) as cluster:
        start_mixed(cluster, run.programs / 'gaveld', gaveld_of(8), gaveld_of(8))
        new, old, _ = cluster.members
        make_leader(old)
        sessions = [call(old, 'PUT', f'locks/{name}?ttl=1h')['session'] for name in 'ab']
        for target in 'locks/a', f'sessions/{sessions[1]}':
            call(new, 'DELETE', f'{target}?force=true&author=ann&reason=stuck', status=202)

        def expect_asked() -> None:
            expect_one_state(cluster)
            for member in cluster.members:
                for name, session in zip('ab', sessions):
                    asked = call(member, 'GET', f'locks/{name}')['holders'][0]['asked_to_let_go']
                    assert (asked['author'], asked['reason']) == ('ann', 'stuck')
                    call(member, 'POST', f'sessions/{session}/keepalive', status=404)

        expect_asked()
        change_binary(cluster, new, gaveld_of(8))
        expect_asked()
        cluster.stop()
        start(cluster, *3 * [run.programs / 'gaveld'])
        finalise_upgrade(cluster, 8)
        expect_asked()
        call(new, 'DELETE', f'sessions/{sessions[1]}')
        release = call(new, 'GET', 'locks/b')['last_release']
        assert (release['reason'], release['author'], release['comment']) == ('forced', 'ann', 'stuck')


def test_the_rules_of_level_9_apply_only_after_the_upgrade_is_finalised(run: Run) -> None:
    with Cluster(run) as cluster:
        start_mixed(cluster, run.programs / 'gaveld', gaveld_of(8), gaveld_of(8))
        new = cluster.members[0]
        held = call(new, 'PUT', 'locks/job?ttl=1h')
        guard = {'Gavel-Lock': f'job;token={held["token"]}', 'If-Locks-Held': '2'}

        def refusals(key: str) -> list[str | None]:
            cluster.write(key)
            responses = [new.ask('PUT', f'/v1/config/{key}', b'guarded', guard),
                         new.ask('PUT', f'/v1/config/{key}?session={held["session"]}', b'ephemeral'),
                         new.ask('DELETE', '/v1/lock-pause')]
            return [each.json().get('code') for each in responses]

        assert refusals('before') == [None, None, 'needs-level']
        del cluster.written['before']
        expect_one_state(cluster)
        for member in cluster.members[1:]:
            change_binary(cluster, member, run.programs / 'gaveld')

        finalise_upgrade(cluster, 8)

        assert refusals('after') == ['stale-token', 'key-not-ephemeral', None]
        expect_one_state(cluster)


def upgrade_binaries_with_a_history(cluster: Cluster) -> int:
    """Returns the revision of the first change."""
    start_at_level(cluster, 8)
    member = cluster.members[0]
    since = call(member, 'PUT', 'config/app/a', 0)['revision']
    for number in range(1, 120):
        call(member, 'PUT', f'config/app/{"b" if number % 30 == 0 else "a"}', number)
    call(member, 'DELETE', 'config/app/b')
    call(member, 'PUT', 'locks/job?ttl=1h')
    cluster.stop()
    start(cluster, *len(cluster.members) * [cluster.run.programs / 'gaveld'])
    return since


def history_at(member: Member, since: int) -> list[object]:
    return [call(member, 'GET', 'history?key=app/a&limit=1000')['changes'],
            call(member, 'GET', 'history?key=app/b')['changes'],
            call(member, 'GET', f'watch?prefix=app/&locks=&wait=0s&since={since}')['events'],
            call(member, 'GET', f'config?prefix=app/&revision={since + 70}')['items']]


def test_the_history_of_the_release_is_the_same_after_the_upgrade_and_a_crash(run: Run) -> None:
    with Cluster(run) as cluster:
        since = upgrade_binaries_with_a_history(cluster)
        before = history_at(cluster.members[0], since)

        finalise_upgrade(cluster, 8)
        cluster.stop(signal.SIGKILL)
        cluster.start()

        expect_one_state(cluster)
        assert [history_at(each, since) for each in cluster.members] == 3 * [before]


def test_a_failed_write_and_power_loss_during_the_upgrade_keep_the_history(run: Run) -> None:
    failed_calls = []
    for failing_call in itertools.count(1):
        # A single member cannot recover from another what it has lost.
        with Cluster(run, 1, seam=True) as cluster:
            member, how = cluster.members[0], run.chance.choice(FAULTS)
            since = upgrade_binaries_with_a_history(cluster)
            before = history_at(member, since)

            member.seam.arm(failing_call, how)
            is_acknowledged = member.ask('POST', '/v1/upgrade').ok
            commit(member)
            if not expect_recovery(cluster, member, how):
                break
            failed_calls.append(member.seam.fired())

            assert member.status()['format_level'] == 9 or not is_acknowledged
            assert history_at(member, since) == before
            call(member, 'POST', 'upgrade')
            await_level(cluster, 9)
            assert history_at(member, since) == before
    for file in 'data.mdb', 'journal', '.rows':
        assert any(file in each for each in failed_calls), failed_calls
