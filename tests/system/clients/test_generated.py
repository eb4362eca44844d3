"""Clients that are generated from docs/openapi.yaml must compile and work.

--long adds the generators of generators/newer, which it installs from npm. They need Node.js 22.19.
"""
import json
import shutil
import subprocess
from pathlib import Path

import pytest

from support.checkout import ROOT
from support.cluster import Cluster
from support.member import Member
from support.run import Run

GENERATORS = Path(__file__).with_name('generators')
# Each key names the program that uses the generator's output.
COMMANDS = {
    'openapi-typescript': 'openapi-typescript ./openapi.yaml --output made/client.ts',
    'openapi-typescript-codegen': 'openapi --input ./openapi.yaml --output made --useOptions --useUnionTypes'}
NEWER_COMMANDS = {
    'hey-api': 'openapi-ts --input ./openapi.yaml --output made --no-log-file',
    'orval': 'orval --input ./openapi.yaml --output made/client.ts --client fetch',
    'swagger-typescript-api': 'swagger-typescript-api generate --path ./openapi.yaml -o made -n client.ts'}
COMPILE = 'tsc --strict --target es2022 --module node16 --outDir compiled program.ts'


def output_of(folder: Path, *command: str | Path) -> str:
    ran = subprocess.run(command, cwd=folder, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         timeout=300)
    assert ran.returncode == 0, f'{folder.name}: {command}\n{ran.stdout[-4000:]}'
    return ran.stdout


def try_generator(name: str, command: str, modules: Path, folder: Path, member: Member) -> None:
    folder.mkdir()
    (folder / 'node_modules').symlink_to(modules)
    (folder / 'package.json').write_text('{"type": "commonjs"}')
    shutil.copy(ROOT / 'docs/openapi.yaml', folder)
    shutil.copy(GENERATORS / 'common.ts', folder)
    shutil.copy(GENERATORS / f'{name}.ts', folder / 'program.ts')
    for program, *words in (command.split(), COMPILE.split()):
        output_of(folder, modules / '.bin' / program, *words)
    output = output_of(folder, 'node', 'compiled/program.js', f'http://127.0.0.1:{member.port}', name)
    assert output.endswith('done\n'), (name, output)

    # A client that corrupts a value when it writes might undo that when it reads.
    assert member.ask('GET', f'/v1/config/{name}/bytes').body == bytes(range(256)), name
    assert member.ask('GET', f'/v1/config/{name}/text').body == 'grün'.encode(), name
    lock = json.loads(member.ask('GET', f'/v1/locks/{name}').body)
    assert not lock['held'] and lock['last_release']['reason'] == 'released', (name, lock)
    print(f'{name} works')


def install_newer(folder: Path) -> Path:
    shutil.copytree(GENERATORS / 'newer', folder)
    output_of(folder, 'npm', 'ci', '--engine-strict', '--ignore-scripts', '--no-audit', '--no-fund')
    return folder / 'node_modules'


def try_generators(run: Run, modules: Path, commands: dict[str, str]) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        for name, command in commands.items():
            try_generator(name, command, modules, cluster.folder / name, cluster.members[0])


def test_generated_clients_lock_put_list_and_watch(run: Run) -> None:
    assert (GENERATORS / 'node_modules').is_dir(), 'the generators are missing: run scripts/setup'
    try_generators(run, GENERATORS / 'node_modules', COMMANDS)


@pytest.mark.long
@pytest.mark.campaign
def test_clients_of_newer_generators_lock_put_list_and_watch(run: Run, tmp_path: Path) -> None:
    version = output_of(tmp_path, 'node', '--version').strip().removeprefix('v')
    if tuple(map(int, version.split('.')[:2])) < (22, 19):
        pytest.skip(f'needs Node.js 22.19, not {version}')
    try_generators(run, install_newer(tmp_path / 'newer'), NEWER_COMMANDS)
