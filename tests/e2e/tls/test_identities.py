"""A certificate authenticates the identity that lists it, and no other."""
import signal
from pathlib import Path

import pytest

from e2e.tls.helpers import add_socket, via_socket
from support.asking import ask, await_that
from support.run import Run
from support.tls import TlsCluster


@pytest.mark.smoke
def test_a_certificate_authenticates_its_identity_until_it_is_unlisted(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        member = cluster.members[0]
        add_socket(member)
        cluster.start()
        await_that('it is on', lambda: via_socket(cluster, 'access enable').returncode == 0)
        for line in ('identity set by-name --policy everything --certificate cn:tester',
                     'identity set by-uri --certificate uri:spiffe://example/app',
                     'identity set anonymous --no-policies'):
            assert via_socket(cluster, line).returncode == 0, line

        def who(certificate: Path, fields: dict[str, str]) -> object:
            member.context = cluster.context(certificate)
            answer = member.ask('GET', '/v1/access', headers=fields)
            return answer.json()['identity'] if answer.ok else answer.status

        assert who(cluster.client_ca.sign('tester', 'URI:spiffe://example/app'), {}) == 'by-uri'
        assert who(cluster.client_ca.sign('by-name'), {}) == 'anonymous'
        assert who(cluster.client_ca.sign('other', 'DNS:tester'), {}) == 'anonymous'
        tester = cluster.client_ca.sign('tester')
        assert who(tester, {}) == 'by-name'
        assert who(tester, {'Sec-Fetch-Site': 'cross-site'}) == 'anonymous'
        kept, host = member.connect(), f'127.0.0.1:{member.port}'
        turns: list[tuple[dict[str, str], str]] = [
            ({}, 'by-name'), ({'Sec-Fetch-Site': 'cross-site'}, 'anonymous'),
            ({'Origin': f'https://{host}'}, 'by-name'), ({'Origin': f'http://{host}'}, 'anonymous'),
            ({}, 'by-name')]
        for fields, identity in turns:
            assert ask(kept, 'GET', '/v1/access', headers=fields).json()['identity'] == identity, fields
        assert who(tester, {'Authorization': 'Bearer wrong'}) == 401
        token = via_socket(cluster, 'token create by-uri -o value').stdout.strip()
        assert who(tester, {'Authorization': f'Bearer {token}'}) == 'by-uri'
        connection = member.connect()
        connection.request('GET', '/v1/watch?prefix=')
        stream = connection.getresponse()
        assert stream.status == 200 and 'no-store' in stream.headers['Cache-Control']
        assert via_socket(cluster, 'identity set by-name --no-certificates').returncode == 0
        assert b'event: access' in stream.read()


def test_a_lagging_member_authorises_and_audits_a_write_under_the_current_identity(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        add_socket(cluster.members[0])
        cluster.start()
        await_that('it is on', lambda: via_socket(cluster, 'access enable').returncode == 0)
        laggard = next(each for each in cluster.members[1:] if each is not cluster.leader())
        laggard.context = cluster.context(cluster.client_ca.sign('app', 'DNS:app.example'))
        assert via_socket(cluster,
                          'identity set ad --policy operators --certificate cn:admin').returncode == 0
        for _ in range(10):
            connection = laggard.connect()
            assert ask(connection, 'GET', '/v1/access').json()['identity'] == 'anonymous'
            laggard.send(signal.SIGSTOP)
            assert via_socket(cluster, 'identity set none --certificate dns:app.example').returncode == 0
            connection.request('PUT', '/v1/config/a')
            laggard.send(signal.SIGCONT)
            assert (refused := connection.getresponse()).status == 403 and b'none lacks' in refused.read()
            assert via_socket(cluster, 'identity set none --no-certificates').returncode == 0
            assert ask(connection, 'GET', '/v1/access').json()['identity'] == 'anonymous'
            laggard.send(signal.SIGSTOP)
            listed = via_socket(cluster, 'identity set boss --policy operators --certificate cn:app')
            connection.request('PUT', '/v1/config/by-boss')
            laggard.send(signal.SIGCONT)
            assert listed.returncode == 0 and connection.getresponse().status < 300
            assert via_socket(cluster, 'identity set boss --no-certificates').returncode == 0
        await_that('the audit has all', lambda: 10 == sum(
            'identity=boss' in line and 'by-boss' in line for line in laggard.log().splitlines()))


def test_a_wait_ends_with_401_when_its_certificate_moves_to_another_identity(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member = cluster.members[0]
        add_socket(member)
        cluster.start()
        await_that('it is on', lambda: via_socket(cluster, 'access enable').returncode == 0)
        assert via_socket(cluster, 'identity set a --policy everything --certificate cn:app').returncode == 0
        member.context = cluster.context(cluster.client_ca.sign('app', 'DNS:app.example'))
        assert member.ask('PUT', '/v1/locks/l?ttl=1m').ok
        waits = member.connect()
        waits.request('PUT', '/v1/locks/l?ttl=1m&wait=20s')
        await_that('it waits', lambda: member.ask('GET', '/v1/locks/l').json()['queue'])
        moved = via_socket(cluster, 'identity set b --policy everything --certificate dns:app.example')
        assert moved.returncode == 0 and waits.getresponse().status == 401
