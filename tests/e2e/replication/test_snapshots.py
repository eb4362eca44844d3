"""These tests transfer a snapshot over a link with high latency."""
from concurrent.futures import ThreadPoolExecutor

from support.asking import await_that
from support.cluster import Cluster
from support.member import FOR_LARGE_VALUES, MIB
from support.proxy import Proxy


def write_large_values(member, count, writers):
    def put(number):
        return member.ask('PUT', f'/v1/config/v{number}', f'value {number}'.encode().ljust(MIB, b'.'))

    with ThreadPoolExecutor(writers) as pool:
        assert [answer for answer in pool.map(put, range(count)) if not answer.ok] == []


def test_a_slow_snapshot_leaves_space_in_the_log(run):
    """The receiver cannot truncate what it accepts meanwhile, and a full log would stop it permanently."""
    with Cluster(run, options=['--log-map-size=64MiB', *FOR_LARGE_VALUES]) as cluster, \
            Proxy(cluster.members[2].peer_port) as link:
        *others, lagging = cluster.members
        cluster.set_initial_cluster({lagging.name: f'127.0.0.1:{link.port}'})
        cluster.start()
        revision = lagging.ask('PUT', '/v1/config/start', b'0').json()['revision']
        lagging.kill()
        leader = cluster.leader()
        write_large_values(leader, 48, writers=2)
        await_that('the others have truncated their logs',
                   lambda: all(each.metric('gavel_log_oldest_slot') > revision + 1 for each in others))

        link.latency_s = 0.2
        lagging.start()
        await_that('it knows the leader',
                   lambda: lagging.ask('GET', '/livez').ok and lagging.status()['leader_id'])
        write_large_values(leader, 90, writers=1)
        link.latency_s = 0

        latest = leader.metric('gavel_applied_slot')
        await_that('it has caught up', lambda: lagging.metric('gavel_applied_slot') >= latest)
