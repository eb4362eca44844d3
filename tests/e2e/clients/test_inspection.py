"""These tests cover how a program reads a lock's holders and a key's history, and how it annotates both."""
from typing import Any

from e2e.clients.driver import SharedSetup, at_one_member, b64


def annotations_of(changes: list[dict[str, Any]]) -> list[tuple[str, str]]:
    return [(each.get('author') or '', each.get('reason') or '') for each in changes]


@at_one_member
def test_a_program_lists_the_holders_and_waiters_of_a_lock_by_name(setup: SharedSetup) -> None:
    driver, name = setup.driver(GAVEL_TEST_SESSION_NAME='Zoë 服务'), f'{setup.prefix}deploy'

    def inspect() -> list[Any]:
        done = driver.ask('inspect', name=name)
        return [done[each] for each in ('holders', 'waiters', 'holder_count', 'queue_length')]

    assert inspect() == [[], [], 0, 0]
    driver.ask('session', 'named', ttl=60, name='grün')
    holds = {'grün': driver.hold(name, 'first', shared=True, session='named'),
             'Zoë 服务': driver.hold(name, 'second', shared=True)}
    driver.send('hold', 'waiter', names=[name])
    [waiter] = setup.await_queue(1, name)
    holders = [{'session': held['session'], 'name': session_name, 'token': held['token'], 'mode': 'shared'}
               for session_name, held in holds.items()]
    assert inspect() == [holders, [{'session': waiter, 'name': 'Zoë 服务', 'mode': 'exclusive'}], 2, 1]


@at_one_member
def test_the_history_of_a_key_has_exact_values_authors_and_reasons(setup: SharedSetup) -> None:
    driver, key = setup.driver(GAVEL_TEST_AUTHOR='Zoë'), f'{setup.prefix}db'
    spaced, lines = b64(b'{ "n": 12345678901234567890.10 }'), b64(b'[\r\n1]\n')
    first = driver.ask('put', key=key, value=spaced, content_type='application/json')['revision']
    assert driver.ask('swap', key=key, old=spaced, new=lines, author='李雷', reason='100% größer')['succeeded']
    assert driver.ask('delete', key=key, reason='שלום 🙂')['existed']
    last = driver.ask('put', key=key, value='', author='ann', reason='a%20b')['revision']
    for line_break in ({'author': 'a\nb'}, {'reason': 'a\r\nIf-Match: "1"'}):
        assert driver.ask('put', key=key, value='', **line_break)['error'] not in ('unavailable', 'conflict')

    expected = [('ann', 'a%20b'), ('Zoë', 'שלום 🙂'), ('李雷', '100% größer'), ('Zoë', '')]
    stored = setup.ask('GET', f'/v1/history?key={key}')['changes']
    changes = driver.ask('history', key=key)['changes']
    assert annotations_of(stored) == annotations_of(changes) == expected
    assert [each.get('value') for each in changes] == ['', None, lines, spaced]
    assert [each['revision'] for each in changes] == [each['revision'] for each in stored]
    assert (changes[0]['revision'], changes[-1]['revision']) == (last, first)
    assert driver.ask('history', key=key, limit=3)['changes'] == changes[:3]


@at_one_member
def test_a_history_that_takes_several_pages_is_complete(setup: SharedSetup) -> None:
    driver, key = setup.driver(), f'{setup.prefix}db'
    revisions = [setup.ask('PUT', f'/v1/config/{key}', bytes(1 << 20))['revision'] for _ in range(4)]
    sent = driver.faults.script()
    assert [each['revision'] for each in driver.ask('history', key=key)['changes']] == revisions[::-1]
    assert any(b'cursor=' in request for request in sent)
