"""A waiter of these libraries leaves the queue soon after its process has died, and only then."""
import functools
import signal

import pytest

from e2e.clients.driver import (LANGUAGES, Setup, SharedSetup, at_one_member, endpoints_of,
                                in_each_language)
from support.asking import await_that
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

BOTH = [each for each in LANGUAGES if each in ('javascript', 'go')]


@functools.partial(at_one_member, languages=BOTH)
def test_a_killed_waiter_leaves_the_queue_before_its_session_expires(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}deploy'
    setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')
    driver.send('hold', names=[name], ttl=300)
    setup.await_queue(1, name)
    driver.process.kill()
    setup.await_queue(0, name)


@functools.partial(in_each_language, languages=BOTH)
def test_a_frozen_member_costs_no_live_waiter_its_place(setup: Setup) -> None:
    setup.ask('PUT', '/v1/locks/deploy?ttl=5m')
    first, second, third = endpoints_of(setup.cluster).split(',')
    at_frozen, before_frozen = setup.driver(GAVEL_ENDPOINTS=f'{second},{third},{first}'), setup.driver()
    waits: list[bytes] = []

    def record(request: bytes) -> Fault:
        waits.extend([request] * (b'wait=10m' in request))
        return Fault.NONE

    before_frozen.faults.choose = record
    for count, driver in enumerate([at_frozen, before_frozen], 1):
        driver.send('hold', names=['deploy'])
        order = setup.await_queue(count)
    setup.cluster.members[1].send(signal.SIGSTOP)
    await_that('the wait is renewed', lambda: len(waits) > 1, 30)
    setup.await_expiry(5)
    assert setup.await_queue(2) == order
