"""Size limits that are too small for the load slow a member down, but never stop it."""
import json
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.member import FOR_MANY_LARGE_VALUES, MIB
from support.run import Run


@pytest.mark.campaign
def test_members_with_small_maps_survive_many_large_writes_at_once(run: Run) -> None:
    for mib in (16, 64) if run.long else (16,):
        options = [f'--log-map-size={mib}MiB', f'--state-map-size={mib}MiB', *FOR_MANY_LARGE_VALUES]
        with Cluster(run, options=options) as cluster:
            cluster.start()
            cluster.expect_healthy()
            cluster.write('hot', MIB)
            del cluster.written['hot']

            def put(number: int) -> int:
                return cluster.members[number % 3].ask('PUT', '/v1/config/hot', bytes(MIB)).status

            with ThreadPoolExecutor(30) as pool:
                statuses = list(pool.map(put, range(300 if run.long else 60)))

            assert set(statuses) <= {200, 503, 504} and statuses.count(200) > 20, statuses
            cluster.expect_healthy()
            cluster.stop(signal.SIGKILL)
            cluster.start()
            cluster.expect_healthy()
            for member in cluster.members:
                assert 'event=map-too-small' in member.log()
                assert member.file_bytes('log') <= (mib + 16) * MIB


def test_a_member_starts_with_maps_smaller_than_what_it_holds(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        cluster.expect_healthy()
        for number in range(40):
            cluster.write(f'k{number}', MIB)
        cluster.stop(signal.SIGKILL)
        cluster.members[0].options += ['--log-map-size=16MiB', '--state-map-size=16MiB']

        cluster.start()

        cluster.expect_healthy()
        assert cluster.put('more').status == 507


def test_a_history_that_fills_the_map_does_not_block_locks(run: Run) -> None:
    with Cluster(run, 1, ['--state-map-size=16MiB']) as cluster:
        member, = cluster.members
        cluster.start()
        names = [str(each).ljust(400, 'n') for each in range(64)]
        locks = json.dumps({'ttl': '1m', 'locks': [{'name': name} for name in names]})

        def is_full_after_more_events() -> bool:
            for _ in range(20):
                session = member.ask('POST', '/v1/locks', locks.encode()).json()['session']
                member.ask('DELETE', f'/v1/sessions/{session}')
            return member.metric('gavel_state_bytes') > 8 * MIB

        await_that('the events fill the state', is_full_after_more_events)

        await_that('a lock is granted', lambda: member.ask('PUT', '/v1/locks/deploy?ttl=60s').ok)


def test_a_stalled_joining_member_pins_only_a_limited_amount_of_space(run: Run) -> None:
    with Cluster(run, 1, ['--state-map-size=64MiB', '--log-map-size=64MiB']) as cluster:
        voter, = cluster.members
        cluster.start()
        cluster.expect_healthy()
        cluster.write('hot', MIB)
        joiner = cluster.add('learner')
        cluster.start()
        joiner.send(signal.SIGSTOP)  # The snapshot that it requested stays open.

        for _ in range(150):
            cluster.write('hot', MIB)

        assert voter.file_bytes('state') <= 128 * MIB
        # A commit that removes key history aborts a backup whose files have been merged meanwhile.
        await_that('it serves a backup', lambda: voter.ask('GET', '/v1/backup').ok)
        joiner.send(signal.SIGCONT)
        cluster.expect_healthy()
