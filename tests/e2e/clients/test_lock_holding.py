"""These tests cover what a holder may assume, and how a hold ends.

The numbers in their names refer to the guarantees in docs/clients.md.
"""
import contextlib
import signal
import time

import pytest

from e2e.clients.driver import Setup, in_each_language
from support.asking import await_that
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 4


@in_each_language
def test_2_and_3_a_partitioned_holder_learns_of_its_loss_in_time_and_the_loss_is_final(setup: Setup) -> None:
    driver = setup.driver()
    began = time.monotonic()
    driver.faults.choose = lambda request: Fault.HANG if b'/keepalive' in request else Fault.NONE
    held = driver.hold(ttl=TTL)
    lost = driver.take('lost')['heard']
    # The lease began between these two times.
    assert began + TTL * 3 / 4 <= lost <= held['heard'] + TTL * 3 / 4 + 0.3, lost - held['heard']

    # The cluster received the keep-alives, so the session is alive. Their responses now arrive again.
    driver.faults.choose = lambda _: Fault.NONE
    time.sleep(TTL * 5 / 4)
    assert setup.lock()['holders'][0]['token'] == held['token'], 'keep-alives go on until the block ends'
    assert driver.ask('check')['error'] == driver.ask('confirm')['error'] == 'lost'
    assert driver.end() == 'lost' and not setup.lock()['held']


@in_each_language
def test_1_the_first_check_after_a_sleep_fails(setup: Setup) -> None:
    driver = setup.driver()
    driver.hold(ttl=60)
    assert 'error' not in driver.ask('check')
    driver.ask('sleep', 'clock', seconds=46)
    assert driver.ask('check')['error'] == 'lost'

    driver.hold('other', 'b', ttl=60)
    driver.ask('sleep', 'clock', seconds=46)
    driver.take('lost', 'b', 2)  # The loss is reported although nothing checks the lock and no timer is due.


@in_each_language
def test_1_no_lock_is_returned_on_a_stale_lease(setup: Setup) -> None:
    token = setup.ask('PUT', '/v1/locks/deploy?ttl=5m')['token']
    driver = setup.driver()
    driver.faults.choose = lambda request: Fault.LOSE_RESPONSE if b'/keepalive' in request else Fault.NONE
    driver.send('hold', names=['deploy'], ttl=60)
    setup.await_queue(1)
    driver.ask('sleep', 'clock', seconds=31)
    setup.ask('DELETE', f'/v1/locks/deploy?token={token}')
    time.sleep(1.5)
    assert not driver.has('held')
    driver.faults.choose = lambda _: Fault.NONE
    driver.take('held')
    assert 'error' not in driver.ask('check')


@in_each_language
def test_a_lock_outlives_dead_and_frozen_members_and_a_blocked_loop(setup: Setup) -> None:
    driver = setup.driver()
    token = driver.hold(ttl=9)['token']
    first, second, _ = setup.cluster.members
    first.kill()
    driver.ask('block', 'loop', seconds=10)
    setup.cluster.start()
    second.send(signal.SIGSTOP)
    # A lock with the same TTL and no keep-alives shows when the client's lock would have expired.
    await_that('the control lock is taken',
               lambda: setup.cluster.members[-1].ask('PUT', '/v1/locks/control?ttl=9s', seconds=2).ok)
    await_that('the control lock has expired', lambda: not setup.lock('control')['held'])
    assert 'error' not in driver.ask('check') and not driver.has('lost')
    assert setup.lock()['holders'][0]['token'] == token
    second.send(signal.SIGCONT)
    assert driver.end() is None and not setup.sessions()


@in_each_language
def test_7_a_late_release_does_not_affect_the_next_hold(setup: Setup) -> None:
    driver = setup.driver()
    driver.ask('session', 'shared', ttl=60)
    ways: list[dict[str, object]] = [{'ttl': 60}, {'session': 'shared'}]
    for options in ways:
        driver.hold('deploy', 'a', **options)
        driver.faults.choose = lambda request: (
            Fault.DELAY_REQUEST if request.startswith(b'DELETE') and not driver.faults.held_back
            else Fault.NONE)
        assert driver.end() is None
        token = driver.hold('deploy', 'a', **options)['token']
        driver.faults.deliver()
        driver.faults.choose = lambda _: Fault.NONE
        assert setup.lock()['holders'][0]['token'] == token
        assert driver.end() is None

    # No release arrives, so the session still holds the lock when it acquires it again.
    old = driver.hold(session='shared')['token']
    driver.faults.inject(Fault.DELAY_REQUEST, b'DELETE')
    assert driver.end() is None
    driver.faults.choose = lambda _: Fault.NONE
    token = driver.hold(session='shared')['token']
    driver.faults.deliver()
    assert setup.lock()['holders'][0]['token'] == token > old


@in_each_language
def test_7_a_late_keep_alive_does_not_revive_a_token_that_is_being_released(setup: Setup) -> None:
    driver = setup.driver()
    driver.ask('session', 'shared', ttl=24)
    first = driver.hold(session='shared')['token']
    driver.faults.choose = lambda request: Fault.DELAY_RESPONSE if b'/keepalive' in request else Fault.NONE
    assert driver.faults.has_response.wait(20) and driver.end() is None
    second = driver.hold(session='shared')['token']
    asked: list[bytes] = []

    def choose(request: bytes) -> Fault:
        asked.append(request)
        return Fault.DELAY_REQUEST if f'token={second} '.encode() in request else Fault.NONE

    driver.faults.choose = choose
    assert driver.end() is None
    driver.faults.release_responses.set()
    # A client is not required to treat the first token as a stray lock.
    with contextlib.suppress(AssertionError):
        await_that('it has heard', lambda: any(f'token={first} '.encode() in each for each in asked), 1)
    driver.faults.choose = lambda _: Fault.NONE
    assert driver.hold(session='shared')['token'] > second


@in_each_language
def test_8_a_release_succeeds_over_a_slow_link(setup: Setup) -> None:
    driver = setup.driver()
    driver.ask('session', 'shared', ttl=15)
    driver.hold(session='shared')
    sent: list[bytes] = []

    def choose(request: bytes) -> Fault:
        time.sleep(1)  # This simulates the slow link.
        sent.append(request)
        return Fault.NONE

    driver.faults.choose = choose
    driver.hold('own', 'own', ttl=60)
    assert driver.end('leave', 'own') is None and not setup.lock('own')['held']
    await_that('two keep-alives were slow', lambda: sum(b'/keepalive' in each for each in sent) >= 2, 20)
    assert driver.end() is None and not setup.lock()['held']
    assert sum(each.startswith(b'DELETE') for each in sent) == 2


@in_each_language
def test_8_a_member_that_has_died_hides_no_loss(setup: Setup) -> None:
    endpoints = ','.join(f'127.0.0.1:{each.port}' for each in setup.cluster.members)
    driver = setup.driver(GAVEL_ENDPOINTS=endpoints)
    driver.hold(ttl=60)
    setup.cluster.members[0].kill()
    setup.ask('DELETE', '/v1/locks/deploy?force=true&ask_first=false&reason=test')
    setup.ask('PUT', '/v1/locks/deploy?ttl=5m')
    assert driver.end() == 'lost'


@in_each_language
def test_8_the_error_of_the_block_takes_precedence_over_a_loss_and_a_failed_release(setup: Setup) -> None:
    driver = setup.driver()
    for name in 'ab':
        driver.hold(name, name, ttl=TTL)
    asked = time.monotonic()
    driver.hold('c', 'c', ttl=60)
    driver.faults.is_cut = True
    began = time.monotonic()
    patience = max(2, 15 * (began - asked))  # The client makes three attempts of five round trips each.
    assert driver.end('leave', 'c') is None and time.monotonic() - began < patience + 1.5
    for name, order, error in (('a', 'fail', 'own'), ('b', 'leave', 'lost')):
        driver.take('lost', name)
        assert driver.end(order, name) == error


@in_each_language
def test_10_a_lock_that_an_operator_broke_is_lost_and_fenced_off(setup: Setup) -> None:
    driver = setup.driver()
    for order in ('guarded', 'confirm', 'leave'):
        token = driver.hold(ttl=30)['token']
        assert setup.lock()['holders'][0]['token'] == token and 'error' not in driver.ask('guarded')
        setup.ask('DELETE', '/v1/config/guarded')
        setup.ask('DELETE', '/v1/locks/deploy?force=true&ask_first=false&reason=test')
        assert order == 'leave' or driver.ask(order)['error'] == driver.ask('check')['error'] == 'lost'
        assert driver.end() == 'lost' and not setup.ask('GET', '/v1/config?prefix=')['items']

    # The session stays alive, because it holds the other lock.
    driver.send('hold', 'both', names=['one', 'two'], ttl=30)
    driver.take('held', 'both')
    setup.ask('DELETE', '/v1/locks/one?force=true&ask_first=false&reason=test')
    assert driver.end('leave', 'both') == 'lost' and not setup.sessions()
    driver.send('hold', 'both', names=['one', 'two'], ttl=TTL)
    driver.take('held', 'both')
    setup.ask('DELETE', '/v1/locks/two?force=true&ask_first=false&reason=test')
    driver.take('lost', 'both', TTL / 2)


@in_each_language
def test_1_a_break_frees_the_lock_when_the_block_has_ended(setup: Setup) -> None:
    driver = setup.driver()
    driver.hold(ttl=9)
    setup.ask('DELETE', '/v1/locks/deploy?force=true&reason=test')
    driver.take('lost')
    assert setup.lock()['held']
    assert driver.end() == 'lost' and not setup.lock()['held']


@in_each_language
def test_a_program_that_hangs_loses_its_lock_or_exits(setup: Setup) -> None:
    driver = setup.driver()
    held = driver.hold(ttl=TTL, hold_at_most=1)
    assert 0.7 < driver.take('lost')['heard'] - held['heard'] < 1.5
    await_that('it lapses', lambda: not setup.lock()['held'], 2 * TTL)

    driver.hold('left in time', 'b', ttl=TTL, on_lost='exit', hold_at_most=0.1)
    driver.take('lost', 'b')
    assert driver.end('leave', 'b') == 'lost'
    driver.hold('deploy', 'c', ttl=TTL, on_lost='exit')
    driver.faults.is_cut = True
    driver.send('block', 'loop', seconds=60)
    assert driver.process.wait(TTL) in (122, -signal.SIGKILL) and setup.lock()['held']


@in_each_language
def test_a_shared_session_rejects_a_name_that_it_holds_and_keeps_no_stray_lock(setup: Setup) -> None:
    driver = setup.driver()
    session = driver.ask('session', 'shared', ttl=TTL)['session']
    assert driver.hold(session='shared')['session'] == session
    driver.send('hold', 'b', names=['deploy'], session='shared')
    assert driver.take('ended', 'b')['error'] == 'already-held'
    driver.send('hold', 'c', names=['taken'], session='shared', timeout=0.5)
    driver.take('held', 'c')
    assert driver.end('leave', 'c') is None and 'error' not in driver.ask('check')

    # This acts like an acquire that arrives after the client has abandoned it.
    setup.ask('PUT', '/v1/locks/stray', f'{{"session":"{session}"}}'.encode())
    await_that('it is released', lambda: not setup.lock('stray')['held'], 2 * TTL)
    assert setup.lock()['held']
