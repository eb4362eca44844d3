"""Runs the examples of docs/jobs.md under cron and systemd, and the command of the shipped CronJob."""
import importlib
import re
from pathlib import Path

import pytest

from support.asking import await_that
from support.checkout import ROOT
from support.namespaces import MACHINE
from support.run import Run
from system.cli.test_launchers import Machine, start_systemd
from system.packages.schema import document_violations

pytestmark = pytest.mark.namespace(MACHINE)
YAML = importlib.import_module('yaml')
# The newest run comes first. The report fails at its first attempt.
REPEATED = [(2, 'succeeded'), (1, 'failed')]


class ReportMachine(Machine):
    def __init__(self, run: Run) -> None:
        super().__init__(run)
        self.report = self.folder / 'report'
        self.report.write_text('#!/bin/sh\n[ "$GAVEL_RUN_ATTEMPT" = 2 ]\n')
        self.report.chmod(0o755)

    def localise(self, text: str) -> str:
        text = re.sub(r'gavel1\.example\S*', f'127.0.0.1:{self.port}', text)
        return text.replace('/usr/bin/gavel', self.lock[0]).replace('/usr/local/bin/report', str(self.report))

    def example(self, beginning: str) -> str:
        blocks = re.findall(r'^```\w+\n(.*?)^```$', (ROOT / 'docs/jobs.md').read_text(), re.M | re.S)
        [block] = (each for each in blocks if each.startswith(beginning))
        return self.localise(block)

    def runs(self) -> list[tuple[int, str]]:
        runs = self.ask('GET', '/v1/runs/nightly-report').json().get('runs', [])
        assert all(each['label'].endswith('T02:00:00Z') for each in runs)
        return [(each['attempt'], each['state']) for each in runs]


def test_of_three_cron_jobs_one_fails_one_repeats_it_and_none_prints_anything(run: Run) -> None:
    with ReportMachine(run) as machine:
        for jobs_of_others in '/etc/cron.d', '/var/spool/cron/crontabs':
            machine.mount(jobs_of_others, '-t', 'tmpfs')
        variables, line = machine.example('GAVEL_ENDPOINTS=').splitlines()
        job = line.replace('0 2 * * * reports', '@reboot ann') + ' >>printed 2>&1; echo $? >>codes\n'
        Path('/etc/crontab').write_text(f'PATH={machine.folder}\n{variables}\n{3 * job}')
        codes = machine.folder / 'codes'
        machine.start('/usr/sbin/cron', '-f')
        await_that('all have exited', lambda: codes.exists() and len(codes.read_text().split()) == 3)
        assert sorted(codes.read_text().split()) == ['0', '0', '1']
        assert not (machine.folder / 'printed').read_text() and machine.runs() == REPEATED


def test_the_timer_starts_the_service_and_only_a_failed_run_is_repeated(run: Run) -> None:
    with ReportMachine(run) as machine:
        # This manager has no default targets, and the test does not wait for the night.
        changes = {'service': '[Service]\nStandardOutput=null\n',
                   'timer': '[Timer]\nOnActiveSec=0\nAccuracySec=1ms\n'}
        for kind, change in changes.items():
            unit = machine.example(f'# /etc/systemd/system/nightly-report.{kind}')
            (machine.folder / f'nightly-report.{kind}').write_text(
                f'{unit}{change}[Unit]\nDefaultDependencies=no\n')
        start_systemd(machine, 'nightly-report.timer')
        await_that('the first run has failed', lambda: machine.runs() == REPEATED[1:])

        def systemctl(*words: str) -> tuple[int, bytes]:
            return machine.run('systemctl', '--user', *words)

        assert b' 02:00:00 UTC' in systemctl('show', '--property=TimersCalendar', 'nightly-report.timer')[1]
        await_that('the service has failed', lambda: systemctl('is-failed', 'nightly-report.service')[0] == 0)
        assert [systemctl('start', 'nightly-report.service')[0] for _ in range(2)] == [0, 0]
        assert machine.runs() == REPEATED


def test_the_cron_job_of_kubernetes_is_valid_and_its_pods_use_up_the_attempts(run: Run) -> None:
    with ReportMachine(run) as machine:
        manifest = YAML.safe_load(machine.localise((ROOT / 'containers/cronjob.yaml').read_text()))
        # The models are of Kubernetes 1.22, and this field came later.
        assert manifest['spec'].pop('timeZone') == 'Etc/UTC'
        assert document_violations(manifest) == []
        job = manifest['spec']['jobTemplate']['spec']
        [container] = job['template']['spec']['containers']

        def run_pod() -> tuple[int, bytes]:
            return machine.run('unshare', '--pid', '--fork', '--mount-proc', *container['command'])

        assert [run_pod() for _ in range(job['backoffLimit'] + 1)] == [(1, b''), (0, b'')]
        assert run_pod() == (0, b'') and machine.runs() == REPEATED
