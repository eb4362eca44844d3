"""A start, `gaveld recover` and `--check-config` make the best use of what remains of a directory."""
import os
import shutil
import subprocess

import pytest

from support.cluster import Cluster
from support.member import Member
from support.run import Run


def stopped_with_a_key(cluster: Cluster) -> Member:
    cluster.start()
    cluster.write('k')
    cluster.stop()
    return cluster.members[0]


def expect_recovered(cluster: Cluster, member: Member) -> None:
    cluster.members = [cluster.make_member()]
    assert cluster.recover([member.directory], cluster.members[0])[0] == 0
    cluster.start()
    cluster.expect_healthy()


def test_row_files_without_their_marker_are_read_together_with_their_log(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = stopped_with_a_key(cluster)
        whole = cluster.recover([member.directory])[1]['directories']

        (member.directory / 'state/data.mdb').unlink()

        assert cluster.recover([member.directory])[1]['directories'] == whole


def test_a_state_without_a_log_is_used_up_to_its_corrupt_file(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = stopped_with_a_key(cluster)
        cluster.start()
        assert member.ask('PUT', '/v1/locks/later?ttl=60s').ok
        cluster.stop()

        shutil.rmtree(member.directory / 'log')
        os.truncate(member.row_files()[-1], 9)

        told = cluster.recover([member.directory])[1]
        assert told['directories'][0]['state_went_back'] and not told['directories'][0]['can_start']
        assert not told['recovery']['nothing_chosen_is_lost']
        expect_recovered(cluster, member)


def test_recovery_fails_if_the_state_before_the_corrupt_file_is_empty(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = stopped_with_a_key(cluster)
        shutil.rmtree(member.directory / 'log')

        os.truncate(next(each for each in member.row_files() if cluster.written['k'] in each.read_bytes()), 9)

        assert cluster.recover([member.directory])[0] == 1


@pytest.mark.unsanitized('a sanitizer reserves terabytes of address space')
def test_recovery_creates_a_cluster_under_a_limit_on_address_space(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, fresh = stopped_with_a_key(cluster), cluster.make_member()
        shutil.rmtree(member.directory / 'log')
        cluster_id = cluster.recover([member.directory])[1]['recovery']['cluster_id']

        subprocess.run(['prlimit', f'--as={8 << 30}', member.gaveld, 'recover', f'--name={fresh.name}',
                        f'--data-dir={member.directory}', f'--make-cluster={fresh.directory}',
                        f'--peer-address=127.0.0.1:{fresh.peer_port}', f'--accept-loss={cluster_id}',
                        '--access=open'],
                       check=True, stdout=subprocess.DEVNULL)

        cluster.members = [fresh]
        cluster.start()
        cluster.expect_healthy()


def test_check_config_reports_a_truncated_log_as_corrupt(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = stopped_with_a_key(cluster)
        os.truncate(member.directory / 'log/data.mdb', 8192)

        ran = subprocess.run([member.gaveld, '--check-config', f'--data-dir={member.directory}'],
                             capture_output=True)

        assert ran.returncode > 0 and b'corrupt' in ran.stderr, ran


def test_a_start_names_the_remedy_for_a_corrupt_marker(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = stopped_with_a_key(cluster)
        mark = member.directory / 'state/data.mdb'
        mark.write_bytes(b'x' * 8192)

        member.start()

        assert not member.serves() and 'deleting that file is sufficient' in member.log()
        mark.unlink()
        cluster.start()
        cluster.expect_healthy()
