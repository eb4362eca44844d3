"""The Unix socket serves the member's own user."""
import json
import os
import socket
import stat
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from e2e.tls.helpers import HEAD, STREAM, add_socket, read_until, via_socket
from support.asking import await_that
from support.run import Run
from support.tls import TlsCluster, expect_refused_start, read_all, set_option


def dial(path: Path) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(30)
    connection.connect(str(path))
    return connection


@pytest.mark.smoke
def test_the_user_of_the_member_needs_no_certificate(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        path = add_socket(cluster.members[0])
        cluster.start()
        for line in 'put a 1', 'lock one -- true', f'backup {cluster.folder}/backup', 'member ls':
            assert (ran := via_socket(cluster, line)).returncode == 0, ran
        assert cluster.members[2].ask('GET', '/v1/config/a').body == b'1'
        assert json.loads(via_socket(cluster, 'status -o json').stdout)[0]['endpoint'] == f'unix:{path}'
        curl = ['curl', '-sf', '--unix-socket', str(path), 'http://localhost/v1/config/a']
        assert subprocess.check_output(curl, timeout=30) == b'1'
        assert subprocess.run([*curl, '-H', 'Host: rebound.example'], timeout=30).returncode == 22
        assert stat.S_IMODE(path.stat().st_mode) == 0o666


def test_the_doctor_lists_the_members_that_it_cannot_query(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        path = add_socket(cluster.members[0])
        cluster.start()
        await_that('two are not asked',
                   lambda: (ran := via_socket(cluster, 'doctor -o value')).returncode == 0
                   and ran.stdout.split() == ['not-asked'] * 2)
        assert f'--endpoint unix:{path}' in via_socket(cluster, 'doctor').stdout
        top = via_socket(cluster, 'top --once --interval 100ms').stdout
        assert top.count('not-asked') == 2 and 'away' not in top and 'error: ' not in top, top
        assert 'not-asked' not in cluster.gavel(f'doctor -o value --endpoint unix:{path}').stdout
        wrong = cluster.gavel(f'doctor -o value --endpoint unix:{path} --ca {cluster.client_ca.file}')
        assert wrong.returncode == 1 and 'tls-mismatch' in wrong.stdout, wrong
        cluster.members[2].kill()
        assert 'member-unreachable' in via_socket(cluster, 'doctor -o value').stdout


def test_a_partitioned_member_draws_no_conclusions_about_the_others(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        alone, *others = cluster.members
        add_socket(alone)
        cluster.start()
        await_that('it knows their addresses', lambda: all(
            each.get('client_address') for each in alone.ask('GET', '/v1/members').json()['members']))
        for member in others:
            member.stop()
            set_option(member, 'peer-names', 'n2,n3')
            member.start()
        assert all(each.serves() for each in others)
        await_that('it has lost its leader', lambda: not alone.status()['leader_id'])
        told = via_socket(cluster, 'doctor').stdout
        assert '(no-leader-known)' in told and 'recover' not in told and '(no-leader)' not in told, told
        assert 'leader unknown' in told, told
        assert '(quorum-unknown)' in told and 'fault tolerance unknown' in told, told
        assert 'not all could be queried' in via_socket(cluster, 'top --once --interval 100ms').stdout
        assert alone.metric('gavel_tls_handshakes_failed_total') == 0


def test_a_member_reports_two_others_that_cannot_reach_each_other(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        between, *others = cluster.members
        add_socket(between)
        cluster.start()
        for member in others:
            member.stop()
            set_option(member, 'peer-names', f'n1,{member.name}')
            member.start()

        def is_told() -> bool:
            health = between.ask('GET', '/v1/health').json()
            return health['alive'] == 2 and 'members-apart' in [each['code'] for each in health['findings']]

        await_that('its health says so', is_told)
        told = via_socket(cluster, 'doctor')
        assert told.returncode == 1 and 'n2, n3: both members are running' in told.stdout, told
        assert '0 of 3 voters can fail' in told.stdout, told


def test_the_peer_port_identifies_itself_over_tls_too(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.start()
        member = cluster.members[0]
        said = cluster.gavel(f'--endpoint https://127.0.0.1:{member.peer_port} get key')
        assert said.returncode == 125 and 'may be the peer port' in said.stderr, said
        await_that('it logs the cause', lambda: 'HTTP client connecting to the peer port' in member.log())


def test_streams_waits_and_large_values_work_over_the_socket(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        member = cluster.members[0]
        path = add_socket(member)
        cluster.start()
        (value := cluster.folder / 'value').write_text(os.urandom(400_000).hex())
        with dial(path) as watcher:
            watcher.sendall(STREAM)
            read_until(watcher, b'\r\n\r\n')
            assert via_socket(cluster, f'put large --file {value}').returncode == 0
            read_until(watcher, value.read_bytes()[-32:])
        await_that('the watch has gone', lambda: member.status()['watches'] == 0)
        assert via_socket(cluster, 'get large -o value').stdout.strip() == value.read_text()
        with dial(path) as brief:
            brief.sendall(b'GET /v1/config/large' + HEAD + b'\r\n')
            brief.shutdown(socket.SHUT_WR)
            assert read_all(brief).endswith(value.read_bytes())


def test_a_socket_client_is_not_reported_as_a_plaintext_client(run: Run) -> None:
    with TlsCluster(run, 1, ['--tls=prefer']) as cluster:
        cluster.secure()
        add_socket(cluster.members[0])
        cluster.start()
        assert via_socket(cluster, 'put a 1').returncode == 0
        assert '1 member' in via_socket(cluster, 'doctor').stdout
        assert cluster.members[0].alarm('plaintext-allowed')


def test_the_user_of_the_member_connects_when_all_connections_are_taken(run: Run) -> None:
    with TlsCluster(run, 1, ['--max-connections=8']) as cluster, ExitStack() as held:
        member = cluster.members[0]
        add_socket(member)
        cluster.start()

        def is_full() -> bool:
            held.enter_context(socket.create_connection(('127.0.0.1', member.port)))
            return member.ask('GET', '/livez').status == 503

        await_that('the port is full', is_full)
        for _ in range(4):
            is_full()
        assert (ran := via_socket(cluster, 'put a 1')).returncode == 0, ran


def test_only_a_dead_socket_is_replaced(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        member, other = cluster.members[0], cluster.make_member()
        path = add_socket(member)
        cluster.start()
        (notes := other.volume / 'notes').write_text('kept')
        for place, words in [(path, 'another process is listening'), (notes, 'is not a socket'),
                             (other.volume / 'none/a', 'its directory does not exist')]:
            set_option(other, 'socket', place)
            expect_refused_start(other, words)
        assert notes.read_text() == 'kept' and via_socket(cluster, 'put a 1').returncode == 0
        member.kill()
        assert path.is_socket() and via_socket(cluster, 'get a').returncode == 125
        cluster.start()
        assert via_socket(cluster, 'get a').stdout.strip() == '1'
        assert member.stop() == 0 and not path.exists()


def test_an_unavailable_default_socket_stops_no_member(run: Run) -> None:
    with TlsCluster(run, 3) as cluster:
        (folder := cluster.folder / 'gavel').mkdir()
        for member in cluster.members:
            member.environment = {'RUNTIME_DIRECTORY': str(folder)}
            member.start()
            assert member.await_ok('/livez')
        cluster.start()
        told = cluster.gavel(f'status -o json --endpoint unix://{folder}/gaveld.sock')
        assert json.loads(told.stdout)[0]['name'] == 'n1'
        await_that('the others warn', lambda: ['event=socket-unavailable' in each.log()
                                               for each in cluster.members] == [False, True, True])
