"""AsyncGavel serves many waiting tasks with a few threads and a bounded number of connections."""
import signal
import textwrap

import pytest

from e2e.clients.driver import one_member, setup_for
from e2e.clients.test_python import program
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

HELPERS = '''
import resource

async def until(condition, seconds=30):
    async with asyncio.timeout(seconds):
        while not await condition():
            await asyncio.sleep(0.1)

async def until_queued(length, name='deploy'):
    async def is_queued():
        return (await gavel.inspect_lock(name)).queue_length == length
    await until(is_queued)

async def expect_headroom():
    began = time.monotonic()
    async with gavel.lock('free', timeout=0):
        await gavel.get('key')
    print('a free lock and a get took', time.monotonic() - began)
    assert time.monotonic() - began < 2
    assert threading.active_count() < 8 and len(os.listdir('/proc/self/fd')) < FILES * 3 / 4

resource.setrlimit(resource.RLIMIT_NOFILE, (FILES, FILES))
gavel = AsyncGavel()
asyncio.run(main())
'''


def run_tasks(run: Run, files: int, main: str) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup:
        with program(setup, f'FILES = {files}\n{textwrap.dedent(main)}{HELPERS}', seconds=90) as process:
            assert process.stdout
            process.wait(90)
            print(process.stdout.read())


def test_1000_waiters_and_1000_watches_work_with_1024_files_and_hand_over_promptly_in_order(run: Run) -> None:
    run_tasks(run, 1024, '''
        async def main():
            served, started = [], []
            async def wait():
                async with gavel.lock('deploy') as lock:
                    served.append((lock.session.id, time.monotonic()))
            async def watch(number):
                async for step in gavel.watch(f'app/{number}/'):
                    if isinstance(step, Reset):
                        started.append(number)
                    elif step.changes:
                        return
            async def have_started():
                return len(started) == 1000

            holder = await gavel.acquire('deploy')
            waiters = [asyncio.create_task(wait()) for _ in range(1000)]
            await until_queued(1000)
            order = [each.session for each in (await gavel.inspect_lock('deploy')).waiters]
            watches = [asyncio.create_task(watch(number)) for number in range(1000)]
            await until(have_started)
            await expect_headroom()

            for first in range(0, 1000, 100):
                puts = [{'put': {'key': f'app/{first + each}/key', 'value': 1}} for each in range(100)]
                await gavel.transact([], puts)
            await asyncio.wait_for(asyncio.gather(*watches), 5)

            assert await holder.release()
            await asyncio.gather(*waiters)
            assert [session for session, _ in served] == order
            slowest = max(after - before for (_, before), (_, after) in zip(served, served[1:]))
            print('1000 hand-offs took', served[-1][1] - served[0][1], 'and the slowest', slowest)
            assert slowest < 1.5
        ''')


def test_waiters_without_a_connection_get_their_locks_time_out_and_can_be_cancelled(run: Run) -> None:
    run_tasks(run, 128, '''
        async def main():
            # With this TTL, no keep-alive reveals a grant.
            async with gavel.session(300) as session:
                holders = [await gavel.acquire(f'lock{each}', session=session) for each in range(40)]
                waiters = [asyncio.create_task(gavel.acquire(f'lock{each}', ttl=300)) for each in range(40)]
                for each in range(40):
                    await until_queued(1, f'lock{each}')
                await expect_headroom()
                await holders[-1].release()
                assert await (await asyncio.wait_for(waiters.pop(), 5)).release()

                try:
                    await gavel.acquire('lock0', timeout=1)
                    os._exit(3)
                except LockTimeout:
                    assert (await gavel.inspect_lock('lock0')).queue_length == 1
                for waiter in waiters:
                    waiter.cancel()
                await asyncio.wait(waiters)
                assert not any([(await gavel.inspect_lock(f'lock{each}')).waiters for each in range(40)])
        ''')


def test_more_caches_than_connections_stay_ready(run: Run) -> None:
    run_tasks(run, 128, '''
        async def main():
            states = []
            caches = [await gavel.cache(f'app/{each}/', on_state=states.append) for each in range(200)]
            await expect_headroom()
            # Only a poll that has ended brings a cache to the revision of another key.
            for _ in range(4):
                revision = await gavel.put('other', 1)
                await asyncio.gather(*(cache.wait_for(revision, 4) for cache in caches))
            assert not states and {cache.state for cache in caches} == {'ready'}
        ''')


def test_6_waiters_without_a_connection_keep_their_order_when_their_member_freezes(run: Run) -> None:
    main = textwrap.dedent('''
        async def main():
            served = []
            async def wait():
                async with gavel.lock('deploy', ttl=9) as lock:
                    served.append(lock.session.id)
            holder = await gavel.acquire('deploy', ttl=9)
            waiters = [asyncio.create_task(wait()) for _ in range(60)]
            await until_queued(60)
            order = [each.session for each in (await gavel.inspect_lock('deploy')).waiters]
            print('queued')
            await until(lambda: gavel.get('frozen'))
            await gavel.acquire('control', ttl=9, hold_at_most=0)
            await gavel.acquire('control')  # A whole TTL has passed.
            assert await holder.release()
            await asyncio.gather(*waiters)
            assert served == order
        ''')
    source = f'FILES = 128{main}{HELPERS}'
    with setup_for(run, 'python') as setup, program(setup, source, seconds=90) as tasks:
        assert tasks.stdout and tasks.stdout.readline() == 'queued\n'
        setup.cluster.members[0].send(signal.SIGSTOP)
        setup.write({'frozen': ''})
