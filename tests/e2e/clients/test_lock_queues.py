"""These tests cover how a client acquires a lock, and how it leaves the queue.

The numbers in their names refer to the guarantees in docs/clients.md.
"""
import base64
import itertools
import signal
import time

import pytest

from e2e.clients.puppet import Stage, in_each_language
from support.asking import await_that
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')


@in_each_language
def test_4_a_timeout_names_the_holder_and_leaves_nothing(stage: Stage) -> None:
    holder, waiter = stage.puppet(), stage.puppet()
    session = holder.hold(timeout=0)['session']
    shared = waiter.ask('session', 'shared', ttl=60)['session']
    ways: list[dict[str, object]] = [{'timeout': 0}, {'timeout': 1}, {'timeout': 1, 'session': 'shared'}]
    for options in ways:
        began = time.monotonic()
        waiter.tell('hold', 'a', names=['deploy'], **options)
        ended = waiter.take('ended')
        assert ended['error'] == 'timeout' and session in ended['message'] and not waiter.has('held'), ended
        assert options['timeout'] == 0 or 1 <= ended['heard'] - began < 3
        assert not stage.lock()['queue'] and {each['id'] for each in stage.sessions()} == {session, shared}


@in_each_language
def test_4_a_timeout_of_several_locks_names_the_holder_that_blocks_it_last(stage: Stage) -> None:
    early, late = (stage.ask('PUT', f'/v1/locks/{name}?ttl=5m')['session'] for name in ('deploy', 'other'))
    puppet = stage.puppet()
    puppet.ask('session', 'shared', ttl=60)
    puppet.tell('hold', names=['deploy', 'other'], timeout=3, session='shared')
    stage.await_queue(1)
    assert stage.lock()['queue'][0]['leave_after'] in ('60s', '1m')
    stage.ask('DELETE', f'/v1/sessions/{early}')
    assert f'other is held by {late}' in puppet.take('ended')['message']


@in_each_language
def test_4_an_outage_is_not_reported_as_a_timeout(stage: Stage) -> None:
    stage.ask('PUT', '/v1/locks/deploy?ttl=5m')
    cut_off, abandoned = stage.puppet(), stage.puppet()
    for puppet in (cut_off, abandoned):
        puppet.ask('session', 'shared', ttl=60)
    for puppet in (cut_off, abandoned):
        puppet.tell('hold', 'own', names=['deploy'], timeout=4)
        puppet.tell('hold', 'in shared', names=['deploy'], timeout=4, session='shared')
    stage.await_queue(4)
    cut_off.faults.is_cut = True
    stage.cluster.stop(signal.SIGKILL)
    for puppet in (cut_off, abandoned):
        puppet.tell('hold', 'try', names=['free'], timeout=0)
    for puppet, id in itertools.product((cut_off, abandoned), ('own', 'in shared', 'try')):
        ended = puppet.take('ended', id)
        assert ended['error'] == 'unavailable', ended


@in_each_language
def test_4_a_limit_is_not_reported_as_a_timeout(stage: Stage) -> None:
    stage.ask('PUT', '/v1/locks/deploy?ttl=5m')
    puppet, full = stage.puppet(), Rejection(429, 'limit-reached')
    for rejected in (b'/v1/', b'wait=10m'):
        puppet.faults.choose = lambda request: full if rejected in request else Fault.NONE
        puppet.tell('hold', names=['deploy'], timeout=1)
        ended = puppet.take('ended')
        assert ended['error'] == 'unavailable' and 'limit-reached' in ended['message'], ended

    # A failure from which the wait has recovered does not count.
    faults: list[Fault | Rejection] = [Fault.DELAY_REQUEST, full]
    puppet.faults.choose = lambda request: faults.pop() if b'wait=10m' in request and faults else Fault.NONE
    puppet.tell('hold', names=['deploy'], timeout=3)
    assert puppet.take('ended')['error'] == 'timeout' and not faults


@in_each_language
def test_5_an_acquire_that_is_cancelled_at_any_request_leaves_nothing(stage: Stage) -> None:
    puppet = stage.puppet()
    for is_held, cancelled_at in itertools.product((False, True), (1, 2, 3)):
        # The requests are the first try, and for a held lock the new session and the queued acquire.
        if cancelled_at > 1 and not is_held:
            continue
        blocker = stage.ask('PUT', '/v1/locks/deploy?ttl=5m')['session'] if is_held else None
        seen: list[bytes] = []

        def choose(request: bytes) -> Fault:
            seen.append(request)
            return Fault.HANG if len(seen) == cancelled_at else Fault.NONE

        puppet.faults.choose = choose
        puppet.tell('hold', names=['deploy'], ttl=6)
        await_that('the request is sent', lambda: len(seen) >= cancelled_at)
        if not is_held or cancelled_at > 1:
            await_that('a session is open', lambda: any(each['id'] != blocker for each in stage.sessions()))
        began = time.monotonic()
        assert puppet.end('cancel') == 'cancelled' and time.monotonic() - began < 2
        if blocker:
            stage.ask('DELETE', f'/v1/sessions/{blocker}')
        assert not stage.lock()['held'] and not stage.lock()['queue']
        # The client cannot close a session whose id it has not received.
        await_that('no session is left', lambda: not stage.sessions(), 9 if cancelled_at == 2 else 1)


@in_each_language
def test_5_a_lost_response_creates_no_second_session(stage: Stage) -> None:
    puppet, numbers = stage.puppet(), itertools.count()
    puppet.faults.choose = lambda _: Fault.NONE if next(numbers) % 2 else Fault.LOSE_RESPONSE
    for ttl in (30, 60):  # With the longer TTL, a separate request opens the session.
        session = puppet.hold(ttl=ttl)['session']
        assert [each['id'] for each in stage.sessions()] == [session]
        assert puppet.end() is None and not stage.sessions()


@in_each_language
def test_6_waiters_keep_their_order_when_their_member_dies_or_freezes(stage: Stage) -> None:
    puppet = stage.puppet()
    puppet.hold(id='0', ttl=9)
    for number in '123':
        puppet.tell('hold', number, names=['deploy'], ttl=9)
        order = stage.await_queue(int(number))
    first, second, _ = stage.cluster.members
    first.kill()
    stage.cluster.start()
    second.send(signal.SIGSTOP)
    for turn, session in enumerate(order, 1):
        assert puppet.end('leave', str(turn - 1)) is None
        # The keep-alive reports the grant before the unanswered request times out.
        assert puppet.take('held', str(turn), 12)['session'] == session


@in_each_language
def test_6_a_first_request_that_arrives_late_costs_no_place_in_the_queue(stage: Stage) -> None:
    stage.ask('PUT', '/v1/locks/deploy?ttl=5m')
    puppet = stage.puppet()
    puppet.faults.choose = lambda request: (
        Fault.DELAY_REQUEST if b'wait=0s' in request and not puppet.faults.held_back else Fault.NONE)
    puppet.tell('hold', names=['deploy'])
    stage.await_queue(1)
    stage.puppet().tell('hold', names=['deploy'])
    order = stage.await_queue(2)
    assert puppet.faults.held_back
    puppet.faults.deliver()
    assert stage.await_queue(2) == order and len(stage.sessions()) == 3


@in_each_language
def test_6_a_long_wait_is_renewed_before_a_proxy_closes_it(stage: Stage) -> None:
    token = stage.ask('PUT', '/v1/locks/deploy?ttl=5m')['token']
    puppet = stage.puppet()
    asked: dict[bytes, list[float]] = {b'PUT /v1/locks/deploy': [], b'GET /v1/watch': []}

    def choose(request: bytes) -> Fault:
        asked.get(request.partition(b'?')[0], []).append(time.monotonic())
        return Fault.NONE

    puppet.faults.choose = choose
    puppet.tell('hold', names=['deploy'])
    puppet.tell('watch', 'w', prefix='')
    stage.await_queue(1)
    stage.puppet().tell('hold', names=['deploy'])
    order = stage.await_queue(2)
    await_that('both are asked again', lambda: all(times and times[-1] - times[0] > 5
                                                   for times in asked.values()), 27)
    assert all(len(times) < 8 for times in asked.values()) and stage.await_queue(2) == order
    stage.ask('DELETE', f'/v1/locks/deploy?token={token}')
    assert puppet.take('held')['session'] == order[0]


@in_each_language
def test_a_waiter_whose_session_has_ended_queues_again(stage: Stage) -> None:
    puppet = stage.puppet()
    puppet.hold()
    puppet.tell('hold', 'b', names=['deploy'])
    [session] = stage.await_queue(1)
    stage.ask('DELETE', f'/v1/sessions/{session}')
    assert stage.await_queue(1) != [session] and puppet.end() is None
    puppet.take('held', 'b')


@in_each_language
def test_9_tasks_of_one_process_exclude_each_other_unless_they_share(stage: Stage) -> None:
    puppet = stage.puppet()
    token = puppet.hold()['token']
    puppet.tell('hold', 'b', names=['deploy'])
    stage.await_queue(1)
    assert not puppet.has('held', 'b') and puppet.end() is None
    assert puppet.take('held', 'b')['token'] > token

    for number in '12':
        puppet.hold('ü ?#%+;/x', f'reader{number}', shared=True)
        puppet.hold('slots', f'slot{number}', limit=2)
    assert 'error' not in puppet.ask('guarded', 'reader1') and 'error' not in puppet.ask('confirm', 'reader1')
    for names, error in ((['slots'], 'timeout'), (['a/../b'], 'bad-name')):
        puppet.tell('hold', 'refused', names=names, limit=2, timeout=0)
        assert puppet.take('ended', 'refused')['error'] == error


@in_each_language
def test_a_wrong_address_does_not_look_like_a_queue(stage: Stage) -> None:
    puppet = stage.puppet(GAVEL_ENDPOINTS=f'127.0.0.1:{stage.cluster.members[0].peer_port}')
    puppet.tell('hold', names=['deploy'])
    puppet.tell('get', 'b', key='a')
    puppet.tell('watch', 'c', prefix='')
    for event, id in (('ended', 'a'), ('done', 'b'), ('ended', 'c')):
        assert puppet.take(event, id, 20)['error'] == 'unavailable'


@in_each_language
def test_the_key_of_an_election_names_the_current_leader(stage: Stage) -> None:
    puppet = stage.puppet()

    def leader() -> object:
        entry = puppet.ask('get', 'reader', key='web/leader').get('entry')
        return entry and base64.b64decode(entry['value'])

    puppet.hold('web/leader', lead='first')
    puppet.tell('hold', 'b', names=['web/leader'], lead='second')
    stage.await_queue(1, 'web/leader')
    assert leader() == b'first' and puppet.end() is None
    puppet.take('held', 'b')
    assert leader() == b'second' and puppet.end('leave', 'b') is None and not leader()
