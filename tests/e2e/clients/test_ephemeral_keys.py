"""An election or a registration destroys no key of another client, and `registered` is true."""
import pytest

from e2e.clients.driver import Driver, SharedSetup, at_one_member, b64
from support.asking import await_that
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 5  # A shorter one causes a warning.
LAST_LEVEL_THAT_OVERWRITES = 8


def values(setup: SharedSetup, key: str) -> list[str]:
    return [each['value'] for each in setup.entries(key)]


def is_registered(driver: Driver) -> bool:
    return bool(driver.ask('registered', 'flag', registration='r')['registered'])


def register(setup: SharedSetup, key: str, value: bytes, ttl: int = TTL) -> Driver:
    driver = setup.driver()
    driver.send('register', 'r', key=key, value=b64(value), ttl=ttl)
    assert driver.take('registered', 'r')['registered']
    return driver


def await_requests(driver: Driver, count: int) -> None:
    """Gives a registration the chance to do harm."""
    sent: list[bytes] = []

    def record(request: bytes) -> Fault:
        sent.append(request)
        return Fault.NONE

    driver.faults.choose = record
    await_that(f'{count} requests are sent', lambda: len(sent) >= count)


def expect_an_ordinary_key_to_stay(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}setting'
    setup.write({key: 'configuration'})
    before = setup.entries(key)
    driver.send('hold', names=[key], lead='leader')
    driver.send('register', 'r', key=key, value=b64(b'instance'), ttl=TTL)
    for id in 'ar':
        assert driver.take('ended', id).get('code') == 'key-not-ephemeral'
    assert setup.entries(key) == before and not setup.lock(key)['held']


test_an_ordinary_key_is_not_overwritten = at_one_member(expect_an_ordinary_key_to_stay)
test_an_ordinary_key_is_not_overwritten_at_level_8 = at_one_member(expect_an_ordinary_key_to_stay,
                                                                   level=LAST_LEVEL_THAT_OVERWRITES)


@at_one_member
def test_a_registration_leaves_the_key_of_a_live_successor_alone(setup: SharedSetup) -> None:
    key = f'{setup.prefix}nodes/a'
    old = register(setup, key, b'old')
    old.faults.choose = lambda _: Rejection(503, 'no-leader')
    setup.ask('DELETE', f'/v1/sessions/{setup.metadata(key)["session"]}')
    successor = register(setup, key, b'new')
    before = setup.entries(key)
    await_requests(old, 6)
    assert not is_registered(old) and is_registered(successor) and setup.entries(key) == before
    assert old.end('cancel', 'r') is None and setup.entries(key) == before


@at_one_member
def test_a_registration_restores_a_key_that_was_deleted(setup: SharedSetup) -> None:
    key = f'{setup.prefix}nodes/a'
    driver = register(setup, key, b'own')
    setup.write({key: None})
    await_that('it is back', lambda: values(setup, key) == [b64(b'own')] and is_registered(driver), 2 * TTL)
    assert driver.end('cancel', 'r') is None and not values(setup, key)


@at_one_member
def test_a_registration_yields_to_an_ordinary_key_until_that_is_deleted(setup: SharedSetup) -> None:
    key = f'{setup.prefix}nodes/a'
    driver = register(setup, key, b'own')
    setup.write({key: 'other'})
    before = setup.entries(key)
    await_that('it is not registered', lambda: not is_registered(driver), 2 * TTL)
    await_requests(driver, 3)
    assert setup.entries(key) == before and not is_registered(driver)
    setup.write({key: None})
    await_that('it is back', lambda: values(setup, key) == [b64(b'own')] and is_registered(driver), 2 * TTL)
    setup.write({key: 'other'})
    before = setup.entries(key)
    assert driver.end('cancel', 'r') is None and setup.entries(key) == before


@at_one_member
def test_a_registration_completes_an_update_that_failed(setup: SharedSetup) -> None:
    key = f'{setup.prefix}nodes/a'
    driver = register(setup, key, b'old', ttl=60)
    session = setup.metadata(key)['session']
    driver.faults.choose = lambda request: (
        Fault.NONE if request.startswith(b'GET') or b'/keepalive' in request else Rejection(503, 'no-leader'))
    assert driver.ask('update', registration='r', value=b64(b'new'))['error'] == 'unavailable'
    driver.faults.script()
    await_that('it is updated', lambda: values(setup, key) == [b64(b'new')] and is_registered(driver), 25)
    assert setup.metadata(key)['session'] == session
