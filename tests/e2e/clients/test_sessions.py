"""These tests cover the loss of a session, registrations, and the safeguards of the locks in a session."""
import time

import pytest

from e2e.clients.driver import Driver, SharedSetup, at_one_member, b64
from support.asking import await_that
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 5  # A shorter one causes a warning.


def await_keep_alives(driver: Driver, count: int) -> None:
    sent: list[bytes] = []

    def record(request: bytes) -> Fault:
        sent.append(request)
        return Fault.NONE

    driver.faults.choose = record
    await_that(f'{count} keep-alives are sent', lambda: sum(b'/keepalive' in each for each in sent) >= count)


def hold_more_than_1024_locks(setup: SharedSetup, driver: Driver) -> list[tuple[str, str]]:
    """Returns the id of the hold and the name of each lock, sorted by name."""
    driver.ask('session', 'shared', ttl=TTL)
    holds = {str(hold): [f'{setup.prefix}{hold:02}/{number:02}' for number in range(64)]
             for hold in range(17)}
    for id, names in holds.items():
        driver.send('hold', id, names=names, session='shared')
        driver.take('held', id)
    return [(id, name) for id, names in holds.items() for name in names]


@at_one_member
def test_a_session_announces_its_loss(setup: SharedSetup) -> None:
    driver = setup.driver()
    closed = driver.ask('session', 'closed', ttl=TTL)['session']
    driver.ask('session', 'cut off', ttl=TTL)
    assert not driver.log()
    setup.ask('DELETE', f'/v1/sessions/{closed}')
    driver.take('lost', 'closed', TTL * 3 / 4)
    await_that('a warning is logged', driver.log, 2)
    assert not driver.has('lost', 'cut off')

    driver.faults.is_cut = True
    cut = time.monotonic()
    assert driver.take('lost', 'cut off')['heard'] - cut < TTL, 'it is reported before the session expires'
    assert not driver.has('lost', 'closed')


@at_one_member
def test_a_registration_restores_its_key_after_each_loss_until_it_is_closed(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}nodes/a'

    def is_registered() -> object:
        return driver.take('registered', 'r')['registered']

    def values() -> list[str]:
        return [each['value'] for each in setup.entries(key)]

    driver.send('register', 'r', key=key, value=b64(b'first'), ttl=TTL)
    assert is_registered() and values() == [b64(b'first')]
    first = setup.metadata(key)['session']
    assert 'error' not in driver.ask('update', registration='r', value=b64(b'\xffsecond'))
    assert values() == [b64(b'\xffsecond')] and setup.metadata(key)['session'] == first

    setup.ask('DELETE', f'/v1/sessions/{first}')
    assert [is_registered(), is_registered()] == [False, True]
    second = setup.metadata(key)['session']
    assert second != first and values() == [b64(b'\xffsecond')]

    driver.faults.is_cut = True
    assert not is_registered()
    await_that('the key has expired', lambda: not values(), 3 * TTL)
    driver.faults.is_cut = False
    assert is_registered() and values() == [b64(b'\xffsecond')]
    last = setup.metadata(key)['session']
    assert driver.end('cancel', 'r') is None and not values()
    assert last not in [each['id'] for each in setup.sessions()]


@at_one_member
def test_a_forced_release_is_noticed_among_more_than_1024_locks(setup: SharedSetup) -> None:
    driver = setup.driver()
    id, name = hold_more_than_1024_locks(setup, driver)[-1]
    await_keep_alives(driver, 2)
    assert not driver.log()
    setup.ask('DELETE', f'/v1/locks/{name}?force=true&ask_first=false&reason=test')
    driver.take('lost', id, TTL)
    assert not [each for each in driver.events if each['event'] == 'lost']
