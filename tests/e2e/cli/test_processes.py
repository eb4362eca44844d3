"""No process of a command keeps running once its lock may belong to another client."""
import os
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from support.asking import await_that
from support.ports import free_ports
from support.run import Run
from support.user_environment import UserEnvironment, is_alive


@pytest.mark.smoke
def test_the_lock_is_held_until_the_background_processes_of_the_command_exit(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = user.start('gavel', 'lock', 'a', '--', 'sh', '-c', 'sleep 30 & echo $! >left; exit 7')
        left = user.pid_in('left')
        assert holder.stdout and b'holding the lock' in holder.stdout.readline() and user.is_held('a')
        os.kill(left, signal.SIGTERM)
        assert holder.wait(20) == 7 and not user.is_held('a')

        holder = user.start('gavel', 'lock', 'a', '--', 'sh', '-c', 'setsid sleep 60 & echo $! >service')
        assert holder.wait(20) == 0 and is_alive(user.pid_in('service'))


# This runs a command as PID 1 of a container would: it adopts orphans, and may or may not reap them.
ADOPTER = """import ctypes, os, sys
ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)  # PR_SET_CHILD_SUBREAPER
command = os.spawnvp(os.P_NOWAIT, sys.argv[2], sys.argv[2:])
while (ended := os.waitpid(-1 if sys.argv[1] == 'buries' else command, 0))[0] != command:
    pass
sys.exit(os.waitstatus_to_exitcode(ended[1]))"""


def test_the_lock_is_held_for_a_process_group_that_keeps_forking_and_exiting(run: Run) -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'hop').write_text('if [ $1 = 0 ]; then touch landed; else sh hop $(($1 - 1)) & fi')
        for way in '', 'buries', 'leaves':
            first = [sys.executable, '-c', ADOPTER, way] if way else []
            for _ in range(8):
                assert user.start(*first, 'gavel', 'lock', 'a', '--', 'sh', 'hop', '200').wait(60) == 0
                (user.folder / 'landed').unlink()


def test_a_break_stops_a_command_with_a_long_ttl_and_its_own_release_does_not(run: Run) -> None:
    with UserEnvironment(run) as user:
        def hold(lock: str, first: str) -> 'subprocess.Popen[bytes]':
            return user.start('gavel', 'lock', lock, '--ttl=1h', '--', 'sh', '-c',
                              f'{first}; echo $$ >{lock}; until [ -e end ]; do sleep 0.1; done')

        releaser = hold('a', 'gavel locks release a --session=$GAVEL_SESSION')
        user.pid_in('a')
        take_another = """curl -sXPUT -d '{"session":"'$GAVEL_SESSION'"}' $GAVEL_ENDPOINTS/v1/locks/d"""
        broken = [hold('b', 'gavel locks break b --reason=hangs --author=ann --immediately'),
                  hold('c', f'{take_another}; gavel locks break c --reason=hangs --author=ann --immediately')]
        for holder in broken:
            said = holder.communicate(timeout=30)[0]
            assert b'ann' in said and b'hangs' in said and holder.returncode == 122, said
        (user.folder / 'end').touch()
        assert releaser.wait(20) == 0


def test_a_break_is_detected_after_many_events_of_other_locks(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = user.start('gavel', 'lock', 'a', '--ttl=1h', '--', 'sh', '-c', 'echo $$ >a; exec sleep 60')
        command = user.pid_in('a')
        os.kill(holder.pid, signal.SIGSTOP)
        for number in range(1100):
            assert user.ask('PUT', f'/v1/locks/a{number}?ttl=1h').ok
        assert user.run('gavel', 'locks', 'break', 'a', '--reason=test', '--immediately')[0] == 0
        os.kill(command, signal.SIGKILL)
        os.kill(holder.pid, signal.SIGCONT)
        assert holder.wait(20) == 122


def test_a_lock_that_was_broken_between_two_keep_alives_is_reported_as_lost(run: Run) -> None:
    with UserEnvironment(run) as user:
        lock = ['gavel', 'lock', 'a', '--', 'sh', '-c']
        code, said = user.run(*lock, 'gavel locks break a --reason=test --immediately')
        assert code == 122 and b'lock lost' in said, said
        assert user.run(*lock, 'gavel locks release a --session=$GAVEL_SESSION; gavel lock a -- true')[0] == 0
        dead_first = f'GAVEL_ENDPOINTS=127.0.0.1:{free_ports(1)[0]},127.0.0.1:{user.port}'
        code, said = user.run(dead_first, *lock,
                              'gavel locks break a --reason=test --immediately; gavel lock a -- true')
        assert code == 122, said
        take_another = """curl -sXPUT -d '{"session":"'$GAVEL_SESSION'"}' $GAVEL_ENDPOINTS/v1/locks/b"""
        code, said = user.run(*lock, f'{take_another}; gavel locks break a --reason=test --immediately')
        assert code == 122 and b'lock lost' in said, said


def test_a_break_is_detected_although_the_release_gets_no_response(run: Run) -> None:
    with UserEnvironment(run) as user, socket.create_server(('127.0.0.1', 0)) as silent:
        address = f'127.0.0.1:{silent.getsockname()[1]}'
        code, said = user.run('gavel', f'--endpoint={address}', f'--endpoint={address}',
                              f'--endpoint=127.0.0.1:{user.port}', 'lock', 'a', '--ttl=1h', '--',
                              'env', f'GAVEL_ENDPOINTS=127.0.0.1:{user.port}',
                              'gavel', 'locks', 'break', 'a', '--reason=test', '--immediately')
        assert code == 122, said


def test_the_whole_process_group_exits_in_time_although_gavel_is_killed_or_frozen(run: Run) -> None:
    with UserEnvironment(run) as user:
        for number in signal.SIGKILL, signal.SIGSTOP:
            holder = user.start('setsid', 'gavel', 'lock', 'a', '--ttl=6s', '--',
                                'sh', '-c', 'trap "" TERM HUP; sleep 60 & echo $! >deaf; wait')
            deaf = user.pid_in('deaf')
            await_that('the warden stands', lambda: user.run('pgrep', f'-P{holder.pid}', 'warden')[0] == 0, 9)
            os.killpg(holder.pid, number)  # timeout(1) and shells also signal the whole group.
            assert user.ask('PUT', '/v1/locks/a?ttl=1s&wait=20s').ok
            assert not is_alive(deaf)
        holder.send_signal(signal.SIGCONT)
        assert holder.wait(20) == 122


def test_an_interrupt_that_a_program_sends_becomes_an_exit_code(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = user.start('gavel', 'lock', 'a', '--', 'sh', '-c', 'echo $$ >command; exec sleep 60')
        user.pid_in('command')
        holder.send_signal(signal.SIGINT)
        assert holder.wait(20) == 130


def test_a_hangup_or_term_that_was_ignored_at_the_start_stays_ignored(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = user.start('gavel', 'lock', 'a', '--', 'sh', '-c', 'echo $$ >command; exec sleep 60')
        user.pid_in('command')
        assert user.ask('PUT', '/v1/config/k', b'first').ok
        deaf = 'env', '--ignore-signal=HUP,TERM,INT', 'gavel'
        waiter = user.start(*deaf, 'lock', 'a', '--', 'sh', '-c', 'exit 7')
        watcher = user.start(*deaf, '-o', 'jsonl', 'watch', '--snapshot', 'k')
        await_that('it waits', lambda: bool(user.ask('GET', '/v1/locks/a').json().get('queue')))
        assert watcher.stdout and any(b'first' in line for line in watcher.stdout)

        for process in waiter, watcher:
            process.send_signal(signal.SIGHUP)
            process.send_signal(signal.SIGTERM)

        assert user.ask('PUT', '/v1/config/k', b'second').ok
        assert any(b'second' in line for line in watcher.stdout)
        holder.terminate()
        assert waiter.wait(20) == 7
        watcher.send_signal(signal.SIGINT)
        assert watcher.wait(20) == 130


def test_an_ignored_term_preserves_the_exit_code_of_a_command_that_has_exited(run: Run) -> None:
    with UserEnvironment(run) as user:
        holder = user.start('env', '--ignore-signal=TERM', 'gavel', 'lock', 'a', '--', 'sh', '-c',
                            '(trap "exit" USR1; while :; do sleep 0.1; done) & exit 7')
        assert holder.stdout and b'holding the lock' in holder.stdout.readline()
        holder.send_signal(signal.SIGTERM)
        status = Path(f'/proc/{holder.pid}/status')
        await_that('gavel has taken it', lambda: 'ShdPnd:\t0000000000000000' in status.read_text())
        holder.send_signal(signal.SIGUSR1)
        assert holder.wait(20) == 7


def test_files_that_windows_saves_are_read_unless_they_are_utf_16(run: Run) -> None:
    with UserEnvironment(run) as user:
        for number, encoding in enumerate(('utf-8', 'utf-8-sig')):
            (user.folder / 'schema.json').write_text('{"enum":\r\n["grün"]}\r\n', encoding)
            (user.folder / 'put.json').write_text(
                f'{{"then":[{{"put":{{"key":"text{number}","value":"grün"}}}}]}}\r\n', encoding)

            assert user.run('gavel', 'schema', 'set', f'{number}/', 'schema.json')[0] == 0
            assert user.run('gavel', 'txn', 'put.json')[0] == 0

            assert user.run('gavel', '-o', 'value', 'get', f'text{number}')[1].strip() == 'grün'.encode()
            for value, fits in ('"grün"', True), ('"rot"', False):
                code = user.run('gavel', 'put', f'{number}/a', value, '--content-type=application/json')[0]
                assert (code == 0) == fits

        (user.folder / 'wide.json').write_text('{}', 'utf-16')
        for command in ('schema', 'set', 'wide/'), ('txn',):
            code, output = user.run('gavel', *command, 'wide.json')[:2]
            assert code != 0 and b'wide.json is not UTF-8 text' in output


def test_a_put_without_a_value_fails(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.run('gavel', 'put', 'k')[0] == 125
        assert b'empty' not in user.run('gavel', 'put', 'k', '')[1]


def test_the_playground_ignores_the_options_of_a_real_member(run: Run) -> None:
    with UserEnvironment(run) as user:
        playground = user.start(f'GAVELD_JOIN=http://127.0.0.1:{free_ports(1)[0]}', 'gavel', 'playground',
                                stderr=subprocess.DEVNULL)
        assert playground.stdout and b'ENDPOINT' in playground.stdout.readline()
        playground.terminate()
        playground.wait(30)


def test_the_playground_leaves_no_files_when_its_output_cannot_be_written(run: Run) -> None:
    with UserEnvironment(run) as user:
        unread, written = os.pipe()
        os.close(unread)
        playground = user.start(f'TMPDIR={user.folder}', 'gavel', 'playground', '-n', '1', stdout=written)
        os.close(written)
        assert playground.wait(60) != 0
        code, said = user.run(f'TMPDIR={user.folder}', 'sh', '-c', 'exec gavel playground -n 1 >/dev/full')
        assert code == 125 and b'cannot write to standard output' in said, said
        assert not list(user.folder.glob('gavel-playground-*'))


@pytest.mark.unsanitized('a sanitizer reserves terabytes of address space')
def test_a_lock_is_released_when_no_thread_can_be_started(run: Run) -> None:
    with UserEnvironment(run) as user:
        # Each thread's stack takes 1 GB of address space, so the first or the second one fails.
        for kilobytes in 800_000, 1_700_000:
            code, said = user.run('sh', '-c', f'ulimit -s 1000000; ulimit -v {kilobytes}; '
                                  'exec gavel lock a --ttl=1h -- touch ran')
            assert code == 125 and b'cannot start a thread' in said, said
            assert not (user.folder / 'ran').exists() and not user.is_held('a')
            assert user.ask('GET', '/v1/sessions').json()['sessions'] == []


def test_the_user_is_warned_when_no_member_reports_whether_the_lock_was_broken(run: Run) -> None:
    with UserEnvironment(run) as user:
        # A member's other threads keep responding until the one that got the signal has run.
        freeze = (f'kill -STOP {user.member.process.pid}; '
                  f'while grep -h ^State: /proc/{user.member.process.pid}/task/*/status | grep -qv stopped; '
                  'do :; done')
        code, said = user.run('gavel', 'lock', 'a', '--ttl=1h', '--', 'sh', '-c', f'{freeze}; exit 7')
        assert code == 7 and b'cannot determine whether a was broken' in said, said


def test_a_terminated_edit_writes_nothing_although_its_editor_saves(run: Run) -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'save').write_text(
            """trap 'echo half >"$1"; exit 0' TERM HUP; echo $$ >editor; while :; do sleep 0.1; done""")
        for number in signal.SIGTERM, signal.SIGHUP:
            edit = user.start('EDITOR=exec sh save', f'TMPDIR={user.folder}', 'gavel', 'edit', 'k')
            user.pid_in('editor')
            edit.send_signal(number)
            assert b'edits are saved in' in edit.communicate(timeout=20)[0] and edit.returncode != 0
            assert user.ask('GET', '/v1/config/k').status == 404
