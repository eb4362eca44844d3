"""Starts three members of Gavel with or without access control. The client may use only its own keys."""
import json
import secrets
import urllib.request
from contextlib import suppress
from pathlib import Path
from typing import Any

import clusters

untyped: Any = clusters
MEMBERS = clusters.MEMBERS


class OpenGavel(untyped.Gavel):  # type: ignore[misc]
    name = 'open'
    backend = 'gavel'
    authorization = ''

    def __init__(self, folder: str, programs: Path) -> None:
        super().__init__(folder, programs, [])

    def fetch(self, i: int, method: str, target: str, body: object = None) -> str:
        request = urllib.request.Request(
            f'http://127.0.0.1:{self.ports[i]}{target}', method=method,
            data=None if body is None else json.dumps(body).encode(),
            headers={'Authorization': self.authorization} if self.authorization else {})
        with urllib.request.urlopen(request, timeout=5) as answer:
            return str(answer.read().decode())

    def call(self, i: int, method: str, target: str, body: object = None) -> Any:
        return json.loads(self.fetch(i, method, target, body) or '{}')

    def answers(self, i: int) -> bool:
        return bool(self.call(i, 'GET', '/v1/status')['ready'])

    def leader(self) -> int | None:
        for i in range(MEMBERS):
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
