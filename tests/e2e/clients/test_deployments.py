"""These tests cover apply, rollback, tags and points, and the largest revision in caches and watches."""
import re
import time
from datetime import datetime

import pytest

from e2e.clients.driver import LANGUAGES, SharedSetup, at_one_member, b64
from support.asking import await_that
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('the largest deployment would outlast the patience of a call')

MOST_KEYS, MOST_BYTES = 10_000, 16 << 20


def apply(driver, prefix, values, id='a', **more):
    return driver.ask('apply', id, prefix=prefix, values={name: b64(each) for name, each in values.items()},
                      **more)


def contents(entries, prefix):
    return {each['key'].removeprefix(prefix): each['value'] for each in entries}


def writes_only_the_differences(setup, driver, app):
    tree = {'db.json': b'{ "n": 1 }\r\n', 'ü "a"/b.txt': 'grün'.encode(), 'logo': bytes(range(256)), 'e': b''}
    first = apply(driver, app, tree, author='ada', reason='first')
    assert first['counts'] == [4, 0, 0, 0] and first['changes'] == {app + name: 'created' for name in tree}
    stored = setup.entries(app)
    assert contents(stored, app) == {name: b64(value) for name, value in tree.items()}
    assert {each['revision'] for each in stored} == {first['revision']}
    assert [each['content_type'].split(';')[0] for each in stored if each['value']] == [
        'application/json', 'application/octet-stream', 'text/plain']
    change, = driver.ask('history', key=f'{app}logo')['changes']
    assert (change['author'], change['reason']) == ('ada', 'first')

    again = apply(driver, app, tree)
    assert again['changes'] == {} and again['revision'] == again['previous_revision']
    second = apply(driver, app, {'db.json': b'2', 'e': b'', 'logo': tree['logo']}, prune=True)
    assert second['counts'] == [0, 1, 1, 2]
    driver.ask('rollback', name=app, to=second['previous_revision'])
    assert contents(setup.entries(app), app) == contents(stored, app)


def honours_its_conditions(setup, driver, app):
    plan = apply(driver, app, {'a': b'1'}, dry_run=True)
    assert plan['changes'] == {f'{app}a': 'created'} and not setup.entries(app)
    driver.hold(f'{app[:-1]}-leader', 'h', lead='me')
    assert 'error' not in apply(driver, app, {'a': b'1'}, if_as_at=plan['revision'], hold='h')
    assert apply(driver, app, {'a': b'2'}, if_as_at=plan['revision'])['error'] == 'conflict'
    driver.end('leave', 'h')
    assert apply(driver, app, {'a': b'2'}, hold='h')['error'] == 'lost'
    assert 'error' in apply(driver, app, {'a': b'2', 'b.json': b'{,}'})
    assert contents(setup.entries(app), app) == {'a': b64(b'1')}


def is_sent_singly_and_applied_once(setup, driver, app):
    seen = []

    def lose_the_first(request):
        seen.append(request)
        return Fault.LOSE_RESPONSE if len(seen) == 1 else Fault.NONE

    driver.faults.choose = lose_the_first
    assert apply(driver, app, {'a': b'1'})['counts'] == [1, 0, 0, 0]
    for number in range(8):
        driver.send('apply', str(number), prefix=f'{app}{number}/', values={'a': ''})
    assert all(driver.take('done', str(number))['counts'] == [1, 0, 0, 0] for number in range(8))
    assert not any(re.match(rb'POST /v1/batch', each) for each in seen)


@at_one_member
def test_apply_writes_only_the_differences_once_and_under_its_conditions(setup: SharedSetup) -> None:
    driver = setup.driver()
    for scenario in writes_only_the_differences, honours_its_conditions, is_sent_singly_and_applied_once:
        scenario(setup, driver, f'{setup.prefix}{scenario.__name__}/')


@at_one_member
def test_a_revision_a_time_or_a_tag_names_a_past_state(setup: SharedSetup) -> None:
    driver, app = setup.driver(), f'{setup.prefix}app/'
    old = {f'{number:04}': b'old' for number in range(1001)}  # These are two pages.
    first = apply(driver, app, old)['revision']
    tag, = driver.ask('set_tag', name='v1.0', prefix=app, author='ada', reason='good')['tags']
    assert tag['revision'] >= first
    assert [tag[name] for name in ('name', 'prefix', 'keys', 'author', 'reason')] == [
        'v1.0', app, len(old), 'ada', 'good']
    assert driver.ask('tags', prefix=app)['tags'] == [tag]
    assert driver.ask('set_tag', name='v1.0', prefix=app)['error'] == 'tag-exists'

    def is_later():
        setup.write({f'{setup.prefix}clock': str(time.time())})
        now = datetime.fromisoformat(setup.metadata(f'{setup.prefix}clock')['modified_at'])
        return now.timestamp() * 1000 > tag['ms'] + 1

    await_that("the cluster's time has advanced", is_later)
    second = apply(driver, app, {'0000': b'new'})['revision']
    for point in first, 'v1.0', {'ms': tag['ms']}:
        assert driver.ask('get', key=f'{app}0000', at=point)['entry']['value'] == b64(b'old')
        listed = driver.ask('entries', prefix=app, at=point)['entries']
        assert contents(listed, app) == dict.fromkeys(old, b64(b'old'))
    assert driver.ask('get', key=f'{app}0000', at='unknown')['error'] == 'tag-not-found'
    assert apply(driver, app, old, if_as_at='v1.0')['error'] == 'conflict'

    driver.send('watch', 'w', prefix=app, since='v1.0')
    assert driver.take('revision', 'w')['number'] == second and not driver.has('reset', 'w')
    restored = driver.ask('rollback', name=app, to='v1.0')['revision']
    step = driver.take('revision', 'w')
    assert (step['number'], step['changes']) == (restored, [{'key': f'{app}0000', 'value': b64(b'old')}])

    moved, = driver.ask('set_tag', name='v1.0', prefix=app, at=second, replace=True)['tags']
    assert moved['revision'] == second
    assert [driver.ask('delete_tag', name='v1.0', prefix=app)['existed'] for _ in range(2)] == [True, False]


@at_one_member
def test_caches_and_watches_get_the_largest_deployment_whole(setup: SharedSetup) -> None:
    driver, app = setup.driver(GAVEL_ENDPOINTS=f'127.0.0.1:{setup.cluster.members[0].port}'), 'large/'
    value = b'x' * (MOST_BYTES // MOST_KEYS)
    setup.together(lambda: setup.write({f'{app}old/{number}': '' for number in range(MOST_KEYS)}))
    before = driver.cache(app, quiet=True)['revision']
    reads = [driver.read(digest=True)]
    driver.send('watch', 'w', prefix=app, since=str(before))
    setup.together(lambda: None)

    if setup.language == LANGUAGES[0]:
        driver.send('apply', prefix=app, prune=True,
                    values=dict.fromkeys((f'new/{number}' for number in range(MOST_KEYS)), b64(value)))
        done = driver.take('done', seconds=120)
        assert done.get('counts') == [MOST_KEYS, 0, MOST_KEYS, 0], str(done)[:500]
    setup.together(lambda: None)

    def has_changed():
        reads.append(driver.read(digest=True))
        return reads[-1]['digest'] != reads[0]['digest']

    await_that('the cache has changed', has_changed, 120)
    step = driver.take('revision', 'w', 120)
    assert not driver.has('reset', 'w') and step['position']
    assert [each.get('value') for each in step['changes']].count(b64(value)) == MOST_KEYS
    assert len(step['changes']) == 2 * MOST_KEYS
    assert 'error' not in driver.ask('await', cache='cache', revision=step['number'], timeout=25)
    assert driver.read(digest=True)['digest'] == reads[-1]['digest']
    assert {each['count'] for each in reads} == {MOST_KEYS}
