"""These tests cover what is specific to Python: threads, fork, Ctrl-C and the cancellation of tasks."""
import contextlib
import os
import signal
import subprocess
import sys
import textwrap
from collections.abc import Iterator

import pytest

from e2e.clients.driver import PYTHON, Setup, setup_for
from support.asking import await_that
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')


@contextlib.contextmanager
def program(setup: Setup, text: str, code: int = 0) -> Iterator[subprocess.Popen[str]]:
    endpoints = ','.join(f'127.0.0.1:{member.port}' for member in setup.cluster.members)
    source = f'import asyncio, os, threading, time\nfrom gavel import *\n{textwrap.dedent(text)}'
    with subprocess.Popen([sys.executable, '-u', '-c', source], stdout=subprocess.PIPE, text=True,
                          env={**os.environ, **PYTHON, 'GAVEL_ENDPOINTS': endpoints}) as process:
        try:
            yield process
            assert process.wait(30) == code
        finally:
            process.kill()


def test_11_a_forked_child_holds_nothing_and_releases_nothing(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        gavel = Gavel()
        with gavel.lock('deploy') as lock:
            if (child := os.fork()) == 0:
                try:
                    lock.check()
                    os._exit(3)
                except LockLost:
                    with gavel.lock('of the child'):
                        gavel.put('key', 'value')
            else:
                assert os.waitpid(child, 0)[1] == 0
                lock.confirm()
                assert gavel.get('key').text == 'value'
            '''):
        pass


def test_a_forked_child_writes_under_its_own_client_id(run: Run) -> None:
    with setup_for(run, 'python') as setup:
        with program(setup, '''
            gavel = Gavel()
            gavel.put('key', 'value')
            if (child := os.fork()) == 0:
                gavel.put('key', 'value')
                os._exit(0)
            assert os.waitpid(child, 0)[1] == 0
            gavel.put('key', 'value')
                '''):
            pass
        assert setup.ask('GET', '/v1/config/key?meta=true')['version'] == 3


@pytest.mark.smoke
def test_9_threads_exclude_each_other_and_any_may_release(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        from concurrent.futures import ThreadPoolExecutor
        gavel = Gavel()
        gavel.put('count', 0)
        def count(_):
            with gavel.lock('deploy') as lock:
                gavel.put('count', gavel.get('count').json() + 1, guard=lock)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(count, range(40)))
            assert pool.submit(gavel.acquire('deploy').release).result()
        assert gavel.get('count').json() == 40
        gavel.acquire('deploy', timeout=0)  # It must not delay the exit.
            '''):
        pass


def test_ctrl_c_releases_the_lock_or_leaves_the_queue(run: Run) -> None:
    text = '''
        import signal
        signal.signal(signal.SIGINT, signal.default_int_handler)
        try:
            with Gavel().lock('deploy'):
                print('held')
                time.sleep(60)
        except KeyboardInterrupt:
            os._exit(7)
        '''
    with setup_for(run, 'python') as setup:
        with program(setup, text, 7) as holder:
            assert holder.stdout and holder.stdout.readline() == 'held\n'
            with program(setup, text, 7) as waiter:
                setup.await_queue(1)
                waiter.send_signal(signal.SIGINT)
            assert not setup.lock()['queue']
            holder.send_signal(signal.SIGINT)
        assert not setup.sessions()


def test_a_loss_cancels_the_body_and_other_cancellations_propagate(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        async def main():
            gavel = AsyncGavel()
            try:
                async with asyncio.timeout(0.5), gavel.lock('other'):
                    await asyncio.sleep(60)
            except TimeoutError:
                assert await (await gavel.acquire('other', timeout=0)).release()
            try:
                async with gavel.lock('deploy', ttl=5):
                    await asyncio.sleep(60)
            except LockLost:
                assert asyncio.current_task().cancelling() == 0
                await asyncio.sleep(0.1)
                os._exit(7)
        asyncio.run(main())
            ''', 7):
        await_that('it holds', lambda: setup.lock()['held'])
        setup.ask('DELETE', '/v1/locks/deploy?force=true&reason=test')


def test_4_a_lock_serves_one_block_and_only_while_it_is_held(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        from unittest import TestCase
        with Gavel().lock('deploy') as lock:
            TestCase().assertRaises(RuntimeError, lock.__enter__)
            lock.check()
        released = Gavel().lock('deploy')
        released.release()
        TestCase().assertRaises(LockLost, released.__enter__)
            '''):
        pass


def test_4_a_loop_that_was_blocked_enters_no_body_without_the_lock(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        async def main():
            asyncio.get_running_loop().call_soon(time.sleep, 2)
            try:
                async with AsyncGavel().lock('deploy', hold_at_most=0.001):
                    os._exit(3)
            except LockLost:
                pass
        asyncio.run(main())
            '''):
        pass


def test_8_ctrl_c_within_a_release_keeps_no_lock(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        from unittest import TestCase, mock
        lock = Gavel().lock(['a', 'b'], ttl=60)
        with mock.patch.object(lock.session, 'release', side_effect=KeyboardInterrupt):
            TestCase().assertRaises(KeyboardInterrupt, lock.release)
        Gavel().lock(['a', 'b'], timeout=0)
            '''):
        pass


def test_a_process_without_a_free_descriptor_keeps_using_its_connections(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        import resource
        gavel = Gavel()
        gavel.put('key', 'value')
        resource.setrlimit(resource.RLIMIT_NOFILE, (3, 3))
        assert gavel.get('key').text == 'value'
            '''):
        pass


def test_a_write_that_is_cancelled_is_not_sent_again(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        import socket
        async def main():
            with socket.create_server(('127.0.0.1', 0)) as silent:
                gavel = AsyncGavel(f'127.0.0.1:{silent.getsockname()[1]},{os.environ["GAVEL_ENDPOINTS"]}')
                try:
                    await asyncio.wait_for(gavel.put('key', 'old'), 0.2)
                except TimeoutError:
                    await asyncio.wait_for(gavel.get('key'), 4)  # At the next member.
        asyncio.run(main())
        for each in threading.enumerate()[1:]:
            each.join()
        assert Gavel().get('key') is None
            '''):
        pass


def test_errors_name_a_missing_file_and_an_oversized_value(run: Run) -> None:
    with setup_for(run, 'python') as setup, program(setup, '''
        from unittest import TestCase
        TestCase().assertRaisesRegex(GavelError, 'missing.crt', Gavel(ca='missing.crt').get, 'key')
        TestCase().assertRaisesRegex(GavelError, 'too-large', Gavel().put, 'key', bytes(20 << 20))
            '''):
        pass
