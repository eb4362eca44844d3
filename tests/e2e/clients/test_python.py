"""These tests cover what is specific to Python: threads, fork, Ctrl-C and the cancellation of tasks."""
import contextlib
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

import pytest

from e2e.clients.driver import PYTHON, Setup, one_member, setup_for
from support.asking import await_that
from support.authority import Authority
from support.checkout import ROOT
from support.run import Run
from support.tls import LOOPBACK

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')


@contextlib.contextmanager
def program(setup: Setup, text: str, code: int = 0, seconds: float = 30) -> Iterator[subprocess.Popen[str]]:
    endpoints = ','.join(f'127.0.0.1:{member.port}' for member in setup.cluster.members)
    source = f'import asyncio, os, threading, time\nfrom gavel import *\n{textwrap.dedent(text)}'
    with subprocess.Popen([sys.executable, '-u', '-c', source], stdout=subprocess.PIPE, text=True,
                          env={**os.environ, **PYTHON, 'GAVEL_ENDPOINTS': endpoints}) as process:
        try:
            yield process
            assert process.wait(seconds) == code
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


@pytest.mark.parametrize('language', ['python', 'asyncio'])
def test_a_killed_waiter_leaves_the_queue_long_before_its_session_expires(run: Run, language: str) -> None:
    with setup_for(run, language, cluster=one_member) as setup:
        setup.ask('PUT', '/v1/locks/deploy?ttl=5m')
        (driver := setup.driver()).send('hold', names=['deploy'], ttl=300)
        setup.await_queue(1)
        driver.process.kill()
        setup.await_queue(0)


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
        with mock.patch.object(lock.session._lease, 'release', side_effect=KeyboardInterrupt):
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


def test_a_lock_that_is_acquired_twice_or_dropped_explains_the_mistake(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        from unittest import TestCase
        gavel = Gavel()
        with TestCase().assertNoLogs('gavel'):
            with gavel.lock('block'):
                pass
            gavel.acquire('released').release()
        with TestCase().assertLogs('gavel') as logs:
            try:
                gavel.lock('dropped').acquire()
                os._exit(3)
            except RuntimeError:
                pass
        assert 'dropped' in logs.output[0] and gavel.inspect_lock('dropped').holder_count == 1
            '''):
        pass


def test_a_timeout_limits_each_call_and_stop_ends_each_wait(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        import socket
        from unittest import TestCase
        with socket.create_server(('127.0.0.1', 0)) as silent:
            gavel = Gavel(f'127.0.0.1:{silent.getsockname()[1]}')
            for call, *arguments in ((gavel.get, 'k'), (gavel.put, 'k', 1), (gavel.delete, 'k'),
                                     (gavel.transact, [], [])):
                began = time.monotonic()
                TestCase().assertRaises(Unavailable, call, *arguments, timeout=0.2)
                assert 0.2 <= time.monotonic() - began < 2

        def soon():
            stop = threading.Event()
            threading.Timer(0.3, stop.set).start()
            return stop

        def until_stopped(follow):
            steps = follow('deploy', stop=(stop := threading.Event()))
            first = next(steps)
            threading.Timer(0.3, stop.set).start()
            return [first, *steps]

        gavel = Gavel()
        leader = gavel.lead('deploy', 'first')
        TestCase().assertRaises(Cancelled, gavel.lock, 'deploy', stop=soon())
        TestCase().assertRaises(Cancelled, gavel.lead, 'deploy', 'second', stop=soon())
        assert gavel.inspect_lock('deploy').queue_length == 0
        assert [each.text for each in until_stopped(gavel.observe)] == ['first']
        assert len(until_stopped(gavel.watch)) == 2
        assert leader.release()
            '''):
        pass


def test_a_lock_whose_loss_cancels_the_wait_for_a_thread_is_not_released_early(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        from unittest import TestCase
        async def main():
            gavel, may_end = AsyncGavel(), threading.Event()
            with TestCase().assertLogs('gavel') as logs, TestCase().assertRaises(LockLost):
                async with gavel.lock('deploy', ttl=5, hold_at_most=0.1) as lock:
                    await asyncio.to_thread(may_end.wait, 20)
            assert any('still running' in line for line in logs.output)
            assert (await gavel.inspect_lock('deploy')).holders[0].token == lock.token
            may_end.set()
            async with gavel.lock('deploy', timeout=15):
                pass
        asyncio.run(main())
            '''):
        pass


def test_a_session_that_is_not_closed_in_time_exits_the_process(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        with Gavel().session(3, on_lost='exit') as session:
            print(session.id)
            time.sleep(60)
            ''', 122) as process:
        assert process.stdout
        setup.ask('DELETE', f'/v1/sessions/{process.stdout.readline().strip()}')


def test_a_cache_is_stale_in_a_forked_child_and_can_be_closed_by_its_callback(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        import queue
        gavel, states = Gavel(), queue.Queue()
        gavel.put('app/a', 1)
        def on_change(changes, revision):
            if gavel.get('app/a').json() == 2:
                raise ZeroDivisionError
            cache.close()
        cache = gavel.cache('app/', on_change=on_change, on_state=states.put)
        before = cache.snapshot()
        if (child := os.fork()) == 0:
            assert cache.state == 'stale' and cache.get('app/a').json() == 1
            cache.close()
            with gavel.cache('app/') as own:
                os._exit(0 if own.state == 'ready' else 3)
        assert os.waitpid(child, 0)[1] == 0
        cache.wait_for(gavel.put('app/a', 2), 10)
        gavel.put('app/a', 3)
        assert states.get(timeout=10) == 'stopped' and before['app/a'].json() == 1
            '''):
        pass


def test_under_gevent_locks_work_and_the_limit_of_keep_alives_is_logged_once(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        from gevent import monkey
        monkey.patch_all(ssl=False)
        import gevent
        from unittest import TestCase
        gavel = Gavel()
        gavel.put('count', 0)
        def count():
            with gavel.lock('deploy') as lock:
                gavel.put('count', gavel.get('count').json() + 1, guard=lock)
        with TestCase().assertLogs('gavel') as logs, gavel.cache('count') as cache:
            gevent.joinall([gevent.spawn(count) for _ in range(5)], raise_error=True)
            cache.wait_for(gavel.get('count').revision, 10)
        assert cache.get('count').json() == 5 and sum('gevent' in line for line in logs.output) == 1
        with gavel.lock('deploy', ttl=2):
            time.sleep(2)  # Only keep-alives let the lock outlive this.
            '''):
        pass


def test_responses_that_a_proxy_has_framed_differently_are_read(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, r'''
        import socket
        HEAD = b'HTTP/1.1 200 OK\r\ngavel-revision: 1\r\ngavel-version: 1\r\netag: 1\r\ncontent-type: a\r\n'
        RESPONSES = [HEAD + b'Transfer-Encoding: chunked\r\n\r\n2;x=y\r\nva\r\n3\r\nlue\r\n0\r\nA: b\r\n\r\n',
                     b'HTTP/1.1 103 Early Hints\r\n\r\n' + HEAD + b'\r\nvalue',
                     HEAD + b'Content-Length: 9\r\n\r\ncut', b'SSH-2.0\r\n\r\n',
                     HEAD + b'Content-Length: 5\r\n\r\nvalue']
        server = socket.create_server(('127.0.0.1', 0))
        def serve():
            for response in RESPONSES:
                with server.accept()[0] as link:
                    link.recv(4096)
                    link.sendall(response)
        threading.Thread(target=serve, daemon=True).start()
        for _ in range(3):
            assert Gavel(f'localhost:{server.getsockname()[1]}').get('key', timeout=5).text == 'value'
            '''):
        pass


def test_a_slow_name_server_does_not_make_the_cluster_unreachable(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        import socket
        port, resolve = os.environ['GAVEL_ENDPOINTS'].split(':')[1], socket.getaddrinfo
        def slowly(host, service, **options):
            time.sleep(3)  # This exceeds the limit for connecting.
            return resolve('127.0.0.1', port, **options)
        socket.getaddrinfo = slowly
        assert Gavel('localhost:1,localhost:2,localhost:3').get('key') is None
            '''):
        pass


def test_a_second_address_does_not_hide_a_tls_failure(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        import socket, ssl
        from unittest import TestCase
        (unused := socket.socket()).bind(('127.0.0.1', 0))
        ports = os.environ['GAVEL_ENDPOINTS'].split(':')[1], unused.getsockname()[1]
        found = [socket.getaddrinfo('127.0.0.1', port)[0] for port in ports]
        socket.getaddrinfo = lambda *_, **options: found
        with TestCase().assertRaises(Unavailable) as caught:
            Gavel('https://localhost').get('key', timeout=1)
        assert not isinstance(caught.exception.__cause__, ConnectionRefusedError)
            '''):
        pass


def test_blocks_that_end_while_the_interpreter_exits_release_everything(run: Run, tmp_path: Path) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup:
        with program(setup, f'''
            gavel = Gavel(os.environ['GAVEL_ENDPOINTS'].replace('127.0.0.1', 'localhost'))
            def rows():
                with gavel.lock('deploy', ttl=60), gavel.register('key', 'value', ttl=60):
                    with gavel.cache('key', file='{tmp_path}/cache.json', on_state=print):
                        yield
            next(unfinished := rows())
            gavel.close()  # The release needs a new connection, as it does after a long hold.
                '''):
            pass
        assert not setup.sessions()


def test_a_cache_can_be_closed_when_no_thread_can_be_started(run: Run, tmp_path: Path) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, f'''
        from unittest import mock
        cache = Gavel().cache('app/', file='{tmp_path}/cache.json', on_state=print)
        os.unlink('{tmp_path}/cache.json')
        # Python 3.12 does this in an atexit handler.
        with mock.patch.object(threading.Thread, 'start', side_effect=RuntimeError):
            cache.close()
        assert cache.state == 'stopped' and os.path.exists('{tmp_path}/cache.json')
            '''):
        pass


def test_a_client_can_be_passed_to_another_process(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        from concurrent.futures import ProcessPoolExecutor
        gavel = Gavel(author='parent')
        with gavel.lock('deploy'), ProcessPoolExecutor(1) as pool:
            pool.submit(gavel.put, 'key', 'value').result()
        assert gavel.history('key')[0].author == 'parent'
            '''):
        pass


def test_a_cache_in_a_forked_child_says_why_it_is_stale(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        from unittest import TestCase
        cache = Gavel().cache('app/')
        if (child := os.fork()) == 0:
            with TestCase().assertLogs('gavel') as logs:
                cache.get('app/a'), cache.snapshot()
            assert len(logs.output) == 1 and cache.error.code == 'forked'
            TestCase().assertRaisesRegex(GavelError, '^forked', cache.wait_for, cache.revision + 1, 5)
            os._exit(0)
        assert os.waitpid(child, 0)[1] == 0 and cache.error is None
            '''):
        pass


def test_ctrl_c_at_the_start_of_a_shared_thread_leaves_only_one(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        from unittest import TestCase, mock
        start, started = threading.Thread.start, []
        def interrupted(thread):
            start(thread)
            started.append(thread)
            raise KeyboardInterrupt
        with mock.patch.object(threading.Thread, 'start', interrupted):
            TestCase().assertRaises(KeyboardInterrupt, Gavel().lock, 'deploy')
        with Gavel().lock('deploy', timeout=0):
            started[0].join(5)
            assert not started[0].is_alive()
            '''):
        pass


def test_under_gevent_a_tls_write_to_a_frozen_member_times_out(run: Run, tmp_path: Path) -> None:
    signed = Authority(tmp_path / 'ca').sign('member', LOOPBACK)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(signed.with_suffix('.crt'), signed.with_suffix('.key'))
    with socket.create_server(('127.0.0.1', 0)) as server:
        server.settimeout(30)
        source = textwrap.dedent(f'''
            from gevent import monkey
            monkey.patch_all()
            import gavel, unittest
            client = gavel.Gavel('127.0.0.1:{server.getsockname()[1]}', ca='{signed.with_suffix('.crt')}')
            unittest.TestCase().assertRaises(gavel.Unavailable, client.put, 'k', bytes(20 << 20), timeout=2)
            ''')
        with subprocess.Popen([sys.executable, '-c', source], env={**os.environ, **PYTHON}) as process:
            try:
                with context.wrap_socket(server.accept()[0], server_side=True):
                    assert process.wait(15) == 0
            finally:
                process.kill()


def test_a_corrupt_revocation_list_raises_only_value_error(run: Run, tmp_path: Path) -> None:
    authority = Authority(tmp_path / 'ca')
    listed = authority.revoke(authority.sign('member').with_suffix('.crt'))
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, f'''
        import base64, contextlib
        from gavel.revocation import revoked_by
        der = base64.b64decode(''.join(open('{listed}').readlines()[1:-1]))
        assert len(revoked_by(der)) == 1
        for at in range(len(der)):
            for middle in (b'', *(bytes([each]) for each in (0, 2, 0x30, 0x31, 0x7f, 0x80, 0x84, 0xff))):
                for changed in (der[:at] + middle, der[:at] + middle + der[at + 1:]):
                    with contextlib.suppress(ValueError):
                        revoked_by(changed)
            '''):
        pass


def test_a_missing_or_mistyped_option_is_refused_by_name_before_anything_is_sent(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, '''
        import datetime, inspect, math
        from unittest import TestCase

        def refuses(call, *arguments, **option):
            with TestCase().assertRaisesRegex((TypeError, ValueError), f'^{next(iter(option))} '):
                if inspect.iscoroutine(result := call(*arguments, **option)):
                    asyncio.run(result)

        for gavel in (Gavel(), AsyncGavel()):
            for name in ('if_revision', 'guard', 'session'):
                refuses(gavel.put, 'a', '', **{name: None})
            for option in ({'if_revision': None}, {'guard': None}, {'recursive': 'false'}):
                refuses(gavel.delete, 'a', **option)
            refuses(gavel.transact, [], [{'put': {'key': 'a', 'value': ''}}], guard=None)
            for timeout in (-1, math.nan, '5s', datetime.timedelta(seconds=5)):
                refuses(gavel.acquire, 'a', timeout=timeout)
            for option in ({'ttl': '5s'}, {'hold_at_most': None}, {'shared': 'false'}):
                refuses(gavel.acquire, 'a', **option)
            refuses(gavel.get, 'a', timeout='5s')
        refuses(Gavel().session, ttl='5s')
        refuses(Gavel().register, 'a', '', ttl='5s')
        refuses(Gavel().cache, 'a', timeout='5s')
        for name in ('token_file', 'jwt_file', 'ca', 'cert', 'cert_key'):
            refuses(Gavel, **{name: ''})
        TestCase().assertRaises(GavelError, Gavel().transact, [{'key': 'a', 'revision': None}],
                                [{'put': {'key': 'a', 'value': ''}}])
        assert not list(Gavel().entries())
            '''):
        pass


def test_the_fixtures_start_and_stop_a_member_whatever_the_environment_says(run: Run, tmp_path: Path) -> None:
    (tmp_path / 'conftest.py').write_text('pytest_plugins = ["gavel.testing"]\n')
    (tmp_path / 'test_program.py').write_text(textwrap.dedent('''
        import os, pytest
        pids = []
        def test_first(gavel_member, gavel_client):
            pids.append(gavel_member.pid)
            gavel_client.put('key', 'value', timeout=2)
        def test_second(gavel_client):
            assert not list(gavel_client.entries())
            pytest.raises(ProcessLookupError, os.kill, pids[0], 0)
        '''))
    (temporary := tmp_path / 'temporary').mkdir()
    environment = {**os.environ, **PYTHON, 'GAVELD': str(run.programs / 'gaveld'), 'TMPDIR': str(temporary),
                   'GAVEL_TOKEN_FILE': 'missing', 'GAVEL_CA': 'missing', 'GAVELD_ALPHA': 'invalid'}
    subprocess.run([sys.executable, '-m', 'pytest', '-q'], cwd=tmp_path, env=environment, check=True,
                   timeout=60)
    assert not list(temporary.glob('gavel-*'))
    subprocess.run([sys.executable, '-c', 'import gavel, sys; assert "pytest" not in sys.modules'],
                   env=environment, check=True)


@pytest.mark.smoke
@pytest.mark.untimed
def test_the_reference_is_current_and_requires_docstrings(tmp_path: Path) -> None:
    def check(root: Path) -> int:
        return subprocess.run([root / 'clients/python/reference', '--check']).returncode

    assert check(ROOT) == 0
    shutil.copytree(ROOT / 'clients/python', tmp_path / 'clients/python')
    (tmp_path / 'docs/reference').mkdir(parents=True)
    shutil.copy(ROOT / 'docs/reference/python.md', tmp_path / 'docs/reference')
    with open(tmp_path / 'clients/python/gavel/session.py', 'a') as source:
        print('    def added(self) -> None:\n        pass', file=source)
    assert subprocess.run([tmp_path / 'clients/python/reference']).returncode == 1
    source_path = tmp_path / 'clients/python/gavel/session.py'
    source_path.write_text(source_path.read_text().replace('        pass', '        """Is new."""'))
    assert check(tmp_path) == 1
    assert subprocess.run([tmp_path / 'clients/python/reference']).returncode == 0 == check(tmp_path)
