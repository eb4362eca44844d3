"""Tests "Docker Compose" in docs/containers.md. podman runs the services that docker-compose parses."""
import importlib
import subprocess
from typing import Any

import pytest

from support.asking import await_that
from support.checkout import ROOT
from support.cluster import Cluster
from support.namespaces import CONTAINERS
from support.run import Run
from system.packages.engine import Container, Engine

pytestmark = [pytest.mark.namespace(CONTAINERS), pytest.mark.unsanitized('packages')]


def read_services() -> Any:
    read = subprocess.run(['/usr/bin/docker-compose', '--file', ROOT / 'containers/compose.yaml', 'config'],
                          stdout=subprocess.PIPE, check=True)
    return importlib.import_module('yaml').safe_load(read.stdout)['services']


def test_a_member_refuses_a_host_name_that_is_not_a_service(run: Run) -> None:
    """After DNS rebinding, a browser sends the name of a foreign site to the published port."""
    services = read_services()
    with Cluster(run, 1) as cluster:
        member, environment = cluster.members[0], services['gavel-1']['environment']
        member.environment = {name: environment[name] for name in ('GAVELD_HOSTS', 'GAVELD_INSECURE_LISTEN')}
        member.set_option('listen', environment['GAVELD_LISTEN'].replace(':7400', f':{member.port}'))
        cluster.start()
        for host in *services, 'localhost', '127.0.0.1', 'other.example':
            fields = {'Host': f'{host}:7400', 'Origin': f'http://{host}:7400'}
            answers = [member.ask(verb, f'/v1/config/{host}', headers=fields) for verb in ('PUT', 'GET')]
            expected = [421, 421] if host == 'other.example' else [201, 200]
            assert [each.status for each in answers] == expected, host


def test_three_members_become_healthy_and_keep_their_data(run: Run) -> None:
    services = read_services()
    assert len(services) == 3
    assert all(port.startswith('127.0.0.1:') for each in services.values() for port in each['ports'])

    with Engine(run) as engine:
        def up() -> list[Container]:
            started = []
            for name, each in services.items():
                assert each['read_only']
                started.append(engine.start(
                    each['hostname'], '--read-only', '--read-only-tmpfs=false',
                    *(f'--{option}={value}' for option, field in (
                        ('tmpfs', 'tmpfs'), ('cap-drop', 'cap_drop'), ('security-opt', 'security_opt'),
                        ('volume', 'volumes')) for value in each[field]),
                    *(f'--env={key}={value}' for key, value in each['environment'].items()), each['image']))
                engine.network.dns_server.names[name] = [started[-1].host.address]
            for container, each in zip(started, services.values()):
                form, *command = each['healthcheck']['test']
                assert form == 'CMD'
                await_that('it is healthy', lambda: container.execute(*command).returncode == 0)
            return started

        containers = up()
        assert containers[0].execute('gavel', 'put', 'app/motd', 'hello').returncode == 0
        assert [each.end() for each in containers] == [0, 0, 0]
        assert up()[2].execute('gavel', 'get', 'app/motd').stdout.strip() == 'hello'
