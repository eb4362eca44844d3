"""Vault keeps its data and its HA lock in Gavel, through Consul's API."""
import contextlib
import http.client
import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from e2e.consul.agents import ConsulCluster, losing_leaders, output_of
from long.programs.installed import installed, isolated_environment
from support.asking import Answer, ask, await_that
from support.namespaces import LOOPBACK
from support.ports import free_ports
from support.run import Run
from system.consul.servers import consul, haproxy, serving

pytestmark = pytest.mark.namespace(LOOPBACK)

# Version 2 of the KV engine encrypts each part of a path, which then takes about 68 bytes of a key's name.
PATHS = ['motd', 'prod/eu/payments/db/password',
         'teams/payments-platform/production/eu-central-1/postgres-credentials',
         '/'.join(f'level{number}' for number in range(24))]
# After a crash or a restore, Vault's lock is free only after its session's lifetime and its lock-delay.
TAKEOVER_S = 180


class Vault:
    def __init__(self, name: str, folder: Path) -> None:
        self.name, self.folder = name, folder
        self.port, self.cluster_port = free_ports(2)
        self.token = ''

    def running(self, consul_port: int) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
        settings = self.folder / f'{self.name}.json'
        address, cluster_address = f'127.0.0.1:{self.port}', f'127.0.0.1:{self.cluster_port}'
        settings.write_text(json.dumps({
            'storage': {'consul': {'address': f'127.0.0.1:{consul_port}', 'path': 'vault/'}},
            'listener': {'tcp': {'address': address, 'cluster_address': cluster_address,
                                 'tls_disable': True}},
            'api_addr': f'http://{address}', 'cluster_addr': f'https://{cluster_address}',
            # Without its cache, Vault serves every read from the storage.
            'disable_cache': True, 'disable_mlock': True}))
        return serving([installed('bin/vault'), 'server', f'-config={settings}'],
                       self.folder / f'{self.name}.log', lambda: self.ask('GET', 'sys/seal-status').ok,
                       env=isolated_environment(self.folder))

    def ask(self, method: str, target: str, body: object = None) -> Answer:
        with contextlib.closing(http.client.HTTPConnection('127.0.0.1', self.port, timeout=90)) as connection:
            return ask(connection, method, f'/v1/{target}', json.dumps(body).encode() if body else b'',
                       {'X-Vault-Token': self.token})

    def call(self, method: str, target: str, body: object = None) -> Any:
        answer = self.ask(method, target, body)
        assert answer.ok, f'{method} {target}: {answer}'
        return answer.json() if answer.body else None

    def initialise(self) -> Any:
        """Leaves Vault active, with a KV engine at secret/. Returns the unseal key and the root token."""
        credentials = self.call('PUT', 'sys/init', {'secret_shares': 1, 'secret_threshold': 1})
        self.unseal(credentials)
        self.await_active()
        self.call('POST', 'sys/mounts/secret', {'type': 'kv', 'options': {'version': '2'}})
        await_that('the engine is set up', lambda: self.ask('GET', 'secret/config').ok)
        return credentials

    def unseal(self, credentials: Any) -> None:
        assert not self.call('PUT', 'sys/unseal', {'key': credentials['keys'][0]})['sealed']
        self.token = credentials['root_token']

    def is_active(self) -> bool:
        return self.ask('GET', 'sys/health').status == 200

    def await_active(self) -> None:
        await_that(f'{self.name} is active', self.is_active, TAKEOVER_S)

    def await_standby_of(self, active: 'Vault') -> None:
        await_that(f'{self.name} follows {active.name}', lambda: self.call(
            'GET', 'sys/leader')['leader_address'] == f'http://127.0.0.1:{active.port}')
        assert not self.is_active()

    def write_secrets(self, value: str) -> None:
        for path in PATHS:
            self.call('POST', f'secret/data/{path}', {'data': {path: value}})

    def expect_secrets(self, value: str, query: str = '') -> None:
        for path in PATHS:
            assert self.call('GET', f'secret/data/{path}{query}')['data']['data'] == {path: value}
        assert self.call('LIST', 'secret/metadata/prod/eu/payments/db')['data']['keys'] == ['password']


@contextlib.contextmanager
def active_and_standby(folder: Path, consul_port: int) -> Iterator[tuple[Vault, Vault, Any]]:
    """Also yields the process of the active Vault."""
    first, second = Vault('vault1', folder), Vault('vault2', folder)
    with first.running(consul_port) as process, second.running(consul_port):
        second.unseal(first.initialise())
        second.await_standby_of(first)
        yield first, second, process


def restore(cluster: ConsulCluster, backup: Path) -> None:
    """Follows the steps of docs/backup.md, after the loss of every data directory."""
    cluster.stop()
    first = cluster.members[0]
    for member in cluster.members:
        member.lose()
        member.set_option('initial-cluster', None)
        member.set_option('join', None if member is first else f'http://127.0.0.1:{first.port}')
    recover = [str(cluster.gaveld), 'recover', f'--backup={backup}']
    old_cluster, = re.findall(r'^ +cluster +([0-9a-f]{32})', output_of(recover), re.M)
    output_of([*recover, f'--make-cluster={first.directory}', f'--name={first.name}',
               f'--peer-address={first.peer_address}', f'--accept-loss={old_cluster}', '--access=open'])
    cluster.start()
    cluster.gavel('wait cluster --voters 3')


def test_vault_stores_deep_paths_while_leaders_are_killed(run: Run) -> None:
    with ConsulCluster(run) as cluster, \
            active_and_standby(cluster.folder, cluster.agent().port) as (active, standby, _):
        holder = cluster.agent().entry('vault/core/lock')['Session']
        versions = 0
        with losing_leaders(cluster) as losses:
            for versions in range(1, 10_000):
                active.write_secrets(f'value {versions}')
                active.expect_secrets(f'value {versions}')
                if len(losses) >= 5:
                    break
        assert len(losses) >= 5
        assert cluster.agent().entry('vault/core/lock')['Session'] == holder
        standby.expect_secrets(f'value {versions}')  # It forwards the requests.
        assert max(map(len, cluster.agent().call('GET', 'kv/vault/?keys'))) > 1_500

        # Both report their state to a check with a TTL.
        checks = cluster.agent().call('GET', 'agent/checks')
        assert [each['Status'] for each in checks.values()] == ['passing', 'passing']

        for path in PATHS:
            active.call('DELETE', f'secret/metadata/{path}')
        assert active.ask('LIST', 'secret/metadata').status == 404


def test_a_standby_vault_takes_over_behind_haproxy(run: Run) -> None:
    with ConsulCluster(run) as cluster, haproxy(cluster) as port, \
            active_and_standby(cluster.folder, port) as (first, second, process):
        first.write_secrets('from the first')
        cluster.lose_leader()
        first.call('PUT', 'sys/step-down')
        second.await_active()
        second.expect_secrets('from the first')
        second.write_secrets('from the second')
        first.await_standby_of(second)

        second.call('PUT', 'sys/step-down')
        first.await_active()
        process.kill()
        cluster.lose_leader()
        second.await_active()
        second.expect_secrets('from the second')


def test_vault_is_unsealed_from_a_restored_backup(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        vault = Vault('vault', cluster.folder)
        with vault.running(cluster.agent().port):
            credentials = vault.initialise()
            vault.write_secrets('old')
            vault.write_secrets('in the backup')
            cluster.gavel('backup gavel.backup')
            vault.write_secrets('after the backup')
        restore(cluster, cluster.folder / 'gavel.backup')
        with vault.running(cluster.agent(2).port):
            vault.unseal(credentials)
            vault.await_active()
            vault.expect_secrets('in the backup')
            vault.expect_secrets('old', '?version=1')
            vault.write_secrets('after the restore')
            vault.expect_secrets('after the restore', '?version=3')


def test_vault_moves_from_consul_with_gavel_import(run: Run) -> None:
    """Follows the steps of docs/migrating.md."""
    with ConsulCluster(run) as cluster:
        vault, port = Vault('vault', cluster.folder), cluster.agent().port
        with consul(cluster.folder) as old:
            with vault.running(old.port) as process:
                credentials = vault.initialise()
                vault.write_secrets('old')
                vault.write_secrets('from Consul')
                process.terminate()
                process.wait(60)
            export = old.ask('GET', 'kv/?recurse').body.decode()
            cluster.gavel(f'import consul http://127.0.0.1:{old.port} --consul-endpoint 127.0.0.1:{port}')
        assert cluster.agent().call('GET', 'kv/?keys') == [each['Key'] for each in json.loads(export)]
        with vault.running(port):
            vault.unseal(credentials)
            vault.await_active()
            vault.expect_secrets('from Consul')
            vault.expect_secrets('old', '?version=1')
            vault.write_secrets('in Gavel')
            vault.expect_secrets('in Gavel', '?version=3')
