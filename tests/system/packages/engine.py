"""Runs containers of the image with podman, each on its own host with a new address."""
import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

from support.asking import ask, await_that
from support.network import ROUTER, Host, Network
from support.run import Run

# podman keeps its locks and caches in these directories.
PODMAN_DIRECTORIES = ('/run', '/dev/shm', '/var/lib/containers')


class Container:
    def __init__(self, engine: 'Engine', name: str, arguments: Sequence[str]) -> None:
        self.engine, self.host = engine, Host()
        self.id = f'{name}-{self.host.link}'
        self.log_file = engine.folder / f'{name}.log'
        with open(self.log_file, 'ab') as log:
            self.process = subprocess.Popen(
                [*engine.podman, 'run', '--pull=never', '--cgroups=disabled', '--log-driver=none',
                 '--ulimit=host', f'--name={self.id}', f'--hostname={name}', '--no-hosts', f'--dns={ROUTER}',
                 f'--network=ns:/proc/{self.host.holder.pid}/ns/net', *arguments],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        await_that(f'{name} starts', lambda: not self.runs() or self.pid())

    def pid(self) -> int:
        ran = self.engine.call('inspect', '--format={{.State.Pid}}', self.id)
        return int(ran.stdout) if ran.returncode == 0 else 0

    def runs(self) -> bool:
        return self.process.poll() is None

    def execute(self, *command: str) -> subprocess.CompletedProcess[str]:
        return self.engine.call('exec', self.id, *command)

    def answers(self, port: int, path: str) -> bool:
        connection = http.client.HTTPConnection(self.host.address, port, timeout=2)
        answer = ask(connection, 'GET', path)
        connection.close()
        return answer.ok

    def end(self, number: int = signal.SIGTERM) -> int:
        if self.runs() and (pid := self.pid()):
            with contextlib.suppress(ProcessLookupError):  # The container has just exited by itself.
                os.kill(pid, number)
        code = self.process.wait(120)
        if self.host.address:
            self.host.close()
        return code

    def log(self) -> str:
        return self.log_file.read_text()


class Engine:
    """Owns the network, podman's storage and the containers, and removes them when its `with` ends."""

    def __init__(self, run: Run) -> None:
        self.packages = run.programs.parent / 'package'
        [self.archive] = self.packages.glob('gavel_*.tar')
        self.folder = Path(tempfile.mkdtemp(prefix='gavel-'))
        for place in (str(self.folder), *PODMAN_DIRECTORIES):
            Path(place).mkdir(exist_ok=True)
            subprocess.run(['mount', '-t', 'tmpfs', '-o', 'mode=755', 'none', place], check=True)
        # crun refuses a machine with both cgroup versions, even if cgroups are disabled.
        subprocess.run(['mount', '-t', 'cgroup2', 'none', '/sys/fs/cgroup'], check=True)
        self.network = Network(self.folder)
        self.podman = ['podman', '--storage-driver=vfs', '--runtime=crun', '--cgroup-manager=cgroupfs',
                       '--events-backend=none']
        self.containers: list[Container] = []
        loaded = self.call('load', '--quiet', f'--input={self.archive}')
        assert loaded.returncode == 0, loaded.stderr
        [self.image] = json.loads(self.call('images', '--format=json').stdout)[0]['Names']

    def __enter__(self) -> 'Engine':
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        for container in self.containers:
            container.end(signal.SIGKILL)
        for log in sorted(self.folder.glob('*.log')) if failure else []:
            print(f'---- {log.name}\n{log.read_text()[-2500:]}')
        self.network.close()
        subprocess.run(['umount', '--lazy', self.folder, *PODMAN_DIRECTORIES, '/sys/fs/cgroup'], check=True)
        shutil.rmtree(self.folder)

    def call(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.podman, *words], stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=120)

    def start(self, name: str, *arguments: str) -> Container:
        self.containers.append(Container(self, name, arguments))
        return self.containers[-1]
