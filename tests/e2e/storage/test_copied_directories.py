"""A copy of a member's directory starts while another member cannot record that start."""
import shutil
import signal

from e2e.storage.helpers import TABLES, leader_first
from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run

PATIENT = ['--election-timeout=20s']  # A paused leader must stay the leader, because no quorum could promise.


def copy_of(original: Member, cluster: Cluster) -> Member:
    """Copies the member, and leaves the original paused so that no peer has seen more than the copy holds."""
    copy = cluster.make_member()
    copy.name, copy.environment = original.name, {}
    copy.options = [*original.options, f'--peer-advertise=127.0.0.1:{copy.peer_port}']
    original.send(signal.SIGSTOP)
    shutil.copytree(original.directory, copy.directory)
    return copy


def start_copy_during_stall(original: Member, stalled: Member, cluster: Cluster) -> Member:
    copy = copy_of(original, cluster)
    stalled.seam.arm(1, 'stall-alone', TABLES)
    copy.start()
    await_that('it waits', lambda: 'is waiting for its disk' in copy.log())
    original.send(signal.SIGCONT)
    return copy


def test_a_copy_whose_start_is_not_yet_recorded_is_rejected_by_later_votes_of_the_original(run: Run) -> None:
    with Cluster(run, options=PATIENT, seam=True) as cluster:
        original, stalled, away = leader_first(cluster)
        away.kill()
        copy = start_copy_during_stall(original, stalled, cluster)
        for _ in range(3):
            cluster.write('k', through=original)

        stalled.seam.disarm()

        assert copy.wait() == 70 and 'event=data-directory-stale' in copy.log()


def test_a_copy_that_exited_before_its_start_was_recorded_does_not_invalidate_the_original(run: Run) -> None:
    with Cluster(run, options=PATIENT, seam=True) as cluster:
        original, stalled, away = leader_first(cluster)
        away.kill()
        start_copy_during_stall(original, stalled, cluster).kill()
        welcomes = stalled.log().count('event=peer-connected')
        away.start()
        await_that('a later note waits', lambda: 'is waiting for its disk' in away.log())
        stalled.seam.disarm()
        await_that('both are written', lambda: stalled.log().count('event=peer-connected') > welcomes)
        away.kill()

        stalled.stop()
        stalled.start()

        assert stalled.serves() and original.runs()


def test_a_shutdown_reverts_the_pending_start_record_of_a_copy(run: Run) -> None:
    with Cluster(run, options=PATIENT, seam=True) as cluster:
        original, stalled, away = leader_first(cluster)
        away.kill()
        start_copy_during_stall(original, stalled, cluster).kill()
        gone = f'member={stalled.status()["member_id"]} event=peer-down'

        stalled.send(signal.SIGTERM)
        await_that('it has hung up', lambda: gone in original.log())
        stalled.seam.disarm()

        assert stalled.wait() == 0
        stalled.start()
        assert stalled.serves() and original.runs()


def test_a_shutdown_reverts_the_finished_start_record_of_a_copy(run: Run) -> None:
    with Cluster(run, options=PATIENT, seam=True) as cluster:
        original, stalled, away = leader_first(cluster)
        cluster.stop()
        copy = copy_of(original, cluster)
        stalled.start()
        assert stalled.await_ok('/livez')
        stalled.seam.arm(1, 'stall-alone', TABLES)
        copy.start()
        await_that('it waits', lambda: 'is waiting for its disk' in copy.log())
        copy.kill()
        away.start()
        await_that('a later note waits', lambda: 'is waiting for its disk' in away.log())
        welcomes = stalled.log().count('event=peer-connected')
        stalled.seam.disarm()
        await_that('both are written', lambda: stalled.log().count('event=peer-connected') > welcomes)
        away.kill()

        assert stalled.stop() == 0
        stalled.start()

        original.start()
        await_that('it is let in', lambda: stalled.log().count('event=peer-connected') > welcomes + 1
                   or not original.runs())
        assert original.runs()


def test_a_copy_whose_start_record_met_a_full_disk_does_not_invalidate_the_original(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        full, away, original = leader_first(cluster)
        away.kill()
        copy = copy_of(original, cluster)
        original.kill()
        full.seam.set_full(True)
        copy.start()
        await_that('it is refused', lambda: 'has no disk space' in copy.log())
        copy.kill()

        original.start()

        await_that('it is refused, too',
                   lambda: 'has no disk space' in original.log() or not original.runs())
        full.seam.set_full(False)
        assert original.serves()


def test_a_start_record_that_meets_a_full_disk_keeps_what_was_known_of_the_previous_run(run: Run) -> None:
    with Cluster(run, options=PATIENT, seam=True) as cluster:
        original, full, away = leader_first(cluster)
        away.kill()
        copy = copy_of(original, cluster)
        original.send(signal.SIGCONT)
        for _ in range(3):
            cluster.write('k', through=original)
        full.seam.arm(1, 'stall-alone', 'write:root%data%log%data.mdb')
        cluster.write('k', through=original)
        await_that('it notes what it has heard', full.seam.fired)
        full.seam.set_full(True)
        full.seam.disarm()

        original.kill()
        original.start()
        await_that('it is refused', lambda: 'has no disk space' in original.log())
        original.kill()

        full.seam.set_full(False)
        await_that('it has found the room', lambda: not full.alarm('disk-full'))
        assert full.stop() == 0
        full.start()
        copy.start()
        assert copy.wait() == 70 and 'event=data-directory-stale' in copy.log()
