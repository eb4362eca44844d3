"""Each sync takes about as long as the election timeout. The cluster is then slow, but it serves."""
from e2e.storage.helpers import leader_first
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run


def test_members_on_slow_disks_elect_a_leader(run: Run) -> None:
    for other_ms in 700, 0:
        with Cluster(run, options=['--election-timeout=500ms'], seam=True) as cluster:
            leader, slow, other = leader_first(cluster)
            slow.seam.slow_down(700)
            other.seam.slow_down(other_ms)

            leader.kill()

            for number in range(3):
                cluster.write(f'k{number}', through=other)
            for member in slow, other:
                member.seam.slow_down(0)
            leader.start()
            cluster.expect_healthy()


def test_a_leader_on_a_slow_disk_stays_the_leader_while_it_records_a_start(run: Run) -> None:
    with Cluster(run, options=['--election-timeout=1s'], seam=True) as cluster:
        leader, _, restarted = leader_first(cluster)
        welcome = f'connected to member member={restarted.status()["member_id"]}'
        welcomes = leader.log().count(welcome)
        for member in cluster.members:
            member.seam.slow_down(0 if member is restarted else 800)
        restarted.kill()
        for number in range(3):
            cluster.write(f'k{number}', through=leader)

        restarted.start()

        await_that('it is let in', lambda: leader.log().count(welcome) > welcomes)
        assert leader.metric('gavel_paxos_messages_sent_total{kind="hand_over"}') == 0
