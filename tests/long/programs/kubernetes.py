"""Runs kube-apiserver with etcd. It has no nodes, but issues service account tokens."""
import contextlib
import http.client
import json
import os
import ssl
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from long.programs.installed import installed, isolated_environment
from support.asking import Answer, ask
from support.authority import Authority
from support.jwt import SigningKey
from support.ports import free_ports
from support.tls import LOOPBACK
from system.consul.servers import etcd, serving

ISSUER = 'https://kubernetes.default.svc.cluster.local'


class ApiServer:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.port, = free_ports(1)
        self.authority = Authority(folder / 'kubernetes-ca')
        self.admin_token = os.urandom(16).hex()

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        certificate = self.authority.sign('apiserver', LOOPBACK)
        key = SigningKey(self.folder, 'service-accounts', 'RS256').path
        users = self.folder / 'users.csv'
        users.write_text(f'{self.admin_token},admin,1,system:masters\n')
        with etcd(self.folder, installed('bin/etcd')) as etcd_port, serving([
                installed('bin/kube-apiserver'), f'--etcd-servers=http://127.0.0.1:{etcd_port}',
                '--bind-address=127.0.0.1', f'--secure-port={self.port}',
                '--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none',
                f'--tls-cert-file={certificate}', f'--tls-private-key-file={certificate}',
                f'--token-auth-file={users}', '--authorization-mode=RBAC',
                '--service-cluster-ip-range=10.96.0.0/24', f'--service-account-issuer={ISSUER}',
                f'--service-account-key-file={key}', f'--service-account-signing-key-file={key}',
        ], self.folder / 'kube-apiserver.log', lambda: self.ask('GET', '/readyz').ok,
                env=isolated_environment(self.folder)):
            yield

    def ask(self, method: str, target: str, body: object = None) -> Answer:
        context = ssl.create_default_context(cafile=self.authority.file)
        fields = {'Authorization': f'Bearer {self.admin_token}', 'Content-Type': 'application/json'}
        with contextlib.closing(http.client.HTTPSConnection('127.0.0.1', self.port, timeout=60,
                                                            context=context)) as connection:
            return ask(connection, method, target, json.dumps(body).encode() if body else b'', fields)

    def call(self, method: str, target: str, body: object = None) -> Any:
        answer = self.ask(method, target, body)
        assert answer.ok, f'{method} {target}: {answer}'
        return answer.json()

    def create_namespace(self, namespace: str, *accounts: str) -> None:
        self.call('POST', '/api/v1/namespaces', {'metadata': {'name': namespace}})
        for account in accounts:
            self.call('POST', f'/api/v1/namespaces/{namespace}/serviceaccounts',
                      {'metadata': {'name': account}})

    def token_file(self, namespace: str, account: str, audience: str | None = 'gavel') -> Path:
        """Requests a token as the kubelet does for a projected volume. None is the default audience."""
        spec = {'audiences': [audience] if audience else [], 'expirationSeconds': 600}
        issued = self.call('POST', f'/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token',
                           {'spec': spec})
        file = self.folder / f'{namespace}-{account}-{audience}.jwt'
        file.write_text(issued['status']['token'])
        return file
