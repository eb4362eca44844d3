"""Runs unmodified Consul clients from Debian and npm repeatedly, while leaders are killed."""
import os
from collections.abc import Callable
from pathlib import Path

import pytest

from e2e.consul.agents import ConsulCluster, losing_leaders, output_of
from support.run import Run

CLIENTS = Path(__file__).parent / 'clients'


def repeat_through_losses(run: Run, work: Callable[[ConsulCluster, int], object]) -> None:
    with ConsulCluster(run) as cluster, losing_leaders(cluster) as losses:
        for _ in range(10_000):
            work(cluster, cluster.agent().port)
            if len(losses) >= (30 if run.long else 2):
                return
    raise AssertionError('no leader was lost')


@pytest.mark.campaign
def test_python3_consul(run: Run) -> None:
    command = ['/usr/bin/python3', str(CLIENTS / 'in_python.py')]
    repeat_through_losses(run, lambda _, port: output_of([*command, str(port)]))


@pytest.mark.campaign
def test_consul_of_npm(run: Run) -> None:
    repeat_through_losses(run, lambda _, port: output_of(['node', CLIENTS / 'in_javascript.mjs', str(port)]))


@pytest.mark.campaign
def test_ansible(run: Run) -> None:
    def work(cluster: ConsulCluster, port: int) -> None:
        variables = f'agent_port={port} ansible_python_interpreter=/usr/bin/python3'
        output_of(['ansible-playbook', CLIENTS / 'playbook.yml', '-e', variables], 300,
                  env={**os.environ, 'HOME': str(cluster.folder), 'LC_ALL': 'C.UTF-8'})

    repeat_through_losses(run, work)


@pytest.mark.campaign
def test_crypt(run: Run) -> None:
    def work(cluster: ConsulCluster, port: int) -> None:
        def crypt(verb: str, *words: str) -> str:
            return output_of([
                'crypt-xordataexchange', verb, '-backend', 'consul', '-endpoint', f'127.0.0.1:{port}',
                '-plaintext', *words])

        value = os.urandom(8).hex()
        (cluster.folder / 'value').write_text(value)
        crypt('set', '/app/config', str(cluster.folder / 'value'))
        assert crypt('get', '/app/config').strip() == value and value in crypt('list', '/app')

    repeat_through_losses(run, work)
