"""These tests cover what `gavel cert ca`, `member` and `client` create, and what they reject."""
import contextlib
import ssl
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

import pytest

from e2e.tls.cert_folder import NEW_KEY, CertFolder
from support.run import Run


def context_of(work: CertFolder, protocol: ssl._SSLMethod, own: str, trusted: str) -> ssl.SSLContext:
    context = ssl.SSLContext(protocol)
    context.verify_mode = ssl.CERT_REQUIRED
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.load_cert_chain(work.folder / f'certs/{own}.crt', work.folder / f'certs/{own}.key')
    context.load_verify_locations(work.folder / f'certs/{trusted}.crt')
    return context


def refusal_of_handshake(work: CertFolder, host: str, caller: str, callers_ca: str) -> str:
    """Connects to n1 under this host name, and returns the verification error, or '' on success."""
    there, back = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = context_of(work, ssl.PROTOCOL_TLS_CLIENT, caller, 'member-ca')
    server = context_of(work, ssl.PROTOCOL_TLS_SERVER, 'members/n1', callers_ca)
    ends = [client.wrap_bio(back, there, server_hostname=host), server.wrap_bio(there, back, True)]
    try:
        for end in 3 * ends:
            with contextlib.suppress(ssl.SSLWantReadError):
                end.do_handshake()
    except ssl.SSLCertVerificationError as refusal:
        return refusal.verify_message
    assert all(end.getpeercert() for end in ends)
    return ''


@pytest.mark.smoke
def test_members_and_clients_complete_handshakes_and_no_client_can_pose_as_a_member(run: Run) -> None:
    with CertFolder(run) as work:
        for line in 'ca', 'member n1 --host n1.test,10.8.0.1 --host ::1', 'member n2 --host b', 'client n2':
            work.cert(line)
        for host in 'n1.test', '10.8.0.1', '::1':
            assert refusal_of_handshake(work, host, 'clients/n2', 'client-ca') == ''
        assert refusal_of_handshake(work, 'n1.test', 'members/n2', 'member-ca') == ''
        assert 'mismatch' in refusal_of_handshake(work, 'n2.test', 'clients/n2', 'client-ca')
        assert 'issuer' in refusal_of_handshake(work, 'n1.test', 'clients/n2', 'member-ca')
        purposes = work.openssl('x509 -in certs/clients/n2.crt -noout -purpose')
        assert 'SSL server : No' in purposes and 'SSL client CA : No' in purposes


def test_only_the_owner_may_read_the_created_files(run: Run) -> None:
    with CertFolder(run) as work:
        for line in 'ca', 'member ca --host a', 'client ca':
            work.cert(line)
        assert len(work.files()) == 8
        for path in work.folder.rglob('*'):
            assert path.stat().st_mode & 0o777 == (0o700 if path.is_dir() else 0o600), path


def test_a_certificate_lasts_as_requested_and_no_longer_than_its_ca(run: Run) -> None:
    with CertFolder(run) as work:
        for line, days in ('ca', 3650), ('client a', 365), ('ca --dir long --days 36500', 36500):
            before = datetime.now(timezone.utc).replace(microsecond=0)
            made = work.cert(line)[0]
            begins, ends = datetime.fromisoformat(made['begins']), datetime.fromisoformat(made['ends'])
            assert before <= begins + timedelta(hours=1) <= datetime.now(timezone.utc)
            assert ends - begins == timedelta(days=days, hours=1)
        ran = work.call('client', 'b', '--days', '4000')
        assert ran.returncode == 0 and 'expires earlier than requested' in ran.stderr
        assert work.cert('show certs/clients/b.crt')[0]['ends'] == work.cert(
            'show certs/client-ca.crt')[0]['ends']


def test_a_renewal_changes_one_file_and_keeps_the_hosts(run: Run) -> None:
    with CertFolder(run) as work:
        work.cert('ca')
        work.cert('client a')
        old, before = work.cert('member n1 --host a.test,::1')[0], work.files()
        new = work.cert('member n1 --renew')[0]
        assert [name for name, text in work.files().items() if before[name] != text] == [new['file']]
        assert (new['dns_names'], new['ip_addresses']) == (['a.test'], ['::1'])
        assert new['serial'] != old['serial']
        work.cert('member n1 --renew --host b.test')
        work.cert('client a --renew')
        assert refusal_of_handshake(work, 'b.test', 'clients/a', 'client-ca') == ''
        assert 'mismatch' in refusal_of_handshake(work, 'a.test', 'clients/a', 'client-ca')


def test_no_key_is_replaced(run: Run) -> None:
    with CertFolder(run) as work:
        work.expect_refusal('client a', 'create the CAs with gavel cert ca')
        work.cert('ca')
        work.expect_refusal('ca', 'certs/member-ca.key already exists')
        work.expect_refusal('member n1 --renew', 'omit --renew')
        work.cert('member n1 --host a')
        work.expect_refusal('member n1 --host a', 'use --renew to issue')
        (work.folder / 'certs/members/n1.crt').rename(work.folder / 'certs/members/n2.crt')
        work.expect_refusal('member n1 --renew', 'specify the hosts with --host')
        work.expect_refusal('member n2 --host a', 'exists but its key is missing')


def test_a_renewal_loses_nothing_but_the_old_certificate(run: Run) -> None:
    with CertFolder(run) as work:
        for line in 'ca', 'client a', 'client b':
            work.cert(line)
        own, key, other = [work.files()[f'certs/clients/{name}'] for name in ('a.crt', 'a.key', 'b.crt')]
        for text, cause in [(own + key, 'contains more than'), (own + other, 'contains more than'),
                            (key, 'contains a private key'), (other, 'does not match the key')]:
            (work.folder / 'certs/clients/a.crt').write_bytes(text)
            work.expect_refusal('client a --renew', cause)
        for ending in 'crt', 'key':
            (work.folder / f'certs/clients/c.{ending}').symlink_to(f'../client-ca.{ending}')
        work.expect_refusal('client c --renew', 'is a CA certificate')


def test_exactly_one_of_several_concurrent_commands_succeeds(run: Run) -> None:
    with CertFolder(run) as work, ThreadPoolExecutor(8) as pool:
        for line in 'ca', 'member n1 --host a', 'client a':
            codes = [ran.returncode for ran in pool.map(lambda each: work.call(*each.split()), 8 * [line])]
            assert sorted(codes) == [0] + 7 * [125], line
        assert refusal_of_handshake(work, 'a', 'clients/a', 'client-ca') == ''


def test_hosts_are_read_as_people_type_them(run: Run) -> None:
    with CertFolder(run) as work:
        work.cert('ca')
        assert work.call('member', 'n1', '--host', 'A.Test., a.test ,[FD00:0::1]').returncode == 0
        shown = work.cert('show certs/members/n1.crt')[0]
        assert (shown['dns_names'], shown['ip_addresses']) == (['a.test'], ['fd00::1'])


def test_invalid_arguments_are_usage_errors(run: Run) -> None:
    with CertFolder(run) as work:
        work.cert('ca')
        for host in '10.0.0.256', '*.test', 'a..b', 'bücher.test', 'fe80::1%eth0', 64 * 'a', 127 * 'a.' + 'a':
            work.expect_refusal(f'member n1 --host {host}', 'neither an ASCII DNS name', 2)
        for host in 'a:7400', '[::1]:7400', 'https://a', 'user:word@a':
            work.expect_refusal(f'member n1 --host {host}', '--host: specify only the host', 2)
        work.expect_refusal('member n1 --host 0x7f000001', 'neither an ASCII DNS name', 2)
        work.expect_refusal('member n1 --host 0.0.0.0', 'is a wildcard address', 2)
        work.expect_refusal('member n1 --host --renew', 'neither an ASCII DNS name', 2)
        work.expect_refusal('member n1', '--host is required', 2)
        work.expect_refusal('member n1 --host ' + ','.join(f'h{at}' for at in range(101)), 'at most 100', 2)
        for name in '../a', 'A', 64 * 'a':
            work.expect_refusal(f'client {name}', '1 to 63', 2)
        for days in '0', '36501', '1y', '-1', 30 * '9':
            work.expect_refusal(f'client a --days={days}', '--days', 2)


def test_a_ca_that_openssl_created_can_sign_too(run: Run) -> None:
    for key in '-newkey rsa:2048 -noenc', '-newkey ed25519 -noenc', NEW_KEY:
        with CertFolder(run) as work:
            work.openssl(f'req -x509 {key} -subj /CN=own -keyout client-ca.key -out client-ca.crt')
            work.cert('client a --dir .')
            work.openssl('verify -auth_level 2 -purpose sslclient -CAfile client-ca.crt clients/a.crt')


def test_a_ca_that_cannot_sign_is_rejected_with_the_cause(run: Run) -> None:
    with CertFolder(run) as work:
        line = 'client a --dir .'
        work.openssl(f'req -x509 {NEW_KEY} -subj /CN=own -keyout own.key -out client-ca.crt')
        work.expect_refusal(line, 'cannot read ./client-ca.key')
        work.openssl('genpkey -algorithm ed25519 -out client-ca.key')
        work.expect_refusal(line, 'does not match the certificate')
        work.openssl('genpkey -algorithm x25519 -out client-ca.key')
        work.expect_refusal(line, 'unsuitable for TLS')
        own = (work.folder / 'own.key').read_text()
        secret = own.splitlines()[2]  # This line begins within the private key's number.
        for text, cause in (own.replace(secret, 'AAAAAAAA' + secret[8:]), 'corrupt'), (2 * own, 'than one'):
            (work.folder / 'client-ca.key').write_text(text)
            work.expect_refusal(line, cause)
        for form in '', '-traditional':
            work.openssl(f'pkey -in own.key {form} -aes128 -passout pass:word -out client-ca.key')
            work.expect_refusal(line, 'passphrase')
        work.openssl('pkey -in own.key -traditional -out client-ca.key')
        work.openssl('x509 -in client-ca.crt -key own.key -days -1 -out client-ca.crt')
        work.expect_refusal(line, 'but the local time is')
        work.openssl('req -x509 -key own.key -subj /CN=own -addext basicConstraints=CA:FALSE',
                     '-out', 'client-ca.crt')
        work.expect_refusal(line, 'is not a CA certificate')
        work.openssl('req -x509 -key own.key -subj /CN=own -addext extendedKeyUsage=serverAuth',
                     '-out', 'client-ca.crt')
        work.expect_refusal(line, 'cannot issue this certificate: unsuitable certificate purpose')
        (work.folder / 'client-ca.crt').write_bytes(2 * work.files()['client-ca.crt'])
        work.expect_refusal(line, 'contains several certificates')
        work.openssl('req -x509 -newkey rsa:1024 -noenc -subj /CN=a -keyout client-ca.key -out client-ca.crt')
        work.expect_refusal(line, 'key too weak')
