"""A put can give its key a TTL, and watches and caches see the expiry as such."""
import functools
import json
from typing import Any

from e2e.clients.driver import CLIENTS, Driver, SharedSetup, all_at_one_member, at_one_member, b64

LEVEL_OF_0_3_0 = 8
MONTH = 30 * 86_400


def take_deletion(driver: Driver, event: str, id: str) -> dict[str, Any]:
    while True:
        for change in driver.take(event, id)['changes']:
            if 'value' not in change:
                return dict(change)


@all_at_one_member
def test_each_put_sets_the_ttl(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}key'
    for options, shown in ({'ttl': MONTH}, f'{MONTH}s'), ({'ttl': 90.5}, '90.5s'), ({}, None):
        assert 'error' not in driver.ask('put', key=key, value=b64(b'a'), **options)
        assert setup.metadata(key).get('ttl') == shown
        if setup.language != 'cli':
            assert driver.ask('get', key=key)['entry'].get('ttl') == options.get('ttl')
    assert 'error' in driver.ask('put', key=key, value=b64(b'a'), ttl=0)


@at_one_member
def test_a_transaction_sets_a_ttl(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}key'
    setup.write({key: 'old'})
    entry = driver.ask('swap', key=key, old=b64(b'old'), new=b64(b'new'), ttl=600)['entry']
    assert setup.metadata(key)['ttl'] == '600s'
    assert entry['ttl'] == 600 and driver.ask('entries', prefix=setup.prefix)['entries'] == [entry]


@at_one_member
def test_an_ephemeral_key_cannot_have_a_ttl(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}key'
    driver.ask('session', 'own', ttl=30)
    assert 'error' in driver.ask('put', key=key, value='', session='own', ttl=60) and not setup.metadata(key)


@at_one_member
def test_a_watch_tells_an_expiry_from_a_deletion(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}key'
    driver.send('watch', 'live', prefix=setup.prefix)
    start = driver.take('revision', 'live')['position']
    setup.ask('PUT', f'/v1/config/{key}?ttl=1h', b'a')
    setup.ask('DELETE', f'/v1/config/{key}')
    setup.ask('PUT', f'/v1/config/{key}?ttl=1s', b'a')
    expected = [{'key': key}, {'key': key, 'expired': True}]
    assert [take_deletion(driver, 'revision', 'live') for _ in expected] == expected
    driver.send('watch', 'resumed', prefix=setup.prefix, since=start)
    assert [take_deletion(driver, 'revision', 'resumed') for _ in expected] == expected


@at_one_member
def test_a_cache_and_its_file_keep_keys_with_a_ttl(setup: SharedSetup) -> None:
    driver, file = setup.driver(), setup.cluster.folder / f'{setup.language}.json'
    loaded, added, brief = (f'{setup.prefix}{each}' for each in ('a', 'b', 'c'))
    setup.ask('PUT', f'/v1/config/{loaded}?ttl=1h', b'a')
    driver.cache(setup.prefix, file=str(file))
    setup.ask('PUT', f'/v1/config/{added}?ttl=90500ms', b'a')
    setup.ask('PUT', f'/v1/config/{brief}?ttl=1s', b'a')
    deletion = take_deletion(driver, 'change', 'cache')
    assert deletion['key'] == brief and deletion['expired']
    entries = driver.read()['entries']
    assert [each['key'] for each in entries] == [loaded, added] and driver.end('cancel', 'cache') is None
    assert [each['ttl'] for each in entries] == [3600, 90.5]
    # The libraries share the file, in which a TTL has the form that it has in the HTTP API.
    assert json.loads(file.read_text().splitlines()[0])['entries'][0]['ttl'] in ('3600s', '3600.0s')

    restarted = setup.driver()
    restarted.faults.is_cut = True
    assert restarted.cache(setup.prefix, file=str(file))['state'] == 'stale'
    assert restarted.read()['entries'] == entries


@functools.partial(at_one_member, level=LEVEL_OF_0_3_0, languages=CLIENTS)
def test_a_member_of_0_3_0_stores_no_key_without_its_ttl(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}key'
    assert 'error' in driver.ask('put', key=key, value=b64(b'a'), ttl=60) and not setup.metadata(key)
