"""When a volume cannot hold a second copy of the state, the member reclaims the space of stale rows or
abandons a snapshot."""
import collections
import concurrent.futures
import http.client
import os
import re
import threading
from pathlib import Path

import pytest

from e2e.storage.helpers import commit, expect_recovery, fail_each_call, serves_backup
from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.namespaces import MOUNTS
from support.run import Run

pytestmark = pytest.mark.namespace(MOUNTS)


def logs_enough_space(log: str) -> bool:
    """Returns whether a volume alarm was cleared without another one replacing it at the same reading."""
    changes = re.findall(r'code=(\S+) severity=\S+ free_bytes=(\d+) event=alarm-(\w+)', log)
    assert changes, 'the log has no alarm about the volume'
    for (code, free, change), (next_code, next_free, _) in zip(changes, [*changes[1:], ('', '', '')]):
        if change == 'cleared' and (next_free != free or next_code == code):
            return True
    return False


def write_keys(cluster: Cluster, count: int, size: int, through: Member | None = None) -> None:
    for number in range(count):
        cluster.write(f'k{number}', size, through)


def has_little_stale(member: Member) -> bool:
    is_merging = any(member.directory.glob('state/*.rows.*'))
    return not is_merging and member.file_bytes('state') < member.metric('gavel_state_bytes') * 5 // 4


def start_with_little_free_space(cluster: Cluster, keys: int) -> Member:
    member, = cluster.members
    cluster.start()
    cluster.expect_healthy()  # Later the member rejects new keys.
    write_keys(cluster, keys, MIB // 4)
    for _ in range(2):  # In the first round, merging stale rows frees more space.
        assert member.stop_with_state_written() == 0
        member.leave_free_space(20 * MIB)
        cluster.start()
        await_that('it has merged', lambda: has_little_stale(member))
    return member


def keep_backups_open(member: Member, has_ended: threading.Event) -> None:
    """Replaces each backup that the member aborts with a new one at once."""
    unread: collections.deque[http.client.HTTPResponse] = collections.deque(maxlen=3)
    while not has_ended.wait(0.02):
        connection = member.connect()
        connection.request('GET', '/v1/backup?consistency=stale')
        backup = connection.getresponse()
        assert backup.status in (200, 503)
        if backup.status == 200:
            unread.append(backup)


@pytest.mark.campaign
def test_a_state_is_overwritten_repeatedly_with_a_fraction_of_its_size_free(run: Run) -> None:
    with Cluster(run, 1, ['--log-map-size=32MiB'], volume_mib=1024) as cluster:
        member = start_with_little_free_space(cluster, 400)
        parts: list[Path] = []

        for number in range(4000 if run.long else 800):
            cluster.write(f'k{number % 400}', MIB // 4)
            parts += member.directory.glob('state/*.part')

        cluster.expect_healthy()
        assert parts and 'code=disk-full ' not in member.log()
        assert member.stop() == 0
        cluster.start()
        cluster.expect_healthy()


def test_backups_that_pin_needed_disk_space_are_aborted(run: Run) -> None:
    with Cluster(run, 1, ['--log-map-size=32MiB'], volume_mib=1024) as cluster:
        member = start_with_little_free_space(cluster, 200)
        link = member.volume / 'link'
        assert member.stop_with_state_written() == 0
        os.link(member.row_files()[0], link)
        cluster.start()
        write_keys(cluster, 20, MIB // 4)  # A step that is due meanwhile must not spare later backups.
        has_ended = threading.Event()

        with concurrent.futures.ThreadPoolExecutor() as pool:
            backups = pool.submit(keep_backups_open, member, has_ended)
            try:
                await_that('a backup is open', lambda: 'event=backup\n' in member.log())
                link.unlink()
                write_keys(cluster, 200, MIB // 4)
            finally:
                has_ended.set()
            backups.result()

        cluster.expect_healthy()
        assert any('event=backups-aborted' in line and 'map_bytes' not in line
                   for line in member.log().splitlines())
        await_that('it gives a whole backup', lambda: serves_backup(run, member))


def test_stale_rows_are_reclaimed_to_make_space_for_a_snapshot(run: Run) -> None:
    with Cluster(run, 1, ['--log-map-size=16MiB'], volume_mib=1024) as cluster:
        leader, = cluster.members
        cluster.start()
        write_keys(cluster, 400, MIB // 4)
        commit(leader)
        away = cluster.add('learner')  # Its state begins as one file.
        cluster.start()
        write_keys(cluster, 14, MIB // 4, away)
        commit(away)
        away_bytes = away.metric('gavel_state_bytes')
        assert away.stop() == 0
        stale_bytes = away.file_bytes('state') - away_bytes
        assert 4 * MIB < stale_bytes < away_bytes / 8, f'no merge may be due with {stale_bytes} bytes'
        for _ in range(200):  # This writes more than the log holds.
            cluster.write('hot', MIB // 8)
        commit(leader)
        away.leave_free_space(leader.metric('gavel_state_bytes') - stale_bytes // 2)

        cluster.start()

        cluster.expect_healthy()
        assert away.metric('gavel_snapshots_installed_total') >= 1


def test_a_member_drops_a_snapshot_that_does_not_fit_for_a_newer_smaller_one(run: Run) -> None:
    with Cluster(run, 1, ['--log-map-size=16MiB'], volume_mib=1024) as cluster:
        leader, = cluster.members
        cluster.start()
        away = cluster.add('learner')
        cluster.start()
        cluster.expect_healthy()
        assert away.stop() == 0
        for number in range(200):  # This writes more than the log holds.
            assert leader.ask('PUT', f'/v1/config/bulk/{number}', b'v' * (MIB // 4)).ok
        commit(leader)
        away.leave_free_space(30 * MIB)
        away.start()
        await_that('the snapshot does not fit', lambda: 'code=disk-full ' in away.log())

        def has_fetched_again() -> bool:
            assert away.ask('GET', '/readyz').status == 503
            return away.log().count('event=snapshot-installing') > installs

        installs = away.log().count('event=snapshot-installing')
        await_that('it has fetched anew', has_fetched_again)
        await_that('nobody counts on it', lambda: leader.alarm('member-disk-unwritable'))
        assert leader.ask('DELETE', '/v1/config/bulk?recursive=true').ok
        for number in range(200):
            assert leader.ask('DELETE', f'/v1/history?key=bulk/{number}').ok
        commit(leader)

        cluster.expect_healthy()
        assert 'event=snapshot-no-space' in away.log()
        assert not logs_enough_space(away.log().partition('event=snapshot-no-space')[0])
        assert away.ask('GET', '/v1/config/bulk/7').status == 404


@pytest.mark.campaign
def test_a_merge_in_place_survives_the_failure_of_each_call(run: Run) -> None:
    failed: list[str] = []

    def life(_: Run, call: int, how: str) -> bool:
        with Cluster(run, 1, seam=True, volume_mib=160) as cluster:
            member, = cluster.members
            cluster.start()
            for count in 6, 5:
                write_keys(cluster, count, MIB // 4)
                commit(member)
            assert member.stop() == 0
            member.leave_free_space(3 * MIB)
            oldest = member.row_files()[0]
            member.seam.arm(call, how, ':root%data%state')
            member.start()
            if member.serves():
                cluster.put('small')
                commit(member)
            await_that('it has merged or failed', lambda: member.seam.fired() or not oldest.exists())
            failed.append(member.seam.fired())
            member.free_volume()
            fired = expect_recovery(cluster, member, how)
            await_that('no merge is left', lambda: not any(member.directory.glob('state/*.rows.*')))
            return fired

    fail_each_call(run, life, 3)
    assert any(call.endswith('.part') for call in failed), 'nothing was merged in place'
