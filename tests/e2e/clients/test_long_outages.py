"""These tests cover the first moments after a long outage, for sessions, registrations and caches."""
import json
import time

import pytest

from e2e.clients.driver import SharedSetup, at_one_member, b64
from support.asking import await_that
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 5  # A shorter one causes a warning.


@at_one_member
def test_a_session_whose_opening_took_most_of_its_ttl_is_not_lost(setup: SharedSetup) -> None:
    driver = setup.driver()
    driver.ask('get', key='a')  # The start of the process must not count.
    end = time.monotonic() + 0.8 * TTL
    driver.faults.choose = lambda _: Rejection(503, 'no-leader') if time.monotonic() < end else Fault.NONE
    driver.ask('session', 's', ttl=TTL)
    driver.hold(f'{setup.prefix}deploy', session='s')
    assert not driver.has('lost', 's') and not driver.log()


@at_one_member
def test_a_registered_key_that_outlives_an_outage_is_never_deleted(setup: SharedSetup) -> None:
    driver, key, member = setup.driver(), f'{setup.prefix}nodes/a', setup.cluster.members[0]
    driver.send('register', 'r', key=key, value=b64(b'v'), ttl=TTL)
    driver.take('registered', 'r')
    first = setup.metadata(key)['session']
    setup.together(member.stop)
    assert not driver.take('registered', 'r')['registered']
    await_that('a request has run out of time', lambda: len(driver.log().splitlines()) > 1, 30)
    setup.together(member.start)  # A restart gives each session a whole TTL.
    assert driver.take('registered', 'r')['registered']
    await_that('the first session is gone', lambda: first not in [each['id'] for each in setup.sessions()])
    assert setup.metadata(key)['version'] > 1


@at_one_member
def test_the_revision_of_a_cache_file_does_not_end_a_wait(setup: SharedSetup) -> None:
    driver, file = setup.driver(), setup.cluster.folder / f'{setup.language}.json'
    # The file is from another cluster, whose revisions are higher.
    file.write_text(json.dumps({'format': 1, 'prefix': setup.prefix, 'revision': 10**15, 'entries': []}))
    revision = setup.write({f'{setup.prefix}a': 'v'})
    driver.faults.choose = lambda _: Rejection(503, 'no-leader')
    assert driver.cache(setup.prefix, file=str(file), timeout=0.2)['state'] == 'stale'
    assert 'error' in driver.ask('await', cache='cache', revision=revision, timeout=0.2)
    driver.faults.script()
    assert 'error' not in driver.ask('await', cache='cache', revision=revision, timeout=10)
    assert driver.read()['entries'] == setup.entries(setup.prefix)


@at_one_member
def test_closing_a_registration_also_closes_its_lost_session(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}nodes/a'
    driver.send('register', 'r', key=key, value=b64(b'v'), ttl=60)
    driver.take('registered', 'r')
    driver.faults.choose = lambda request: (Fault.NONE if request.startswith(b'DELETE')
                                            else Rejection(503, 'no-leader'))
    driver.ask('sleep', seconds=60)
    assert not driver.take('registered', 'r')['registered']
    assert driver.end('cancel', 'r') is None and setup.metadata(key) is None
