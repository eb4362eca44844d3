"""Tests search, sorting and the list of sessions with 50 locks and 5,000 keys (docs/web-ui.md)."""
import re

import pytest
from selenium.webdriver import Keys

from e2e.consul.agents import ConsulCluster
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run
from system.browser.clients import call, hold, open_session, populate, put, put_many, wait_for
from system.browser.tab import DESKTOP, PHONE, Tab

at_both_widths = pytest.mark.parametrize('width', [DESKTOP, PHONE])
LOCKS, KEYS = '[aria-label=Locks] td a', '[aria-label=Keys] td a'


@at_both_widths
def test_search_matches_any_part_of_a_name_and_holders(run: Run, width: int) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0], width=width) as tab:
        cluster.start()
        member = cluster.members[0]
        sessions = populate(member)
        tab.go('locks', '50 locks')
        tab.enter('#prefix')
        tab.type('ILLin')
        tab.sees('No locks begin with ILLin')
        tab.press('Search in all parts of names')
        tab.sees('10 matching locks', 'Showing 20 of 1\u202f000 matching keys')
        assert not tab.texts('.bound')
        tab.check_layout('search')
        tab.press('Size')
        assert tab.texts(KEYS)[0] == 'prod/billing/option-027' and not tab.texts('.sorted')
        tab.press('Show more')
        assert len(tab.texts(KEYS)) == 220

        tab.search('b/option-999', 'No matching locks')
        assert tab.texts(KEYS) == ['prod/web/option-999']
        tab.search(sessions[7][:-1], 'No matching keys')
        assert not tab.texts(LOCKS)
        for text in ('rker-7', sessions[7]):
            tab.search(text, 'No matching keys')
            assert [name[-2:] for name in tab.texts(LOCKS)] == ['07', '17', '27', '37', '47']

        for name in ('first', 'second'):
            call(member, 'PUT', 'locks/pool', {'session': open_session(member, name), 'mode': 'shared'})
        tab.search('second', 'second and 1 more')
        for key in ('a/second', 'second'):
            put(member, key, b'v')
        tab.press('Search again')
        await_that('the exact name comes first', lambda: tab.texts(KEYS) == ['second', 'a/second'])


def test_a_search_says_when_it_has_not_read_all_names(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        put_many(member, {f'a/{number:04}': 'v' for number in range(10_000)})
        tab.go('find/9999', '1 matching key')
        assert not tab.texts('.bound')
        put(member, 'z/late', b'v')
        tab.search('late', 'No matching keys among those searched')
        assert 'first 10\u202f000 keys' in tab.text('[aria-label=Keys] .bound')
        tab.check_layout('search-bound')
        tab.search('z/la', '1 matching key')
        assert all('keys_only=true' in url for _, url in tab.requests() if '/v1/config' in url)


def test_a_search_says_when_it_has_not_read_all_holders(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        for name in [*['early'] * 16, 'late']:
            call(member, 'PUT', 'locks/pool', {'session': open_session(member, name), 'mode': 'shared'})
        tab.go('find/late', 'No matching locks')
        assert 'No matching locks among those searched' in tab.text('[aria-label=Locks]')
        assert 'first 16 holders' in tab.text('[aria-label=Locks] .bound')
        tab.search('pool', '1 matching lock')
        assert not tab.texts('.bound')


@at_both_widths
def test_columns_sort_and_say_when_only_one_page_is_sorted(run: Run, width: int) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0], width=width) as tab:
        cluster.start()
        member = cluster.members[0]
        sessions = populate(member)
        busy, busier = 'cron/mail/job-20', 'cron/web/job-40'
        for lock, number in ((busy, 1), (busier, 1), (busier, 2)):
            wait_for(member, lock, sessions[number])
        tab.go('locks', '50 locks')
        by_name = tab.texts('td a')
        tab.press('Waiters')
        assert tab.texts('td a')[:2] == [busier, busy] and not tab.texts('.sorted')
        assert tab.texts('[aria-sort=descending]') == ['Waiters'] and tab.focused() == 'BUTTON Waiters'
        tab.check_layout('sorted-locks')
        tab.type(Keys.ENTER)
        assert tab.texts('td a')[-2:] == [busy, busier]
        tab.type(Keys.ENTER)
        assert tab.texts('td a') == by_name and not tab.texts('[aria-sort]')

        tab.type(Keys.ENTER)
        for session in sessions[2:4]:
            wait_for(member, busy, session)
        await_that('the count changes', lambda: tab.texts('td.few')[:2] == ['2', '3'])
        tab.press('Refresh')
        assert tab.texts('td a')[:2] == [busy, busier]

        tab.go('', 'Contended locks')
        tab.press('Lock')
        tab.type(Keys.ENTER)
        assert tab.texts('[data-key=waited] td a') == [busier, busy]

        tab.go('config/prod/web/', 'Showing 200')
        assert not tab.texts('.sorted')
        tab.press('Size')
        sizes = [int(re.sub(r'\D', '', each)) for each in tab.texts('td.few')]
        assert sizes == sorted((1 + number * 37 % 1000 for number in range(200)), reverse=True)
        assert '200 loaded rows' in tab.text('.sorted') and tab.focused() == 'BUTTON Size'
        tab.check_layout('sorted-keys')


@at_both_widths
def test_the_list_of_sessions_follows_the_cluster(run: Run, width: int) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0], width=width) as tab:
        cluster.start()
        member = cluster.members[0]
        sessions = populate(member)
        hold(member, 'extra', sessions[6])
        tab.go('', 'Recent changes')
        tab.press('Sessions')
        tab.sees('10 sessions', 'worker-9:9410', '10 min')
        tab.enter('th.count button')
        tab.type(Keys.ENTER)
        assert tab.texts('td a')[0] == 'worker-6:6410'
        tab.check_layout('sessions')

        open_session(member, 'idle')
        tab.sees('1 new')
        call(member, 'DELETE', f'sessions/{sessions[0]}')
        tab.sees('worker-0:0410', 'ended', within='.gone')
        tab.press('1 new')
        assert tab.texts('td a')[-1] == 'idle' and not tab.texts('.gone')
        tab.press('worker-6:6410')
        tab.sees('Locks held', 'extra', '6 in total')

        for number in range(191):
            open_session(member, f'late-{number}')
        tab.go('sessions', 'Showing 200 of 201 sessions', '200 loaded rows')
        tab.go(tab.script('return document.querySelector(".below a").hash.slice(2)'), 'late-190')
        assert tab.texts('td a') == ['late-190']
        tab.press('First page')
        tab.sees('Showing 200 of')
        tab.enter('#prefix')
        tab.type('ATE-19')
        tab.sees('Showing 2 of 201 sessions')
        assert tab.texts('td a') == ['late-19', 'late-190']


def test_a_session_without_a_ttl_is_not_shown_as_expiring(run: Run) -> None:
    with ConsulCluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.agent().open_session(Name='patroni')
        tab.go('sessions', 'patroni')
        tab.press('patroni')
        tab.sees('Ephemeral keys')
        tab.misses('Checking with the leader')
        assert 'has no TTL' in tab.text('main') and '0 s' not in tab.text('main')


def test_a_refused_prefix_is_explained_and_can_be_corrected(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        for place in ('config', 'locks'):
            name = f'app-{place}'  # The previous view stays visible until the next one has loaded.
            call(cluster.members[0], 'PUT', f'{place}/{name}' + ('?ttl=10m' if place == 'locks' else ''))
            tab.go(place, name)
            tab.enter('#prefix')
            tab.type('/')
            await_that('the refusal is shown', lambda: tab.text('main .lead'))
            tab.type(Keys.BACKSPACE, 'a')
            tab.sees(name, within='main table')
