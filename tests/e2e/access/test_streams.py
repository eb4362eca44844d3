"""A withdrawn permission ends its watches and waits at once, and affects no other client."""
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster, Caller, next_event
from support.asking import await_that
from support.member import Member
from support.run import Run


def await_waiting(cluster: AccessCluster, member: Member, count: int) -> None:
    line = f'\ngavel_http_waiting {count}\n'.encode()
    await_that(f'{count} wait', lambda: line in cluster.root.at(member).ask('GET', '/metrics').body)


def test_a_stream_shows_only_readable_keys_and_reports_why_it_closes(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        callers = [cluster.enrol(name, {'config': 'app/', 'allow': ['read']})
                   for name in ('revoked', 'narrowed', 'widened', 'spared')]
        streams = [each.at(cluster.members[2]).watch('prefix=&locks=&members=true') for each in callers]
        assert all(each.headers['Gavel-Partial'] == 'true' for each in streams)
        for target in 'config/secret', 'locks/app/a?ttl=1m', 'config/app/before':
            cluster.root.call('PUT', target, 1 if target.startswith('config') else None)
        assert [next_event(each)['key'] for each in streams] == 4 * ['app/before']
        cluster.revoke(callers[0])
        cluster.allow('narrowed')
        cluster.allow('widened', ALL_KEYS)
        cluster.allow('spared', {'config': 'app/', 'allow': ['read', 'write']})
        cluster.root.call('PUT', 'config/app/after', 1)
        assert next_event(streams.pop())['key'] == 'app/after'
        assert [next_event(each)['reason'] for each in streams] == [
            'unauthenticated', 'rights-changed', 'rights-changed']
        assert [next_event(each) for each in streams] == 3 * [None]


def test_no_event_follows_the_revision_of_a_revocation_under_load(run: Run) -> None:
    with AccessCluster(run) as cluster, ThreadPoolExecutor(4) as pool:
        cluster.deny_by_default()
        cluster.enrol('app', ALL_KEYS)
        for member in 4 * cluster.members:
            reader = cluster.token_for('app').at(member)
            stream = reader.watch('prefix=')
            writes = [pool.submit(cluster.root.call, 'PUT', 'config/a', 1) for _ in range(40)]
            writes[10].result()
            revoked = cluster.root.call('DELETE', f'access/tokens/{reader.token_id}')['revision']
            while (event := next_event(stream))['event'] == 'put':
                assert event['revision'] < revoked
            assert event['event'] == 'access' and all(each.result() for each in writes)


def test_a_wait_ends_when_its_permission_is_withdrawn_and_the_lock_goes_to_the_next_waiter(run: Run) -> None:
    with AccessCluster(run) as cluster, ThreadPoolExecutor(5) as pool:
        cluster.deny_by_default()
        revoked, narrowed, spared = [cluster.enrol(name, ALL_LOCKS, ALL_KEYS).at(member) for name, member in
                                     zip(['revoked', 'narrowed', 'spared'], cluster.members)]
        held = cluster.root.call('PUT', 'locks/a?ttl=10m')
        tag = f'"{cluster.root.call("PUT", "config/k", 1)["revision"]}"'
        polls = [pool.submit(revoked.ask, 'GET', 'config/k?wait=5m', If_None_Match=tag),
                 pool.submit(revoked.ask, 'GET', f'watch?prefix=&wait=5m&since={tag[1:-1]}')]
        await_waiting(cluster, cluster.members[0], 2)
        waits = []
        for caller in revoked, narrowed, spared:
            waits.append(pool.submit(caller.ask, 'PUT', 'locks/a?ttl=10m&wait=5m'))
            await_that('it waits', lambda: len(cluster.root.call('GET', 'locks/a')['queue']) == len(waits))
        cluster.revoke(revoked)
        cluster.allow('narrowed', ALL_KEYS)
        assert [each.result().status for each in polls + waits[:2]] == [401, 401, 401, 403]
        cluster.root.call('DELETE', f'locks/a?token={held["token"]}')
        assert waits[2].result().ok


def test_a_session_serves_only_its_identity_at_any_member(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        owner, other = cluster.enrol('owner', ALL_LOCKS), cluster.enrol('other', ALL_LOCKS, ALL_KEYS)
        session = owner.open_session()
        token = owner.call('PUT', 'locks/a', {'session': session})['token']
        for thief in (other.at(each) for each in cluster.members):
            assert [each.status for each in (thief.ask('POST', f'sessions/{session}/keepalive'),
                                             thief.ask('DELETE', f'sessions/{session}'),
                                             thief.ask('PUT', 'locks/b', {'session': session}),
                                             thief.ask('DELETE', f'locks/a?token={token}'),
                                             thief.ask('PUT', f'config/a?session={session}', 1))] == 5 * [403]
        assert cluster.token_for('owner').ask('POST', f'sessions/{session}/keepalive').ok
        assert cluster.root.call('DELETE', 'access/identities/owner?ask_first=false')['sessions_ended'] == 1
        assert other.ask('PUT', 'locks/a?ttl=1m').ok


def test_a_revoked_token_does_not_receive_the_grant_that_its_replacement_waited_for(run: Run) -> None:
    with AccessCluster(run) as cluster, ThreadPoolExecutor(2) as pool:
        cluster.deny_by_default()
        old, new = cluster.enrol('app', ALL_LOCKS), cluster.token_for('app').at(cluster.members[1])
        held = cluster.root.call('PUT', 'locks/a?ttl=10m')

        def waiter() -> Any:
            return cluster.root.call('GET', 'locks/a')['queue']

        first = pool.submit(old.ask, 'PUT', 'locks/a?ttl=10m&wait=5m', Idempotency_Key='k')
        await_that('it waits', waiter)
        second = pool.submit(new.ask, 'PUT', 'locks/a?ttl=10m&wait=5m', Idempotency_Key='k')
        await_that('it is repeated', lambda: cluster.status(new.member)['waiting'])
        cluster.revoke(old)
        cluster.root.call('DELETE', f'locks/a?token={held["token"]}')
        assert first.result().status == 401 and second.result().ok


def test_a_wait_with_an_ignored_token_receives_its_grant_after_anonymous_is_restricted(run: Run) -> None:
    with AccessCluster(run, 1) as cluster, ThreadPoolExecutor(1) as pool:
        cluster.enable_access()
        held = cluster.root.call('PUT', 'locks/a?ttl=10m')
        wait = pool.submit(Caller(cluster.members[0], 'of-a-proxy').ask, 'PUT', 'locks/a?ttl=10m&wait=5m')
        await_that('it waits', lambda: cluster.root.call('GET', 'locks/a')['queue'])
        cluster.allow('everything', ALL_LOCKS)
        cluster.root.call('DELETE', f'locks/a?token={held["token"]}')
        assert wait.result().ok
