"""These tests encrypt backups with age, and read keys from a backup without a cluster."""
import json
import random
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from e2e.operations.console import Result, gavel
from e2e.upgrades.usage import call
from support.cluster import Cluster
from support.run import Run

FILES = {'db.json': b'{ "password": "swordfish" }\r\n', 'img/a b.png': b'\x89\x00\xff', 'empty': b''}


@pytest.fixture(scope='module')
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    run = Run(Path(request.config.option.build).resolve() / 'bin', random.Random(0), False, 0)
    with Cluster(run, 1) as started:
        started.start()
        member = started.members[0]
        keys = {f'prod/{name}': value for name, value in FILES.items()}
        for key, value in (keys | {'prod-eu/a': b'1', 'odd/a': b'1', 'odd/a/b': b'2'}).items():
            assert member.ask('PUT', f'/v1/config/{key.replace(" ", "%20")}', value).ok
        session = call(member, 'PUT', 'locks/a?ttl=1h')['session']
        call(member, 'PUT', f'config/prod/ephemeral?session={session}', 1)
        assert gavel(started, 'backup', str(started.folder / 'plain')).code == 0
        yield started


@pytest.fixture(scope='module')
def encrypt(cluster: Cluster) -> str:
    if not shutil.which('age'):
        pytest.skip('age is not installed')
    subprocess.run('age-keygen -o key && age-keygen -y key >recipients', shell=True, check=True,
                   cwd=cluster.folder, capture_output=True)
    return f'age -R {cluster.folder}/recipients'


def recover(cluster: Cluster, backup: bytes, *words: object) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run([cluster.run.programs / 'gaveld', 'recover', '--backup', '-', *map(str, words)],
                          input=backup, capture_output=True, timeout=90)


def files_in(folder: Path) -> dict[str, bytes]:
    return {str(each.relative_to(folder)): each.read_bytes() for each in folder.rglob('*') if each.is_file()}


def name_of(day: int) -> str:
    return f'gavel-202001{day:02}T000000Z.backup'


def shelve(cluster: Cluster, folder: Path, day: int, keep: int, command: str) -> Result:
    """Takes a backup, and dates it back to that day."""
    ran = gavel(cluster, '-o', 'json', 'backup', str(folder), f'--keep={keep}', '--filter', command)
    for suffix in ('', '.summary') if ran.code == 0 else ():
        Path(json.loads(ran.out)['file'] + suffix).rename(folder / (name_of(day) + suffix))
    return ran


def test_a_key_and_a_tree_are_read_byte_for_byte(cluster: Cluster, tmp_path: Path) -> None:
    backup = (cluster.folder / 'plain').read_bytes()
    for name, value in FILES.items():
        ran = recover(cluster, backup, '--get', f'prod/{name}')
        assert (ran.returncode, ran.stdout) == (0, value)
    assert recover(cluster, backup, '--export', 'prod/', tmp_path / 'out').returncode == 0
    assert files_in(tmp_path / 'out') == FILES
    assert (tmp_path / 'out/db.json').stat().st_mode & 0o077 == 0
    assert gavel(cluster, 'apply', str(tmp_path / 'out'), 'again/').code == 0
    assert cluster.members[0].ask('GET', '/v1/config/again/db.json').body == FILES['db.json']


def test_a_refused_read_writes_nothing(cluster: Cluster, tmp_path: Path) -> None:
    backup, out = (cluster.folder / 'plain').read_bytes(), tmp_path / 'out'
    (tmp_path / 'mine').write_bytes(b'1')
    for code, given, *words in [
            (1, backup, '--get', 'prod'), (1, backup[:-1], '--get', 'prod/db.json'),
            (1, backup, '--export', 'prdo/', out), (1, backup, '--export', 'odd/', out),
            (1, backup[:-1], '--export', 'prod/', out), (1, backup, '--export', 'prod/', tmp_path),
            (2, backup, '--export', 'prod', out), (2, backup, '--export', 'prod/'),
            (2, backup, '--export', 'prod/', out, '--get', 'prod/empty')]:
        ran = recover(cluster, given, *words)
        assert (ran.returncode, ran.stdout) == (code, b''), words
        assert [each.name for each in tmp_path.iterdir()] == ['mine']


def test_encrypted_backups_are_pruned_and_never_on_disk_in_clear(cluster: Cluster, tmp_path: Path,
                                                                 encrypt: str) -> None:
    shutil.copy(cluster.folder / 'plain', tmp_path / name_of(1))
    assert shelve(cluster, tmp_path, 2, 1, encrypt).code == 0
    for day in 3, 4:
        assert shelve(cluster, tmp_path, day, 2, f'! grep -r swordfish {tmp_path} && {encrypt}').code == 0
    files = files_in(tmp_path)
    assert set(files) == {name_of(day) + suffix for day in (3, 4) for suffix in ('', '.summary')}
    assert not any(b'swordfish' in content for content in files.values())
    clear = subprocess.check_output(['age', '-d', '-i', cluster.folder / 'key', tmp_path / name_of(4)])
    assert recover(cluster, clear, '--get', 'prod/db.json').stdout == FILES['db.json']

    (tmp_path / name_of(4)).write_bytes(files[name_of(4)][:-1])
    assert name_of(4) in shelve(cluster, tmp_path, 5, 2, encrypt).err
    assert name_of(3) in files_in(tmp_path), 'a corrupt backup does not count'


def test_a_failed_filter_stores_deletes_and_confirms_nothing(cluster: Cluster, tmp_path: Path,
                                                             encrypt: str) -> None:
    def state() -> object:
        return files_in(tmp_path), cluster.members[0].metric('gavel_last_backup_timestamp_seconds')

    assert shelve(cluster, tmp_path, 1, 1, encrypt).code == 0
    before = state()
    for command in ('age -r typo', 'age -r typo | gzip', 'gzip | age -R missing | gzip',
                    f'{encrypt} >/dev/null', f'{encrypt}; exit 3', ''):
        assert shelve(cluster, tmp_path, 2, 1, command).code == (125 if command else 2), command
        assert state() == before
    ran = gavel(cluster, 'backup', str(tmp_path / 'one'), '--filter', encrypt, PATH=str(cluster.run.programs))
    assert ran.code == 125 and 'needs bash' in ran.err and state() == before
    assert gavel(cluster, 'backup', '-', '--filter', encrypt).out == ''


def test_an_encrypted_file_is_replaced_only_by_a_later_backup(cluster: Cluster, tmp_path: Path,
                                                              encrypt: str) -> None:
    words = 'backup', str(tmp_path / 'one.age'), '--filter', encrypt
    assert [gavel(cluster, *words).code for _ in range(2)] == [0, 0]
    summary = tmp_path / 'one.age.summary'
    summary.write_text(json.dumps(json.loads(summary.read_text()) | {'cluster_id': 'another'}))
    assert gavel(cluster, *words).code == 125
