"""Each write, sync, truncation and reservation that a member makes fails in turn."""
import os
import shutil
import signal
import socket

import pytest

from e2e.storage.helpers import expect_recovery, fail_each_call
from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.run import Run


def work(cluster: Cluster, member: Member) -> None:
    """Writes enough to move the journal into the tables. The member may exit at any moment."""
    if member.serves():
        for number, size in enumerate([16, MIB, 16]):
            cluster.put(f'k{number}', size, member)


def single_member_scenario(run: Run, call: int, how: str) -> bool:
    """The cluster has one member, so that no other member can hide a lost write."""
    with Cluster(run, 1, seam=True) as cluster:
        member, = cluster.members
        member.seam.arm(call, how)
        member.start()
        work(cluster, member)
        if not member.seam.fired():
            member.kill()
            member.start()
            work(cluster, member)
        return expect_recovery(cluster, member, how)


def bootstrap_scenario(run: Run, call: int, how: str) -> bool:
    with Cluster(run, seam=True) as cluster:
        member = cluster.members[run.chance.randrange(2)]  # The first member decides the first revision.
        member.seam.arm(call, how)
        for each in cluster.members:
            each.start()
        work(cluster, member)
        return expect_recovery(cluster, member, how)


def join_scenario(run: Run, call: int, how: str) -> bool:
    with Cluster(run, 1, seam=True) as cluster:
        cluster.start()
        cluster.write('before')
        member = cluster.add('learner')
        member.seam.arm(call, how)
        member.start()
        work(cluster, member)
        return expect_recovery(cluster, member, how)


@pytest.mark.campaign
def test_a_single_member_loses_no_write_whichever_call_fails(run: Run) -> None:
    fail_each_call(run, single_member_scenario, 2)


@pytest.mark.campaign
def test_an_initial_member_loses_no_write_whichever_call_fails(run: Run) -> None:
    fail_each_call(run, bootstrap_scenario, 25)


@pytest.mark.campaign
def test_a_joining_member_gets_the_whole_state_whichever_call_fails(run: Run) -> None:
    fail_each_call(run, join_scenario, 25)


@pytest.mark.campaign
def test_a_recovery_creates_a_complete_member_or_none(run: Run) -> None:
    def scenario(_: Run, call: int, how: str) -> bool:
        with Cluster(run, 0, seam=True) as new:
            member = new.make_member()
            new.members, new.written = [member], dict(old.written)
            member.seam.arm(call, how)
            code = new.recover([survivor], member)[0]
            member.seam.disarm()
            new.lose_power()
            if code == 0 or (member.directory / 'state/data.mdb').exists():
                member.start()
            if not member.serves():
                assert code != 0, 'what was said to be made does not start'
                told = new.recover([member.directory])[1]['directories'][0]
                assert 'log' not in told, 'the refused start has written a log'
                shutil.rmtree(member.directory, ignore_errors=True)
                assert new.recover([survivor], member)[0] == 0
                member.start()
            new.expect_healthy()
            return bool(member.seam.fired())

    with Cluster(run) as old:
        old.start()
        old.write('old')
        old.stop()
        survivor = old.members[0].directory
        fail_each_call(run, scenario, 4)


def test_a_batch_whose_sync_failed_is_written_again(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        cluster.start()
        member = cluster.members[2]
        member.seam.arm(1, 'eio', 'sync:root%data%log%journal')
        cluster.write('k')
        assert member.wait() == 70
        cluster.stop()  # This ensures that no later batch follows.
        member.start()
        assert member.await_ok('/livez')

        cluster.lose_power()

        cluster.start()
        cluster.expect_healthy()


def test_a_stop_does_not_wait_for_the_start(run: Run) -> None:
    for environment in ('log', 'state'):
        with Cluster(run, 1, seam=True) as cluster:
            member, = cluster.members
            cluster.start()
            cluster.write('k')
            member.kill()
            member.seam.arm(1, 'stall', f'sync:root%data%{environment}')
            member.start()
            await_that('the start stalls', member.seam.fired)

            assert member.stop() == 0

            member.seam.disarm()
            cluster.start()
            cluster.expect_healthy()


def test_a_slow_shutdown_asks_the_service_manager_for_more_time(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        member, = cluster.members
        member.environment['NOTIFY_SOCKET'] = os.fspath(cluster.folder / 'notify')
        manager.bind(member.environment['NOTIFY_SOCKET'])
        manager.settimeout(30)
        cluster.start()
        member.seam.arm(1, 'stall', 'sync:root%data%state')
        cluster.put('k')

        member.send(signal.SIGTERM)

        await_that('it says that it stops', lambda: b'STOPPING=1' in manager.recv(1000))
        await_that('it asks for time', lambda: b'EXTEND_TIMEOUT_USEC' in manager.recv(1000))
        member.seam.disarm()
        assert member.wait() == 0


def expect_a_stall_to_count(run: Run, call: str, values: int) -> None:
    with Cluster(run, options=['--state-map-size=128MiB'], seam=True) as cluster:
        cluster.start()
        cluster.write('before')
        leader = cluster.leader()
        stalled = next(member for member in cluster.members if member is not leader)

        def counted(voters: int) -> bool:
            return all(each.ask('GET', '/v1/health').json()['alive'] == voters for each in cluster.members)

        await_that('all count three', lambda: counted(3))
        stalled.seam.arm(1, 'stall-alone', call)
        for _ in range(values):
            cluster.write('meanwhile', MIB // 4, leader)

        await_that('all count two', lambda: counted(2))
        assert stalled.alarm('disk-stalled')
        assert leader.ask('DELETE', f'/v1/members/{leader.status()["member_id"]}').status == 409
        stalled.seam.disarm()
        await_that('all count three again', lambda: counted(3))


def test_a_voter_whose_log_stalls_does_not_count_as_alive(run: Run) -> None:
    expect_a_stall_to_count(run, 'sync:root%data%log%journal', 1)


def test_a_voter_that_waits_for_its_state_to_be_written_does_not_count_as_alive(run: Run) -> None:
    expect_a_stall_to_count(run, 'sync:root%data%state', 160)


def test_a_large_commit_is_written_in_slices_and_a_failed_one_stops_the_member(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member, = cluster.members
        cluster.start()
        member.seam.arm(3, 'eio', 'slice:root%data%state')

        for number in range(12):
            cluster.put(f'k{number}', MIB)

        assert member.wait() == 70
        assert 'Input/output error' in member.log()
        expect_recovery(cluster, member, 'eio')
