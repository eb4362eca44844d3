"""These tests cover how an election is observed, and how its leader updates its value."""
import base64
import functools
import signal
from typing import Any

import pytest

from e2e.clients.driver import SharedSetup, at_one_member, in_one_cluster
from support.access import AccessCluster

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')


def text_of(event: dict[str, Any]) -> str | None:
    assert 'error' not in event, event
    return base64.b64decode(event['entry']['value']).decode() if event.get('entry') else None


@in_one_cluster
def test_an_observer_sees_each_leader_and_each_proclamation_through_an_outage(setup: SharedSetup) -> None:
    candidates, observer, name = setup.driver(), setup.driver(), f'{setup.prefix}leader'
    setup.write({f'{name}2': 'not the election', f'{name}/below': 'not the election'})
    observer.send('observe', name=name)
    assert text_of(observer.take('leader')) is None
    assert text_of(observer.ask('leader', 'b', name=name)) is None

    session = candidates.hold(name, 'first', lead='first')['session']
    candidates.send('hold', 'second', names=[name], lead='second')
    setup.await_queue(1, name)
    assert text_of(observer.take('leader')) == text_of(observer.ask('leader', 'b', name=name)) == 'first'
    observer.send('observe', 'late', name=name)
    assert text_of(observer.take('leader', 'late')) == 'first'
    assert observer.end('cancel', 'late') == 'cancelled'

    setup.together(lambda: setup.cluster.members[0].stop(signal.SIGKILL))
    setup.write({f'{name}2': 'changed', f'{name}/below': None})
    assert 'error' not in candidates.ask('proclaim', hold='first', value='grün')
    assert setup.metadata(name)['session'] == session
    assert candidates.end('leave', 'first') is None
    candidates.take('held', 'second')
    assert candidates.end('leave', 'second') is None
    assert [text_of(observer.take('leader')) for _ in range(4)] == ['grün', None, 'second', None]


@at_one_member
def test_a_deposed_leader_cannot_proclaim(setup: SharedSetup) -> None:
    driver, name = setup.driver(), f'{setup.prefix}leader'
    driver.hold(name, 'first', lead='first', ttl=60)
    setup.ask('DELETE', f'/v1/locks/{name}?force=true&ask_first=false&reason=test')
    driver.hold(name, 'second', lead='second')
    assert driver.ask('proclaim', hold='first', value='still first')['error'] == 'lost'
    assert driver.end('leave', 'first') == 'lost' and text_of(driver.ask('leader', name=name)) == 'second'


@at_one_member
def test_a_guarded_put_to_the_key_of_an_election_keeps_its_session(setup: SharedSetup) -> None:
    driver = setup.driver()
    session = driver.hold('guarded', lead='first')['session']  # The languages lead one after another.
    assert 'error' not in driver.ask('guarded')
    assert text_of(driver.ask('leader', 'b', name='guarded')) == ''
    assert setup.metadata('guarded')['session'] == session and driver.end() is None


@functools.partial(in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                   start=AccessCluster.deny_by_default)
def test_an_election_needs_permissions_only_for_its_own_name(setup: SharedSetup) -> None:
    cluster, name = setup.cluster, f'{setup.prefix}leader'
    assert isinstance(cluster, AccessCluster)
    # A candidate does not have to read the key.
    rules = {'observer': [{'config': name, 'allow': ['read']}],
             'candidate': [{'config': name, 'allow': ['write']}, {'locks': name, 'allow': ['acquire']}]}
    drivers = []
    for role, allowed in rules.items():
        token = cluster.folder / f'{setup.language}-{role}.token'
        token.write_text(cluster.enrol(token.stem, *allowed).token)
        drivers.append(setup.driver(GAVEL_TOKEN_FILE=str(token)))
    observer, candidate = drivers
    observer.send('observe', name=name)
    assert text_of(observer.take('leader')) is None
    candidate.hold(name, lead='first')
    assert 'error' not in candidate.ask('proclaim', 'b', hold='a', value='second')
    assert [text_of(observer.take('leader')) for _ in range(2)] == ['first', 'second']
    observer.send('observe', 'denied', name=f'{name}2')
    assert observer.take('ended', 'denied')['error'] == 'forbidden'
