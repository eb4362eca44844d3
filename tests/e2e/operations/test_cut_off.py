"""A member that is cut off sends its waiting clients away, so that they try another member."""
import http.client
import json
import signal

from e2e.consul.agents import ConsulCluster, index_of
from support.access import Caller, next_event
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run


def send(port: int, method: str, target: str) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection('127.0.0.1', port, timeout=30)
    connection.request(method, f'/v1/{target}')
    return connection


def expect_sent_away(connection: http.client.HTTPConnection) -> http.client.HTTPResponse:
    response = connection.getresponse()
    assert response.status >= 500 and response.headers['Connection'] == 'close', response.status
    return response


def test_a_member_without_a_leader_ends_all_waits_except_those_that_accept_stale_data(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        member, *others = cluster.members
        client, agent = Caller(member), cluster.agent()
        client.call('PUT', 'config/k', 1)
        agent.call('PUT', 'kv/c', b'1')
        token = client.call('PUT', 'locks/job?ttl=1h')['token']
        watch = f'key=k&since={token}'
        query = f'kv/c?index={index_of(agent.ask("GET", "kv/c"))}&wait=5m'
        stream, stale_stream = client.watch(watch), client.watch(f'{watch}&consistency=stale')
        poll = send(member.port, 'GET', f'watch?{watch}&wait=5m')
        stale_poll = send(member.port, 'GET', f'watch?{watch}&wait=5m&consistency=stale')
        blocking, stale_blocking = send(agent.port, 'GET', query), send(agent.port, 'GET', f'{query}&stale')
        waiter = send(member.port, 'PUT', 'locks/job?ttl=1h&wait=5m')
        await_that('it queues', lambda: client.call('GET', 'locks/job')['queue_length'] == 1)

        for other in others:
            other.send(signal.SIGSTOP)

        await_that('the stream ends', lambda: not stream.readline(), 20)
        assert json.load(expect_sent_away(poll))['code'] == 'no-leader'
        expect_sent_away(blocking)
        # The other members may still grant the lock.
        assert json.load(expect_sent_away(waiter))['code'] == 'outcome-unknown'
        assert json.load(expect_sent_away(send(member.port, 'GET', f'watch?{watch}')))['code'] == 'no-leader'
        # An EventSource would never reconnect after an error status.
        source = send(member.port, 'GET', 'events?key=k').getresponse()
        assert source.status == 200 and source.read().split() == [b'retry:', b'1000']

        for other in others:
            other.send(signal.SIGCONT)
        cluster.write('k')
        agent.call('PUT', 'kv/c', b'2')
        assert next_event(stale_stream)['key'] == 'k'
        assert [each['key'] for each in json.load(stale_poll.getresponse())['events']] == ['k']
        assert json.load(stale_blocking.getresponse())[0]['ModifyIndex'] == agent.entry('c')['ModifyIndex']
        assert next_event(client.watch(watch))['key'] == 'k'


def test_a_stream_that_follows_the_membership_ends_when_a_member_is_added(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member, = cluster.members

        def endpoints() -> str:
            response = member.ask('GET', '/livez', headers={'Known-Endpoints': '0'})
            return response.headers.get('Gavel-Endpoints', '')

        await_that('it advertises itself', lambda: '://' in endpoints())
        connection = member.connect()
        connection.request('GET', '/v1/watch?key=k', headers={'Known-Endpoints': endpoints().split()[0]})
        stream = connection.getresponse()

        cluster.add('learner')
        cluster.start()

        await_that('the stream ends', lambda: not stream.readline(), 20)
