"""The first request of an acquire opens the session and waits briefly in the lock's queue."""
import functools
import signal

import pytest

from e2e.clients.driver import Driver, Setup, SharedSetup, at_one_member, in_each_language
from support.asking import await_that
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')


def connected_driver(setup: Setup) -> Driver:
    """A client's very first request does not wait."""
    driver = setup.driver()
    driver.ask('put', 'connect', key='connected', value='')
    return driver


def paths(requests: list[bytes]) -> list[str]:
    return [each.split()[1].partition(b'?')[0].decode() for each in requests]


def await_continuation(sent: list[bytes]) -> None:
    await_that('the wait continues in its session', lambda: any(b'wait=10m' in each for each in sent))


@at_one_member
def test_a_short_wait_takes_one_request(setup: SharedSetup) -> None:
    driver, name = connected_driver(setup), f'{setup.prefix}deploy'

    def is_handed_off_in_one_request() -> bool:
        token = setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['token']
        sent = driver.faults.script()
        driver.send('hold', names=[name])
        setup.await_queue(1, name)
        setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
        driver.take('held')
        count = len(sent)
        assert driver.end() is None
        return count == 1

    # On a busy machine, the release may come after the first request has returned.
    await_that('a hand-off takes one request', is_handed_off_in_one_request)


@at_one_member
def test_a_wait_that_outlasts_the_ttl_continues_in_the_same_session(setup: SharedSetup) -> None:
    driver, names = connected_driver(setup), [f'{setup.prefix}deploy', f'{setup.prefix}other']
    token = setup.ask('PUT', f'/v1/locks/{names[0]}?ttl=5m')['token']
    sent = driver.faults.script()
    driver.send('hold', names=names, ttl=3)
    [session] = setup.await_queue(1, names[0])
    setup.await_expiry(4)
    setup.ask('DELETE', f'/v1/locks/{names[0]}?token={token}')
    assert driver.take('held')['session'] == session and 'error' not in driver.ask('check')
    assert set(paths(sent)) == {'/v1/locks'}


@at_one_member
def test_a_frozen_waiter_leaves_after_its_ttl(setup: SharedSetup) -> None:
    driver, name = connected_driver(setup), f'{setup.prefix}deploy'
    setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')
    sent = driver.faults.script()
    driver.send('hold', names=[name], ttl=4)
    await_continuation(sent)
    setup.await_expiry(1)
    driver.faults.is_cut = True
    setup.await_expiry(4)
    assert not setup.lock(name)['queue']


@at_one_member
def test_a_waiter_keeps_its_place_if_the_first_response_is_lost(setup: SharedSetup) -> None:
    driver, name = connected_driver(setup), f'{setup.prefix}deploy'
    token = setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['token']
    sent = driver.faults.script(Fault.HANG)
    driver.send('hold', names=[name], ttl=24)  # The client repeats the request after 4 s.
    [session] = setup.await_queue(1, name)
    await_continuation(sent)
    setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
    assert driver.take('held')['session'] == session and set(paths(sent)) == {f'/v1/locks/{name}'}


@in_each_language
def test_a_waiter_keeps_its_place_if_its_member_freezes_in_the_first_request(setup: Setup) -> None:
    token = setup.ask('PUT', '/v1/locks/deploy?ttl=5m')['token']
    driver = connected_driver(setup)
    sent = driver.faults.script(Fault.HANG)
    driver.send('hold', names=['deploy'], ttl=30)
    [session] = setup.await_queue(1)
    setup.cluster.members[0].send(signal.SIGSTOP)
    await_continuation(sent)
    await_that('it is released', lambda: setup.request('DELETE', f'/v1/locks/deploy?token={token}').ok)
    assert driver.take('held')['session'] == session


@at_one_member
def test_a_cancellation_in_the_first_request_undoes_a_place_and_a_grant(setup: SharedSetup) -> None:
    driver, name = connected_driver(setup), f'{setup.prefix}deploy'
    for is_granted in False, True:
        token = setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['token']
        sent = driver.faults.script(Fault.HANG)
        driver.send('hold', names=[name], ttl=30)
        [session] = setup.await_queue(1, name)
        if is_granted:
            setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
        assert driver.end('cancel') == 'cancelled' and '/v1/sessions' not in paths(sent)
        assert session not in [each['id'] for each in setup.sessions()]
        if not is_granted:
            setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
        assert not setup.lock(name)['held']


@functools.partial(at_one_member, level=8)
def test_a_member_of_0_3_0_serves_a_contended_lock(setup: SharedSetup) -> None:
    driver, name = connected_driver(setup), f'{setup.prefix}deploy'
    token = setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['token']
    driver.send('hold', names=[name])
    [session] = setup.await_queue(1, name)
    setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
    assert driver.take('held')['session'] == session
