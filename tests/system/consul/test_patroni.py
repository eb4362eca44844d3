"""Patroni runs PostgreSQL against three members, behind haproxy as configured in docs/consul.md."""
import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from e2e.consul.agents import ConsulCluster, output_of
from support.asking import ask, await_that
from support.ports import free_ports
from support.run import Run
from system.consul.servers import consul, haproxy, is_listened_on, serving

PROGRAMS = '/usr/lib/postgresql/15/bin'
# initdb refuses to run as root.
USER: dict[str, Any] = {} if os.geteuid() else {'user': 'postgres', 'group': 'postgres', 'extra_groups': []}


class Patroni:
    def __init__(self, name: str, folder: Path, consul_port: int) -> None:
        self.name, self.folder = name, folder / name
        self.rest, self.port = free_ports(2)
        self.settings, self.log = self.folder / 'patroni.yml', folder / f'{name}.log'
        self.folder.mkdir()
        if USER:
            shutil.chown(self.folder, 'postgres')
        rest, address = f'127.0.0.1:{self.rest}', f'127.0.0.1:{self.port}'
        self.settings.write_text(json.dumps({
            'scope': 'shop', 'name': name, 'restapi': {'listen': rest, 'connect_address': rest},
            'consul': {'host': f'127.0.0.1:{consul_port}', 'register_service': True},
            'bootstrap': {
                'dcs': {'ttl': 20, 'loop_wait': 2, 'retry_timeout': 8},
                'initdb': ['no-sync', {'encoding': 'UTF8'}, {'locale': 'C'}],
                'pg_hba': ['host all all 127.0.0.1/32 trust', 'host replication all 127.0.0.1/32 trust']},
            'postgresql': {
                'listen': address, 'connect_address': address, 'data_dir': 'data', 'bin_dir': PROGRAMS,
                'pgpass': str(self.folder / 'pgpass'),
                'parameters': {'unix_socket_directories': '.', 'fsync': 'off'},
                'authentication': {'superuser': {'username': 'postgres', 'password': 'x'},
                                   'replication': {'username': 'copier', 'password': 'x'}}}}))

    def alone(self) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
        return serving(['patroni', self.settings], self.log, lambda: self.state('/liveness') is not None,
                       cwd=self.folder, **USER)

    @contextlib.contextmanager
    def running(self) -> Iterator[subprocess.Popen[bytes]]:
        try:
            with self.alone() as process:
                yield process
        finally:
            # The postmaster outlives Patroni. This signal also stops the postmaster's children.
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                os.kill(int((self.folder / 'data/postmaster.pid').read_text().split()[0]), signal.SIGQUIT)
            await_that('PostgreSQL has ended', lambda: not is_listened_on(self.port))

    def state(self, target: str = '/patroni') -> Any:
        """Returns None if Patroni is not in that role."""
        answer = ask(http.client.HTTPConnection('127.0.0.1', self.rest, timeout=30), 'GET', target)
        return json.loads(answer.body or '{}') if answer.ok else None

    def await_role(self, role: str) -> None:
        # Patroni calls itself the primary as soon as it holds the key, and promotes PostgreSQL afterwards.
        in_postgresql = {'primary': 'master', 'replica': 'replica'}[role]
        await_that(f'{self.name} is the {role}',
                   lambda: (self.state(f'/{role}') or {}).get('role') == in_postgresql, 120)

    def control(self, *words: str) -> str:
        return output_of(['patronictl', '-c', self.settings, *words])

    def sql(self, statement: str) -> str:
        return output_of([
            f'{PROGRAMS}/psql', '-XAt', '-h127.0.0.1', f'-p{self.port}', '-Upostgres', '-c',
            statement]).strip()

    def await_rounds(self, count: int) -> None:
        enough = self.log.read_text().count('no action') + count
        await_that(f'{self.name} goes on', lambda: self.log.read_text().count('no action') >= enough)


@pytest.mark.campaign
def test_patroni_keeps_postgresql_available(run: Run) -> None:
    with ConsulCluster(run) as cluster, haproxy(cluster) as port, \
            contextlib.ExitStack() as stays, contextlib.ExitStack() as dies:
        cluster.folder.chmod(0o755)
        first, second = (Patroni(name, cluster.folder, port) for name in ('p1', 'p2'))
        stays.enter_context(first.running())
        # Patroni waits forever if the response to its claim is lost with a member (docs/consul.md).
        await_that('it has claimed the bootstrap', lambda: 'trying to bootstrap' in first.log.read_text())
        cluster.lose_leader()
        first.await_role('primary')
        first.sql('create table orders as select 1 as n')
        dies.enter_context(second.running())
        cluster.lose_leader()
        second.await_role('replica')

        # Together these rounds last longer than the TTL of the primary's session.
        before = first.state()
        for _ in range(40 if run.long else 5):
            cluster.lose_leader()
            first.await_rounds(2)
        assert [first.state('/primary')[what] for what in ('timeline', 'postmaster_start_time')] == [
            1, before['postmaster_start_time']]
        assert not re.search('demot', first.log.read_text(), re.I) and 'promot' not in second.log.read_text()

        first.control('edit-config', '--force', '--pg', 'work_mem=7MB')
        cluster.lose_leader()
        await_that('both have the setting',
                   lambda: first.sql('show work_mem') == second.sql('show work_mem') == '7MB')
        first.control('pause', '--wait')
        cluster.lose_leader()
        assert first.state()['pause'] and second.state()['pause']
        first.control('resume', '--wait')

        assert 'Successfully' in first.control('switchover', '--master=p1', '--candidate=p2', '--force')
        cluster.lose_leader()
        second.await_role('primary')
        first.await_role('replica')
        second.sql('insert into orders values (2)')
        await_that('the replica has the row', lambda: first.sql('select sum(n) from orders') == '3')

        dies.close()
        cluster.lose_leader()
        first.await_role('primary')
        first.sql('insert into orders values (4)')
        assert first.sql('select sum(n) from orders') == '7'
        assert cluster.anonymous.ask('GET', 'config/service/shop/leader').body == b'p1'


def test_patroni_moves_from_consul_while_postgresql_runs(run: Run) -> None:
    """Follows the steps of docs/migrating.md."""
    with ConsulCluster(run) as cluster, consul(cluster.folder) as old:
        cluster.folder.chmod(0o755)
        patroni, port = Patroni('p1', cluster.folder, old.port), cluster.agent().port
        with patroni.running() as process:
            patroni.await_role('primary')
            patroni.await_rounds(1)
            started = patroni.sql('select pg_postmaster_start_time()')
            patroni.control('pause', '--wait')
            process.terminate()
            process.wait(60)

            cluster.gavel(f'import consul http://127.0.0.1:{old.port} --consul-endpoint 127.0.0.1:{port}')
            patroni.settings.write_text(patroni.settings.read_text().replace(f':{old.port}', f':{port}'))
            with patroni.alone():
                await_that('it leads', lambda: cluster.agent().ask('GET', 'kv/service/shop/leader').ok)
                patroni.control('resume', '--wait')
                patroni.await_role('primary')
                assert patroni.sql('select pg_postmaster_start_time()') == started
