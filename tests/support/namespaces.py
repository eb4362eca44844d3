"""Provides Linux namespaces for tests that mount file systems or change the network."""
import functools
import os
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass

INSIDE = 'GAVEL_TEST_IN_NAMESPACE'


def is_inside() -> bool:
    return INSIDE in os.environ


@dataclass(frozen=True)
class Namespace:
    """Its mounts and interfaces are invisible outside, and disappear when the test exits."""

    kinds: str  # These are options of unshare(1).
    probe: str  # This shell command fails where the system does not permit what the tests need.
    needs_root: bool = False  # A user namespace has only one user, so switching users needs root.

    def __str__(self) -> str:
        return f'{"root and " if self.needs_root else ""}unshare {self.kinds}'

    def unshare(self) -> list[str]:
        return ['unshare', *([] if self.needs_root else ['--map-root-user']), *self.kinds.split()]

    @functools.cache
    def is_available(self) -> bool:
        return subprocess.run([*self.unshare(), 'sh', '-c', self.probe]).returncode == 0

    def run(self, command: Sequence[str]) -> 'subprocess.CompletedProcess[str]':
        # The loopback interface of a new network namespace is down.
        set_up = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh'] if '--net' in self.kinds else []
        with subprocess.Popen([*self.unshare(), *set_up, *command], env={**os.environ, INSIDE: '1'},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, errors='replace') as process:
            try:
                output = process.communicate()[0]
            finally:
                # This stops it after a timeout. With --pid, unshare blocks SIGTERM, and SIGKILL destroys the
                # namespace.
                process.kill() if '--pid' in self.kinds else process.terminate()
        return subprocess.CompletedProcess(command, process.returncode, output)


PROCESSES = '--pid --kill-child --mount-proc'
MOUNTS = Namespace('--mount', 'mount -t tmpfs none /tmp')
LOOPBACK = Namespace('--net', 'ip link set lo up')
HOSTS = Namespace('--mount --net',
                  'mount --bind /etc/hosts /etc/resolv.conf && echo 1 >/proc/sys/net/ipv4/ip_forward && '
                  'ip link add name v0 type veth peer name v1 && ip rule add iif v0 blackhole')
CONTAINERS = Namespace(f'{HOSTS.kinds} {PROCESSES}', f'{HOSTS.probe} && setpriv --reuid=7400 true',
                       needs_root=True)
USERS = Namespace('--mount --net',
                  'ip link set lo up && mount -t tmpfs none /run && setpriv --reuid=65534 true',
                  needs_root=True)
MACHINE = Namespace(f'--mount --net {PROCESSES}',
                    'ip link set lo up && mount -t overlay -o lowerdir=/etc:/run overlay /etc && '
                    'test -w "$(findmnt -nfo TARGET -t cgroup2)"', needs_root=True)
