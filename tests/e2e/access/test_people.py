"""The groups in a JWT grant policies to a person, and anyone can list and revoke their own tokens."""
import itertools
import json
import random
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote

import pytest

from support.access import AccessCluster, Caller, next_event
from support.asking import Answer, await_that
from support.jwt import JwtIssuer
from support.run import Run

NUMBERS = itertools.count()
GRANTS = '--grant pay:groups=payments --grant search:groups=search --grant home:groups=*'


class Company:
    """An issuer of its own in the shared cluster."""

    def __init__(self, cluster: AccessCluster) -> None:
        self.cluster = cluster
        self.name = f'sso{next(NUMBERS)}'
        self.provider = JwtIssuer(cluster.folder, f'https://{self.name}.example')
        self.provider.write_jwks(cluster.folder / 'jwks.json')
        self.set(f'--issuer {self.provider.issuer} --audience gavel --keys jwks.json --name-claim email '
                 + GRANTS)

    def set(self, options: str, code: int = 0) -> str:
        return self.cluster.gavel(f'sudo issuer set {self.name} {options}', code)

    def exchange(self, email: str | None, *groups: str, **claims: object) -> Answer:
        jwt = self.provider.mint({'sub': f'id of {email}', 'email': email, 'groups': groups, **claims})
        return self.cluster.anonymous.ask('POST', 'access/sign-in', {'jwt': jwt})

    def sign_in(self, email: str, *groups: str, **claims: object) -> Caller:
        answer = self.exchange(email, *groups, **claims)
        assert answer.ok, answer
        return Caller(self.cluster.members[0], answer.json()['token'])


@pytest.fixture(scope='module')
def cluster(request: pytest.FixtureRequest) -> Iterator[AccessCluster]:
    programs = Path(request.config.option.build).resolve() / 'bin'
    with AccessCluster(Run(programs, random.Random(0), False, 0)) as started:
        started.deny_by_default()
        for policy, prefix in ('pay', 'pay/'), ('search', 'search/'), ('home', 'home/${identity}/'):
            started.allow(policy, {'config': prefix, 'allow': ['read', 'write', 'history']},
                          {'locks': prefix, 'allow': ['read', 'acquire']})
        yield started


@pytest.fixture
def company(cluster: AccessCluster) -> Company:
    return Company(cluster)


def token_ids(caller: Caller) -> set[str]:
    return {each['id'] for each in caller.call('GET', 'access/tokens')['tokens']}


def test_groups_give_policies_and_the_history_names_the_person(cluster: AccessCluster,
                                                               company: Company) -> None:
    company.provider.write_jwt(cluster.folder / 'jwt', {'email': 'Ann+x@a.example', 'groups': ['payments']})
    name = f'{company.name}:Ann+x@a.example'
    for key, code in ('pay/a', 0), (f'home/{name}/a', 0), ('search/a', 125):
        cluster.gavel(f'--jwt-file jwt put {key} 1', code)

    assert cluster.root.call('GET', 'history?key=pay/a')['changes'][0]['identity'] == name
    person = json.loads(cluster.gavel(f'sudo identity get {name}'))
    assert (person['policies'], person['subject']) == (['home', 'pay'], 'workload')
    assert name in cluster.gavel(f'sudo token ls {name}')
    cluster.gavel(f'sudo access can {name} write pay/a')
    assert 'pay:groups=payments' in cluster.gavel('sudo issuer ls')
    company.set('--token-ttl 5m')
    assert cluster.gavel('--jwt-file jwt get pay/a') == '1'


def test_a_person_takes_over_no_other_identity(cluster: AccessCluster, company: Company) -> None:
    cluster.enrol('admin', is_operator=True)
    for name in 'admin', 'socket', 'anonymous':
        status = company.sign_in(name, 'payments').call('GET', 'access')
        assert (status['identity'], status['operator']) == (f'{company.name}:{name}', False)

    ann = company.sign_in('ann', 'payments')
    session = ann.open_session()
    assert company.exchange('ann', 'payments', sub='another').status == 401
    namesake = Company(cluster).sign_in('ann', 'payments')
    assert namesake.ask('DELETE', f'sessions/{session}').status == 403
    nested = company.sign_in('ann/x', 'payments')
    assert nested.ask('PUT', f'config/home/{company.name}:ann/x/a', 1).status == 403

    name = f'{company.name}:ann'
    assert cluster.root.ask('PUT', f'access/identities/{name}', {'policies': ['admin']}).status == 409
    assert cluster.root.ask('POST', 'access/tokens', {'identity': name}).status == 409
    cluster.gavel(f'sudo identity rm {name}')
    successor = company.sign_in('ann', 'payments', sub='another')
    assert ann.ask('GET', 'access').status == 401
    assert successor.call('GET', 'sessions')['sessions'] == []


def test_any_name_gives_an_identity_of_its_own(cluster: AccessCluster, company: Company) -> None:
    values = ['auth0|5f7c', 'zoë@a.example', 'zoé@a.example', 'a "b"\\', 200 * 'x' + 'a', 200 * 'x' + 'b']
    names = {company.exchange(value, 'payments').json()['identity'] for value in values}
    assert len(names) == len(values)
    for name in names:
        assert cluster.root.call('GET', f'access/identities/{quote(name)}')['issuer'] == company.name

    listed, cursor = set(), ''
    while cursor is not None:
        page = cluster.root.call('GET', f'access/identities?limit=3{cursor}')
        listed |= {each['name'] for each in page['identities']}
        cursor = f'&cursor={page["next_cursor"]}' if 'next_cursor' in page else None
    assert names <= listed


def test_a_jwt_needs_a_grant_a_subject_and_a_verified_name(company: Company) -> None:
    for answer in (company.exchange('ann'), company.exchange(None, 'payments'),
                   company.exchange('ann', 'payments', sub=None),
                   company.exchange('ann', 'payments', email_verified=False)):
        assert (answer.status, answer.json()['code']) == (401, 'invalid-jwt')
    assert company.exchange('ann', 'payments', email_verified=True).ok


def test_a_newer_jwt_takes_a_group_from_the_older_tokens(company: Company) -> None:
    old = company.sign_in('ann', 'payments', 'search', iat=1000)
    company.sign_in('ann', 'search', iat=2000)

    assert [old.ask('PUT', f'config/{team}/a', 1).ok for team in ('pay', 'search')] == [False, True]
    assert company.exchange('ann', 'payments', 'search', iat=1000).status == 401


def test_a_jwt_without_any_grant_ends_the_access_of_its_subject(company: Company) -> None:
    ann, bob = (company.sign_in(name, 'payments', iat=1000) for name in ('ann', 'bob'))
    forged = JwtIssuer(company.cluster.folder, company.provider.issuer).mint({'sub': 'id of ann'})
    assert company.cluster.anonymous.ask('POST', 'access/sign-in', {'jwt': forged}).status == 401
    for claims in {'iat': 500}, {'iat': 2000, 'aud': 'other'}, {'iat': 2000, 'exp': 3000}:
        assert company.exchange('ann', **claims).status == 401
    assert ann.ask('PUT', 'config/pay/a', 1).ok

    assert company.exchange('ann', iat=2000).status == 401

    assert [each.ask('GET', 'config/pay/a').status for each in (ann, bob)] == [401, 200]
    assert company.exchange('ann', 'payments', iat=1000).status == 401
    assert company.sign_in('ann', 'payments', iat=3000).ask('GET', 'config/pay/a').ok


def test_a_removed_grant_ends_what_needed_it(cluster: AccessCluster, company: Company) -> None:
    ann, bob = company.sign_in('ann', 'payments', 'search'), company.sign_in('bob', 'payments')
    lost, kept = ann.open_session(), ann.open_session()
    ann.call('PUT', f'config/pay/alive?session={lost}', 1)
    ann.call('PUT', f'config/search/alive?session={kept}', 1)
    stream = bob.at(cluster.members[1]).watch('prefix=pay/none/')
    assert 'policy-in-use' in json.dumps(cluster.root.ask('DELETE', 'access/policies/pay').json())

    company.set('--grant search:groups=search')

    assert [each['id'] for each in ann.call('GET', 'sessions')['sessions']] == [kept]
    assert ann.ask('GET', 'config/pay/a').status == 403
    assert bob.ask('GET', 'access').status == 401
    assert 'access' in [event['event'] for event in iter(lambda: next_event(stream), None)]

    cluster.gavel(f'sudo issuer rm {company.name}')
    assert ann.ask('GET', 'access').status == 401
    assert cluster.root.ask('GET', 'config/search/alive').status == 404
    assert f'{company.name}:' not in cluster.gavel('sudo identity ls')


def test_a_policy_limits_each_person_and_its_changes_apply_at_once(cluster: AccessCluster,
                                                                   company: Company) -> None:
    cluster.gavel('sudo policy set few --locks few/=acquire --limit sessions=1')
    company.set('--grant few:groups=few')
    ann, bob = company.sign_in('ann', 'few'), company.sign_in('bob', 'few')
    session = ann.open_session()
    bob.open_session()
    assert ann.ask('POST', 'sessions', {'ttl': '1m'}).json()['limit'] == 'identity_sessions'

    cluster.gavel('sudo policy set few --locks few/=read')
    assert cluster.root.ask('GET', f'sessions/{session}').status == 404


def test_mistaken_grants_are_refused(cluster: AccessCluster, company: Company) -> None:
    before = cluster.root.call('GET', f'access/issuers/{company.name}')
    for options in ('--grant nothing:groups=a', '--grant pay:groups=a|b', '--no-grants',
                    '--name-claim ${email}', '--issuer https://token.actions.githubusercontent.com'):
        company.set(options, 125)
    for options in '--grant pay', '--grant ${groups}:groups=*':
        company.set(options, 2)
    assert cluster.root.call('GET', f'access/issuers/{company.name}') == before


def test_anyone_lists_and_revokes_only_their_own_tokens(cluster: AccessCluster, company: Company) -> None:
    app = cluster.enrol('app')
    spare = cluster.token_for('app')
    company.set('--rule app:sub=job-*')
    job, other_job = (company.sign_in('', sub=subject) for subject in ('job-1', 'job-2'))
    laptop, phone = (company.sign_in('ann', 'payments') for _ in range(2))

    assert token_ids(app) == {each.token_id for each in (app, spare, job, other_job)}
    assert token_ids(job) == {job.token_id}
    assert token_ids(laptop) == {laptop.token_id, phone.token_id}
    assert laptop.ask('GET', 'access/tokens?identity=app').status == 403
    assert cluster.anonymous.ask('GET', 'access/tokens').status == 403
    for caller, victim in (laptop, app), (job, app), (job, other_job), (app, laptop):
        assert caller.ask('DELETE', f'access/tokens/{victim.token_id}').status == 404
        assert victim.ask('GET', 'access').ok

    (cluster.folder / 'token').write_text(laptop.token)
    assert set(cluster.gavel('--token-file token token ls -o value').split()) == token_ids(laptop)
    session = phone.open_session()
    cluster.gavel(f'--token-file token token rm {phone.token_id} --now')
    assert cluster.root.ask('GET', f'sessions/{session}').status == 404
    cluster.gavel(f'--token-file token token rm {laptop.token_id}')
    app.call('DELETE', f'access/tokens/{spare.token_id}')
    assert [each.ask('GET', 'config/pay/a').status for each in (phone, laptop, spare)] == 3 * [401]


def test_a_workload_cannot_end_the_sessions_of_a_shared_identity(cluster: AccessCluster,
                                                                 company: Company) -> None:
    cluster.gavel('sudo identity set jobs --policy pay')
    company.set('--rule jobs:sub=job-*')
    job, other_job = (company.sign_in('', sub=subject) for subject in ('job-1', 'job-2'))
    session = other_job.open_session()

    for option in 'now=true', 'ask_first=false':
        assert job.ask('DELETE', f'access/tokens/{job.token_id}?{option}').status == 403
    job.call('DELETE', f'access/tokens/{job.token_id}')
    other_job.call('POST', f'sessions/{session}/keepalive')


def test_the_recovery_report_names_the_granted_policies(cluster: AccessCluster, company: Company,
                                                        request: pytest.FixtureRequest) -> None:
    cluster.gavel('sudo backup backup')
    gaveld = Path(request.config.option.build).resolve() / 'bin' / 'gaveld'
    report = subprocess.check_output([gaveld, 'recover', f'--backup={cluster.folder}/backup'], text=True)
    assert f'issuer {company.name}: {company.provider.issuer}, grants policies home,pay,search' in report


def test_a_person_keeps_a_session_across_expired_tokens_and_a_restart(cluster: AccessCluster,
                                                                      company: Company) -> None:
    first = company.sign_in('ann', 'payments')
    session = first.open_session()
    cluster.revoke(first)
    company.set('--token-ttl 1s')
    second = company.sign_in('ann', 'payments')
    await_that('the token expires', lambda: second.ask('GET', 'access').status == 401)
    company.set('--token-ttl 15m')

    for member in cluster.members:
        member.stop(signal.SIGKILL)
    cluster.start()

    company.sign_in('ann', 'payments').call('POST', f'sessions/{session}/keepalive')
