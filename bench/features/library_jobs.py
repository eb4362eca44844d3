"""Runs a feature in the driver of a language, with Gavel's library or with the peer's usual client.

A driver gets its job as one JSON argument. For each line of its input, it runs a turn of that many seconds
and prints the number of operations. When the input closes, it makes its last checks and exits with 0.
After a wrong result, it exits with an error at once.
"""
import functools
import importlib.util
import json
import os
import shutil
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any

import clusters

from .apis import WrongResult, expect
from .job import Job, Turn, time_limit
from .systems import cpu_seconds

untyped: Any = clusters
ROOT, DRIVERS = Path(clusters.ROOT), Path(__file__).parent / 'drivers'
DEBIAN_GOPATH = Path('/usr/share/gocode')
JARS = [Path(f'/usr/share/java/{name}.jar') for name in (
    *untyped.Zookeeper.JARS, 'curator-client', 'curator-framework', 'curator-recipes', 'guava',
    'jackson-annotations', 'jackson-core', 'jackson-databind')]
READ_DATA = ('get', 'list', 'cache', 'snapshot', 'file')
building = threading.Lock()  # Both sides of a row may need the same program.


def missing(interface: str, kind: str) -> str | None:
    program = {'go': 'go', 'js': 'node', 'java': 'javac'}.get(interface)
    if program and not shutil.which(program):
        return f'{program} is not on the PATH'
    if interface == 'java' and not all(jar.exists() for jar in JARS):
        return 'a Java library is missing; install libcurator-recipes-java and libjackson2-databind-java'
    if kind != 'etcd':
        return None
    if interface == 'go' and not (DEBIAN_GOPATH / 'src/go.etcd.io/etcd/clientv3').exists():
        return "etcd's Go client is missing; install golang-etcd-server-dev from Debian 12"
    if interface == 'py' and not importlib.util.find_spec('etcd3'):
        return f"{sys.executable} lacks etcd3; install python3-etcd3, and run this with Debian's python3"
    if interface == 'js' and not (DRIVERS / 'node_modules/etcd3').exists():
        return f'etcd3 is missing; run "npm --prefix {DRIVERS.relative_to(ROOT)} ci"'
    return None


@functools.cache
def go_program(kind: str, folder: Path) -> str:
    environment = {**os.environ, 'GOFLAGS': '-buildvcs=false', 'GOPROXY': 'off',
                   'GOCACHE': str(ROOT / 'build/go/cache')}
    if kind == 'etcd':
        # Debian ships Go libraries as a GOPATH, not as modules.
        environment |= {'GO111MODULE': 'off', 'GOPATH': str(DEBIAN_GOPATH)}
    program = str(folder / f'{kind}-driver')
    built = subprocess.run(['go', 'build', f'-tags={kind}', '-o', program, '.'], cwd=DRIVERS / 'go',
                           env=environment, stderr=subprocess.PIPE, text=True)
    if built.returncode:
        raise WrongResult(f'go build failed: {built.stderr[:500]}')
    return program


@functools.cache
def java_class_path(folder: Path) -> str:
    path = ':'.join(map(str, [folder / 'classes', *JARS]))
    built = subprocess.run(['javac', '-encoding', 'UTF-8', '-cp', path, '-d', folder / 'classes',
                            '-sourcepath', ROOT / 'clients/java/src/main/java', *DRIVERS.glob('*.java')],
                           stderr=subprocess.PIPE, text=True)
    if built.returncode:
        raise WrongResult(f'javac failed: {built.stderr[:500]}')
    return path


def command_of(job: Job, described: dict[str, object]) -> list[str]:
    if job.interface == 'java':
        with building:
            java = ['java', '-cp', java_class_path(job.settings.folder)]
        # Each of these drivers has one feature, and takes plain arguments.
        if job.row.feature == 'lock':
            return [*java, 'LockDriver', job.system.kind, job.address, str(described['keysFile'])]
        return [*java, 'ZookeeperDriver', job.address, str(job.count), str(described['valueFile'])]
    if job.interface == 'go':
        with building:
            return [go_program(job.system.kind, job.settings.folder), json.dumps(described)]
    if job.interface == 'js':
        return ['node', str(DRIVERS / 'driver.mjs'), json.dumps(described)]
    return [sys.executable, str(DRIVERS / 'driver.py'), json.dumps(described)]


def describe(job: Job) -> dict[str, object]:
    feature, prefix, since = job.row.feature, job.prefix, 0
    if feature in READ_DATA:
        prefix = job.data()
    elif feature == 'replay':
        prefix, since = job.changes()
    elif feature == 'watch':
        since = job.api().put(f'{prefix}first', b'x')
    elif feature in ('put', 'waves', 'transact') and job.interface != 'java':
        job.expect_writes(job.count if feature == 'transact' else 1)
    (job.folder / 'value').write_bytes(job.value)
    (job.folder / 'keys').write_text('\n'.join(job.keys(prefix, 1 if feature in READ_DATA else job.count)))
    return {'system': job.system.kind, 'url': job.url, **job.system.credentials(), 'feature': feature,
            'hasFeature': job.has_feature, 'count': job.count, 'prefix': prefix, 'since': since,
            'memberName': f'n{job.leader + 1}',
            **{f'{name}File': str(job.folder / name) for name in ('value', 'keys', 'cache')}}


class Driver:
    def __init__(self, job: Job) -> None:
        self.job = job
        with open(job.folder / 'errors', 'wb') as errors:
            self.process = job.stack.enter_context(subprocess.Popen(
                command_of(job, describe(job)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                bufsize=0, env={**os.environ, 'PYTHONPATH': str(ROOT / 'clients/python')}))
        job.stack.callback(self.process.kill)
        job.client_cpu = lambda: cpu_seconds(self.process.pid)
        job.checks.insert(0, self.finish)
        self.saves: set[int] = set()

    def failure(self) -> WrongResult:
        status, errors = self.process.wait(), (self.job.folder / 'errors').read_text(errors='replace')
        brief = errors if len(errors) < 1000 else f'{errors[:500]} … {errors[-500:]}'
        return WrongResult(f'the driver exited with {status}: {brief.strip()}')

    def turn(self, seconds: float) -> int:
        assert self.process.stdin and self.process.stdout
        if self.process.poll() is not None:
            raise self.failure()
        with time_limit(self.process, seconds), self.job.timed():
            self.process.stdin.write(f'{seconds:f}\n'.encode())
            if not (line := self.process.stdout.readline()):
                raise self.failure()
        self.check_cache_file(seconds)
        return int(line)

    def check_cache_file(self, seconds: float) -> None:
        """A cache saves its changes once a second, so a longer turn must leave a newer file."""
        if self.job.row.feature == 'file' and self.job.has_feature and seconds >= 2:
            file = (self.job.folder / 'cache').stat()
            is_complete = file.st_size > self.job.count * len(self.job.value)
            expect('the file is new and complete', file.st_mtime_ns not in self.saves and is_complete, True)
            self.saves.add(file.st_mtime_ns)

    def finish(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        with time_limit(self.process):
            if self.process.wait():
                raise self.failure()


def prepare(job: Job) -> Turn:
    return Driver(job).turn
