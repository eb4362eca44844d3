"""Starts three members of Gavel, etcd or Consul with access control. The client may use only its own keys."""
import base64
import json
import os
import secrets
import ssl
import subprocess
import urllib.request
import uuid
from contextlib import suppress
from pathlib import Path
from typing import Any

import clusters

untyped: Any = clusters
MEMBERS = clusters.MEMBERS


class AccessCluster(untyped.Cluster):  # type: ignore[misc]
    """Adds optional TLS and tokens to a cluster. With TLS, the members verify each other's certificates."""
    certs: Path | None = None
    authorization = ''

    def make_certificates(self, programs: Path) -> None:
        self.certs = Path(self.folder) / 'certs'
        for line in 'ca', *(f'member n{i + 1} --host 127.0.0.1' for i in range(MEMBERS)):
            subprocess.run([programs / 'gavel', 'cert', *line.split(), '--dir', self.certs], check=True,
                           stdout=subprocess.DEVNULL)

    def files(self, i: int) -> tuple[str, str, str]:
        own = f'{self.certs}/members/n{i + 1}'
        return f'{self.certs}/member-ca.crt', f'{own}.crt', f'{own}.key'

    def fetch(self, i: int, method: str, target: str, body: object = None) -> str:
        request = urllib.request.Request(
            f'{"https" if self.certs else "http"}://127.0.0.1:{self.ports[i]}{target}', method=method,
            data=None if body is None else json.dumps(body).encode(),
            headers={'Authorization': self.authorization} if self.authorization else {})
        context = ssl.create_default_context(cafile=self.files(i)[0]) if self.certs else None
        with urllib.request.urlopen(request, timeout=5, context=context) as answer:
            return str(answer.read().decode())

    def call(self, i: int, method: str, target: str, body: object = None) -> Any:
        return json.loads(self.fetch(i, method, target, body) or '{}')

    def is_leader(self, i: int) -> bool:
        raise NotImplementedError

    def leader(self) -> int | None:
        for i in range(MEMBERS):
            with suppress(OSError):
                if self.is_leader(i):
                    return i
        return None

    def grant_access(self) -> str:
        """Grants the client its permissions. Returns its Authorization header, or '' if it needs none."""
        return ''

    def start(self) -> None:
        super().start()
        self.client_file = Path(self.folder) / 'authorization'
        self.client_file.write_text(self.grant_access())

    def bench_options(self) -> list[str]:
        """Returns the options with which gavel-bench connects to this cluster."""
        return [f'--backend={self.backend}', f'--endpoint={self.endpoints()[0]}',
                f'--authorization-file={self.client_file}',
                *([f'--ca={self.files(0)[0]}'] if self.certs else [])]


class OpenGavel(AccessCluster):
    name = 'open'
    backend = 'gavel'

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder)
        self.gaveld, self.more = programs / 'gaveld', list[str]()

    def command(self, i: int) -> list[str]:
        return list(untyped.Gavel.command(self, i))

    def answers(self, i: int) -> bool:
        return bool(self.call(i, 'GET', '/v1/status')['ready'])

    def is_leader(self, i: int) -> bool:
        return bool(self.call(i, 'GET', '/v1/status')['role'] == 'leader')

    def metrics(self) -> str:
        return self.fetch(self.leader() or 0, 'GET', '/metrics')


class GuardedGavel(OpenGavel):
    name = 'guarded'

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder, programs)
        token, file = f'gavel_{secrets.token_hex(8)}_{secrets.token_hex(24)}', Path(self.folder) / 'admin'
        file.write_text(token)
        self.authorization = f'Bearer {token}'
        self.more = ['--require-access', f'--first-token-file={file}']

    def grant_access(self) -> str:
        rules = [{'config': 'bench/', 'allow': ['read', 'write']},
                 {'locks': 'bench/', 'allow': ['read', 'acquire']}]
        self.call(0, 'PUT', '/v1/access/policies/load', {'rules': rules})
        self.call(0, 'PUT', '/v1/access/identities/load', {'policies': ['load']})
        return f'Bearer {self.call(0, "POST", "/v1/access/tokens", {"identity": "load"})["token"]}'


class SecureGavel(GuardedGavel):
    name = 'gavel'

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder, programs)
        self.make_certificates(programs)

    def command(self, i: int) -> list[str]:
        ca, cert, key = self.files(i)
        return [*super().command(i), f'--peer-ca={ca}', f'--peer-cert={cert}', f'--peer-key={key}',
                f'--tls-cert={cert}', f'--tls-key={key}']


class SecureEtcd(AccessCluster):
    name = 'etcd'

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder)
        self.make_certificates(programs)

    def command(self, i: int) -> list[str]:
        ca, cert, key = self.files(i)
        return [*(each.replace('http:', 'https:') for each in untyped.Etcd.command(self, i)),
                f'--cert-file={cert}', f'--key-file={key}', f'--peer-cert-file={cert}',
                f'--peer-key-file={key}', f'--peer-trusted-ca-file={ca}', '--peer-client-cert-auth',
                '--auth-token-ttl=86400']

    def answers(self, i: int) -> bool:
        return bool(self.call(i, 'GET', '/health')['health'] == 'true')

    def is_leader(self, i: int) -> bool:
        status = self.call(i, 'POST', '/v3/maintenance/status', {})
        return bool(status.get('leader') == status['header']['member_id'])

    def grant_access(self) -> str:
        password = secrets.token_hex(16)
        for name in 'root', 'load':
            self.call(0, 'POST', '/v3/auth/user/add', {'name': name, 'password': password})
            self.call(0, 'POST', '/v3/auth/role/add', {'name': name})
            self.call(0, 'POST', '/v3/auth/user/grant', {'user': name, 'role': name})
        first, end = (base64.b64encode(each).decode() for each in (b'bench', b'benci'))
        self.call(0, 'POST', '/v3/auth/role/grant',
                  {'name': 'load', 'perm': {'permType': 'READWRITE', 'key': first, 'range_end': end}})
        self.call(0, 'POST', '/v3/auth/enable', {})
        output = self.call(0, 'POST', '/v3/auth/authenticate', {'name': 'load', 'password': password})
        return str(output['token'])


class SecureConsul(AccessCluster):
    name = 'consul'

    def __init__(self, folder: str, programs: Path, consul: Path) -> None:
        super().__init__(folder)
        self.make_certificates(programs)
        self.consul, self.master = consul, str(uuid.uuid4())
        self.authorization = f'Bearer {self.master}'

    def command(self, i: int) -> list[str]:
        ca, cert, key = self.files(i)
        config = Path(self.member_folder(i)) / 'consul.json'
        config.write_text(json.dumps({
            'server': True, 'bootstrap_expect': MEMBERS, 'node_name': f'n{i + 1}', 'log_level': 'err',
            'data_dir': os.path.join(self.member_folder(i), 'data'), 'bind_addr': '127.0.0.1',
            'disable_update_check': True, 'performance': {'raft_multiplier': 1},
            'ports': {'dns': -1, 'http': -1, 'serf_wan': -1, 'https': self.ports[i],
                      'server': self.peer_ports[i], 'serf_lan': self.peer_ports[MEMBERS + i]},
            'retry_join': [f'127.0.0.1:{each}' for each in self.peer_ports[MEMBERS:]], 'retry_interval': '1s',
            'limits': {'http_max_conns_per_client': 0},
            'ca_file': ca, 'cert_file': cert, 'key_file': key, 'verify_incoming_rpc': True,
            'verify_outgoing': True,
            'acl': {'enabled': True, 'default_policy': 'deny',
                    'tokens': {'master': self.master, 'agent': self.master}}}))
        return [str(self.consul), 'agent', f'-config-file={config}']

    def answers(self, i: int) -> bool:
        is_known = len(self.call(i, 'GET', '/v1/catalog/nodes')) == MEMBERS
        return is_known and self.call(i, 'GET', '/v1/acl/policies') is not None

    def is_leader(self, i: int) -> bool:
        return bool(self.call(i, 'GET', '/v1/status/leader') == f'127.0.0.1:{self.peer_ports[i]}')

    def grant_access(self) -> str:
        rules = 'key_prefix "bench" { policy = "write" } session_prefix "" { policy = "write" }'
        self.call(0, 'PUT', '/v1/acl/policy', {'Name': 'load', 'Rules': rules})
        return f'Bearer {self.call(0, "PUT", "/v1/acl/token", {"Policies": [{"Name": "load"}]})["SecretID"]}'
