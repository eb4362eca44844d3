"""All machines lose power under load, and keep only what was synced."""
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.run import Run


def lose_power_under_load(cluster: Cluster) -> None:
    over = threading.Event()
    answered: list[bool] = []
    enough = cluster.run.chance.randrange(20, 200)

    def write(client: int) -> None:
        member = cluster.members[client % len(cluster.members)]
        while not over.is_set() and member.runs():
            size = 200_000 if client == 0 else 16
            answered.append(cluster.put(f'{client}/{len(answered) % 8}', size, member).ok)

    with ThreadPoolExecutor(4) as pool:
        clients = pool.map(write, range(4))
        try:
            await_that('enough is written', lambda: sum(answered) > enough)
            cluster.lose_power()
        finally:
            over.set()
        list(clients)


@pytest.mark.campaign
@pytest.mark.smoke
def test_no_acknowledged_write_is_lost(run: Run) -> None:
    for size in (1, 3):
        with Cluster(run, size, ['--log-map-size=16MiB'], seam=True) as cluster:
            cluster.start()
            for _ in range(40 if run.long else 3):
                lose_power_under_load(cluster)
                cluster.start()
                cluster.expect_healthy()


def test_a_volume_that_rejects_direct_writes_loses_nothing(run: Run) -> None:
    with Cluster(run, 1, ['--log-map-size=16MiB'], seam=True) as cluster:
        cluster.members[0].seam.refuse_direct_writes()
        cluster.start()
        lose_power_under_load(cluster)
        cluster.start()
        cluster.expect_healthy()


def test_the_seam_drops_what_was_not_synced(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member, = cluster.members
        cluster.start_idle()
        cluster.write('synced')
        member.seam.arm(1, 'eio', 'sync:root%data%log%journal')
        assert not cluster.put('only-written').ok
        journal = member.directory / 'log/journal'
        assert b'only-written' in journal.read_bytes()

        cluster.lose_power()

        assert b'only-written' not in journal.read_bytes()
        assert b'synced' in journal.read_bytes()
