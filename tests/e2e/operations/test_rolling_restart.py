"""These tests cover `gavel restart`, `gavel member can-stop` and `gavel ready` (docs/upgrade.md).

Each test acts as the service manager.
"""
import os
import signal
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.proxy import Fault, FaultPlan, Proxy
from support.run import Run


def gavel(member: Member, *words: str, port: int = 0) -> list[str]:
    return [str(member.gaveld.with_name('gavel')), f'--endpoint=127.0.0.1:{port or member.port}', *words]


def call(member: Member, *words: str) -> tuple[int, str]:
    ran = subprocess.run(gavel(member, *words), capture_output=True, text=True, timeout=60)
    return ran.returncode, ran.stdout + ran.stderr


def restart_lock(member: Member) -> Any:
    return member.ask('GET', '/v1/locks/gavel/restart').json()


class Restart:
    """Runs a `gavel restart` whose command only records that it ran."""

    def __init__(self, member: Member, *options: str, then: str = 'true', port: int = 0) -> None:
        folder = Path(tempfile.mkdtemp(dir=member.volume))
        self.member, self.sign, self.log = member, folder / 'ran', folder / 'log'
        with open(self.log, 'wb') as log:
            command = ['sh', '-c', f'touch {self.sign}; exec {then}']
            words = gavel(member, 'restart', *options, '--', *command, port=port)
            self.process = subprocess.Popen(words, stderr=log)

    def __enter__(self) -> 'Restart':
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        if failure:
            print(self.log.read_text())

    def await_words(self, words: str) -> None:
        await_that(f'it says {words}', lambda: words in self.log.read_text())

    def stop_member(self) -> None:
        await_that('the command runs', self.sign.exists)
        self.member.stop()

    def code(self) -> int:
        return self.process.wait(60)


@pytest.mark.smoke
def test_a_held_lock_delays_restarts_and_a_signal_ends_the_wait(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        token = first.ask('PUT', '/v1/locks/gavel/restart?ttl=10m').json()['token']
        with Restart(first) as cancelled, Restart(second) as patient:
            await_that('both wait', lambda: restart_lock(first)['queue_length'] == 2)
            assert 'n2: its restart is waiting for session s' in call(first, 'doctor')[1]
            cancelled.process.terminate()
            assert cancelled.code() == 128 + signal.SIGTERM and restart_lock(first)['queue_length'] == 1
            assert not patient.sign.exists()

            first.ask('DELETE', f'/v1/locks/gavel/restart?token={token}')
            patient.stop_member()
            assert 'n2: the member is restarting' in call(first, 'doctor')[1]
            second.start()
            assert patient.code() == 0 and not cancelled.sign.exists()
        assert call(first, 'session', 'ls', '-o', 'value') == call(first, 'ls', '-o', 'value') == (0, '')


def test_a_rollback_aborts_the_waiting_restarts(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        with Restart(first) as failed:
            failed.stop_member()
            failed.process.terminate()
            failed.code()
        with Restart(second) as waiting:
            waiting.await_words('the restart lock is held by n1')
            with Restart(first, '--going-back') as back:
                back.stop_member()
                first.start()
                assert back.code() == 0
            assert waiting.code() == 1 and not waiting.sign.exists()
        assert 'n2: the member was not restarted: n1: it was sent back' in call(first, 'doctor')[1]
        assert not restart_lock(first)['held']


def test_a_restart_that_loses_its_session_aborts_the_rolling_restart(run: Run) -> None:
    for remedy in ('rescue', 'removal'):
        with Cluster(run) as cluster:
            cluster.start()
            first, second, _ = cluster.members
            with Restart(first) as killed:
                killed.stop_member()
            with Restart(second) as waiting:
                waiting.await_words('the restart lock is held by n1')
                if remedy == 'removal':
                    assert call(second, 'member', 'rm', 'n1')[0] == 0
                else:
                    with Restart(first, '--rescue') as rescue:
                        rescue.stop_member()
                        first.start()
                        assert rescue.code() == 0
                assert waiting.code() == 1 and not waiting.sign.exists()


def test_a_second_run_does_not_release_the_lock_of_one_whose_command_has_started(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        with Restart(first, '--verify=sleep 2') as begun:
            await_that('the command runs', begun.sign.exists)
            with Restart(second) as waiting, ExitStack() as later:
                waiting.await_words('the restart lock is held by n1')
                again = later.enter_context(Restart(first))
                again.await_words('an earlier restart of this member is still in progress')
                assert restart_lock(second)['holders'][0]['session_name'] == 'restart of n1'
                first.stop()
                first.start()
                assert begun.code() == 0
                await_that('the next one restarts', waiting.sign.exists)


def test_only_the_latest_run_of_a_member_continues_and_it_detects_a_rollback(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        with Restart(first) as begun:
            await_that('the command runs', begun.sign.exists)
            with Restart(first) as earlier:
                earlier.await_words('an earlier restart of this member is still in progress')
                with Restart(first) as later:
                    assert earlier.code() == 125
                    with Restart(second, '--going-back'):
                        assert later.code() == 1 and not later.sign.exists() and not earlier.sign.exists()
            assert restart_lock(second)['holders'][0]['session_name'] == 'restart of n1'


def test_a_successful_run_deletes_the_record_of_one_that_failed_while_it_waited(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.members[0]
        with Restart(first, '--verify=false') as failing:
            await_that('the command runs', failing.sign.exists)
            with Restart(first) as remedy:
                remedy.await_words('an earlier restart of this member is still in progress')
                for each, code in ((failing, 124), (remedy, 0)):
                    each.stop_member()
                    first.start()
                    assert each.code() == code
        assert first.ask('GET', '/v1/config/gavel/restart/n1').status == 404


def test_a_replaced_run_keeps_the_record_of_a_rollback(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.members[0]
        first.ask('PUT', '/v1/locks/gavel/restart?ttl=10m')
        with Restart(first) as replaced:
            replaced.await_words('the restart lock is held by')
            # The rollback writes its record before it replaces the run, which must not see only the record.
            replaced.process.send_signal(signal.SIGSTOP)
            with Restart(first, '--going-back') as back:
                back.await_words('the restart lock is held by')
                replaced.process.send_signal(signal.SIGCONT)
                assert replaced.code() == 125
                assert first.ask('GET', '/v1/config/gavel/restart/n1').json()['ends_turn']


def test_a_waiting_run_gives_up_when_its_own_member_is_rolled_back(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        token = second.ask('PUT', '/v1/locks/gavel/restart?ttl=10m').json()['token']
        with Restart(first) as waiting:
            await_that('it waits', lambda: restart_lock(second)['queue_length'] == 1)
            first.stop()
            second.ask('DELETE', f'/v1/locks/gavel/restart?token={token}')
            with Restart(first, '--going-back') as back:
                back.stop_member()
                first.start()
                assert (back.code(), waiting.code()) == (0, 1) and not waiting.sign.exists()


def test_a_rejected_rollback_aborts_the_waiting_runs(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        second.ask('PUT', '/v1/locks/gavel/restart?ttl=10m')
        with Restart(first) as own, Restart(second) as slow:
            await_that('both wait', lambda: restart_lock(second)['queue_length'] == 2)
            slow.process.send_signal(signal.SIGSTOP)

            assert call(first, 'restart', '--going-back', '--check=false', '--', 'true')[0] == 1
            assert own.code() == 1

            # None of the next three runs may delete the record of the rollback.
            assert call(first, 'restart', '--check=false', '--', 'true')[0] == 1
            with Restart(first) as broken_off:
                broken_off.await_words('the restart lock is held by')
                second.ask('DELETE', '/v1/sessions/' + restart_lock(second)['queue'][-1]['session'])
                assert broken_off.code() == 125
            first.stop()
            with Restart(first, '--rescue') as rescue:
                rescue.stop_member()
                cluster.start()
                assert rescue.code() == 0
            slow.process.send_signal(signal.SIGCONT)
            assert slow.code() == 1 and not own.sign.exists() and not slow.sign.exists()
        first.kill()
        assert 'cannot notify' in call(first, 'restart', '--going-back', '--', 'false')[1]


def test_no_voter_may_stop_or_be_removed_right_after_another_has_died(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        leader = cluster.leader()
        dead, needed = (each for each in cluster.members if each is not leader)
        await_that('it may go', lambda: call(leader, 'member', 'rm', '--dry-run', needed.name)[0] == 0)

        dead.kill()
        cluster.write('meanwhile', through=leader)

        refusal = leader.ask('DELETE', f'/v1/members/{cluster.members.index(needed) + 1}')
        assert refusal.status == 409 and b'no-live-majority' in refusal.body, refusal
        assert call(needed, 'member', 'can-stop')[0] == 1


def test_a_rescue_keeps_the_record_of_a_later_rollback(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.members[0]
        first.stop()
        going_back = ' '.join(gavel(first, 'restart', '--going-back', '--check=false', '--', 'true'))
        with Restart(first, '--rescue', f'--verify=! {going_back}') as rescue:
            rescue.stop_member()
            cluster.start()
            assert rescue.code() == 0
        assert first.ask('GET', '/v1/config/gavel/restart/n1').json()['ends_turn']


def test_a_rescue_leaves_the_restart_lock_to_a_later_run(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        first.stop()
        verify = f'--verify=until [ -e {first.volume}/go ]; do sleep 0.1; done'
        with Restart(first, '--rescue', verify) as rescue:
            rescue.stop_member()
            cluster.start()
            with Restart(first) as later:
                await_that('the command runs', later.sign.exists)
                (first.volume / 'go').touch()
                assert rescue.code() == 0 and restart_lock(second)['held']


def test_a_member_that_returns_during_the_check_of_a_rescue_waits_for_the_restart_lock(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        second.ask('PUT', '/v1/locks/gavel/restart?ttl=10m')
        first.stop()
        checking = first.volume / 'checking'
        check = f'--check=touch {checking}; while [ -e {checking} ]; do sleep 0.1; done'
        with Restart(first, '--rescue', check) as rescue:
            await_that('the check runs', checking.exists)
            cluster.start()
            checking.unlink()
            rescue.await_words('the restart lock is held by')
            assert not rescue.sign.exists()


def test_a_member_that_dies_while_its_rescue_waits_is_restarted_by_a_new_run(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        second.ask('PUT', '/v1/locks/gavel/restart?ttl=10m')
        with Restart(first, '--rescue') as waiting:
            waiting.await_words('the restart lock is held by')
            first.kill()
            waiting.await_words('the member does not respond')
            waiting.process.terminate()
            assert waiting.code() == 128 + signal.SIGTERM
        with Restart(first, '--rescue') as rescue:
            await_that('the command runs', rescue.sign.exists)
            cluster.start()
            assert rescue.code() == 0 and restart_lock(second)['queue_length'] == 0


def test_a_start_during_the_check_is_not_mistaken_for_the_restart(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        lone = cluster.members[0]
        checking = lone.volume / 'checking'
        check = f'--check=touch {checking}; while [ -e {checking} ]; do sleep 0.1; done'
        with Restart(lone, check, then='false') as restart:
            await_that('the check runs', checking.exists)
            lone.stop()
            cluster.start()
            checking.unlink()
            assert restart.code() == 1


def test_an_announcement_whose_response_is_lost_is_withdrawn(run: Run) -> None:
    path = '/v1/locks/gavel/restart/n1'
    faults = FaultPlan()
    faults.inject(Fault.LOSE_RESPONSE, f'PUT {path}'.encode())
    with Cluster(run) as cluster, Proxy(cluster.members[0].port, faults=faults) as proxy:
        cluster.start()
        first = cluster.members[0]
        with Restart(first, port=proxy.port) as restart:
            await_that('it is taken back', lambda: first.ask('GET', path).json().get('last_release'))
            assert not restart.sign.exists()
            faults.inject(Fault.NONE)
            await_that('the command runs', restart.sign.exists)


def test_a_run_whose_output_has_no_reader_releases_the_restart_lock(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.members[0]
        reader, writer = os.pipe()
        os.close(reader)
        with open(writer, 'wb') as unread:
            ran = subprocess.run(gavel(first, 'restart', '--', 'false'), stderr=unread, timeout=60)
        assert ran.returncode == 1 and not restart_lock(first)['held']


def test_a_command_that_times_out_or_is_killed_keeps_the_restart_lock(run: Run) -> None:
    for command in ('sleep 60', "sh -c 'kill $$'"):
        with Cluster(run) as cluster:
            cluster.start()
            first = cluster.members[0]
            with Restart(first, '--ready-within=1s', then=command) as restart:
                assert restart.code() == 124 and restart_lock(first)['held'], command


def test_a_verification_that_cannot_be_run_keeps_the_restart_lock(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.members[0]
        sign = first.volume / 'ran'
        words = gavel(first, 'restart', '--verify=true', '--', '/usr/bin/touch', str(sign))
        with subprocess.Popen(words, env={'PATH': str(first.volume)}) as restart:
            try:
                await_that('the command runs', sign.exists)
                first.stop()
                cluster.start()
                assert restart.wait(60) == 127 and restart_lock(first)['held']
            finally:
                restart.kill()


def test_a_rescue_does_not_mistake_a_wrong_address_for_a_member_that_is_down(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member, sign = cluster.members[0], cluster.folder / 'sign'
        for endpoint in (f'https://127.0.0.1:{member.port}', f'127.0.0.1:{member.peer_port}'):
            ran = subprocess.run([run.programs / 'gavel', f'--endpoint={endpoint}', 'restart', '--rescue',
                                  '--ready-within=1s', '--', 'touch', sign], capture_output=True, timeout=60)
            assert ran.returncode == 125 and not sign.exists(), ran


def test_a_draining_member_blocks_the_other_restarts(run: Run) -> None:
    with Cluster(run, options=['--drain-time=5m']) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        assert first.process
        impatient = f'kill {first.process.pid}; sleep 1; false'
        assert call(first, 'restart', '--ready-within=3s', '--', 'sh', '-c', impatient)[0] == 124
        assert call(second, 'member', 'can-stop') == (1, 'no: n1 is not ready\n')
        with Restart(second) as waiting:
            waiting.await_words('n1 is not ready')
            assert not waiting.sign.exists()


def test_an_abandoned_restart_lock_is_freed(run: Run) -> None:
    for is_removed in (False, True):
        with Cluster(run) as cluster:
            cluster.start()
            first, second, _ = cluster.members
            with Restart(first, f'--ready-within={"1h" if is_removed else "5s"}') as killed:
                killed.stop_member()
            if is_removed:
                assert call(second, 'member', 'rm', 'n1')[0] == 0
            else:
                cluster.start()
                await_that('its time has passed', lambda: 'restart' not in call(second, 'doctor')[1])
            with Restart(second) as following:
                await_that('the command runs', following.sign.exists)


def test_a_member_that_does_not_stay_up_or_fails_verification_aborts_the_rolling_restart(run: Run) -> None:
    for options in (['--ready-within=8s'], ['--verify=false']):
        with Cluster(run) as cluster:
            cluster.start()
            first, second, _ = cluster.members
            with Restart(first, *options) as trying:
                await_that('the command runs', trying.sign.exists)
                with Restart(second) as waiting:
                    waiting.await_words('the restart lock is held by n1')
                    first.stop()
                    cluster.start()
                    while '--verify=false' not in options and trying.process.poll() is None:
                        await_that('it is compared', lambda: first.status()['compared'])
                        first.kill()
                        cluster.start()
                    assert (trying.code(), waiting.code()) == (124, 1) and not waiting.sign.exists()


def test_a_command_that_restarts_nothing_releases_the_restart_lock(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        member = cluster.members[0]
        for words, code in ((['--', 'false'], 1), (['--', str(member.volume / 'none')], 127),
                            (['--check', 'exit 3', '--', 'true'], 1),
                            (['--ready-within=1s', '--', 'true'], 124)):
            assert call(member, 'restart', *words)[0] == code, words
            assert call(member, 'session', 'ls', '-o', 'value') == (0, ''), words
            release = member.ask('GET', '/v1/locks/gavel/restart/n1').json()['last_release']
            assert (release['reason'] == 'released') == (code != 124), words
        assert call(member, 'restart', '--endpoint=127.0.0.1:9', '--', 'true')[0] == 2


def test_a_member_can_stop_only_if_the_others_form_a_healthy_quorum(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.leader()
        second, third = (each for each in cluster.members if each is not first)
        cluster.write('key')
        await_that('it can stop', lambda: call(first, 'member', 'can-stop')[0] == 0)
        assert call(first, 'ready') == (0, 'ready\n')

        third.kill()
        assert call(first, 'member', 'can-stop') == (1, f'no: {third.name} is unreachable\n')
        assert call(third, 'ready', '--live')[0] == 1
        second.kill()
        await_that('it is not ready', lambda: call(first, 'ready')[0] == 1)
        assert call(first, 'ready', '--live') == (0, 'live\n')
