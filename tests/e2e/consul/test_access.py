"""Access control also applies to Consul's API."""
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from e2e.consul.agents import ConsulCluster, index_of
from support.asking import await_that
from support.checkout import ROOT
from support.run import Run

APP = {'config': 'app/', 'allow': ['read', 'write']}
# These routes reveal nothing about the cluster.
OPEN = {'/', '/v1/acl/', '/v1/snapshot', '/v1/catalog/datacenters'}


def test_no_route_reveals_or_changes_anything_without_a_permission(run: Run) -> None:
    table = (ROOT / 'api/consul/routes.cc').read_text()
    routes = re.findall(r'Route\((?:Method::)?(\w+), "([^"{]+)', table)
    assert len(routes) > 30
    with ConsulCluster(run) as cluster:
        cluster.deny_by_default()
        admin = cluster.agent(token=cluster.enrol('admin', is_operator=True).token)
        session = admin.open_session()
        assert admin.call('PUT', f'kv/secret?acquire={session}', b'secret')
        admin.call('PUT', 'agent/service/register', {'Name': 'secret', 'Check': {'TTL': '1m'}})
        before = [admin.call('GET', what) for what in ('kv/?recurse', 'session/list', 'agent/checks')]
        for method, path in routes:
            rest = session if re.search('renew|destroy|info', path) else 'n1' if 'node/' in path else 'secret'
            target = path[4:] + (rest if path.endswith('/') else '')
            body = [{'KV': {'Verb': 'get', 'Key': 'secret'}}] if 'txn' in path else {'Name': 'other'}
            method = 'DELETE' if method == 'remove' else method.upper()
            if path in OPEN:
                continue
            assert cluster.agent(token='wrong').ask(method, target, body).body == b'ACL not found', target
            answer = cluster.agent().ask(method, target, body)
            is_refused = answer.status in (403, 409) and b'Permission denied' in answer.body
            assert is_refused or (method == 'GET' and answer.body in (b'[]', b'{}')), (method, target, answer)
        assert [admin.call('GET', what) for what in ('kv/?recurse', 'session/list', 'agent/checks')] == before


@pytest.mark.smoke
def test_a_token_reaches_what_its_policy_covers(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        cluster.deny_by_default()
        cluster.root.call('PUT', 'config/secret', 1)
        ann, bob = (cluster.agent(1, cluster.enrol(name, APP).token) for name in ('ann', 'bob'))
        assert ann.call('PUT', 'kv/app/a') and cluster.agent().call('GET', f'kv/app/a?token={ann.token}')
        assert cluster.root.call('GET', 'config/app/a?meta=true')['identity'] == 'ann'
        for method, target in ('GET', 'secret'), ('GET', 'absent'), ('PUT', 'b'), ('DELETE', 'app?recurse'):
            assert ann.ask(method, f'kv/{target}').status == 403
        listed = ann.ask('GET', 'kv/?keys')
        assert listed.json() == ['app/a'] and listed.headers['X-Consul-Results-Filtered-By-ACLs'] == 'true'
        assert ann.ask('GET', 'kv/s?recurse').status == 404
        refused = ann.ask('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': key}} for key in ('app/b', 'b')])
        assert refused.status == 409
        assert refused.json()['Errors'] == [{'OpIndex': 1, 'What': 'Permission denied'}]

        session = ann.open_session()
        assert ann.call('PUT', f'kv/app/a?acquire={session}') and bob.call('GET', 'session/list') == []
        for target in 'kv/app/a?release=', 'kv/app/b?acquire=', 'session/renew/', 'session/destroy/':
            assert bob.ask('PUT', target + session).status == 403
        assert all(ann.token not in member.log() for member in cluster.members)


def test_a_blocking_query_ends_when_its_token_is_revoked(run: Run) -> None:
    with ConsulCluster(run) as cluster, ThreadPoolExecutor() as pool:
        cluster.enable_access()
        cluster.restrict_anonymous()
        caller = cluster.enrol('ann', APP)
        ann = cluster.agent(token=caller.token)
        waits = [pool.submit(ann.ask, 'GET', f'{target}&index={index_of(ann.ask("GET", target))}')
                 for target in ('kv/app/a?raw', 'kv/?recurse')]
        await_that('both wait', lambda: b'\ngavel_http_waiting 2' in cluster.root.ask('GET', '/metrics').body)
        cluster.revoke(caller)
        assert [wait.result(30).status for wait in waits] == [403, 403]


def test_callers_without_a_permission_take_no_waiting_slot(run: Run) -> None:
    with ConsulCluster(run, options=['--max-waits=1']) as cluster:
        cluster.deny_by_default()
        ann = cluster.agent(token=cluster.enrol('ann', APP).token)
        for caller in cluster.agent(), ann:
            for target in 'kv/b/?recurse&', 'catalog/nodes?':
                assert caller.ask('GET', f'{target}index=999999999999999&wait=10m').status == 403
        assert ann.ask('GET', 'kv/app/?recurse&index=999999999999999&wait=10ms').status == 404


def test_a_change_of_permissions_raises_the_index_of_a_tree(run: Run) -> None:
    with ConsulCluster(run) as cluster, ThreadPoolExecutor() as pool:
        cluster.deny_by_default()
        ann = cluster.agent(token=cluster.enrol('ann', APP).token)
        for key in 'other/a', 'app/a':
            cluster.root.call('PUT', f'config/{key}', 1)
        index = index_of(ann.ask('GET', 'kv/?keys'))
        wait = pool.submit(ann.ask, 'GET', f'kv/?keys&index={index}')
        await_that('it waits', lambda: b'\ngavel_http_waiting 1' in cluster.root.ask('GET', '/metrics').body)
        nodes = index_of(ann.ask('GET', 'catalog/nodes'))
        cluster.allow('ann', {'config': 'other/', 'allow': ['read']}, {'members': 'read'})
        assert index_of(ann.ask('GET', 'catalog/nodes')) > nodes
        assert wait.result(30).json() == ['other/a'] and index_of(wait.result()) > index
        assert ann.ask('PUT', 'txn', [{'KV': {'Verb': 'get-tree', 'Key': 'other'}}]).status == 409
