"""Tests the Unix socket with several users, in a private /run and network namespace."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from support.namespaces import USERS
from support.run import Run
from support.tls import TlsCluster

pytestmark = pytest.mark.namespace(USERS)

SERVICE, OTHER, GROUP, NOBODY = 61_001, 61_002, 61_003, 65_534
FOLDER = Path('/run/gavel')


def as_user(user: int) -> list[str]:
    return ['setpriv', f'--reuid={user}', f'--regid={user}', '--clear-groups']


def prepare(cluster: TlsCluster, user: int) -> None:
    """Sets up the only member to run as that user, with its socket where the systemd unit puts it."""
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'mode=755', 'none', '/run'], check=True)
    FOLDER.mkdir(0o755)
    member = cluster.members[0]
    cluster.folder.chmod(0o755)
    for program in 'gavel', 'gaveld':
        Path(shutil.copy(cluster.run.programs / program, cluster.folder)).chmod(0o755)
    member.gaveld = cluster.folder / 'start'
    member.gaveld.write_text(f'#!/bin/sh\nexec {" ".join(as_user(user))} {cluster.folder}/gaveld "$@"\n')
    member.gaveld.chmod(0o755)
    member.environment = {'RUNTIME_DIRECTORY': str(FOLDER)}
    for each in FOLDER, member.volume, *member.volume.iterdir():
        os.chown(each, user, user)


def gavel(cluster: TlsCluster, user: int, line: str, **variables: str) -> str:
    """Runs gavel as that user, and returns its standard output and standard error."""
    return subprocess.run([*as_user(user), cluster.folder / 'gavel', *line.split()], text=True, timeout=60,
                          env={'PATH': os.environ['PATH'], **variables}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT).stdout


def test_root_and_the_own_user_pass_where_certificates_are_needed(run: Run) -> None:
    for own, served in (SERVICE, {0, SERVICE}), (NOBODY, {0}):
        with TlsCluster(run, 1) as cluster:
            cluster.secure()
            prepare(cluster, own)
            cluster.start()
            cluster.members[0].ask('PUT', '/v1/config/a', b'kept')
            for user in 0, SERVICE, OTHER, NOBODY:
                told = gavel(cluster, user, 'get a')
                assert ('kept' if user in served else 'certificate-required') in told, (own, user, told)


def test_require_access_admits_only_root_and_the_socket_group(run: Run) -> None:
    with TlsCluster(run, 1, ['--require-access', f'--socket-group={GROUP}']) as cluster:
        prepare(cluster, SERVICE)
        cluster.members[0].start()
        assert cluster.members[0].await_ok('/readyz')
        gavel(cluster, 0, 'put a kept')

        for groups in [f'--regid={GROUP}', '--clear-groups'], [f'--regid={OTHER}', f'--groups=7,{GROUP}']:
            command = ['setpriv', f'--reuid={OTHER}', *groups, cluster.folder / 'gavel', 'get', 'a']
            assert subprocess.check_output(command, env={'PATH': os.environ['PATH']}).strip() == b'kept'
        for user in OTHER, NOBODY:
            assert 'forbidden' in gavel(cluster, user, 'get a')
        assert cluster.members[0].ask('GET', '/v1/config/a').status == 403


def test_everybody_passes_where_the_port_serves_everybody(run: Run) -> None:
    with TlsCluster(run, 1, ['--tls-client=optional']) as cluster:
        cluster.secure()
        prepare(cluster, SERVICE)
        cluster.start()
        gavel(cluster, NOBODY, 'put a kept')
        assert gavel(cluster, OTHER, 'get a').strip() == 'kept'
        # A client that is given a TLS file uses the TCP port.
        assert 'https://127.0.0.1:7400' in gavel(cluster, 0, 'get a', GAVEL_CA=str(cluster.member_ca.file))


def test_prefer_names_the_users_that_require_would_cut_off(run: Run) -> None:
    with TlsCluster(run, 1, ['--tls=prefer']) as cluster:
        cluster.secure()
        prepare(cluster, SERVICE)
        cluster.start()
        gavel(cluster, 0, 'put a 1')
        assert cluster.members[0].alarm('plaintext-allowed')
        gavel(cluster, OTHER, 'put a 1')
        alarm = cluster.members[0].alarm('plaintext-in-use')
        assert alarm and 'the Unix socket' in alarm['values']['sources']


def test_a_socket_that_another_user_could_have_created_is_ignored(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        prepare(cluster, SERVICE)
        cluster.start()

        def asks_the_socket() -> bool:
            told = gavel(cluster, OTHER, 'status')
            assert f'unix:{FOLDER}' in told or 'http://127.0.0.1:7400' in told, told
            return f'unix:{FOLDER}' in told

        assert asks_the_socket()
        for folder, mode in (FOLDER, 0o775), (FOLDER, 0o1777), (FOLDER.parent, 0o1777):
            folder.chmod(mode)
            assert not asks_the_socket(), (folder, mode)
            folder.chmod(0o755)
        os.chown(FOLDER.parent, SERVICE, SERVICE)
        assert not asks_the_socket()
        os.chown(FOLDER.parent, 0, 0)
        cluster.members[0].kill()
        assert asks_the_socket()


def test_a_closed_folder_of_clusters_is_an_error_and_a_closed_home_is_none(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        prepare(cluster, SERVICE)
        cluster.start()
        (folder := cluster.folder / 'home/gavel').mkdir(0o700, parents=True)
        for mode, words in (0o755, 'config.toml: Permission denied'), (0o700, f'unix:{FOLDER}'):
            folder.parent.chmod(mode)
            assert words in gavel(cluster, OTHER, 'status', XDG_CONFIG_HOME=str(folder.parent))
