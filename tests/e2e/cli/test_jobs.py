"""Tests what `gavel lock --once` and `--every` print and record, also when something fails."""
import json
import signal
import subprocess
from typing import Any

import pytest

from e2e.upgrades.usage import start_at_level
from support.asking import await_that
from support.cluster import Cluster
from support.levels import PREVIOUS
from support.proxy import Fault, FaultPlan, Proxy
from support.run import Run
from support.user_environment import UserEnvironment, is_alive

ONCE = 'gavel', 'lock', 'job', '--once=a'
UNTIL_TOLD = 'echo $$ >command; until [ -s code ]; do sleep 0.02; done; exit "$(cat code)"'


def results(user: UserEnvironment) -> list[tuple[str, int | None]]:
    runs = user.ask('GET', '/v1/runs/job').json().get('runs', [])
    return [(each['state'], each.get('exit_code')) for each in reversed(runs)]


def outcome(process: 'subprocess.Popen[bytes]') -> tuple[int, bytes]:
    printed = process.communicate(timeout=60)[0]
    return process.returncode, printed


def await_waiters(user: UserEnvironment, count: int) -> None:
    await_that('they wait', lambda: user.ask('GET', '/v1/locks/job').json()['queue_length'] == count)


def printed_json(user: UserEnvironment, *words: str) -> Any:
    return json.loads(user.run('gavel', '-o', 'json', *words)[1])


@pytest.mark.smoke
def test_one_waiter_repeats_a_failed_run_and_the_other_prints_nothing(run: Run) -> None:
    with UserEnvironment(run) as user:
        first = user.start(*ONCE, '--attempts=3', '--', 'sh', '-c', UNTIL_TOLD)
        user.pid_in('command')
        assert user.run(*ONCE, '--', 'echo', 'ran') == (0, b'')
        script = 'echo $GAVEL_RUN_LABEL $GAVEL_RUN_ATTEMPT'
        waiters = [user.start(*ONCE, '--attempts=3', '--', 'sh', '-c', script) for _ in range(2)]
        await_waiters(user, 2)
        (user.folder / 'code').write_text('3')
        assert outcome(first) == (3, b'')
        assert sorted(map(outcome, waiters)) == [(0, b''), (0, b'a 2\n')]
        assert results(user) == [('failed', 3), ('succeeded', 0)]
        assert not user.ask('GET', '/v1/sessions').json()['sessions']


def test_options_that_do_not_fit_are_usage_errors(run: Run) -> None:
    with UserEnvironment(run) as user:
        for options in (['--once', ''], ['--once', 'a\nb'], ['--once', 'a' * 129], ['--once', '\udcff'],
                        ['--once=a', '--shared'], ['--every=1h', '--limit=2'], ['--attempts=2'],
                        ['--once=a', '--attempts=0'], ['--once=a', '--attempts=17'], ['--every=1500ms'],
                        ['--once=a', '--offset=1h'], ['--every=1h', '--offset=1h'], ['--hold-at-most=0s'],
                        ['--once='], ['--once'], ['--once', '--no-wait']):
            code, printed = user.run('gavel', 'lock', 'job', *options, '--', 'touch', 'ran')
            assert code == 2 and b'--' in printed and not (user.folder / 'ran').exists(), options


def test_a_command_that_was_never_started_uses_no_attempt(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.run(*ONCE, '--', './missing')[0] == 127 and not results(user)
        plan = FaultPlan()
        plan.inject(Fault.HANG, b'PUT /v1/locks/')
        with Proxy(user.port, faults=plan) as proxy:
            host = user.start(*ONCE, f'--endpoint=127.0.0.1:{proxy.port}', '--no-discover', '--', 'true')
            await_that('it is granted', lambda: results(user) == [('running', None)])
            host.terminate()
            assert outcome(host) == (128 + signal.SIGTERM, b'') and not results(user)
        assert user.run(*ONCE, '--', 'echo', 'ran') == (0, b'ran\n')


def test_lost_responses_to_the_grant_and_the_release_lose_nothing(run: Run) -> None:
    plan = FaultPlan()
    with UserEnvironment(run) as user, Proxy(user.port, faults=plan) as proxy:
        sent = plan.script(Fault.NONE, Fault.LOSE_RESPONSE, Fault.NONE, Fault.LOSE_RESPONSE)
        assert user.run(*ONCE, f'--endpoint=127.0.0.1:{proxy.port}', '--no-discover', '--',
                        'sh', '-c', 'echo ran; exit 3') == (3, b'ran\n')
        assert [each.split()[0] for each in sent[:5]] == [b'POST', b'PUT', b'PUT', b'DELETE', b'DELETE']
        assert results(user) == [('failed', 3)]


def test_a_run_waits_silently_for_a_cluster_that_is_down_at_its_start_and_at_its_end(run: Run) -> None:
    with UserEnvironment(run) as user:
        def restart_when_a_plain_lock_has_given_up() -> None:
            assert user.run('gavel', 'lock', 'other', '--timeout=1s', '--', 'true')[0] == 125
            assert host.poll() is None
            user.member.start()

        user.member.kill()
        host = user.start(*ONCE, '--ttl=1m', '--', 'sh', '-c', UNTIL_TOLD)
        restart_when_a_plain_lock_has_given_up()
        command = user.pid_in('command')
        user.member.kill()
        (user.folder / 'code').write_text('3')
        await_that('the command has exited', lambda: not is_alive(command))
        restart_when_a_plain_lock_has_given_up()
        assert outcome(host) == (3, b'') and results(user) == [('failed', 3)]


def test_a_killed_command_has_failed_and_one_that_lost_its_lock_was_interrupted(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.run(*ONCE, '--', 'sh', '-c', 'kill -KILL $$') == (137, b'')
        script = f'trap "exit 0" TERM; {UNTIL_TOLD}'
        host = user.start(*ONCE, '--attempts=2', '--ttl=6s', '--', 'sh', '-c', script)
        user.pid_in('command')
        assert user.run('gavel', 'locks', 'break', 'job', '--reason=test')[0] == 0
        assert outcome(host)[0] == 122
        assert results(user) == [('failed', 137), ('interrupted', None)]


def test_the_time_limit_terminates_and_then_kills_all_processes(run: Run) -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'stubborn').write_text(
            'trap "echo TERM >>signals" TERM; echo $$ >command; while :; do sleep 0.02; done 2>/dev/null')
        script = 'trap "exit 0" TERM; setsid sh stubborn & wait'
        host = user.start(*ONCE, '--hold-at-most=1500ms', '--', 'sh', '-c', script)
        detached = user.pid_in('command')
        code, printed = outcome(host)
        assert code == 114 and printed.count(b'time limit') == 2 and b'lock lost' not in printed
        assert not is_alive(detached) and (user.folder / 'signals').read_text() == 'TERM\n'
        assert results(user) == [('failed', 114)]
        assert user.run('gavel', 'lock', 'job', '--hold-at-most=1h', '--', 'true') == (0, b'')


def test_a_cluster_below_level_9_never_starts_the_command(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        start_at_level(cluster, PREVIOUS)
        [member] = cluster.members
        gavel = [str(run.programs / 'gavel'), f'--endpoint=127.0.0.1:{member.port}']
        ran = subprocess.run([*gavel, *ONCE[1:], '--', 'echo', 'ran'], capture_output=True)
        assert (ran.returncode, ran.stdout) == (125, b'') and b'needs-level' in ran.stderr
        assert not member.ask('GET', '/v1/sessions').json()['sessions']
        assert subprocess.run([*gavel, 'locks', 'show', 'job'], capture_output=True).returncode == 0


def test_runs_are_listed_until_the_job_is_forgotten(run: Run) -> None:
    with UserEnvironment(run) as user:
        for label in 'abc':
            assert user.run('gavel', 'lock', 'jobs', f'--once={label}', '--every=24h', 'true') == (0, b'')
        job = printed_json(user, 'locks', 'show', 'jobs', '--runs=2')['job']
        assert [each['label'] for each in job['runs']] == ['c', 'b'] and job['run_count'] == 3
        assert user.run('gavel', '-o', 'value', 'locks', 'jobs') == (0, b'jobs\n')
        assert user.run('gavel', 'locks', 'forget', 'jobs')[0] == 0
        assert 'job' not in printed_json(user, 'locks', 'show', 'jobs')
        assert printed_json(user, 'locks', 'jobs') == []
