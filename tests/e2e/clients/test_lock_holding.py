"""These tests cover what a holder may assume, and how a hold ends.

The numbers in their names refer to the guarantees in docs/clients.md.
"""
import contextlib
import signal
import time

import pytest

from e2e.clients.puppet import Stage, in_each_language
from support.asking import await_that
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 4


@in_each_language
def test_2_and_3_a_partitioned_holder_learns_of_its_loss_in_time_and_the_loss_is_final(stage: Stage) -> None:
    puppet = stage.puppet()
    began = time.monotonic()
    puppet.faults.choose = lambda request: Fault.HANG if b'/keepalive' in request else Fault.NONE
    held = puppet.hold(ttl=TTL)
    lost = puppet.take('lost')['heard']
    # The lease began between these two times.
    assert began + TTL * 3 / 4 <= lost <= held['heard'] + TTL * 3 / 4 + 0.3, lost - held['heard']

    # The cluster received the keep-alives, so the session is alive. Their responses now arrive again.
    puppet.faults.choose = lambda _: Fault.NONE
    time.sleep(TTL * 5 / 4)
    assert stage.lock()['holders'][0]['token'] == held['token'], 'keep-alives go on until the block ends'
    assert puppet.ask('check')['error'] == puppet.ask('confirm')['error'] == 'lost'
    assert puppet.end() == 'lost' and not stage.lock()['held']


@in_each_language
def test_1_the_first_check_after_a_sleep_fails(stage: Stage) -> None:
    puppet = stage.puppet()
    puppet.hold(ttl=60)
    assert 'error' not in puppet.ask('check')
    puppet.ask('sleep', 'clock', seconds=46)
    assert puppet.ask('check')['error'] == 'lost'

    puppet.hold('other', 'b', ttl=60)
    puppet.ask('sleep', 'clock', seconds=46)
    puppet.take('lost', 'b', 2)  # The loss is reported although nothing checks the lock and no timer is due.


@in_each_language
def test_1_no_lock_is_returned_on_a_stale_lease(stage: Stage) -> None:
    token = stage.ask('PUT', '/v1/locks/deploy?ttl=5m')['token']
    puppet = stage.puppet()
    puppet.faults.choose = lambda request: Fault.LOSE_RESPONSE if b'/keepalive' in request else Fault.NONE
    puppet.tell('hold', names=['deploy'], ttl=60)
    stage.await_queue(1)
    puppet.ask('sleep', 'clock', seconds=31)
    stage.ask('DELETE', f'/v1/locks/deploy?token={token}')
    time.sleep(1.5)
    assert not puppet.has('held')
    puppet.faults.choose = lambda _: Fault.NONE
    puppet.take('held')
    assert 'error' not in puppet.ask('check')


@in_each_language
def test_a_lock_outlives_dead_and_frozen_members_and_a_blocked_loop(stage: Stage) -> None:
    puppet = stage.puppet()
    token = puppet.hold(ttl=9)['token']
    first, second, _ = stage.cluster.members
    first.kill()
    puppet.ask('block', 'loop', seconds=10)
    stage.cluster.start()
    second.send(signal.SIGSTOP)
    # A lock with the same TTL and no keep-alives shows when the client's lock would have expired.
    await_that('the control lock is taken',
               lambda: stage.cluster.members[-1].ask('PUT', '/v1/locks/control?ttl=9s', seconds=2).ok)
    await_that('the control lock has expired', lambda: not stage.lock('control')['held'])
    assert 'error' not in puppet.ask('check') and not puppet.has('lost')
    assert stage.lock()['holders'][0]['token'] == token
    second.send(signal.SIGCONT)
    assert puppet.end() is None and not stage.sessions()


@in_each_language
def test_7_a_late_release_does_not_affect_the_next_hold(stage: Stage) -> None:
    puppet = stage.puppet()
    puppet.ask('session', 'shared', ttl=60)
    ways: list[dict[str, object]] = [{'ttl': 60}, {'session': 'shared'}]
    for options in ways:
        puppet.hold('deploy', 'a', **options)
        puppet.faults.choose = lambda request: (
            Fault.DELAY_REQUEST if request.startswith(b'DELETE') and not puppet.faults.held_back
            else Fault.NONE)
        assert puppet.end() is None
        token = puppet.hold('deploy', 'a', **options)['token']
        puppet.faults.deliver()
        puppet.faults.choose = lambda _: Fault.NONE
        assert stage.lock()['holders'][0]['token'] == token
        assert puppet.end() is None

    # No release arrives, so the session still holds the lock when it acquires it again.
    old = puppet.hold(session='shared')['token']
    puppet.faults.inject(Fault.DELAY_REQUEST, b'DELETE')
    assert puppet.end() is None
    puppet.faults.choose = lambda _: Fault.NONE
    token = puppet.hold(session='shared')['token']
    puppet.faults.deliver()
    assert stage.lock()['holders'][0]['token'] == token > old


@in_each_language
def test_7_a_late_keep_alive_does_not_revive_a_token_that_is_being_released(stage: Stage) -> None:
    puppet = stage.puppet()
    puppet.ask('session', 'shared', ttl=24)
    first = puppet.hold(session='shared')['token']
    puppet.faults.choose = lambda request: Fault.DELAY_RESPONSE if b'/keepalive' in request else Fault.NONE
    assert puppet.faults.has_response.wait(20) and puppet.end() is None
    second = puppet.hold(session='shared')['token']
    asked: list[bytes] = []

    def choose(request: bytes) -> Fault:
        asked.append(request)
        return Fault.DELAY_REQUEST if f'token={second} '.encode() in request else Fault.NONE

    puppet.faults.choose = choose
    assert puppet.end() is None
    puppet.faults.release_responses.set()
    # A client is not required to treat the first token as a stray lock.
    with contextlib.suppress(AssertionError):
        await_that('it has heard', lambda: any(f'token={first} '.encode() in each for each in asked), 1)
    puppet.faults.choose = lambda _: Fault.NONE
    assert puppet.hold(session='shared')['token'] > second


@in_each_language
def test_8_a_release_succeeds_over_a_slow_link(stage: Stage) -> None:
    puppet = stage.puppet()
    puppet.ask('session', 'shared', ttl=15)
    puppet.hold(session='shared')
    sent: list[bytes] = []

    def choose(request: bytes) -> Fault:
        time.sleep(1)  # This simulates the slow link.
        sent.append(request)
        return Fault.NONE

    puppet.faults.choose = choose
    puppet.hold('own', 'own', ttl=60)
    assert puppet.end('leave', 'own') is None and not stage.lock('own')['held']
    await_that('two keep-alives were slow', lambda: sum(b'/keepalive' in each for each in sent) >= 2, 20)
    assert puppet.end() is None and not stage.lock()['held']
    assert sum(each.startswith(b'DELETE') for each in sent) == 2


@in_each_language
def test_8_a_member_that_has_died_hides_no_loss(stage: Stage) -> None:
    endpoints = ','.join(f'127.0.0.1:{each.port}' for each in stage.cluster.members)
    puppet = stage.puppet(GAVEL_ENDPOINTS=endpoints)
    puppet.hold(ttl=60)
    stage.cluster.members[0].kill()
    stage.ask('DELETE', '/v1/locks/deploy?force=true&reason=test')
    stage.ask('PUT', '/v1/locks/deploy?ttl=5m')
    assert puppet.end() == 'lost'


@in_each_language
def test_8_the_error_of_the_block_takes_precedence_over_a_loss_and_a_failed_release(stage: Stage) -> None:
    puppet = stage.puppet()
    for name in 'ab':
        puppet.hold(name, name, ttl=TTL)
    asked = time.monotonic()
    puppet.hold('c', 'c', ttl=60)
    puppet.faults.is_cut = True
    began = time.monotonic()
    patience = max(2, 15 * (began - asked))  # The client makes three attempts of five round trips each.
    assert puppet.end('leave', 'c') is None and time.monotonic() - began < patience + 1.5
    for name, order, error in (('a', 'fail', 'own'), ('b', 'leave', 'lost')):
        puppet.take('lost', name)
        assert puppet.end(order, name) == error


@in_each_language
def test_10_a_lock_that_an_operator_broke_is_lost_and_fenced_off(stage: Stage) -> None:
    puppet = stage.puppet()
    for order in ('guarded', 'confirm', 'leave'):
        token = puppet.hold(ttl=30)['token']
        assert stage.lock()['holders'][0]['token'] == token and 'error' not in puppet.ask('guarded')
        stage.ask('DELETE', '/v1/config/guarded')
        stage.ask('DELETE', '/v1/locks/deploy?force=true&reason=test')
        assert order == 'leave' or puppet.ask(order)['error'] == puppet.ask('check')['error'] == 'lost'
        assert puppet.end() == 'lost' and not stage.ask('GET', '/v1/config?prefix=')['items']

    # The session stays alive, because it holds the other lock.
    puppet.tell('hold', 'both', names=['one', 'two'], ttl=30)
    puppet.take('held', 'both')
    stage.ask('DELETE', '/v1/locks/one?force=true&reason=test')
    assert puppet.end('leave', 'both') == 'lost' and not stage.sessions()
    puppet.tell('hold', 'both', names=['one', 'two'], ttl=TTL)
    puppet.take('held', 'both')
    stage.ask('DELETE', '/v1/locks/two?force=true&reason=test')
    puppet.take('lost', 'both', TTL / 2)


@in_each_language
def test_1_a_break_with_ask_first_frees_the_lock_when_the_block_has_ended(stage: Stage) -> None:
    puppet = stage.puppet()
    puppet.hold(ttl=9)
    stage.ask('DELETE', '/v1/locks/deploy?force=true&ask_first=true&reason=test')
    puppet.take('lost')
    assert stage.lock()['held']
    assert puppet.end() == 'lost' and not stage.lock()['held']


@in_each_language
def test_a_program_that_hangs_loses_its_lock_or_exits(stage: Stage) -> None:
    puppet = stage.puppet()
    held = puppet.hold(ttl=TTL, hold_at_most=1)
    assert 0.7 < puppet.take('lost')['heard'] - held['heard'] < 1.5
    await_that('it lapses', lambda: not stage.lock()['held'], 2 * TTL)

    puppet.hold('left in time', 'b', ttl=TTL, on_lost='exit', hold_at_most=0.1)
    puppet.take('lost', 'b')
    assert puppet.end('leave', 'b') == 'lost'
    puppet.hold('deploy', 'c', ttl=TTL, on_lost='exit')
    puppet.faults.is_cut = True
    puppet.tell('block', 'loop', seconds=60)
    assert puppet.process.wait(TTL) in (122, -signal.SIGKILL) and stage.lock()['held']


@in_each_language
def test_a_shared_session_rejects_a_name_that_it_holds_and_keeps_no_stray_lock(stage: Stage) -> None:
    puppet = stage.puppet()
    session = puppet.ask('session', 'shared', ttl=TTL)['session']
    assert puppet.hold(session='shared')['session'] == session
    puppet.tell('hold', 'b', names=['deploy'], session='shared')
    assert puppet.take('ended', 'b')['error'] == 'already-held'
    puppet.tell('hold', 'c', names=['taken'], session='shared', timeout=0.5)
    puppet.take('held', 'c')
    assert puppet.end('leave', 'c') is None and 'error' not in puppet.ask('check')

    # This acts like an acquire that arrives after the client has abandoned it.
    stage.ask('PUT', '/v1/locks/stray', f'{{"session":"{session}"}}'.encode())
    await_that('it is released', lambda: not stage.lock('stray')['held'], 2 * TTL)
    assert stage.lock()['held']
