"""These tests take scheduled backups, and restore a cluster from one."""
import json
import subprocess
from pathlib import Path

import pytest

from e2e.operations.console import gavel, gavel_at, running
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run


def backup_folder(cluster: Cluster, *names: str) -> Path:
    folder = cluster.folder / 'shelf'
    folder.mkdir()
    for name in names:
        (folder / name).touch()
    return folder


def names_in(folder: Path) -> set[str]:
    return {each.name for each in folder.iterdir()}


def test_only_a_complete_backup_replaces_the_oldest_ones(run: Run) -> None:
    oldest, old = 'gavel-20200101T000000Z.backup', 'gavel-20200102T000000Z.backup'
    future = 'gavel-29990101T000000Z.backup'
    foreign = {'gavel.backup', f'{oldest}.gz', 'gavel-20201301T000000Z.backup'}
    with Cluster(run, 1) as cluster:
        folder = backup_folder(cluster, oldest, old, future, *foreign)
        assert gavel(cluster, 'backup', str(folder), '--keep=1').code == 125
        assert names_in(folder) == {oldest, old, future, *foreign}
        cluster.start()
        assert 'requires a directory' in gavel(cluster, 'backup', str(folder / 'none'), '--keep=1').err

        for keep, left in ((2, {old, future}), (1, {future})):
            fresh = json.loads(gavel(cluster, '-o', 'json', 'backup', str(folder), f'--keep={keep}').out)
            assert names_in(folder) == {Path(fresh['file']).name, *left, *foreign}
        await_that('the member tells of it',
                   lambda: cluster.members[0].metric('gavel_last_backup_timestamp_seconds'))


def test_a_restarted_schedule_waits_for_its_next_time(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        folder = backup_folder(cluster, 'gavel-20200101T000000Z.backup')
        hourly = [*gavel_at(cluster), 'backup', str(folder), '--keep=5', '--every=1h']
        with running(hourly, cluster.folder / 'first.log'):
            await_that('it takes one', lambda: 'digest' in (cluster.folder / 'first.log').read_text())
        with running(hourly, cluster.folder / 'second.log') as second:
            try:
                second.wait(2)
            except subprocess.TimeoutExpired:
                pass
            assert second.returncode is None and not (cluster.folder / 'second.log').read_text()


@pytest.mark.smoke
def test_a_scheduled_backup_outlasts_an_outage_and_restores_the_cluster(run: Run) -> None:
    with Cluster(run) as cluster:
        folder, log = backup_folder(cluster), cluster.folder / 'schedule.log'
        with running([*gavel_at(cluster), 'backup', str(folder), '--keep=2', '--every=1s'], log):
            await_that('one fails', lambda: 'refused' in log.read_text())
            cluster.start()
            for number in range(100):
                cluster.write(f'key/{number}', 1000)
            taken = log.read_text().count('digest')
            await_that('three more are taken', lambda: log.read_text().count('digest') >= taken + 3)
        for member in cluster.members:
            member.kill()
        backups = sorted(folder.glob('gavel-*.backup'))
        # The schedule may have been stopped between a backup and the removal of the oldest.
        assert 2 <= len(backups) <= 3

        first = cluster.make_member()
        recover = [str(run.programs / 'gaveld'), 'recover', f'--backup={backups[-1]}']
        cluster_id = log.read_text().split(' of cluster ')[1].split(',')[0]
        subprocess.run([*recover, f'--make-cluster={first.directory}', f'--name={first.name}',
                        f'--peer-address=127.0.0.1:{first.peer_port}', f'--accept-loss={cluster_id}'],
                       check=True, stdout=subprocess.DEVNULL, timeout=60)
        cluster.members = [first]
        cluster.add()
        cluster.add()
        cluster.start()
        assert gavel(cluster, 'wait', 'cluster', '--voters=3', '--timeout=60s').code == 0
        cluster.expect_healthy()


def test_a_lock_that_a_recovery_delays_reports_the_remaining_time(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        survivor = cluster.members[0]
        assert survivor.ask('PUT', '/v1/locks/deploy?ttl=5m').ok
        cluster.stop()
        first = cluster.make_member()
        assert cluster.recover([survivor.directory], first)[0] == 0
        cluster.members = [first]
        cluster.start()

        remaining = first.ask('GET', '/v1/locks/deploy').json()['delay']['remaining']
        assert 240 < float(remaining.removesuffix('s')) <= 300, remaining
