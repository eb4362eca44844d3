"""Members under memory limits raise an alarm, reject growth and recover. None of them is killed."""
import contextlib
import json
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from support.asking import Answer, await_that
from support.cluster import Cluster
from support.levels import PREVIOUS, gaveld_of, released_file
from support.member import MIB, Member
from support.proxy import Proxy
from support.run import Run
from system.storage.cgroups import Cgroup, launch_with, scratch_cgroup

pytestmark = pytest.mark.unsanitized('sanitizers multiply the memory of a member')

STATE_ALARM = 'state-memory-usage'
REJECTION_ALARMS = ('member-storage-full', 'disk-space-insufficient')


@contextlib.contextmanager
def in_cgroups(run: Run, limit: int, *options: str,
               size: int = 3) -> Iterator[tuple[Cluster, dict[Member, Cgroup]]]:
    """Yields running members. Each limit is on the parent of the member's cgroup, as for a pod."""
    if subprocess.check_output(['stat', '-fc%T', tempfile.gettempdir()]).strip() == b'tmpfs':
        pytest.skip('data directories in tmpfs would count as memory')
    with scratch_cgroup() as top, Cluster(run, size, options) as cluster:
        cgroups = {member: top.child(member.name) for member in cluster.members}
        for member, cgroup in cgroups.items():
            cgroup.limit(limit)
            launch_with(member, cgroup.child('gaveld').launcher())
        cluster.start()
        yield cluster, cgroups


@contextlib.contextmanager
def neighbour(cgroup: Cgroup, size: int) -> Iterator[None]:
    """Runs another process that holds this much memory. It exits when its input is closed."""
    program = f'import sys; held = b"x" * {size}; sys.stdin.read()'
    with subprocess.Popen([*cgroup.launcher(), sys.executable, '-c', program], stdin=subprocess.PIPE):
        yield


def is_rejected(answer: Answer) -> bool:
    if answer.status != 507:
        return False
    assert answer.json()['code'] == 'storage-full' and 'memory' in answer.json()['detail']
    return True


def fill(cluster: Cluster) -> None:
    """Writes until rejections persist. The first ones discard older watch history, which makes space."""
    has_warned, rejections = False, 0
    for number in range(400):
        has_warned = has_warned or bool(cluster.members[0].alarm(STATE_ALARM))
        rejections = rejections + 1 if is_rejected(cluster.put(f'large/{number}', MIB)) else 0
        assert has_warned or not rejections, 'no alarm came before the rejection'
        if rejections == 17:
            return
        assert all(member.runs() for member in cluster.members)
    raise AssertionError('no write is rejected')


def is_still_full(cluster: Cluster) -> bool:
    """A value or two may have left the watch history."""
    return any(is_rejected(cluster.put(f'large/more/{number}', MIB)) for number in range(4))


def await_rejection(cluster: Cluster) -> None:
    await_that('a session is rejected',
               lambda: is_rejected(cluster.members[0].ask('POST', '/v1/sessions', b'{"ttl":"5m"}')))


def delete(cluster: Cluster, folder: str) -> None:
    cluster.members[0].delete(f'/v1/config/{folder}?recursive=true')
    cluster.written = {key: value for key, value in cluster.written.items()
                       if not key.startswith(f'{folder}/')}


def put_many(member: Member, folder: str, count: int, value: str) -> Answer:
    puts = [{'put': {'key': f'{folder}/{number}', 'value': value}} for number in range(count)]
    return member.ask('POST', '/v1/transactions', json.dumps({'then': puts}).encode())


def await_no_alarms(cluster: Cluster) -> None:
    codes = STATE_ALARM, 'memory-low', 'memory-exhausted', *REJECTION_ALARMS
    await_that('the alarms end', lambda: not any(
        alarm['code'] in codes for member in cluster.members for alarm in member.status()['active_alarms']))


def test_full_members_serve_restart_catch_up_and_recover_after_deletes(run: Run) -> None:
    with in_cgroups(run, 256 * MIB, '--log-map-size=32MiB') as (cluster, _):
        first, _second, last = cluster.members
        cluster.write('whole')
        session = first.ask('POST', '/v1/sessions', b'{"ttl":"10m"}').json()['id']
        assert first.ask('PUT', '/v1/locks/held', json.dumps({'session': session}).encode()).ok
        for batch in range(8):
            assert put_many(first, f'small/{batch}', 125, 'v').ok
        assert first.metric('gavel_memory_limit_bytes') == 256 * MIB
        assert first.process
        assert 'THP_enabled:\t1' not in Path(f'/proc/{first.process.pid}/status').read_text()

        fill(cluster)

        assert first.metric('gavel_state_memory_bytes') >= first.metric('gavel_state_memory_bytes_max') * 0.95
        assert first.ask('DELETE', f'/v1/locks/held?session={session}').ok
        cluster.stop(signal.SIGKILL)
        cluster.start()
        cluster.expect_healthy()
        assert is_still_full(cluster)

        last.stop()
        for number in range(40):  # The log no longer reaches back to the stopped member.
            cluster.write(f'large/{number % 8}', MIB)
        cluster.start()
        cluster.expect_healthy()
        assert last.metric('gavel_snapshots_installed_total') >= 1

        # The history of the small keys is older, and takes many commands to remove.
        delete(cluster, 'small')
        delete(cluster, 'large')
        await_no_alarms(cluster)
        assert cluster.put('again', MIB).ok
        cluster.expect_healthy()


def test_a_member_without_memory_for_a_snapshot_waits_until_its_limit_is_raised(run: Run) -> None:
    with in_cgroups(run, 1024 * MIB, '--log-map-size=32MiB') as (cluster, cgroups):
        last = cluster.members[2]
        for batch in range(130):
            assert put_many(cluster.members[0], f'large/{batch}', 100, 'v' * 10_000).ok
        last.await_state_written()
        last.stop()
        for number in range(40):  # The log no longer reaches back to the stopped member.
            cluster.write(f'more/{number % 2}', MIB)
        cgroups[last].limit(320 * MIB)

        last.start()

        assert last.await_ok('/livez')
        await_that('it has begun again', lambda: not last.runs()
                   or last.metric('gavel_snapshot_bytes_received_total') > 250 * MIB)
        assert last.runs() and last.alarm('memory-exhausted')
        cgroups[last].limit(1024 * MIB)
        cluster.expect_healthy()
        await_no_alarms(cluster)


def test_overwrites_cost_the_oldest_key_history_but_no_rejection(run: Run) -> None:
    with in_cgroups(run, 256 * MIB) as (cluster, _):
        leader = cluster.leader()
        for number in range(1600):  # This writes 100 MiB, and the state's share is 80 MiB.
            assert cluster.put(f'key/{number % 50}', MIB // 16, leader).ok

        assert 16 * MIB < leader.metric('gavel_version_bytes') < 64 * MIB
        await_no_alarms(cluster)


def test_concurrent_transactions_do_not_outrun_the_removal_of_key_history(run: Run) -> None:
    with in_cgroups(run, 256 * MIB) as (cluster, _):
        leader = cluster.leader()

        def overwrite(writer: int) -> None:
            for turn in range(160):  # All writers together replace 128,000 values, or 100 MiB.
                assert put_many(leader, f'key/{writer}/{turn % 2}', 100, f'{turn:256}').ok
                assert turn % 8 or leader.ask('PUT', f'/v1/locks/{writer}/{turn}?ttl=5s').ok

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(overwrite, range(8)))

        assert 16 * MIB < leader.metric('gavel_version_bytes') < 64 * MIB


def test_the_queue_for_a_slow_follower_fits_the_memory_of_the_leader(run: Run) -> None:
    # The link keeps moving, because the leader closes one that stalls for 3 s, and frees its queue.
    options = '--peer-queue=1GiB', '--election-timeout=8s'
    with scratch_cgroup() as top, Cluster(run, 3, options) as cluster, contextlib.ExitStack() as held:
        links = {each.name: held.enter_context(Proxy(each.peer_port, 1024 * MIB)) for each in cluster.members}
        cluster.set_initial_cluster({name: f'127.0.0.1:{link.port}' for name, link in links.items()})
        for member in cluster.members:
            cgroup = top.child(member.name)
            cgroup.limit(256 * MIB)
            launch_with(member, cgroup.launcher())
        cluster.start()
        leader = cluster.leader()
        next(link for name, link in links.items() if name != leader.name).bytes_per_second = MIB // 4

        def drops_messages_after_put(number: int) -> bool:
            assert cluster.put(f'key/{number % 4}', MIB, leader).ok
            return leader.metric('gavel_peer_messages_dropped_total') > 0

        # The queue may take 8 MiB under this limit. Without the limit, all these values would fit.
        assert any(map(drops_messages_after_put, range(200)))
        assert leader.runs()


def test_plain_idempotency_keys_leave_memory_for_locks_and_other_writes(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = cluster.members[0]
        launch_with(member, ['prlimit', f'--stack={8 * MIB}', f'--data={448 * MIB}'])
        cluster.start()
        # This leaves the watch history, and 25 MiB or some 130,000 keys, below seven eighths of the share.
        keys_max = member.metric('gavel_state_memory_bytes_max') // 8 * 7 - 45 * MIB
        for number in range(keys_max // 5 * 4 // MIB):
            cluster.write(f'large/{number}', MIB)

        def run_program(program: Path, command: str, *words: str) -> bytes:
            return subprocess.check_output([program, command, f'--endpoint=127.0.0.1:{member.port}', *words])

        def load_is_limited() -> bool:
            options = '--json', '--keys=1', '--clients=128', '--idempotency=plain', '--duration=2s'
            result = json.loads(run_program(run.programs / 'gavel-bench', 'put', *options))[0]
            assert 'storage-full' not in result['error_codes']
            return 'limit-reached' in result['error_codes'] | result['retries']

        await_that('plain keys are refused', load_is_limited, 180)

        assert member.alarm(STATE_ALARM) and not any(map(member.alarm, REJECTION_ALARMS))
        assert member.ask('PUT', '/v1/locks/free?ttl=1m', headers={'Idempotency-Key': 'lock'}).ok
        run_program(run.programs / 'gavel', 'put', 'new', 'value')
        for command in 'lock job -- true', 'session new', f'rm large/{PREVIOUS}':
            run_program(released_file(PREVIOUS, 'gavel'), *command.split())


def test_the_limit_of_one_follower_stops_concurrent_writers_until_it_is_raised(run: Run) -> None:
    with in_cgroups(run, 1024 * MIB) as (cluster, cgroups):
        leader = cluster.leader()
        follower = next(member for member in cluster.members if member is not leader)
        cgroups[follower].limit(256 * MIB)
        await_that('it reads its limit', lambda: follower.metric('gavel_state_memory_bytes_max') == 80 * MIB)

        with ThreadPoolExecutor(16) as pool:
            answers = list(pool.map(lambda number: cluster.put(f'large/{number}', MIB, leader), range(120)))

        assert any(map(is_rejected, answers)) and follower.serves()
        cgroups[follower].limit(1024 * MIB)
        await_no_alarms(cluster)
        assert cluster.put('again', MIB).ok
        cluster.expect_healthy()


@contextlib.contextmanager
def exhausted(member: Member, cgroup: Cgroup) -> Iterator[None]:
    """Another process takes nearly all of a limit of 512 MiB."""
    # A process cannot run in a cgroup v2 that has children.
    with neighbour(cgroup.child('neighbour'), 476 * MIB - member.metric('gavel_memory_used_bytes')):
        await_that('it raises an alarm', lambda: member.alarm('memory-exhausted'))
        yield


def test_other_processes_stop_growth_only_when_they_exhaust_a_majority(run: Run) -> None:
    with in_cgroups(run, 512 * MIB) as (cluster, cgroups):
        _first, second, third = cluster.members
        for number in range(24):
            cluster.write(f'large/{number}', MIB)
        for member in cluster.members:
            member.await_state_written()

        with exhausted(second, cgroups[second]):
            cluster.write('new')
            with exhausted(third, cgroups[third]):
                await_rejection(cluster)

        await_no_alarms(cluster)
        assert cluster.put('again').ok


def test_other_processes_cost_a_small_state_neither_writes_nor_history(run: Run) -> None:
    with in_cgroups(run, 512 * MIB, size=1) as (cluster, cgroups):
        member = cluster.members[0]
        for _ in range(5):
            cluster.write('edited')

        with exhausted(member, cgroups[member]):
            cluster.write('new')
            cluster.write('newer')

        assert member.metric('gavel_versions') == 4


def test_the_pages_of_lmdb_do_not_count_as_memory_before_or_during_the_upgrade(run: Run) -> None:
    with scratch_cgroup() as cgroup, Cluster(run, 1) as cluster:
        member = cluster.members[0]
        member.gaveld = gaveld_of(1)
        cluster.start()
        for _ in range(5):
            cluster.write('edited')
        for batch in range(140):  # Each value takes a page of its own, which is twice its size.
            assert put_many(member, f'key/{batch}', 100, 'v' * 2100).ok
        cluster.stop()

        cgroup.limit(256 * MIB)
        member.gaveld = run.programs / 'gaveld'
        launch_with(member, cgroup.launcher())
        cluster.start()
        cluster.write('before')
        subprocess.check_output([run.programs / 'gavel', 'upgrade', f'--endpoint=127.0.0.1:{member.port}'])
        await_that('the state moves to files', lambda: 'state-migrated' in member.log()
                   and member.has_reserve())
        cluster.write('after')

        assert member.metric('gavel_versions') == 4


def test_a_member_under_a_resource_limit_rejects_growth_and_restarts(run: Run) -> None:
    for limit in f'--data={384 * MIB}', f'--as={480 * MIB}':
        with Cluster(run, 1, ['--log-map-size=64MiB', '--state-map-size=192MiB']) as cluster:
            launch_with(cluster.members[0], ['prlimit', f'--stack={8 * MIB}', limit])
            cluster.start()
            cluster.write('whole')
            fill(cluster)
            share = cluster.members[0].metric('gavel_state_memory_bytes_max')

            cluster.stop(signal.SIGKILL)
            cluster.start()

            # Each thread that the first measurement misses adds 2.6 MiB.
            assert abs(cluster.members[0].metric('gavel_state_memory_bytes_max') - share) < 2 * MIB
            cluster.expect_healthy()
            assert is_still_full(cluster)
            delete(cluster, 'large')
            await_no_alarms(cluster)
            fill(cluster)
