"""Schemas validate YAML and TOML on every path of a write, and `gavel schema set` bundles files."""
import json
import random
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from e2e.consul.agents import ConsulCluster
from e2e.operations.console import gavel
from e2e.upgrades.usage import call, change_binary, start_mixed
from support.cluster import Cluster
from support.levels import gaveld_of
from support.run import Run

PORT = {'type': 'object', 'properties': {'port': {'type': 'integer'}}}
TEXTS = {'yaml': '\ufeff# web\r\nport: {}\r\n', 'toml': '\ufeff# web\r\nport = {}\r\n'}


@pytest.fixture(scope='module')
def cluster(request: pytest.FixtureRequest) -> Iterator[ConsulCluster]:
    run = Run(Path(request.config.option.build).resolve() / 'bin', random.Random(0), False, 0)
    with ConsulCluster(run) as started:
        started.root.call('PUT', 'schemas/app/', PORT)
        yield started


def save(folder: Path, name: str, content: object) -> str:
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    (folder / name).write_bytes((content if isinstance(content, str) else json.dumps(content)).encode())
    return str(folder / name)


def stored(cluster: Cluster, key: str) -> tuple[str, str]:
    answer = cluster.members[0].ask('GET', f'/v1/config/{key}')
    return answer.headers['Content-Type'], answer.body.decode()


@pytest.mark.parametrize('syntax', TEXTS)
@pytest.mark.parametrize('writer', ['file', 'plain', 'edit', 'transaction', 'consul', 'apply'])
def test_every_writer_is_validated_in_the_syntax_of_the_key(cluster: ConsulCluster, tmp_path: Path,
                                                            syntax: str, writer: str) -> None:
    tree, kind, text = f'app/{writer}/{syntax}/', f'application/{syntax}', TEXTS[syntax]
    key = tree + 'web'
    cluster.gavel(f'put {key} --file {save(tmp_path, f"first.{syntax}", text.format(1))}')

    def write(value: str) -> str:
        """Returns the error."""
        if writer == 'consul':
            answer = cluster.agent().ask('PUT', f'kv/{key}', value.encode())
        elif writer == 'transaction':
            answer = cluster.root.ask('POST', 'transactions', {
                'then': [{'put': {'key': key, 'value': value, 'content_type': kind}}]})
        elif writer == 'apply':
            answer = cluster.root.ask('POST', 'apply',
                                      {'prefix': tree, 'keys': [{'key': 'web', 'value': value}]})
        else:
            file = save(tmp_path, f'next.{syntax}', value)
            words = {'file': ['put', key, '--file', file], 'plain': ['put', key, value],
                     'edit': ['edit', key]}[writer]
            ran = gavel(cluster, *words, VISUAL=f'cp {file}', TMPDIR=str(tmp_path))
            return ran.err if ran.code else ''
        return '' if answer.ok else answer.body.decode()

    for invalid in '"http"', '}':
        error = write(text.format(invalid))
        assert 'schema-violation' in error and '(line 2)' in error, error
    assert stored(cluster, key) == (kind, text.format(1))
    assert write(text.format(2)) == ''
    assert stored(cluster, key) == (kind, text.format(2))


def test_a_value_in_json_does_not_change_the_type_of_its_key(cluster: ConsulCluster, tmp_path: Path) -> None:
    for syntax, text in TEXTS.items():
        key = f'app/kept/{syntax}'
        cluster.gavel(f'put {key} --file {save(tmp_path, f"a.{syntax}", text.format(1))}')
        assert cluster.agent().ask('PUT', f'kv/{key}', {'port': 2}).ok == (syntax == 'yaml')
        assert (gavel(cluster, 'put', key, '{"port": 3}').code == 0) == (syntax == 'yaml')
        assert stored(cluster, key)[0] == f'application/{syntax}'
    cluster.gavel('put app/kept/json {}')
    assert 'value-not-json' in gavel(cluster, 'put', 'app/kept/json', '--file', str(tmp_path / 'a.yaml')).err


def test_the_name_of_a_new_key_chooses_its_syntax(cluster: ConsulCluster) -> None:
    cluster.agent().call('PUT', 'kv/app/new/a.yml', b'port: 1')
    cluster.root.call('POST', 'transactions', {'then': [{'put': {'key': 'app/new/b.toml', 'value': 'a=1'}}]})
    assert stored(cluster, 'app/new/a.yml') == ('application/yaml', 'port: 1')
    assert stored(cluster, 'app/new/b.toml') == ('application/toml', 'a=1')
    assert cluster.agent().ask('PUT', 'kv/app/new/c', b'port: 1').status == 400


def test_existing_and_restored_values_are_validated(cluster: ConsulCluster, tmp_path: Path) -> None:
    def put(value: str) -> int:
        file = save(tmp_path, 'a.yaml', value)
        return int(json.loads(cluster.gavel(f'put old/a --file {file} -o json'))['revision'])

    put('{{ without a schema, any text is stored')
    invalid = put('a: 1\nport: http\n')
    assert '(line 2)' in cluster.root.ask('PUT', 'schemas/old/', PORT).body.decode()
    valid = put('port: 1\n')
    put('port: 2\n')
    cluster.root.call('PUT', 'schemas/old/', PORT)
    refused = cluster.root.ask('POST', 'rollback', {'key': 'old/a', 'to_revision': invalid}).json()
    assert refused['violations'][0]['reason'].endswith('(line 2)')
    cluster.root.call('POST', 'rollback', {'key': 'old/a', 'to_revision': valid})


def test_the_previous_release_reads_yaml_that_was_validated_at_level_8(run: Run, tmp_path: Path) -> None:
    with Cluster(run, 1) as old:
        start_mixed(old, run.programs / 'gaveld')
        call(old.members[0], 'PUT', 'schemas/app/', PORT)
        for value, code in ('port: 1', 0), ('port: x', 125):
            assert gavel(old, 'put', 'app/a', '--file', save(tmp_path, 'a.yaml', value)).code == code
        change_binary(old, old.members[0], gaveld_of(8))
        assert stored(old, 'app/a') == ('application/yaml', 'port: 1')


@pytest.mark.parametrize('draft, keyword', [('http://json-schema.org/draft-04/schema#', 'id'),
                                            ('http://json-schema.org/draft-07/schema#', '$id'),
                                            ('https://json-schema.org/draft/2020-12/schema', '$id')])
def test_files_are_bundled_by_path_by_id_and_by_name(cluster: ConsulCluster, tmp_path: Path, draft: str,
                                                     keyword: str) -> None:
    references = {'path': 'my%20parts/path.json#/definitions/port', 'id': 'https://example.com/v1/port',
                  'name': 'https://example.com/named.json#/definitions/port'}
    root = {'$schema': draft, 'properties': {name: {'$ref': to} for name, to in references.items()},
            'definitions': {'port': {'type': 'integer'}}, 'default': {'$ref': 'data.json'}}
    save(tmp_path, 'my parts/path.json',
         '\ufeff' + json.dumps({'definitions': {'port': {'$ref': '../root.json#/definitions/port'}}}))
    save(tmp_path, 'other.json', {'$schema': draft, keyword: references['id'], '$ref': '#/definitions/a',
                                  'definitions': {'a': {'type': 'integer', 'format': 'port'}}})
    save(tmp_path, 'named.json',
         {'$schema': draft, keyword: 'https://example.org/x', 'definitions': root['definitions']})
    save(tmp_path, 'broken.json', '{"port')

    prefix = f'{tmp_path.name}/'
    ran = gavel(cluster, 'schema', 'set', prefix, save(tmp_path, 'root.json', root))
    assert ran.code == 0 and "not enforced: format 'port'" in ran.err, ran
    assert all(f'{tmp_path}/{name}.json' in ran.err for name in ('my parts/path', 'other', 'named'))
    assert cluster.root.call('GET', f'schemas/{prefix}')['properties'] == root['properties']
    for name in references:
        assert cluster.root.ask('PUT', f'config/{prefix}a', {name: 1}).ok
        assert cluster.root.ask('PUT', f'config/{prefix}a', {name: 'x'}).json()['code'] == 'schema-violation'
    assert gavel(cluster, 'schema', 'check', prefix, str(tmp_path / 'root.json')).code == 0


def test_a_data_file_with_the_name_of_a_url_is_not_embedded(cluster: ConsulCluster, tmp_path: Path) -> None:
    url = 'https://example.com/tsconfig.json'
    for data in {'compilerOptions': {}}, {'$schema': url}:
        save(tmp_path, 'tsconfig.json', data)
        ran = gavel(cluster, 'schema', 'set', 'data/', save(tmp_path, 'root.json', {'$ref': url}))
        assert ran.code == 125 and 'not a local file' in ran.err, ran


def test_a_key_that_a_consul_session_holds_is_delivered(cluster: ConsulCluster, tmp_path: Path) -> None:
    agent = cluster.agent()
    assert agent.call('PUT', f'kv/held/a?acquire={agent.open_session(TTL="10m")}', b'1')
    cluster.gavel(f'export held/ {tmp_path}/out')
    cluster.gavel('cp held/ copied/ --prune')
    assert (tmp_path / 'out/a').read_text() == stored(cluster, 'copied/a')[1] == '1'
    assert cluster.gavel('env held/') == "export A='1'\n"


def test_a_missing_file_is_named_and_never_fetched(cluster: ConsulCluster, tmp_path: Path) -> None:
    with socket.create_server(('127.0.0.1', 0)) as server:
        server.setblocking(False)
        # The second one has the name of the file that refers to it.
        for reference in 'parts/gone.json', f'http://127.0.0.1:{server.getsockname()[1]}/root.json':
            ran = gavel(cluster, 'schema', 'set', 'gone/', save(tmp_path, 'root.json', {'$ref': reference}))
            assert ran.code == 125 and reference in ran.err, ran
        with pytest.raises(BlockingIOError):
            server.accept()
    assert cluster.root.ask('GET', 'schemas/gone/').status == 404


def test_a_schema_without_other_files_is_stored_as_it_was_saved(cluster: ConsulCluster,
                                                                tmp_path: Path) -> None:
    text = '{"items": {"$ref": "#"},\n "$comment": "kept"}\n'
    cluster.gavel(f'schema set same/ {save(tmp_path, "same.json", text)}')
    assert cluster.gavel('schema get same/') == text
