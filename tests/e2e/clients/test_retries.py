"""These tests cover the first try of a lock, which opens its own session.

The numbers in their names refer to the guarantees in docs/clients.md.
"""
import time

import pytest

from e2e.clients.driver import Driver, Setup, in_each_language
from support.asking import await_that
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 30  # This is the longest TTL with which a try opens its own session.
ACQUIRE, OPEN, CLOSE = 'PUT /v1/locks', 'POST /v1/sessions', 'DELETE /v1/sessions'


def routes(sent: list[bytes]) -> list[str]:
    return ['/'.join(request.decode().partition(' HTTP/')[0].split('/')[:3]) for request in sent]


def requests_of_a_hold(setup: Setup, driver: Driver, *faults: Fault | Rejection,
                       ttl: int = TTL, **options: object) -> list[str]:
    sent = driver.faults.script(*faults)
    session = driver.hold('deploy', 'a', ttl=ttl, **options)['session']
    [shown] = setup.sessions()
    assert shown['id'] == session and shown['name'].endswith(f':{driver.process.pid}'), shown
    assert shown['ttl'] == f'{ttl}s' and shown['lock_delay'] == f'{options.get("lock_delay", 0)}s', shown
    assert driver.end() is None and not setup.sessions()
    return routes(sent)


@in_each_language
def test_a_free_lock_takes_two_requests(setup: Setup) -> None:
    driver = setup.driver()
    assert requests_of_a_hold(setup, driver) == [ACQUIRE, CLOSE]
    assert requests_of_a_hold(setup, driver, ttl=TTL - 7, lock_delay=7, limit=2) == [ACQUIRE, CLOSE]

    sent = driver.faults.script()
    driver.send('hold', names=['one', 'two'], ttl=TTL - 7, lock_delay=7)
    session = driver.take('held')['session']
    assert routes(sent) == ['POST /v1/locks'] and setup.sessions()[0]['lock_delay'] == '7s'
    assert [setup.lock(name)['holders'][0]['session'] for name in ('one', 'two')] == [session] * 2
    assert driver.end() is None and not setup.sessions()


@in_each_language
def test_a_held_lock_is_tried_once_and_then_waited_for(setup: Setup) -> None:
    holder = setup.ask('PUT', '/v1/locks/deploy?ttl=5m')['session']
    driver = setup.driver()
    sent = driver.faults.script()
    driver.send('hold', names=['deploy'], ttl=TTL)
    setup.await_queue(1)
    setup.ask('DELETE', f'/v1/sessions/{holder}')
    driver.take('held')
    assert routes(sent) == [ACQUIRE, OPEN, ACQUIRE]


@in_each_language
def test_a_late_try_does_not_remove_a_waiter_from_the_queue(setup: Setup) -> None:
    driver = setup.driver()
    driver.send('hold', names=['one', 'two'])
    driver.take('held')

    # With this TTL, the session is opened first, and the try is the second request.
    driver.faults.script(Fault.NONE, Fault.DELAY_REQUEST)
    driver.send('hold', 'b', names=['one'], ttl=TTL + 1)
    order = setup.await_queue(1, 'one')
    assert driver.faults.held_back
    driver.faults.deliver()
    assert [each['session'] for each in setup.lock('one')['queue']] == order


@in_each_language
def test_1_the_lease_counts_from_before_the_first_attempt(setup: Setup) -> None:
    driver = setup.driver()
    keep_alives: list[bytes] = []

    def choose(request: bytes) -> Fault:
        if b'/keepalive' not in request:
            return Fault.DELAY_RESPONSE
        keep_alives.append(request)
        return Fault.LOSE_RESPONSE

    driver.faults.choose = choose
    driver.send('hold', names=['deploy'], ttl=TTL)
    assert driver.faults.has_response.wait(20)
    driver.ask('sleep', 'clock', seconds=TTL // 2 + 1)
    driver.faults.release_responses.set()
    await_that('keep-alives have failed', lambda: len(keep_alives) >= 2, 10)
    assert not driver.has('held')
    driver.faults.script()
    assert driver.take('held')['session'] == setup.lock()['holders'][0]['session']


@in_each_language
def test_4_a_retry_whose_grant_has_ended_acquires_again(setup: Setup) -> None:
    driver = setup.driver()
    revoked: list[int] = []

    def revoke_before_the_repeat(_: bytes) -> Fault:
        revoked.append(setup.lock()['holders'][0]['token'])
        setup.ask('DELETE', '/v1/locks/deploy?force=true&ask_first=false&reason=test')
        driver.faults.script()
        return Fault.NONE

    def lose_the_response(_: bytes) -> Fault:
        driver.faults.choose = revoke_before_the_repeat
        return Fault.LOSE_RESPONSE

    driver.faults.choose = lose_the_response
    token = driver.hold(ttl=TTL)['token']
    assert setup.lock()['holders'][0]['token'] == token > revoked[0] and len(setup.sessions()) == 1


@in_each_language
def test_5_a_try_that_times_out_leaves_nothing(setup: Setup) -> None:
    driver = setup.driver()
    sent_at: list[float] = []

    # All responses are lost until the 2 s of the try are over.
    def choose(_: bytes) -> Fault:
        sent_at.append(time.monotonic())
        return Fault.HANG if sent_at[-1] < sent_at[0] + 2.2 else Fault.NONE

    driver.faults.choose = choose
    driver.send('hold', names=['deploy'], ttl=TTL, timeout=0)
    assert driver.take('ended')['error'] == 'unavailable'
    assert setup.lock()['last_release']['reason'] == 'ended' and not setup.sessions()


@in_each_language
def test_5_a_try_that_is_rejected_after_a_lost_response_leaves_nothing(setup: Setup) -> None:
    driver = setup.driver()
    sent_at: list[float] = []

    # The retries are rejected until the 2 s of the try are over.
    def choose(_: bytes) -> Fault | Rejection:
        sent_at.append(time.monotonic())
        if len(sent_at) == 1:
            return Fault.LOSE_RESPONSE
        return Rejection(503, 'no-leader') if sent_at[-1] < sent_at[0] + 2.5 else Fault.NONE

    driver.faults.choose = choose
    driver.send('hold', names=['deploy'], ttl=TTL, timeout=0)
    assert driver.take('ended')['error'] == 'unavailable'
    assert not setup.sessions() and setup.lock()['last_release']['reason'] == 'ended'


@in_each_language
def test_5_a_cancelled_try_that_arrives_late_gets_no_lock(setup: Setup) -> None:
    driver = setup.driver()
    sent = driver.faults.script(Fault.DELAY_REQUEST, Fault.HANG)
    driver.send('hold', names=['deploy'], ttl=TTL)
    await_that('the try is repeated', lambda: len(sent) == 2)
    assert driver.end('cancel') == 'cancelled' and driver.faults.held_back
    driver.faults.deliver()
    assert not setup.lock()['held'] and not setup.sessions()


@in_each_language
def test_5_a_first_request_that_arrives_after_the_failure_gets_no_long_lock(setup: Setup) -> None:
    driver = setup.driver()
    driver.faults.choose = lambda _: Fault.DELAY_REQUEST
    for number, (ttl, lock_delay) in enumerate([(3600, 0), (TTL, 1)], 1):
        driver.send('hold', names=['deploy'], ttl=ttl, lock_delay=lock_delay, timeout=0)
        assert driver.take('ended')['error'] == 'unavailable'
        driver.faults.deliver()
        assert not setup.lock()['held'] and len(setup.sessions()) == number
