"""The two clusters that the rows of each peer compare."""
import http.client
import json
import os
import resource
import shutil
import ssl
import subprocess
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import clusters
import secure_clusters

from .apis import Api, ConsulApi, EtcdApi, GavelApi
from .table import Peer

untyped: Any = clusters
TIMEOUT_S = 120
QUIET_CORES, QUIET_MAX_S = 0.2, 5


def cpu_seconds(pid: int) -> float:
    """Reads the clock that clock_getcpuclockid() names. Unlike /proc, it is exact and has exited threads."""
    return time.clock_gettime(~pid << 3 | 2)


class Gavel(secure_clusters.OpenGavel):
    name = 'gavel'

    def consul_port(self, i: int) -> int:
        return int(self.peer_ports[self.size + i])

    def command(self, i: int) -> list[str]:
        return [*super().command(i), f'--consul-listen=127.0.0.1:{self.consul_port(i)}']


class SecondGavel(Gavel):
    name = 'second'


class TlsEtcd(untyped.Etcd):  # type: ignore[misc]
    """Uses mutual TLS on both ports, with the certificates of a cluster of Gavel."""

    def __init__(self, folder: str, gavel: secure_clusters.TlsGavel) -> None:
        super().__init__(folder)
        self.certs, self.context = gavel.certs, gavel.context
        # The gateway connects to its own member with the member's certificate.
        self.authorities = Path(self.folder) / 'authorities.crt'
        self.authorities.write_text(''.join((self.certs / f'{kind}-ca.crt').read_text()
                                            for kind in ('member', 'client')))

    def command(self, i: int) -> list[str]:
        own = self.certs / f'members/n{i + 1}'
        options = (f'cert-file={own}.crt', f'key-file={own}.key', f'trusted-ca-file={self.authorities}',
                   'client-cert-auth')
        return [*(word.replace('http://', 'https://') for word in super().command(i)),
                *(f'--{port}{option}' for port in ('', 'peer-') for option in options)]

    def status(self, i: int) -> Any:
        connection = http.client.HTTPSConnection('127.0.0.1', self.ports[i], timeout=2, context=self.context)
        with closing(connection):
            connection.request('POST', '/v3/maintenance/status', '{}')
            return json.load(connection.getresponse())

    def answers(self, i: int) -> bool:
        return 'leader' in self.status(i)


class Consul(untyped.Cluster):  # type: ignore[misc]
    name = 'consul'

    def consul_port(self, i: int) -> int:
        return int(self.ports[i])

    def command(self, i: int) -> list[str]:
        folder, gossip = Path(self.member_folder(i)), self.peer_ports[self.size:]
        (folder / 'consul.json').write_text(json.dumps({
            'server': True, 'node_name': f'n{i + 1}', 'data_dir': str(folder / 'data'), 'log_level': 'err',
            'bind_addr': '127.0.0.1', 'bootstrap_expect': self.size, 'disable_update_check': True,
            'retry_join': [f'127.0.0.1:{port}' for port in gossip], 'retry_interval': '200ms',
            'disable_host_node_id': True, 'performance': {'raft_multiplier': 1},
            'limits': {'http_max_conns_per_client': resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 100},
            'ports': {'http': self.ports[i], 'server': self.peer_ports[i], 'serf_lan': gossip[i],
                      'serf_wan': -1, 'dns': -1}}))
        return ['consul', 'agent', '-config-file=consul.json']

    def answers(self, i: int) -> bool:
        # A member can open sessions once it is in the catalog.
        return bool(len(untyped.ask(f'http://127.0.0.1:{self.ports[i]}/v1/catalog/nodes')) == self.size)

    def leader(self) -> int | None:
        address = untyped.ask(f'http://127.0.0.1:{self.ports[0]}/v1/status/leader')
        return int(self.peer_ports.index(int(address.split(':')[1]))) if address else None


class System:
    """Gives jobs the same view of every kind of cluster, and remembers what they have stored in it."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        self.kind: str = cluster.backend
        self.certs: Path | None = getattr(cluster, 'certs', None)
        self.data_sets: dict[object, tuple[str, int]] = {}
        self.sessions: list[str] = []

    def credentials(self) -> dict[str, str]:
        files = {'ca': 'member-ca.crt', 'cert': 'clients/load.crt', 'key': 'clients/load.key'}
        return {name: str(self.certs / file) for name, file in files.items()} if self.certs else {}

    def api(self, member: int, is_consul: bool = False) -> Api:
        if is_consul or self.kind == 'consul':
            return ConsulApi(self.connect(self.cluster.consul_port(member)))
        return (GavelApi if self.kind == 'gavel' else EtcdApi)(self.connect(self.cluster.ports[member]))

    def connect(self, port: int) -> http.client.HTTPConnection:
        context: ssl.SSLContext | None = getattr(self.cluster, 'context', None)
        if context:
            return http.client.HTTPSConnection('127.0.0.1', port, timeout=TIMEOUT_S, context=context)
        return http.client.HTTPConnection('127.0.0.1', port, timeout=TIMEOUT_S)

    def stop(self) -> None:
        """Kills the members, because a graceful shutdown of etcd's last members takes seconds."""
        for process in self.cluster.processes:
            if process:
                process.kill()
                process.wait()

    def cpu(self) -> float:
        return sum(cpu_seconds(process.pid) for process in self.cluster.processes)

    def peak_kib(self) -> int:
        """Returns the peak resident memory of the largest member."""
        statuses = (Path(f'/proc/{process.pid}/status').read_text() for process in self.cluster.processes)
        return max(int(status.split('VmHWM:')[1].split()[0]) for status in statuses)

    def settle(self, seconds: float = 0.05) -> None:
        """Waits until the members have finished the work that earlier requests left to them."""
        end = time.monotonic() + QUIET_MAX_S
        while time.monotonic() < end:
            before = self.cpu()
            time.sleep(seconds)
            if self.cpu() - before < QUIET_CORES * seconds:
                return


def missing_server(peer: Peer) -> str | None:
    if peer in (Peer.ETCD, Peer.ETCD_TLS) and not shutil.which('etcd'):
        return 'etcd is not on the PATH; install etcd-server from Debian 13, which has 3.5'
    if peer is Peer.CONSUL and not shutil.which('consul'):
        return ('consul is not on the PATH; take it from Debian 11, as tests/system/consul/prepare does, '
                'or from conda-forge')
    if peer is Peer.TENTH and not shutil.which('time'):
        return 'GNU time is not on the PATH; install the Debian package time'
    if peer is Peer.ZOOKEEPER and (reason := untyped.Zookeeper.missing(None)):
        return f'{reason}; install the Debian packages libzookeeper-java and default-jdk-headless'
    return None


def versions(peers: set[Peer]) -> Iterator[str]:
    """An outdated peer would flatter the ratios, so the report names what it was compared with."""
    for program, users in ('etcd', {Peer.ETCD, Peer.ETCD_TLS}), ('consul', {Peer.CONSUL}):
        if peers & users:
            yield subprocess.check_output([program, '--version'], text=True).splitlines()[0]


def systems_for(peer: Peer, folder: Path, programs: Path, has_peer: bool) -> list[System]:
    """Returns Gavel and then its peer, not yet started."""
    at = os.fspath(folder)
    ours = secure_clusters.TlsGavel(at, programs) if peer is Peer.ETCD_TLS else Gavel(at, programs)
    if not has_peer:
        return [System(ours)]
    if isinstance(ours, secure_clusters.TlsGavel):
        return [System(ours), System(TlsEtcd(at, ours))]
    if peer.is_gavel:
        return [System(ours), System(SecondGavel(at, programs))]
    kinds = {Peer.ETCD: untyped.Etcd, Peer.CONSUL: Consul, Peer.ZOOKEEPER: untyped.Zookeeper}
    return [System(ours), System(kinds[peer](at))]
