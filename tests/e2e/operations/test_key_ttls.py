"""Keys expire through leader changes, restarts, wrong clocks and restores, and never early."""
import json
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from e2e.consul.agents import ConsulCluster
from e2e.operations.console import gavel
from e2e.upgrades.test_clocks import DAY, set_clock
from e2e.upgrades.usage import await_level, call, make_leader
from support.access import next_event
from support.cluster import Cluster
from support.levels import NEWEST
from support.member import Member
from support.run import Run


def seconds_left(member: Member, key: str) -> float:
    text = call(member, 'GET', f'config/{key}?meta=true')['expires_in']
    return float(text[:-2]) / 1000 if text.endswith('ms') else float(text[:-1])


def next_change(member: Member, key: str, since: int) -> Any:
    event, = call(member, 'GET', f'watch?key={key}&since={since}&wait=25s')['events']
    return event


def restore_a_backup(cluster: Cluster) -> Member:
    file = cluster.folder / 'gavel.backup'
    cluster_id = json.loads(gavel(cluster, '-o', 'json', 'backup', str(file)).out)['cluster_id']
    cluster.stop(signal.SIGKILL)
    member = cluster.make_member()
    subprocess.run([member.gaveld, 'recover', f'--backup={file}', f'--make-cluster={member.directory}',
                    f'--name={member.name}', f'--peer-address={member.peer_address}',
                    f'--accept-loss={cluster_id}', '--access=open'], check=True, capture_output=True)
    cluster.members = [member]
    cluster.start()
    return member


def test_watchers_and_blocking_queries_see_an_expiry_on_an_idle_cluster(run: Run) -> None:
    with ConsulCluster(run) as cluster, ThreadPoolExecutor() as pool:
        agent, own = cluster.agent(1), cluster.anonymous
        watch = own.watch('prefix=app/')
        sent = time.monotonic()
        written = own.call('PUT', 'config/app/a?ttl=1s', 1)['revision']
        blocked = pool.submit(agent.ask, 'GET', f'kv/app/a?index={written}')

        assert next_event(watch)['ttl'] == '1s'
        assert next_event(watch)['expired'] is True
        assert time.monotonic() - sent >= 1
        assert blocked.result(30).status == 404
        assert own.call('GET', 'history?key=app/a')['changes'][0]['expired'] is True


def test_a_ttl_continues_through_wrong_clocks_a_new_leader_a_restart_and_a_restore(run: Run) -> None:
    with Cluster(run) as cluster:
        for member in cluster.members:
            set_clock(member, 0)
        cluster.start()
        await_level(cluster, NEWEST)
        first = cluster.leader()
        second = next(each for each in cluster.members if each is not first)
        began = time.monotonic()
        call(first, 'PUT', 'config/long?ttl=720h', 1)
        sent = time.monotonic()
        written = call(first, 'PUT', 'config/short?ttl=4s', 1)['revision']

        for member in cluster.members:
            set_clock(member, 100 * DAY)
        # The expiry of this key shows that the cluster has counted a second.
        next_change(second, 'second', call(first, 'PUT', 'config/second?ttl=1s', 1)['revision'])
        make_leader(second)
        assert seconds_left(second, 'long') <= 30 * DAY - 1
        cluster.stop(signal.SIGKILL)
        cluster.start()
        assert seconds_left(first, 'long') <= 30 * DAY - 1

        assert next_change(first, 'short', written)['expired'] is True
        assert time.monotonic() - sent >= 4
        restored = restore_a_backup(cluster)
        assert 4 <= 30 * DAY - seconds_left(restored, 'long') <= time.monotonic() - began
