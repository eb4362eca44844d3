"""Tests a folder's timeline, comparisons, rollbacks, tags and deleted keys (docs/web-ui.md)."""
import random
from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium.webdriver import Keys

from support.access import AccessCluster
from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run
from system.browser.clients import call, put, put_many, run_command, value_of
from system.browser.tab import Tab

MARKUP = '<img src=x onerror=alert(1)>'

# This script makes another client write a key just before the page's rollback reaches the member.
OVERTAKE = '''
    const fetchPlainly = fetch, key = arguments[0];
    window.fetch = async (url, request) => {
        if (url !== 'v1/rollback') return fetchPlainly(url, request);
        window.fetch = fetchPlainly;
        await fetchPlainly(`v1/config/${key}`, {method: 'PUT', body: 'faster'});
        return fetchPlainly(url, request);
    };'''


@pytest.fixture(scope='module')
def member(request: pytest.FixtureRequest) -> Iterator[Member]:
    """The tests share one member and one tab, and each has its own folder."""
    programs = Path(request.config.option.build).resolve() / 'bin'
    with Cluster(Run(programs, random.Random(0), False, 0), 1) as cluster:
        cluster.start_idle()
        yield cluster.members[0]


@pytest.fixture(scope='module')
def tab(member: Member) -> Iterator[Tab]:
    with Tab(member) as opened:
        yield opened


def deploy(member: Member, prefix: str, values: dict[str, str]) -> int:
    keys = [{'key': key, 'value': value} for key, value in values.items()]
    return int(call(member, 'POST', 'apply', {'prefix': prefix, 'prune': True, 'keys': keys})['revision'])


def tags_of(member: Member, prefix: str) -> dict[str, int]:
    return {each['name']: each['revision'] for each in call(member, 'GET', f'tags?prefix={prefix}')['tags']}


def test_the_timeline_has_changes_and_tags_and_compares_any_two_points(member: Member, tab: Tab) -> None:
    deploy(member, 'shop/', {'db': 'host=db1', 'old': 'unused', 'same': 'same'})
    call(member, 'PUT', 'tags/stable?prefix=shop/')
    second = deploy(member, 'shop/', {'db': 'host=db2', 'new': 'added', 'same': 'same'})
    put(member, f'shop/{MARKUP}', MARKUP.encode(), author=MARKUP, reason=f'{MARKUP}\u202e')
    put(member, 'shopping', b'outside')
    tab.go('config/shop/', '4 names')
    tab.press('History')
    tab.sees(f'{MARKUP}: {MARKUP}U+202E', within='.timeline')
    assert tab.texts('.timeline div > p:first-child :is(a, b)') == [
        '1 key written', '2 keys written, 1 deleted', 'stable', '3 keys written']
    assert not tab.texts('img, .bound')
    tab.check_layout('timeline')

    tab.enter('#from')
    tab.type('stable', Keys.TAB, str(second), Keys.ENTER)
    tab.sees('3 changed keys')
    assert tab.texts('.differences li > p > :is(span, a)') == [
        'changed', 'shop/db', 'created', 'shop/new', 'deleted', 'shop/old']
    assert tab.texts('.diff .was') == ['−removed: host=db1\n', '−removed: unused\n']
    tab.check_layout('compare')

    tab.go('compare/shop/?from=stable', '4 changed keys', MARKUP)
    assert not tab.texts('img')
    tab.go('compare/shop/?from=mistyped', 'cannot be compared', 'mistyped')
    tab.enter('#from')
    tab.type_over('2999-01-08 22:00' + Keys.ENTER)
    await_that('the time is UTC', lambda: 'from=2999-01-08T22%3A00%3A00Z' in tab.driver.current_url)


def test_long_timelines_and_comparisons_have_further_pages(member: Member, tab: Tab) -> None:
    first = put(member, 'long/key', b'0', reason='the first')
    call(member, 'PUT', 'tags/early?prefix=long/')
    for number in range(25):
        put(member, 'long/key', b'v%d' % number)
    put_many(member, {f'long/many/{number:03}': f'value {number}' for number in range(201)})
    tab.go('history/long/', 'Older changes', 'early')
    assert 'early' not in tab.text('.timeline')
    tab.script('document.querySelector(".timeline + .links a").click()')
    tab.sees('the first', 'early', within='.timeline')

    tab.go(f'compare/long/?from={first}', '200 changed keys on this page')
    tab.press('Show diff')
    tab.sees('value 4')
    tab.script('document.querySelector("section .below a").click()')
    tab.sees('2 changed keys on this page', 'value 200')


def test_a_tag_is_set_moved_and_removed(member: Member, tab: Tab) -> None:
    first = put(member, 'tagged/a', b'one')
    second = put(member, 'tagged/a', b'two')
    tab.go('history/tagged/', 'No tags')
    tab.press('Set a tag…')
    tab.type('v 1')
    assert not tab.script('return document.activeElement.validity.valid')
    tab.type_over('v1.0-rc')
    tab.check_layout('tag')
    tab.press('Set tag')
    tab.sees('v1.0-rc', within='.tags')
    assert tags_of(member, 'tagged/')['v1.0-rc'] >= second

    tab.enter(f'[data-key="{first}"] button')
    tab.type(Keys.ENTER, 'v1.0-rc')
    tab.press('Set tag')
    tab.sees('was not applied', within='dialog')
    tab.choose('Move an existing tag', 'dialog')
    tab.press('Move tag')
    tab.sees(f'was set at revision {first}')
    assert tags_of(member, 'tagged/') == {'v1.0-rc': first}

    await_that('the tag has moved', lambda: tab.texts('.timeline li:nth-child(2) .tag'))
    tab.press('Remove…')
    tab.press('Remove tag')
    tab.sees('was removed', 'No tags')
    assert not tags_of(member, 'tagged/')


def test_a_rollback_is_previewed_and_refused_after_a_change(run: Run, member: Member, tab: Tab) -> None:
    deploy(member, 'prod/', {'db': 'good', 'gone': 'needed'})
    call(member, 'PUT', 'tags/good?prefix=prod/')
    deploy(member, 'prod/', {'db': 'bad', 'extra': 'stray'})
    tab.go('history/prod/', 'good')
    tab.enter('.timeline [href*="rollback/prod/?to=good"]')
    tab.type(Keys.ENTER)
    tab.sees('2 keys to restore, 1 to delete', 'needed', 'stray')
    tab.check_layout('preview')
    tab.press('Roll back…')
    assert not tab.script('return document.activeElement.validity.valid')
    tab.type('bad deployment')
    outdated = tab.text('dialog .same code')
    tab.check_layout('rollback')
    tab.script(OVERTAKE, 'prod/db')
    tab.press('Roll back 3 keys')
    tab.sees('was not applied', 'has changed since the preview. Close', within='dialog')
    assert tab.is_disabled('Roll back 3 keys') and run_command(run, member, outdated) != 0
    assert value_of(member, 'prod/db') == b'faster'

    tab.press('Cancel')
    assert 'faster' not in tab.text('main')
    tab.press('Preview again')
    tab.sees('faster')
    tab.press('Roll back…')
    tab.press('Roll back 3 keys')
    tab.sees('was rolled back', 'nothing to roll back')
    assert (value_of(member, 'prod/db'), value_of(member, 'prod/gone')) == (b'good', b'needed')
    assert call(member, 'GET', 'history?key=prod/db')['changes'][0]['reason'] == 'bad deployment'

    tab.press('Undo…')
    tab.press('Roll back…')
    tab.type('undo')
    assert run_command(run, member, tab.text('dialog .same code')) == 0
    assert (value_of(member, 'prod/db'), value_of(member, 'prod/extra')) == (b'faster', b'stray')


def test_an_incomplete_history_is_marked_and_does_not_block_a_rollback(member: Member, tab: Tab) -> None:
    good = deploy(member, 'lossy/', {'db': 'good', 'secret': 'one'})
    deploy(member, 'lossy/', {'db': 'bad', 'secret': 'two'})
    call(member, 'DELETE', 'history?key=lossy/secret')
    tab.go('history/lossy/', 'Incomplete history')
    assert tab.texts('.timeline .gap')
    tab.check_layout('incomplete')
    tab.go(f'rollback/lossy?to={good}', 'is not possible', 'lossy/secret')
    tab.press('Preview without these keys')
    tab.press('Roll back…')
    tab.type('only the database')
    tab.sees('--except lossy/secret')
    tab.press('Roll back 1 key')
    tab.sees('was rolled back')
    assert (value_of(member, 'lossy/db'), value_of(member, 'lossy/secret')) == (b'good', b'two')


def test_a_deleted_key_is_found_without_its_name_and_restored(member: Member, tab: Tab) -> None:
    put(member, 'lost/deep/Settings.yaml', b'a: 1\r\n', 'application/yaml')
    member.ask('DELETE', '/v1/config/lost/deep/Settings.yaml', b'', {'Gavel-Reason': MARKUP})
    tab.go('find/settings', '1 matching deleted key')
    tab.go('config/lost/', 'No keys')
    tab.press('Deleted keys')
    tab.sees('1 deleted key', MARKUP)
    tab.check_layout('deleted')
    tab.press('deep/Settings.yaml')
    tab.sees('a: 1', within='.last')
    tab.check_layout('last-value')
    tab.press('Restore…')
    tab.press('Restore key')
    tab.sees('was restored', 'application/yaml')
    assert value_of(member, 'lost/deep/Settings.yaml') == b'a: 1\r\n'
    tab.go('deleted/lost/', 'No deleted keys')


def test_any_two_versions_of_a_key_are_compared(member: Member, tab: Tab) -> None:
    revisions = [put(member, 'versions', value) for value in (b'one', b'two', b'three', b'four')]
    tab.go(f'config/versions?at={revisions[2]}', 'This is version 3')
    tab.enter('[aria-label="Compare with version 1"]')
    tab.type(Keys.ENTER)
    tab.sees('from version 1 to version 3', 'one', 'three', within='.compared')


def test_the_allowed_values_of_an_enum_stay_in_view_during_the_edit(member: Member, tab: Tab) -> None:
    call(member, 'PUT', 'schemas/level', {'enum': ['debug', 'warning']})
    put(member, 'level', b'"debug"', 'application/json')
    tab.go('config/level', 'debug')
    tab.press('Edit…')
    tab.type_over('"loud"')
    tab.press('Review changes')
    tab.press('Save version 2')
    tab.sees('was not applied')
    tab.press('Continue editing')
    tab.type_over('"war')
    tab.sees('debug', 'warning', within='main div.error')
    tab.press('Discard')
    tab.press('Discard changes')


def test_a_caller_without_the_history_permission_is_told_so(run: Run) -> None:
    with AccessCluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.deny_by_default()
        early = cluster.root.call('PUT', 'config/app/a', 'confidential')['revision']
        cluster.root.call('PUT', 'config/app/a', 'public')
        writer = cluster.enrol('writer', {'config': 'app/', 'allow': ['read', 'write']})
        cluster.root.call('DELETE', 'config/app/a')
        tab.go('history/app/', 'Authentication required')
        tab.enter('#token')
        tab.type(writer.token, Keys.ENTER)
        tab.sees('writer has no history permission', '1 key deleted')
        assert 'Roll back to here…' not in tab.text()
        tab.check_layout('no-history')
        tab.go(f'compare/app/?from={early}', 'cannot be compared', 'history')
        tab.go(f'rollback/app/?to={early}', 'Cannot roll back: writer has no history permission')
        tab.go('history', 'writer has no read permission', 'Choose a folder')
        tab.go('deleted/app/', 'writer has no history permission', '1 deleted key')
        tab.go('config/app/a', 'Cannot restore it: writer has no history permission')
        assert 'confidential' not in tab.text()


def test_at_level_8_the_timeline_asks_for_the_upgrade_and_a_key_is_restored(run: Run) -> None:
    with Cluster(run, 1, level=8) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        await_that('it is at level 8', lambda: member.status()['format_level'] == 8)
        put(member, 'app/a', b'one')
        call(member, 'DELETE', 'config/app/a')
        cluster.stop()
        member.gaveld = run.programs / 'gaveld'
        cluster.start()
        tab.go('history/app/', 'format level 9', 'gavel upgrade')
        assert 'Set a tag…' not in tab.text()
        tab.check_layout('level-8')
        tab.press('Deleted keys')
        tab.press('a')
        tab.press('Restore…')
        tab.press('Restore key')
        tab.sees('was restored')
