"""Tests conflicts, JSON validation, creation and deletion with 50 locks and 5,000 keys (docs/web-ui.md)."""
from collections.abc import Iterator

import pytest
from selenium.webdriver import Keys

from support.cluster import Cluster
from support.member import Member
from support.run import Run
from system.browser.clients import call, populate, put, run_command, value_of
from system.browser.tab import DESKTOP, PHONE, Tab

JSON = 'application/json'

# This script makes another client write the key just before the page's next write reaches the member.
OVERTAKE = '''
    const fetchPlainly = fetch;
    window.fetch = async (url, request) => {
        if (!request.method) return fetchPlainly(url, request);
        window.fetch = fetchPlainly;
        await fetchPlainly(url, {method: 'PUT', body: 'faster'});
        return fetchPlainly(url, request);
    };'''


@pytest.fixture
def member(run: Run) -> Iterator[Member]:
    with Cluster(run, 1) as cluster:
        cluster.start()
        populate(cluster.members[0])
        yield cluster.members[0]


@pytest.fixture(params=[DESKTOP, PHONE])
def tab(member: Member, request: pytest.FixtureRequest) -> Iterator[Tab]:
    with Tab(member, width=request.param) as opened:
        yield opened


def test_a_conflict_shows_both_changes_and_the_merge_keeps_both(member: Member, tab: Tab) -> None:
    key = 'prod/db'
    first = '{"host":"db3","port":5432,"pool":{"size":10},"id":12345678901234567890,"timeout_ms":500}'
    put(member, key, first.encode(), JSON)
    tab.go(f'config/{key}', 'db3')
    tab.press('Edit…')
    tab.type_over(first.replace('500', '900').replace(':10', ':20'))
    tab.press('Review changes')
    assert tab.texts('.diff mark') == ['1', '2', '5', '9']

    theirs = first.replace('db3', 'db4')
    put(member, key, theirs.encode(), JSON, 'bob', 'db3 is down')
    put(member, key, theirs.replace(':10', ':5').encode(), JSON, 'eve', 'db4 is smaller')
    tab.sees('bob saved version 2', 'db3 is down', 'eve saved version 3', 'db4 is smaller', '/pool/size',
             within='.conflict')
    assert tab.texts('.field b, .field pre') == [
        '/host', '"db3"', '"db4"', '"db3"', '/pool/size', '10', '5', '20', '/timeout_ms', '500', '500', '900']
    assert tab.is_disabled('Save version 2') and tab.is_disabled('Merge with version 3')
    tab.choose('Theirs')
    tab.check_layout('conflict')
    tab.press('Merge with version 3')
    tab.sees('db3 is down', 'keeps their changes', within='.merged')
    assert tab.texts('.diff mark') == ['5', '9']

    tab.press('Continue editing')
    merged = theirs.replace(':10', ':5').replace('500', '900')
    assert tab.script('return document.activeElement.value') == merged
    tab.type_over(merged.replace('db4', 'db3'))
    tab.press('Review changes')
    assert tab.texts('.merged .error .name') == ['/host']
    tab.check_layout('merged')
    tab.press('Continue editing')
    tab.type_over(merged)
    tab.press('Review changes')
    tab.press('Save version 4')
    tab.sees('was saved as version 4')
    assert value_of(member, key) == merged.encode()


def test_the_editor_has_a_fixed_width_and_locates_invalid_json(member: Member, tab: Tab) -> None:
    put(member, 'prod/db', b'{}', JSON)
    tab.go('config/prod/db', '{}')
    tab.press('Edit…')
    narrow, wide = tab.script('''
        const context = document.createElement('canvas').getContext('2d');
        context.font = `13px ${getComputedStyle(document.activeElement).fontFamily}`;
        return ['iiii', 'WWWW'].map((each) => context.measureText(each).width);''')
    assert narrow == wide
    tab.type_over('{\n  "host": "db3",\n  "port" 5432\n}')
    tab.sees('line 3, column 10', within='#syntax')
    assert tab.is_disabled('Review changes') and tab.focused().startswith('TEXTAREA')
    tab.check_layout('invalid-json')
    tab.press('Go to error')
    tab.type(':')
    tab.sees('Valid JSON', within='#syntax')
    assert not tab.is_disabled('Review changes') and not tab.writes()


def test_a_key_is_created_only_if_it_is_absent(run: Run, member: Member, tab: Tab) -> None:
    tab.go('config/prod/', '5 names')
    tab.press('New key…')
    tab.sees('Slashes separate folders')
    for name, words in (('prod/', 'trailing slash'), ('prod/web/option-001', 'already exists'),
                        ('prod/motd', 'Value of the new key')):
        tab.check_layout('new-key')
        tab.enter('#key')
        tab.type_over(name + Keys.ENTER)
        tab.sees(words)
    tab.enter('#text')
    tab.type("-it's {not JSON")
    assert tab.is_disabled('Review changes')
    tab.choose('Text')
    tab.check_layout('new-value')
    tab.press('Review changes')
    tab.enter('[name=reason]')
    tab.type('a greeting')
    tab.check_layout('create')
    command = tab.text('.same code')
    assert not tab.writes()
    tab.press('Create key')
    tab.sees('prod/motd was created', 'text/plain', 'a greeting')
    assert value_of(member, 'prod/motd') == b"-it's {not JSON"

    assert run_command(run, member, command) != 0
    call(member, 'DELETE', 'config/prod/motd')
    assert run_command(run, member, command) == 0 and value_of(member, 'prod/motd') == b"-it's {not JSON"

    tab.go('config/prod/raced', 'does not exist')
    tab.press('Create…')
    tab.type('1')
    tab.press('Review changes')
    tab.script(OVERTAKE)
    tab.press('Create key')
    tab.sees('The change was not applied', 'Another client saved version 1')
    assert value_of(member, 'prod/raced') == b'faster'


def test_a_key_is_deleted_only_if_it_is_unchanged(run: Run, member: Member, tab: Tab) -> None:
    key = 'prod/web/option-001'
    tab.go(f'config/{key}', 'vvv')
    tab.press('Delete…')
    outdated = tab.text('dialog .same code')
    assert not tab.writes()
    tab.script(OVERTAKE)
    tab.press('Delete key')
    tab.sees('The change was not applied', 'The key has changed', within='dialog')
    assert tab.is_disabled('Delete key')
    assert run_command(run, member, outdated) != 0 and value_of(member, key) == b'faster'

    tab.press('Cancel')
    tab.press('Delete…')
    tab.type('unused')
    tab.check_layout('delete')
    tab.press('Delete key')
    tab.sees(f'{key} was deleted', 'This key was deleted at')
    change = call(member, 'GET', f'history?key={key}')['changes'][0]
    assert (change['kind'], change['reason']) == ('delete', 'unused')

    key = 'prod/web/option-002'
    tab.go(f'config/{key}', 'vvv')
    tab.press('Delete…')
    assert run_command(run, member, tab.text('dialog .same code')) == 0
    tab.sees('This key was deleted at')
