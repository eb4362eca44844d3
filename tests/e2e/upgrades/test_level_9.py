"""Holders keep their locks during an upgrade from 0.3.0, and the rules of level 9 wait for its end."""
from e2e.upgrades.helpers import hold_through_an_upgrade
from e2e.upgrades.usage import (call, change_binary, expect_one_state, finalise_upgrade, make_leader, start,
                                start_mixed)
from support.cluster import Cluster
from support.levels import gaveld_of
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
