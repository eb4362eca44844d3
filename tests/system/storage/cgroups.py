"""Creates memory cgroups below the cgroup of this process."""
import contextlib
import os
import shlex
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from support.member import Member


class Cgroup:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.is_v1 = (directory / 'memory.limit_in_bytes').exists()

    def child(self, name: str) -> 'Cgroup':
        if not self.is_v1:
            (self.directory / 'cgroup.subtree_control').write_text('+memory')
        (self.directory / name).mkdir()
        return Cgroup(self.directory / name)

    def limit(self, size: int) -> None:
        (self.directory / ('memory.limit_in_bytes' if self.is_v1 else 'memory.max')).write_text(str(size))

    def launcher(self) -> list[str]:
        """Returns a command prefix that runs a command in this cgroup."""
        return ['sh', '-c', 'echo $$ >"$0" && exec "$@"', str(self.directory / 'cgroup.procs')]


def launch_with(member: Member, launcher: Sequence[str]) -> None:
    script = member.volume / 'launch'
    script.write_text(f'#!/bin/sh\nexec {shlex.join([*launcher, str(member.gaveld)])} "$@"\n')
    script.chmod(0o700)
    member.gaveld = script


def own_directory() -> Path:
    lines = [line.split(':', 2) for line in Path('/proc/self/cgroup').read_text().splitlines()]
    v1 = [path for _, controllers, path in lines if 'memory' in controllers.split(',')]
    paths = v1 or [path for _, controllers, path in lines if not controllers]
    kind = ['-t', 'cgroup', '-O', 'memory'] if v1 else ['-t', 'cgroup2']
    mount = subprocess.run(['findmnt', '-nfo', 'TARGET,FSROOT', *kind], capture_output=True,
                           text=True).stdout.split()
    if not paths or len(mount) != 2 or not Path(paths[0]).is_relative_to(mount[1]):
        pytest.skip('no memory cgroup is mounted')
    return mount[0] / Path(paths[0]).relative_to(mount[1])


@contextlib.contextmanager
def scratch_cgroup() -> Iterator[Cgroup]:
    """Removes the cgroup and its children at the end. Their processes must have exited by then."""
    try:
        top = Cgroup(Path(tempfile.mkdtemp(prefix='gavel-', dir=own_directory())))
    except OSError as error:
        pytest.skip(f'cannot create a cgroup: {error.strerror}')
    try:
        if not top.is_v1 and not (top.directory / 'memory.max').exists():
            pytest.skip('the memory controller is not enabled below this cgroup')
        yield top
    finally:
        for directory, _, _ in os.walk(top.directory, topdown=False):
            os.rmdir(directory)
