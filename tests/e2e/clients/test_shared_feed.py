"""These tests cover the one stream that all caches, watches and observers of a client share."""
import functools
import time

import pytest

from e2e.clients.driver import Driver, SharedSetup, at_one_member, b64, in_one_cluster
from support.access import AccessCluster
from support.asking import await_that

pytestmark = pytest.mark.unsanitized('a client polls while its stream is slow')

CACHES = 20
# This exceeds the wait of a poll, so a subscriber that still polls would send a request.
QUIET_S = 2


def await_one_idle_stream(driver: Driver, sent: list[bytes], names: list[str]) -> None:
    """Waits until the latest request is a stream for all these names, and no other has followed it."""
    count, since = 0, time.monotonic()

    def is_idle() -> bool:
        nonlocal count, since
        if len(sent) != count:
            count, since = len(sent), time.monotonic()
        streams = [each for each in sent.copy() if each.startswith(b'POST /v1/watch')]
        return (time.monotonic() - since > QUIET_S and bool(streams)
                and all(f'"{name}"'.encode() in streams[-1] for name in names))

    await_that(f'one stream serves the {driver.language} client', is_idle)


@at_one_member
def test_all_subscribers_share_one_stream_and_send_nothing_while_idle(setup: SharedSetup) -> None:
    driver, leader = setup.driver(), f'{setup.prefix}leader'
    *prefixes, watched = (f'{setup.prefix}{number}/' for number in range(CACHES + 1))
    sent = driver.faults.script()
    for prefix in prefixes:
        driver.send('cache', prefix, prefix=prefix)
    driver.send('watch', 'watch', prefix=watched)
    driver.send('observe', 'observer', name=leader)
    for prefix in prefixes:
        driver.take('opened', prefix)
    driver.take('revision', 'watch')
    driver.take('leader', 'observer')
    await_one_idle_stream(driver, sent, [*prefixes, watched, leader])

    revision = setup.write({f'{each}key': each for each in (*prefixes, watched)} | {leader: 'me'})
    for prefix in prefixes:
        change = driver.take('change', prefix)
        assert change['revision'] == revision
        assert change['changes'] == [{'key': f'{prefix}key', 'value': b64(prefix.encode())}]
    assert [each['key'] for each in driver.take('revision', 'watch')['changes']] == [f'{watched}key']
    assert driver.take('leader', 'observer')['entry']['revision'] == revision

    # A cache reaches a revision that changes none of its keys.
    revision = setup.write({f'{setup.prefix}other': 'v'})
    assert 'error' not in driver.ask('await', cache=prefixes[0], revision=revision, timeout=20)
    assert driver.read(prefixes[0])['revision'] >= revision and not driver.has('change', prefixes[0])


@functools.partial(in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                   start=AccessCluster.deny_by_default)
def test_the_denial_of_one_subscriber_does_not_affect_the_others(setup: SharedSetup) -> None:
    cluster, kept, denied = setup.cluster, f'{setup.prefix}kept/', f'{setup.prefix}denied/'
    assert isinstance(cluster, AccessCluster)
    rules = [{'config': prefix, 'allow': ['read']} for prefix in (kept, denied)]
    token = cluster.folder / f'{setup.language}.token'
    token.write_text(cluster.enrol(setup.language, *rules).token)
    driver = setup.driver(GAVEL_TOKEN_FILE=str(token))
    sent = driver.faults.script()
    for prefix in kept, denied:
        driver.cache(prefix, prefix)
        driver.send('watch', f'watch {prefix}', prefix=prefix)
        driver.take('revision', f'watch {prefix}')
    await_one_idle_stream(driver, sent, [kept, denied])

    cluster.allow(setup.language, rules[0])
    revision = setup.write({f'{kept}key': 'v', f'{denied}key': 'v'})
    assert driver.take('ended', f'watch {denied}')['code'] == 'forbidden'
    assert driver.take('change', kept)['revision'] == revision
    assert driver.take('revision', f'watch {kept}')['number'] == revision
    driver.await_state('stale', denied)
    read = driver.read(denied)
    assert (read['error_code'], read['entries']) == ('forbidden', [])
    await_that('the other cache is ready', lambda: driver.read(kept)['state'] == 'ready')
    assert not driver.has('ended', f'watch {kept}') and not driver.has('reset', f'watch {kept}')[1:]
