"""Tests how the web UI helps to find and release a stuck lock (docs/web-ui.md)."""
import os
import re
import signal
import subprocess

import pytest
from selenium.webdriver import Keys

from support.asking import await_that
from support.cluster import Cluster
from support.run import Run
from system.browser.clients import call, hold, open_session, populate, put, wait_for
from system.browser.tab import DESKTOP, PHONE, Tab


def test_a_new_cluster_says_what_to_type_and_follows(run: Run) -> None:
    with Cluster(run, options=['--cluster-name=production']) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        tab.go('', 'All 3 members are healthy', 'The cluster is empty', 'gavel playground', 'production')
        tab.check_layout('empty')
        tab.press('Copy')
        tab.sees('Copied')
        put(cluster.members[1], 'app/motd', b'Good morning', author='ada', reason='a first try')
        tab.sees('app/motd version 1 ada: a first try', 'No locks have waiters.')


def test_a_hanging_lock_is_found_and_released_by_force(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[1]
        put(member, 'app/web/limits', b'1', author='web-team', reason='checkout was refused at peaks')
        standby, holder, first = (open_session(member, f'build-{n}:{n}410') for n in (1, 7, 2))
        token = hold(member, 'deploy/web', holder)
        hold(member, 'leader/scheduler', first)
        for lock, session in (('leader/scheduler', standby), ('deploy/web', first), ('deploy/web', standby)):
            wait_for(member, lock, session)
        tab.go('', 'Contended locks', 'deploy/web', 'build-7:7410')
        assert tab.text().index('deploy/web') < tab.text().index('leader/scheduler')
        tab.check_layout('overview')

        tab.press('deploy/web')
        tab.sees('Held by build-7:7410', '2 waiters', 'Session renewed', 'PID 7410 on build-7')
        assert tab.focused() == 'H1 deploy/web'
        tab.check_layout('lock')
        tab.press('Force release…')
        tab.choose('Release immediately')
        tab.sees('may keep running', 'TERM, then KILL', 'build-2:2410 acquires the lock', within='dialog')
        tab.type(Keys.ESCAPE)
        await_that('the focus returns', lambda: tab.focused() == 'BUTTON Force release…')
        tab.type(Keys.ENTER, "it's off + gone")
        tab.choose('Release immediately')
        tab.sees(f"gavel locks break deploy/web --immediately --token {token} --session {holder}",
                 "--reason 'it'\\''s off")
        tab.check_layout('release')
        assert not tab.writes()
        tab.press('Release now')
        tab.sees('The lock was released from build-7:7410', 'Held by build-2:2410', "it's off + gone",
                 'Was held by build-7:7410')
        assert call(member, 'GET', 'locks/deploy/web')['holders'][0]['session'] == first

        tab.press('Force release…')
        call(member, 'DELETE', f'sessions/{first}')
        tab.sees('build-2:2410 no longer holds the lock', within='dialog')
        assert tab.is_disabled('Ask to release') and tab.writes() == ['DELETE']
        tab.go(f'locks/deploy/web?token={token}', 'which no current holder has')
        tab.go(f'sessions/{standby}', 'Locks held', 'deploy/web', 'leader/scheduler')
        tab.check_layout('session')
        call(member, 'DELETE', f'sessions/{standby}')
        tab.sees('It may have expired or been closed')


@pytest.mark.parametrize('width', [DESKTOP, PHONE])
def test_a_forced_release_asks_the_holder_first_by_default(run: Run, width: int) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0], width=width) as tab:
        cluster.start()
        member, lock = cluster.members[0], 'cron/billing/job-13'
        holder, waiter = populate(member)[3:5]
        wait_for(member, lock, waiter)
        tab.go(f'locks/{lock}', 'Held by worker-3:3410', '1 waiter')
        tab.press('Force release…')
        tab.type('it hangs', Keys.TAB, 'ada')
        tab.sees(f'gavel locks break {lock} --token', within='dialog')
        tab.check_layout('ask-first')
        tab.press('Ask to release')
        tab.sees('was asked to release', 'Asked to release its locks (ada: it hangs)', 'session expires in')
        tab.check_layout('asked')
        asked, = call(member, 'GET', f'locks/{lock}')['holders']
        assert (asked['session'], asked['asked_to_let_go']['reason']) == (holder, 'it hangs')

        tab.press('Force release…')
        tab.type('it does not react')
        tab.sees('has already been asked', within='dialog')
        assert '--immediately' in tab.text('dialog')
        tab.press('Release now')
        tab.sees('Held by worker-4:4410')


def test_the_page_says_who_stopped_a_job_and_why(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        holder, waiter = open_session(member, 'job'), open_session(member, 'next')
        hold(member, 'deploy', holder)
        wait_for(member, 'deploy', waiter)
        tab.go('locks/deploy', 'Held by job', '1 waiter')
        tab.press('Force release…')
        tab.type('it hangs', Keys.TAB, 'ada')
        tab.press('Ask to release')
        tab.sees('was asked to release')
        call(member, 'DELETE', f'sessions/{holder}')
        tab.sees('Held by next', 'released by force', 'ada: it hangs', 'Was held by job')
        assert 'was asked to release' not in tab.text('#band')
        tab.go('', 'deploy was released by force ada: it hangs')


def test_a_reason_cannot_be_blank_and_survives_an_outdated_dialog(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        hold(member, 'deploy', open_session(member, 'job'))
        tab.go('locks/deploy', 'Held by job')
        tab.press('Force release…')
        tab.type(' ')
        tab.press('Ask to release')
        assert tab.focused().startswith('INPUT') and not tab.writes()
        tab.type(Keys.BACKSPACE, 'it hangs')
        wait_for(member, 'deploy', open_session(member, 'next'))
        tab.sees('The holders or the queue have changed', within='dialog')
        tab.press('Cancel')
        tab.press('Force release…')
        tab.press('Ask to release')
        tab.sees('Asked to release its locks (it hangs)')


def test_every_holder_of_a_semaphore_can_be_asked_to_release(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        for n in range(17):
            call(member, 'PUT', 'locks/pool', {'session': open_session(member, f'w{n}'), 'limit': 20})
        last = call(member, 'GET', 'locks/pool')['holders'][-1]['session_name']
        tab.go('locks/pool', 'More holders')
        tab.check_layout('many-holders')
        tab.enter('td button')
        tab.type(Keys.ENTER, 'it hangs')
        tab.press('Ask to release')
        tab.sees(f'{last} was asked to release the lock (it hangs)')


def test_a_lock_delay_can_be_ended_and_an_unknown_name_is_not_called_free(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        hold(member, 'delayed', call(member, 'POST', 'sessions', {'ttl': '2s', 'lock_delay': '60s'})['id'])
        tab.go('locks/dealyed', 'No lock with this name', 'Search in all parts of names')
        tab.go('locks/delayed', 'Lock delay until', 'No client can acquire the lock')
        tab.press('End the delay…')
        tab.type('the host is off')
        tab.sees('gavel locks break delayed --immediately', within='dialog')
        tab.check_layout('end-delay')
        tab.press('End the delay')
        tab.sees('The lock delay was ended.', 'The lock is free.')
        assert 'delay' not in call(member, 'GET', 'locks/delayed')


def test_asking_first_warns_of_locks_that_the_session_acquired_later(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        session = open_session(member, 'worker')
        hold(member, 'first', session)
        tab.go('locks/first', 'Session renewed')
        tab.press('Force release…')
        hold(member, 'second', session)
        assert 'including any other locks' in tab.text('dialog')


def test_shared_holders_stay_listed_and_a_lock_delay_is_shown(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        ann, bob = open_session(member, 'ann'), open_session(member, 'bob')
        for session in (ann, bob):
            call(member, 'PUT', 'locks/shared', {'session': session, 'mode': 'shared'})
        tab.go('locks/shared', 'Holders')
        tab.press('Force release…')
        tab.choose('Release immediately')
        tab.sees('The other holders keep the lock')
        call(member, 'DELETE', f'sessions/{bob}')
        tab.sees('The holders or the queue have changed', 'Has released the lock.')
        assert tab.is_disabled('Release now') and 'bob' in tab.text('.gone')

        brief = call(member, 'POST', 'sessions', {'ttl': '2s', 'lock_delay': '60s'})['id']
        hold(member, 'delayed', brief)
        tab.go('locks', 'lock delay')


def test_a_holder_without_keep_alives_is_shown_without_a_request(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        command = [f'{run.programs}/gavel', f'--endpoint=127.0.0.1:{cluster.members[0].port}', 'lock',
                   'job', '--ttl=15s', '--', 'head', '-c', '4711']
        with subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True) as holder:
            try:
                tab.go('locks/job', 'program head', 'Session renewed', f'PID {holder.pid} on')
                assert '4711' not in tab.text('.said')
                tab.press('Force release…')
                tab.choose('Release immediately')
                tab.sees('Its session is closed when its last lock is released', within='dialog')
                tab.type(Keys.ESCAPE)
                os.kill(holder.pid, signal.SIGSTOP)
                await_that('seconds pass', lambda: re.search('renewed [5-8] s|No keep-alive', tab.text()))
                before = len(tab.requests())
                tab.sees('No keep-alive for')
                assert len(tab.requests()) == before
                tab.sees('The lock is free.', 'released: the session expired')
                assert not tab.texts('main dt')
            finally:
                os.kill(holder.pid, signal.SIGCONT)


def test_a_link_of_another_cluster_is_reported_and_the_clock_changes_its_zone(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        hold(member, 'a', open_session(member, 'one'))
        tab.driver.execute_cdp_cmd('Emulation.setTimezoneOverride', {'timezoneId': 'Asia/Tokyo'})
        tab.go('locks/a', 'Held by one', ' UTC')
        assert tab.driver.current_url.endswith(f'?cluster={member.status()["cluster_id"][:8]}')
        tab.enter('.clock button')
        tab.type(Keys.ENTER)
        tab.sees('GMT+9')
        tab.go('locks/a?cluster=0badc0de', 'Different cluster.', 'Held by one')
        # The banner appears before the view is loaded again.
        await_that('changes are disabled', lambda: 'Force release…' in tab.text('button:disabled'))
