"""Each client, installed as docs/clients.md or docs/java.md says, runs the example of that page."""
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from e2e.clients import java
from e2e.clients.driver import GO, Setup, setup_for
from support.checkout import ROOT
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

PIP = ['/usr/bin/python3', '-m', 'pip', '--quiet', 'install', '--no-index', '--no-build-isolation']
MODULE = 'gavel.invalid/gavel.git/clients/go'
JAVA_PAGE = (ROOT / 'docs/java.md').read_text()
# Maven's default plugins are older than Debian's. A user's tests bring JUnit.
POM = '''<project><modelVersion>4.0.0</modelVersion>
<groupId>user</groupId><artifactId>program</artifactId><version>1</version>
<properties><maven.compiler.release>17</maven.compiler.release>
<surefire.version>unused</surefire.version></properties>
<dependencies>{dependency}<dependency><groupId>org.junit.jupiter</groupId>
<artifactId>junit-jupiter-api</artifactId><version>debian</version></dependency></dependencies>
<build>{plugins}</build></project>'''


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


def java_blocks(kind: str) -> list[str]:
    return re.findall(rf'^```{kind}\n(.*?)^```$', JAVA_PAGE, re.M | re.S)


def write_java(folder: Path, programs: list[str]) -> None:
    (folder / 'src/main/java').mkdir(parents=True)
    for program in programs:
        [name] = re.findall(r'class (\w+) \{', program)
        (folder / f'src/main/java/{name}.java').write_text(program)


def install_with_maven(setup: Setup, packages: Path, folder: Path) -> Path:
    """Compiles all examples and runs those with a main method. Returns the local repository."""
    repository = folder / 'repository'
    options = ['--batch-mode', '--quiet', '--settings', java.LIBRARY / 'debian-settings.xml',
               '-Daether.offline.protocols=file', f'-Dmaven.repo.local={repository}']
    [plugins] = re.findall(r'<plugins>.*</plugins>', (java.LIBRARY / 'pom.xml').read_text(), re.S)
    [install] = re.findall(r'`mvn (install:.*?)`', JAVA_PAGE)
    write_java(folder, java_blocks('java'))
    (folder / 'pom.xml').write_text(POM.format(dependency=java_blocks('xml')[0], plugins=plugins))
    for file in packages.glob('gavel-client-*'):
        shutil.copy(file, folder)
    call(setup, folder, 'mvn', *options, *install.split(), 'compile', MAVEN_OPTS='-XX:TieredStopAtLevel=1')

    # The repository has Jackson only if the library's POM has made Maven fetch it.
    jars = [*repository.glob('gavel/**/*[0-9].jar'), *repository.glob('com/fasterxml/**/*.jar')]
    command = ['java', '-XX:TieredStopAtLevel=1', '-cp', ':'.join(map(str, ['target/classes', *jars]))]
    expect_example_done(setup, call(setup, folder, *command, 'Deploy'))
    assert call(setup, folder, *command, 'Report') == 'reporting, attempt 1\n'
    return repository


def install_with_gradle(setup: Setup, repository: Path, folder: Path) -> None:
    write_java(folder, java_blocks('java')[:1])
    script = java_blocks('groovy')[0].replace('mavenCentral()', "maven { url '/usr/share/maven-repo' }")
    (folder / 'build.gradle').write_text(f"apply plugin: 'application'\nmainClassName = 'Deploy'\n{script}")
    said = call(setup, folder, 'gradle', '--offline', '--no-daemon', '--quiet',
                f'-Dmaven.repo.local={repository}', 'run',
                GRADLE_USER_HOME=str(folder / 'home'), GRADLE_OPTS='-XX:TieredStopAtLevel=1')
    expect_example_done(setup, said)


@pytest.mark.untimed
def test_the_libraries_install_from_their_packages_and_python_from_git(run: Run) -> None:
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

        install_with_gradle(setup, install_with_maven(setup, folder / 'made', folder / 'maven'),
                            folder / 'gradle')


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
