"""With default settings, a lock passes on only after its holder has stopped or its time has run out."""
import contextlib
import functools
import os
import re
import select
import signal
from collections.abc import Iterator

import pytest

from e2e.clients.driver import Driver, SharedSetup, all_at_one_member, all_in_one_cluster, at_one_member
from support.access import ALL_LOCKS, AccessCluster
from support.asking import await_that
from support.proxy import Fault

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TTL = 6
WHO, WHY = 'ann-on-call', 'hung-since-noon'


@contextlib.contextmanager
def descendants_of(setup: SharedSetup, driver: Driver) -> Iterator[list[int]]:
    """Starts a child, and a grandchild that ignores SIGTERM in a process group of its own. Yields pidfds."""
    file = setup.cluster.folder / f'{setup.language}.pid'
    script = 'trap "" TERM; setsid sleep 60 & echo $! > "$0"; wait'
    child = driver.ask('spawn', 'spawn', argv=['sh', '-c', script, str(file)])['pid']
    await_that('the grandchild runs', lambda: file.exists() and file.read_text().endswith('\n'), 10)
    descendants = [os.pidfd_open(pid) for pid in (child, int(file.read_text()))]
    try:
        yield descendants
    finally:
        for descendant in descendants:
            with contextlib.suppress(ProcessLookupError):
                signal.pidfd_send_signal(descendant, signal.SIGKILL)
            os.close(descendant)


@all_at_one_member
def test_a_block_that_ignores_its_loss_is_ended_with_its_descendants_before_the_lock_passes_on(
        setup: SharedSetup) -> None:
    driver, neighbour, name = setup.driver(), setup.driver(), f'{setup.prefix}deploy'
    token = driver.hold(name, ttl=TTL, on_lost='default', heeds=False)['token']
    neighbour.send('hold', names=[name])
    setup.await_queue(1, name)
    with descendants_of(setup, driver) as descendants:
        driver.faults.is_cut = True
        assert neighbour.take('held')['token'] > token
        assert len(select.select(descendants, [], [], 0)[0]) == len(descendants)
    assert driver.process.wait(5) == 122
    assert setup.language == 'cli' or re.search('on.?los[st]', driver.log(), re.I), 'it names the option'
    assert neighbour.end() is None


@all_at_one_member
def test_a_block_that_heeds_its_loss_or_has_opted_out_keeps_its_process(setup: SharedSetup) -> None:
    driver = setup.driver()
    driver.hold(f'{setup.prefix}heeds', 'heeds', ttl=TTL, on_lost='default', heeds=True)
    driver.hold(f'{setup.prefix}continues', 'continues', ttl=TTL, on_lost='continue', heeds=False)
    driver.faults.is_cut = True
    setup.await_expiry(TTL)
    driver.faults.is_cut = False
    assert driver.take('ended', 'heeds')['error'] == 'lost' and not driver.has('ended', 'continues')
    assert driver.end('leave', 'continues') == 'lost' and driver.process.poll() is None


@functools.partial(all_in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                   start=AccessCluster.deny_by_default)
def test_each_ending_by_a_third_party_stops_the_block_first_and_says_who_and_why(setup: SharedSetup) -> None:
    cluster, query = setup.cluster, f'force=true&author={WHO}&reason={WHY}'
    assert isinstance(cluster, AccessCluster)
    notes = {'Gavel_Author': WHO, 'Gavel_Reason': WHY}
    endings = {
        'break': lambda name, _: cluster.root.call('DELETE', f'locks/{name}?{query}'),
        'end': lambda _, session: cluster.root.call('DELETE', f'sessions/{session}?{query}'),
        'narrow': lambda name, _: cluster.root.call('PUT', f'access/policies/{name}', {'rules': []}, **notes),
        'remove': lambda name, _: cluster.root.call('DELETE', f'access/identities/{name}', **notes)}
    for ending, end in endings.items():
        name = f'{setup.language}-{ending}'
        token = cluster.folder / f'{name}.token'
        token.write_text(cluster.enrol(name, ALL_LOCKS).token)
        driver = setup.driver(GAVEL_TOKEN_FILE=str(token))
        session = driver.hold(name, ttl=TTL, on_lost='default', heeds=True)['session']
        driver.faults.choose = lambda _: Fault.DELAY_RESPONSE
        end(name, session)
        assert setup.lock(name)['held'], ending
        driver.faults.release_responses.set()
        ended = driver.take('ended')
        assert ended['error'] == 'lost', ended
        # A removed identity gets only a 401, which has no details.
        is_explained = WHO in ended['message'] and WHY in ended['message']
        assert is_explained == (ending != 'remove'), (ending, ended)
        # The lock passes on before the TTL, unless the holder may no longer send any request.
        await_that(f'the lock is free after "{ending}"', lambda: not setup.lock(name)['held'],
                   2 * TTL if ending == 'remove' else 1)
        release = setup.lock(name)['last_release']
        assert WHO in release.values() and WHY in release.values(), (ending, release)


@at_one_member
def test_a_guard_covers_all_locks_of_its_hold(setup: SharedSetup) -> None:
    driver, names = setup.driver(), [f'{setup.prefix}{each}' for each in 'abc']
    # The cluster must refuse the write, so the client may not learn of the loss first.
    driver.faults.choose = lambda request: Fault.HANG if b'/keepalive' in request else Fault.NONE
    for broken in names:
        driver.send('hold', names=names, ttl=60)
        driver.take('held')
        assert 'error' not in driver.ask('guarded')
        setup.ask('DELETE', f'/v1/locks/{broken}?force=true&ask_first=false&reason=test')
        assert driver.ask('guarded').get('error') == 'lost' == driver.end(), broken


@all_at_one_member
def test_a_nested_lock_fails_instead_of_waiting_for_itself(setup: SharedSetup) -> None:
    name = f'{setup.prefix}deploy'
    assert setup.driver().ask('nest', name=name).get('error') == 'deadlock'
    assert not setup.lock(name)['held'] and not setup.lock(name)['queue']


@all_at_one_member
def test_a_waiter_that_has_gone_is_not_granted_the_lock(setup: SharedSetup) -> None:
    name, (cancelled, killed, patient) = f'{setup.prefix}deploy', (setup.driver() for _ in range(3))
    token = setup.ask('PUT', f'/v1/locks/{name}?ttl=5m')['token']
    for count, (driver, ttl) in enumerate([(cancelled, 60), (killed, TTL), (patient, 60)], 1):
        driver.send('hold', names=[name], ttl=ttl)
        queue = setup.await_queue(count, name)
    assert cancelled.end('cancel') == 'cancelled' and setup.lock(name)['queue_length'] == 2
    killed.process.kill()
    assert setup.await_queue(1, name) == queue[2:]
    setup.ask('DELETE', f'/v1/locks/{name}?token={token}')
    assert patient.take('held', seconds=5)['session'] == queue[2]
