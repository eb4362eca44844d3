"""These tests cover how watches and caches deal with members that are frozen or slow."""
import signal
import time

import pytest

from e2e.clients.driver import SharedSetup, at_one_member, b64, in_one_cluster
from support.asking import await_that

pytestmark = pytest.mark.unsanitized('it measures how soon a watch leaves a member')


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
