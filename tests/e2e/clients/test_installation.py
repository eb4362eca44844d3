"""Each client, installed as docs/clients.md says, runs the example of that page."""
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from e2e.clients.driver import GO, Setup, setup_for
from support.checkout import ROOT
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

PIP = ['/usr/bin/python3', '-m', 'pip', '--quiet', 'install', '--no-index', '--no-build-isolation']
MODULE = 'gavel.invalid/gavel.git/clients/go'


def example_of(language: str) -> str:
    section = (ROOT / 'docs/clients.md').read_text().split(f'\n## {language}\n')[1]
    return re.findall(rf'^```{language.lower()}\n(.*?)^```$', section, re.M | re.S)[0]


def call(setup: Setup, folder: Path, *command: object, **environment: str) -> str:
    folder.mkdir(exist_ok=True)
    endpoint = f'127.0.0.1:{setup.cluster.members[0].port}'
    ran = subprocess.run([str(word) for word in command], cwd=folder, capture_output=True, text=True,
                         timeout=200, env={**os.environ, 'GAVEL_ENDPOINTS': endpoint, **environment})
    assert ran.returncode == 0, f'{command}: {ran.stdout}{ran.stderr}'
    return ran.stdout


def expect_example_done(setup: Setup, said: str) -> None:
    assert said == f'deploying with token {setup.lock()["last_release"]["token"]}\n', said
    assert not setup.lock()['held']
    setup.ask('DELETE', '/v1/config/app/build')


def repository_in(setup: Setup) -> Path:
    """Creates a repository of the clients, because the checkout may be an archive or have changes."""
    repository = setup.cluster.folder / 'gavel.git'
    shutil.copytree(ROOT / 'clients', repository / 'clients')
    for words in (['init', '-b', 'main'], ['add', '.'], ['commit', '-m', 'clients']):
        call(setup, repository, 'git', '-c', 'user.name=test', '-c', 'user.email=test@gavel.invalid', *words)
    return repository


@pytest.mark.untimed
def test_python_and_javascript_install_from_their_packages_and_python_from_git(run: Run) -> None:
    with setup_for(run, 'python') as setup:
        folder = setup.cluster.folder
        made = call(setup, folder, ROOT / 'scripts/package-clients', folder / 'made').split()
        [wheel], [packed] = ([each for each in made if each.endswith(kind)] for kind in ('.whl', '.tgz'))
        for name, source in (('wheel', wheel),
                             ('git', f'git+file://{repository_in(setup)}#subdirectory=clients/python')):
            call(setup, folder / name, *PIP, '--target=.', source)
            assert (folder / name / 'gavel/py.typed').exists()
            said = call(setup, folder / name, '/usr/bin/python3', '-c', example_of('Python'))
            expect_example_done(setup, said)

        call(setup, folder / 'npm', 'npm', 'install', '--offline', '--no-audit', '--prefix=.', packed)
        (folder / 'npm/main.mjs').write_text(example_of('JavaScript'))
        expect_example_done(setup, call(setup, folder / 'npm', 'node', 'main.mjs'))


def test_go_installs_from_git(run: Run) -> None:
    with setup_for(run, 'go') as setup:
        folder = setup.cluster.folder / 'program'
        go = {**GO, 'GOPATH': str(setup.cluster.folder / 'path'), 'GOFLAGS': '-buildvcs=false -modcacherw',
              'GOPROXY': 'direct', 'GOPRIVATE': 'gavel.invalid',
              'GIT_CONFIG_COUNT': '1', 'GIT_CONFIG_KEY_0': f'url.file://{repository_in(setup)}.insteadOf',
              'GIT_CONFIG_VALUE_0': 'https://gavel.invalid/gavel'}
        call(setup, folder, 'go', 'mod', 'init', 'program', **go)
        call(setup, folder, 'go', 'get', f'{MODULE}@main', **go)
        (folder / 'main.go').write_text(example_of('Go'))
        expect_example_done(setup, call(setup, folder, 'go', 'run', '.', **go))
        call(setup, ROOT / 'clients/go', 'go', 'test', '.', **GO)
