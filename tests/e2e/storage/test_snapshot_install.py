"""A member installs another member's state on a disk that stalls or is full."""
import os
import signal

from e2e.storage.helpers import commit, serves_backup
from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.run import Run

SMALL_LOG = '--log-map-size=16MiB'


def stall_an_installation(cluster: Cluster) -> Member:
    cluster.start()
    away = cluster.members[2]
    cluster.write('before', through=away)
    assert away.stop() == 0
    for number in range(24):  # These values are more than the log holds.
        cluster.write(f'k{number}', MIB)
    away.seam.arm(1, 'stall-alone', 'sync:root%data%state%1-')
    away.start()
    await_that('the installation stalls', away.seam.fired)
    assert 'event=snapshot-installing' in away.log() and 'event=snapshot-installed' not in away.log()
    return away


def test_an_installation_is_finished_before_a_shutdown(run: Run) -> None:
    with Cluster(run, options=[SMALL_LOG], seam=True) as cluster:
        away = stall_an_installation(cluster)

        away.send(signal.SIGTERM)
        await_that('it stops',
                   lambda: 'event=stopping' in away.log().partition('event=snapshot-installing')[2])
        away.seam.disarm()

        assert away.wait() == 0
        installed, = away.row_files()
        assert away.seam.fired().endswith(f'%{installed.name}.new')
        cluster.start()
        cluster.expect_healthy()


def test_an_interrupted_installation_starts_again(run: Run) -> None:
    with Cluster(run, options=[SMALL_LOG], seam=True) as cluster:
        away = stall_an_installation(cluster)

        away.kill()
        away.seam.disarm()
        cluster.start()

        cluster.expect_healthy()
        assert away.metric('gavel_snapshots_installed_total') >= 1


def test_no_removal_relies_on_a_member_that_installs(run: Run) -> None:
    with Cluster(run, options=[SMALL_LOG], seam=True) as cluster:
        away = stall_an_installation(cluster)
        leader = cluster.leader()
        removal = f'/v1/members/{leader.status()["member_id"]}'

        refused = leader.ask('DELETE', removal)

        assert refused.status == 409 and b'no-live-majority' in refused.body, refused.body
        away.seam.disarm()
        cluster.expect_healthy()
        leader.delete(removal)


def leave_behind_with_unwritten_rows(cluster: Cluster, away: Member) -> None:
    """Makes `away` lag, with rows that only its log holds, and stops all members."""
    cluster.start()
    commit(away)  # A backup needs a state on disk.
    away.seam.arm(1, 'stall-alone', '.rows.new')  # With a full disk, it would refuse the writes.
    cluster.write('unwritten', MIB, away)  # Its commit takes several writes.
    cluster.await_log_of(away)
    away.kill()
    for number in range(24):  # These values are more than a small log holds.
        cluster.write(f'k{number}', MIB)
    cluster.stop()


def start_with_a_stalled_commit(away: Member) -> None:
    away.seam.arm(1, 'stall-alone', '.rows.new')
    away.start()
    assert away.await_ok('/livez')
    await_that('its commit stalls', away.seam.fired)


def hold_a_snapshot_behind_a_commit(cluster: Cluster) -> None:
    *others, away = cluster.members
    leave_behind_with_unwritten_rows(cluster, away)
    start_with_a_stalled_commit(away)
    for member in others:
        member.start()
    assert all(member.await_ok('/livez') for member in others)
    await_that('it has fetched', lambda: away.alarm('snapshot-waiting-for-disk'))


def test_a_member_that_holds_a_snapshot_reports_its_stall_and_learns_of_its_removal(run: Run) -> None:
    with Cluster(run, options=[SMALL_LOG], seam=True) as cluster:
        other, _, away = cluster.members
        hold_a_snapshot_behind_a_commit(cluster)
        await_that('the others know of the stall', lambda: other.alarm('member-disk-unwritable'))

        assert other.ask('DELETE', f'/v1/members/{away.status()["member_id"]}').ok

        await_that('it is told', lambda: 'this member was removed' in away.log())
        away.seam.disarm()
        assert away.wait() == 0


def test_a_member_that_can_write_nothing_learns_of_its_removal_and_exits_cleanly(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        other, _, full = cluster.members
        # A leak check needs an orderly exit, which would wait for the blocked writer.
        options = full.environment.get('ASAN_OPTIONS', os.environ.get('ASAN_OPTIONS', ''))
        full.environment = {**full.environment, 'ASAN_OPTIONS': f'{options}:detect_leaks=0'}
        cluster.start()
        full.seam.set_full(True)
        cluster.write('large', MIB, other)
        await_that('it waits for room', lambda: full.alarm('disk-full'))

        assert other.ask('DELETE', f'/v1/members/{full.status()["member_id"]}').ok

        assert full.wait() == 0
        assert 'this member was removed' in full.log()
        full.seam.set_full(False)
        full.start()
        assert full.wait() == 0 and full.log().count('this member was removed') == 2


def test_stale_reads_continue_while_a_snapshot_waits_for_a_commit_on_a_full_disk(run: Run) -> None:
    with Cluster(run, options=[SMALL_LOG], seam=True) as cluster:
        *others, away = cluster.members
        hold_a_snapshot_behind_a_commit(cluster)

        (away.seam.folder / 'rows-full').touch()
        away.seam.disarm()

        await_that('its commit waits', lambda: away.alarm('disk-full'))
        assert away.ask('GET', '/readyz').status == 503
        assert cluster.put('refused', through=away).status == 503
        await_that('nobody counts on it',
                   lambda: all(each.alarm('member-disk-unwritable') for each in others))
        removal = f'/v1/members/{others[0].status()["member_id"]}'
        cluster.write('led')
        assert others[0].ask('DELETE', removal).status == 409
        assert away.ask('GET', '/v1/watch?key=w&wait=5s').status == 503
        assert away.ask('GET', '/v1/config/unwritten?consistency=stale').ok
        assert serves_backup(run, away, '--stale')
        (away.seam.folder / 'rows-full').unlink()
        await_that('it is installed', lambda: 'event=snapshot-installed' in away.log())
        cluster.expect_healthy()


def test_a_member_whose_snapshot_waits_votes_and_learns_from_a_longer_log(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        source, other, away = cluster.members
        source.options.append(SMALL_LOG)
        leave_behind_with_unwritten_rows(cluster, away)
        start_with_a_stalled_commit(away)
        source.start()
        await_that('it has fetched', lambda: away.alarm('snapshot-waiting-for-disk'))

        other.start()
        cluster.write('with-all', through=other)
        source.stop()

        cluster.write('with-two', through=other)
        assert away.serves() and 'installing' not in away.log()
        away.seam.disarm()
        cluster.start()
        cluster.expect_healthy()
