"""Small file systems fill up and are freed. No member may exit."""
import itertools
import os
import re
import shutil
import subprocess

import pytest

from e2e.storage.helpers import commit, delete_prefix, is_quiet
from support.asking import await_that
from support.cluster import Cluster
from support.member import FOR_LARGE_VALUES, MIB, Member
from support.namespaces import MOUNTS
from support.run import Run

pytestmark = pytest.mark.namespace(MOUNTS)


def has_volume_alarm(member: Member) -> bool:
    codes = {alarm['code'] for alarm in member.status()['active_alarms']}
    return bool(codes & {'disk-space-low', 'disk-space-insufficient', 'disk-full'})


def logs_enough_space(log: str) -> bool:
    """Returns whether a volume alarm was cleared without another one replacing it at the same reading."""
    changes = re.findall(r'code=(\S+) severity=\S+ free_bytes=(\d+) event=alarm-(\w+)', log)
    assert changes, 'the log has no alarm about the volume'
    for (code, free, change), (next_code, next_free, _) in zip(changes, [*changes[1:], ('', '', '')]):
        if change == 'cleared' and (next_free != free or next_code == code):
            return True
    return False


def grow_until_refused(cluster: Cluster) -> None:
    warned = False
    for number in range(2000):
        warned = warned or any(has_volume_alarm(member) for member in cluster.members)
        answer = cluster.put(f'grown/{number}', MIB // 2)
        if answer.status == 507:
            assert answer.json()['code'] == 'storage-full'
            assert warned, 'no alarm came before the refusal'
            return
        assert all(member.runs() for member in cluster.members)
    raise AssertionError('nothing is refused')


@pytest.mark.campaign
def test_the_log_stays_within_its_share_of_the_volume(run: Run) -> None:
    with Cluster(run, volume_mib=200) as cluster:
        cluster.start()
        cluster.expect_healthy()
        for number in range(3000 if run.long else 500):
            cluster.write(f'k{number % 8}', 500_000)
        cluster.expect_healthy()
        for member in cluster.members:
            assert member.file_bytes('log') <= 50 * MIB
            assert 'code=disk-full ' not in member.log()


@pytest.mark.campaign
def test_a_state_that_fills_the_volumes_is_refused_and_can_be_deleted(run: Run) -> None:
    with Cluster(run, volume_mib=200) as cluster:
        cluster.start()
        for _ in range(5 if run.long else 1):
            grow_until_refused(cluster)
            delete_prefix(cluster)
            cluster.write('grown/again', MIB)
        cluster.expect_healthy()


def test_deleting_a_state_that_fills_its_share_leaves_space_for_compaction(run: Run) -> None:
    """The deleted values are written again as key history, next to the files that still hold them."""
    with Cluster(run, 1, volume_mib=200) as cluster:
        member, = cluster.members
        cluster.start()
        for _ in range(3):
            grow_until_refused(cluster)

            delete_prefix(cluster)

            cluster.write('grown/again', MIB)
        cluster.expect_healthy()
        assert 'code=disk-full ' not in member.log()


def test_a_member_without_space_for_a_compaction_waits_until_space_is_freed(run: Run) -> None:
    with Cluster(run, 1, ['--log-map-size=32MiB'], volume_mib=1024) as cluster:
        member, = cluster.members
        cluster.start()
        for number in range(200):
            cluster.write(f'k{number}', MIB // 4)
        assert member.stop_with_state_written() == 0
        member.leave_free_space(20 * MIB)
        cluster.start()
        numbers = itertools.cycle(range(200))

        await_that('overwritten rows fill the volume',
                   lambda: not cluster.put(f'k{next(numbers)}', MIB // 4).ok and member.alarm('disk-full'))

        member.free_volume()
        cluster.expect_healthy()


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
        await_that('it has fetched again', has_fetched_again)
        await_that('nobody counts on it', lambda: leader.alarm('member-disk-unwritable'))
        assert leader.ask('DELETE', '/v1/config/bulk?recursive=true').ok
        for number in range(200):
            assert leader.ask('DELETE', f'/v1/history?key=bulk/{number}').ok
        commit(leader)

        cluster.expect_healthy()
        assert 'event=snapshot-no-space' in away.log()
        assert not logs_enough_space(away.log().partition('event=snapshot-no-space')[0])
        assert away.ask('GET', '/v1/config/bulk/7').status == 404


def test_a_member_that_was_offline_catches_up_with_a_full_state(run: Run) -> None:
    with Cluster(run, volume_mib=200) as cluster:
        cluster.start()
        cluster.expect_healthy()
        grow_until_refused(cluster)
        away = cluster.members[2]
        away.stop()
        for number in range(100):
            cluster.write(f'grown/{number % 8}', MIB // 2)

        cluster.start()

        cluster.expect_healthy()
        assert away.metric('gavel_snapshots_installed_total') >= 1


def test_one_full_volume_stops_only_its_member_until_space_is_freed(run: Run) -> None:
    with Cluster(run, options=['--request-timeout=3s', *FOR_LARGE_VALUES], volume_mib=600) as cluster:
        cluster.start()
        full = cluster.leader()
        other = next(member for member in cluster.members if member is not full)
        assert not has_volume_alarm(full)
        connection = full.connect(5)
        connection.request('GET', '/v1/watch?key=w')
        watcher = connection.getresponse()
        full.fill_volume()
        await_that('it raises an alarm', lambda: full.alarm('disk-space-low'))
        assert full.metric('gavel_volume_free_bytes') < 64 * MIB

        for number in range(75):
            cluster.write(f'k{number}', MIB, other)

        await_that('it waits', lambda: full.alarm('disk-full'))
        assert full.ask('GET', '/readyz').status == 503
        assert cluster.put('refused', through=full).status == 503
        cluster.write('missed', through=other)
        await_that('it sends watchers on', lambda: full.ask('GET', '/v1/watch?key=w&wait=5s').status == 503)
        assert watcher.read().startswith(b'event: bookmark'), 'the stream has ended'
        await_that('the others know', lambda: other.alarm('member-disk-unwritable'))
        await_that('it counts no more', lambda: other.ask('GET', '/v1/health').json()['alive'] == 2)
        assert full.ask('GET', '/v1/health').json()['alive'] == 2
        assert other.ask('DELETE', f'/v1/members/{other.status()["member_id"]}').status == 409
        elections, full_id = full.metric('gavel_elections_total'), full.status()['member_id']
        assert other.ask('POST', '/v1/leader?force=true', b'{"member_id":%d}' % full_id).status > 500
        assert full.metric('gavel_elections_total') == elections
        # A merge that finishes meanwhile needs the space that the backup holds, and aborts it.
        await_that('it serves a backup', lambda: full.ask('GET', '/v1/backup?consistency=stale').ok)
        await_that('others grant locks', lambda: other.ask('PUT', '/v1/locks/deploy?ttl=60s').ok)
        full.free_volume()
        cluster.expect_healthy()
        await_that('the alarm ends', lambda: not has_volume_alarm(full))


def test_members_use_their_reserves_when_other_programs_fill_all_volumes(run: Run) -> None:
    with Cluster(run, volume_mib=300) as cluster:
        cluster.start()
        cluster.expect_healthy()
        for member in cluster.members:
            member.fill_volume()
        grow_until_refused(cluster)
        cluster.stop()
        cluster.start()
        cluster.expect_healthy()

        for member in cluster.members:
            member.free_volume()

        cluster.write('more', MIB)
        cluster.expect_healthy()


def test_the_reserve_holds_what_a_small_delete_writes(run: Run) -> None:
    with Cluster(run, 1, volume_mib=1024) as cluster:
        member, = cluster.members
        cluster.start()
        for number in range(40):
            cluster.write(f'grown/{number}', MIB)
        assert member.stop_with_state_written() == 0
        cluster.start()
        member.fill_volume()

        delete_prefix(cluster)

        assert member.stop() == 0, 'the state has found no room'


def test_a_conversion_without_space_names_the_missing_bytes_and_changes_nothing(run: Run) -> None:
    with Cluster(run, 1, volume_mib=256, level=1) as cluster:
        member, = cluster.members
        cluster.start()
        for number in range(10):
            cluster.write(f'k{number}', MIB)
        cluster.stop()
        member.leave_free_space(2 * MIB)
        tables, filler = member.directory / 'state/data.mdb', member.volume / 'filler'
        before = tables.read_bytes()
        member.gaveld = run.programs / 'gaveld'

        member.start()

        assert member.wait() == 1
        missing, = re.findall(r'needs (\d+) more bytes', member.log())
        assert sorted(os.listdir(tables.parent)) == ['data.mdb', 'lock.mdb'] and tables.read_bytes() == before
        os.truncate(filler, filler.stat().st_size - int(missing) - MIB // 4)  # Each start adds to the log.
        member.start()
        assert member.await_ok('/livez') and member.row_files()
        member.free_volume()
        cluster.expect_healthy()


def test_merges_use_the_reserve_and_restore_it(run: Run) -> None:
    for restarts in False, True:
        with Cluster(run, 1, ['--log-map-size=32MiB'], volume_mib=1024) as cluster:
            member, = cluster.members
            cluster.start()
            # A merge needs space for a second copy, so the state must not grow once the volume is full.
            for _ in range(640):  # This fills both histories, with about 40 MiB.
                cluster.write('hot', MIB // 16)
            reserve = member.directory / 'state/reserve'

            def is_reserve_full() -> bool:
                return reserve.stat().st_blocks * 512 >= 64 * MIB

            def is_space_reserved() -> bool:
                # A member leaves about 16 MiB free for its log, and a merge frees more than 30 MiB.
                return is_reserve_full() or shutil.disk_usage(member.volume).free < 20 * MIB

            member.await_state_written()
            await_that('space is reserved', is_reserve_full)
            member.fill_volume()

            for _ in range(6):
                for _ in range(400):  # This is enough for a merge of all files.
                    cluster.write('hot', MIB // 16)
                if restarts:
                    assert member.stop() == 0
                    cluster.start()
                await_that('it is quiet', lambda: is_quiet(member))
                await_that('freed space is reserved', is_space_reserved)

            member.free_volume()  # The check adds a key, which a full volume refuses.
            cluster.expect_healthy()


def test_members_that_cannot_write_wait_and_can_be_stopped(run: Run) -> None:
    with Cluster(run, options=['--request-timeout=1s'], seam=True) as cluster:
        cluster.start()
        cluster.write('before')
        for member in cluster.members:
            member.seam.set_full(True)
        assert not cluster.put('meanwhile').ok
        await_that('all wait', lambda: all(each.alarm('disk-full') for each in cluster.members))
        assert cluster.members[0].stop() == 70
        cluster.members[0].seam.set_full(False)
        cluster.members[0].start()
        await_that('its start cannot be noted',
                   lambda: re.search(r'member \d+ has no disk space', cluster.members[1].log()))
        assert cluster.members[1].ask('GET', '/livez').ok

        for member in cluster.members[1:]:
            member.seam.set_full(False)

        cluster.expect_healthy()


def test_a_member_without_inodes_waits_until_it_has_some(run: Run) -> None:
    with Cluster(run, 1, volume_mib=512) as cluster:
        member, = cluster.members
        cluster.start()
        await_that('it is quiet', lambda: is_quiet(member))
        inodes = os.statvfs(member.volume)
        remount = ['mount', '--options-mode=ignore', str(member.volume), '-o']
        subprocess.run([*remount, f'remount,nr_inodes={inodes.f_files - inodes.f_ffree}'], check=True)

        cluster.write('k')
        await_that('it says so', lambda: member.alarm('disk-full'))

        assert cluster.put('meanwhile').status == 503
        subprocess.run([*remount, f'remount,nr_inodes={inodes.f_files}'], check=True)
        await_that('the state is written', lambda: not member.alarm('disk-full'), 120)
        cluster.expect_healthy()


def test_an_unused_member_reinitialises_with_a_separate_state_volume(run: Run) -> None:
    with Cluster(run) as cluster:
        member = cluster.members[0]
        state, options = member.directory / 'state', member.options
        state.mkdir(parents=True)
        subprocess.run(['mount', '-t', 'tmpfs', 'none', state], check=True)
        try:
            member.options = []
            member.start()
            assert member.serves() and member.stop() == 0
            member.options = options

            member.start()

            assert member.await_ok('/livez') and 'reinitialising the data directory' in member.log()
            cluster.start()
        finally:
            member.kill()
            subprocess.run(['umount', state], check=True)
