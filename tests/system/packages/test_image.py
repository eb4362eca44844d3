"""Tests "Build the image" in docs/containers.md."""
import io
import json
import os
import resource
import signal
import subprocess
import tarfile
from contextlib import suppress
from pathlib import Path

import pytest

from support.asking import await_that
from support.checkout import ROOT
from support.namespaces import CONTAINERS
from support.run import Run
from system.packages.engine import Container, Engine

pytestmark = [pytest.mark.namespace(CONTAINERS), pytest.mark.unsanitized('packages')]


def await_ready(container: Container) -> None:
    await_that('it is ready',
               lambda: not container.runs() or container.execute('gavel', 'ready').returncode == 0)
    assert container.runs()


def test_it_is_small_and_has_no_shell_and_no_volume(run: Run) -> None:
    with Engine(run) as engine, tarfile.open(engine.archive) as archive:
        [told] = json.loads(engine.call('image', 'inspect', engine.image).stdout)
        assert told['Size'] <= 50_000_000, told['Size']
        assert told['Config']['User'] == '7400:7400' and not told['Config'].get('Volumes')
        assert sorted(told['Config']['ExposedPorts']) == ['7400/tcp', '7500/tcp']
        [layer] = [each for each in archive if each.isfile() and each.name.endswith('.tar')]
        content = archive.extractfile(layer)
        assert content
        with tarfile.open(fileobj=io.BytesIO(content.read())) as files:
            programs = [name for name in files.getnames() if 'bin/' in name]
        assert sorted(programs) == ['usr/bin/gavel', 'usr/bin/gaveld'], programs


def test_two_builds_are_one_image(run: Run) -> None:
    packages = run.programs.parent / 'package'
    [package] = packages.glob('gavel_*.deb')
    # The network of this namespace reaches no mirror, so tests/system/packages/prepare has built both.
    first, second = (packages / 'image-ids').read_text().split()
    assert first == second and first.startswith('sha256:'), package
    for example in ('containers/compose.yaml', 'containers/kubernetes.yaml', 'containers/sidecar.yaml'):
        assert f'image: localhost/gavel:{package.name.split("_")[1]}\n' in (ROOT / example).read_text()


def test_any_user_runs_it_on_loopback_and_keeps_its_data(run: Run) -> None:
    with Engine(run) as engine:
        for number, user in enumerate(('', '4711:4712')):
            arguments = [f'--user={user}', f'--volume=data{number}:/var/lib/gavel', engine.image]
            container = engine.start('one', *arguments)
            await_ready(container)
            assert container.execute('gavel', '--endpoint=127.0.0.1:7400', 'put', 'a', 'b').returncode == 0
            assert not container.answers(7400, '/livez')
            assert container.end() == 0 and 'stopped' in container.log()

            container = engine.start('one', *arguments)
            await_ready(container)
            assert container.execute('gavel', 'get', 'a').stdout.strip() == 'b'


def test_as_process_1_it_reaps_orphans(run: Run) -> None:
    with Engine(run) as engine:
        container = engine.start('one', engine.image)
        await_ready(container)
        pid = container.pid()
        subprocess.run(['nsenter', f'--target={pid}', '--pid', 'setsid', '--fork', 'sleep', '600'],
                       check=True)
        children = Path(f'/proc/{pid}/task/{pid}/children')
        [orphan] = children.read_text().split()
        os.kill(int(orphan), signal.SIGKILL)
        await_that('it is reaped', lambda: not Path('/proc', orphan).exists())


def test_files_that_it_might_open_cost_no_memory(run: Run) -> None:
    with Engine(run) as engine:
        kilobytes = []
        # A container inherits the limit, and a member raises its own to the hard one.
        with suppress(ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (1024, int(Path('/proc/sys/fs/nr_open').read_text())))
        for limit in (resource.getrlimit(resource.RLIMIT_NOFILE)[1], 1024):
            resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
            container = engine.start('one', '--env=MALLOC_CONF=thp:never', engine.image)
            await_ready(container)
            status = Path(f'/proc/{container.pid()}/status').read_text()
            kilobytes.append(int(status.split('RssAnon:')[1].split()[0]))
            print(f'{limit} files: {kilobytes[-1]} kB')
        assert kilobytes[0] < kilobytes[1] + 2048, kilobytes
