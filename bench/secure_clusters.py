"""Starts Gavel with or without TLS and access control."""
import http.client
import json
import secrets
import ssl
import subprocess
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

import clusters

untyped: Any = clusters


class OpenGavel(untyped.Gavel):  # type: ignore[misc]
    name = 'open'
    backend = 'gavel'
    authorization = ''

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder, programs, [])

    def connect(self, i: int) -> http.client.HTTPConnection:
        return http.client.HTTPConnection('127.0.0.1', self.ports[i], timeout=30)

    def fetch(self, i: int, method: str, target: str, body: object = None) -> str:
        with closing(self.connect(i)) as connection:
            connection.request(method, target, None if body is None else json.dumps(body),
                               {'Authorization': self.authorization} if self.authorization else {})
            response = connection.getresponse()
            text = response.read().decode()
        if response.status >= 400:
            raise OSError(f'{method} {target}: {text}')
        return text

    def call(self, i: int, method: str, target: str, body: object = None) -> Any:
        return json.loads(self.fetch(i, method, target, body) or '{}')

    def answers(self, i: int) -> bool:
        return bool(self.call(i, 'GET', '/v1/status')['ready'])

    def leader(self) -> int | None:
        for i in range(self.size):
            with suppress(OSError):
                if self.call(i, 'GET', '/v1/status')['role'] == 'leader':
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
        return [f'--endpoint={self.endpoints()[0]}', f'--authorization-file={self.client_file}']

    def metrics(self) -> str:
        return self.fetch(self.leader() or 0, 'GET', '/metrics')


class GuardedGavel(OpenGavel):
    """The client may use only its own keys and locks."""
    name = 'guarded'

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder, programs)
        token, file = f'gavel_{secrets.token_hex(8)}_{secrets.token_hex(24)}', Path(self.folder) / 'admin'
        file.write_text(token)
        self.authorization = f'Bearer {token}'
        self.more += ['--require-access', f'--first-token-file={file}']

    def grant_access(self) -> str:
        rules = [{'config': 'bench/', 'allow': ['read', 'write']},
                 {'locks': 'bench/', 'allow': ['read', 'acquire']}]
        self.call(0, 'PUT', '/v1/access/policies/load', {'rules': rules})
        self.call(0, 'PUT', '/v1/access/identities/load', {'policies': ['load']})
        return f'Bearer {self.call(0, "POST", "/v1/access/tokens", {"identity": "load"})["token"]}'


class TlsGavel(OpenGavel):
    """Uses mutual TLS on both ports."""
    name = 'tls'

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder, programs)
        self.certs = Path(self.folder) / 'certs'
        for line in 'ca', 'client load', *(f'member n{i + 1} --host 127.0.0.1' for i in range(self.size)):
            subprocess.run([programs / 'gavel', 'cert', *line.split(), '--dir', self.certs], check=True,
                           stdout=subprocess.DEVNULL)
        self.context = ssl.create_default_context(cafile=self.certs / 'member-ca.crt')
        self.context.load_cert_chain(self.certs / 'clients/load.crt', self.certs / 'clients/load.key')

    def command(self, i: int) -> list[str]:
        own = self.certs / f'members/n{i + 1}'
        return [*super().command(i), f'--tls-client-ca={self.certs}/client-ca.crt',
                f'--peer-ca={self.certs}/member-ca.crt',
                *(f'--{port}-{kind}={own}.{suffix}' for port in ('tls', 'peer')
                  for kind, suffix in (('cert', 'crt'), ('key', 'key')))]

    def connect(self, i: int) -> http.client.HTTPConnection:
        return http.client.HTTPSConnection('127.0.0.1', self.ports[i], timeout=30, context=self.context)

    def bench_options(self) -> list[str]:
        return [*super().bench_options(), f'--ca={self.certs}/member-ca.crt',
                f'--cert={self.certs}/clients/load.crt', f'--cert-key={self.certs}/clients/load.key']
