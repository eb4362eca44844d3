"""These tests take scheduled backups, and restore a cluster from one."""
import http.client
import http.server
import json
import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from e2e.operations.console import gavel, gavel_at, running
from e2e.upgrades.usage import await_level
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST, gaveld_of
from support.run import Run


def backup_folder(cluster: Cluster, *names: str) -> Path:
    folder = cluster.folder / 'shelf'
    folder.mkdir()
    for name in names:
        (folder / name).touch()
    return folder


def names_in(folder: Path) -> set[str]:
    return {each.name for each in folder.iterdir()}


def shelve(cluster: Cluster, folder: Path, day: int, keep: int) -> str:
    """Takes a backup, and dates it back to that day. Returns the messages."""
    ran = gavel(cluster, '-o', 'json', 'backup', str(folder), f'--keep={keep}')
    assert ran.code == 0, ran
    Path(json.loads(ran.out)['file']).rename(folder / name_of(day))
    return ran.err


def name_of(day: int) -> str:
    return f'gavel-202001{day:02}T000000Z.backup'


def bootstrap_again(cluster: Cluster) -> None:
    cluster.stop()
    shutil.rmtree(cluster.members[0].directory)
    cluster.start()


def confirmed_at(cluster: Cluster) -> float:
    return cluster.members[0].metric('gavel_last_backup_timestamp_seconds')


def test_only_a_complete_backup_replaces_the_oldest_ones(run: Run) -> None:
    foreign = {'gavel.backup', f'{name_of(1)}.gz', 'gavel-20201301T000000Z.backup', name_of(9),
               'gavel-29990101T000000Z.backup'}
    with Cluster(run, 1) as cluster:
        folder = backup_folder(cluster, *foreign)
        cluster.start()
        assert 'requires a directory' in gavel(cluster, 'backup', str(folder / 'none'), '--keep=1').err

        for day, keep, left in (1, 2, [1]), (2, 2, [1, 2]), (3, 2, [2, 3]), (4, 1, [4]):
            shelve(cluster, folder, day, keep)
            assert names_in(folder) == {*map(name_of, left), *foreign}
        cluster.stop()
        assert gavel(cluster, 'backup', str(folder), '--keep=1').code == 125
        assert names_in(folder) == {name_of(4), *foreign}


@pytest.mark.parametrize('loss', ['bootstrap', 'deletion'])
def test_pruning_spares_the_last_backup_before_a_loss(run: Run, loss: str) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        folder = backup_folder(cluster)
        cluster.write('precious', 1)
        session = cluster.members[0].ask('POST', '/v1/sessions', b'{"ttl":"10m"}').json()['id']
        assert gavel(cluster, 'put', 'ephemeral', 'v', f'--session={session}').code == 0
        shelve(cluster, folder, 1, keep=2)
        if loss == 'bootstrap':
            bootstrap_again(cluster)
            # Neither the number of keys nor the revision gives this history away.
            for number in range(9):
                cluster.write(f'other{number}', 1)
        else:
            assert gavel(cluster, 'rm', 'precious').code == 0

        messages = [shelve(cluster, folder, day, keep=2) for day in (2, 3, 4, 5)]

        assert names_in(folder) == {name_of(1), name_of(4), name_of(5)}
        assert name_of(1) in messages[-1]


def test_a_file_is_kept_under_another_name_after_most_keys_were_deleted(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        folder = backup_folder(cluster)
        cluster.write('precious', 1)
        assert gavel(cluster, 'backup', str(folder / 'gavel.backup')).code == 0
        before = (folder / 'gavel.backup').read_bytes()
        assert gavel(cluster, 'rm', 'precious').code == 0

        first, second = (gavel(cluster, 'backup', str(folder / 'gavel.backup')) for _ in range(2))

        kept, = names_in(folder) - {'gavel.backup'}
        assert (first.code, second.code) == (0, 0) and kept in first.err and not second.err
        assert (folder / kept).read_bytes() == before != (folder / 'gavel.backup').read_bytes()


def test_a_file_is_replaced_unasked_only_by_a_later_backup_of_its_history(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        file, notes = cluster.folder / 'gavel.backup', cluster.folder / 'notes'
        notes.write_text('not a backup')
        for _ in range(2):
            assert gavel(cluster, 'backup', str(file)).code == 0
        bootstrap_again(cluster)
        for number in range(9):
            cluster.write(f'other{number}', 1)

        for each in file, notes:
            before = each.read_bytes()
            assert gavel(cluster, 'backup', str(each)).code == 125
            assert each.read_bytes() == before and not confirmed_at(cluster)
        for each in file, notes:
            assert gavel(cluster, 'backup', str(each), '--replace').code == 0
            assert b'other8' in each.read_bytes()


def test_monitoring_counts_only_a_backup_that_is_confirmed(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        for confirming in str(cluster.folder / 'gavel.backup'), '--confirm':
            assert cluster.members[0].ask('GET', '/v1/backup').ok
            subprocess.run([*gavel_at(cluster), 'backup', '-'], check=True, capture_output=True)
            assert not confirmed_at(cluster)
            assert gavel(cluster, 'backup', confirming).code == 0
            assert confirmed_at(cluster)
            cluster.stop()
            cluster.start()


def test_a_cut_download_is_an_http_error(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member = cluster.members[0]
        for number in range(48):
            cluster.write(f'key/{number}', 1 << 18)
        with socket.create_connection(('127.0.0.1', member.port), timeout=30) as old:
            old.sendall(b'GET /v1/backup HTTP/1.0\r\nHost: localhost\r\n\r\n')
            assert old.recv(12) == b'HTTP/1.1 400'
        connection = member.connect()
        connection.request('GET', '/v1/backup')
        response = connection.getresponse()

        member.kill()

        with pytest.raises(http.client.IncompleteRead):
            response.read()


@pytest.mark.parametrize('level', [1, 8, NEWEST])
def test_a_backup_without_access_control_restores_an_open_cluster_only_on_request(
        run: Run, level: int) -> None:
    with Cluster(run, 1, level=level if level < NEWEST else None) as cluster:
        cluster.start()
        await_level(cluster, level)
        cluster.write('key', 1)
        file = cluster.folder / 'gavel.backup'
        cluster_id = json.loads(gavel(cluster, '-o', 'json', 'backup', str(file)).out)['cluster_id']
        cluster.stop()
        cluster.gaveld = run.programs / 'gaveld'
        for choice, status in ('open', 200), ('reset', 403):
            member = cluster.make_member()
            make = [str(member.gaveld), 'recover', f'--backup={file}', f'--make-cluster={member.directory}',
                    f'--name={member.name}', f'--peer-address={member.peer_address}',
                    f'--accept-loss={cluster_id}']
            for unsafe in [], ['--access=keep']:
                assert subprocess.run([*make, *unsafe], capture_output=True).returncode == 1
                assert not member.directory.exists()
            subprocess.run([*make, f'--access={choice}'], check=True, capture_output=True)
            member.start()
            await_that('it is ready', lambda: member.ask('GET', '/readyz').ok)
            assert member.ask('GET', '/v1/config/key').status == status
            member.stop()


def test_a_backup_before_finalising_replaces_one_of_0_3_0_and_is_restored_by_0_3_0(run: Run) -> None:
    with Cluster(run, 1, level=8) as cluster:
        cluster.start()
        await_level(cluster, 8)
        cluster.write('key', 1)
        file = cluster.folder / 'gavel.backup'
        file.write_bytes(cluster.members[0].ask('GET', '/v1/backup').body)
        cluster.stop()
        cluster.members[0].gaveld = run.programs / 'gaveld'
        cluster.start()

        assert gavel(cluster, 'backup', str(file)).code == 0

        report = subprocess.check_output([gaveld_of(8), 'recover', '-o', 'json', f'--backup={file}'])
        assert json.loads(report)['backup']['keys'] == 1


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


def test_a_signal_ends_a_schedule_that_is_saving_a_backup(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        folder, file = backup_folder(cluster), cluster.folder / 'served.backup'
        assert gavel(cluster, 'backup', str(file)).code == 0

        class Member(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.send_response(200)
                self.send_header('Gavel-Revision', '1')
                self.send_header('Content-Length', str(file.stat().st_size))
                self.end_headers()
                self.wfile.write(file.read_bytes())

            def do_POST(self) -> None:
                schedule.terminate()

        with http.server.HTTPServer(('127.0.0.1', 0), Member) as server:
            server.timeout = 20
            hourly = [*gavel_at(cluster, [server.server_port]), 'backup', str(folder), '--keep=5',
                      '--every=1h']
            with running(hourly, cluster.folder / 'schedule.log') as schedule:
                for _ in 'download', 'confirmation':
                    server.handle_request()
                assert schedule.wait(20) == 0
        assert len(names_in(folder)) == 1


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
                        f'--peer-address=127.0.0.1:{first.peer_port}', f'--accept-loss={cluster_id}',
                        '--access=open'],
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
