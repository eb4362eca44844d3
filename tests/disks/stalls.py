"""A member's disk stalls at a write that is no vote. The member goes on answering."""
from asking import await_that
from files import await_files
from parts import Run
from rig import Cluster, Member

STALLS = 'the disk has not finished a write'


def leader_first(cluster: Cluster) -> list[Member]:
    cluster.start()
    for member in cluster.members:
        await_files(member)
        cluster.write('before', through=member)
    leader = cluster.leader()
    return sorted(cluster.members, key=lambda each: each is not leader)


def restart_beside_a_stall(restarted: Member, stalled: Member) -> None:
    """Only the tables of the log stall. The journal still takes votes."""
    restarted.kill()
    stalled.seam.arm(1, 'stall-alone', 'sync:root%data%log%data.mdb')
    restarted.start()
    await_that('its start is not noted', lambda: 'waits for its disk' in restarted.log())


def test_a_follower_serves_while_it_notes_the_start_of_another(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        _, stalled, restarted = leader_first(cluster)
        welcomes = restarted.log().count('connected to member')

        restart_beside_a_stall(restarted, stalled)

        cluster.write('meanwhile', through=stalled)
        assert restarted.serves() and restarted.log().count('connected to member') == welcomes + 1
        stalled.seam.disarm()
        await_that('it is let in', lambda: restarted.log().count('connected to member') >= welcomes + 2)
        cluster.expect_whole()


def test_a_leader_that_cannot_note_a_start_serves_and_then_hands_over(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        stalled, _, restarted = leader_first(cluster)

        restart_beside_a_stall(restarted, stalled)

        cluster.write('meanwhile', through=stalled)
        await_that('it tells of the stall', lambda: stalled.has_alarm(STALLS))
        assert restarted.serves() and cluster.leader() is not stalled
        stalled.seam.disarm()
        cluster.expect_whole()


def test_a_removed_member_answers_while_it_notes_its_removal(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        leader, stalled, _ = leader_first(cluster)
        stalled.seam.arm(1, 'stall')

        leader.delete(f'/v1/members/{stalled.status()["member_id"]}')

        await_that('it is told', lambda: 'this member was removed' in stalled.log())
        assert stalled.ask('GET', '/v1/status').ok
        assert stalled.ask('GET', '/readyz').status == 503
        stalled.seam.disarm()
        assert stalled.wait() == 0
        stalled.start()
        assert not stalled.serves() and 'cannot come back' in stalled.log()
