"""Provides an issuer of JSON Web Tokens for tests. The `openssl` command makes keys and signatures."""

import base64
import json
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

# Maps an algorithm to its curve and to the size of a coordinate.
CURVES = {'ES256': ('P-256', 32), 'ES384': ('P-384', 48), 'ES512': ('P-521', 66)}


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b'=').decode()


def encode_part(fields: dict[str, Any]) -> str:
    present = {name: value for name, value in fields.items() if value is not None}
    return base64url(json.dumps(present).encode())


def openssl(*arguments: str | Path, stdin: bytes = b'') -> bytes:
    command = ['openssl', *map(str, arguments)]
    return subprocess.run(command, input=stdin, capture_output=True, check=True, timeout=60).stdout


class SigningKey:
    """A new private key for RS256, RS384, RS512, ES256, ES384, ES512 or EdDSA."""

    def __init__(self, directory: Path, kid: str, algorithm: str = 'ES256') -> None:
        self.kid = kid
        self.algorithm = algorithm
        self.path = directory / f'{kid}.pem'
        if algorithm in CURVES:
            options = ['EC', '-pkeyopt', f'ec_paramgen_curve:{CURVES[algorithm][0]}']
        else:
            options = ['ED25519'] if algorithm == 'EdDSA' else ['RSA', '-pkeyopt', 'rsa_keygen_bits:2048']
        openssl('genpkey', '-out', self.path, '-algorithm', *options)
        self.jwk = {'kid': kid, 'alg': algorithm, 'use': 'sig', **self._public_fields()}

    def _public_fields(self) -> dict[str, str]:
        if self.algorithm.startswith('RS'):
            modulus = openssl('rsa', '-in', self.path, '-noout', '-modulus').decode().split('=')[1]
            return {'kty': 'RSA', 'n': base64url(bytes.fromhex(modulus)), 'e': 'AQAB'}
        # The DER form of these public keys ends with their raw bytes.
        der = openssl('pkey', '-in', self.path, '-pubout', '-outform', 'DER')
        if self.algorithm == 'EdDSA':
            return {'kty': 'OKP', 'crv': 'Ed25519', 'x': base64url(der[-32:])}
        curve, size = CURVES[self.algorithm]
        return {'kty': 'EC', 'crv': curve, 'x': base64url(der[-2 * size:-size]), 'y': base64url(der[-size:])}

    def sign(self, data: bytes) -> bytes:
        if self.algorithm == 'EdDSA':
            with tempfile.NamedTemporaryFile(dir=self.path.parent) as file:
                file.write(data)
                file.flush()
                return openssl('pkeyutl', '-sign', '-rawin', '-inkey', self.path, '-in', file.name)
        signature = openssl('dgst', f'-sha{self.algorithm[2:]}', '-sign', self.path, stdin=data)
        if self.algorithm not in CURVES:
            return signature
        # A JWT has the two integers of an ECDSA signature side by side instead of in DER.
        lines = openssl('asn1parse', '-inform', 'DER', stdin=signature).decode().splitlines()
        integers = [int(line.rsplit(':', 1)[1], 16) for line in lines if 'INTEGER' in line]
        return b''.join(integer.to_bytes(CURVES[self.algorithm][1], 'big') for integer in integers)


class JwtIssuer:
    """Plays a platform such as Kubernetes. It keeps its keys in a new folder under `directory`."""

    def __init__(self, directory: Path, issuer: str = 'https://issuer.example', audience: str = 'gavel',
                 algorithm: str = 'ES256') -> None:
        self.directory = Path(tempfile.mkdtemp(prefix='issuer-', dir=directory))
        self.issuer = issuer
        self.audience = audience
        self.keys: list[SigningKey] = []
        self._keys_made = 0
        self._tokens_made = 0
        self.add_key(algorithm)

    def add_key(self, algorithm: str = 'ES256') -> SigningKey:
        """Adds a key, which signs from now on. The older keys stay in `keys`, and so in the JWK Set."""
        self._keys_made += 1
        self.keys.append(SigningKey(self.directory, f'key-{self._keys_made}', algorithm))
        return self.keys[-1]

    def jwks(self) -> dict[str, Any]:
        return {'keys': [key.jwk for key in self.keys]}

    def write_jwks(self, path: Path) -> Path:
        path.write_text(json.dumps(self.jwks()))
        return path

    def document(self, identity: str, subject: str = '*', **fields: Any) -> dict[str, Any]:
        """Returns a body for PUT /v1/access/issuers/NAME with one rule. `fields` add or replace fields."""
        rules = [{'claims': {'sub': subject}, 'identity': identity}]
        return {'issuer': self.issuer, 'audience': self.audience, 'keys': self.jwks(), 'rules': rules,
                **fields}

    def mint(self, claims: dict[str, Any] | None = None, *, lifetime: float = 600,
             header: dict[str, Any] | None = None) -> str:
        """Returns a new JWT, by default for the subject `workload`. A value of None omits its field."""
        self._tokens_made += 1
        key = self.keys[-1]
        now = int(time.time())
        defaults = {'iss': self.issuer, 'aud': self.audience, 'sub': 'workload', 'iat': now,
                    'exp': int(now + lifetime), 'jti': str(self._tokens_made)}
        signed = (encode_part({'alg': key.algorithm, 'kid': key.kid, 'typ': 'JWT', **(header or {})}) + '.'
                  + encode_part({**defaults, **(claims or {})}))
        return f'{signed}.{base64url(key.sign(signed.encode()))}'

    def write_jwt(self, path: Path, claims: dict[str, Any] | None = None, *, lifetime: float = 600) -> Path:
        """Replaces the file atomically with a new JWT, as a kubelet does."""
        temporary = path.with_name(path.name + '.new')
        temporary.touch(mode=0o600)
        temporary.write_text(self.mint(claims, lifetime=lifetime))
        return temporary.replace(path)
