"""These tests cover TLS on the client port."""
import ctypes
import os
import re
import resource
import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import pytest

from e2e.tls.helpers import HEAD, STREAM, read_until
from support.asking import await_that
from support.authority import DAY, Authority
from support.run import Run
from support.tls import LOOPBACK, TlsCluster, install, read_all, renew


@contextmanager
def one_member(run: Run, *options: str) -> Iterator[TlsCluster]:
    with TlsCluster(run, 1, options) as cluster:
        cluster.secure()
        install(cluster.members[0], 'tls-client-crl', cluster.client_ca.revoke())
        cluster.start()
        yield cluster


def refusal_of(cluster: TlsCluster, context: ssl.SSLContext) -> str:
    try:
        with cluster.dial(context) as connection:
            connection.sendall(b'GET /v1/status' + HEAD + b'Connection: close\r\n\r\n')
            return read_all(connection).decode()[:12]
    except ssl.SSLError as error:
        return error.reason


def test_an_unauthenticated_client_gets_only_the_health_probes(run: Run) -> None:
    with one_member(run) as cluster:
        for context, status, code in [(None, 400, 'tls-required'),
                                      (cluster.context(None), 403, 'certificate-required')]:
            for target in '/v1/status', '/metrics', '/readyz?verbose', '/nothing', '/livez/../v1/config/a':
                answer = cluster.ask_with(context, target)
                assert (answer.status, answer.json()['code']) == (status, code), target
            assert [cluster.ask_with(context, each).body for each in ('/livez', '/readyz')] == [b'ok\n'] * 2
        with cluster.dial(cluster.context(None)) as stranger:
            stranger.sendall(b'GET /readyz' + HEAD + b'\r\n')
            stranger.sendall(b'PUT /v1/config/a' + HEAD + b'Content-Length: 9\r\n\r\n')
            told = read_all(stranger)
        assert re.findall(rb'HTTP/1.1 (\d+)', told) == [b'200', b'403']
        assert told.count(b'Gavel-Revision: 0\r\nGavel-Leader: none') == 2


def test_only_a_valid_certificate_of_the_ca_is_accepted(run: Run) -> None:
    with one_member(run) as cluster:
        own, other = cluster.client_ca, Authority(cluster.folder / 'other', 'client-ca')
        below = Authority(cluster.folder / 'below', parent=own)
        fallen = Authority(cluster.folder / 'fallen', parent=own)
        stolen = own.sign('stolen')
        renew(cluster.members[0], 'tls-client-crl', own.revoke(stolen, fallen.file))
        for certificate, outcome in [
            (own.sign('good'), 'HTTP/1.1 200'),
            (below.sign('good'), 'HTTP/1.1 200'),
            (other.sign('tester'), 'UNKNOWN_CA'),
            (own.sign('old', ends=-60), 'CERTIFICATE_EXPIRED'),
            (own.sign('early', begins=DAY), 'BAD_CERTIFICATE'),
            (own.sign('server', extension='extendedKeyUsage=serverAuth'), 'UNSUPPORTED_CERTIFICATE'),
            (stolen, 'CERTIFICATE_REVOKED'),
            (fallen.sign('good'), 'CERTIFICATE_REVOKED'),
        ]:
            for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
                context = cluster.context(certificate)
                context.maximum_version = version
                assert refusal_of(cluster, context).endswith(outcome), (certificate, version, outcome)
        assert cluster.members[0].metric('gavel_tls_handshakes_failed_total') == 12


def test_an_optional_certificate_may_be_absent_but_not_invalid(run: Run) -> None:
    with one_member(run, '--tls-client=optional') as cluster:
        assert cluster.ask_with(cluster.context(None)).ok
        wrong = Authority(cluster.folder / 'other').sign('tester')
        assert refusal_of(cluster, cluster.context(wrong)).endswith('UNKNOWN_CA')


@pytest.mark.smoke
def test_a_revocation_closes_only_the_watch_of_that_client(run: Run) -> None:
    with one_member(run) as cluster:
        stolen = cluster.client_ca.sign('stolen')
        with (cluster.dial(cluster.context(stolen)) as thief,
              cluster.dial(cluster.context(cluster.tester)) as tester):
            for each in thief, tester:
                each.sendall(STREAM)
                read_until(each, b'\r\n\r\n')
            renew(cluster.members[0], 'tls-client-crl', cluster.client_ca.revoke(stolen))
            cluster.write('after')
            thief.settimeout(10)  # The timeout is shorter than the interval of bookmarks.
            assert b'after' not in read_all(thief)
            read_until(tester, b'after')


def test_a_revocation_ends_an_idle_watch_and_a_wait(run: Run) -> None:
    with one_member(run) as cluster:
        member, silent, waiting = cluster.members[0], *map(cluster.client_ca.sign, ('silent', 'waiting'))
        after = member.status()['applied']
        with cluster.dial(cluster.context(silent)) as first, cluster.dial(cluster.context(waiting)) as second:
            first.sendall(STREAM)
            second.sendall(b'GET /v1/watch?prefix=&wait=60s&since=%d' % after + HEAD + b'\r\n')
            await_that('both wait',
                       lambda: member.status()['watches'] == member.metric('gavel_http_waiting') == 1)
            renew(member, 'tls-client-crl', cluster.client_ca.revoke(silent))
            first.settimeout(10)
            read_all(first)
            renew(member, 'tls-client-crl', cluster.client_ca.revoke(waiting))
            cluster.write('after')
            assert b'after' not in read_all(second)


def test_old_versions_and_weak_ciphers_are_rejected(run: Run) -> None:
    with one_member(run) as cluster:
        member = cluster.members[0]
        renew(member, 'tls-cert', cluster.member_ca.sign('n1', LOOPBACK, new_key='-newkey rsa:2048 -noenc'))
        told = subprocess.run(['sslscan', '--no-colour', '--no-groups', f'127.0.0.1:{member.port}'],
                              text=True, capture_output=True, timeout=120).stdout
        assert re.findall(r'^(\S+) +enabled', told, re.M) == ['TLSv1.2', 'TLSv1.3'], told
        ciphers = re.findall(r'^(?:Preferred|Accepted) +\S+ +\d+ bits +(\S+)', told, re.M)
        assert len(ciphers) == 6, told
        assert all(re.match(r'(TLS_|ECDHE-).*(GCM|CHACHA20)', each) for each in ciphers), told


def test_no_session_is_resumed(run: Run) -> None:
    with one_member(run) as cluster:
        for version in '-tls1_2', '-tls1_3':
            kept = cluster.folder / f'session{version}'
            told = subprocess.run(['openssl', 's_client', version, '-ign_eof', '-cert', cluster.tester,
                                   '-sess_out', kept, '-connect', f'127.0.0.1:{cluster.members[0].port}'],
                                  input=b'GET /v1/status HTTP/1.0\r\n\r\n', capture_output=True, timeout=60)
            assert b'member_id' in told.stdout and told.returncode == 0 and not kept.exists(), told


def test_slow_handshakes_delay_no_client_and_time_out(run: Run) -> None:
    with one_member(run, '--header-timeout=2s') as cluster, ExitStack() as stack:
        slow = [stack.enter_context(socket.create_connection(('127.0.0.1', cluster.members[0].port), 30))
                for _ in range(200)]
        for each in slow:
            each.sendall(b'\x16\x03\x01\x02\x00\x01')
        cluster.write('meanwhile')
        assert [read_all(each) for each in slow] == [b''] * len(slow)


def test_a_handshake_may_come_byte_by_byte(run: Run) -> None:
    with one_member(run, '--tls=prefer') as cluster:
        coming, going = ssl.MemoryBIO(), ssl.MemoryBIO()
        session = cluster.context(cluster.tester).wrap_bio(coming, going, server_hostname='127.0.0.1')
        with socket.create_connection(('127.0.0.1', cluster.members[0].port), 30) as connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while not session.version():
                try:
                    session.do_handshake()
                except ssl.SSLWantReadError:
                    for at, byte in enumerate(going.read()):
                        connection.sendall(bytes([byte]))
                        # The member has read this byte by the time it has responded to another request.
                        assert at > 4 or cluster.ask_with(None).ok
                    coming.write(more := connection.recv(1 << 16))
                    assert more


def test_large_values_pass_both_ways_in_pipelined_requests(run: Run) -> None:
    with one_member(run) as cluster:
        for size in 1, 16_000, 16_384, 16_385, 1 << 20:
            value = os.urandom(size)
            assert cluster.members[0].ask('PUT', '/v1/config/large', value).ok
            with cluster.dial(cluster.context(cluster.tester)) as connection:
                get = b'GET /v1/config/large' + HEAD
                connection.sendall((get + b'\r\n') * 11 + get + b'Connection: close\r\n\r\n')
                assert read_all(connection).count(b'\r\n\r\n' + value) == 12, size


def test_a_wait_ends_when_its_client_disconnects(run: Run) -> None:
    with one_member(run) as cluster:
        member = cluster.members[0]
        assert member.ask('PUT', '/v1/locks/held?ttl=10m').ok
        with cluster.dial(cluster.context(cluster.tester)) as waiter:
            waiter.sendall(b'PUT /v1/locks/held?ttl=10m&wait=5m' + HEAD + b'\r\n')
            await_that('it waits', lambda: member.metric('gavel_http_waiting') == 1)
        await_that('it has gone', lambda: member.metric('gavel_http_waiting') == 0)


def test_a_connection_beyond_the_limit_is_rejected_as_overloaded(run: Run) -> None:
    with one_member(run, '--max-connections=2') as cluster:
        context = cluster.context(cluster.tester)
        await_that('none is open', lambda: cluster.members[0].metric('gavel_http_open_connections') == 1)
        with cluster.dial(context), cluster.dial(context):
            assert cluster.ask_with(context).json()['code'] == 'overloaded'


def test_curl_is_served(run: Run) -> None:
    with one_member(run) as cluster:
        curl = ['curl', '-sf', '--cacert', str(cluster.member_ca.file), '--cert', str(cluster.tester),
                f'https://127.0.0.1:{cluster.members[0].port}/v1/config/a']
        subprocess.run([*curl, '-T', '-'], input=b'by curl', check=True, capture_output=True, timeout=60)
        assert subprocess.check_output(curl, timeout=60) == b'by curl'


def test_handshakes_beyond_the_limit_wait_until_slow_ones_are_closed(run: Run) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with one_member(run, '--header-timeout=10m') as cluster, ExitStack() as stack:
        slow = [stack.enter_context(socket.create_connection(('127.0.0.1', cluster.members[0].port), 30))
                for _ in range(1100)]
        for each in slow:
            each.sendall(b'\x16\x03\x01\x02\x00\x01')
        assert cluster.put('behind').ok
        assert cluster.members[0].metric('gavel_tls_handshakes_failed_total') >= len(slow) - 1024


def is_served_after_key_updates(cluster: TlsCluster, count: int) -> bool:
    """This calls libssl directly, because Python's ssl module cannot update keys."""
    library = ctypes.CDLL('libssl.so.3')
    for making in library.TLS_client_method, library.SSL_CTX_new, library.SSL_new:
        making.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.SSL_CTX_new(ctypes.c_void_p(library.TLS_client_method())))
    session = ctypes.c_void_p(library.SSL_new(context))
    with socket.create_connection(('127.0.0.1', cluster.members[0].port)) as connection:
        library.SSL_set_fd(session, connection.fileno())
        assert library.SSL_connect(session) == 1
        for _ in range(count):
            library.SSL_key_update(session, 0)
            library.SSL_do_handshake(session)
        library.SSL_write(session, request := b'GET /livez HTTP/1.0\r\n\r\n', len(request))
        return bool(library.SSL_read(session, ctypes.create_string_buffer(1), 1) == 1)


def test_a_flood_of_key_updates_closes_the_connection(run: Run) -> None:
    with one_member(run) as cluster:
        assert is_served_after_key_updates(cluster, 3)
        assert not is_served_after_key_updates(cluster, 3000)


def test_a_close_notify_is_returned(run: Run) -> None:
    with one_member(run) as cluster, cluster.dial(cluster.context(None)) as connection:
        with connection.unwrap() as plain:
            assert read_all(plain) == b''
