"""Runs HAProxy in front of members that have their own hosts."""
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path

from support.asking import await_that
from support.checkout import ROOT
from support.network import Host

# This balances connections, as a Kubernetes Service does. A member that is not ready gets no new
# connections, but keeps those that are open.
BY_CONNECTION = '''listen service
    bind :7400
    mode tcp
    timeout connect 1s
    timeout client 1h
    timeout server 1h
    option httpchk GET /readyz
    default-server check inter 1s fall 2 rise 1
    server n1 10.0.0.1:7400
'''


def documented_settings(program: str) -> str:
    """Returns the configuration that docs/proxies.md gives for `nginx` or `haproxy`."""
    page = (ROOT / 'docs/proxies.md').read_text()
    [block] = re.findall(rf'^## {program}\n.*?^```\w+\n(.*?)^```$', page, re.M | re.S | re.I)
    return str(block)


class Balancer:
    """Runs HAProxy on a host of its own. Each `server n1` line is the pattern for all members."""

    def __init__(self, folder: Path, settings: str) -> None:
        self.host, self._settings = Host(), re.sub(r'^ *server n[2-9].*\n', '', settings, flags=re.M)
        self._file = folder / f'haproxy-{self.host.link}.cfg'
        self._processes: list[subprocess.Popen[bytes]] = []

    def serve(self, addresses: Sequence[str]) -> None:
        """Starts or reloads HAProxy. After a reload, the old process serves its open connections."""
        def for_each_member(line: re.Match[str]) -> str:
            return ''.join(line[0].replace('10.0.0.1', each).replace('n1', each) for each in addresses)

        self._file.write_text(re.sub(r'^ *server n1.*\n', for_each_member, self._settings, flags=re.M))
        older = ['-sf', str(self._processes[-1].pid)] if self._processes else []
        with open(self._file.with_suffix('.log'), 'ab') as log:
            process = subprocess.Popen([*self.host.enter, 'haproxy', '-db', '-f', self._file, *older],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self._processes.append(process)

        def listens() -> bool:
            assert process.poll() is None, self._file.with_suffix('.log').read_text()
            sockets = subprocess.check_output([*self.host.enter, 'ss', '-Hltnp'], text=True)
            return f'pid={process.pid},' in sockets

        await_that('HAProxy listens', listens)

    def close(self) -> None:
        for process in self._processes:
            process.kill()
            process.wait()
        self.host.close()
