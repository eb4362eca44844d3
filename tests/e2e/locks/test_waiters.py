"""These tests cover a waiter whose session was created by its request."""
import contextlib
import http.client
import json

from e2e.upgrades.usage import call
from support.access import AccessCluster
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run


def test_a_waiter_that_has_disconnected_is_passed_over_unless_it_can_retry(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        leader = cluster.leader()
        follower = next(each for each in cluster.members if each is not leader)
        token = call(leader, 'PUT', 'locks/job?ttl=1h')['token']
        target, may_retry = '/v1/locks/job?ttl=1h&wait=10m', {'Idempotency-Key': 'retried'}

        def queue() -> list[str]:
            return [each['session'] for each in call(leader, 'GET', 'locks/job')['queue']]

        connections: list[http.client.HTTPConnection] = []
        for member, headers in (leader, {}), (follower, {}), (follower, may_retry):
            connections.append(member.connect())
            connections[-1].request('PUT', target, headers=headers)
            await_that('it queues', lambda: len(queue()) == len(connections))
        retrying = queue()[-1]

        for connection in connections:
            connection.close()

        await_that('only the waiter that can retry is left', lambda: queue() == [retrying], 8)
        call(leader, 'DELETE', f'locks/job?token={token}')
        assert leader.ask('PUT', target, headers=may_retry).json()['session'] == retrying


def test_queue_for_returns_the_session_of_a_waiter(run: Run) -> None:
    with Cluster(run, size=1) as cluster:
        cluster.start()
        member, briefly = cluster.leader(), {'Queue-For': '50ms'}
        assert member.ask('PUT', '/v1/locks/job?ttl=1h', headers=briefly).status == 201
        queued = member.ask('PUT', '/v1/locks/job?ttl=1h', headers=briefly)
        [waiter] = call(member, 'GET', 'locks/job')['queue']
        assert queued.status == 202
        assert queued.json() == {'held': False, 'session': waiter['session'], 'position': 1}
        await_that('a waiter that does not continue leaves',
                   lambda: not call(member, 'GET', 'locks/job')['queue'], 8)

        for query, time, status in ('', 'soon', 400), ('&wait=100ms', '50ms', 409), ('', '1h', 202):
            answer = member.ask('PUT', f'/v1/locks/job?ttl=1h{query}', headers={'Queue-For': time})
            assert answer.status == status


def test_queue_for_is_a_plain_try_at_a_limit_on_waiters(run: Run) -> None:
    with AccessCluster(run, size=1) as cluster:
        cluster.deny_by_default()
        cluster.root.call('PUT', 'locks/job?ttl=1h')
        caller = cluster.enrol('jobs', {'locks': '*', 'allow': ['acquire']}, waits=1)
        statuses = [caller.ask('PUT', f'locks/{name}?ttl=1h', Queue_For='50ms').status
                    for name in ('job', 'job', 'free')]
        assert statuses == [202, 409, 201]


def test_a_new_leader_expires_a_waiter_that_knows_its_session(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        leader = cluster.leader()
        follower = next(each for each in cluster.members if each is not leader)
        call(leader, 'PUT', 'locks/job?ttl=1h')
        session = leader.ask('PUT', '/v1/locks/job?ttl=3s', headers={'Queue-For': '50ms'}).json()['session']

        def waits() -> list[str] | None:
            answer = follower.ask('GET', '/v1/locks/job')
            return [each['leave_after'] for each in answer.json()['queue']] if answer.ok else None

        with contextlib.closing(follower.connect()) as connection:
            connection.request('PUT', '/v1/locks/job?wait=10m&leave_after=540s',
                               json.dumps({'session': session}), {'Content-Type': 'application/json'})
            await_that('the wait continues', lambda: waits() == ['540s'])
            leader.kill()
            await_that('the session expires', lambda: waits() == [])
