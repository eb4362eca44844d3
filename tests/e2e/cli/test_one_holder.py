"""With default settings, no work of `gavel lock` overlaps the next holder's."""
import contextlib
import http.client
import os
import signal
import subprocess

import pytest

from support.access import ALL_LOCKS, AccessCluster
from support.asking import await_that
from support.cluster import Cluster
from support.ports import free_ports
from support.run import Run
from support.user_environment import UserEnvironment, is_alive

# Each worker ignores SIGTERM and escapes in another way: a process group, a session, an orphan.
SCATTER = """worker() { echo "trap '' TERM HUP; echo \\$\\$ >$1; exec sleep 60"; }
timeout 60 sh -c "$(worker grouped)" &
setsid sh -c "$(worker detached)" &
(setsid sh -c "$(worker orphan)" &)
gavel lock inner --ttl=1h -- timeout 60 sh -c "$(worker nested)" &
wait"""


def hold(user: UserEnvironment, script: str, *options: str) -> 'subprocess.Popen[bytes]':
    return user.start('gavel', 'lock', 'a', *options, '--', 'sh', '-c', script)


def session_of_holder(user: UserEnvironment) -> str:
    return str(user.ask('GET', '/v1/locks/a').json()['holders'][0]['session'])


@pytest.mark.parametrize('fault', ['break', 'kill gavel', 'freeze gavel', 'kill warden'])
def test_every_descendant_has_exited_when_the_lock_passes_on(run: Run, fault: str) -> None:
    with UserEnvironment(run) as user:
        holder = hold(user, SCATTER, '--ttl=4s')
        workers = [user.pid_in(name) for name in ('grouped', 'detached', 'orphan', 'nested')]
        if fault == 'break':
            user.start('gavel', 'locks', 'break', 'a', '--reason=test')
        elif fault == 'kill warden':
            os.kill(int(user.run('pgrep', f'-P{holder.pid}', 'warden')[1]), signal.SIGKILL)
        else:
            holder.send_signal(signal.SIGKILL if fault == 'kill gavel' else signal.SIGSTOP)
        assert user.ask('PUT', '/v1/locks/a?ttl=1s&wait=20s').ok
        assert not [worker for worker in workers if is_alive(worker)]
        holder.send_signal(signal.SIGCONT)
        assert holder.wait(20) == {'kill gavel': -signal.SIGKILL, 'kill warden': 137}.get(fault, 122)


def test_the_lock_is_held_for_a_background_process_in_another_group(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = hold(user, 'timeout 60 sh -c "echo \\$\\$ >left; exec sleep 60" & exit 7')
        left = user.pid_in('left')
        assert holder.stdout and b'holding the lock' in holder.stdout.readline() and user.is_held('a')
        os.kill(left, signal.SIGTERM)
        assert holder.wait(20) == 7 and not user.is_held('a')


def test_terminating_gavel_terminates_a_process_in_another_group(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = hold(user, 'timeout 60 sh -c "echo \\$\\$ >worker; exec sleep 60"; true')
        worker = user.pid_in('worker')
        holder.terminate()
        assert holder.wait(20) == 143 and not is_alive(worker)


@pytest.mark.parametrize('ending', [signal.SIGTERM, signal.SIGINT])
def test_terminating_gavel_stops_and_awaits_a_detached_process(run: Run, ending: int) -> None:
    with UserEnvironment(run) as user:
        # The trap starts no process, because gavel may still be signalling all that it finds.
        work = 'trap ": >told" TERM; echo $$ >worker; while :; do sleep 1; done'
        (user.folder / 'work').write_text(work)
        holder = hold(user, 'setsid --fork sh work 2>/dev/null; exec sleep 60')
        worker = user.pid_in('worker')
        holder.send_signal(ending)
        await_that('the worker is told', (user.folder / 'told').exists)
        assert holder.stdout and b'holding the lock' in holder.stdout.readline() and user.is_held('a')
        os.kill(worker, signal.SIGKILL)
        assert holder.wait(20) == 128 + ending and not user.is_held('a')


def test_a_command_that_fails_leaves_no_detached_process(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = hold(user, "setsid --fork sh -c 'echo $$ >worker; exec sleep 60'; "
                            'until [ -e fail ]; do sleep 0.05; done; exit 1')
        worker = user.pid_in('worker')
        (user.folder / 'fail').touch()
        assert holder.wait(20) == 1 and not is_alive(worker)


@pytest.mark.parametrize('ending', ['locks break a', 'locks release a --session={}', 'session end {}'])
def test_an_ending_waits_until_the_holder_has_stopped_and_tells_it_why(run: Run, ending: str) -> None:
    with UserEnvironment(run) as user:
        holder = hold(user, 'trap "touch told" TERM; echo $$ >job; until [ -e tidy ]; do sleep 0.1; done',
                      '--ttl=1h')
        job = user.pid_in('job')
        words = ending.format(session_of_holder(user)).split()
        operator = user.start('gavel', *words, '--author=ann', '--reason=it hangs')
        await_that('the job is told', (user.folder / 'told').exists, 20)
        assert user.is_held('a') and operator.poll() is None
        (user.folder / 'tidy').touch()
        assert operator.wait(20) == 0 and not user.is_held('a') and not is_alive(job)
        said = holder.communicate(timeout=20)[0]
        assert holder.returncode == 122 and b'ann' in said and b'it hangs' in said, said


@pytest.mark.parametrize('change', ['identity rm app', 'identity set app --no-policies',
                                    'policy set app --locks other=acquire'])
def test_a_revocation_returns_when_the_holder_has_stopped(run: Run, change: str) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        (cluster.folder / 'token').write_text(cluster.enrol('app', ALL_LOCKS).token)
        words = ['gavel', '--token-file=token', 'lock', 'a', '--ttl=4s', '--',
                 'sh', '-c', 'echo $$; exec sleep 60']
        with subprocess.Popen(words, env=cluster.environment(), cwd=cluster.folder,
                              stdout=subprocess.PIPE) as holder:
            assert holder.stdout
            job = int(holder.stdout.readline())
            cluster.gavel(f'sudo {change} --reason=left')
            assert not is_alive(job) and not cluster.root.call('GET', 'locks/a')['held']
            assert holder.wait(20) == 122


@pytest.mark.parametrize('ending', [
    'env -u GAVEL_SESSION gavel session end $GAVEL_SESSION --immediately',
    'env -u GAVEL_SESSION gavel locks release a --token=$GAVEL_LOCK_TOKEN --immediately',
    'curl -sXDELETE $GAVEL_ENDPOINTS/v1/sessions/$GAVEL_SESSION'])
def test_a_loss_that_shows_only_at_the_release_is_a_failure(run: Run, ending: str) -> None:
    with UserEnvironment(run) as user:
        assert hold(user, ending, '--ttl=1h').wait(20) == 122


def test_a_command_may_end_its_own_session_but_ending_another_excuses_nothing(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert hold(user, 'gavel session end $GAVEL_SESSION').wait(20) == 0
        other = 'other=$(gavel -o value session new); GAVEL_SESSION=$other gavel session end $other'
        assert hold(user, f'{other}; gavel locks break a --reason=test --immediately').wait(20) == 122


def test_a_nested_lock_fails_instead_of_waiting_for_itself(run: Run) -> None:
    with UserEnvironment(run) as user:
        for inner in 'gavel lock a', 'gavel lock a --no-wait', 'gavel lock b -- gavel lock a':
            code, said = user.run('gavel', 'lock', 'a', '--', *inner.split(), '--', 'touch', 'ran')
            assert code == 125 and b'deadlock' in said and not (user.folder / 'ran').exists(), said
        assert hold(user, 'gavel lock a --shared -- true', '--shared').wait(20) == 0


def test_a_killed_waiter_leaves_the_queue_long_before_its_ttl(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.ask('PUT', '/v1/locks/a?ttl=1h').ok
        waiter = hold(user, 'true', '--ttl=1h')
        await_that('it queues', lambda: user.ask('GET', '/v1/locks/a').json()['queue_length'] == 1)
        waiter.kill()
        await_that('it has left', lambda: user.ask('GET', '/v1/locks/a').json()['queue_length'] == 0, 20)


def start_at(run: Run, port: int, *words: str) -> 'subprocess.Popen[bytes]':
    return subprocess.Popen(['gavel', f'--endpoint=127.0.0.1:{port}', *words], stdin=subprocess.PIPE,
                            stdout=subprocess.PIPE, env={'PATH': f'{run.programs}:{os.environ["PATH"]}'})


@pytest.mark.parametrize('fault', ['freeze', 'restart'])
def test_a_waiter_keeps_its_place_when_its_member_fails(run: Run, fault: str) -> None:
    with Cluster(run) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        leader = cluster.leader()
        lost = next(each for each in cluster.members if each is not leader)
        assert leader.ask('PUT', '/v1/locks/a?ttl=1h').ok

        def queue() -> list[str]:
            return [each['session'] for each in leader.ask('GET', '/v1/locks/a').json()['queue']]

        waiter = stack.enter_context(start_at(run, lost.port, 'lock', 'a', '--ttl=1h', '--', 'true'))
        stack.callback(waiter.kill)
        await_that('it queues', queue)
        # This wait outlasts the 2 s of `gavel lock`, and has no session whose expiry would end it.
        plain = stack.enter_context(contextlib.closing(http.client.HTTPConnection('127.0.0.1', lost.port)))
        plain.request('PUT', '/v1/locks/a?ttl=1h&wait=5m&leave_after=4s')
        await_that('both queue', lambda: len(queue()) == 2)
        first, second = queue()
        waiter.send_signal(signal.SIGSTOP)  # It is slow to notice the fault.
        if fault == 'freeze':
            lost.send(signal.SIGSTOP)
        else:
            lost.kill()
            lost.start()
        await_that('the plain waiter has left', lambda: second not in queue(), 20)
        assert queue() == [first]


def test_a_command_follows_its_parent_when_the_only_given_member_has_died(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        given = cluster.members[0]
        await_that('all are advertised', lambda: given.ask(
            'GET', '/livez', headers={'Known-Endpoints': '0'}
        ).headers.get('Gavel-Endpoints', '').count('://') == 3)
        script = 'echo started; read line; gavel put --guard k v'
        with start_at(run, given.port, 'lock', 'a', '--', 'sh', '-c', script) as holder:
            assert holder.stdout and holder.stdout.readline()
            given.kill()
            holder.communicate(b'\n', timeout=40)
            assert holder.returncode == 0


def test_a_timeout_waits_through_an_outage_and_never_calls_it_a_held_lock(run: Run) -> None:
    with UserEnvironment(run) as user:
        user.member.kill()
        assert user.run('gavel', '--exit-codes=distinct', 'lock', 'a', '--timeout=1s', '--', 'true')[0] == 119
        waiter = hold(user, 'exit 7', '--timeout=60s')
        assert waiter.stdout and b'waiting for the cluster' in waiter.stdout.readline()
        user.member.start()
        assert waiter.wait(40) == 7


def test_a_command_writes_to_the_cluster_of_its_lock_and_to_no_other(run: Run) -> None:
    with UserEnvironment(run) as user, Cluster(run, 1) as other:
        other.start()
        lock = ['gavel', f'--endpoint=127.0.0.1:{other.members[0].port}', 'lock', 'a', '--']
        assert user.run(*lock, 'gavel', 'put', 'k', 'v')[0] == 0
        assert other.members[0].ask('GET', '/v1/config/k').ok
        code, said = user.run(*lock, 'gavel', f'--endpoint=127.0.0.1:{user.port}', 'put', 'k', 'v')
        assert code == 125 and b'wrong-cluster' in said, said
        assert user.ask('GET', '/v1/config/k').status == 404


def test_login_ties_a_named_cluster_to_its_fingerprint(run: Run) -> None:
    with AccessCluster(run, 1) as cluster, Cluster(run, 1) as other:
        other.start()
        cluster.deny_by_default()
        token = cluster.enrol('app', ALL_LOCKS).token
        cluster.gavel(f'--endpoint 127.0.0.1:{cluster.members[0].port} login prod', typed=token)
        cluster.gavel('--cluster prod locks ls')
        moved = f'--cluster prod --endpoint 127.0.0.1:{other.members[0].port}'
        assert 'wrong-cluster' in cluster.gavel(f'{moved} put k v', 125)
        assert other.members[0].ask('GET', '/v1/config/k').status == 404


@pytest.mark.parametrize('name', ['ENDPOINTS', 'CLUSTER', 'CLUSTER_FINGERPRINT', 'TOKEN_FILE', 'CA'])
def test_an_empty_variable_is_an_error_that_names_it(run: Run, name: str) -> None:
    for value in '', ' ':
        variables = {'GAVEL_ENDPOINTS': f'127.0.0.1:{free_ports(1)[0]}', f'GAVEL_{name}': value}
        ran = subprocess.run([run.programs / 'gavel', f'--endpoint=127.0.0.1:{free_ports(1)[0]}', 'get', 'k'],
                             env=variables, capture_output=True, text=True)
        assert ran.returncode == 2 and f'GAVEL_{name} ' in ran.stderr
