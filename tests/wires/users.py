"""The Unix socket among several users, with a /run and a loopback of their own."""
import os
import shutil
import subprocess
from pathlib import Path

from asking import await_that
from local import give_socket
from parts import Run
from secured import Secured, set_option

SERVICE, OTHER, NOBODY = 61_001, 61_002, 65_534
FOLDER = Path('/run/gavel')


def as_user(user: int) -> list[str]:
    return ['setpriv', f'--reuid={user}', f'--regid={user}', '--clear-groups']


def prepare(cluster: Secured, user: int) -> None:
    """The one member is to run as that user, with its socket where the unit has it."""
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


def gavel(cluster: Secured, user: int, line: str, **variables: str) -> str:
    """All that it prints."""
    return subprocess.run([*as_user(user), cluster.folder / 'gavel', *line.split()], text=True, timeout=60,
                          env={'PATH': os.environ['PATH'], **variables}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT).stdout


def test_root_and_the_own_user_pass_where_certificates_are_needed(run: Run) -> None:
    for own, served in (SERVICE, {0, SERVICE}), (NOBODY, {0}):
        with Secured(run, 1) as cluster:
            cluster.secure()
            prepare(cluster, own)
            cluster.start()
            cluster.members[0].ask('PUT', '/v1/config/a', b'kept')
            for user in 0, SERVICE, OTHER, NOBODY:
                told = gavel(cluster, user, 'get a')
                assert ('kept' if user in served else 'certificate-required') in told, (own, user, told)


def test_everybody_passes_where_the_port_serves_everybody(run: Run) -> None:
    with Secured(run, 1, ['--tls-client=optional']) as cluster:
        cluster.secure()
        prepare(cluster, SERVICE)
        cluster.start()
        gavel(cluster, NOBODY, 'put a kept')
        assert gavel(cluster, OTHER, 'get a').strip() == 'kept'
        # Whoever gives a file of TLS means the port.
        assert 'https://127.0.0.1:7400' in gavel(cluster, 0, 'get a', GAVEL_CA=str(cluster.member_ca.file))


def test_a_socket_that_another_user_could_have_made_is_passed_over(run: Run) -> None:
    with Secured(run, 1) as cluster:
        member = cluster.members[0]
        path = give_socket(member)
        prepare(cluster, SERVICE)
        cluster.start()

        def finds(user: int, place: Path = FOLDER / 'gaveld.sock') -> bool:
            told = gavel(cluster, user, 'status', XDG_RUNTIME_DIR=str(member.volume))
            assert f'unix:{place}' in told or 'http://127.0.0.1:7400' in told, told
            return f'unix:{place}' in told

        assert [finds(user, path) for user in (SERVICE, 0, OTHER)] == [True, False, False]
        cluster.stop()
        set_option(member, 'socket')
        cluster.start()
        assert finds(OTHER)
        for folder, mode in (FOLDER, 0o775), (FOLDER, 0o1777), (FOLDER.parent, 0o1777):
            folder.chmod(mode)
            assert not finds(OTHER), (folder, mode)
            folder.chmod(0o755)
        member.kill()
        await_that('the dead socket is passed over', lambda: not finds(OTHER))
