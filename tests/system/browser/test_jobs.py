"""Tests how the web UI shows jobs and their runs (docs/web-ui.md)."""
from selenium.webdriver import Keys

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run
from system.browser.clients import call, open_session, run_command
from system.browser.tab import Tab

LABELS = '[aria-label=Job] td:first-child > .name'


def run_job(member: Member, name: str, session: str, exit_code: int | None, **terms: object) -> None:
    """Without an exit code, the run is recorded as interrupted."""
    call(member, 'PUT', f'locks/{name}', {'session': session, **terms})
    result = '' if exit_code is None else f'&exit_code={exit_code}'
    call(member, 'DELETE', f'locks/{name}?session={session}{result}')


def test_a_lock_lists_its_runs_and_a_retired_job_can_be_forgotten(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        host = open_session(member, 'web-1:<b>77')
        terms = {'every': '24h', 'offset': '90m', 'attempts': 3}
        for day in range(1, 21):
            run_job(member, 'report', host, 0, once=f'2027-01-{day:02}', **terms)
        for exit_code in (3, None):
            run_job(member, 'report', host, exit_code, once='<i>last', **terms)
        tab.go('locks/report', 'The lock is free.', '1 d, offset 1 h 30 min', 'failing. 2 runs in a row')
        assert tab.texts(LABELS)[:3] == ['<i>last', '<i>last', '2027-01-20']
        assert tab.texts('td.result')[:3] == ['interrupted', 'exit code 3', 'succeeded']
        tab.sees('web-1:<b>77', 'attempt 2', within='[aria-label=Job]')
        tab.check_layout('job')
        tab.press('Next page')
        tab.sees('Older runs')
        assert tab.texts(LABELS) == ['2027-01-02', '2027-01-01']
        tab.press('First page')
        tab.sees('Recent runs')

        tab.press('Forget job…')
        call(member, 'PUT', 'locks/report', {'session': host, 'once': '<i>last', **terms})
        tab.sees('The job has run again', within='dialog')
        tab.type(Keys.ESCAPE)
        assert tab.is_disabled('Forget job…') and not tab.writes()
        tab.press('1 new')
        assert tab.texts('td.result')[0] == 'running'
        call(member, 'DELETE', f'locks/report?session={host}&exit_code=0')
        await_that('the run has ended', lambda: tab.texts('td.result')[0] == 'succeeded')
        assert 'failing' not in tab.text()

        tab.press('Forget job…')
        tab.sees('23 recorded runs', 'can run again', 'gavel locks forget report', within='dialog')
        tab.check_layout('forget-job')
        tab.press('Forget job')
        tab.sees('The job report was forgotten.')
        tab.misses('Recent runs')
        assert member.ask('GET', '/v1/runs/report').status == 404


def test_the_overview_leads_to_overdue_and_failing_jobs(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        tab.go('jobs', 'No runs are recorded')
        host = open_session(member, 'web-1')
        for number in range(200):
            run_job(member, f'cron/healthy-{number:03}', host, 0, every='8784h')
        tab.go('', 'None is overdue or failing')
        run_job(member, 'db/backup', host, 2, once='monday')
        run_job(member, 'db/vacuum', host, 0, every='1s')
        tab.sees('2 overdue or failing')
        tab.press('2 new')
        assert tab.texts('[aria-label=Jobs] td') == ['db/backup', 'failing', 'db/vacuum', 'overdue']
        tab.check_layout('overview-jobs')
        tab.press('2 overdue or failing')
        tab.sees('202 jobs', 'exit code 2')
        assert tab.texts('td a') == ['db/backup', 'db/vacuum']
        tab.check_layout('jobs')
        tab.go('jobs', 'cron/healthy-199')
        tab.go(tab.script('return document.querySelector(".below a").hash.slice(2)'), 'First page')
        assert tab.texts('td a') == ['db/backup', 'db/vacuum']

        tab.search('VACU', '1 matching job')
        tab.press('db/vacuum')
        tab.sees('overdue. No run has succeeded')
        assert run_command(run, member, 'gavel locks forget db/vacuum') == 0
        tab.misses('Recent runs')
