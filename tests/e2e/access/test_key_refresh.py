"""Members fetch the keys of an issuer and keep them current. Every issuer is a mock on loopback."""
import contextlib
import threading
from collections.abc import Iterator
from typing import Any

from support.access import AccessCluster, Caller
from support.asking import await_that
from support.jwt import JwtIssuer
from support.key_server import DISCOVERY, KeyServer
from support.run import Run


@contextlib.contextmanager
def registered(run: Run, size: int = 3) -> Iterator[tuple[AccessCluster, JwtIssuer, KeyServer]]:
    with AccessCluster(run, size=size) as cluster, KeyServer(issuer := JwtIssuer(cluster.folder)) as server:
        issuer.issuer = server.url
        cluster.deny_by_default()
        cluster.gavel('sudo identity set app --create')
        cluster.gavel(f'sudo issuer set ci --issuer {server.url} --audience gavel --rule app:sub=* '
                      f'--keys-ca {server.authority.file}')
        await_that('each member has refreshed the keys once', lambda: server.downloads == size + 1)
        yield cluster, issuer, server


def status_of_sign_in(cluster: AccessCluster, jwt: str, member: int = 0) -> int:
    return Caller(cluster.members[member]).ask('POST', 'access/sign-in', {'jwt': jwt}).status


def stored(cluster: AccessCluster) -> Any:
    return cluster.root.call('GET', 'access/issuers/ci')


def key_ids(cluster: AccessCluster) -> list[str]:
    return [key['kid'] for key in stored(cluster)['keys']['keys']]


def alarms(cluster: AccessCluster) -> list[str]:
    return [each['code'] for each in cluster.root.call('GET', 'status')['active_alarms']]


def test_a_new_key_works_at_once_and_unknown_keys_cause_one_download(run: Run) -> None:
    with registered(run) as (cluster, issuer, server):
        old = issuer.mint()
        issuer.keys = [issuer.add_key()]
        server.key_set = lambda: {'keys': [{'kty': 'RSA', 'x5c': ['AAAA']}, issuer.keys[0].jwk]}
        issuer.write_jwt(cluster.folder / 'jwt')
        assert cluster.gavel('--jwt-file jwt access status -o value') == 'app\n'
        assert key_ids(cluster) == ['key-2']

        for member in range(3):
            await_that('the old key is refused', lambda: status_of_sign_in(cluster, old, member) == 401)
        downloads = server.downloads
        assert {status_of_sign_in(cluster, old, attempt % 3) for attempt in range(30)} == {401}
        assert server.downloads == downloads
        assert 'ignored: key 1' in cluster.gavel(f'sudo issuer set ci --keys-url {server.url}/keys')


def test_a_put_neither_ignores_its_keys_nor_resets_what_it_omits(run: Run) -> None:
    with registered(run, 1) as (cluster, issuer, _):
        cluster.gavel('sudo issuer set ci --token-ttl 1h')
        before = stored(cluster)
        other_keys = {**before, 'keys': {'keys': [issuer.add_key().jwk]}}
        assert cluster.root.ask('PUT', 'access/issuers/ci', other_keys).status == 400
        partial = {name: before[name] for name in before.keys() - {'token_ttl', 'rules', 'revision'}}
        cluster.root.call('PUT', 'access/issuers/ci', partial)
        assert {**stored(cluster), 'revision': 0} == {**before, 'revision': 0}

        complete = {**partial, 'revision': before['revision'], 'rules': before['rules']}
        cluster.root.call('PUT', 'access/issuers/ci', complete)
        assert stored(cluster)['token_ttl'] != before['token_ttl']


def test_a_failed_refresh_keeps_the_keys_and_raises_an_alarm_until_one_succeeds(run: Run) -> None:
    with registered(run, 1) as (cluster, issuer, server):
        server.key_set = lambda: {'keys': []}
        cluster.stop()
        cluster.start()
        await_that('the alarm is raised', lambda: 'issuer-keys-stale' in alarms(cluster))
        assert status_of_sign_in(cluster, issuer.mint()) == 200
        cluster.gavel('sudo issuer set ci --token-ttl 1h')
        assert stored(cluster)['keys_url'] == server.url + DISCOVERY

        issuer.add_key()
        server.key_set = issuer.jwks
        cluster.gavel('sudo issuer set ci --token-ttl 2h')
        await_that('the alarm is cleared', lambda: 'issuer-keys-stale' not in alarms(cluster))
        await_that('the new key is stored', lambda: key_ids(cluster) == ['key-1', 'key-2'])


def test_a_refresh_does_not_undo_a_concurrent_change(run: Run) -> None:
    with registered(run, 1) as (cluster, issuer, server):
        issuer.add_key()
        may_respond = threading.Event()
        server.key_set = lambda: may_respond.wait(30) and issuer.jwks()
        assert status_of_sign_in(cluster, issuer.mint()) == 503
        await_that('the download has begun', lambda: server.downloads == 3)
        cluster.gavel('sudo issuer set ci --rule app:sub=job')
        may_respond.set()
        await_that('the new key is stored', lambda: key_ids(cluster) == ['key-1', 'key-2'])
        assert stored(cluster)['rules'] == [{'claims': {'sub': 'job'}, 'identity': 'app'}]


def test_a_source_that_does_not_work_is_refused(run: Run) -> None:
    with registered(run, 1) as (cluster, issuer, server), \
            KeyServer(JwtIssuer(cluster.folder), 'DNS:elsewhere.invalid') as misnamed:
        before = stored(cluster)
        for options in ('--no-keys-ca', f'--issuer {server.url}/',
                        f'--keys-url {server.url.replace("https", "http")}/keys',
                        f'--keys-url {misnamed.url}/keys --keys-ca {misnamed.authority.file}'):
            assert 'keys_url' in cluster.gavel(f'sudo issuer set ci {options}', 125), options
        server.key_set = lambda: {**issuer.jwks(), 'padding': 'x' * 300_000}
        assert 'keys_url' in cluster.gavel(f'sudo issuer set ci --keys-url {server.url}/keys', 125)
        assert stored(cluster) == before

        issuer.write_jwks(cluster.folder / 'jwks.json')
        cluster.gavel('sudo issuer set ci --keys jwks.json')
        assert not {'keys_url', 'keys_ca'} & stored(cluster).keys()
