"""A waiter whose session was created by its request leaves the queue when its client disconnects."""
import http.client

from e2e.upgrades.usage import call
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
