"""Tests that the web UI keeps drafts, and reports saves truthfully (docs/web-ui.md)."""
from collections.abc import Iterator

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run
from system.browser.clients import call, put, value_of
from system.browser.tab import Tab


@pytest.fixture
def member(run: Run) -> Iterator[Member]:
    with Cluster(run, 1) as cluster:
        cluster.start()
        yield cluster.members[0]


@pytest.fixture
def tab(member: Member) -> Iterator[Tab]:
    with Tab(member) as opened:
        yield opened


def test_a_draft_survives_a_double_click_and_the_deletion_of_its_key(member: Member, tab: Tab) -> None:
    put(member, 'kept', b'a\r\nb', 'application/yaml')
    tab.go('config/kept', 'CR LF')
    tab.press('Edit…')
    tab.type_over('a\nmine')
    tab.enter('.acts button')
    tab.script('document.activeElement.dispatchEvent(new MouseEvent("click", {detail: 2}))')
    assert not tab.texts('dialog[open]')
    tab.press('Discard')
    tab.check_layout('discard')
    tab.press('Cancel')
    call(member, 'DELETE', 'config/kept')
    tab.press('Review as a new key')
    tab.press('Create key')
    tab.sees('was created', 'application/yaml')
    assert value_of(member, 'kept') == b'a\r\nmine'

    tab.press('Edit…')
    tab.type_over('unwanted')
    tab.press('Discard')
    tab.press('Discard changes')
    tab.sees('Edit…')


def test_a_refused_save_is_in_view_and_replaces_the_earlier_success(member: Member, tab: Tab) -> None:
    call(member, 'PUT', 'schemas/counts', {'items': {'type': 'integer'}})
    put(member, 'counts', b'[]', 'application/json')
    tab.go('config/counts', '[]')
    for version, text, shown in ((2, '[1]', 'was saved'), (3, '[\n' + '1,\n' * 40 + '""]', 'not applied')):
        # The web UI reports a save before it has loaded the new version.
        await_that('the key is loaded', lambda: tab.texts(f'[aria-label="Version {version - 1}"]'))
        tab.press('Edit…')
        tab.type_over(text)
        tab.press('Review changes')
        tab.enter('form .main')
        tab.script('scrollTo(0, 0)')
        tab.press(f'Save version {version}')
        tab.sees(shown)
    assert 'was saved' not in tab.text('#band')
    assert tab.script('return document.querySelector("form .error").getBoundingClientRect().bottom'
                      ' <= innerHeight + 1')
    tab.press('Continue editing')
    tab.type(' ')
    tab.sees('/40', within='main .error')


def test_text_is_saved_only_with_a_charset_that_fits_it(member: Member, tab: Tab) -> None:
    tab.go('config/greeting', 'does not exist')
    tab.press('Create…')
    tab.type('grün')
    tab.choose('Text')
    tab.press('Review changes')
    tab.press('Create key')
    tab.sees('was created')
    tab.sees('text/plain; charset=utf-8', within='aside')

    put(member, 'latin', b'green', 'text/plain; charset=iso-8859-1')
    tab.go('config/latin', 'green')
    tab.press('Edit…')
    tab.type_over('grün')
    tab.press('Review changes')
    assert tab.is_disabled('Save version 2')


def test_an_old_version_is_also_compared_with_its_predecessor(member: Member, tab: Tab) -> None:
    revisions = [put(member, 'a', value) for value in (b'first', b'second', b'third')]
    tab.go(f'config/a?at={revisions[1]}', 'Changes in version 2')
    tab.sees('first', 'second', within='.introduced')
