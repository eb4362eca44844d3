"""Implements the background activities of bench/pauses. Each function runs one, and raises if it fails."""
import json
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

import clusters

untyped: Any = clusters
PATIENCE_S = 60


def call(method: str, endpoint: str, path: str) -> bytes:
    request = urllib.request.Request(f'http://{endpoint}{path}', method=method)
    with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
        body: bytes = answer.read()
    return body


def wait_for(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE_S
    while time.monotonic() < end:
        try:
            if condition():
                return
        except (urllib.error.URLError, ConnectionError):
            pass
        time.sleep(0.1)
    raise TimeoutError(f'waited {PATIENCE_S} s in vain until {what}')


def backup(cluster: Any) -> None:
    """Downloads a backup from the leader."""
    with urllib.request.urlopen(f'http://{cluster.endpoints()[0]}/v1/backup', timeout=PATIENCE_S) as answer:
        while answer.read(1 << 20):
            pass


def snapshot(cluster: Any) -> None:
    """Adds a learner, waits until it has installed a snapshot, and removes it. To imitate a separate
    machine, the learner keeps its data in memory and runs at idle priority."""
    leader = cluster.endpoints()[0]
    own, for_peers = (f'127.0.0.1:{port}' for port in untyped.free_ports(2))
    with tempfile.TemporaryDirectory(dir='/dev/shm') as folder, subprocess.Popen(
            ['chrt', '--idle', '0', cluster.gaveld, '--name=newcomer', f'--data-dir={folder}',
             f'--listen={own}', f'--peer-listen={for_peers}', f'--join=http://{leader}', '--join-as=learner'],
            stderr=subprocess.DEVNULL) as learner:
        try:
            wait_for('a snapshot is installed',
                     lambda: b'\ngavel_snapshots_installed_total 1' in call('GET', own, '/metrics'))
            wait_for('the newcomer is ready', lambda: call('GET', own, '/readyz'))
            number = json.loads(call('GET', own, '/v1/status'))['member_id']
            wait_for('it is removed', lambda: call('DELETE', leader, f'/v1/members/{number}'))
        finally:
            learner.kill()


def expiry(cluster: Any) -> None:
    """Opens 500 sessions with one lock each, which all expire at the same time."""
    leader = cluster.endpoints()[0]
    expires_at = time.monotonic() + 4
    for number in range(500):
        ttl_ms = max(2000, round(1000 * (expires_at - time.monotonic())))
        call('PUT', leader, f'/v1/locks/lapsing/{number}?ttl={ttl_ms}ms')
        time.sleep(0.002)
    time.sleep(max(0, expires_at - time.monotonic()))
    wait_for('all have lapsed', lambda: not any(
        each['held'] for each in json.loads(call('GET', leader, '/v1/locks?limit=500'))['locks']))


ACTIVITIES = {each.__name__: each for each in (backup, snapshot, expiry)}
