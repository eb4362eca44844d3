"""Service account tokens from a real kube-apiserver sign in, as docs/sign-in.md describes."""
import contextlib
import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from e2e.consul.agents import output_of
from long.programs.kubernetes import ApiServer
from support.access import AccessCluster, socket_of
from support.checkout import ROOT
from support.namespaces import LOOPBACK
from support.run import Run

pytestmark = pytest.mark.namespace(LOOPBACK)

DENIED = 117  # This is an exit code of gavel.


def follow_manual(cluster: AccessCluster, server: ApiServer, heading: str) -> None:
    """Types the administrator's commands from the first example of this section."""
    section = (ROOT / 'docs/sign-in.md').read_text().split(f'\n## {heading}\n')[1]
    example = section.split('```')[1].replace('\\\n', '')
    example = re.sub(r'--keys-url https://[^/]+', f'--keys-url https://127.0.0.1:{server.port}', example)
    environment = {**cluster.environment(), 'GAVEL_ENDPOINTS': f'unix:{socket_of(cluster.members[0])}'}
    for command in re.findall(r'^\$ (gavel (?!--jwt-file).*)', example, re.M):
        output_of(['sh', '-c', command], cwd=cluster.folder, env=environment)


@contextlib.contextmanager
def trusting_kubernetes(run: Run) -> Iterator[tuple[AccessCluster, ApiServer]]:
    with AccessCluster(run) as cluster, (server := ApiServer(cluster.folder)).running():
        cluster.deny_by_default()
        (cluster.folder / 'ca.crt').write_bytes(server.authority.file.read_bytes())
        server.call('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
            'metadata': {'name': 'gavel-keys'},
            'roleRef': {'kind': 'ClusterRole', 'name': 'system:service-account-issuer-discovery'},
            'subjects': [{'kind': 'Group', 'name': 'system:unauthenticated'}]})
        follow_manual(cluster, server, 'Kubernetes service accounts')
        yield cluster, server


def run_as(cluster: AccessCluster, jwt_file: Path, line: str, code: int = 0) -> str:
    return cluster.gavel(line, code, GAVEL_JWT_FILE=str(jwt_file), GAVEL_EXIT_CODES='distinct')


def expect_refused(cluster: AccessCluster, jwt_file: Path, reason: str) -> None:
    answer = cluster.anonymous.ask('POST', 'access/sign-in', {'jwt': jwt_file.read_text()})
    assert (answer.status, answer.json()['code']) == (401, 'invalid-jwt')
    assert reason in run_as(cluster, jwt_file, 'get apps/payments/motd', DENIED)


def test_a_service_account_signs_in_only_from_its_namespace_and_for_this_audience(run: Run) -> None:
    with trusting_kubernetes(run) as (cluster, server):
        for namespace in 'payments', 'payments-test':
            server.create_namespace(namespace, 'app')
        jwt_file = server.token_file('payments', 'app')
        run_as(cluster, jwt_file, 'put apps/payments/motd hello')
        assert run_as(cluster, jwt_file, 'get apps/payments/motd').strip() == 'hello'
        run_as(cluster, jwt_file, 'put apps/team-search/motd hello', DENIED)

        expect_refused(cluster, server.token_file('payments', 'app', 'vault'), 'audience')
        expect_refused(cluster, server.token_file('payments', 'app', None), 'audience')
        expect_refused(cluster, server.token_file('payments-test', 'app'), 'rule')

        token, = json.loads(cluster.gavel('sudo token ls -o json'))
        assert (token['identity'], token['issuer'], token['subject']) == (
            'payments', 'kubernetes', 'system:serviceaccount:payments:app')


def test_one_rule_maps_each_namespace_to_its_own_identity(run: Run) -> None:
    with trusting_kubernetes(run) as (cluster, server):
        follow_manual(cluster, server, 'Map claims to identities')
        server.create_namespace('search', 'app', 'debugger')
        server.create_namespace('unknown', 'app')
        jwt_file = server.token_file('search', 'app')
        assert run_as(cluster, jwt_file, 'access status -o value').strip() == 'team-search'
        run_as(cluster, jwt_file, 'put apps/team-search/motd hello')
        run_as(cluster, jwt_file, 'put apps/payments/motd hello', DENIED)
        expect_refused(cluster, server.token_file('search', 'debugger'), 'rule')
        expect_refused(cluster, server.token_file('unknown', 'app'), 'identity')
