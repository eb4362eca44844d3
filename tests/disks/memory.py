"""Members under memory limits raise an alarm, reject growth and recover. None of them is killed."""
import contextlib
import json
import shlex
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from asking import Answer, await_that
from cgroups import Cgroup, scratch_cgroup
from levels import Unavailable
from parts import Run
from rig import MIB, SANITIZED, Cluster, Member

STATE_ALARM = 'the memory for the state'
REJECTION_ALARM = 'has no room for a larger state'


def launch_with(member: Member, launcher: Sequence[str]) -> None:
    if SANITIZED:
        raise Unavailable('sanitizers multiply the memory of a member')
    script = member.volume / 'launch'
    script.write_text(f'#!/bin/sh\nexec {shlex.join([*launcher, str(member.gaveld)])} "$@"\n')
    script.chmod(0o700)
    member.gaveld = script


@contextlib.contextmanager
def in_cgroups(run: Run, limit: int, *options: str) -> Iterator[tuple[Cluster, dict[Member, Cgroup]]]:
    """Three running members. Each limit is on the parent of the member's cgroup, as for a pod."""
    if subprocess.check_output(['stat', '-fc%T', tempfile.gettempdir()]).strip() == b'tmpfs':
        raise Unavailable('data directories in tmpfs would count as memory')
    with scratch_cgroup() as top, Cluster(run, options=options) as cluster:
        cgroups = {member: top.child(member.name) for member in cluster.members}
        for member, cgroup in cgroups.items():
            cgroup.limit(limit)
            launch_with(member, cgroup.child('gaveld').launcher())
        cluster.start()
        yield cluster, cgroups


@contextlib.contextmanager
def neighbour(cgroup: Cgroup, size: int) -> Iterator[None]:
    """Another process that holds this much memory. It exits when its input is closed."""
    program = f'import sys; held = b"x" * {size}; sys.stdin.read()'
    with subprocess.Popen([*cgroup.launcher(), sys.executable, '-c', program], stdin=subprocess.PIPE):
        yield


def is_rejected(answer: Answer) -> bool:
    if answer.status != 507:
        return False
    assert answer.json()['code'] == 'storage-full' and 'memory' in answer.json()['detail']
    return True


def fill(cluster: Cluster) -> None:
    has_warned = False
    for number in range(200):
        has_warned = has_warned or cluster.members[0].has_alarm(STATE_ALARM)
        if is_rejected(cluster.put(f'large/{number}', MIB)):
            assert has_warned, 'no alarm came before the rejection'
            return
        assert all(member.runs() for member in cluster.members)
    raise AssertionError('no write is rejected')


def is_still_full(cluster: Cluster) -> bool:
    """The estimate counts the watch history only once that is committed. A value or two may have left it."""
    for member in cluster.members:
        member.await_state_written()
    return any(is_rejected(cluster.put(f'large/more/{number}', MIB)) for number in range(4))


def await_rejection(cluster: Cluster) -> None:
    await_that('a session is rejected',
               lambda: is_rejected(cluster.members[0].ask('POST', '/v1/sessions', b'{"ttl":"5m"}')))


def delete(cluster: Cluster, folder: str) -> None:
    cluster.members[0].delete(f'/v1/config/{folder}?recursive=true')
    cluster.written = {key: value for key, value in cluster.written.items()
                       if not key.startswith(f'{folder}/')}


def await_no_alarms(cluster: Cluster) -> None:
    await_that('the alarms end', lambda: not any(
        member.has_alarm('memory') or member.has_alarm(REJECTION_ALARM) for member in cluster.members))


def test_full_members_serve_restart_catch_up_and_recover_after_deletes(run: Run) -> None:
    with in_cgroups(run, 256 * MIB, '--log-map-size=32MiB') as (cluster, _):
        first, _second, last = cluster.members
        cluster.write('whole')
        session = first.ask('POST', '/v1/sessions', b'{"ttl":"10m"}').json()['id']
        assert first.ask('PUT', '/v1/locks/held', json.dumps({'session': session}).encode()).ok
        for batch in range(8):
            puts = [{'put': {'key': f'small/{batch}/{number}', 'value': 'v'}} for number in range(125)]
            assert first.ask('POST', '/v1/transactions', json.dumps({'then': puts}).encode()).ok
        assert first.metric('gavel_memory_limit_bytes') == 256 * MIB
        assert first.process
        assert 'THP_enabled:\t1' not in Path(f'/proc/{first.process.pid}/status').read_text()

        fill(cluster)

        assert first.metric('gavel_state_memory_bytes') >= first.metric('gavel_state_memory_bytes_max') * 0.95
        assert first.ask('DELETE', f'/v1/locks/held?session={session}').ok
        cluster.stop(signal.SIGKILL)
        cluster.start()
        cluster.expect_whole()
        assert is_still_full(cluster)

        last.stop()
        for number in range(40):  # The log no longer reaches back to the stopped member.
            cluster.write(f'large/{number % 8}', MIB)
        cluster.start()
        cluster.expect_whole()
        assert last.metric('gavel_snapshots_installed_total') >= 1

        # The history of the small keys is older, and takes many commands to remove.
        delete(cluster, 'small')
        delete(cluster, 'large')
        await_no_alarms(cluster)
        assert cluster.put('again', MIB).ok
        cluster.expect_whole()


def test_overwrites_cost_the_oldest_key_history_but_no_rejection(run: Run) -> None:
    with in_cgroups(run, 256 * MIB) as (cluster, _):
        leader = cluster.leader()
        for number in range(1600):  # 100 MiB, with a share of 80 MiB.
            assert cluster.put(f'key/{number % 50}', MIB // 16, leader).ok

        assert 16 * MIB < leader.metric('gavel_version_bytes') < 64 * MIB
        await_no_alarms(cluster)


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
        cluster.expect_whole()


def test_other_processes_stop_growth_only_when_they_exhaust_a_majority(run: Run) -> None:
    with in_cgroups(run, 512 * MIB) as (cluster, cgroups):
        for number in range(3):
            cluster.write(f'large/{number}', MIB)

        with contextlib.ExitStack() as neighbours:
            def exhaust(member: Member) -> None:
                # A process cannot run in a cgroup v2 that has children.
                size = 476 * MIB - member.metric('gavel_memory_used_bytes')
                neighbours.enter_context(neighbour(cgroups[member].child('neighbour'), size))
                await_that('it raises an alarm', lambda: member.has_alarm('almost out of memory'))

            exhaust(cluster.members[1])
            cluster.write('new')
            exhaust(cluster.members[2])
            await_rejection(cluster)

        await_no_alarms(cluster)
        assert cluster.put('again').ok


def test_a_member_under_a_resource_limit_rejects_growth_and_restarts(run: Run) -> None:
    for limit in f'--data={384 * MIB}', f'--as={704 * MIB}':
        with Cluster(run, 1, ['--log-map-size=64MiB', '--state-map-size=192MiB']) as cluster:
            launch_with(cluster.members[0], ['prlimit', f'--stack={8 * MIB}', limit])
            cluster.start()
            cluster.write('whole')
            fill(cluster)

            cluster.stop(signal.SIGKILL)
            cluster.start()

            cluster.expect_whole()
            assert is_still_full(cluster)
            delete(cluster, 'large')
            await_no_alarms(cluster)
            fill(cluster)
