"""gavel and all client libraries accept and reject the same CA, certificate, key and token files."""
import os
import re
import ssl
import subprocess
import tempfile
import textwrap
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from e2e.clients.driver import LANGUAGES, Driver, b64, endpoints_of
from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster
from support.authority import Authority
from support.proxy import Proxy
from support.run import Run
from support.tls import LOOPBACK, TlsCluster, install

CLIENTS = ['gavel', *LANGUAGES]
CA, CERT, KEY, TOKEN = 'ca.crt', 'app.crt', 'app.key', 'app.token'
AT_ONCE_S = 5  # A client that retries takes 15 s.
MISSING = 'no such file|ENOENT|not exist'


class SecuredCluster(TlsCluster, AccessCluster):
    """One member that requires a client certificate and an identity, so a success needs every file."""

    def __init__(self, run: Run) -> None:
        super().__init__(run, 1)
        self.member, = self.members
        self.member_issuer = Authority(self.folder / 'member-issuer', parent=self.member_ca)
        self.member_certificate = self.member_issuer.sign(self.member.name, LOOPBACK)

    def start_secured(self) -> None:
        self.secure_clients(self.member)
        install(self.member, 'tls-cert', self.member_certificate)
        self.deny_by_default()
        self.allow('app', ALL_KEYS, ALL_LOCKS)
        self.root.call('PUT', 'access/identities/app', {'policies': ['app'], 'certificates': ['cn:known']})


def variables_for(folder: Path, endpoints: str) -> dict[str, str]:
    return {'GAVEL_ENDPOINTS': endpoints, 'GAVEL_CA': str(folder / CA), 'GAVEL_CERT': str(folder / CERT),
            'GAVEL_TOKEN_FILE': str(folder / TOKEN)}


def key_pair(signed: Path) -> dict[str, bytes]:
    """Returns the certificate, without its chain, and the key of a result of Authority.sign()."""
    return {CERT: signed.with_suffix('.crt').read_bytes(), KEY: signed.with_suffix('.key').read_bytes()}


def openssl(line: str, given: bytes = b'') -> bytes:
    return subprocess.run(['openssl', *line.split()], input=given, capture_output=True, check=True,
                          timeout=60).stdout


@dataclass
class Row:
    name: str
    # These replace the usual files. None removes a file.
    files: dict[str, bytes | None]
    # These replace the usual variables, and name files of the row. An empty name unsets a variable.
    variables: dict[str, str] = field(default_factory=dict)
    # A row with a cause fails. The error matches this pattern, and names the bad file if there is one.
    cause: str = ''
    bad_file: str = ''
    latency_s: float = 0  # The latency applies to each direction.


@dataclass
class Outcome:
    code: str  # The code is empty after a success.
    message: str
    seconds: float


class Table:
    """Builds the rows for a cluster, and runs them with every client."""

    def __init__(self, cluster: SecuredCluster) -> None:
        self.cluster = cluster
        self.other_ca = Authority(cluster.folder / 'other')
        self.client_issuer = Authority(cluster.folder / 'client-issuer', parent=cluster.client_ca)
        self.usual = {CA: cluster.member_ca.file.read_bytes(), **key_pair(cluster.client_ca.sign('app')),
                      TOKEN: f'{cluster.token_for("app").token}\n'.encode()}

    def saved(self, name: str, save: Callable[[str], bytes], has_token: bool = True) -> Row:
        """Saves all files in the same way. The CA that matters is the second one in its file."""
        texts = {**self.usual, CA: self.other_ca.file.read_bytes() + self.usual[CA]}
        return Row(name, {file: save(text.decode()) for file, text in texts.items()
                          if has_token or file != TOKEN})

    def encodings(self) -> Iterator[Row]:
        yield Row('as gavel writes them', {})
        yield self.saved('CRLF', lambda text: text.replace('\n', '\r\n').encode())
        yield self.saved('UTF-8 with a byte-order mark', lambda text: text.encode('utf-8-sig'))
        yield self.saved('trailing blanks, and blank lines around the blocks',
                         lambda text: text.replace('\n', ' \t\n').replace('-----B', '\n-----B').encode())
        yield self.saved('without the last line end', lambda text: text.rstrip().encode())
        yield self.saved('joined with a byte-order mark each',
                         lambda text: text.replace('-----BEGIN', '\ufeff-----BEGIN').encode(), False)
        yield self.saved('text around the blocks', lambda text: (
            text.replace('-----BEGIN', 'Bag Attributes\n    friendlyName: Büro\n-----BEGIN') + '# Ende\n'
        ).encode(), False)

    def layouts(self) -> Iterator[Row]:
        cluster, cert, key = self.cluster, self.usual[CERT], self.usual[KEY]
        other_key = key_pair(cluster.tester)[KEY]
        pem = {'GAVEL_CERT': 'app.pem'}
        chained = key_pair(self.client_issuer.sign('app'))
        rsa = key_pair(cluster.client_ca.sign('app', new_key='-newkey rsa:2048 -noenc'))
        yield Row('only the intermediate CA', {CA: cluster.member_issuer.file.read_bytes()})
        yield Row('a revocation list after the CA',
                  {CA: self.usual[CA] + cluster.member_ca.revoke().read_bytes()})
        yield Row('a chain', {**chained, CERT: chained[CERT] + self.client_issuer.file.read_bytes()})
        yield Row('an identity without a token', {**key_pair(cluster.client_ca.sign('known'))},
                  {'GAVEL_TOKEN_FILE': ''})
        yield Row('a named key', {KEY: other_key, 'private.pem': key}, {'GAVEL_CERT_KEY': 'private.pem'})
        yield Row('the key in the .crt', {CERT: cert + key, KEY: None})
        yield Row('the key before its certificate', {'app.pem': key + cert, KEY: None}, pem)
        yield Row('the key beside a .pem', {'app.pem': cert}, pem)
        yield Row('the key beside a .cer', {'app.cer': cert}, {'GAVEL_CERT': 'app.cer'})
        yield Row('the key in a .pem, and another beside it', {'app.pem': cert + key, KEY: other_key}, pem)
        yield Row('the key beside a .pem, and another in it', {'app.pem': cert + other_key}, pem)
        yield Row('a key after EC PARAMETERS',
                  {KEY: openssl('ecparam -name prime256v1') + openssl('pkey -traditional', key)})
        yield Row('an RSA key in PKCS #1', {**rsa, KEY: openssl('pkey -traditional', rsa[KEY])})

    def bad_files(self) -> Iterator[Row]:
        def bad(name: str, file: str, contents: bytes | None, cause: str) -> Row:
            return Row(f'{file} {name}', {file: contents}, {'GAVEL_CERT_KEY': KEY}, cause, file)

        key, token = self.usual[KEY], self.usual[TOKEN].strip()
        for file, holds in (CA, 'certificate'), (CERT, 'certificate'), (KEY, 'key'), (TOKEN, 'token'):
            yield bad('is missing', file, None, MISSING)
            yield bad('is empty', file, b'', f'empty|no .*{holds}')
            yield bad('is cut short', file, self.usual[file][:len(self.usual[file]) // 2],
                      f'incomplete|no .*{holds}|one token')
            yield bad('is in UTF-16', file, self.usual[file].decode().encode('utf-16'), 'not UTF-8 text')
        ca, other = self.usual[CA].decode(), self.other_ca.file.read_text()
        yield bad('is in UTF-16 without a byte-order mark', CA, ca.encode('utf-16-le'), 'not UTF-8 text')
        yield bad('has a comment in Latin-1', CA, f'# Büro\n{ca}'.encode('latin-1'), 'not UTF-8 text')
        # The CA that matters is intact in most of these, so only the count of the blocks rejects them.
        for name, text in [('a second block that is cut short', ca + other[:200]),
                           ('an indented block', ca + textwrap.indent(other, '    ')),
                           ('a block that is commented out', f'{ca}# {other}'),
                           ('a block without its BEGIN line', ca + other.partition('\n')[2]),
                           ('a block without its END line', other.partition('-----END')[0] + ca),
                           ('a block in one line', ca + other.replace('\n', ' ')),
                           ('blocks joined without a line end', ca.rstrip() + other),
                           ('CR as its line end', ca.replace('\n', '\r'))]:
            yield bad(f'has {name}', CA, text.encode(), 'incomplete or malformed PEM block')
        yield bad('is in DER', CA, ssl.PEM_cert_to_DER_cert(self.usual[CA].decode()), r'\bDER\b|\bPEM\b')
        yield bad('has a passphrase', KEY, openssl('pkey -aes128 -passout pass:secret', key), 'passphrase')
        yield bad('has a traditional passphrase', KEY,
                  openssl('pkey -traditional -aes128 -passout pass:secret', key), 'passphrase')
        yield bad('belongs to another certificate', KEY, key_pair(self.cluster.tester)[KEY], 'match')
        yield bad('is in quotes', TOKEN, b'"%s"\n' % token, 'token')
        yield bad('has a title', TOKEN, b'# production\n%s\n' % token, 'token')
        yield Row('no key anywhere', {KEY: None}, cause='no .*key', bad_file=CERT)

    def untrusted(self) -> Iterator[Row]:
        cause, ca = r'certificate|\bCA\b', self.cluster.client_ca
        wrong_ca: dict[str, bytes | None] = {CA: self.other_ca.file.read_bytes()}
        yield Row('a wrong CA', wrong_ca, cause=cause)
        yield Row('a wrong CA on a slow link', wrong_ca, cause=cause, latency_s=0.04)
        for name, signed in (('without its intermediate CA', self.client_issuer.sign('app')),
                             ('without clientAuth', ca.sign('app', extension='extendedKeyUsage=serverAuth'))):
            yield Row(f'a certificate {name}', {**key_pair(signed)}, cause=cause, latency_s=0.04)

    def put(self, client: str, variables: dict[str, str]) -> Outcome:
        if client == 'gavel':
            began = time.monotonic()
            ran = subprocess.run([self.cluster.run.programs / 'gavel', 'put', 'a', '1'], text=True,
                                 input='', capture_output=True, env={**os.environ, **variables}, timeout=60)
            code = ran.stderr.removeprefix('gavel: ').split(':')[0] or 'silent'
            return Outcome(code if ran.returncode else '', ran.stderr, time.monotonic() - began)
        with Driver(self.cluster, client, variables) as driver:
            driver.ask('sleep', seconds=0)  # The start of the process must not count.
            began = time.monotonic()
            done = driver.ask('put', key='a', value=b64(b'1'))
            code = 'prompted' if 'Enter PEM' in driver.log() else done.get('error', '')
            return Outcome(code, done.get('message', ''), done['heard'] - began)

    def fault_of(self, row: Row, client: str) -> str:
        """Returns how the client departs from the row, or an empty string."""
        folder = Path(tempfile.mkdtemp(dir=self.cluster.folder))
        for file, contents in {**self.usual, **row.files}.items():
            if contents is not None:
                (folder / file).write_bytes(contents)
        with Proxy(self.cluster.member.port) as link:
            link.latency_s = row.latency_s
            endpoints = f'https://127.0.0.1:{link.port}' if row.latency_s else endpoints_of(self.cluster)
            named = {variable: file and str(folder / file) for variable, file in row.variables.items()}
            variables = {**variables_for(folder, endpoints), **named, 'GAVEL_DISCOVER': 'false'}
            outcome = self.put(client, {name: value for name, value in variables.items() if value})
        if is_expected(row, outcome, folder):
            return ''
        return f'{row.name}: {client}: {outcome.code or "succeeded"} after {outcome.seconds:.1f} s: ' + (
            outcome.message.replace(str(folder), '').strip())

    def check(self, rows: list[Row], rows_at_once: int) -> None:
        with ThreadPoolExecutor(rows_at_once * len(CLIENTS)) as pool:
            futures = [pool.submit(self.fault_of, row, client) for row in rows for client in CLIENTS]
        faults = [fault for future in futures if (fault := future.result())]
        assert not faults, '\n'.join(faults)


def is_expected(row: Row, outcome: Outcome, folder: Path) -> bool:
    if not row.cause:
        return not outcome.code
    without_paths = re.sub(rf'{re.escape(str(folder))}/[\w.]+', '', outcome.message)
    if not re.search(row.cause, without_paths, re.I) or re.search('gavel_[0-9a-f]{16}_', without_paths):
        return False
    if row.bad_file:
        return (outcome.code == 'bad-file' and str(folder / row.bad_file) in outcome.message
                and outcome.seconds < AT_ONCE_S)
    # With TLS 1.3, only a client that distrusts the member can be sure that it has sent nothing.
    misleading = 'time.?out|timed.out|deadline' + ('|may have been' if CA in row.files else '')
    return not re.search(misleading, f'{outcome.code} {without_paths}', re.I)


def test_a_file_works_everywhere_or_fails_at_once_with_its_name_and_the_cause(run: Run) -> None:
    with SecuredCluster(run) as cluster:
        cluster.start_secured()
        table = Table(cluster)
        table.check([*table.encodings(), *table.layouts(), *table.bad_files()], rows_at_once=1)


def test_an_untrusted_certificate_is_never_reported_as_a_timeout(run: Run) -> None:
    with SecuredCluster(run) as cluster:
        cluster.start_secured()
        table = Table(cluster)
        rows = list(table.untrusted())
        table.check(rows, rows_at_once=len(rows))
        assert cluster.status(cluster.member)['keys'] == 0
