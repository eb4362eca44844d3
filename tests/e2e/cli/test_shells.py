"""gavel handles the keys that a user types in real shells."""
import signal
from pathlib import Path

import pytest

from support.asking import await_that
from support.run import Run
from support.user_environment import Terminal, UserEnvironment, is_alive

SHELLS = [['bash'], ['dash'], ['fish', '--no-config'], ['zsh', '-f']]
WORK = "sh -c 'echo begun; exec sleep 60'"


@pytest.mark.smoke
def test_control_c_stops_a_script_and_frees_the_lock(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.ask('PUT', '/v1/locks/held?ttl=10m').ok and user.ask('PUT', '/v1/config/k', b'begun').ok
        for shell in SHELLS:
            for command in ('gavel lock held -- true', f'gavel lock a -- {WORK}', 'gavel watch k --snapshot',
                            f'gavel lock a -- {WORK} </dev/null', f'gavel lock a -- gavel lock b -- {WORK}',
                            f'gavel watch k --snapshot --exec {WORK}'):
                terminal = Terminal(user, *shell, '-c', f'{command}; echo CONTINUED')
                terminal.expect('waiting for' if 'held' in command else 'begun')
                terminal.type('\x03')
                terminal.process.wait(20)
                assert b'CONTINUED' not in terminal.shown(), (shell, command)
                await_that('the locks are free', lambda: not user.is_held('a') and not user.is_held('b'), 9)


def test_control_c_stops_the_background_processes_of_the_command(run: Run) -> None:
    with UserEnvironment(run) as user:
        terminal = Terminal(user, 'gavel', 'lock', 'a', '--', 'sh', '-c', 'sleep 60 & echo $! >left')
        left = user.pid_in('left')
        terminal.expect('holding the lock')
        terminal.type('\x03')
        assert terminal.process.wait(20) == -signal.SIGINT
        assert not is_alive(left) and not user.is_held('a')


def test_an_interrupt_that_was_not_typed_stops_no_script(run: Run) -> None:
    with UserEnvironment(run) as user:
        for whom in '$$', '0':
            script = f"gavel lock a -- sh -c 'kill -INT {whom}'; echo got $?"
            Terminal(user, 'bash', '-c', script).expect('got 130')


def test_a_stopped_background_process_does_not_keep_the_lock(run: Run) -> None:
    with UserEnvironment(run) as user:
        command = 'sleep 60 & kill -STOP $!; until grep -q "(stopped)" /proc/$!/status; do :; done'
        assert Terminal(user, 'gavel', 'lock', 'a', '--', 'sh', '-c', command).process.wait(20) == 0


def test_control_c_leaves_workers_time_to_tidy_up(run: Run) -> None:
    with UserEnvironment(run) as user:
        worker = 'trap "sleep 0.5; echo tidy; exit" INT; echo begun; while :; do sleep 0.1; done'
        terminal = Terminal(user, 'gavel', 'lock', 'a', '--', 'xargs', '-a', '/dev/null', 'sh', '-c', worker)
        terminal.expect('begun')
        terminal.type('\x03')
        terminal.expect('tidy')


def test_a_stopped_script_stays_stopped_when_its_lock_passes_on(run: Run) -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'script').write_text(f'gavel lock a --ttl 4s -- {WORK}; echo got $?')
        terminal = Terminal(user, 'bash', '--norc', '-i')
        terminal.type('bash script\n')
        terminal.expect('begun')
        terminal.type('\x1a')
        terminal.expect('Stopped')
        assert user.ask('PUT', '/v1/locks/a?ttl=1s&wait=20s').ok and b'got' not in terminal.shown()
        terminal.type('fg\n')
        terminal.expect('got 122')


def test_the_command_of_a_watch_can_read_from_the_terminal(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.ask('PUT', '/v1/config/k1', b'v').ok and user.ask('PUT', '/v1/config/k2', b'v').ok
        terminal = Terminal(user, 'gavel', 'watch', 'k', '--snapshot', '--count=2', '--per-event', '--exec',
                            'sh', '-c', 'read word </dev/tty; echo "got $word"')
        for word in 'one', 'two':
            terminal.type(f'{word}\n')
            terminal.expect(f'got {word}')
        assert terminal.process.wait(20) == 0


def test_a_command_under_both_watch_and_lock_can_read_from_the_terminal(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.ask('PUT', '/v1/config/k', b'v').ok
        (user.folder / 'ask').write_text('echo asks; read word </dev/tty; echo "got $word"')
        watch, lock = 'gavel watch k --snapshot --count=1 --exec', 'gavel lock a --'
        for command in (f'{watch} {lock} sh ask', f'{lock} {watch} sh ask </dev/null',
                        f'{watch} {lock} sh ask 2>&1 | cat', f'echo | {lock} sh ask 2>&1 | cat'):
            terminal = Terminal(user, 'bash', '--norc', '-i')
            terminal.type(f'{command}; echo "ended $?"\n')
            terminal.expect('asks')
            terminal.type('yes\n')
            terminal.expect('got yes')
            terminal.expect('ended 0')


def test_a_lock_that_a_script_starts_in_the_background_leaves_it_the_terminal(run: Run) -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'script').write_text(
            "gavel lock a -- sh -c 'echo $$ >command; read word </dev/tty' >log 2>&1 &\n"
            'read word; echo "got $word"; read word; echo "got $word"')
        terminal = Terminal(user, 'sh', 'script')
        status = Path(f'/proc/{user.pid_in("command")}/status')
        await_that('the command asks in vain', lambda: '(stopped)' in status.read_text(), 9)
        for word in 'one', 'two':
            terminal.type(f'{word}\n')
            terminal.expect(f'got {word}')


def test_the_editor_of_a_script_resumes_after_bg_and_fg(run: Run) -> None:
    edit_with_bg_and_fg(run, 'read word')


def test_an_editor_that_stops_alone_after_bg_stops_the_job(run: Run) -> None:
    """This happens when the editor's read is faster than the SIGCONT for the rest of its group."""
    edit_with_bg_and_fg(run, 'until read word; do :; done', "trap 'trap - CONT; kill -TTIN $$' CONT")


def edit_with_bg_and_fg(run: Run, reading: str, first: str = ':') -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'ask').write_text(f'{first}; echo $$ >editor; echo asks; {reading}; echo "got $word"')
        (user.folder / 'script').write_text('EDITOR="sh ask" gavel edit k; echo "ended $?"')
        terminal = Terminal(user, 'bash', '--norc', '-i', '-b')
        terminal.type('bash script\n')
        terminal.expect('asks')
        status = Path(f'/proc/{user.pid_in("editor")}/status')
        for keys in '\x1a', 'bg\n':
            terminal.type(keys)
            terminal.expect('Stopped')
            # Until the editor has been scheduled, its read could consume the next keys.
            await_that('the editor is stopped', lambda: '(stopped)' in status.read_text(), 9)
        terminal.type('fg\nyes\n')
        terminal.expect('got yes')
        terminal.expect('ended 0')


def test_top_restores_the_screen_while_it_is_stopped(run: Run) -> None:
    with UserEnvironment(run) as user:
        terminal = Terminal(user, 'bash', '--norc', '-i')
        terminal.type('gavel top\n')
        terminal.expect('\x1b[?1049h')
        terminal.type('\x1a')
        terminal.expect('\x1b[?1049l')
        terminal.expect('Stopped')
        terminal.type('fg\n')
        terminal.expect('\x1b[?1049h')

        dumb = Terminal(user, 'env', 'TERM=dumb', 'gavel', 'top')
        assert dumb.process.wait(20) == 0 and b'leader n1' in dumb.shown() and b'\x1b' not in dumb.shown()
