"""A job runs once for each label, and its record says how the run ended."""
import functools
import signal
import time
from collections.abc import Iterator
from typing import Any

import pytest

from e2e.clients.driver import (CLIENTS, LANGUAGES, Driver, SharedSetup, all_at_one_member,
                                all_in_one_cluster, at_one_member)
from support.asking import await_that
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

DAY = 86_400
LEVEL_OF_0_3_0 = 8
ORDINARY_RELEASE_PATIENCE = 2


def runs(setup: SharedSetup, name: str) -> list[tuple[str, int, str]]:
    """Returns the label, attempt and state of each run, oldest first."""
    answer = setup.request('GET', f'/v1/runs/{name}')
    listed = [] if answer.status == 404 else answer.json()['runs']
    return [(each['label'], each['attempt'], each['state']) for each in reversed(listed)]


def is_skipped(driver: Driver, name: str, **options: object) -> bool:
    driver.send('hold', 'late', names=[name], **options)
    ended = driver.take('ended', 'late')
    assert 'error' not in ended and not driver.has('held', 'late'), ended
    return bool(ended.get('skipped'))


def ways_to_acquire(setup: SharedSetup, driver: Driver) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yields a job for each kind of session: its own, and a shared one."""
    yield f'{setup.prefix}own', {'ttl': 30}
    driver.ask('session', 'shared', ttl=30)
    yield f'{setup.prefix}shared', {'session': 'shared'}


def disturb_acquires(driver: Driver, first: Fault, later: Fault | Rejection = Fault.NONE) -> None:
    faults = iter([first])
    driver.faults.choose = lambda request: next(faults, later) if b'"once"' in request else Fault.NONE


def expect_an_unused_attempt(setup: SharedSetup, driver: Driver, name: str) -> None:
    assert not driver.has('held')
    await_that('the grant is undone', lambda: not setup.lock(name)['held'])
    assert not runs(setup, name)


@all_at_one_member
def test_a_label_runs_once(setup: SharedSetup) -> None:
    first, second, name = setup.driver(), setup.driver(), f'{setup.prefix}job'
    held = first.hold(name, once='v1')
    assert (held['label'], held['attempt']) == ('v1', 1) and is_skipped(second, name, once='v1')
    first.send('leave')
    assert not {'error', 'skipped'} & first.take('ended').keys()
    assert runs(setup, name) == [('v1', 1, 'succeeded')] and is_skipped(second, name, once='v1')
    assert held['session'] not in [each['id'] for each in setup.sessions()]
    assert second.hold(name, once='v2')['label'] == 'v2' and not first.log() and not second.log()


@all_at_one_member
def test_a_failed_run_is_repeated_only_while_attempts_remain(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    driver.hold(name, once='v1', attempts=2)
    for waiting, id in enumerate('bc', 1):
        driver.send('hold', id, names=[name], once='v1', attempts=2)
        setup.await_queue(waiting, name)
    assert driver.end('fail') == 'own' and driver.take('held', 'b')['attempt'] == 2
    assert driver.take('ended', 'c').get('skipped') and driver.end('fail', 'b') == 'own'
    assert runs(setup, name) == [('v1', 1, 'failed'), ('v1', 2, 'failed')]
    assert setup.ask('GET', f'/v1/runs/{name}')['runs'][0]['exit_code'] == 1


@all_at_one_member
def test_a_period_takes_its_label_from_the_cluster(setup: SharedSetup) -> None:
    driver, name, period = setup.driver(), f'{setup.prefix}job', {'every': 366 * DAY, 'offset': 3600}
    assert driver.hold(name, **period)['label'].endswith('T01:00:00Z') and driver.end() is None
    assert is_skipped(driver, name, **period)


@at_one_member
def test_runs_can_share_a_session(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    session = driver.ask('session', 'shared', ttl=30)['session']
    for label, ending in ('v1', 'fail'), ('v2', 'leave'):
        assert driver.hold(name, once=label, session='shared')['session'] == session
        driver.end(ending)
        assert is_skipped(driver, name, once=label, session='shared')
    assert runs(setup, name) == [('v1', 1, 'failed'), ('v2', 1, 'succeeded')]
    assert driver.hold(name, session='shared')['session'] == session and driver.end() is None


@at_one_member
def test_a_lost_lock_interrupts_the_run(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    driver.hold(name, once='v1', ttl=30, hold_at_most=0.5)
    driver.take('lost')
    assert driver.end() == 'lost'
    # By default, the library stops the function.
    driver.hold(name, once='v2', ttl=30, hold_at_most=0.5, on_lost='default', heeds=True)
    assert driver.take('ended').get('error') == 'lost'
    assert runs(setup, name) == [('v1', 1, 'interrupted'), ('v2', 1, 'interrupted')]


@at_one_member
def test_a_lost_grant_does_not_lose_the_run(setup: SharedSetup) -> None:
    driver = setup.driver()
    for name, options in ways_to_acquire(setup, driver):
        disturb_acquires(driver, Fault.LOSE_RESPONSE)
        assert driver.hold(name, once='v1', **options)['attempt'] == 1 and driver.end() is None
        assert runs(setup, name) == [('v1', 1, 'succeeded')]


@at_one_member
def test_a_cancelled_acquire_uses_no_attempt(setup: SharedSetup) -> None:
    driver = setup.driver()
    for name, options in ways_to_acquire(setup, driver):
        disturb_acquires(driver, Fault.HANG)
        driver.send('hold', names=[name], once='v1', **options)
        await_that('the run is granted', lambda: runs(setup, name))
        assert driver.end('cancel') == 'cancelled'
        expect_an_unused_attempt(setup, driver, name)


@at_one_member
def test_an_acquire_that_times_out_uses_no_attempt(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    disturb_acquires(driver, Fault.LOSE_RESPONSE, Fault.LOSE_RESPONSE)
    driver.send('hold', names=[name], once='v1', ttl=31, timeout=0)
    await_that('the run is granted', lambda: runs(setup, name))
    assert driver.take('ended').get('error') == 'unavailable'
    expect_an_unused_attempt(setup, driver, name)


@at_one_member
def test_a_grant_in_a_session_that_may_expire_uses_no_attempt(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    token = setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['token']
    driver.faults.choose = lambda sent: Rejection(503, 'no-leader') if b'/keepalive' in sent else Fault.NONE
    driver.send('hold', names=[name], once='v1', ttl=60)
    setup.await_queue(1, name)
    driver.ask('sleep', 'clock', seconds=35)
    setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
    assert runs(setup, name) == [('v1', 1, 'running')] and driver.end('cancel') == 'cancelled'
    expect_an_unused_attempt(setup, driver, name)


@at_one_member
def test_an_abandoned_acquire_that_is_executed_late_uses_no_attempt(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    driver.ask('session', 'shared', ttl=6)

    def abandon(label: str) -> None:
        disturb_acquires(driver, Fault.DELAY_REQUEST, Rejection(409, 'lock-held'))
        driver.send('hold', names=[name], once=label, session='shared')
        await_that('the acquire is sent', lambda: driver.faults.held_back)
        assert driver.end('cancel') == 'cancelled'
        driver.faults.script()
        driver.faults.deliver()

    abandon('v1')
    expect_an_unused_attempt(setup, driver, name)
    abandon('v2')
    assert driver.hold(name, once='v2', session='shared')['attempt'] == 1 and driver.end() is None
    assert runs(setup, name) == [('v2', 1, 'succeeded')]


@at_one_member
def test_a_request_that_outlasts_its_host_in_an_outage_uses_no_attempt(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    faults = iter([Fault.DELAY_REQUEST])
    driver.faults.choose = lambda _: next(faults, Rejection(503, 'no-leader'))
    driver.send('hold', names=[name], once='v1', timeout=0)
    assert driver.take('ended').get('error') == 'unavailable' and driver.faults.held_back
    driver.faults.deliver()
    assert setup.driver().hold(name, once='v1')['attempt'] == 1


@all_at_one_member
def test_the_result_is_recorded_after_an_outage(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    driver.hold(name, once='v1', ttl=30)
    times: list[float] = []

    def reject_for_a_while(request: bytes) -> Fault | Rejection:
        if request.startswith(b'DELETE'):
            times.append(time.monotonic())
        is_down = times and time.monotonic() - times[0] < ORDINARY_RELEASE_PATIENCE + 1
        return Rejection(503, 'no-leader') if is_down else Fault.NONE

    driver.faults.choose = reject_for_a_while
    assert driver.end() is None and runs(setup, name) == [('v1', 1, 'succeeded')]


@all_at_one_member
def test_a_result_whose_responses_are_missing_is_not_reported_as_a_loss(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}job'
    driver.hold(name, once='v1', ttl=30)
    times: list[float] = []

    def hang_for_one_round(request: bytes) -> Fault:
        if not request.startswith(b'DELETE'):
            return Fault.NONE
        times.append(time.monotonic())
        return Fault.HANG if times[-1] - times[0] < ORDINARY_RELEASE_PATIENCE - 0.2 else Fault.NONE

    driver.faults.choose = hang_for_one_round
    assert driver.end() is None and runs(setup, name) == [('v1', 1, 'succeeded')]


@all_in_one_cluster
def test_the_result_is_recorded_across_a_leader_change(setup: SharedSetup) -> None:
    driver, name, leader = setup.driver(), f'{setup.prefix}job', setup.cluster.leader()
    driver.hold(name, once='v1', ttl=30)
    setup.together(lambda: leader.send(signal.SIGSTOP))
    assert driver.end() is None
    setup.together(lambda: leader.send(signal.SIGCONT))
    await_that('the member serves again', lambda: setup.request('GET', f'/v1/runs/{name}').ok)
    assert runs(setup, name) == [('v1', 1, 'succeeded')]


def expect_an_error(setup: SharedSetup, **options: object) -> dict[str, Any]:
    driver, name = setup.driver(), f'{setup.prefix}job'
    driver.send('hold', names=[name], **options)
    ended = driver.take('ended')
    assert 'error' in ended and not driver.has('held') and not setup.lock(name)['held']
    return ended


@all_at_one_member
def test_an_empty_label_is_an_error(setup: SharedSetup) -> None:
    expect_an_error(setup, once='')
    expect_an_error(setup, once='', every=DAY)
    if setup.language in ('python', 'asyncio', 'javascript'):
        expect_an_error(setup, once=None, every=DAY)


@functools.partial(at_one_member, level=LEVEL_OF_0_3_0, languages=CLIENTS)
def test_a_member_of_0_3_0_runs_nothing(setup: SharedSetup) -> None:
    ended = expect_an_error(setup, once='v1')
    if setup.language in LANGUAGES:
        driver = setup.driver()
        for name, options in ways_to_acquire(setup, driver):
            driver.send('hold', names=[name], once='v1', **options)
            assert driver.take('ended')['code'] == ended['code'] == 'needs-level'
            assert not setup.lock(name)['held']
