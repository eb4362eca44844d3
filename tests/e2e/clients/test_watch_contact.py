"""These tests cover how watches and caches deal with members that are frozen, slow or of an older release."""
import functools
import signal
import time
from typing import Any

import pytest

from e2e.clients.driver import SharedSetup, at_one_member, b64, in_one_cluster
from support.asking import await_that
from support.levels import RELEASES
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('it measures how soon a watch leaves a member')

LEVEL_OF_0_2_0 = RELEASES[1]


@in_one_cluster
def test_a_watch_leaves_a_frozen_member_within_5_s_and_reports_the_contact(setup: SharedSetup) -> None:
    first, driver, key = setup.cluster.members[0], setup.driver(), f'{setup.prefix}a'
    # An election would add its own duration.
    setup.together(lambda: await_that(
        'the last member leads', lambda: setup.request('POST', '/v1/leader', b'{"member_id":3}').ok))
    driver.send('watch', 'w', prefix=setup.prefix)
    driver.take('revision', 'w')
    driver.cache(setup.prefix)
    assert not driver.has('contact', 'w')

    setup.together(lambda: first.send(signal.SIGSTOP))
    frozen = time.monotonic()
    revision = setup.write({key: 'v'})
    delivered, cached = driver.take('revision', 'w'), driver.take('change', 'cache')
    assert delivered['number'] == cached['revision'] == revision
    assert max(delivered['heard'], cached['heard']) - frozen < 5
    assert [driver.take('contact', 'w', 5)['connected'] for _ in range(2)] == [False, True] and driver.log()

    revision = setup.write({key: 'again'})
    assert driver.take('revision', 'w', 2)['number'] == revision and not driver.has('contact', 'w')


@at_one_member
def test_a_watch_receives_a_response_that_takes_longer_than_its_limit_of_silence(setup: SharedSetup) -> None:
    driver, value = setup.driver(), bytes(150_000)
    driver.proxies[0].bytes_per_second = 40_000  # The value takes 5 s in base64.
    driver.send('watch', 'change', prefix=setup.prefix)
    driver.take('revision', 'change')
    setup.ask('PUT', f'/v1/config/{setup.prefix}a', value)
    driver.send('watch', 'snapshot', prefix=setup.prefix)
    for id in ('change', 'snapshot'):
        assert [each['value'] for each in driver.take('revision', id)['changes']] == [b64(value)]
        assert not driver.has('contact', id)


@functools.partial(at_one_member, level=LEVEL_OF_0_2_0)
def test_a_cache_works_with_0_2_0_and_retries_linearizable_polls_once_a_minute(setup: SharedSetup) -> None:
    driver, app = setup.driver(), setup.prefix
    sent = driver.faults.script()

    def linearizable_polls() -> int:
        return sum(each.startswith(b'GET /v1/watch') and b'consistency=' in each for each in sent)

    assert driver.cache(app)['state'] == 'ready'
    for value in 'abc':
        revision = setup.write({f'{app}a': value})
        assert driver.take('change', 'cache')['revision'] == revision
    assert linearizable_polls() == 1
    driver.ask('sleep', seconds=61)
    await_that('it tries again', lambda: linearizable_polls() == 2, 10)
    await_that('it is ready', lambda: driver.read()['state'] == 'ready', 10)

    # 0.2.0 does not say that a response is incomplete. The cache is not ready after the first 1,000 events.
    driver.reject_everything()
    driver.ask('sleep', seconds=5)
    revision = setup.write({f'{app}{number}': 'v' for number in range(1500)})
    reads: list[dict[str, Any]] = []

    def was_ready() -> bool:
        return any(each['state'] == 'ready' for each in reads)

    def read_before_each_poll(_: bytes) -> Fault:
        if not was_ready():  # The test ends then, and with it the driver.
            reads.append(driver.read(digest=True))
        return Fault.NONE

    driver.faults.choose = read_before_each_poll
    await_that('it is ready again', was_ready, 15)
    assert all(each['revision'] >= revision and each['count'] == 1501
               for each in reads if each['state'] == 'ready'), reads
