"""gavel keeps working when the reader of its output has stalled or exited."""
import os
import select
import signal
import subprocess
import time
from contextlib import suppress

from support.asking import await_that
from support.run import Run
from support.user_environment import UserEnvironment


def nearly_full_terminal(user: UserEnvironment) -> int:
    """Returns a terminal without a reader that polls as writable, but accepts less than a few hundred bytes.
    """
    def fill(lines: int) -> tuple[int, int]:
        master, slave = os.openpty()
        user.callback(os.close, master)
        user.callback(os.close, slave)
        os.set_blocking(slave, False)
        count = 0
        while count < lines and select.select([], [slave], [], 0.2)[1]:
            with suppress(BlockingIOError):
                os.write(slave, b'x' * 39 + b'\n')
                count += 1
        os.set_blocking(slave, True)
        return slave, count

    return fill(fill(1 << 20)[1] - 1)[0]


def waiters(user: UserEnvironment, lock: str) -> int:
    return int(user.ask('GET', f'/v1/locks/{lock}').json()['queue_length'])


def test_an_unread_last_message_delays_neither_the_release_nor_the_exit(run: Run) -> None:
    with UserEnvironment(run) as user:
        reader, full = os.pipe2(os.O_NONBLOCK)
        user.callback(os.close, reader)
        user.callback(os.close, full)
        with suppress(BlockingIOError):
            while os.write(full, bytes(4096)):
                pass
        os.set_blocking(full, True)
        holder = user.start('gavel', 'lock', 'a', '--', './missing', stderr=full)
        await_that('it is released', lambda: user.ask('GET', '/v1/locks/a').json().get('last_release'), 9)
        assert holder.wait(20) == 127


def test_a_terminal_that_accepts_half_a_message_blocks_no_waiter(run: Run) -> None:
    with UserEnvironment(run) as user:
        lock = 'a' * 400
        assert user.ask('PUT', f'/v1/locks/{lock}?ttl=1h').ok
        waiter = user.start('gavel', 'lock', lock, '--', 'true', stderr=nearly_full_terminal(user))
        await_that('it queues', lambda: waiters(user, lock) == 1, 9)
        waiter.terminate()
        assert waiter.wait(20) == 128 + signal.SIGTERM and waiters(user, lock) == 0


def test_an_unread_terminal_delays_no_signal(run: Run) -> None:
    with UserEnvironment(run) as user:
        assert user.ask('PUT', '/v1/config/k', b'x' * 50_000).ok
        for words in ['watch', 'k', '--snapshot', '-o', 'value'], ['top', '--interval=100ms']:
            terminal = nearly_full_terminal(user)
            writer = user.start('gavel', *words, stdout=terminal, stderr=terminal)
            await_that('the terminal is full', lambda: not select.select([], [terminal], [], 0)[1], 9)
            writer.terminate()
            assert writer.wait(20) == 128 + signal.SIGTERM, words


def test_a_lock_continues_when_the_reader_of_its_messages_has_exited(run: Run) -> None:
    with UserEnvironment(run) as user:
        reader, unread = os.pipe()
        os.close(reader)
        user.callback(os.close, unread)

        def lock(*words: str) -> subprocess.Popen[bytes]:
            return user.start('gavel', 'lock', 'a', *words, stderr=unread)

        assert lock('--', './missing').wait(20) == 127
        assert user.ask('PUT', '/v1/locks/a?ttl=1h').ok
        assert lock('--no-wait', '--', 'true').wait(20) == 123
        waiter = lock('--', 'sh', '-c', 'exit 7')
        await_that('it queues', lambda: waiters(user, 'a') == 1, 9)
        assert user.run('gavel', 'locks', 'break', 'a', '--reason=test', '--immediately')[0] == 0
        assert waiter.wait(20) == 7


def test_a_lost_lock_is_reported_although_the_command_writes_faster_than_it_is_read(run: Run) -> None:
    with UserEnvironment(run) as user:
        for way in 'term', 'none':
            holder = user.start('gavel', 'lock', 'a', '--ttl=2s', f'--on-lost={way}', '--', 'yes')
            assert holder.stdout and os.read(holder.stdout.fileno(), 1)
            assert user.run('gavel', 'locks', 'break', 'a', '--reason=test', '--immediately')[0] == 0
            deadline, said = time.monotonic() + 20, b''
            while b'lock lost' not in said:
                piece = os.read(holder.stdout.fileno(), 4096)
                assert piece and time.monotonic() < deadline, way
                said = said[-20:] + piece
                time.sleep(0.002)  # This makes the reader slow.
            holder.stdout.close()
            assert holder.wait(20) == 122


def test_lost_output_is_reported_whatever_the_exit_code(run: Run) -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'asked').write_text('{"if":[{"key":"k","exists":true}],"else":[{"get":{"key":"k"}}]}')
        code, said = user.run('sh', '-c', 'gavel txn asked >/dev/full')
        assert code == 1 and b'cannot write' in said, said


def test_put_waits_for_its_value_on_a_non_blocking_input(run: Run) -> None:
    with UserEnvironment(run) as user:
        source, sink = os.pipe2(os.O_NONBLOCK)
        user.callback(os.close, source)
        os.write(sink, b'first ')
        writer = user.start('gavel', 'put', 'k', stdin=source)
        await_that('the first part is read', lambda: not select.select([source], [], [], 0)[0])
        os.write(sink, b'second')
        os.close(sink)
        assert writer.wait(20) == 0 and user.ask('GET', '/v1/config/k').body == b'first second'
