"""These tests cover how Python stops a block whose lock is lost, and which callbacks it accepts."""
import textwrap

import pytest

from e2e.clients.driver import one_member, setup_for
from e2e.clients.test_python import program
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

# With `hold_at_most`, the loss comes at a known time. The process exits at 9/10 of the TTL.
HELPERS = '''
import contextlib, itertools, queue, signal, socket, subprocess, sys, tempfile
from concurrent.futures import ThreadPoolExecutor
from unittest import TestCase
raises, gavel, numbers = TestCase().assertRaises, Gavel(), itertools.count()

def doomed(client=gavel, **options):
    return client.lock(f'lock{next(numbers)}', **{'ttl': 15, 'hold_at_most': 0.3, **options})

def lose(lock):
    """Lets `hold_at_most` run out now, for a loss that must come after other requests."""
    lock._hold._ends_at = 0
    lock._hold.lease._watching.wake()

def is_free(lock):
    return not gavel.inspect_lock(lock.names[0]).holder_count

def until(condition):
    end = time.monotonic() + 10
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.01)

def on_thread(work):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(work).result()

def has_exited(pid):
    with contextlib.suppress(OSError), open(f'/proc/{pid}/stat') as status:
        return status.read().rpartition(')')[2].split()[0] == 'Z'
    return True
'''


def run_program(run: Run, text: str, code: int = 0) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup:
        with program(setup, HELPERS + textwrap.dedent(text), code, seconds=60):
            pass


@pytest.mark.smoke
def test_a_loss_ends_a_blocking_call_of_the_main_thread(run: Run) -> None:
    run_program(run, '''
        silent, _ = socket.socketpair()
        for wait in (lambda: time.sleep(600), lambda: silent.recv(1), queue.Queue().get,
                     lambda: subprocess.run(['sleep', '600'])):
            with raises(LockLost) as caught, doomed() as lock:
                wait()
            assert type(caught.exception) is LockLost and is_free(lock)
        ''')


def test_a_loss_ends_running_code_and_calls_of_the_library_on_any_thread(run: Run) -> None:
    run_program(run, '''
        taken, silent = gavel.acquire('taken'), socket.create_server(('127.0.0.1', 0))
        def spin():
            while True:
                pass
        def each_way():
            for work in (spin, lambda: gavel.lock('taken'), lambda: list(gavel.watch('app/')),
                         lambda: Gavel(f'127.0.0.1:{silent.getsockname()[1]}').put('k', 1, timeout=600)):
                with raises(LockLost) as caught, doomed() as lock:
                    work()
                    os._exit(3)
                assert lock.names[0] in str(caught.exception) and is_free(lock)
        each_way()
        on_thread(each_way)
        assert gavel.inspect_lock('taken').queue_length == 0
        ''')


def test_a_loss_at_the_end_of_a_block_hits_neither_the_release_nor_later_code(run: Run) -> None:
    run_program(run, '''
        sys.setswitchinterval(1e-5)
        def race():
            for step in range(150):
                with contextlib.suppress(LockLost), doomed(hold_at_most=0.005) as lock:
                    end = time.monotonic() + 0.004 + step * 2e-5
                    while time.monotonic() < end:
                        pass
                time.sleep(0.003)
            until(lambda: all(not gavel.inspect_lock(f'lock{each}').holder_count for each in range(300)))
        race()
        on_thread(race)
        ''')


def test_a_block_that_ends_while_the_exception_is_pending_releases_its_lock(run: Run) -> None:
    run_program(run, '''
        def fails():
            silent, _ = socket.socketpair()
            silent.settimeout(1)
            with gavel.lock('deploy', ttl=60, hold_at_most=0.3, timeout=5):
                silent.recv(1)
        def ends():
            lock = gavel.lock('deploy', ttl=60, hold_at_most=0.3, timeout=5)
            child = subprocess.Popen(['sleep', '1.5'], stdout=subprocess.PIPE)
            with lock:
                for _ in child.stdout:
                    pass
        def work():
            for block in (fails, ends):
                with contextlib.suppress(LockLost):
                    block()
                    os._exit(3)
            assert gavel.acquire('deploy', timeout=5).release()
        on_thread(work)
        ''')


def test_a_pending_exception_skips_no_exit_method(run: Run) -> None:
    run_program(run, '''
        @contextlib.contextmanager
        def wrapped():
            try:
                with doomed() as lock:
                    yield lock
            finally:
                threads.append(threading.current_thread())
        def work():
            silent, _ = socket.socketpair()
            silent.settimeout(1)
            with raises(LockLost), wrapped() as lock:
                silent.recv(1)
            assert is_free(lock) and threads == [threading.current_thread()]
            child = subprocess.Popen(['sleep', '1.5'], stdout=subprocess.PIPE)
            with contextlib.suppress(LockLost), contextlib.ExitStack() as stack:
                lock = stack.enter_context(doomed())
                for _ in child.stdout:
                    pass
            until(lambda: is_free(lock))
        threads = []
        on_thread(work)
        ''')


def test_a_suspended_generator_affects_only_the_loop_that_consumes_it(run: Run) -> None:
    run_program(run, '''
        def locked():
            with doomed() as lock:
                yield lock
        def unrelated(lock):
            raises(LockTimeout, gavel.lock, lock.names, timeout=0)
            assert lock.lost.wait(10)
            for _ in range(30):
                time.sleep(0.01)
        with ThreadPoolExecutor(1) as pool:
            for enter in (locked().__next__, contextlib.contextmanager(locked)().__enter__):
                pool.submit(unrelated, pool.submit(enter).result()).result()
        with raises(LockLost):
            for _ in locked():
                time.sleep(600)
        ''')


def test_a_watch_continues_after_the_loss_of_a_block_that_iterated_it(run: Run) -> None:
    run_program(run, '''
        changes = gavel.watch('app/')
        with raises(LockLost), doomed():
            list(changes)
        assert gavel.put('app/a', 1) in (step.number for step in changes if isinstance(step, Revision))
        async def main():
            changes = AsyncGavel().watch('app/')
            with raises(LockLost):
                async with doomed(AsyncGavel(), hold_at_most=1):
                    [step async for step in changes]
            assert gavel.put('app/b', 1) == (await anext(changes)).number
        asyncio.run(main())
        ''')


def test_a_lost_lock_is_kept_while_a_thread_that_its_block_started_runs(run: Run) -> None:
    run_program(run, '''
        def start(work):
            threading.Thread(target=work, daemon=True).start()
        may_end, has_entered = threading.Event(), threading.Event()
        start(lambda: has_entered.wait() and start(threading.Event().wait))  # These are unrelated.
        with raises(LockLost), gavel.lock('outer') as outer, gavel.lock('inner') as inner:
            has_entered.set()
            (parent := threading.Thread(target=start, args=[may_end.wait])).start()
            parent.join()
            lose(outer)
            time.sleep(600)
        start(threading.Event().wait)
        assert not is_free(outer) and not is_free(inner)
        may_end.set()
        until(lambda: is_free(outer) and is_free(inner))
        ''')


def test_the_tasks_of_a_lost_block_end_before_the_release(run: Run) -> None:
    run_program(run, '''
        async def work(may_end):
            children.append(await asyncio.create_subprocess_exec('sleep', '30'))
            try:
                await asyncio.sleep(600)
            finally:
                await may_end.wait()
        async def main():
            unrelated, may_end = asyncio.create_task(asyncio.sleep(600)), asyncio.Event()
            with raises(LockLost):
                async with doomed(AsyncGavel(), hold_at_most=1) as lock:
                    await asyncio.wait([asyncio.create_task(work(may_end)) for _ in range(2)])
            assert [await each.wait() for each in children] == [-signal.SIGKILL] * 2 and not is_free(lock)
            may_end.set()
            await asyncio.to_thread(until, lambda: is_free(lock))
            assert not unrelated.done()
        children = []
        asyncio.run(main())
        ''')


def test_a_block_is_told_once_so_that_its_clean_up_completes(run: Run) -> None:
    run_program(run, '''
        def work():
            cleaned = []
            with raises(LockLost), gavel.lock('outer') as outer, gavel.lock('inner') as inner:
                try:
                    lose(outer)
                    while True:
                        time.sleep(0.01)
                finally:
                    lose(inner)
                    for _ in range(30):
                        time.sleep(0.01)
                    cleaned.append(gavel.put('cleaned', 1))
            assert cleaned
        work()
        on_thread(work)
        ''')


def test_an_outer_block_is_told_after_the_loss_of_an_inner_one_was_handled(run: Run) -> None:
    run_program(run, '''
        with raises(LockLost), gavel.lock('outer') as outer:
            with raises(LockLost), doomed():
                time.sleep(600)
            lose(outer)
            time.sleep(600)
        ''')


@pytest.mark.parametrize('block', [
    'while True:\n        with contextlib.suppress(LockLost): time.sleep(600)',
    'ThreadPoolExecutor().submit(time.sleep, 600).result()',
    '(thread := threading.Thread(target=time.sleep, args=[600], daemon=True)).start(); thread.join()',
    '(jobs := queue.Queue()).put(1); jobs.join()',
], ids=['swallows', 'awaits_a_pool', 'joins_a_thread', 'joins_a_queue'])
def test_a_block_whose_work_goes_on_exits_the_process(run: Run, block: str,
                                                      capfd: pytest.CaptureFixture[str]) -> None:
    run_program(run, f'with doomed(ttl=2):\n    {block}', 122)
    message = capfd.readouterr().err
    assert 'hold_at_most' in message and 'on_lost' in message


def test_a_callback_or_continue_leaves_the_block_alone(run: Run) -> None:
    run_program(run, '''
        for on_lost in ('continue', lambda _: None):
            with raises(LockLost), doomed(ttl=1, on_lost=on_lost) as lock:
                until(lambda: is_free(lock))
                finished = lock
            assert finished is lock
        async def main():
            with raises(LockLost):
                async with doomed(AsyncGavel(), ttl=1, on_lost='continue') as lock:
                    await asyncio.to_thread(until, lambda: is_free(lock))
                    finished = lock
            assert finished is lock
        asyncio.run(main())
        ''')


def test_a_lock_that_was_lost_before_its_block_does_not_exit_the_process(run: Run) -> None:
    run_program(run, '''
        lock = doomed(ttl=1)
        until(lambda: is_free(lock))
        raises(LockLost, lock.__enter__)
        ''')


def test_a_closed_session_keeps_its_locks_until_their_blocks_have_ended(run: Run) -> None:
    run_program(run, '''
        session = gavel.session()
        gavel.put('key', 1, session=session)
        with raises(LockLost), gavel.lock('deploy', session=session) as lock:
            try:
                threading.Thread(target=session.close).start()
                time.sleep(600)
            finally:
                assert not is_free(lock)
        assert is_free(lock) and not gavel.get('key')
        ''')


def test_the_subprocesses_of_a_stopped_block_are_killed_and_no_others(run: Run) -> None:
    run_program(run, '''
        file = tempfile.NamedTemporaryFile('r')
        script = f'setsid sleep 30 & echo $! > {file.name}; wait'
        def grandchild_has_exited():
            return has_exited(int(open(file.name).read()))
        earlier = subprocess.Popen(['sleep', '30'])
        time.sleep(0.05)  # Start times have a resolution of 10 ms.
        with raises(LockLost), doomed(hold_at_most=1):
            subprocess.run(script, shell=True)
        until(grandchild_has_exited)

        async def main():
            with raises(LockLost):
                async with doomed(AsyncGavel(), hold_at_most=1):
                    await (await asyncio.create_subprocess_shell(script)).wait()
            await asyncio.to_thread(until, grandchild_has_exited)
        asyncio.run(main())
        assert earlier.poll() is None
        earlier.kill()
        ''')


def test_a_cancelled_block_releases_its_lock_at_once_unless_its_thread_still_runs(run: Run) -> None:
    run_program(run, '''
        async def main():
            client, loop = AsyncGavel(), asyncio.get_running_loop()
            unrelated = loop.run_in_executor(None, (may_exit := threading.Event()).wait, 30)
            with raises(LockLost):
                async with doomed(client) as lock:
                    await asyncio.sleep(600)
            assert is_free(lock)

            may_end = threading.Event()
            with raises(LockLost):
                async with doomed(client) as lost:
                    await asyncio.gather(loop.run_in_executor(None, may_end.wait, 30))
            def outlast(timeout):
                loop.call_soon_threadsafe(timeout.reschedule, 0)
                may_end.wait(30)
            with raises(TimeoutError):
                async with asyncio.timeout(None) as timeout, client.lock('timed out', ttl=60) as timed_out:
                    await asyncio.to_thread(outlast, timeout)
            assert not is_free(lost) and not is_free(timed_out)
            may_end.set()
            until(lambda: is_free(lost) and is_free(timed_out))
            may_exit.set()
        asyncio.run(main())
        ''')


def test_a_cancelled_block_keeps_its_lock_until_its_subprocess_has_exited(run: Run) -> None:
    run_program(run, '''
        async def main():
            with raises(TimeoutError):
                async with asyncio.timeout(None) as timeout, AsyncGavel().lock('a') as lock:
                    child = await asyncio.create_subprocess_exec('sleep', '600')
                    timeout.reschedule(0)
                    await child.wait()
            is_kept = not is_free(lock)
            child.kill()
            await asyncio.to_thread(until, lambda: is_free(lock))
            assert is_kept
        asyncio.run(main())
        ''')


def test_a_loss_kills_a_multiprocessing_child_but_spares_shared_pools_and_queues(run: Run) -> None:
    run_program(run, '''
        import multiprocessing
        from concurrent.futures import ProcessPoolExecutor
        with ProcessPoolExecutor(1) as pool:
            with raises(LockLost), doomed(hold_at_most=1) as lock:
                pool.submit(int).result()
                (messages := multiprocessing.Queue()).put(1)
                time.sleep(600)
            assert is_free(lock) and pool.submit(int, '7').result() == 7
        async def main():
            with raises(LockLost):
                async with doomed(AsyncGavel(), hold_at_most=1):
                    (child := multiprocessing.Process(target=time.sleep, args=[600], daemon=True)).start()
                    await asyncio.sleep(600)
            until(lambda: has_exited(child.pid))
        asyncio.run(main())
        ''')


def test_a_thread_that_outlives_a_cancelled_block_exits_the_process(run: Run) -> None:
    run_program(run, '''
        async def main():
            with raises(LockLost):
                async with doomed(AsyncGavel(), ttl=2):
                    await asyncio.to_thread(time.sleep, 600)
        asyncio.run(main())
        ''', 122)


def test_a_blocking_lock_in_a_task_stops_only_that_task(run: Run) -> None:
    run_program(run, '''
        async def main():
            with raises(LockLost), doomed():
                await asyncio.sleep(600)
            with raises(LockLost), doomed():
                time.sleep(600)
            await asyncio.sleep(0.1)
            assert not asyncio.current_task().cancelling()
        asyncio.run(main())
        ''')


def test_under_gevent_a_loss_stops_the_greenlet_of_the_block(run: Run) -> None:
    run_program(run, '''
        from gevent import monkey, spawn
        monkey.patch_all(ssl=False)
        def work():
            with raises(LockLost), doomed():
                time.sleep(600)
        spawn(work).get()
        work()
        ''')


def test_the_programs_own_signal_handler_is_kept(run: Run) -> None:
    run_program(run, '''
        signal.signal(signal.SIGURG, own := lambda *_: os._exit(3))
        with raises(LockLost), doomed():
            while True:
                time.sleep(0.01)
        assert signal.getsignal(signal.SIGURG) is own
        ''')


def test_a_nested_lock_fails_in_any_client_and_task_but_another_thread_waits(run: Run) -> None:
    run_program(run, '''
        def code_of(call, *arguments, **options):
            with raises(GavelError) as caught:
                call(*arguments, **options)
            return caught.exception.code
        with gavel.lock(['a', 'b']) as lock:
            assert code_of(Gavel().lock, ['c', 'b']) == code_of(gavel.lead, 'a', 1) == 'deadlock'
            assert code_of(asyncio.run, AsyncGavel().acquire('a')) == 'deadlock'
            on_thread(lambda: raises(LockTimeout, gavel.lock, 'a', timeout=0))
        lock = gavel.acquire('a')
        os.environ['GAVEL_ENCLOSING_SESSIONS'] = f's1,{lock.session.id}'
        assert code_of(Gavel().lock, ['free', 'a']) == code_of(Gavel().lock, 'a', ttl=60) == 'deadlock'
        ''')


def test_a_nested_shared_lock_fails_only_if_it_would_wait(run: Run) -> None:
    run_program(run, '''
        with gavel.lock('data', shared=True):
            assert gavel.lock('data', shared=True).release()
            (writer := threading.Thread(target=lambda: gavel.lock('data').release())).start()
            until(lambda: gavel.inspect_lock('data').queue_length)
            for ttl in (15, 60):
                with raises(GavelError) as caught:
                    gavel.lock('data', shared=True, ttl=ttl)
                assert caught.exception.code == 'deadlock'
        writer.join()
        ''')


def test_a_coroutine_function_is_refused_by_the_blocking_client_and_awaited_by_the_other(run: Run) -> None:
    run_program(run, '''
        loops = []
        async def callback(*_):
            loops.append(asyncio.get_running_loop())
        def generator(*_):
            yield
        with gavel.lock('deploy') as lock, gavel.session() as session:
            for function in (callback, generator):
                raises(TypeError, lock.when_lost, function)
                raises(TypeError, session.when_lost, function)
                raises(TypeError, gavel.lock, 'other', on_lost=function)
                raises(TypeError, gavel.session, on_lost=function)
                raises(TypeError, gavel.cache, 'app/', on_change=function)
                raises(TypeError, gavel.register, 'key', 1, on_state=function)
                raises(TypeError, gavel.watch, 'app/', on_contact=function)
        with gavel.register('key', 1, on_state=lambda _: callback()):
            until(lambda: loops)
        async def main():
            with raises(LockLost):
                async with doomed(AsyncGavel(), on_lost=callback):
                    await asyncio.sleep(600)
            await asyncio.to_thread(until, lambda: asyncio_loop in loops)
        asyncio_loop = asyncio.new_event_loop()
        asyncio_loop.run_until_complete(main())
        ''')
