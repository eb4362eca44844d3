"""These tests cover the prefix cache: its contents, its callbacks, its state and its file."""
import functools
import json
import os
import signal
import stat
import time
from pathlib import Path
from typing import Any

import pytest

from e2e.clients.driver import Driver, SharedSetup, at_one_member, b64, in_one_cluster
from support.access import AccessCluster
from support.asking import await_that
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures how soon a cache becomes stale')

READY_FOR_S = 4.5
SEVERAL_PAGES = 1200


def changes_of(event: dict[str, Any]) -> list[tuple[str, str | None]]:
    return sorted((each['key'], each.get('value')) for each in event['changes'])


def as_changes(values: dict[str, str | None]) -> list[tuple[str, str | None]]:
    return sorted((key, None if value is None else b64(value.encode())) for key, value in values.items())


def expect_stale_in_time(driver: Driver, outage_began: float) -> None:
    def is_stale() -> bool:
        read = driver.read(digest=True)
        assert read['state'] == 'stale' or read['at'] < outage_began + READY_FOR_S, read
        return bool(read['state'] == 'stale')

    await_that('the cache is stale', is_stale, 10)
    driver.await_state('stale', seconds=2)


@at_one_member
def test_a_cache_equals_its_prefix_and_reports_each_revision_whole_and_in_order(setup: SharedSetup) -> None:
    driver, app = setup.driver(), f'{setup.prefix}app/'
    written = setup.write({f'{app}{number}': 'v' for number in range(SEVERAL_PAGES)} | {f'{app[:-1]}le': 'v'})
    setup.ask('PUT', f'/v1/config/{app}binary', bytes(range(256)))
    opened = driver.cache(app)
    assert opened['state'] == 'ready' and opened['revision'] > written
    assert driver.read()['entries'] == setup.entries(app)

    revisions, reads = {}, []
    for number in range(20):
        values = {f'{app}a': str(number), f'{app}b': str(number), f'{app}{number}': None}
        revisions[setup.write({**values, f'{setup.prefix}other': 'v'})] = values
        if number % 5 == 0:
            reads.append(driver.read())
    assert [each['revision'] for each in reads] == sorted(each['revision'] for each in reads)
    for read in reads:
        assert read['entries'] == setup.entries(app, read['revision'])
    for revision, values in revisions.items():
        change = driver.take('change', 'cache')
        assert (change['revision'], changes_of(change)) == (revision, as_changes(values))
    assert driver.read()['entries'] == setup.entries(app) and not driver.has('change', 'cache')


@at_one_member
def test_a_program_can_wait_until_its_cache_has_reached_a_revision(setup: SharedSetup) -> None:
    driver, app = setup.driver(), f'{setup.prefix}app/'
    assert driver.cache(app)['state'] == 'ready' and driver.read()['entries'] == []
    for key in (f'{app}a', f'{setup.prefix}other'):
        revision = setup.write({key: 'v'})
        assert 'error' not in driver.ask('await', cache='cache', revision=revision, timeout=10)
        read = driver.read()
        assert read['revision'] >= revision and read['entries'] == setup.entries(app)
    began = time.monotonic()
    done = driver.ask('await', cache='cache', revision=revision + 10**6, timeout=0.5)
    assert 'error' in done and 0.5 <= done['heard'] - began < 3


@at_one_member
def test_a_closed_cache_is_stopped_and_sends_no_more_requests(setup: SharedSetup) -> None:
    driver, closed, control = setup.driver(), f'{setup.prefix}closed/', f'{setup.prefix}control/'
    driver.cache(closed)
    driver.cache(control, 'control')
    began = time.monotonic()
    assert driver.end('cancel', 'cache') is None and time.monotonic() - began < 1
    # A request that was sent just before the cache was closed passes the proxy meanwhile.
    setup.write({f'{control}a': '1'})
    driver.take('change', 'control')
    sent = driver.faults.script()
    setup.write({f'{closed}a': '1'})
    for count in 1, 2:
        driver.disconnect()
        await_that('the other cache has reconnected', lambda: len(sent) >= count, 10)
        setup.write({f'{control}a': str(count)})
        driver.take('change', 'control')
    assert not any(b'closed' in request for request in sent) and not driver.has('change', 'cache')
    read = driver.read()
    assert (read['state'], read['entries']) == ('stopped', [])


@at_one_member
def test_a_reload_is_swapped_in_whole_and_reported_as_one_difference(setup: SharedSetup) -> None:
    driver, app = setup.driver(), setup.prefix
    setup.write({f'{app}{number:04}': 'old' for number in range(SEVERAL_PAGES)})
    driver.cache(app)
    before = driver.read()
    driver.reject_everything()
    difference = {f'{app}0000': 'new', f'{app}0001': None, f'{app}1199': 'new', f'{app}created': 'new'}
    for key, value in [(f'{app}transient', 'v'), (f'{app}transient', None), *difference.items()]:
        revision = setup.write({key: value})

    rejections = [Rejection(410, 'compacted')]
    between_pages = []

    def compact(request: bytes) -> Fault | Rejection:
        if b'cursor=' in request:
            between_pages.append(driver.read())
        if b'since=' not in request or not rejections:
            return Fault.NONE
        # Only a cache's own poll tells it to reload. A rejected stream makes it poll.
        return rejections.pop() if request.startswith(b'GET') else rejections[0]

    driver.faults.choose = compact
    change = driver.take('change', 'cache')
    assert changes_of(change) == as_changes(difference) and change['revision'] >= revision
    assert between_pages and all(each['entries'] == before['entries'] for each in between_pages)
    assert driver.read()['entries'] == setup.entries(app)
    revision = setup.write({f'{app}later': 'v'})
    assert driver.take('change', 'cache')['revision'] == revision


@at_one_member
def test_a_cache_is_stale_during_an_outage_and_only_then(setup: SharedSetup) -> None:
    driver, idle, app = setup.driver(), setup.driver(), setup.prefix
    setup.write({f'{app}a': 'old'})
    driver.cache(app)
    idle.cache(f'{app}idle/')
    before = setup.entries(app)
    driver.faults.is_cut = True
    cut = time.time()
    revision = setup.write({f'{app}a': 'new'})
    expect_stale_in_time(driver, cut)
    assert driver.read()['entries'] == before
    await_that('a warning is logged', driver.log, 5)

    driver.faults.is_cut = False
    driver.await_state('ready')
    assert driver.read()['entries'] == setup.entries(app)
    assert driver.take('change', 'cache')['revision'] == revision
    assert len(driver.log().splitlines()) == 1
    assert all(each['state'] == 'ready' for each in idle.has('state', 'cache')) and not idle.log()

    # After a system suspend, the first read is stale although no timer has run.
    idle.faults.is_cut = True
    idle.ask('sleep', seconds=READY_FOR_S)
    assert idle.read()['state'] == 'stale'


@in_one_cluster
def test_a_cache_is_stale_while_its_member_responds_without_a_quorum(setup: SharedSetup) -> None:
    cluster, app = setup.cluster, setup.prefix
    first, *others = cluster.members
    setup.together(lambda: await_that(
        'the first member leads', lambda: first.ask('POST', '/v1/leader', b'{"member_id":1}').ok))
    driver = setup.driver(GAVEL_ENDPOINTS=f'127.0.0.1:{first.port}', GAVEL_DISCOVER='false')
    driver.cache(app)
    setup.together(lambda: [each.send(signal.SIGSTOP) for each in others])
    frozen = time.time()
    driver.send('cache', 'late', prefix=app, timeout=1)
    expect_stale_in_time(driver, frozen)
    assert first.ask('GET', '/livez').ok and driver.take('ended', 'late')['error'] == 'unavailable'
    setup.together(lambda: [each.send(signal.SIGCONT) for each in others])
    revision = setup.write({f'{app}a': 'v'})
    driver.await_state('ready')
    assert driver.take('change', 'cache')['revision'] == revision


@functools.partial(in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                   start=AccessCluster.deny_by_default)
def test_a_cache_never_shows_a_part_of_its_prefix_as_the_whole(setup: SharedSetup) -> None:
    cluster, name, app = setup.cluster, setup.language, setup.prefix
    assert isinstance(cluster, AccessCluster)
    whole, part = ({'config': prefix, 'allow': ['read']} for prefix in (app, f'{app}public/'))
    token = cluster.folder / f'{name}.token'
    token.write_text(cluster.enrol(name, part).token)
    setup.write({f'{app}public/a': 'old', f'{app}secret': 'old'})
    driver = setup.driver(GAVEL_TOKEN_FILE=str(token))
    cluster.allow(name, whole)
    driver.cache(app)
    before = setup.entries(app)
    cluster.allow(name, part)
    values: dict[str, str | None] = {f'{app}public/a': 'new', f'{app}secret': 'new'}
    setup.write(values)
    driver.await_state('stale')
    read = driver.read()
    assert (read['error_code'], read['entries']) == ('partial-rights', before)

    cluster.allow(name)
    await_that('it reports the denial', lambda: driver.read().get('error_code') == 'forbidden', 10)
    cluster.allow(name, whole)
    driver.await_state('ready')
    assert changes_of(driver.take('change', 'cache')) == as_changes(values)
    assert driver.read()['entries'] == setup.entries(app)


@functools.partial(in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                   start=AccessCluster.deny_by_default)
def test_a_denied_cache_fails_at_once_or_starts_from_its_file(setup: SharedSetup) -> None:
    cluster, app, file = setup.cluster, setup.prefix, file_of(setup)
    assert isinstance(cluster, AccessCluster)
    valid, unknown = file.with_name('valid.token'), file.with_name('unknown.token')
    valid.write_text(cluster.enrol(setup.language, {'config': f'{app}public/', 'allow': ['read']}).token)
    unknown.write_text(f'gavel_{"0" * 16}_{"0" * 64}')
    for token, prefix, code in ((valid, app, 'partial-rights'), (valid, 'elsewhere/', 'forbidden'),
                                (unknown, app, 'unauthenticated'),
                                (file.with_name('missing.token'), app, 'bad-file')):
        driver = setup.driver(GAVEL_TOKEN_FILE=str(token))
        driver.faults.script(Rejection(503, 'no-leader'))  # An earlier failure must not hide the cause.
        driver.send('cache', 'denied', prefix=prefix, timeout=60)
        assert driver.take('ended', 'denied', 10)['code'] == code
        file.write_text(json.dumps({'format': 1, 'prefix': prefix, 'revision': 1, 'entries': []}))
        assert driver.cache(prefix, file=str(file))['state'] == 'stale'
        assert driver.read()['error_code'] == code


def file_of(setup: SharedSetup) -> Path:
    folder = setup.cluster.folder / setup.language
    folder.mkdir()
    return folder / 'cache.json'


def saved_in(file: Path) -> dict[str, Any]:
    """Returns the first line's document, with the changes of all further complete lines."""
    first, *rest = file.read_text().split('\n')
    saved = json.loads(first)
    entries = {each['key']: each for each in saved['entries']}
    for line in map(json.loads, rest[:-1]):
        entries.update((each['key'], each) for each in line['entries'])
        for key in line['deleted']:
            entries.pop(key, None)
        saved['revision'] = line['revision']
    return {**saved, 'entries': list(entries.values())}


def expect_saved(setup: SharedSetup, file: Path, revision: int) -> None:
    saved = saved_in(file)
    assert saved.pop('revision') >= revision and stat.S_IMODE(file.stat().st_mode) == 0o600
    saved['entries'].sort(key=lambda each: each['key'])
    assert saved == {'format': 1, 'prefix': setup.prefix,
                     'entries': [{**each, 'version': setup.metadata(each['key'])['version']}
                                 for each in setup.entries(setup.prefix)]}


@at_one_member
def test_a_cache_starts_from_its_file_during_an_outage_and_then_catches_up(setup: SharedSetup) -> None:
    driver, app, file = setup.driver(), setup.prefix, file_of(setup)
    setup.ask('PUT', f'/v1/config/{app}binary', bytes(range(256)))
    revision = setup.write({f'{app}a': 'grün', f'{app}b': 'old'})
    driver.cache(app, file=str(file))
    await_that('the first load is saved', file.exists, 5)
    expect_saved(setup, file, revision)
    revision = setup.write({f'{app}a': 'second'})
    await_that('a change is saved', lambda: saved_in(file)['revision'] >= revision, 5)
    revision = setup.write({f'{app}a': 'third'})
    assert 'error' not in driver.ask('await', cache='cache', revision=revision, timeout=10)
    assert driver.end('cancel', 'cache') is None and not driver.log()
    expect_saved(setup, file, revision)
    assert list(file.parent.iterdir()) == [file]

    # This is the file after an edit on Windows.
    saved, before = saved_in(file), setup.entries(app)
    file.write_text(json.dumps(saved, indent=1), encoding='utf-8-sig', newline='\r\n')
    difference = {f'{app}b': None, f'{app}c': 'new'}
    setup.write(difference)
    driver.events.clear()
    driver.faults.is_cut = True
    began = time.monotonic()
    opened = driver.cache(app, file=str(file))
    assert (opened['state'], opened['revision']) == ('stale', saved['revision'])
    assert opened['heard'] - began < 3 and driver.read()['entries'] == before

    driver.faults.is_cut = False
    driver.await_state('ready')
    assert changes_of(driver.take('change', 'cache')) == as_changes(difference)
    assert driver.read()['entries'] == setup.entries(app)


@at_one_member
def test_a_cache_file_is_read_with_its_appended_lines_up_to_an_incomplete_one(setup: SharedSetup) -> None:
    driver, app, file = setup.driver(), setup.prefix, file_of(setup)
    a, b, c = ({'key': f'{app}{name}', 'value': b64(name.encode()), 'content_type': 'text/plain',
                'revision': 1} for name in 'abc')
    lines = [{'format': 1, 'prefix': app, 'revision': 1,
              'entries': [{**a, 'version': 1}, {**b, 'version': 1}]},
             {'revision': 2, 'entries': [{**c, 'version': 1}], 'deleted': [a['key']]},
             {'revision': 3, 'entries': [], 'deleted': [b['key']]}]
    file.write_text('\n'.join(map(json.dumps, lines)))
    driver.faults.choose = lambda _: Rejection(503, 'no-leader')
    assert driver.cache(app, file=str(file), timeout=0.2)['revision'] == 2
    assert driver.read()['entries'] == [b, c]


@at_one_member
def test_an_unusable_cache_file_causes_a_warning_and_is_ignored(setup: SharedSetup) -> None:
    driver, app, file = setup.driver(), setup.prefix, file_of(setup)
    revision = setup.write({f'{app}a': 'v'})
    valid = {'format': 1, 'prefix': app, 'revision': 1, 'entries': []}
    unusable = {'empty': '', 'truncated': json.dumps(valid)[:-9],
                'bad-line': json.dumps(valid) + '\n{"revision":\n',
                'other-format': json.dumps({**valid, 'format': 2}),
                'bad-entry': json.dumps({**valid, 'entries': [{'key': f'{app}a', 'value': 7}]})}
    driver.faults.choose = lambda _: Rejection(503, 'no-leader')
    for name, text in unusable.items():
        file.with_stem(name).write_text(text)
        driver.send('cache', name, prefix=app, file=str(file.with_stem(name)), timeout=1)
    for name in unusable:
        assert driver.take('ended', name, 10)['error'] == 'unavailable' and f'{name}.json' in driver.log()

    driver.faults.script()
    assert driver.cache(app, file=str(file.with_stem('truncated')))['state'] == 'ready'
    assert driver.end('cancel', 'cache') is None
    expect_saved(setup, file.with_stem('truncated'), revision)

    assert driver.cache(app, file=str(file.parent / 'no-such-folder/cache.json'))['state'] == 'ready'
    await_that('the failed write is logged', lambda: 'no-such-folder' in driver.log(), 5)
    revision = setup.write({f'{app}a': 'new'})
    assert driver.take('change', 'cache')['revision'] == revision


@at_one_member
def test_a_cache_never_replaces_a_file_that_is_not_its_own(setup: SharedSetup) -> None:
    driver, app, file = setup.driver(), setup.prefix, file_of(setup)
    driver.cache(f'{app}other/', 'other', file=str(file))
    foreign = {'cache': file.read_text(), 'json': '{"port": 80}', 'list': '[]', 'text': 'port = 80'}
    assert driver.end('cancel', 'other') is None
    for name, text in foreign.items():
        file.write_text(text)
        driver.send('cache', name, prefix=app, file=str(file))
        assert driver.take('ended', name)['code'] == 'bad-file' and file.read_text() == text
    os.mkfifo(pipe := file.with_name('pipe'))
    driver.send('cache', 'pipe', prefix=app, file=str(pipe))
    assert driver.take('ended', 'pipe')['code'] == 'bad-file' and pipe.is_fifo()

    file.unlink()
    driver.cache(app, file=str(file))
    file.write_text('written later')
    assert driver.end('cancel', 'cache') is None and file.read_text() == 'written later'


@at_one_member
def test_a_cache_writes_its_file_through_a_symbolic_link(setup: SharedSetup) -> None:
    driver, file = setup.driver(), file_of(setup)
    (link := file.with_name('link')).symlink_to(file.name)
    revision = setup.write({f'{setup.prefix}a': 'v'})
    driver.cache(setup.prefix, file=str(link))
    assert driver.end('cancel', 'cache') is None and link.is_symlink()
    expect_saved(setup, file, revision)


@at_one_member
def test_a_refused_prefix_fails_at_once_even_with_a_cache_file(setup: SharedSetup) -> None:
    driver, file, prefix = setup.driver(), file_of(setup), '/app/'
    file.write_text(json.dumps({'format': 1, 'prefix': prefix, 'revision': 1, 'entries': []}))
    code = driver.ask('entries', prefix=prefix)['code']
    for id, do, more in (('1', 'watch', {}), ('2', 'cache', {}), ('3', 'cache', {'file': str(file)})):
        driver.send(do, id, prefix=prefix, **more)
        assert driver.take('ended', id, 10)['code'] == code


@at_one_member
def test_a_failed_write_of_the_cache_file_is_retried_without_a_further_change(setup: SharedSetup) -> None:
    driver, file = setup.driver(), file_of(setup).parent / 'later/cache.json'
    revision = setup.write({f'{setup.prefix}a': 'v'})
    driver.cache(setup.prefix, file=str(file))
    await_that('the failed write is logged', lambda: str(file) in driver.log(), 5)
    file.parent.mkdir()
    await_that('the file is written', file.exists, 5)
    expect_saved(setup, file, revision)
