"""Small file systems fill up and are freed. No member may exit."""
import os
import re
import subprocess
import time

import pytest

from e2e.storage.helpers import delete_prefix, is_quiet
from support.asking import await_that
from support.cluster import Cluster
from support.member import FOR_LARGE_VALUES, MIB, SLOW, Member
from support.namespaces import MOUNTS
from support.run import Run

pytestmark = pytest.mark.namespace(MOUNTS)


def has_volume_alarm(member: Member) -> bool:
    codes = {alarm['code'] for alarm in member.status()['active_alarms']}
    return bool(codes & {'disk-space-low', 'disk-space-insufficient', 'disk-full-for-state', 'disk-full'})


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
        assert full.ask('GET', '/v1/backup?consistency=stale').ok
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


def test_the_reserve_holds_what_a_delete_writes(run: Run) -> None:
    with Cluster(run, 1, volume_mib=1024) as cluster:
        member, = cluster.members
        cluster.start()
        for number in range(130):
            cluster.write(f'grown/{number}', MIB)
        assert member.stop_with_state_written() == 0
        cluster.start()
        member.fill_volume()

        delete_prefix(cluster)

        assert member.stop() == 0, 'the state has found no room'


def test_lmdb_tables_use_their_reserve_and_move_to_files_once_there_is_space(run: Run) -> None:
    with Cluster(run, 1, volume_mib=1024) as cluster:
        member, = cluster.members
        cluster.start_in_tables()
        for number in range(130):
            cluster.write(f'grown/{number}', MIB)
        cluster.stop()
        cluster.start()
        member.fill_volume()

        await_that('it rises', lambda: member.ask('POST', '/v1/upgrade').ok)
        delete_prefix(cluster)

        assert member.stop() == 0, 'the state has found no room'
        assert not member.row_files() and 'MiB more free' in member.log()
        member.free_volume()
        cluster.start()
        await_that('it has moved', member.row_files)
        cluster.expect_healthy()


def test_merges_use_the_reserve_and_restore_it(run: Run) -> None:
    for restarts in False, True:
        with Cluster(run, 1, ['--log-map-size=32MiB'], volume_mib=1024) as cluster:
            member, = cluster.members
            cluster.start()
            for number in range(30):
                cluster.write(f'grown/{number}', MIB)
            for _ in range(120):  # This fills the key's history.
                cluster.write('hot', MIB // 8)
            reserve = member.directory / 'state/reserve'
            await_that('room is reserved', lambda: reserve.stat().st_blocks * 512 > 80 * MIB)

            for _ in range(6):
                # The member must be idle, or the filler could take the space that a merge has just freed.
                await_that('it is quiet', lambda: is_quiet(member))
                member.fill_volume()
                for _ in range(300):  # This is enough for a merge of all files.
                    cluster.write('hot', MIB // 8)
                if restarts:
                    assert member.stop() == 0
                    cluster.start()

            cluster.expect_healthy()


def test_the_reserve_holds_what_is_not_written_yet(run: Run) -> None:
    # Large values alone would be written sooner, and so would a state whose slots pass a round number.
    with Cluster(run, 1, options=['--first-revision=1'], volume_mib=16_384) as cluster:
        member, = cluster.members
        began = time.monotonic()
        cluster.start()
        # On a busy machine Python needs more than a minute for so many puts.
        for keys, size in (5_000, 16), (9_900, 5_000):
            subprocess.run([run.programs / 'gavel-bench', 'fill', f'--endpoint=127.0.0.1:{member.port}',
                            f'--keys={keys}', f'--value-size={size}', '--clients=16', '--idempotency=none'],
                           stdout=subprocess.DEVNULL, check=True, timeout=300)
        reserve = member.directory / 'state/reserve'

        def has_reserved() -> bool:
            cluster.write('busy')  # An idle member would write its state.
            return reserve.stat().st_blocks * 512 > 110 * MIB
        await_that('room is reserved', has_reserved, 9)
        await_that('the volume is full', member.shrink_volume, 9)
        if SLOW and time.monotonic() - began > 60:
            pytest.skip('under the thread sanitizer, the state was written before the volume was full')
        assert member.file_bytes('state') < 16 * MIB, 'the values are written already'

        delete_prefix(cluster, 'bench')

        # A shutdown would leave this many commands to the next start.
        await_that('the state has found room', lambda: is_quiet(member))
        assert member.stop() == 0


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


def test_a_member_without_inodes_keeps_writing_to_its_log(run: Run) -> None:
    with Cluster(run, 1, volume_mib=512) as cluster:
        member, = cluster.members
        cluster.start()
        await_that('it is quiet', lambda: is_quiet(member))
        inodes = os.statvfs(member.volume)
        remount = ['mount', '--options-mode=ignore', str(member.volume), '-o']
        subprocess.run([*remount, f'remount,nr_inodes={inodes.f_files - inodes.f_ffree}'], check=True)

        cluster.write('k')
        await_that('it says so', lambda: member.alarm('disk-full-for-state'))

        assert cluster.put('meanwhile').ok and 'code=disk-full ' not in member.log()
        await_that('only the reserve has blocks', member.shrink_volume)
        subprocess.run([*remount, f'remount,nr_inodes={inodes.f_files}'], check=True)
        await_that('the state is written', lambda: not member.alarm('disk-full-for-state'), 120)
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
