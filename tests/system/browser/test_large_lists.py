"""Tests the web UI with many locks, many changes and several tabs (docs/web-ui.md)."""
import time
from concurrent.futures import ThreadPoolExecutor

from selenium.webdriver import ActionChains, Keys

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run
from system.browser.clients import call, hold, open_session, put, wait_for
from system.browser.tab import Tab

# This script records the links and buttons that have moved since it first saw them.
WATCH_PLACES = '''
    const places = new Map();
    const moved = window.moved = new Set();
    const look = () => {
        for (const each of document.querySelectorAll('a, button')) {
            const {left, top} = each.getBoundingClientRect();
            if (!places.has(each)) places.set(each, `${left} ${top}`);
            const [was, is] = [places.get(each), `${left} ${top}`];
            if (was !== is) moved.add(`${each.textContent} from ${was} to ${is}`);
        }
    };
    look();
    new MutationObserver(look).observe(document.body, {subtree: true, childList: true, characterData: true});
    window.gone = () => [...places.keys()].filter((each) => !each.isConnected && !each.matches('.renew'))
        .map((each) => each.textContent);'''


def test_of_100000_locks_it_shows_a_page_and_finds_any(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab, ThreadPoolExecutor(4) as pool:
        cluster.start()
        member = cluster.members[0]

        def hold_some(first: int) -> None:
            session = open_session(member, f'worker-{first}')
            for start in range(first, first + 1_000, 50):
                locks = [{'name': f'job/{number:06}'} for number in range(start, start + 50)]
                call(member, 'POST', 'locks', {'session': session, 'locks': locks})

        list(pool.map(hold_some, range(0, 100_000, 1_000)))
        wait_for(member, 'job/099999', open_session(member, 'late'))
        tab.go('', 'job/099999', 'worker-99000')
        tab.press('All locks')
        tab.sees('Showing 200. Type more', 'job/000199')
        tab.check_layout('locks')
        tab.enter('#prefix')
        tab.type('job/07777')
        tab.sees('10 locks', 'job/077779')
        assert tab.focused().startswith('INPUT')
        tab.type('x')
        tab.sees('No locks begin with job/07777x')
        tab.search('job/054321', 'Only the first 10\u202f000 locks', '1 matching lock')
        tab.press('job/054321')
        tab.sees('Held by worker-54000')


def test_the_last_of_2000_holders_and_waiters_is_found(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab, ThreadPoolExecutor(32) as pool:
        cluster.start()
        member = cluster.members[0]

        def share(name: str) -> int:
            body = {'mode': 'shared', 'session_name': name}
            return int(call(member, 'PUT', 'locks/pool?ttl=10m', body)['token'])

        def queue(name: str) -> None:
            wait_for(member, 'pool', open_session(member, name))

        list(pool.map(share, ['reader'] * 1_000))
        token = share('last-reader')
        list(pool.map(queue, ['writer'] * 1_000))
        queue('last-writer')
        tab.go('', 'pool')
        tab.search('LAST-W', '1 matching session')
        tab.check_layout('search-waiter')
        tab.press('pool')
        tab.sees('Showing 0 of 1\u202f001 holders and 1 of 1\u202f001 waiters')
        assert tab.texts('td')[:2] == ['1001', 'last-writer']

        tab.enter('#prefix')
        tab.type_over('nobody')
        tab.sees('No holder or waiter matches nobody')
        tab.type_over('last-')
        tab.sees('last-reader', 'last-writer')
        tab.check_layout('lock-filter')
        tab.press('Force release…')
        tab.type('it hangs', Keys.TAB, 'ada')
        tab.press('Ask to release')
        tab.sees('last-reader was asked to release the lock (ada: it hangs)')

        tab.go(f'locks/pool?token={token}', 'is still valid', 'Showing 200 of')
        while following := tab.script('return document.querySelector(".below a[href*=from]")?.hash'):
            tab.go(following[2:])
            await_that('the page has loaded', lambda: not tab.texts('.leaving'))
        tab.sees('last-reader', 'last-writer', 'First page')


def churn(member: Member, sessions: list[str], turn: int) -> list[str]:
    """Passes the lock to the next waiter, and creates and deletes names. Returns the new queue."""
    call(member, 'DELETE', f'sessions/{sessions[0]}')
    joiner = open_session(member, f'{"long-" * (turn % 9)}host:{turn}')
    hold(member, f'app/{turn % 7}-{turn}', joiner)
    wait_for(member, 'app/deploy', joiner)
    put(member, 'app/value', b'v' * (1 + turn % 30), author='a' * (turn % 50), reason='why ' * (turn % 40))
    put(member, f'app/{turn % 3}-{turn}', b'v')
    member.ask('DELETE', f'/v1/config/app/{(turn - 3) % 3}-{turn - 3}')
    return [*sessions[1:], joiner]


def test_no_link_moves_in_30_seconds_of_changes(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[1]
        sessions = [open_session(member, f'first:{number}') for number in range(3)]
        hold(member, 'app/deploy', sessions[0])
        for session in sessions[1:]:
            wait_for(member, 'app/deploy', session)
        sessions, turn = churn(member, sessions, 0), 0
        views = {'': 'Held for', 'locks': 'Held for', 'locks/app/deploy': 'renewed',
                 'config/app/': 'Modified', 'config/app/value': 'Versions'}
        for width in (1280, 390):
            tab.resize(width, 'light')
            for place, words in views.items():
                tab.go('members', 'Cluster members')
                tab.go(place, words if width > 390 or place else 'app/deploy')
                tab.script(WATCH_PLACES)
                end = time.monotonic() + 3
                while time.monotonic() < end:
                    sessions, turn = churn(member, sessions, turn + 1), turn + 1
                tab.sees(' new')
                assert not (moved := tab.script('return [...moved, ...gone()]')), (place, width, moved)
        tab.go('config/app/', 'Modified')
        call(member, 'DELETE', 'config/app/value')
        put(member, 'app/zero', b'v')
        tab.sees('1 new', 'value')
        assert tab.text('.gone').startswith('value') and 'zero' not in tab.text()
        tab.press('1 new')
        assert 'zero' in tab.text() and not tab.text('.gone')


def test_a_version_keeps_its_width_when_it_is_no_longer_the_current_one(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        for _ in range(100):
            put(cluster.members[0], 'a', b'1')
        tab.go('config/a', 'Versions', '100')
        width = 'return document.querySelector(".versions a").getBoundingClientRect().width'
        before = tab.script(width)
        put(cluster.members[0], 'a', b'2')
        tab.sees('1 new')
        assert tab.script(width) == before


def test_what_the_pointer_rests_on_stays_there_when_findings_come_and_go(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        put(cluster.members[0], 'a', b'1')
        tab.go('', 'All 3 members are healthy', 'version 1')
        link = tab.script('return document.querySelector(".changes a")')
        place = 'return arguments[0].getBoundingClientRect().top'
        ActionChains(tab.driver).move_to_element(link).perform()  # type: ignore[no-untyped-call]
        before = tab.script(place, link)
        cluster.members[2].kill()
        tab.sees('n3 is unreachable')
        assert abs(tab.script(place, link) - before) <= 1
        cluster.start()
        tab.sees('All 3 members are healthy')
        assert abs(tab.script(place, link) - before) <= 1


def test_a_hidden_tab_closes_its_stream(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        put(member, 'a', b'before')
        tab.go('config/a', 'before')
        assert member.status()['watches'] == 1
        own = tab.driver.current_window_handle
        tab.driver.switch_to.new_window('tab')
        await_that('no stream is open', lambda: member.status()['watches'] == 0)
        put(member, 'a', b'meanwhile')
        tab.driver.switch_to.window(own)
        tab.sees('meanwhile')
