"""Workloads exchange a JWT for an access token on any member, as docs/sign-in.md describes."""
import contextlib
import json
import shutil
import signal
import time

import pytest

from e2e.docs.terminal import Terminal, examples
from support.access import AccessCluster, Caller, next_event, socket_of
from support.asking import Answer, await_that
from support.jwt import JwtIssuer
from support.key_server import KeyServer
from support.member import Member
from support.run import Run

OWN_KEYS = {'config': 'apps/${identity}/', 'allow': ['read', 'write']}
OWN_LOCKS = {'locks': 'apps/${identity}/', 'allow': ['read', 'acquire']}


def register(cluster: AccessCluster, algorithm: str = 'ES256', **fields: str) -> JwtIssuer:
    """Starts the cluster with an issuer whose claim `team` names the identity `ci-pay` or `ci-search`."""
    cluster.deny_by_default()
    cluster.allow('apps', OWN_KEYS, OWN_LOCKS)
    for name in 'ci-pay', 'ci-search':
        cluster.root.call('PUT', f'access/identities/{name}', {'policies': ['apps']})
    issuer = JwtIssuer(cluster.folder, algorithm=algorithm)
    cluster.root.call('PUT', 'access/issuers/ci', issuer.document('ci-${team}', **fields))
    return issuer


def exchange(member: Member, jwt: str) -> Answer:
    return Caller(member).ask('POST', 'access/sign-in', {'jwt': jwt})


def sign_in(member: Member, jwt: str) -> Caller:
    return Caller(member, Caller(member).call('POST', 'access/sign-in', {'jwt': jwt})['token'])


@pytest.mark.smoke
def test_a_jwt_gets_one_token_on_all_members_that_is_audited_and_never_stored(run: Run) -> None:
    with AccessCluster(run, options=['--log-level=debug']) as cluster:
        audit = cluster.folder / 'audit'
        cluster.members[0].options.append(f'--audit-file={audit}')
        issuer = register(cluster, 'RS256')
        jwt, expired = issuer.mint({'team': 'pay', 'sub': 'job-7'}), issuer.mint(lifetime=-90)

        callers = [sign_in(each, jwt) for each in cluster.members]
        assert len({each.token for each in callers}) == 1
        for caller in callers:
            assert caller.ask('PUT', 'config/apps/ci-pay/a', 1).ok
            assert caller.ask('GET', 'config/apps/ci-search/a').status == 403
        refused = exchange(cluster.members[0], expired)
        assert (refused.status, refused.json()['code']) == (401, 'invalid-jwt')
        assert cluster.root.ask('PUT', f'config/a?jwt={jwt}', 1).status == 400
        listed, = cluster.root.call('GET', 'access/tokens')['tokens']
        assert (listed['id'], listed['issuer'], listed['subject']) == (callers[0].token_id, 'ci', 'job-7')

        cluster.stop()
        records = [json.loads(line) for line in audit.read_text().splitlines()]
        event, = (each for each in records if each['event'] == 'sign-in')
        assert (event['identity'], event['issuer'], event['subject']) == ('ci-pay', 'ci', 'job-7')
        assert 'job-7' in next(each['proof'] for each in records if each['status'] == 403)
        stored = b''.join(each.read_bytes() for each in cluster.folder.rglob('*') if each.is_file())
        stored += ''.join(each.log() for each in cluster.members).encode()
        for secret in callers[0].token.split('_')[2], jwt.split('.')[2], expired.split('.')[2]:
            assert secret.encode() not in stored


def test_keys_rotate_without_an_outage_and_removing_the_issuer_revokes_its_tokens(run: Run) -> None:
    with AccessCluster(run) as cluster:
        issuer = register(cluster, 'EdDSA')
        old = issuer.mint({'team': 'pay'})
        early = sign_in(cluster.members[1], old)
        stream = early.watch('prefix=apps/ci-pay/')
        issuer.add_key('ES512')
        new = issuer.mint({'team': 'search'})
        assert exchange(cluster.members[2], new).status == 401

        cluster.root.call('PUT', 'access/issuers/ci', issuer.document('ci-${team}'))
        assert all(exchange(each, jwt).ok for each in cluster.members for jwt in (old, new))
        del issuer.keys[0]
        cluster.root.call('PUT', 'access/issuers/ci', issuer.document('ci-${team}'))
        assert [exchange(each, old).status for each in cluster.members] == 3 * [401]
        early.call('PUT', 'config/apps/ci-pay/a', 1)
        assert next_event(stream)['key'] == 'apps/ci-pay/a'

        cluster.root.call('DELETE', 'access/issuers/ci')
        assert next_event(stream)['reason'] == 'unauthenticated'
        assert [early.at(each).ask('GET', 'config').status for each in cluster.members] == 3 * [401]
        assert [exchange(each, new).status for each in cluster.members] == 3 * [401]


def test_a_token_expires_after_the_issuers_ttl_and_its_successor_keeps_the_session(run: Run) -> None:
    with AccessCluster(run) as cluster:
        jwt = register(cluster, token_ttl='3s').mint({'team': 'pay'})
        began = time.monotonic()
        first = sign_in(cluster.members[1], jwt)
        session = first.open_session()
        first.call('PUT', 'locks/apps/ci-pay/l', {'session': session})
        streams = [first.at(each).watch('prefix=apps/ci-pay/') for each in cluster.members]

        await_that('the JWT gets a new token', lambda: sign_in(cluster.members[2], jwt).token != first.token)
        assert time.monotonic() - began > 1.4
        assert [next_event(each)['reason'] for each in streams] == 3 * ['unauthenticated']
        assert time.monotonic() - began > 2.9
        assert first.ask('GET', 'config').status == 401
        sign_in(cluster.members[0], jwt).call('DELETE', f'locks/apps/ci-pay/l?session={session}')


def test_issuers_and_tokens_survive_a_leader_crash_and_a_restart(run: Run) -> None:
    with AccessCluster(run) as cluster:
        issuer = register(cluster)
        jwt = issuer.mint({'team': 'pay'})
        token = sign_in(cluster.members[0], jwt).token
        document = cluster.root.call('GET', 'access/issuers/ci')
        leader = next(each for each in cluster.members if cluster.status(each)['role'] == 'leader')
        survivor = next(each for each in cluster.members if each is not leader)

        leader.stop(signal.SIGKILL)
        other = issuer.mint({'team': 'search'})
        await_that('a sign-in succeeds', lambda: exchange(survivor, other).ok)
        assert sign_in(survivor, jwt).token == token

        cluster.stop()
        cluster.start()
        assert cluster.root.call('GET', 'access/issuers')['issuers'] == [document]
        assert [sign_in(each, jwt).token for each in cluster.members] == 3 * [token]


def test_the_manual_prints_what_it_shows(run: Run) -> None:
    with AccessCluster(run) as cluster, contextlib.closing(Terminal(run.programs, cluster.folder)) as shell:
        cluster.deny_by_default()
        kubernetes = JwtIssuer(cluster.folder, 'https://kubernetes.default.svc.cluster.local')
        kubernetes.write_jwks(shell.work / 'jwks.json')
        for file, namespace, account in ('pod.jwt', 'payments', 'default'), ('search.jwt', 'search', 'app'):
            kubernetes.write_jwt(shell.work / file, {
                'sub': f'system:serviceaccount:{namespace}:{account}',
                'kubernetes.io': {'namespace': namespace, 'serviceaccount': {'name': account}}})
        sso = JwtIssuer(cluster.folder, 'https://sso.example.com')
        sso.write_jwks(shell.work / 'sso-jwks.json')
        sso.write_jwt(shell.work / 'alice.jwt', {'email': 'alice@example.com', 'groups': ['payments']})
        shell.run(f'export GAVEL_ENDPOINTS=unix:{socket_of(cluster.members[0])}')
        steps = examples('docs/sign-in.md')
        with KeyServer(kubernetes) as server:
            shutil.copy(server.authority.file, shell.work / 'ca.crt')
            for step in steps:
                step.command = step.command.replace('127.0.0.1:7400', f'127.0.0.1:{cluster.members[0].port}')
                step.command = step.command.replace('https://k8s.example:6443', server.url)
                # No member may contact a real issuer.
                if '--issuer' in step.command or '--keys-url' in step.command:
                    assert f'--keys-url {server.url}/' in step.command or '--keys ' in step.command
            shell.follow(steps)
