"""A restored cluster keeps its fingerprint, repeats no fencing token, and waits for the old holders."""
import json
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from e2e.locks.helpers import enqueue
from e2e.operations.console import gavel
from e2e.upgrades.usage import await_level, call
from support.access import Caller
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST
from support.member import Member
from support.run import Run


def back_up(cluster: Cluster) -> Path:
    file = cluster.folder / 'backup'
    file.write_bytes(cluster.members[0].ask('GET', '/v1/backup').body)
    return file


def restore(cluster: Cluster, backup: Path, *options: str) -> Any:
    """Replaces all members with a restored one of this build, which is not started. Returns the report."""
    cluster.stop()
    member = cluster.make_member()
    member.gaveld, cluster.members = cluster.run.programs / 'gaveld', [member]
    recover = [str(member.gaveld), 'recover', '-o', 'json', f'--backup={backup}']
    cluster_id = json.loads(subprocess.check_output(recover))['backup']['cluster_id']
    return json.loads(subprocess.check_output([
        *recover, f'--make-cluster={member.directory}', f'--name={member.name}',
        f'--peer-address={member.peer_address}', f'--accept-loss={cluster_id}', '--access=open', *options]))


def fingerprint_of(member: Member) -> str:
    return member.ask('GET', '/livez').headers['Gavel-Cluster']


@pytest.mark.parametrize('level', [8, NEWEST])
def test_each_restore_of_a_backup_pauses_locks_and_then_grants_higher_tokens(run: Run, level: int) -> None:
    with Cluster(run, 1, level=level if level < NEWEST else None) as cluster:
        cluster.start()
        await_level(cluster, level)
        call(cluster.members[0], 'PUT', 'locks/long?ttl=10m')
        backup = back_up(cluster)
        tokens = [call(cluster.members[0], 'PUT', 'locks/later?ttl=10m')['token']]
        for _ in range(2):
            assert restore(cluster, backup)['lock_pause_ms'] == 600_000
            cluster.start()
            member, = cluster.members
            assert member.status()['format_level'] == NEWEST
            cluster.write('keys-are-not-paused')
            cluster.stop()
            cluster.start()
            await_that('the alarm is raised', lambda: cluster.members[0].alarm('locks-paused'))
            assert 'paused_for' in call(member, 'GET', 'locks/later')
            assert call(member, 'PUT', 'locks/later?ttl=10m', status=409)['holders'] == []
            enqueue(Caller(member), 'later', Caller(member).open_session())

            assert gavel(cluster, 'locks', 'resume').code == 0

            await_that('the waiter holds it', lambda: call(cluster.members[0], 'GET', 'locks/later')['held'])
            lock = call(member, 'GET', 'locks/later')
            assert 'paused_for' not in lock and lock['holders'][0]['token'] > max(tokens)
            tokens.append(lock['holders'][0]['token'])
            await_that('the alarm is cleared', lambda: not cluster.members[0].alarm('locks-paused'))


def test_an_idle_cluster_grants_a_lock_when_the_pause_has_passed(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        restore(cluster, back_up(cluster), '--lock-pause=3s')
        began = time.monotonic()
        cluster.start()

        assert call(cluster.members[0], 'PUT', 'locks/job?ttl=1h&wait=20s')['held']

        assert time.monotonic() - began >= 3


def test_the_fingerprint_survives_a_restart_and_a_restore_but_not_a_new_bootstrap(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        fingerprint, = {fingerprint_of(each) for each in cluster.members}
        pinned = {'If-Cluster': fingerprint}
        cluster.stop()
        cluster.start()
        assert all(each.ask('PUT', '/v1/config/k', b'v', pinned).ok for each in cluster.members)
        backup = back_up(cluster)

        cluster.stop()
        for member in cluster.members:
            member.lose()
        cluster.start()  # The names and addresses are the same, and so is the cluster ID.
        for member in cluster.members:
            refused = member.ask('PUT', '/v1/config/k', b'v', pinned)
            assert (refused.status, refused.json()['code']) == (421, 'wrong-cluster')
            assert fingerprint_of(member) != fingerprint and member.ask('GET', '/v1/config/k').status == 404

        for _ in range(2):
            restore(cluster, backup)
            cluster.add('learner')
            cluster.start()
            assert all(each.ask('GET', '/v1/config/k', headers=pinned).ok for each in cluster.members)
            backup = back_up(cluster)
