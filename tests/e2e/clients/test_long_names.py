"""Every client library works with the longest key names."""
from e2e.clients.driver import SharedSetup, at_one_member, b64


@at_one_member
def test_keys_and_prefixes_may_have_2048_bytes(setup: SharedSetup) -> None:
    prefix = setup.prefix.ljust(12, 'x') + 'é' * 1016 + '/'
    keys = [f'{prefix}{number:03}' for number in range(3)]
    assert len(keys[0].encode()) == 2048
    driver, file = setup.driver(), str(setup.cluster.folder / f'{setup.language}.cache')
    driver.send('watch', 'watch', prefix=prefix)
    driver.take('revision', 'watch')
    driver.cache(prefix, file=file)
    for key in keys:
        revision = driver.ask('put', key=key, value=b64(b'v'))['revision']
        assert driver.take('revision', 'watch')['changes'] == [{'key': key, 'value': b64(b'v')}]
    assert driver.ask('get', key=keys[0])['entry']['key'] == keys[0]
    assert [each['key'] for each in driver.ask('entries', prefix=prefix)['entries']] == keys
    assert len(driver.ask('history', key=keys[0])['changes']) == 1
    assert 'error' not in driver.ask('await', cache='cache', revision=revision, timeout=20)
    assert [each['key'] for each in driver.read()['entries']] == keys
    assert driver.ask('delete', key=keys[0])['existed']
    assert driver.ask('put', key=f'{keys[0]}x', value='')['error'] == 'bad-name'


@at_one_member
def test_a_list_of_the_longest_names_continues_over_several_pages(setup: SharedSetup) -> None:
    prefix = 'é' * 1022
    keys = [f'{prefix}{number:04}' for number in range(1001)]

    def write() -> None:
        for at in range(0, len(keys), 50):
            setup.write(dict.fromkeys(keys[at:at + 50], ''))

    setup.together(write)
    driver = setup.driver()
    sent = driver.faults.script()
    listed = driver.ask('entries', prefix=prefix)
    assert 'error' not in listed, listed['message']
    assert [each['key'] for each in listed['entries']] == keys
    assert len(sent) > 1
