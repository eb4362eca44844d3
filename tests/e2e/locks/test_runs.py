"""These tests cover jobs that run once, through HTTP and with three members."""
import datetime
import json
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import pytest

from e2e.operations.test_batches import request, run_batch
from e2e.upgrades.usage import call, finalise_upgrade, start_mixed
from support.access import AccessCluster
from support.asking import Answer, await_that
from support.cluster import Cluster
from support.levels import PREVIOUS
from support.member import Member
from support.run import Run


@pytest.fixture
def cluster(run: Run) -> Iterator[Cluster]:
    with Cluster(run) as started:
        started.start()
        yield started


@pytest.fixture
def pool() -> Iterator[ThreadPoolExecutor]:
    with ThreadPoolExecutor(9) as threads:
        yield threads


def acquire(member: Member, query: str = '', **terms: object) -> Answer:
    return member.ask('PUT', f'/v1/locks/job?ttl=1h{query}', json.dumps(terms).encode())


def wait_for_run(pool: ThreadPoolExecutor, member: Member, **terms: object) -> Future[Answer]:
    length = call(member, 'GET', 'locks/job')['queue_length'] + 1
    answer = pool.submit(acquire, member, '&wait=20s', **terms)
    await_that('it queues', lambda: call(member, 'GET', 'locks/job')['queue_length'] == length)
    return answer


def finish(member: Member, grant: Answer, exit_code: int) -> None:
    call(member, 'DELETE', f'locks/job?token={grant.json()["token"]}&exit_code={exit_code}')


def fields(found: Any, *names: str) -> tuple[Any, ...]:
    return tuple(found.get(name) for name in names)


def records(member: Member, *names: str) -> list[tuple[Any, ...]]:
    return [fields(each, *names) for each in call(member, 'GET', 'runs/job')['runs']]


@pytest.mark.smoke
def test_one_of_many_clients_runs_a_label(cluster: Cluster, pool: ThreadPoolExecutor) -> None:
    answers = list(pool.map(lambda member: acquire(member, '&wait=20s', once='v1'), 3 * cluster.members))

    [grant] = (each for each in answers if each.ok)
    assert {fields(each.json(), 'code', 'token', 'state') for each in answers if not each.ok} == {
        ('already-run', grant.json()['token'], 'running')}
    finish(cluster.members[0], grant, 0)
    for member in cluster.members:
        assert records(member, 'label', 'host', 'state') == [('v1', '127.0.0.1', 'succeeded')]
    assert call(cluster.members[0], 'GET', 'sessions')['sessions'] == []


def test_a_waiter_gets_the_next_attempt_until_one_succeeds(cluster: Cluster,
                                                           pool: ThreadPoolExecutor) -> None:
    one, two, three = cluster.members
    first = acquire(one, once='v1', attempts=3)
    second, third = (wait_for_run(pool, member, once='v1', attempts=3) for member in (two, three))
    other = wait_for_run(pool, one, once='v2')
    lock = call(one, 'GET', 'locks/job')
    assert [each['label'] for each in lock['holders'] + lock['queue']] == ['v1', 'v1', 'v1', 'v2']

    finish(one, first, 9)
    assert fields(second.result().json(), 'label', 'attempt') == ('v1', 2)
    finish(two, second.result(), 0)

    assert fields(third.result().json(), 'code', 'state') == ('already-run', 'succeeded')
    assert fields(other.result().json(), 'label', 'attempt') == ('v2', 1)
    assert records(three, 'state', 'exit_code') == [('running', None), ('succeeded', 0), ('failed', 9)]


def test_a_run_survives_the_loss_of_the_leader(cluster: Cluster) -> None:
    leader = cluster.leader()
    follower = next(each for each in cluster.members if each is not leader)
    grant = acquire(leader, once='v1')

    leader.kill()
    cluster.leader()
    await_that('the follower serves', lambda: follower.ask('GET', '/v1/runs').ok)

    assert fields(acquire(follower, once='v1').json(), 'code', 'state') == ('already-run', 'running')
    finish(follower, grant, 0)
    cluster.stop()
    cluster.start()
    assert fields(acquire(leader, once='v1').json(), 'code', 'state') == ('already-run', 'succeeded')


def test_a_job_whose_host_has_crashed_is_overdue_until_it_is_forgotten(cluster: Cluster) -> None:
    member = cluster.members[0]
    grant = call(member, 'PUT', 'locks/job?ttl=1s', {'every': '2s', 'offset': '1s'})
    assert datetime.datetime.fromisoformat(grant['label']).timestamp() % 2 == 1

    def reports(sample: str) -> list[bool]:
        return [sample in each.ask('GET', '/metrics').body.decode() for each in cluster.members]

    await_that('it is overdue', lambda: all(reports('gavel_job_overdue{lock="job"} 1')))
    await_that('its session expires', lambda: records(member, 'state') == [('interrupted',)])
    assert call(member, 'DELETE', 'runs/job')['forgotten']
    await_that('its metrics are removed', lambda: not any(reports('lock="job"')))


def test_a_batch_starts_and_finishes_a_run(cluster: Cluster) -> None:
    member = cluster.members[0]
    [grant] = run_batch(member.connect(), request('PUT', 'locks/job?ttl=1h', b'{"once":"v1"}'))
    run_batch(member.connect(), request('DELETE', f'locks/job?token={grant.json()["token"]}&exit_code=4'))
    assert records(member, 'host', 'exit_code') == [('127.0.0.1', 4)]


def test_runs_need_a_finalised_upgrade(run: Run) -> None:
    with Cluster(run) as old:
        start_mixed(old, *3 * [run.programs / 'gaveld'])
        member = old.members[0]
        assert acquire(member, once='v1').json()['code'] == 'needs-level'
        assert call(member, 'DELETE', 'runs/job', status=409)['code'] == 'needs-level'
        assert call(member, 'GET', 'runs')['items'] == []

        finalise_upgrade(old, PREVIOUS)

        assert acquire(member, once='v1').status == 201


def test_each_permission_on_a_lock_covers_its_part_of_a_job(run: Run) -> None:
    with AccessCluster(run) as guarded:
        guarded.deny_by_default()
        callers = runner, reader, breaker = [
            guarded.enrol(verb, {'locks': 'job', 'allow': [verb]}) for verb in ('acquire', 'read', 'break')]
        token = runner.call('PUT', 'locks/job?ttl=1h', {'once': 'v1'})['token']

        skipped = runner.ask('PUT', 'locks/job?ttl=1h', {'once': 'v1'}).json()
        assert fields(skipped, 'code', 'label', 'token', 'state') == ('already-run', 'v1', None, None)
        assert fields(breaker.ask('DELETE', 'runs/job').json(), 'code', 'holders') == ('lock-held', [])
        releases = [each.ask('DELETE', f'locks/job?token={token}&exit_code=0') for each in reversed(callers)]
        assert [each.status for each in releases] == [403, 403, 200]
        assert [each.ask('GET', 'runs/job').status for each in callers] == [403, 200, 403]
        assert reader.call('GET', 'runs')['items'][0]['last_run']['identity'] == 'acquire'
        assert [each.ask('DELETE', 'runs/job').status for each in callers] == [403, 403, 200]
