"""Reads the files with the access token or JWT, certificates and key, which may be renewed at any time."""
import base64
import contextlib
import functools
import logging
import os
import re
import ssl
import time
from collections.abc import Iterator, Mapping
from pathlib import Path

from .callbacks import log_later
from .environment import variable
from .errors import GavelError
from .revocation import CertificateId, Tls, revoked_by

# Credentials that have worked are tried for this long after a 401, because a renewal may be in progress.
RENEWAL_TIME = 3.0
_PEM_BLOCK = re.compile(r'^\ufeff?(?P<pem>-----BEGIN (?P<label>[^-\n]+)-----[ \t\r]*\n'
                        r'(?P<body>(?:(?!-----).*\n)*)-----END (?P=label)-----)[ \t\r]*$', re.M)
_TOKEN = re.compile(r'gavel_[0-9a-f]{16}_[0-9a-f]{32,128}', re.I)
_JWT = re.compile(r'[\w=-]+\.[\w=-]+\.[\w=-]+', re.A)
_JWT_IN_PATH = re.compile(r'eyJ[\w=-]+\.eyJ')
LONGEST_JWT = 16 << 10
_NO_TOKEN = 'must contain exactly one token of the form gavel_ID_SECRET'
_JWT_AS_TOKEN = 'contains a JWT, not an access token; use jwt_file or GAVEL_JWT_FILE'
_EMPTY_AND_DENIED = 'is empty, and the cluster denies the request without an access token'
# OpenSSL gives the second reason if the key has another type than the certificate.
_MISMATCHES = ('KEY_VALUES_MISMATCH', 'NO_CERTIFICATE_ASSIGNED')


def _bad_file(path: str, cause: str) -> GavelError:
    if '-----BEGIN' in path or _TOKEN.search(path) or _JWT_IN_PATH.search(path):
        return GavelError('bad-file', 'expected the path of a credential file, not its content')
    return GavelError('bad-file', f'{path} {cause}')


def _read_text(path: str, may_be_empty: bool = False, form: str = 'UTF-8 text') -> str:
    try:
        with open(path, 'rb', buffering=0) as file:
            text = file.read().decode('utf-8-sig')
    except OSError as error:
        raise _bad_file(path, f'cannot be read: {error.strerror}') from None
    except UnicodeDecodeError:
        raise _bad_file(path, f'is not {form}') from None
    if '\0' in text:
        raise _bad_file(path, f'is not {form}')
    if not text.strip() and not may_be_empty:
        raise _bad_file(path, 'is empty')
    return text


def _pem_blocks(path: str, text: str, kind: str) -> str:
    """Returns the blocks whose label ends with `kind`."""
    # OpenSSL silently skips a malformed block, and the ssl module does not say how many it has read.
    blocks = list(_PEM_BLOCK.finditer(text))
    if len(blocks) < (expected := max(text.count('-----BEGIN'), text.count('-----END'))):
        raise _bad_file(path, f'has an incomplete or malformed PEM block (read {len(blocks)} of {expected}); '
                              'each BEGIN and END must be on its own line, without indentation')
    wanted = [block for block in blocks if block['label'].endswith(kind)]
    if not wanted:
        raise _bad_file(path, f'contains no PEM {kind.lower()}')
    if any(block['label'].startswith('ENCRYPTED') or ',ENCRYPTED' in block['body'] for block in wanted):
        raise _bad_file(path, 'has a key that is encrypted with a passphrase; store it without one')
    return ''.join(block['pem'] + '\n' for block in wanted)


def _revoked(path: str, text: str) -> frozenset[CertificateId]:
    bodies = [block['body'] for block in _PEM_BLOCK.finditer(text) if block['label'].endswith('CRL')]
    try:
        return frozenset(each for body in bodies for each in revoked_by(base64.b64decode(body)))
    except ValueError:
        raise _bad_file(path, 'contains a corrupt revocation list') from None


@contextlib.contextmanager
def _as_file(pem: str, original: str) -> Iterator[str]:
    """Yields a path for the ssl module. A key must not reach the disk, so without a file in memory the
    original is used."""
    if not hasattr(os, 'memfd_create') or not os.path.isdir('/proc/self/fd'):
        yield original
        return
    with open(os.memfd_create('gavel'), 'w', encoding='utf-8') as file:
        file.write(pem)
        file.flush()
        yield f'/proc/self/fd/{file.fileno()}'


class Credentials:
    """Provides the current credentials, or the last usable ones while a file is unusable. It is
    thread-safe."""

    def __init__(self, token_file: str | None, jwt_file: str | None, ca: str | None, cert: str | None,
                 cert_key: str | None, variables: Mapping[str, str]) -> None:
        paths = {'token_file': token_file, 'jwt_file': jwt_file, 'ca': ca, 'cert': cert, 'cert_key': cert_key}
        if empty := [name for name, path in paths.items() if path == '']:
            raise ValueError(f'{empty[0]} is empty: pass a path, or omit the option')
        environment, names = functools.partial(variable, variables), 'token_file and jwt_file'
        if not token_file and not jwt_file:
            token_file, jwt_file = environment('GAVEL_TOKEN_FILE'), environment('GAVEL_JWT_FILE')
            names = 'GAVEL_TOKEN_FILE and GAVEL_JWT_FILE'
        if token_file and jwt_file:
            raise ValueError(f'{names} cannot be used together')
        # The files are read repeatedly, and the program may change its directory.
        self.token_file, self.jwt_file, self._ca, self._cert, self._cert_key = (
            path and os.path.abspath(path)
            for path in (token_file, jwt_file, ca or environment('GAVEL_CA'),
                         cert or environment('GAVEL_CERT'),
                         cert_key or (None if cert else environment('GAVEL_CERT_KEY'))))
        self.has_tls = bool(self._ca or self._cert)
        self._token: str | None = None
        self._jwt = ''
        self._tls: tuple[dict[str, str], Tls] | None = None  # This has the texts of the files.
        self._has_worked = self._has_warned_of_empty_file = False
        self._accepted_token: str | None = None
        self._rejection: tuple[object, float] | None = None  # This says what is rejected, and since when.

    def __reduce__(self) -> tuple[object, ...]:
        """A pickle has the paths, but no secret."""
        return Credentials, (self.token_file, self.jwt_file, self._ca, self._cert, self._cert_key, {})

    def token(self) -> str | None:
        """Another text than a token is also sent, because a proxy or an open cluster may accept it.

        A file that has always been empty gives None, because an open cluster needs no token."""
        if self.token_file:
            try:
                text = _read_text(self.token_file, may_be_empty=not self._token).strip()
                if not text:
                    self._warn_of_empty_file()
                elif _TOKEN.fullmatch(text):
                    self._token = text.lower()
                elif text.isascii() and text.isprintable() and not _TOKEN.fullmatch(self._token or ''):
                    self._token = text
                else:
                    raise _bad_file(self.token_file, _NO_TOKEN)
            except GavelError:
                if not self._token:
                    raise
        return self._token

    def jwt(self) -> str:
        if self.jwt_file:
            try:
                text = _read_text(self.jwt_file).strip()
                if len(text) > LONGEST_JWT or not (text == self._jwt or _JWT.fullmatch(text)):
                    raise _bad_file(self.jwt_file, 'must contain exactly one JWT of at most 16 KiB')
                self._jwt = text
            except GavelError:
                if not self._jwt:
                    raise
        return self._jwt

    def tls(self) -> Tls:
        """Reads the files, and returns the same result as before unless they have changed."""
        try:
            keys = self._key_files()
            texts = {path: _read_text(path, form='UTF-8 text in PEM format')
                     for path in (self._ca, self._cert, *keys) if path}
            if not self._tls or self._tls[0] != texts:
                context = self._context(texts, keys)
                revoked = _revoked(self._ca, texts[self._ca]) if self._ca else frozenset()
                self._tls = texts, Tls(context, revoked)
        except GavelError:
            if not self._tls:
                raise
        return self._tls[1]

    def is_anonymous(self) -> bool:
        return not (self.token_file or self.jwt_file or self._cert)

    def is_outdated(self, tls: Tls | None) -> bool:
        return tls is not None and self._tls is not None and tls is not self._tls[1]

    def record_success(self, token: str | None) -> None:
        self._has_worked, self._accepted_token, self._rejection = True, token, None

    def other_token(self, rejected: str | None) -> str | None:
        """Returns a newer token, or the last accepted one in case the file was cut short."""
        return next((each for each in (self.token(), self._accepted_token) if each != rejected), None)

    def is_refusal(self, status: int, token: str | None) -> bool:
        """Returns whether the credentials caused the status. A request without a token gets 403."""
        return status == 401 or (status == 403 and bool(self.token_file) and not token)

    def check_token(self) -> None:
        """Raises if the token file is the cause of a refusal."""
        if self.token_file and not _TOKEN.fullmatch(self._token or ''):
            cause = _JWT_AS_TOKEN if _JWT.fullmatch(self._token or '') else _NO_TOKEN
            raise _bad_file(self.token_file, cause if self._token else _EMPTY_AND_DENIED)

    def may_be_in_renewal(self) -> bool:
        """Records a 401, and returns whether the request should be retried."""
        current, rejection = (self._token, self._tls), self._rejection
        if not rejection or rejection[0] != current:
            rejection = self._rejection = current, time.monotonic()
        has_files = bool(self.token_file or self._cert) and not self.jwt_file
        return has_files and self._has_worked and time.monotonic() < rejection[1] + RENEWAL_TIME

    def _warn_of_empty_file(self) -> None:
        if not self._has_warned_of_empty_file:
            self._has_warned_of_empty_file = True
            log_later(logging.WARNING, '%s is empty, so no access token is sent', self.token_file)

    def _key_files(self) -> list[str]:
        """Returns the files that may contain the key, in the order in which to try them."""
        if not self._cert:
            return []
        if self._cert_key:
            return [self._cert_key]
        beside = str(Path(self._cert).with_suffix('.key'))
        return [beside, self._cert] if os.path.exists(beside) else [self._cert]

    def _context(self, texts: dict[str, str], keys: list[str]) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) if self._ca else ssl.create_default_context()
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        if self._ca:
            try:
                with _as_file(_pem_blocks(self._ca, texts[self._ca], 'CERTIFICATE'), self._ca) as path:
                    context.load_verify_locations(path)
            except OSError as error:
                raise _bad_file(self._ca, f'cannot be used: {error}') from None
        if self._cert:
            _load_key_pair(context, self._cert, keys, texts)
        return context


def _load_key_pair(context: ssl.SSLContext, cert: str, keys: list[str], texts: dict[str, str]) -> None:
    """Uses the first key that matches the certificate. If none does, raises the error of the first."""
    chain = _pem_blocks(cert, texts[cert], 'CERTIFICATE')
    failures = []
    for key in keys:
        try:
            secret = _pem_blocks(key, texts[key], 'PRIVATE KEY')
            with _as_file(chain, cert) as chain_path, _as_file(secret, key) as key_path:
                return context.load_cert_chain(chain_path, key_path, password='')
        except GavelError as error:
            failures.append(error)
        except OSError as error:
            is_mismatch = getattr(error, 'reason', '') in _MISMATCHES
            failures.append(_bad_file(cert, f'does not match the key in {key}' if is_mismatch
                                      else f'cannot be used with the key in {key}: {error}'))
    raise failures[0]
