"""Fills each kind of row to its limits, on three members with the recommended 1 GiB of memory.

No member may be killed, and a follower that needs a snapshot of the full state must return.
Each case prints the figures of docs/hardware.md.
"""
import contextlib
import itertools
import json
import re
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from e2e.consul.agents import ConsulCluster
from support.asking import ask, await_that
from support.jwt import JwtIssuer
from support.member import MIB
from system.storage.cgroups import launch_with, scratch_cgroup

pytestmark = [pytest.mark.unsanitized('sanitizers multiply the memory of a member'),
              pytest.mark.timeout(1800)]

LABEL = 'l' * 256
METADATA = {'m': 'm' * 4080}


def name(text, size):
    return f'{text}/'.ljust(size, 'n')


class LimitedCluster(ConsulCluster):
    def __init__(self, run, cgroup):
        self.cgroup = cgroup
        super().__init__(run, ['--log-retention=1000', '--election-timeout=3s', '--request-timeout=30s'])

    def make_member(self):
        member = super().make_member()
        cgroup = self.cgroup.child(member.name)
        cgroup.limit(1024 * MIB)
        launch_with(member, cgroup.launcher())
        return member

    def expect_running(self):
        assert [member.name for member in self.members if not member.runs()] == []

    def send_all(self, request, count=10**7, connect=None, clients=4, labelled=False):
        """Sends request(0), request(1) and so on, until `count` or until rejections persist."""
        numbers, statuses = itertools.count(), Counter()

        def client(_):
            with contextlib.closing((connect or self.members[0].connect)()) as connection:
                while statuses[507] + statuses[429] < 200 and (number := next(numbers)) < count:
                    method, target, body = request(number)
                    label = name(number, 256)
                    labels = {'Gavel-Author': label, 'Gavel-Reason': label} if labelled else {}
                    answer = ask(connection, method, f'/v1/{target}', json.dumps(body).encode(),
                                 {'Content-Type': 'application/json', **labels})
                    self.expect_running()
                    assert answer.ok or answer.status in (0, 429, 503, 504, 507), answer
                    statuses[answer.status] += 1

        with ThreadPoolExecutor(clients) as pool:
            list(pool.map(client, range(clients)))

    def is_full(self):
        self.expect_running()
        first = self.members[0]
        return first.metric('gavel_state_memory_bytes') >= first.metric('gavel_state_memory_bytes_max')


@contextlib.contextmanager
def peaks_of(cluster):
    """Yields each member's highest anonymous memory in MiB, sampled every 20 ms."""
    peaks, stopped = Counter(), threading.Event()

    def sample():
        while not stopped.wait(0.02):
            for member in cluster.members:
                with contextlib.suppress(OSError, IndexError):  # The member is not running.
                    status = Path(f'/proc/{member.process.pid}/status').read_text()
                    used = int(re.findall(r'RssAnon:\s+(\d+)', status)[0]) // 1024
                    peaks[member.name] = max(peaks[member.name], used)

    with ThreadPoolExecutor(1) as pool:
        pool.submit(sample)
        try:
            yield peaks
        finally:
            stopped.set()


def transaction(operations):
    return 'POST', 'transactions', {'then': operations}


def puts(names, value='v'):
    return [{'put': {'key': each, 'value': value}} for each in names]


def acquire(folder, **fields):
    locks = [{'name': name(f'{folder}/{each}', 400)} for each in range(64)]
    return 'POST', 'locks', {'locks': locks, 'metadata': METADATA, **fields}


def large_values(cluster, count=10**7):
    cluster.send_all(lambda number: ('PUT', f'config/large/{number}', 'v' * 1_000_000), count)


def small_keys(cluster):
    cluster.send_all(lambda number: transaction(puts(f'{number}/{each}' for each in range(128))))


def long_keys(cluster):
    cluster.send_all(lambda number: transaction(puts(name(f'{number}/{each}', 2048) for each in range(128))),
                     labelled=True)


def key_history(cluster):
    def names(number):
        return [name(f'{number}/{each}', 2048) for each in range(64)]

    large_values(cluster, 150)
    cluster.send_all(lambda number: transaction(
        puts(names(number)) + [{'delete': {'key': each}} for each in names(number - 80)]), 2000)


def locks(cluster):
    cluster.send_all(lambda number: acquire(number, ttl='24h'), clients=8)


def waiters(cluster):
    """A waiter with a session of its own keeps its place when its connection is closed."""
    first = cluster.members[0]
    for folder in itertools.count():
        if cluster.is_full():
            return
        cluster.send_all(lambda _: acquire(folder, ttl='24h'), 1)
        queued = 0
        with contextlib.ExitStack() as connections:
            for _ in range(16):
                if (session := first.ask('POST', '/v1/sessions', b'{"ttl":"24h"}')).ok:
                    _, _, body = acquire(folder, session=session.json()['id'], wait='10m')
                    connection = connections.enter_context(contextlib.closing(first.connect()))
                    connection.request('POST', '/v1/locks', json.dumps(body))
                    queued += 1
            lock = '/v1/locks/' + name(f'{folder}/0', 400)
            await_that('they wait', lambda: cluster.is_full()
                       or first.ask('GET', lock).json().get('queue_length') == queued)


def sessions(cluster):
    cluster.send_all(lambda _: ('POST', 'sessions', {'ttl': '24h', 'name': LABEL, 'metadata': METADATA}),
                     clients=16)


def idempotency_records(cluster):
    def is_limited():
        result = json.loads(subprocess.check_output([
            cluster.run.programs / 'gavel-bench', 'put', f'--endpoint=127.0.0.1:{cluster.leader().port}',
            '--json', '--keys=1', '--clients=256', '--idempotency=plain', '--duration=5s']))[0]
        cluster.expect_running()
        return 'limit-reached' in result['error_codes'] | result['retries']

    await_that('plain keys are refused', is_limited, 600)


def schemas_and_quotas(cluster):
    patterns = [{'pattern': f'.{{{4000 - each}}}'} for each in range(15)]
    schema = {'allOf': patterns, 'description': 'd' * 64_000}
    cluster.send_all(lambda number: ('PUT', f'quotas/{name(number, 2047)}/', {'keys': 10}), 255)
    cluster.send_all(lambda number: ('PUT', f'schemas/{name(number, 2040)}/', schema), 1024)
    for member in cluster.members:  # Each member compiles the schemas for the writes that it receives.
        cluster.send_all(lambda number: ('PUT', f'config/{name(number, 2040)}/k', 1), 1024, member.connect)
    large_values(cluster)


def access_rows(cluster):
    def policy(number):
        rules = [{'config': name(f'{number}/{each}/${{identity}}', 1980) + '/', 'allow': ['read']}
                 for each in range(64)]
        return 'PUT', f'access/policies/p{number}', {'rules': rules}

    def identity(number):
        return 'PUT', f'access/identities/{number:i>63}', {
            'policies': [f'p{(number + each) % 1000}' for each in range(16)],
            'certificates': [f'cn:{number}-{each}'.ljust(256, 'c') for each in range(16)]}

    def issuer(number):
        claims = {name(each, 512): name(number, 512) for each in range(8)}
        rules = [{'claims': claims, 'identity': f'{0:i>63}'}] * 64
        return 'PUT', f'access/issuers/i{number}', {**document, 'rules': rules}

    def token(number):
        return 'POST', 'access/tokens', {'identity': f'{number % 4000:i>63}', 'note': LABEL}

    document = JwtIssuer(cluster.folder).document('unused')
    cluster.root.call('POST', 'access/enable')
    for request, count in (policy, 1020), (identity, 4090), (issuer, 64), (token, 16_384), (policy, 16):
        cluster.send_all(request, count, cluster.root.connect)
    large_values(cluster)


def consul_rows(cluster):
    """Every other session is destroyed, which leaves a lock-delay on each of its keys."""
    agent = cluster.agent()
    for number in itertools.count():
        session = agent.ask('PUT', 'session/create', {'Name': LABEL, 'LockDelay': '60s'})
        if cluster.is_full():
            return
        for batch in range(8 if session.ok else 0):
            agent.ask('PUT', 'txn', [{'KV': {'Verb': 'lock', 'Key': name(f'{number}/{batch}/{each}', 2048),
                                             'Session': session.json()['ID']}} for each in range(64)])
        if session.ok and number % 2:
            agent.ask('PUT', f'session/destroy/{session.json()["ID"]}')


@pytest.mark.parametrize('fill', [
    small_keys, long_keys, key_history, locks, waiters, sessions, idempotency_records, schemas_and_quotas,
    access_rows, consul_rows])
def test_no_member_is_killed_and_a_follower_returns_by_a_snapshot(run, fill):
    with scratch_cgroup() as cgroup, LimitedCluster(run, cgroup) as cluster:
        first = cluster.members[0]
        cluster.write('whole')  # A full cluster can only overwrite this key.
        with peaks_of(cluster) as filling:
            fill(cluster)
        cluster.expect_running()
        state = first.metric('gavel_state_memory_bytes') // MIB

        with peaks_of(cluster) as returning:
            follower = next(each for each in cluster.members[1:] if each is not cluster.leader())
            follower.kill()
            cluster.members.remove(follower)
            missed = first.status()['applied'] + 1

            def logs_are_cut():
                cluster.send_all(lambda _: ('PUT', 'config/tick', 0), 1000, clients=16)
                # Members also keep the latest 8,192 commands in memory.
                return first.status()['applied'] > missed + 8192 and all(
                    each.metric('gavel_log_oldest_slot') > missed for each in cluster.members)

            await_that('the logs no longer reach back to the follower', logs_are_cut, 300)
            follower.start()
            cluster.members.append(follower)
            assert follower.await_ok('/livez')
            await_that('it has caught up', lambda: not follower.runs()
                       or follower.status()['applied'] > missed + 8192, 120)
            cluster.expect_healthy()
            assert follower.metric('gavel_snapshots_installed_total') >= 1

        print(f'{fill.__name__}: state {state} MiB, peak {max(filling.values())} MiB while filling, '
              f'{returning[follower.name]} MiB on the follower')
