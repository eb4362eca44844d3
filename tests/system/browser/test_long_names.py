"""Tests the web UI with key names of 2,048 bytes."""
from selenium.webdriver import Keys

from support.cluster import Cluster
from support.run import Run
from system.browser.clients import put, value_of
from system.browser.tab import PHONE, Tab

FOLDER = 'vault/' + ('d' * 99 + '/') * 10
KEYS = [f'{FOLDER}{ending:k>1042}' for ending in ('first', 'second')]


def expect_tidy(tab: Tab, name: str) -> None:
    """No heading, row or banner takes more than half of a phone's screen."""
    tab.check_layout(f'long-names-{name}')
    assert not tab.script('return [...document.querySelectorAll("h1, h2, tr, #band")].filter((each) => '
                          'each.offsetHeight > innerHeight / 2).map((each) => each.tagName)'), name


def test_a_key_with_the_longest_name_can_be_found_edited_and_deleted(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member, = cluster.members
        for key in KEYS:
            assert len(key) == 2048
            put(member, key, b'old value')
        with Tab(member, width=PHONE) as tab:
            for name, place in ('overview', ''), ('search', 'find/kkk'), ('folder', f'config/{FOLDER}'):
                tab.go(place, 'kfirst', 'ksecond')
                expect_tidy(tab, name)
            tab.enter('tbody a')
            tab.type(Keys.ENTER)
            tab.sees('old value')
            assert tab.texts('h1') == [KEYS[0]]
            expect_tidy(tab, 'key')

            tab.press('Edit…')
            tab.type_over('new value')
            tab.press('Review changes')
            expect_tidy(tab, 'review')
            tab.press('Save version 2')
            tab.sees('was saved', within='#band')
            expect_tidy(tab, 'saved')
            assert value_of(member, KEYS[0]) == b'new value'

            tab.press('Delete…')
            tab.sees('Only this key is deleted')
            expect_tidy(tab, 'delete')
            tab.press('Delete key')
            tab.sees('was deleted', within='#band')
            assert member.ask('GET', f'/v1/config/{KEYS[0]}').status == 404
