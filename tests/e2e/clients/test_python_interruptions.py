"""These tests cover the work of a Python block that ends with an exception or a signal."""
import signal
import textwrap

import pytest

from e2e.clients.test_python_blocks import run_program
from support.run import Run

pytestmark = pytest.mark.untimed

HELPERS = '''
# The test runner may have been started with these signals ignored.
for number in (signal.SIGTERM, signal.SIGHUP):
    signal.signal(number, signal.SIG_DFL)

# These workers exit when the program does, because that closes their input.
INPUT, OUTPUT = os.pipe()

def start(script='', **options):
    """Returns a shell and the pid of its background worker."""
    shell = subprocess.Popen(f'exec 3<&0; cat <&3 & echo $!; {script}', shell=True, stdin=INPUT,
                             stdout=subprocess.PIPE, **options)
    return shell, int(shell.stdout.readline())

def orphan(**options):
    shell, worker = start(**options)
    shell.wait()
    return worker

def survives(pid):
    """A process is stopped before it is killed, so one that sleeps again got neither signal."""
    def state():
        with contextlib.suppress(OSError), open(f'/proc/{pid}/stat') as status:
            return status.read().rpartition(')')[2].split()[0]
    until(lambda: state() not in ('R', 'D'))
    return state() == 'S'
'''


def run_with_workers(run: Run, text: str) -> None:
    run_program(run, HELPERS + textwrap.dedent(text))


def test_an_exception_kills_the_orphans_of_exited_children_and_nothing_else(run: Run) -> None:
    run_with_workers(run, '''
        with gavel.lock('normal'):
            spared = [orphan()]
        with raises(ValueError), gavel.lock('own duty', on_lost='continue'):
            spared.append(orphan())
            raise ValueError
        with raises(ValueError), gavel.lock('failed') as lock:
            orphans = [orphan(), orphan(env={b'PATH': os.environb[b'PATH']})]
            running, worker = start('wait')
            raise ValueError
        assert not any(map(survives, orphans)) and is_free(lock)
        assert all(map(survives, [*spared, running.pid, worker]))

        with raises(LockLost), gavel.lock('lost') as lock:
            worker = orphan()
            lose(lock)
            time.sleep(600)
        assert not survives(worker)
        ''')


def test_an_interruption_kills_subprocesses_and_keeps_the_lock_for_threads_and_jobs(run: Run) -> None:
    run_with_workers(run, '''
        with raises(KeyboardInterrupt), gavel.lock('own duty', on_lost='continue'):
            _, spared = start('wait')
            raise KeyboardInterrupt

        def interrupt_join():
            main = threading.main_thread().ident
            until(lambda: sys._current_frames()[main].f_code.co_name in ('join', '_wait_for_tstate_lock'))
            while not has_signal:  # A signal that arrives just before the wait does not end it.
                signal.pthread_kill(main, signal.SIGINT)
                time.sleep(0.01)
            may_end.wait(30)
        def interrupt_once(*_):
            if not has_signal:
                has_signal.append(True)
                raise KeyboardInterrupt
        signal.signal(signal.SIGINT, interrupt_once)
        may_end, has_signal = threading.Event(), []
        with raises(KeyboardInterrupt), gavel.lock('thread') as of_thread:
            _, worker = start('wait')
            threading.Thread(target=threading.Event().wait, daemon=True).start()
            (thread := threading.Thread(target=interrupt_join)).start()
            thread.join()
        with raises(SystemExit), gavel.lock('job') as of_job:
            ThreadPoolExecutor().submit(may_end.wait, 30)
            sys.exit()
        is_kept = not is_free(of_thread) and not is_free(of_job)
        may_end.set()
        assert is_kept and not survives(worker) and survives(spared)
        until(lambda: is_free(of_thread) and is_free(of_job))
        ''')


def test_an_interruption_terminates_a_pool_so_that_the_program_can_exit(run: Run) -> None:
    run_program(run, '''
        import multiprocessing
        with raises(SystemExit), gavel.lock('deploy'):
            pool = multiprocessing.get_context('fork').Pool(2)
            assert pool.map(abs, [-1, -2]) == [1, 2]
            sys.exit()
        raises(ValueError, pool.map, abs, [-1])
        assert not multiprocessing.active_children()
        ''')


@pytest.mark.parametrize('number', [signal.SIGTERM, signal.SIGHUP], ids=['term', 'hup'])
def test_a_fatal_signal_first_kills_the_subprocesses_of_blocks(run: Run, number: int) -> None:
    run_with_workers(run, f'''
        import multiprocessing
        def hold():
            with gavel.lock('own duty', on_lost='continue'):
                _, spared = start('wait')
                with gavel.lock('deploy'):
                    workers.put((spared, orphan(), start('wait')[1]))
                    while True:
                        time.sleep(0.01)
        context = multiprocessing.get_context('fork')
        workers = context.SimpleQueue()
        (holder := context.Process(target=hold, daemon=True)).start()
        spared, *killed = workers.get()
        os.kill(holder.pid, {number:d})
        until(lambda: holder.exitcode == -{number:d})
        assert not any(map(survives, killed)) and survives(spared)
        ''')


def test_signals_are_handled_only_while_a_block_has_subprocesses(run: Run) -> None:
    run_with_workers(run, '''
        import faulthandler, multiprocessing
        def is_handled(number=signal.SIGTERM):
            return signal.getsignal(number) != signal.SIG_DFL
        def in_block():
            with gavel.lock('thread'):
                subprocess.run(['true'])
        on_thread(in_block)
        faulthandler.register(signal.SIGHUP)  # Python does not know of this handler.
        with gavel.lock('deploy'):
            subprocess.run(['true'])
            raises(OSError, subprocess.run, ['/nonexistent'])
            assert not is_handled()
            _, worker = start('wait')
            assert is_handled() and not is_handled(signal.SIGHUP)
            child = multiprocessing.get_context('fork').Process(target=time.sleep, args=[60], daemon=True)
            child.start()
            child.terminate()
            until(lambda: child.exitcode == -signal.SIGTERM)
            assert survives(worker)
        assert not is_handled()

        async def main():
            async with AsyncGavel().lock('deploy'):
                await asyncio.to_thread(start, 'wait')
                assert is_handled()
                previous = signal.signal(signal.SIGTERM, own := lambda *arguments: previous(*arguments))
                signal.raise_signal(signal.SIGTERM)
                start('wait')
            assert signal.getsignal(signal.SIGTERM) is own
        asyncio.run(main())
        ''')


def test_gavel_lock_in_a_subprocess_does_not_wait_for_the_enclosing_block(run: Run) -> None:
    run_program(run, f'''
        os.environ['GAVEL_ENCLOSING_SESSIONS'] = 's1'
        with (gavel.session() as shared, gavel.lock('other', session=shared),
              gavel.lock('outer') as outer, gavel.lock('inner') as inner):
            sessions = subprocess.check_output(['printenv', 'GAVEL_ENCLOSING_SESSIONS'], text=True)
            assert sessions.strip().split(',') == ['s1', outer.session.id, inner.session.id]
            nested = subprocess.run([{str(run.programs / 'gavel')!r}, 'lock', 'outer', '--', 'true'],
                                    capture_output=True, text=True, timeout=30)
            assert nested.returncode and outer.session.id in nested.stderr, nested
        ''')
