"""Tests `gavel import` with data from real Consul, etcd and ZooKeeper servers."""
import base64
import json
import os

from e2e.consul.agents import Agent, ConsulCluster, losing_leaders, output_of
from support.access import ALL_KEYS
from support.run import Run
from system.consul.servers import consul, etcd, unpacked, zookeeper

ZNODES = '''
import sys, kazoo.client, kazoo.security
client = kazoo.client.KazooClient(sys.argv[1], timeout=60)
client.start(60)
client.create('/app/db/host', b'db1', makepath=True)
client.set('/app', b'top')
client.create('/app/empty')
client.create('/app/bytes', b'\\0\\xff')
client.create('/app/alive', b'x', ephemeral=True)
client.create('/closed', b'x', acl=[kazoo.security.make_digest_acl('ann', 'x', all=True)])
'''


def keys_of(agent: Agent) -> dict[str, tuple[bytes, int]]:
    return {each['Key']: (base64.b64decode(each['Value'] or ''), each['Flags'])
            for each in agent.call('GET', 'kv/?recurse') if each['Key'] != 'led'}


def test_from_consul_everything_is_kept(run: Run) -> None:
    with ConsulCluster(run) as cluster, consul(cluster.folder) as real:
        for at in range(0, 3_200, 64):
            real.call('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': f'many/{n}', 'Flags': n % 2}}
                                     for n in range(at, at + 64)])
        real.call('PUT', 'txn',
                  [{'KV': {'Verb': 'set', 'Key': key, 'Value': 'AP8='}} for key in ('a/', 'a//b', 'ü ?#%')])
        for key in 'large', 'flagged?flags=18446744073709551615':
            real.call('PUT', f'kv/{key}', os.urandom(512 << 10))
        export = output_of([unpacked('usr/bin/consul'), 'kv', 'export', f'-http-addr=127.0.0.1:{real.port}'])
        (cluster.folder / 'keys.json').write_text(export.replace('\n', '\r\n'), encoding='utf-8-sig')

        assert 'requires --consul-endpoint' in cluster.gavel('import consul keys.json --allow-partial', 115)
        to = 'import consul keys.json --allow-partial --consul-endpoint 127.0.0.1:'
        assert 'not a Gavel server' in cluster.gavel(f'{to}{real.port}', 119)
        assert 'is not the --consul-listen' in cluster.gavel(f'{to}{cluster.members[0].port}', 125)
        command = f'{to}{cluster.agent().port}'
        assert 'would copy 3205 keys' in cluster.gavel(f'{command} --dry-run')
        assert cluster.agent().call('GET', 'kv/?keys') == []
        with losing_leaders(cluster, pause=0.1):
            assert 'copied 3205 keys' in cluster.gavel(command)
        assert keys_of(cluster.agent()) == keys_of(real)

        cluster.gavel('put large changed')
        assert 'large: the existing key has a different value' in cluster.gavel(command, 120)
        command = command.replace('keys.json --allow-partial', f'http://127.0.0.1:{real.port}')
        assert 'copied 1 key; unchanged: 3204' in cluster.gavel(f'{command} --overwrite')
        assert keys_of(cluster.agent()) == keys_of(real)


def test_keys_that_consuls_acls_hide_are_not_omitted(run: Run) -> None:
    acl = {'enabled': True, 'default_policy': 'deny', 'tokens': {'master': 'root', 'agent': 'root'}}
    with ConsulCluster(run) as cluster, consul(cluster.folder, 'root', acl=acl) as real:
        for key in 'open/a', 'closed/b', 'closed/c':
            assert real.call('PUT', f'kv/{key}', b'x')
        real.call('PUT', 'acl/policy', {'Name': 'open', 'Rules': 'key_prefix "open/" {policy = "read"}'})
        policies = {'Policies': [{'Name': 'open'}]}
        real.call('PUT', 'acl/token/00000000-0000-0000-0000-000000000002', policies)
        command = f'import consul http://127.0.0.1:{real.port}'
        for token in '', real.call('PUT', 'acl/token', policies)['SecretID']:
            cluster.gavel(command, 115, CONSUL_HTTP_TOKEN=token)
        assert cluster.agent().call('GET', 'kv/?keys') == []
        assert cluster.gavel(f'{command} -o value', CONSUL_HTTP_TOKEN='root') == '3\n'


def test_from_etcd_keys_with_leases_are_skipped(run: Run) -> None:
    with ConsulCluster(run) as cluster, etcd(cluster.folder) as port:
        def etcdctl(*words: str) -> str:
            return output_of([unpacked('usr/bin/etcdctl'), f'--endpoints=127.0.0.1:{port}', *words])

        for key, value in {'/app/a': '{"n": 1}', '/app/empty': '', 'app/b': 'ü', '/line\nbreak': 'x'}.items():
            etcdctl('put', key, value)
        etcdctl('put', '/app/alive', 'x', '--lease', etcdctl('lease', 'grant', '600').split()[1])
        export = etcdctl('get', '--prefix', '', '-w', 'json')
        assert 'control character' in cluster.gavel('import etcd -', 115, export)
        told = cluster.gavel('import etcd - --skip-unfit -o json', typed=export)
        assert json.loads(told[told.index('{'):])['ephemeral'] == 1
        assert cluster.gavel('import etcd - --from /app/ --to copy/ -o value', typed=export).endswith('\n3\n')
        last = cluster.gavel('import etcd - --skip-unfit -o jsonl', typed=export).splitlines()[-1]
        assert json.loads(last)['ephemeral'] == 1
        copied = {'a': b'{"n": 1}', 'b': 'ü'.encode(), 'empty': b''}
        assert keys_of(cluster.agent()) == {f'{tree}/{name}': (value, 0) for name, value in copied.items()
                                            for tree in ('app', 'copy')}
        truncated = etcdctl('get', '--prefix', '', '-w', 'json', '--limit=1')
        assert 'truncated by --limit' in cluster.gavel('import etcd -', 125, truncated)
        names = etcdctl('get', '--prefix', 'app/', '-w', 'json', '--keys-only')
        assert '--keys-only' in cluster.gavel('import etcd - --to names', 115, names)
        only_empty_is_new = etcdctl('get', '--prefix', '/app/', '-w', 'json')
        cluster.gavel('rm app/empty')
        assert '--keys-only' not in cluster.gavel('import etcd -', typed=only_empty_is_new)
        assert 'consul kv export' in cluster.gavel('import consul -', 125, export)


def test_from_zookeeper_znodes_become_keys(run: Run) -> None:
    with ConsulCluster(run) as cluster, zookeeper(cluster.folder) as port:
        # The session and its ephemeral znode outlive the program by a minute.
        output_of(['/usr/bin/python3', '-c', ZNODES, f'127.0.0.1:{port}'])
        assert '/closed: permission denied' in cluster.gavel(f'import zookeeper 127.0.0.1:{port}', 115)
        assert 'ephemeral: 1' in cluster.gavel(f'import zookeeper 127.0.0.1:{port} --skip-unfit')
        assert 'copied 1 key' in cluster.gavel(f'import zookeeper 127.0.0.1:{port} --from /app/db/ --to db/')
        assert {key: value for key, (value, _) in keys_of(cluster.agent()).items()} == {
            'app': b'top', 'app/db/host': b'db1', 'app/empty': b'', 'app/bytes': b'\0\xff', 'db/host': b'db1'}
        assert 'ZooKeeper at' in cluster.gavel(f'import zookeeper 127.0.0.1:{cluster.agent().port}', 125)


def export_of(**entries: tuple[str, int]) -> str:
    """An underscore in a name stands for a slash."""
    return json.dumps([{'key': name.replace('_', '/'), 'flags': flags,
                        'value': base64.b64encode(value.encode()).decode()}
                       for name, (value, flags) in entries.items()])


def test_names_flags_and_types_come_out_as_meant(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent = cluster.agent()
        command = f'import consul - --allow-partial --consul-endpoint 127.0.0.1:{agent.port}'
        export = export_of(app=('1', 0), app_a=('2', 0), apple=('3', 0))
        cluster.anonymous.call('PUT', 'schemas/new/', {'type': 'integer'})
        assert agent.call('PUT', 'kv/new/a?flags=7', b'2')
        assert 'no key at or under ap' in cluster.gavel(f'{command} --from ap', 121, export)
        assert 'different flags' in cluster.gavel(f'{command} --from app --to new/', 120, export)
        cluster.gavel('import consul - --allow-partial --from app --to new --overwrite', 115, export)
        cluster.gavel(f'{command} --from app --to new/ --overwrite', typed=export)
        cluster.gavel('import consul - --allow-partial --from apple --to new/b', typed=export)
        assert keys_of(agent) == {'new': (b'1', 0), 'new/a': (b'2', 0), 'new/b': (b'3', 0)}

        held = json.dumps([{'Key': 'held', 'Value': 'eA==', 'Session': 'any'}])
        assert 'held: belongs to a session' in cluster.gavel(command, 115, held)
        assert 'copied 1 key' in cluster.gavel(f'{command} --with-ephemeral', typed=held)
        assert agent.call('PUT', f'kv/held?acquire={agent.open_session()}', b'x')
        output = cluster.gavel(f'{command} --with-ephemeral --overwrite', 115, held)
        assert 'locked by a Consul session' in output

        assert agent.call('PUT', 'kv/large?flags=1')
        output = cluster.gavel(f'{command} --overwrite --skip-unfit',
                               typed=export_of(large=('x' * 600_000, 0), small=('', 0)))
        assert 'too large' in output and 'copied 1 key' in output


def test_nothing_is_replaced_unseen_or_elsewhere(run: Run) -> None:
    with ConsulCluster(run) as cluster, ConsulCluster(run) as other:
        command = 'import consul - --allow-partial --consul-endpoint 127.0.0.1:'
        for ours, theirs in (cluster, other), (other, cluster):
            assert 'different cluster' in ours.gavel(f'{command}{theirs.agent().port}', 125,
                                                     export_of(a=('', 1)))

        command += str(cluster.agent().port)
        cluster.deny_by_default()
        cluster.root.call('PUT', 'config/w/k', 1)
        cluster.root.call('PUT', 'quotas/full/', {'keys': 0})
        token = cluster.enrol('ann', {'config': 'w/', 'allow': ['write']},
                              {'config': 'full/', 'allow': ['read', 'write']}).token
        (cluster.folder / 'token').write_text(token)
        for flags in 0, 1:
            output = cluster.gavel(command, 117, export_of(w_k=('2', flags), full_k=('', flags)),
                                   GAVEL_TOKEN_FILE='token')
            assert 'w/k' in output, output
            assert 'quota-exceeded' in cluster.gavel(command, 116, export_of(full_k=('', flags)),
                                                     GAVEL_TOKEN_FILE='token')
        cluster.gavel(f'{command} --overwrite', 117, export_of(w_k=('2', 0), full_k=('', 0)),
                      GAVEL_TOKEN_FILE='token')
        assert cluster.root.call('GET', 'config/w/k') == 1
        cluster.root.call('PUT', 'quotas/full/', {'keys': 70})
        too_many = export_of(**{f'full_{number}': ('', 0) for number in range(100)})
        assert 'quota-exceeded' in cluster.gavel(command, 116, too_many, GAVEL_TOKEN_FILE='token')
        assert cluster.root.call('GET', 'config?prefix=full/')['items'] == []
        output = cluster.gavel(f'sudo {command}', 117, export_of(a=('', 1)))
        assert 'requires an access token' in output

        (cluster.folder / 'token').write_text(cluster.enrol('bob', ALL_KEYS, rate=2).token)
        cluster.gavel(command, typed=export_of(a=('', 1)), GAVEL_TOKEN_FILE='token')
