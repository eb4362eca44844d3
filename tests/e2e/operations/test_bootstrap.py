"""These tests cover when bootstrap reinitialises a data directory, and one member list for all hosts."""
import os
import shutil
import signal
import subprocess
from collections.abc import Callable

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run


def run_alone(member: Member, use: Callable[[Member], object], stop: int = signal.SIGTERM) -> None:
    options, member.options = member.options, []
    member.start()
    assert member.serves()
    use(member)
    member.stop(stop)
    member.options = options


def is_dispensable(member: Member) -> bool:
    return subprocess.run([member.gaveld, '__dispensable', member.directory]).returncode == 0


def check(member: Member, *options: str) -> tuple[int, str]:
    ran = subprocess.run([member.gaveld, '--check-config', f'--data-dir={member.directory}', *options],
                         capture_output=True, text=True, env={**os.environ, 'GAVEL_EXIT_CODES': 'distinct'})
    return ran.returncode, ran.stdout + ran.stderr


def join_each_other(cluster: Cluster, host: str = '127.0.0.1') -> None:
    for member in cluster.members:
        member.options.append('--join=' + ','.join(f'http://{host}:{m.port}' for m in cluster.members))


def remove(cluster: Cluster, member: Member) -> None:
    gavel = [str(cluster.run.programs / 'gavel'), f'--endpoint=127.0.0.1:{cluster.members[0].port}']
    await_that('it is removed', lambda: subprocess.run([*gavel, 'member', 'rm', member.name],
                                                       capture_output=True).returncode == 0)


@pytest.mark.smoke
def test_unused_single_members_can_bootstrap_a_cluster(run: Run) -> None:
    with Cluster(run) as cluster:
        for member, stop in zip(cluster.members, (signal.SIGTERM, signal.SIGKILL, signal.SIGTERM)):
            run_alone(member, lambda alone: alone.ask('GET', '/v1/config/a'), stop)
            assert is_dispensable(member)
        # This simulates a start that was interrupted after it had discarded its directory.
        (cluster.members[2].directory / 'log').rename(cluster.members[2].directory / '.discarded-log')
        cluster.start()
        cluster.expect_healthy()
        assert sorted(os.listdir(cluster.members[2].directory)) == ['lock', 'log', 'state']
        cluster.stop()
        assert not any(is_dispensable(member) for member in cluster.members)


def test_any_write_of_a_client_protects_a_directory(run: Run) -> None:
    uses = [[('PUT', '/v1/config/a', b'1')],
            [('PUT', '/v1/config/a', b'1'), ('DELETE', '/v1/config/a', b'')],
            [('POST', '/v1/sessions', b'{"ttl": "1h"}')],
            [('PUT', '/v1/quotas', b'{"keys": 5}')],
            [('POST', '/v1/members', b'{"name": "n9", "peer_address": "127.0.0.1:9"}')]]
    for requests in uses:
        # After a kill the write is only in the log, and after a shutdown it is in the state.
        for stop in (signal.SIGKILL, signal.SIGTERM):
            with Cluster(run) as cluster:
                member = cluster.members[0]

                def use(alone: Member) -> None:
                    for request in requests:
                        assert alone.ask(*request, {'Content-Type': 'application/json'}).ok, request

                run_alone(member, use, stop)
                assert not is_dispensable(member), requests
                for exit_codes, code in (('', 1), ('distinct', 78)):
                    member.environment = {'GAVEL_EXIT_CODES': exit_codes}
                    member.start()
                    assert member.wait() == code, requests
                assert member.log().count('To keep its data') == 2


def test_an_initial_member_that_has_reached_no_peer_accepts_a_corrected_list(run: Run) -> None:
    with Cluster(run) as cluster:
        first, _, third = cluster.members
        right = first.options
        first.options = [right[0].replace(f':{third.peer_port}', ':9')]
        first.start()
        assert first.await_ok('/livez')
        first.stop()

        # Without a list, it does not become a single-member cluster.
        first.options = ['--alpha=8']
        first.start()
        assert first.wait() == 1
        first.options = right
        cluster.start()


def test_initial_members_that_have_connected_are_reinitialised_only_for_a_new_list(run: Run) -> None:
    with Cluster(run) as cluster:
        first, second, third = cluster.members
        [right] = first.options
        for member in (first, second):
            member.options = [right.replace(f':{third.peer_port}', ':9')]
            member.start()
        await_that('two have met', lambda: all('event=peer-connected' in m.log() for m in (first, second)))
        cluster.stop()
        assert not is_dispensable(first)

        first.options.append('--alpha=8')
        first.start()
        assert first.wait() == 1
        first.options, second.options = [right], [right]
        cluster.start()


def test_initial_members_that_all_had_one_mistyped_address_accept_the_corrected_list(run: Run) -> None:
    with Cluster(run) as cluster:
        third = cluster.members[2]
        [right] = third.options
        for member in cluster.members:
            member.options = [right.replace(f':{third.peer_port}', ':9')]
            member.start()
        await_that('it has met all', lambda: 'event=bootstrap-connected' in third.log())
        cluster.stop()
        for member in cluster.members:
            member.options = [right]
        cluster.start()


def test_a_member_with_the_initial_list_never_joins_a_single_member_cluster(run: Run) -> None:
    with Cluster(run) as cluster:
        join_each_other(cluster)
        first, second, _ = cluster.members
        outsider = cluster.make_member()
        outsider.options = first.options

        def start_others(_: Member) -> None:
            first.start()
            outsider.start()
            assert first.await_ok('/livez')
            await_that('it waits', lambda: 'it is a single-member cluster' in outsider.log())

        run_alone(second, start_others)
        cluster.members.append(outsider)
        cluster.start()
        assert [member.status()['member_id'] for member in cluster.members] == [1, 2, 3, 4]


def test_a_single_member_with_join_serves_alone_only_if_no_other_host_responds(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        used, unused = cluster.make_member(), cluster.make_member()
        run_alone(used, lambda alone: alone.ask('PUT', '/v1/config/a', b'1'))
        run_alone(unused, lambda _: None)
        [other] = cluster.members
        for member in (used, unused):
            member.options = [f'--join=http://127.0.0.1:{member.port},http://127.0.0.1:{other.port}']
            member.start()
            assert member.serves() and 'continuing as a single-member cluster' in member.log()
            member.stop()

        cluster.start()
        used.start()
        assert used.wait() == 1 and 'To keep its data' in used.log()
        unused.start()
        assert unused.serves() and unused.status()['member_id'] == 2


def test_unused_hosts_with_the_same_join_option_become_one_cluster(run: Run) -> None:
    for host, first_name in (('127.0.0.1', None), ('localhost', None), ('127.0.0.1', 'default')):
        with Cluster(run) as cluster:
            for member in cluster.members:
                name, member.name = member.name, first_name or member.name
                run_alone(member, lambda _: None)
                member.name, member.options = name, []
            join_each_other(cluster, host)
            cluster.start()
            assert len({member.status()['cluster_id'] for member in cluster.members}) == 1


def test_a_member_that_reached_no_host_at_join_can_still_bootstrap(run: Run) -> None:
    with Cluster(run) as cluster:
        member = cluster.members[1]
        options, member.options = member.options, [f'--join=http://127.0.0.1:{cluster.members[0].port}']
        member.start()
        await_that('it waits', lambda: 'waiting to join' in member.log())
        member.stop()
        member.options = options
        join_each_other(cluster)
        cluster.start()


def test_with_one_list_initial_members_bootstrap_and_a_wiped_one_joins(run: Run) -> None:
    with Cluster(run) as cluster:
        join_each_other(cluster)
        cluster.start()
        cluster.write('kept')
        lost = cluster.members[2]
        lost.kill()
        shutil.rmtree(lost.directory)
        # It may have been the leader. The next test starts an initial member while no other is ready.
        cluster.write('after')
        assert all(member.serves() for member in cluster.members[:2])

        lost.start()
        assert lost.wait() == 1 and 'rejected the request' in lost.log() and not os.listdir(lost.directory)
        remove(cluster, lost)
        cluster.start()
        await_that('it votes', lambda: lost.status()['role'] != 'learner')
        assert lost.status()['member_id'] == 4
        cluster.stop()
        cluster.start()
        cluster.expect_healthy()


def test_a_wiped_initial_member_joins_although_it_reached_no_host_at_its_start(run: Run) -> None:
    with Cluster(run) as cluster:
        join_each_other(cluster)
        cluster.start()
        cluster.write('kept')
        lost = cluster.members[2]
        lost.kill()
        remove(cluster, lost)
        cluster.stop()
        shutil.rmtree(lost.directory)
        lost.start()
        assert lost.await_ok('/livez')

        for member in cluster.members[:2]:
            member.start()
        assert lost.wait() == 1 and 'will join the cluster at its next start' in lost.log()
        cluster.start()
        cluster.expect_healthy()


def test_check_config_validates_options_while_the_member_is_running(run: Run) -> None:
    with Cluster(run) as cluster:
        member = cluster.members[0]
        assert check(member, '--name=n1', *member.options) == (0, '') and not member.directory.exists()
        join = f'--join=https://127.0.0.1:{member.port}'
        assert 'none.crt' in check(member, join, f'--join-ca={member.volume}/none.crt')[1]
        assert 'the wildcard address' in check(member, join, '--peer-advertise=0.0.0.0:1')[1]
        assert check(member, '--name=n7', *member.options)[0] == 78
        cluster.start()
        boot = member.status()['boot']

        assert check(member, *member.options) == (0, '')
        assert check(member, '--heartbeat=never')[0] == 2
        code, said = check(member, f'--tls-cert={member.volume}/none.crt')
        assert code == 1 and 'none.crt' in said, said
        code, said = check(member, '--name=n2')
        assert code == 78 and "created with --name 'n1'" in said, said
        assert member.status()['boot'] == boot
        cluster.expect_healthy()

        member.stop()
        (member.directory / 'log/lock.mdb').unlink()
        assert check(member) == (0, '') and not (member.directory / 'log/lock.mdb').exists()
