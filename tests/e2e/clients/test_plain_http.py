"""These tests cover what the server offers to programs without a client library."""
import contextlib
import http.client
import json
import signal
import subprocess
import time
from typing import Any

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')


def session_at(member: Member, ttl: str = '5m') -> str:
    return str(member.ask('POST', '/v1/sessions', json.dumps({'ttl': ttl}).encode()).json()['id'])


def queue_at(member: Member) -> list[str]:
    return [each['session'] for each in member.ask('GET', '/v1/locks/a').json().get('queue', [])]


def waiting(member: Member, session: str, query: str, **headers: str) -> http.client.HTTPConnection:
    connection = member.connect()
    connection.request('PUT', f'/v1/locks/a?wait=5m{query}', json.dumps({'session': session}),
                       {name.replace('_', '-'): value for name, value in headers.items()})
    await_that('it waits', lambda: session in queue_at(member) and member.status()['waiting'])
    return connection


def test_a_waiter_leaves_the_queue_with_its_request_only_if_it_sets_leave_after(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        leader = cluster.leader()
        follower = next(each for each in cluster.members if each is not leader)
        token = leader.ask('PUT', '/v1/locks/a?ttl=5m').json()['token']
        patient, released, several = (session_at(leader) for _ in range(3))
        open_wait = waiting(follower, patient, '&leave_after=1s')
        waiting(follower, released, '').close()
        for member in (leader, follower):
            waiting(member, session_at(leader), '&leave_after=2s').close()
        connection = follower.connect()
        connection.request('POST', '/v1/locks', json.dumps(
            {'session': several, 'locks': [{'name': 'b'}, {'name': 'a'}], 'wait': '5m', 'leave_after': '2s'}))
        await_that('all wait', lambda: several in queue_at(leader))
        connection.close()
        began = time.monotonic()

        await_that('those have gone', lambda: queue_at(leader) == [patient, released], 10)
        assert time.monotonic() - began >= 2
        leader.ask('DELETE', f'/v1/locks/a?token={token}')
        assert open_wait.getresponse().status == 201
        assert leader.ask('PUT', '/v1/locks/a?ttl=5m&leave_after=10ms').status == 400


def test_even_the_shortest_retry_restarts_leave_after(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member = cluster.members[0]
        member.ask('PUT', '/v1/locks/a?ttl=5m')
        session = session_at(member)
        for _ in range(8):
            waiting(member, session, '&leave_after=3s', Idempotency_Key='k').close()
            time.sleep(1.83)  # Two pauses exceed `leave_after`, so each retry has to count.
        assert queue_at(member) == [session]


def test_a_stalled_leader_drops_no_waiter_that_keeps_a_request_open(run: Run) -> None:
    with Cluster(run, options=['--election-timeout=5s']) as cluster:
        cluster.start()
        leader = cluster.leader()
        follower = next(each for each in cluster.members if each is not leader)
        token = leader.ask('PUT', '/v1/locks/a?ttl=5m').json()['token']
        repeats, stays = session_at(leader), session_at(leader)
        first = waiting(follower, repeats, '&leave_after=2s', Idempotency_Key='k')
        with contextlib.closing(waiting(follower, stays, '&leave_after=1s')):
            leader.send(signal.SIGSTOP)
            first.close()
            await_that('the first has gone', lambda: follower.status()['waiting'] == 1)
            repeat = follower.connect()
            repeat.request('PUT', '/v1/locks/a?wait=5m&leave_after=2s', json.dumps({'session': repeats}),
                           {'Idempotency-Key': 'k'})
            time.sleep(3.6)  # This is the duration of the stall.
            leader.send(signal.SIGCONT)
            leader.ask('PUT', '/v1/config/a', b'')
            follower.ask('PUT', '/v1/config/a', b'')
            assert queue_at(leader) == [repeats, stays]
        leader.ask('DELETE', f'/v1/locks/a?token={token}')
        assert repeat.getresponse().status == 201


def test_a_waiter_outlives_its_member_only_if_it_retries(run: Run) -> None:
    for fault, comes_back in ((signal.SIGKILL, False), (signal.SIGKILL, True), (signal.SIGSTOP, False)):
        with Cluster(run) as cluster:
            cluster.start()
            lost = cluster.leader()
            other = next(each for each in cluster.members if each is not lost)
            other.ask('PUT', '/v1/locks/a?ttl=5m')
            keyed, plain, gone = (session_at(other) for _ in range(3))
            connections = [waiting(lost, keyed, '&leave_after=4s', Idempotency_Key='k'),
                           waiting(lost, plain, '&leave_after=4s'), waiting(lost, gone, '&leave_after=4s')]
            lost.send(fault)
            if comes_back:
                lost.wait()
                lost.start()
            connections += [waiting(other, keyed, '&leave_after=4s', Idempotency_Key='k'),
                            waiting(other, plain, '&leave_after=4s')]

            await_that('one has gone', lambda: queue_at(other)[-1:] != [gone], 15)
            assert queue_at(other) == [keyed, plain]


def test_a_holder_that_is_asked_first_keeps_the_lock_until_its_session_expires(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        session = session_at(first, '3s')
        body = json.dumps({'session': session}).encode()
        token = first.ask('PUT', '/v1/locks/a', body).json()['token']
        sent = time.monotonic()
        kept = first.ask('POST', f'/v1/sessions/{session}/keepalive').json()
        assert kept['held'] == [{'name': 'a', 'token': token}] and kept['revision'] >= token

        assert second.ask('DELETE', '/v1/locks/a?force=true&reason=why').status == 202
        assert second.ask('GET', '/v1/locks/a').json()['holders'][0]['asked_to_let_go']['reason'] == 'why'

        def is_free() -> bool:
            assert first.ask('POST', f'/v1/sessions/{session}/keepalive').status == 404
            assert first.ask('PUT', '/v1/locks/a', body).status == 404
            return not second.ask('GET', '/v1/locks/a').json()['held']

        await_that('it has lapsed', is_free, 8)
        assert time.monotonic() - sent >= 3
        assert second.ask('DELETE', '/v1/locks/a?force=true&reason=why').status == 409


def test_gavel_lock_releases_the_lock_when_it_is_asked_to(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member = cluster.members[0]
        gavel = [str(run.programs / 'gavel'), f'--endpoint=127.0.0.1:{member.port}']
        with subprocess.Popen([*gavel, 'lock', 'a', '--ttl=6s', 'sleep', '30']) as holder:
            await_that('it holds', lambda: member.ask('GET', '/v1/locks/a').json()['held'])
            subprocess.run([*gavel, 'locks', 'break', 'a', '--ask-first', '--reason=why'], check=True)
            assert holder.wait(20) == 122
        assert member.ask('GET', '/v1/locks/a').json()['last_release']['reason'] == 'forced'


def test_a_beacon_ends_a_session_and_a_wildcard_is_not_a_content_type(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member = cluster.members[0]
        session = session_at(member)
        assert [member.ask('POST', f'/v1/sessions/{session}/end').status for _ in range(2)] == [204, 404]
        member.ask('PUT', '/v1/config/a', b'x', {'Content-Type': '*/*'})
        assert member.ask('GET', '/v1/config/a').headers['Content-Type'] == 'application/octet-stream'
        assert member.ask('GET', '/v1/config?keys_only=True').ok


def test_the_stream_for_browsers_has_the_same_events_without_names(run: Run) -> None:
    def blocks_of(member: Member, target: str, count: int) -> list[dict[str, Any]]:
        connection = member.connect()
        connection.request('GET', target)
        stream, blocks = connection.getresponse(), []
        for _ in range(count):
            lines = iter(lambda: stream.readline().decode().rstrip('\n'), '')
            blocks.append({name: json.loads(text) if name == 'data' else text
                           for name, _, text in (line.partition(': ') for line in lines)})
        return blocks

    with Cluster(run, 1) as cluster:
        cluster.start_idle()
        member = cluster.members[0]
        since = member.ask('GET', '/v1/watch?prefix=&wait=0').json()['position']
        puts = [{'put': {'key': key, 'value': '\n\nevent: put\ndata: {'}} for key in 'ab']
        member.ask('POST', '/v1/transactions', json.dumps({'then': puts}).encode())
        for query, count in ((f'last_event_id={since}', 2), ('snapshot=true', 3),
                             ('last_event_id=1.00000001', 1)):
            named = blocks_of(member, f'/v1/watch?prefix=&{query}', count)
            for block in named:
                block['data']['event'] = block.pop('event')
            assert blocks_of(member, f'/v1/events?prefix=&{query}', count + 1) == [{'retry': '500'}, *named]
        assert named[0]['data']['event'] == 'reset'
