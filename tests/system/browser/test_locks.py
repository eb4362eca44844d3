"""docs/page.md: a deployment hangs."""
import os
import re
import signal
import subprocess

from selenium.webdriver import Keys

from support.asking import await_that
from support.cluster import Cluster
from support.run import Run
from system.browser.clients import call, hold, open_session, put, wait_for
from system.browser.tab import Tab


def test_a_new_cluster_says_what_to_type_and_follows(run: Run) -> None:
    with Cluster(run, options=['--cluster-name=production']) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        tab.go('', 'All 3 members are well', 'Nothing is stored here yet', 'gavel playground', 'production')
        tab.examine('empty')
        tab.press('Copy')
        tab.sees('Copied')
        put(cluster.members[1], 'app/motd', b'Good morning', author='ada', reason='a first try')
        tab.sees('app/motd version 1 ada: a first try', 'Nobody waits for a lock.')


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
        tab.go('', 'Locks that others wait for', 'deploy/web', 'build-7:7410')
        assert tab.text().index('deploy/web') < tab.text().index('leader/scheduler')
        tab.examine('overview')

        tab.press('deploy/web')
        tab.sees('Held by build-7:7410', '2 wait', 'Its session was renewed', 'process 7410 on build-7')
        assert tab.focused() == 'H1 deploy/web'
        tab.examine('lock')
        tab.press('Release by force…')
        tab.sees('may go on working', 'TERM, then KILL', 'build-2:2410 gets the lock', within='dialog')
        tab.type(Keys.ESCAPE)
        await_that('the focus returns', lambda: tab.focused() == 'BUTTON Release by force…')
        tab.type(Keys.ENTER, "it's off + gone")
        tab.sees(f"gavel locks break deploy/web --token {token} --session {holder} --reason 'it'\\''s off")
        tab.examine('release')
        assert not tab.writes()
        tab.press('Release from build-7:7410')
        tab.sees('The lock was taken from build-7:7410', 'Held by build-2:2410', "it's off + gone",
                 'Held until then by build-7:7410')
        assert call(member, 'GET', 'locks/deploy/web')['holders'][0]['session'] == first

        tab.press('Release by force…')
        call(member, 'DELETE', f'sessions/{first}')
        tab.sees('build-2:2410 does not hold it any more', within='dialog')
        assert tab.is_dead('Release from build-2:2410') and tab.writes() == ['DELETE']
        tab.go(f'locks/deploy/web?token={token}', 'It has ended')
        tab.go(f'sessions/{standby}', 'What it holds', 'deploy/web', 'leader/scheduler')
        tab.examine('session')
        call(member, 'DELETE', f'sessions/{standby}')
        tab.sees('it has ended')


def test_those_who_share_a_lock_stay_named_and_a_delay_is_no_freedom(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        ann, bob = open_session(member, 'ann'), open_session(member, 'bob')
        for session in (ann, bob):
            call(member, 'PUT', 'locks/shared', {'session': session, 'mode': 'shared'})
        tab.go('locks/shared', 'Who holds it')
        tab.press('Release by force…')
        tab.sees('The other holders keep it')
        call(member, 'DELETE', f'sessions/{bob}')
        tab.sees('has changed meanwhile', 'It has let go of the lock.')
        assert tab.is_dead('Release from ann') and 'bob' in tab.text('.gone')

        brief = call(member, 'POST', 'sessions', {'ttl': '2s', 'lock_delay': '60s'})['id']
        hold(member, 'delayed', brief)
        tab.go('locks', 'nobody, under a delay')


def test_a_holder_that_falls_silent_is_told_without_a_request(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        command = [f'{run.programs}/gavel', f'--endpoint=127.0.0.1:{cluster.members[0].port}', 'lock',
                   'job', '--ttl=15s', '--', 'head', '-c', '4711']
        with subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True) as holder:
            try:
                tab.go('locks/job', 'program head', 'Its session was renewed', f'process {holder.pid} on')
                assert '4711' not in tab.text('.said')
                tab.press('Release by force…')
                tab.sees('Its session ends with its last lock', within='dialog')
                tab.type(Keys.ESCAPE)
                os.kill(holder.pid, signal.SIGSTOP)
                await_that('seconds pass', lambda: re.search('renewed [5-8] s|Silent', tab.text()))
                before = len(tab.requests())
                tab.sees('Silent for')
                assert len(tab.requests()) == before
                tab.sees('Free.', 'lost: the session of its holder lapsed')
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
        tab.go('locks/a?cluster=0badc0de', 'Another cluster.', 'Held by one')
        assert tab.is_dead('Release by force…')
