"""Clients that are generated from docs/openapi.yaml must compile and work."""
import json
import shutil
import subprocess
from pathlib import Path

from support.checkout import ROOT
from support.cluster import Cluster
from support.member import Member
from support.run import Run

GENERATORS = Path(__file__).with_name('generators')
MODULES = GENERATORS / 'node_modules'
# Each key names the program that uses the generator's output.
COMMANDS = {
    'openapi-typescript': 'openapi-typescript ./openapi.yaml --output made/client.ts',
    'openapi-typescript-codegen': 'openapi --input ./openapi.yaml --output made --useOptions --useUnionTypes',
    'hey-api': 'openapi-ts --input ./openapi.yaml --output made --no-log-file',
    'orval': 'orval --input ./openapi.yaml --output made/client.ts --client fetch',
    'swagger-typescript-api': 'swagger-typescript-api generate --path ./openapi.yaml -o made -n client.ts'}
COMPILE = 'tsc --strict --target es2022 --module node16 --outDir compiled program.ts'


def output_of(folder: Path, *command: str | Path) -> str:
    ran = subprocess.run(command, cwd=folder, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         timeout=300)
    assert ran.returncode == 0, f'{folder.name}: {command}\n{ran.stdout[-4000:]}'
    return ran.stdout


def try_generator(name: str, command: str, folder: Path, member: Member) -> None:
    folder.mkdir()
    (folder / 'node_modules').symlink_to(MODULES)
    (folder / 'package.json').write_text('{"type": "commonjs"}')
    shutil.copy(ROOT / 'docs/openapi.yaml', folder)
    shutil.copy(GENERATORS / 'common.ts', folder)
    shutil.copy(GENERATORS / f'{name}.ts', folder / 'program.ts')
    for program, *words in (command.split(), COMPILE.split()):
        output_of(folder, MODULES / '.bin' / program, *words)
    output = output_of(folder, 'node', 'compiled/program.js', f'http://127.0.0.1:{member.port}', name)
    assert output.endswith('done\n'), (name, output)

    # A client that corrupts a value when it writes might undo that when it reads.
    assert member.ask('GET', f'/v1/config/{name}/bytes').body == bytes(range(256)), name
    assert member.ask('GET', f'/v1/config/{name}/text').body == 'grün'.encode(), name
    lock = json.loads(member.ask('GET', f'/v1/locks/{name}').body)
    assert not lock['held'] and lock['last_release']['reason'] == 'released', (name, lock)
    print(f'{name} works')


def test_generated_clients_lock_put_list_and_watch(run: Run) -> None:
    assert MODULES.is_dir(), 'the generators are missing: run scripts/setup system'
    with Cluster(run) as cluster:
        cluster.start()
        for name, command in COMMANDS.items():
            try_generator(name, command, cluster.folder / name, cluster.members[0])
