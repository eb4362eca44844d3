"""A change of an identity or a policy changes what it names, and fails if that is nothing."""
import json
from collections.abc import Iterator

import pytest

from support.access import AccessCluster
from support.run import Run

POLICY = {'operator': False, 'limits': {'rate': 90},
          'rules': [{'config': 'a/', 'allow': ['read']}, {'locks': '*', 'allow': ['read']}]}
IDENTITY = {'policies': ['app'], 'certificates': ['cn:app'], 'limits': {'rate': 90}}


@pytest.fixture
def cluster(run: Run) -> Iterator[AccessCluster]:
    with AccessCluster(run, 1) as started:
        started.enable_access()
        started.root.call('PUT', 'access/policies/app', POLICY)
        started.root.call('PUT', 'access/identities/app', IDENTITY)
        yield started


def test_a_mistyped_revocation_fails_and_creates_nothing(cluster):
    before = cluster.gavel('sudo identity ls'), cluster.gavel('sudo policy ls')
    for line in ('identity set anonymus --no-policies', 'identity set alcie --no-certificates --now',
                 'identity set ap --policy app --immediately', 'identity set ap --limit rate=1',
                 'policy set deploers --config app/=read --now', 'policy set ap --no-locks',
                 'policy set ap --no-operator --config a=read', 'token ls alise'):
        assert '-not-found' in cluster.gavel(f'sudo {line}', 125), line
    for target, body in (('identities/anonymus', {'policies': []}), ('policies/ap', {'rules': []}),
                         ('policies/ap?now=true', POLICY), ('identities/ap?ask_first=false', IDENTITY)):
        assert cluster.root.ask('PUT', f'access/{target}', body).status == 404, target
    assert (cluster.gavel('sudo identity ls'), cluster.gavel('sudo policy ls')) == before

    for kind in 'identity', 'policy':
        for outcome in 'created', 'updated':
            assert cluster.gavel(f'sudo {kind} set new --create').startswith(f'{outcome} {kind} new')


def test_an_omitted_field_keeps_its_value(cluster):
    for target, document in ('access/policies/app', POLICY), ('access/identities/app', IDENTITY):
        for omitted in document:
            cluster.root.call('PUT', target, {name: document[name] for name in document.keys() - {omitted}})
            assert cluster.root.call('GET', target).items() >= document.items(), omitted
        assert cluster.root.ask('PUT', target, {}).status == 400


def test_a_document_with_its_revision_is_complete(cluster):
    document = cluster.root.call('GET', 'access/identities/app')
    del document['limits']
    cluster.root.call('PUT', 'access/identities/app', document)
    assert cluster.root.call('GET', 'access/identities/app')['limits'] == {}


def test_a_saved_policy_replaces_the_whole_policy(cluster):
    saved = json.loads(cluster.gavel('sudo policy get app'))
    del saved['rules'], saved['limits']
    cluster.gavel('sudo policy set app --file -', typed=json.dumps(saved))
    policy = cluster.root.call('GET', 'access/policies/app')
    assert not policy.get('rules') and not policy.get('limits')


def test_an_omitted_option_keeps_its_value(cluster):
    def after(options, typed=''):
        cluster.gavel(f'sudo policy set app {options}', typed=typed)
        policy = cluster.root.call('GET', 'access/policies/app')
        return policy['rules'], policy.get('limits')

    keys, locks = {'config': 'b/', 'allow': ['read']}, POLICY['rules'][1]
    assert after('--config b/=read') == ([keys, locks], {'rate': 90})
    assert after('--no-config') == ([locks], {'rate': 90})
    assert after('--file -', json.dumps({'rules': [keys]})) == ([keys], {'rate': 90})
    assert after('--limit rate=none') == ([keys], None)


def test_rules_alone_neither_demote_an_administrator_nor_pretend_to(cluster):
    cluster.gavel('sudo policy set operators --config a=read', 125)
    assert cluster.root.ask('PUT', 'access/policies/operators', {'rules': []}).status == 400
    cluster.gavel('sudo policy set operators --config a=read --no-operator')
    assert not cluster.root.call('GET', 'access/policies/operators')['operator']


def test_an_empty_name_does_not_grant_everything(cluster):
    cluster.gavel('sudo policy set app --config =read', 2)
    empty = {'rules': [{'config': '', 'allow': ['read']}]}
    assert cluster.root.ask('PUT', 'access/policies/app', empty).status == 400
    cluster.gavel('sudo policy set app --config *=read')
    assert 'config *=read' in cluster.gavel('sudo access can app read anything')
