"""Writes are rejected, and key history is removed, only when the committed state has its share."""
import json
from concurrent.futures import ThreadPoolExecutor

from support.asking import await_that
from support.cluster import Cluster
from support.member import FOR_MANY_LARGE_VALUES, MIB, Member
from support.run import Run

SHARE = 80 * MIB
OPTIONS = ['--state-map-size=160MiB', *FOR_MANY_LARGE_VALUES]


def acquire_many(member: Member, number: int) -> int:
    locks = [{'name': f'job/{number}/{each}'} for each in range(64)]
    return member.ask('POST', '/v1/locks', json.dumps({'ttl': '5m', 'locks': locks}).encode()).status


def test_a_burst_of_locks_below_the_share_is_granted_and_keeps_key_history(run: Run) -> None:
    with Cluster(run, 1, OPTIONS) as cluster:
        member, = cluster.members
        cluster.start()
        for _ in range(50):
            cluster.write('edited')
        for number in range(68):
            cluster.write(f'large/{number}', MIB)

        with ThreadPoolExecutor(16) as pool:
            statuses = set(pool.map(lambda number: acquire_many(member, number), range(64)))

        assert statuses == {201}, statuses
        assert member.metric('gavel_versions') == 49
        assert SHARE * 0.7 < member.metric('gavel_state_bytes') < SHARE


def test_overwrites_below_the_share_keep_key_history(run: Run) -> None:
    with Cluster(run, 1, OPTIONS) as cluster:
        member, = cluster.members
        cluster.start()
        for number in range(8):
            cluster.write(f'large/{number}', MIB)

        def overwrite_and_lock(number: int) -> set[int]:
            return {member.ask('PUT', f'/v1/config/large/{number % 8}', bytes(MIB)).status,
                    member.ask('PUT', f'/v1/locks/job/{number}?ttl=5m').status}

        with ThreadPoolExecutor(8) as pool:
            statuses = set[int]().union(*pool.map(overwrite_and_lock, range(39)))

        assert statuses == {200, 201}, statuses
        assert member.metric('gavel_versions') == 39


def test_an_alarm_precedes_the_first_rejection_when_one_commit_fills_the_share(run: Run) -> None:
    with Cluster(run, 1, ['--state-map-size=16MiB', *FOR_MANY_LARGE_VALUES]) as cluster:
        member, = cluster.members
        cluster.start()

        for number in range(20):
            has_warned = member.alarm('state-size-usage')
            if (answer := cluster.put(f'large/{number}', MIB)).status == 507:
                break

        assert answer.status == 507 and has_warned
        assert member.metric('gavel_state_bytes') >= 8 * MIB


def test_a_full_state_shrinks_after_a_delete_without_further_writes(run: Run) -> None:
    with Cluster(run, 1, ['--state-map-size=64MiB']) as cluster:
        member, = cluster.members
        cluster.start()

        def is_rejected(number: int) -> bool:
            puts = [{'put': {'key': f'old/{number}/{each:0>1000}', 'value': 'v'}} for each in range(100)]
            status = member.ask('POST', '/v1/transactions', json.dumps({'then': puts}).encode()).status
            return status == 507

        batches = next(number for number in range(2000) if is_rejected(number))
        for number in range(batches):
            member.delete(f'/v1/config/old/{number}?recursive=true')

        def has_space() -> bool:
            status = member.status()
            return (status['durable_applied'] == status['applied']
                    and member.metric('gavel_state_bytes') < 32 * MIB)

        await_that('key history has been shed', has_space)
        assert member.ask('PUT', '/v1/locks/free?ttl=1m').status == 201
