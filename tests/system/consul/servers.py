"""Runs a single Consul, etcd, ZooKeeper or HAProxy server on loopback."""
import contextlib
import http.client
import json
import re
import socket
import subprocess
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from e2e.consul.agents import Agent, ConsulCluster
from support.asking import ask, await_that
from support.checkout import ROOT
from support.ports import free_ports


def unpacked(path: str) -> Path:
    found = ROOT / 'build/consul' / path
    assert found.exists(), f'{found} is missing: run tests/system/consul/prepare'
    return found


@contextlib.contextmanager
def serving(command: Sequence[str | Path], log: Path, serves: Callable[[], object],
            **more: Any) -> Iterator[subprocess.Popen[bytes]]:
    with open(log, 'ab') as into, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=into,
                                                   stderr=into, **more) as process:
        try:
            await_that(f'{log.stem} serves', lambda: process.poll() is not None or serves(), 120)
            assert process.poll() is None
            yield process
        except BaseException:
            print(f'---- {log.name}\n{log.read_text(errors="replace")[-3000:]}')
            raise
        finally:
            process.kill()


def is_listened_on(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(('127.0.0.1', port)) == 0


@contextlib.contextmanager
def consul(folder: Path, token: str = '', **settings: object) -> Iterator[Agent]:
    port, raft, gossip = free_ports(3)
    (folder / 'consul.json').write_text(json.dumps({
        'server': True, 'bootstrap': True, 'node_name': 'n1', 'data_dir': str(folder / 'consul'),
        'bind_addr': '127.0.0.1', 'client_addr': '127.0.0.1', 'disable_update_check': True,
        'ports': {'http': port, 'dns': -1, 'server': raft, 'serf_lan': gossip, 'serf_wan': -1},
        'performance': {'raft_multiplier': 1}, **settings}))
    command: list[str | Path] = [unpacked('usr/bin/consul'), 'agent', '-config-file', folder / 'consul.json']
    with serving(command, folder / 'consul.log',
                 lambda: b'passing' in Agent(port, token).ask('GET', 'health/node/n1').body):
        yield Agent(port, token)


@contextlib.contextmanager
def haproxy(cluster: ConsulCluster) -> Iterator[int]:
    """Runs the section that docs/consul.md recommends."""
    port, = free_ports(1)
    block = re.findall(r'^listen consul\n(?: .*\n)+', (ROOT / 'docs/consul.md').read_text(), re.M)[0]
    settings = block.replace('127.0.0.1:8500', f'127.0.0.1:{port}')
    for number, member in enumerate(cluster.members):
        settings = settings.replace(f'10.0.0.{number + 1}:8500 port 7400',
                                    f'127.0.0.1:{cluster.agent(number).port} port {member.port}')
    (cluster.folder / 'haproxy.cfg').write_text(settings)
    with serving(['/usr/sbin/haproxy', '-db', '-f', cluster.folder / 'haproxy.cfg'],
                 cluster.folder / 'haproxy.log', lambda: Agent(port).ask('GET', 'kv/?keys').ok):
        yield port


@contextlib.contextmanager
def etcd(folder: Path, program: Path | None = None) -> Iterator[int]:
    port, peer = free_ports(2)
    clients, peers = f'http://127.0.0.1:{port}', f'http://127.0.0.1:{peer}'
    command = [
        str(program or unpacked('usr/bin/etcd')), f'--data-dir={folder}/etcd',
        f'--initial-cluster=default={peers}',
        f'--listen-client-urls={clients}', f'--advertise-client-urls={clients}',
        f'--listen-peer-urls={peers}', f'--initial-advertise-peer-urls={peers}']
    with serving(command, folder / 'etcd.log',
                 lambda: ask(http.client.HTTPConnection('127.0.0.1', port, timeout=9), 'GET', '/health').ok):
        yield port


def zookeeper_serves(port: int) -> bool:
    """Its port opens before it serves, and a client that connects then may get no response."""
    with contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', port), 2) as probe:
        probe.sendall(b'srvr')
        return b'Mode: standalone' in b''.join(iter(lambda: probe.recv(4096), b''))
    return False


@contextlib.contextmanager
def zookeeper(folder: Path) -> Iterator[int]:
    port, = free_ports(1)
    (folder / 'zoo.cfg').write_text(
        f'dataDir={folder}/zookeeper\nclientPortAddress=127.0.0.1\nclientPort={port}\n'
        'admin.enableServer=false\n')
    command = ['java', '-Xmx256m', '-cp', '/usr/share/java/zookeeper.jar',
               'org.apache.zookeeper.server.ZooKeeperServerMain', f'{folder}/zoo.cfg']
    with serving(command, folder / 'zookeeper.log', lambda: zookeeper_serves(port)):
        yield port
