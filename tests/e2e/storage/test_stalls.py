"""A member's disk stalls on a write that is not a vote. The member keeps responding."""
from concurrent.futures import ThreadPoolExecutor

from e2e.storage.helpers import TABLES, leader_first, serves_backup
from support.asking import ask, await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.run import Run


def restart_during_stall(restarted: Member, stalled: Member) -> None:
    """Only the tables of the log stall. The journal still accepts votes."""
    restarted.kill()
    stalled.seam.arm(1, 'stall-alone', TABLES)
    restarted.start()
    await_that('its start is not noted', lambda: 'is waiting for its disk' in restarted.log())


def test_a_follower_serves_while_it_records_the_start_of_another(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        _, stalled, restarted = leader_first(cluster)
        welcome = f'connected to member member={stalled.status()["member_id"]}'
        welcomes = restarted.log().count(welcome)

        restart_during_stall(restarted, stalled)

        cluster.write('meanwhile', through=stalled)
        assert restarted.serves() and restarted.log().count(welcome) == welcomes
        stalled.seam.disarm()
        await_that('it is let in', lambda: restarted.log().count(welcome) > welcomes)
        cluster.expect_healthy()


def test_a_leader_that_cannot_record_a_start_transfers_leadership(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        stalled, _, restarted = leader_first(cluster)

        restart_during_stall(restarted, stalled)

        cluster.write('meanwhile', through=restarted)
        assert not stalled.alarm('disk-stalled'), 'it has led until the alarm'
        await_that('it tells of the stall', lambda: stalled.alarm('disk-stalled'))
        stalled.seam.disarm()
        cluster.expect_healthy()


def test_a_member_whose_tables_stall_is_reported_as_unwritable(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        leader, stalled, _ = leader_first(cluster)
        stalled.seam.arm(1, 'stall-alone', TABLES)

        cluster.write('k', through=leader)

        await_that('all know',
                   lambda: stalled.alarm('disk-stalled') and leader.alarm('member-disk-unwritable'))
        stalled.seam.disarm()
        await_that('it is over', lambda: not leader.alarm('member-disk-unwritable'))


def test_a_leader_whose_tables_stall_stays_the_leader_while_an_election_would_need_them(run: Run) -> None:
    with Cluster(run, options=['--election-timeout=5s'], seam=True) as cluster:
        leader, other, away = leader_first(cluster)
        away.kill()
        leader.seam.arm(1, 'stall-alone', TABLES)
        cluster.write('k', through=leader)

        await_that('it tells of the stall', lambda: other.alarm('member-disk-unwritable'))

        assert all(cluster.put('k', through=other).ok for _ in range(20))


def test_a_stalled_reservation_delays_no_backup(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member, = leader_first(cluster)
        member.seam.arm(1, 'stall-alone', 'reserve:root%data%log')

        await_that('it stalls', lambda: cluster.put('k', MIB).ok and member.seam.fired())

        assert serves_backup(run, member, '--stale')


def test_a_follower_that_accepts_no_more_values_turns_its_clients_away(run: Run) -> None:
    with ThreadPoolExecutor() as pool, Cluster(run, seam=True) as cluster:
        leader, stalled, _ = leader_first(cluster)
        assert leader.ask('PUT', '/v1/locks/a?ttl=5m').ok
        waiter = pool.submit(ask, stalled.connect(300), 'PUT', '/v1/locks/a?ttl=5m&wait=5m')
        await_that('it waits', lambda: leader.ask('GET', '/v1/locks/a').json()['queue'])
        stalled.seam.arm(1, 'stall')

        await_that('it drops values', lambda: cluster.put('k', MIB, leader).ok
                   and stalled.metric('gavel_peer_messages_dropped_total') > 10, 300)

        assert waiter.result(60).status == 504  # The waiter stays in the queue, so the outcome is unknown.
        assert b'the disk has not completed a write' in stalled.ask('GET', '/readyz').body
        assert stalled.ask('GET', '/v1/config/before').status == 503
        assert cluster.put('x', through=stalled).status == 503
        assert stalled.ask('GET', '/v1/config/before?consistency=stale').ok
        stalled.seam.disarm()
        cluster.expect_healthy()


def test_a_leader_does_not_step_down_for_a_learner_when_no_successor_could_be_elected(run: Run) -> None:
    with Cluster(run, options=['--election-timeout=2s'], seam=True) as cluster:
        leader, other, away = leader_first(cluster)
        learner = cluster.add('learner')
        cluster.start()
        await_that('it is let in', lambda: learner.log().count('connected to member') >= 3)
        away.kill()
        await_that('it is missed', lambda: leader.alarm('member-unreachable'))
        assert leader.alarm('member-unreachable')['values']['name'] == away.name

        restart_during_stall(learner, leader)

        await_that('it tells of the stall', lambda: leader.alarm('disk-stalled'))
        assert cluster.put('k', through=other).ok


def test_a_removed_member_responds_while_it_records_its_removal(run: Run) -> None:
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
        assert not stalled.serves() and 'cannot restart' in stalled.log()
