"""These tests cover how a client acquires a lock, and how it leaves the queue.

The numbers in their names refer to the guarantees in docs/clients.md.
"""
import base64
import itertools
import signal
import time

import pytest

from e2e.clients.driver import Setup, in_each_language
from support.asking import await_that
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')


@in_each_language
def test_4_a_timeout_names_the_holder_and_leaves_nothing(setup: Setup) -> None:
    holder, waiter = setup.driver(), setup.driver()
    session = holder.hold(timeout=0)['session']
    shared = waiter.ask('session', 'shared', ttl=60)['session']
    ways: list[dict[str, object]] = [{'timeout': 0}, {'timeout': 1}, {'timeout': 1, 'session': 'shared'}]
    for options in ways:
        began = time.monotonic()
        waiter.send('hold', 'a', names=['deploy'], **options)
        ended = waiter.take('ended')
        assert ended['error'] == 'timeout' and session in ended['message'] and not waiter.has('held'), ended
        assert options['timeout'] == 0 or 1 <= ended['heard'] - began < 3
        assert not setup.lock()['queue'] and {each['id'] for each in setup.sessions()} == {session, shared}


@in_each_language
def test_4_a_timeout_of_several_locks_names_the_holder_that_blocks_it_last(setup: Setup) -> None:
    early, late = (setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['session'] for name in ('deploy', 'other'))
    driver = setup.driver()
    driver.ask('session', 'shared', ttl=60)
    driver.send('hold', names=['deploy', 'other'], timeout=3, session='shared')
    setup.await_queue(1)
    assert setup.lock()['queue'][0]['leave_after'] in ('60s', '1m')
    setup.ask('DELETE', f'/v1/sessions/{early}')
    assert f'other is held by {late}' in driver.take('ended')['message']


@in_each_language
def test_4_an_outage_is_not_reported_as_a_timeout(setup: Setup) -> None:
    setup.ask('PUT', '/v1/locks/deploy?ttl=5m')
    cut_off, abandoned = setup.driver(), setup.driver()
    for driver in (cut_off, abandoned):
        driver.ask('session', 'shared', ttl=60)
    for driver in (cut_off, abandoned):
        driver.send('hold', 'own', names=['deploy'], timeout=4)
        driver.send('hold', 'in shared', names=['deploy'], timeout=4, session='shared')
    setup.await_queue(4)
    cut_off.faults.is_cut = True
    setup.cluster.stop(signal.SIGKILL)
    for driver in (cut_off, abandoned):
        driver.send('hold', 'try', names=['free'], timeout=0)
    for driver, id in itertools.product((cut_off, abandoned), ('own', 'in shared', 'try')):
        ended = driver.take('ended', id)
        assert ended['error'] == 'unavailable', ended


@in_each_language
def test_4_a_limit_is_not_reported_as_a_timeout(setup: Setup) -> None:
    setup.ask('PUT', '/v1/locks/deploy?ttl=5m')
    driver, full = setup.driver(), Rejection(429, 'limit-reached')
    for rejected in (b'/v1/', b'wait=10m'):
        driver.faults.choose = lambda request: full if rejected in request else Fault.NONE
        driver.send('hold', names=['deploy'], timeout=1)
        ended = driver.take('ended')
        assert ended['error'] == 'unavailable' and 'limit-reached' in ended['message'], ended

    # A failure from which the wait has recovered does not count.
    faults: list[Fault | Rejection] = [Fault.DELAY_REQUEST, full]
    driver.faults.choose = lambda request: faults.pop() if b'wait=10m' in request and faults else Fault.NONE
    driver.send('hold', names=['deploy'], timeout=3)
    assert driver.take('ended')['error'] == 'timeout' and not faults


@in_each_language
def test_5_an_acquire_that_is_cancelled_at_any_request_leaves_nothing(setup: Setup) -> None:
    driver = setup.driver()
    for is_held, cancelled_at in itertools.product((False, True), (1, 2, 3)):
        # The requests are the first try, and for a held lock the new session and the queued acquire.
        if cancelled_at > 1 and not is_held:
            continue
        blocker = setup.ask('PUT', '/v1/locks/deploy?ttl=5m')['session'] if is_held else None
        seen: list[bytes] = []

        def choose(request: bytes) -> Fault | Rejection:
            seen.append(request)
            if len(seen) == 1 < cancelled_at:  # This is the response of a member that does not queue a try.
                return Rejection(409, 'lock-held')
            return Fault.HANG if len(seen) == cancelled_at else Fault.NONE

        driver.faults.choose = choose
        driver.send('hold', names=['deploy'], ttl=6)
        await_that('the request is sent', lambda: len(seen) >= cancelled_at)
        if not is_held or cancelled_at > 1:
            await_that('a session is open', lambda: any(each['id'] != blocker for each in setup.sessions()))
        began = time.monotonic()
        assert driver.end('cancel') == 'cancelled' and time.monotonic() - began < 2
        if blocker:
            setup.ask('DELETE', f'/v1/sessions/{blocker}')
        assert not setup.lock()['held'] and not setup.lock()['queue']
        # The client cannot close a session whose id it has not received.
        await_that('no session is left', lambda: not setup.sessions(), 9 if cancelled_at == 2 else 1)


@in_each_language
def test_5_a_lost_response_creates_no_second_session(setup: Setup) -> None:
    driver, numbers = setup.driver(), itertools.count()
    driver.faults.choose = lambda _: Fault.NONE if next(numbers) % 2 else Fault.LOSE_RESPONSE
    for ttl in (30, 60):  # With the longer TTL, a separate request opens the session.
        session = driver.hold(ttl=ttl)['session']
        assert [each['id'] for each in setup.sessions()] == [session]
        assert driver.end() is None and not setup.sessions()


@in_each_language
def test_6_waiters_keep_their_order_when_their_member_dies_or_freezes(setup: Setup) -> None:
    driver = setup.driver()
    driver.hold(id='0', ttl=9)
    for number in '123':
        driver.send('hold', number, names=['deploy'], ttl=9)
        order = setup.await_queue(int(number))
    first, second, _ = setup.cluster.members
    first.kill()
    setup.cluster.start()
    second.send(signal.SIGSTOP)
    for turn, session in enumerate(order, 1):
        assert driver.end('leave', str(turn - 1)) is None
        # The keep-alive reports the grant before the unanswered request times out.
        assert driver.take('held', str(turn), 12)['session'] == session


@in_each_language
def test_6_a_first_request_that_arrives_late_costs_no_place_in_the_queue(setup: Setup) -> None:
    setup.ask('PUT', '/v1/locks/deploy?ttl=5m')
    driver = setup.driver()
    driver.faults.choose = lambda request: (
        Fault.DELAY_REQUEST if b'wait=0s' in request and not driver.faults.held_back else Fault.NONE)
    driver.send('hold', names=['deploy'])
    setup.await_queue(1)
    setup.driver().send('hold', names=['deploy'])
    order = setup.await_queue(2)
    assert driver.faults.held_back
    driver.faults.deliver()
    assert setup.await_queue(2) == order and len(setup.sessions()) == 3


@in_each_language
def test_6_a_long_wait_is_renewed_before_a_proxy_closes_it(setup: Setup) -> None:
    token = setup.ask('PUT', '/v1/locks/deploy?ttl=5m')['token']
    driver = setup.driver()
    acquires: list[float] = []
    watches: list[float] = []
    asked = {b'PUT /v1/locks/deploy': acquires, b'GET /v1/watch': watches, b'POST /v1/watch': watches}

    def choose(request: bytes) -> Fault:
        asked.get(request.partition(b'?')[0], []).append(time.monotonic())
        return Fault.NONE

    driver.faults.choose = choose
    driver.send('hold', names=['deploy'])
    driver.send('watch', 'w', prefix='')
    setup.await_queue(1)
    setup.driver().send('hold', names=['deploy'])
    order = setup.await_queue(2)
    await_that('the acquire is sent again', lambda: acquires[-1] - acquires[0] > 5, 27)
    assert len(acquires) < 8 and setup.await_queue(2) == order
    assert len(watches) < 6 + (watches[-1] - watches[0]) / 1.5, 'an idle watch sends few requests'
    setup.ask('DELETE', f'/v1/locks/deploy?token={token}')
    assert driver.take('held')['session'] == order[0]


@in_each_language
def test_a_waiter_whose_session_has_ended_queues_again(setup: Setup) -> None:
    driver = setup.driver()
    driver.hold()
    driver.send('hold', 'b', names=['deploy'])
    [session] = setup.await_queue(1)
    setup.ask('DELETE', f'/v1/sessions/{session}')
    assert setup.await_queue(1) != [session] and driver.end() is None
    driver.take('held', 'b')


@in_each_language
def test_9_tasks_of_one_process_exclude_each_other_unless_they_share(setup: Setup) -> None:
    driver = setup.driver()
    token = driver.hold()['token']
    driver.send('hold', 'b', names=['deploy'])
    setup.await_queue(1)
    assert not driver.has('held', 'b') and driver.end() is None
    assert driver.take('held', 'b')['token'] > token

    for number in '12':
        driver.hold('ü ?#%+;/x', f'reader{number}', shared=True)
        driver.hold('slots', f'slot{number}', limit=2)
    assert 'error' not in driver.ask('guarded', 'reader1') and 'error' not in driver.ask('confirm', 'reader1')
    for names, error in ((['slots'], 'timeout'), (['a/../b'], 'bad-name')):
        driver.send('hold', 'refused', names=names, limit=2, timeout=0)
        assert driver.take('ended', 'refused')['error'] == error


@in_each_language
def test_a_wrong_address_does_not_look_like_a_queue(setup: Setup) -> None:
    driver = setup.driver(GAVEL_ENDPOINTS=f'127.0.0.1:{setup.cluster.members[0].peer_port}')
    driver.send('hold', names=['deploy'])
    driver.send('get', 'b', key='a')
    driver.send('watch', 'c', prefix='')
    for event, id in (('ended', 'a'), ('done', 'b'), ('ended', 'c')):
        assert driver.take(event, id, 20)['error'] == 'unavailable'


@in_each_language
def test_the_key_of_an_election_names_the_current_leader(setup: Setup) -> None:
    driver = setup.driver()

    def leader() -> object:
        entry = driver.ask('get', 'reader', key='web/leader').get('entry')
        return entry and base64.b64decode(entry['value'])

    driver.hold('web/leader', lead='first')
    driver.send('hold', 'b', names=['web/leader'], lead='second')
    setup.await_queue(1, 'web/leader')
    assert leader() == b'first' and driver.end() is None
    driver.take('held', 'b')
    assert leader() == b'second' and driver.end('leave', 'b') is None and not leader()
