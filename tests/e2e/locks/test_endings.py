"""An ending by a third party asks the holder first, also before the upgrade to level 9 is finalised."""
import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from e2e.locks.helpers import enqueue
from e2e.upgrades.usage import start_at_level
from support.access import ALL_LOCKS, AccessCluster, Caller, next_event
from support.asking import Answer, await_that
from support.levels import NEWEST
from support.run import Run

WHO, WHY = 'ann', 'it hangs'
NOTES = {'Gavel_Author': WHO, 'Gavel_Reason': WHY}
# The holder's identity, its policy and its lock all have the name of the ending.
ENDINGS: dict[str, Callable[[Caller, str], Answer]] = {
    'break': lambda admin, _: admin.ask('DELETE', 'locks/break?force=true', **NOTES),
    'close': lambda admin, session: admin.ask('DELETE', f'sessions/{session}?force=true', **NOTES),
    'narrow': lambda admin, _: admin.ask('PUT', 'access/policies/narrow', {'rules': []}, **NOTES),
    'remove': lambda admin, _: admin.ask('DELETE', 'access/identities/remove', **NOTES)}


def start_with_admin(cluster: AccessCluster, level: int) -> Caller:
    """Starts this build's members at the level, and returns an administrator at a follower."""
    if level < NEWEST:
        start_at_level(cluster, level)
        cluster.stop()
    for member in cluster.members:
        member.gaveld, member.log_format = cluster.run.programs / 'gaveld', 'json'
        member.log_file.write_text('')
    cluster.start()
    await_that(f'it is at level {level}', lambda: cluster.members[0].status()['format_level'] == level)
    cluster.root.call('POST', 'access/enable')
    leader = cluster.leader()
    follower = next(each for each in cluster.members if each is not leader)
    cluster.restrict_anonymous()
    return cluster.enrol('ops', ALL_LOCKS, is_operator=True).at(follower)


def logged(cluster: AccessCluster, event: str, session: str) -> Any:
    def lines() -> list[Any]:
        complete = [line for each in cluster.members for line in each.log().split('\n')[:-1]]
        return [each for each in map(json.loads, complete)
                if (each['event'], each.get('session')) == (event, session)]

    await_that(f'{event} is logged', lines, 10)
    return lines()[0]


@pytest.mark.parametrize('level', [8, NEWEST])
def test_a_lock_passes_on_only_after_its_holder_was_asked_and_has_stopped(run: Run, level: int) -> None:
    with AccessCluster(run) as cluster:
        admin = start_with_admin(cluster, level)
        successor = admin.open_session()
        for name, end in ENDINGS.items():
            # A removed identity cannot release anything, so its session must expire.
            is_removed = name == 'remove'
            holder = cluster.enrol(name, ALL_LOCKS)
            held = holder.call('PUT', f'locks/{name}?ttl={"4s" if is_removed else "1h"}')
            session = held['session']
            enqueue(admin, name, successor)
            events = admin.watch(f'locks={name}&since={held["token"]}')

            assert end(admin, session).status == (202 if name in ('break', 'close') else 200), name

            still, = admin.call('GET', f'locks/{name}')['holders']
            assert still['session'] == session, name
            asked = still['asked_to_let_go']
            assert (asked['author'], asked['reason']) == (WHO, WHY), name
            refused = holder.ask('POST', f'sessions/{session}/keepalive')
            if is_removed:
                assert refused.status == 401
            else:
                assert (refused.status, refused.json()['asked_to_let_go']) == (404, asked), name
                holder.call('DELETE', f'sessions/{session}')
            lost, gained = next_event(events), next_event(events)
            events.close()
            assert (lost['session'], gained['session'], gained['change']) == (session, successor, 'acquired')
            line = logged(cluster, 'session-asked-to-stop', session)
            assert (line['author'], line['reason']) == (WHO, WHY), name
            if level < 9:  # The format records only an immediate break as forced.
                continue
            release = admin.call('GET', f'locks/{name}')['last_release']
            assert (lost['change'], release['reason']) == ('broken', 'forced'), name
            for record in lost, release:
                assert (record['author'], record['comment'], record['identity']) == (WHO, WHY, 'ops'), name
            line = logged(cluster, 'lock-broken', session)
            assert (line['lock'], line['author'], line['reason']) == (name, WHO, WHY)


@pytest.mark.parametrize('level', [8, NEWEST])
def test_only_an_explicit_option_lets_an_administrator_skip_the_wait(run: Run, level: int) -> None:
    with AccessCluster(run) as cluster:
        admin = start_with_admin(cluster, level)
        for name, target in {'break': 'locks/break?force=true&', 'close': 'sessions/{}?force=true&',
                             'remove': 'access/identities/remove?'}.items():
            session = cluster.enrol(name, ALL_LOCKS).call('PUT', f'locks/{name}?ttl=1h')['session']
            assert admin.ask('DELETE', f'sessions/{session}').status == 202, name
            assert admin.call('GET', f'locks/{name}')['held'], name

            admin.call('DELETE', f'{target.format(session)}ask_first=false', **NOTES)

            assert admin.call('PUT', f'locks/{name}?ttl=1h')['held'], name


@pytest.mark.parametrize('level', [8, NEWEST])
def test_a_revoked_waiter_is_not_granted_the_lock_of_a_revoked_holder(run: Run, level: int) -> None:
    with AccessCluster(run) as cluster:
        admin = start_with_admin(cluster, level)
        team = cluster.enrol('team', ALL_LOCKS)
        spare = admin.call('POST', 'access/tokens', {'identity': 'team'})['id']
        held = team.call('PUT', 'locks/job?ttl=1h')
        for _ in range(20):
            team.open_session()
        successor = admin.open_session()
        enqueue(team, 'job', team.open_session())
        enqueue(admin, 'job', successor)
        events = admin.watch(f'locks=job&since={held["token"]}')

        def stop_when_asked() -> None:
            while team.ask('POST', f'sessions/{held["session"]}/keepalive').status == 200:
                pass
            team.call('DELETE', f'sessions/{held["session"]}')

        with ThreadPoolExecutor() as pool:
            holder = pool.submit(stop_when_asked)
            for _ in 'first', 'repeat':
                admin.call('DELETE', f'access/tokens/{spare}?now=true', Idempotency_Key='revoke')
            holder.result()

        assert [next_event(events)['session'] for _ in range(2)] == [held['session'], successor]
        events.close()


@pytest.mark.parametrize('level', [8, NEWEST])
def test_a_denied_ending_does_not_name_the_locks_of_the_session(run: Run, level: int) -> None:
    with AccessCluster(run) as cluster:
        session = start_with_admin(cluster, level).call('PUT', 'locks/secret?ttl=1h')['session']

        denied = cluster.enrol('other').ask('DELETE', f'sessions/{session}?force=true')

        assert denied.status == 403 and 'secret' not in str(denied.json())
