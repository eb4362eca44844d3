"""gavel imports and handles keys with names as long as Vault's."""
import base64
import json

from e2e.consul.agents import ConsulCluster
from support.access import ALL_KEYS
from support.jwt import JwtIssuer
from support.run import Run


def export_of(flags_by_name: dict[str, int]) -> str:
    value = base64.b64encode(b'\0\0\0\1\2sealed').decode()
    return json.dumps([{'key': name, 'flags': flags, 'value': value}
                       for name, flags in flags_by_name.items()])


def test_an_import_with_a_jwt_moves_names_of_2048_bytes_through_both_apis(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        cluster.deny_by_default()
        token = cluster.enrol('app', ALL_KEYS).token
        issuer = JwtIssuer(cluster.folder)
        cluster.root.call('PUT', 'access/issuers/ci', issuer.document('app'))
        issuer.write_jwt(cluster.folder / 'jwt')
        # Each 'ü' takes six characters in a URL, and there are enough keys for a second page.
        folder = 'vault/logical/' + 'ü' * 1_014
        names = {f'{folder}/{number:05}': number % 2 for number in range(600)}
        assert {len(name.encode()) for name in names} == {2_048}
        names['vault/core/lock'] = 0x2ddccbc058a50c18

        command = ('--jwt-file jwt import consul - --allow-partial '
                   f'--consul-endpoint 127.0.0.1:{cluster.agent().port}')
        assert 'copied 601 keys' in cluster.gavel(command, typed=export_of(names))
        stored = cluster.agent(token=token).call('GET', 'kv/vault/?recurse')
        assert {each['Key']: each['Flags'] for each in stored} == names
        del names['vault/core/lock']
        assert 'unchanged: 600' in cluster.gavel(command, typed=export_of(names))
        assert 'unusable' in cluster.gavel(command, 115, export_of({f'{folder}/123456': 0}))

        assert cluster.gavel(f'sudo ls {folder}/ -o value').split() == list(names)
        key = f'{folder}/00000'
        cluster.gavel(f'sudo put {key} changed')
        assert cluster.gavel(f'sudo get {key}') == 'changed'
        assert '+changed' in cluster.gavel(f'sudo diff {key}')
        assert cluster.gavel(f'sudo watch --key {key} --snapshot --count 1 -o value') == 'changed\n'


def test_a_tree_of_long_names_that_is_too_large_for_one_revision_is_removed_in_batches(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        names = {f'tree/{number:04}'.ljust(2_048, 'x'): 0 for number in range(2_100)}
        cluster.gavel('import consul - --allow-partial', typed=export_of(names))
        assert 'too-much-at-once' in cluster.gavel('rm -r tree --atomic', 120)
        assert 'removed 2100 keys' in cluster.gavel('rm -r tree')
        assert cluster.gavel('ls -o value') == ''
