"""Tests "Docker Compose" in docs/containers.md. podman runs the services that docker-compose parses."""
import importlib
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest

from support.asking import await_that
from support.checkout import ROOT
from support.namespaces import CONTAINERS
from support.run import Run
from system.packages.engine import Container, Engine

pytestmark = [pytest.mark.namespace(CONTAINERS), pytest.mark.unsanitized('packages')]


def read_services(run: Run, folder: Path) -> Any:
    """Types the commands of the page that come before `docker compose`, as an ordinary user."""
    page = (ROOT / 'docs/containers.md').read_text()
    [commands] = re.findall(r'^(gavel init dev .*?)^docker compose', page, re.M | re.S)
    folder.mkdir()
    for file in ROOT / 'containers/compose.yaml', run.programs / 'gavel':
        shutil.copy(file, folder)
    os.chown(folder, 1000, 1000)
    subprocess.run(['bash', '-ec', commands], cwd=folder, user=1000, group=1000, check=True,
                   env={'PATH': f'{folder}:/usr/bin:/bin', 'HOME': str(folder)})
    read = subprocess.run(['/usr/bin/docker-compose', 'config'], cwd=folder, stdout=subprocess.PIPE,
                          check=True)
    return importlib.import_module('yaml').safe_load(read.stdout)['services']


def test_three_members_start_secure_and_keep_their_data(run: Run) -> None:
    with Engine(run) as engine:
        folder = engine.folder / 'project'
        services = read_services(run, folder)
        assert len(services) == 3
        assert all(port.startswith('127.0.0.1:') for each in services.values() for port in each['ports'])

        def up() -> list[Container]:
            started = []
            for name, each in services.items():
                assert each['read_only']
                started.append(engine.start(
                    each['hostname'], '--read-only', '--read-only-tmpfs=false',
                    *(f'--{option}={value}' for option, field in (
                        ('tmpfs', 'tmpfs'), ('cap-drop', 'cap_drop'), ('security-opt', 'security_opt'),
                        ('volume', 'volumes')) for value in each[field]),
                    f'--user={each["user"]}', each['image']))
                engine.network.dns_server.names[name] = [started[-1].host.address]
            for container, each in zip(started, services.values()):
                form, *command = each['healthcheck']['test']
                assert form == 'CMD'
                await_that('it is healthy', lambda: container.execute(*command).returncode == 0)
            return started

        containers = up()

        def put(*options: str) -> str:
            """Connects as a published port does, to the address that the named cluster has."""
            return subprocess.run(
                [*containers[0].host.enter, folder / 'gavel', *options, 'put', 'app/motd', 'hello'],
                env={'HOME': str(folder)}, capture_output=True, text=True).stderr

        assert 'tls-required' in put('--endpoint=http://127.0.0.1:7400')
        assert 'forbidden' in put('--endpoint=127.0.0.1', f'--ca={folder}/dev/certs/member-ca.crt')
        assert put('--cluster=dev') == ''
        assert [each.end() for each in containers] == [0, 0, 0]
        assert up()[2].execute('gavel', 'get', 'app/motd').stdout.strip() == 'hello'
