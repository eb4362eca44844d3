"""A client stays with its cluster, follows its members, and keeps its locks while a majority is healthy.

The scenarios that need a network of their own are in tests/system/clients/test_network.py.
"""
import contextlib
import functools
import subprocess
import threading
import time
from collections.abc import Iterator

import pytest

from e2e.clients.driver import (CLIENTS, Setup, SharedSetup, all_at_one_member, all_in_one_cluster, b64,
                                endpoints_of, for_each_language, in_one_cluster, one_member)
from e2e.clients.test_sign_in import Workload
from support.access import AccessCluster
from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.proxy import Fault, FaultPlan, Proxy, Rejection
from support.run import Run
from support.tls import TlsCluster

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 6
RETRIES_S = 15  # A call without a timeout of its own fails after this time.


@contextlib.contextmanager
def recording(port: int) -> Iterator[tuple[str, list[bytes]]]:
    """Yields the URL of a proxy for this port, and the list of its requests."""
    sent: list[bytes] = []

    def record(request: bytes) -> Fault:
        sent.append(request)
        return Fault.NONE

    plan = FaultPlan()
    plan.choose = record
    with Proxy(port, faults=plan) as proxy:
        yield f'http://127.0.0.1:{proxy.port}', sent


def fingerprint_of(cluster: Cluster) -> str:
    return cluster.members[0].ask('GET', '/livez').headers['Gavel-Cluster']


def test_a_waiter_does_not_move_to_another_cluster(run: Run) -> None:
    with one_member(run) as other:
        other.start()

        @all_at_one_member
        def scenario(setup: SharedSetup) -> None:
            name, member = f'{setup.prefix}deploy', setup.cluster.members[0]
            token = setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['token']
            with recording(other.members[0].port) as (url, sent):
                driver = setup.driver(GAVEL_ENDPOINTS=f'{endpoints_of(setup.cluster)},{url}')
                driver.send('hold', names=[name])
                setup.await_queue(1, name)
                setup.together(member.kill)
                await_that('it has tried the other cluster', lambda: len(sent) >= 4 or driver.events)
                setup.together(setup.cluster.start)
                assert not driver.events
                setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
                assert driver.take('held')['token'] == setup.lock(name)['holders'][0]['token']

        scenario(run)
        assert not other.members[0].ask('GET', '/v1/sessions').json()['sessions']


def test_a_preset_fingerprint_selects_the_cluster(run: Run) -> None:
    with one_member(run) as other:
        other.start()

        @all_at_one_member
        def scenario(setup: SharedSetup) -> None:
            key, wrong = f'{setup.prefix}key', endpoints_of(other)
            strayed, mixed = (
                setup.driver(GAVEL_ENDPOINTS=each, GAVEL_CLUSTER_FINGERPRINT=fingerprint_of(setup.cluster))
                for each in (wrong, f'{wrong},{endpoints_of(setup.cluster)}'))
            strayed.send('put', key=key, value=b64(b'strayed'))
            assert 'error' not in mixed.ask('put', key=key, value=b64(b'v')) and setup.metadata(key)
            assert strayed.take('done').get('code') == 'wrong-cluster'

        scenario(run)
        assert not other.members[0].ask('GET', '/v1/config?prefix=').json()['items']


def replace_all_members(cluster: Cluster) -> None:
    old, endpoints = cluster.members.copy(), endpoints_of(cluster)
    new = [cluster.add('learner') for _ in old]
    cluster.start()
    command = [str(cluster.run.programs / 'gavel'), f'--endpoints={endpoints}', 'member', 'replace',
               *(each.name for each in new)]
    await_that('the plan is safe', lambda: not subprocess.run([*command, '--dry-run']).returncode)
    subprocess.run(command, check=True)
    cluster.members = new
    assert [each.wait() for each in old] == [0] * len(old)


@all_in_one_cluster
def test_holders_waiters_and_watches_follow_a_replacement_of_all_members(setup: SharedSetup) -> None:
    name, key = f'{setup.prefix}deploy', f'{setup.prefix}key'
    # Each has its own process, so that none learns the new members from another.
    holder, waiter, watcher = (setup.driver(GAVEL_ENDPOINTS=endpoints_of(setup.cluster)) for _ in range(3))
    holder.hold(name, ttl=TTL)
    waiter.send('hold', names=[name], ttl=60)
    [session] = setup.await_queue(1, name)
    setup.write({key: 'before'})
    watcher.send('watch', prefix=key)
    watcher.take('revision')

    setup.together(lambda: replace_all_members(setup.cluster))
    revision = setup.write({key: 'after'})
    assert watcher.take('revision')['number'] == revision
    setup.await_expiry(TTL)
    assert holder.end() is None and waiter.take('held')['session'] == session


def await_advertised(member: Member, url: str) -> None:
    await_that(f'{url} is advertised', lambda: url in member.ask(
        'GET', '/v1/status', headers={'Known-Endpoints': '0'}).headers.get('Gavel-Endpoints', ''), 10)


def lose_the_configured_endpoint(setup: Setup, scheme: str, **variables: str) -> None:
    """Returns when a holder has lost its lock, so it has tried every address that it would use."""
    with Proxy(setup.cluster.members[0].port) as link:
        driver = setup.driver(**{**variables, 'GAVEL_ENDPOINTS': f'{scheme}://127.0.0.1:{link.port}'})
        driver.hold(setup.language, ttl=TTL)
    driver.take('lost')


def test_a_client_never_goes_from_tls_to_plaintext(run: Run) -> None:
    with TlsCluster(run, 1, ['--tls=prefer']) as cluster, Proxy(cluster.members[0].port) as plain:
        member, url = cluster.members[0], f'http://127.0.0.1:{plain.port}'
        cluster.secure_clients(member)
        member.set_option('advertise', url)
        cluster.start()
        await_advertised(member, url)

        def scenario(client: str) -> None:
            with contextlib.ExitStack() as stack:
                lose_the_configured_endpoint(Setup(cluster, client, stack), 'https', **cluster.environment())

        for_each_language(scenario, CLIENTS)
        assert not plain.passed_bytes


def test_an_advertised_address_of_another_cluster_gets_no_token(run: Run) -> None:
    with one_member(run) as other, recording(other.members[0].port) as (url, sent), \
            AccessCluster(run, 1, [f'--advertise={url}']) as cluster:
        other.start()
        cluster.enable_access()
        await_advertised(cluster.members[0], url)
        token = cluster.folder / 'token'
        token.write_text(cluster.enrol('jobs', {'locks': '*', 'allow': ['acquire']}).token)

        def scenario(client: str) -> None:
            with contextlib.ExitStack() as stack:
                lose_the_configured_endpoint(Setup(cluster, client, stack), 'http',
                                             GAVEL_TOKEN_FILE=str(token))

        for_each_language(scenario, CLIENTS)
        assert sent and all(each.startswith(b'GET /livez') and b'Bearer' not in each for each in sent), sent


@functools.partial(all_in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                   start=AccessCluster.deny_by_default)
def test_a_holder_renews_its_token_while_other_jobs_exhaust_the_limit(setup: SharedSetup) -> None:
    workload = Workload(setup, token_ttl='6s')
    workload.call('PUT', f'access/identities/{workload.name}',
                  {'policies': [workload.name], 'limits': {'tokens': 4}})
    driver = workload.driver()
    driver.hold(f'{setup.prefix}deploy', ttl=TTL)
    statuses: list[int] = []

    def has_renewed_twice() -> bool:
        jwt = workload.issuer.mint({'jti': str(len(statuses))})
        statuses.append(workload.cluster.anonymous.ask('POST', 'access/sign-in', {'jwt': jwt}).status)
        time.sleep(0.2 if statuses[-1] == 429 else 0)
        return len(workload.used_tokens(b'/keepalive')) > 2 or bool(driver.has('lost'))

    await_that('two renewals have passed', has_renewed_twice)
    assert 429 in statuses and not driver.has('lost') and driver.end() is None


@all_at_one_member
def test_an_outage_is_waited_through_and_never_looks_like_a_held_lock(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}deploy'
    end = time.monotonic() + RETRIES_S + 2
    driver.faults.choose = lambda _: Rejection(503, 'no-leader') if time.monotonic() < end else Fault.NONE
    for id, timeout in ('patient', 60), ('brief', 3), ('once', 0):
        driver.send('hold', id, names=[name], timeout=timeout)
    for id in 'brief', 'once':
        assert driver.take('ended', id).get('error') == 'unavailable', id
    driver.take('held', 'patient')


@all_at_one_member
def test_an_interim_response_is_not_taken_for_the_answer(setup: SharedSetup) -> None:
    driver, keys = setup.driver(), [f'{setup.prefix}{each}' for each in 'abc']
    setup.write({key: key for key in keys})
    driver.faults.inject(Fault.EARLY_HINT)
    for key in keys:
        assert driver.ask('get', key=key)['entry']['value'] == b64(key.encode())
    assert driver.hold(keys[0])['token'] == setup.lock(keys[0])['holders'][0]['token']
    assert driver.end() is None


def start_secured(cluster: TlsCluster) -> None:
    cluster.secure()
    cluster.start()


# The languages take turns, because four such processes need more than two cores.
BUSY_PROCESS = threading.Lock()


@pytest.mark.serial
@functools.partial(in_one_cluster, cluster=functools.partial(TlsCluster, size=1), start=start_secured)
def test_a_process_keeps_thousands_of_locks_over_mutual_tls(setup: SharedSetup) -> None:
    assert isinstance(setup.cluster, TlsCluster)
    with BUSY_PROCESS:
        driver, count, default_ttl = setup.driver(**setup.cluster.environment()), 2000, 15
        driver.send('many', prefix=setup.prefix, count=count)
        assert 'error' not in driver.take('done', seconds=120)
        setup.await_expiry(default_ttl)
        assert driver.ask('count_held')['count'] == count
        driver.process.kill()
