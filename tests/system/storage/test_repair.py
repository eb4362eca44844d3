"""A running member finds a corrupt row file, and rebuilds its state on disk from memory."""
import contextlib
import os
import subprocess
from pathlib import Path

import pytest

from e2e.storage.helpers import commit, delete_prefix, expect_recovery, fail_each_call, serves_backup
from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.namespaces import MOUNTS
from support.run import Run

pytestmark = pytest.mark.namespace(MOUNTS)


def has_corruption_alarm(member: Member) -> bool:
    return bool(member.alarm('state-file-corrupt') or member.alarm('log-entry-corrupt'))


def corrupt_first_byte(path: Path) -> None:
    with open(path, 'r+b') as file:
        file.write(b'\xff')


def corrupt_largest_file(member: Member) -> None:
    largest = max(member.row_files(), key=lambda each: each.stat().st_size)
    with open(largest, 'r+b') as file:
        file.seek(largest.stat().st_size // 2)
        file.write(b'\xff' * 16)


def merge_all(cluster: Cluster, member: Member) -> None:
    """Leaves all rows in the first file."""
    first = member.row_files()[0]
    await_that('all files are merged', lambda: cluster.put('hot', MIB).ok
               and member.ask('DELETE', '/v1/history?key=hot').ok and not first.exists())


def start_without_space_for_repair(cluster: Cluster) -> Path:
    """Returns the newest file from before the last start, because that start commits a small one at once."""
    member, = cluster.members
    cluster.start()
    for number in range(4):
        cluster.write(f'k{number}', MIB)
    assert member.stop_with_state_written() == 0
    newest = member.row_files()[-1]
    member.leave_free_space(2 * MIB)
    cluster.start()
    return newest


def test_a_corrupt_file_spoils_no_backup_and_is_rebuilt(run: Run) -> None:
    for finder in 'a backup', 'a merge':
        with Cluster(run, seam=True) as cluster:
            member = cluster.members[0]
            cluster.start()
            cluster.write('k', 1_000)
            merge_all(cluster, member)
            # A start could not fall back to a state before this file.
            corrupt_first_byte(member.row_files()[0])

            if finder == 'a backup':
                assert member.ask('GET', '/v1/backup').status == 503
            else:
                merge_all(cluster, member)

            await_that('it is mended', lambda: 'event=state-rebuilt' in member.log())
            assert '.rows is corrupt' in member.log() and not has_corruption_alarm(member)
            assert serves_backup(run, member)
            cluster.lose_power()
            cluster.start()
            cluster.expect_healthy()


@pytest.mark.campaign
def test_a_repair_survives_the_failure_of_each_call(run: Run) -> None:
    def life(_: Run, call: int, how: str) -> bool:
        with Cluster(run, 1, seam=True) as cluster:
            member, = cluster.members
            cluster.start()
            for number in range(4):
                cluster.write(f'k{number}', MIB)
            commit(member)
            newest = member.row_files()[-1]  # A start can fall back to the state before this file.
            corrupt_first_byte(newest)
            corrupt_first_byte(member.seam.kept(newest, '.synced'))
            member.seam.arm(call, how, ':root%data%state')

            assert not member.ask('GET', '/v1/backup').ok

            await_that('it is mended or has ended',
                       lambda: 'event=state-rebuilt' in member.log() or not member.runs())
            return expect_recovery(cluster, member, how)

    fail_each_call(run, life, 4)


def test_a_shutdown_without_space_for_the_repair_reports_the_corruption(run: Run) -> None:
    with Cluster(run, 1, volume_mib=160) as cluster:
        member, = cluster.members
        corrupt_first_byte(start_without_space_for_repair(cluster))
        assert not member.ask('GET', '/v1/backup').ok

        for command in 'member can-stop', 'restart -- false', 'restart --rescue -- false':
            asked = subprocess.run([run.programs / 'gavel', f'--endpoint=http://127.0.0.1:{member.port}',
                                    *command.split()], capture_output=True, text=True, timeout=60)
            assert asked.returncode == 1 and 'has a corrupt state file' in asked.stdout + asked.stderr, asked
        assert member.stop() == 0 and 'event=state-left-corrupt' in member.log()


def test_a_rescue_restarts_a_corrupt_member_if_it_died_but_not_if_it_hangs(run: Run) -> None:
    for signal, is_restarted in ('STOP', False), ('KILL', True):
        with Cluster(run, 1, volume_mib=160) as cluster:
            member, = cluster.members
            corrupt_first_byte(start_without_space_for_repair(cluster))
            assert member.process and not member.ask('GET', '/v1/backup').ok
            (member.directory / 'log/journal').unlink()
            await_that('it is not ready', lambda: not member.ask('GET', '/readyz').ok)
            gavel = [str(run.programs / 'gavel'), f'--endpoint=127.0.0.1:{member.port}']
            check = f'--check=kill -{signal} {member.process.pid}'

            asked = subprocess.run([*gavel, 'restart', '--rescue', '--ready-within=5s', check, '--', 'true'],
                                   capture_output=True, text=True, timeout=60)

            assert ('restarting n1' if is_restarted else 'has a corrupt state file') in asked.stderr, asked


def test_a_member_with_a_corrupt_file_responds_while_its_reserve_stalls(run: Run) -> None:
    with Cluster(run, 1, seam=True, volume_mib=160) as cluster:
        member, = cluster.members
        corrupt_first_byte(start_without_space_for_repair(cluster))
        assert not member.ask('GET', '/v1/backup').ok
        member.seam.arm(1, 'stall-alone', 'reserve:root%data%state%reserve')

        filler = member.volume / 'filler'
        os.truncate(filler, filler.stat().st_size - 4 * MIB)

        await_that('the reserve stalls', member.seam.fired)
        # These requests span many ticks.
        assert all(member.ask('GET', '/v1/config/k0').ok for _ in range(100))


def test_a_corrupt_file_raises_an_alarm_until_there_is_space_to_rebuild_it(run: Run) -> None:
    with Cluster(run, 1, volume_mib=160) as cluster:
        member, = cluster.members
        start_without_space_for_repair(cluster)
        for number in range(40):
            # The idempotency key gives each commit one small row.
            headers = {'Idempotency-Key': f'k{number}'}
            assert member.ask('DELETE', '/v1/config/none', headers=headers).status == 404
            commit(member)
            if number == 1:  # This corrupts a small file, whose merge would fit.
                corrupt_first_byte(member.row_files()[-1])

        assert member.alarm('state-file-corrupt') and len(member.row_files()) < 25
        member.free_volume()
        await_that('it is mended', lambda: not has_corruption_alarm(member))
        member.kill()
        cluster.start()
        cluster.expect_healthy()


def test_a_member_gets_its_snapshot_from_one_whose_file_is_corrupt(run: Run) -> None:
    with Cluster(run, options=['--log-map-size=16MiB']) as cluster:
        source, other, away = cluster.members
        cluster.start()
        away.stop()
        for number in range(24):  # This writes more than the log holds.
            cluster.write(f'k{number}', MIB)
        commit(source)
        other.stop()
        await_that('no merge runs', lambda: not any(source.directory.glob('state/*.new')))
        corrupt_largest_file(source)

        away.start()

        await_that('it is installed', lambda: 'event=snapshot-installed' in away.log())
        assert 'event=state-rebuilt' in source.log()
        cluster.start()
        cluster.expect_healthy()


def start_with_known_corruption(member: Member, free_bytes: int) -> None:
    member.leave_free_space(free_bytes)
    member.start()
    assert member.await_ok('/livez')

    def merges() -> bool:
        return any(member.directory.glob('state/*.rows.*'))

    def has_found_corruption() -> bool:
        await_that('no merge runs', lambda: not merges())
        files = set(member.row_files())
        with contextlib.suppress(FileNotFoundError):
            corrupt_largest_file(member)
        member.ask('GET', '/v1/backup?consistency=stale')
        is_found = bool(member.alarm('state-file-corrupt'))
        assert is_found or merges() or files - set(member.row_files()), 'only a merge takes damage away'
        return is_found
    await_that('it finds the damage', has_found_corruption)


def test_a_member_repairs_a_corrupt_file_before_it_tries_a_snapshot_that_does_not_fit(run: Run) -> None:
    with Cluster(run, options=['--log-map-size=16MiB'], volume_mib=400) as cluster:
        *others, away = cluster.members
        cluster.start()
        for number in range(4):
            cluster.write(f'before{number}', MIB, away)
        assert away.stop() == 0
        for number in range(24):  # This writes more than the log holds.
            cluster.write(f'k{number}', MIB)
        cluster.stop()
        start_with_known_corruption(away, 3 * MIB)

        for member in others:
            member.start()
        await_that('it has fetched', lambda: away.alarm('snapshot-waiting-for-disk'))

        assert away.ask('GET', '/v1/config/before0?consistency=stale').ok
        filler = away.volume / 'filler'
        # This frees only enough space for the member's own state.
        os.truncate(filler, filler.stat().st_size - 16 * MIB)
        await_that('it tries', lambda: 'installing a snapshot' in away.log())
        away.free_volume()
        cluster.expect_healthy()
        assert 'installing a snapshot' in away.log().partition('event=state-rebuilt')[2]


def test_a_snapshot_that_fits_replaces_corrupt_files_whose_repair_does_not(run: Run) -> None:
    with Cluster(run, options=['--log-map-size=16MiB'], volume_mib=400) as cluster:
        first, second, away = cluster.members
        cluster.start()
        for number in range(24):
            cluster.write(f'grown/{number}', MIB, away)
        assert away.stop_with_state_written() == 0
        delete_prefix(cluster)
        for number in range(24):  # This writes more than the log holds.
            cluster.write('hot', MIB)
            for key in 'hot', f'grown/{number}':
                first.delete(f'/v1/history?key={key}')
        cluster.stop()
        start_with_known_corruption(away, 16 * MIB)

        first.start()
        second.start()

        await_that('it is installed', lambda: 'event=snapshot-installed' in away.log())
        assert not has_corruption_alarm(away) and 'event=state-rebuilt' not in away.log()
        away.free_volume()
        cluster.expect_healthy()
