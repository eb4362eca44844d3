"""SchemaStore's schemas load through `gavel schema set`, and validate their test files correctly."""
import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from support.checkout import ROOT
from support.cluster import Cluster
from support.run import Run

ARCHIVE = ROOT.parent / 'shared/schemastore/schemastore.tar.xz'
TYPES = {'.json': 'application/json', '.yaml': 'application/yaml', '.yml': 'application/yaml',
         '.toml': 'application/toml'}


def try_schema(cluster: Cluster, schema: Path) -> tuple[str, list[str]]:
    """Returns why the schema did not load, and the test files that got the wrong response."""
    member = cluster.members[0]
    loaded = subprocess.run([cluster.run.programs / 'gavel', f'--endpoint=http://127.0.0.1:{member.port}',
                             'schema', 'set', f'{schema.stem}/', schema],
                            capture_output=True, text=True, timeout=120)
    if loaded.returncode != 0:
        return f'{schema.name}: {loaded.stderr}', []
    wrong = []
    for folder, is_valid in ('test', True), ('negative_test', False):
        for number, file in enumerate((schema.parents[2] / folder / schema.stem).glob('*')):
            answer = member.ask('PUT', f'/v1/config/{schema.stem}/{folder}/{number}', file.read_bytes(),
                                {'Content-Type': TYPES[file.suffix]}, seconds=60)
            if not (answer.ok if is_valid else answer.json().get('code') == 'schema-violation'):
                wrong.append(f'{folder}/{schema.stem}/{file.name}: {answer}')
    return '', wrong


@pytest.mark.unsanitized('starting gavel 951 times takes too long')
def test_nearly_all_schemas_load_and_validate_their_test_files_correctly(run: Run) -> None:
    if not ARCHIVE.exists():
        pytest.skip(f'there is no {ARCHIVE}')
    with Cluster(run, size=1) as cluster, tarfile.open(ARCHIVE) as archive, ThreadPoolExecutor(4) as pool:
        archive.extractall(cluster.folder / 'store')
        cluster.start_idle()
        schemas = sorted((cluster.folder / 'store/schemas/json').glob('*.json'))

        results = list(pool.map(lambda schema: try_schema(cluster, schema), schemas))

        refusals = [refusal for refusal, _ in results if refusal]
        assert len(schemas) - len(refusals) > 900, ''.join(refusals)
        wrong = [file for _, files in results for file in files]
        assert not wrong, '\n'.join(wrong)
