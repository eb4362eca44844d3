"""Tokens expire by elapsed time, and an identity cannot exceed its limits."""
import time

import pytest

from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster, Caller, next_event
from support.asking import await_that
from support.run import Run

YEAR = 365 * 86_400


def test_a_token_expires_on_a_quiet_cluster(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        cluster.enrol('app', ALL_KEYS)
        began = time.monotonic()
        brief = cluster.token_for('app', ttl='3s')
        streams = [brief.at(each).watch('prefix=') for each in cluster.members]
        assert [next_event(each)['reason'] for each in streams] == 3 * ['unauthenticated']
        assert time.monotonic() - began > 2.9
        assert brief.token_id not in cluster.gavel('sudo token ls')


def test_clocks_that_jump_by_years_neither_expire_nor_extend_a_token(run: Run) -> None:
    with AccessCluster(run) as cluster:
        clock = cluster.folder / 'clock'
        clock.write_text('0')
        for member in cluster.members:
            member.environment = {'LD_PRELOAD': str(run.programs / 'wall-clock.so'),
                                  'GAVEL_CLOCK_FILE': str(clock)}
        cluster.deny_by_default()
        cluster.enrol('app', ALL_KEYS)
        lasting = cluster.token_for('app', ttl='1h')
        for years in 9, -9:
            brief = cluster.token_for('app', ttl='2s')
            (cluster.folder / 'next').write_text(str(-years * YEAR))
            (cluster.folder / 'next').replace(clock)
            year = str(time.gmtime(time.time() + years * YEAR).tm_year)
            await_that('the date is wrong', lambda: lasting.ask('PUT', 'config/a', 1).ok and cluster.status(
                cluster.members[0])['time'].startswith(year))
            await_that('it expires', lambda: brief.ask('GET', 'config/a').status == 401)
            assert lasting.ask('GET', 'config/a').ok


@pytest.mark.smoke
def test_a_token_is_shown_once_is_valid_everywhere_at_once_and_records_its_last_use(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        cluster.enrol('app', ALL_KEYS)
        for member in 10 * cluster.members:
            assert cluster.token_for('app').at(member).ask('GET', 'config?consistency=stale').ok
        first, again = [cluster.root.call('POST', 'access/tokens', {'identity': 'app'}, Idempotency_Key='k')
                        for _ in range(2)]
        assert first['id'] == again['id'] and 'token' not in again

        def is_used() -> bool:
            listed = cluster.root.call('GET', 'access/tokens')['tokens']
            return 'used_at' in next(each for each in listed if each['id'] == first['id'])

        assert not is_used()
        Caller(cluster.members[1], first['token']).call('GET', 'config')
        await_that('its use is noted', is_used)
        cluster.stop()
        secret = first['token'].split('_')[2].encode()
        files = [each for each in cluster.folder.rglob('*') if each.is_file()]
        assert not [each for each in files if secret in each.read_bytes()]


def test_a_rotated_token_works_on_all_members_and_the_old_one_expires_after_its_grace(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        old = cluster.enrol('app', ALL_KEYS, tokens=1)
        lost = Caller(old.member, old.at(cluster.members[1]).call('POST', 'access/rotate')['token'])
        stream = old.watch('prefix=')
        began = time.monotonic()
        new = Caller(old.member, old.call('POST', 'access/rotate', {'grace': '1s'})['token'])
        for member in cluster.members:
            assert [each.at(member).ask('GET', 'config').status for each in (new, lost)] == [200, 401]
        assert next_event(stream)['reason'] == 'unauthenticated'
        assert time.monotonic() - began > 0.9
        listed, = cluster.root.call('GET', 'access/tokens')['tokens']
        assert (listed['id'], listed['replaces']) == (new.token_id, old.token_id)
        assert 'expires_in' not in listed


def test_the_id_of_any_token_of_a_rotation_chain_revokes_the_chain(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        other = cluster.enrol('app', ALL_KEYS)
        for revoked in range(4):
            chain = [cluster.token_for('app')]
            for _ in range(3):
                chain.append(Caller(other.member, chain[-1].call('POST', 'access/rotate')['token']))
            assert [each.ask('GET', 'config').status for each in chain] == [401, 401, 200, 200]
            printed = cluster.gavel(f'sudo token rm {chain[revoked].token_id}')
            assert chain[2 if revoked == 3 else 3].token_id in printed
            assert {each.ask('GET', 'config').status for each in chain} == {401}
        assert other.ask('GET', 'config').ok


def test_a_revoked_token_does_not_become_anonymous(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.enable_access()
        ci = cluster.enrol('ci', {'config': 'app/', 'allow': ['read']})
        stream = ci.watch('prefix=app/')
        cluster.gavel('sudo identity rm ci')
        assert ci.ask('GET', 'backup').status == 401 and cluster.anonymous.ask('GET', 'config').ok
        assert next_event(stream)['reason'] == 'unauthenticated'


def test_limits_apply_to_one_identity_and_never_to_a_keep_alive_or_a_release(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        greedy, other = cluster.enrol('greedy', ALL_LOCKS, ALL_KEYS, sessions=1, streams=1), cluster.enrol(
            'other', ALL_KEYS)
        session = greedy.open_session()
        greedy.call('PUT', 'locks/a', {'session': session})
        assert greedy.ask('POST', 'sessions').json()['limit'] == 'identity_sessions'
        stream = greedy.watch('prefix=')
        assert greedy.ask('GET', 'watch?prefix=').json()['limit'] == 'identity_streams'
        stream.close()
        cluster.root.call('PUT', 'access/identities/greedy', {'policies': ['greedy'], 'limits': {'rate': 1}})
        await_that('it is too fast', lambda: 'Retry-After' in greedy.ask('GET', 'config').headers)
        for _ in range(20):
            assert greedy.ask('POST', f'sessions/{session}/keepalive').ok and other.ask('GET', 'config').ok
        assert 429 in {greedy.ask('DELETE', f'locks/none?session={session}').status for _ in range(20)}
        released = greedy.call('DELETE', f'locks/a?session={session}', Idempotency_Key='k')
        await_that('it holds again', lambda: greedy.ask('PUT', 'locks/a', {'session': session}).ok)
        for _ in range(5):
            assert greedy.call('DELETE', f'locks/a?session={session}', Idempotency_Key='k') == released
        await_that('it is served again', lambda: greedy.ask('GET', 'config').ok)
