"""These tests run gavel over TLS."""
import os
import signal
import subprocess

import pytest

from support.asking import await_that
from support.authority import Authority, replace
from support.run import Run
from support.tls import LOOPBACK, TlsCluster, install, renew, set_option


@pytest.mark.smoke
def test_its_own_certificates_make_a_secure_cluster(run: Run) -> None:
    with TlsCluster(run) as cluster:
        made = cluster.folder / 'certs'
        for line in 'ca', 'client me', *(f'member {each.name} --host 127.0.0.1' for each in cluster.members):
            assert cluster.gavel(f'cert {line} --dir {made}').returncode == 0
        for member in cluster.members:
            for port in 'tls', 'peer':
                install(member, f'{port}-cert', made / f'members/{member.name}.crt')
                install(member, f'{port}-key', made / f'members/{member.name}.key')
            install(member, 'tls-client-ca', made / 'client-ca.crt')
            install(member, 'peer-ca', made / 'member-ca.crt')
            member.start()
        # gavel gets one endpoint without a scheme. The doctor finds the others.
        flags = f'--endpoint 127.0.0.1:{member.port} --ca {made}/member-ca.crt --cert {made}/clients/me.crt'
        await_that('all are well', lambda: (ran := cluster.gavel(f'{flags} doctor')).returncode == 0
                   and 'healthy: 3 members' in ran.stdout)
        for line in 'put a 1', 'lock one -- true', f'backup {cluster.folder}/backup', 'member ls':
            assert (ran := cluster.gavel(f'{flags} {line}')).returncode == 0, ran
        assert cluster.gavel(f'get a {flags}').stdout.strip() == '1'
        assert cluster.gavel(f'__complete fish {flags} get a').stdout.startswith('a')


def test_it_reports_why_a_connection_is_rejected(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.start()
        other, port = Authority(cluster.folder / 'other'), cluster.members[0].port
        for flags, words in [
            (f'--ca {other.file}', 'its certificate is not issued by a trusted CA'),
            (f'--endpoint https://localhost:{port}', 'its certificate does not name the host localhost'),
            (f'--cert {other.sign("me")}', 'it does not trust the CA of our certificate'),
            (f'--cert {cluster.client_ca.sign("me", ends=-60)}', 'our certificate or its CA has expired'),
            (f'--endpoint http://127.0.0.1:{port}', 'tls-required'),
            ('--ca /nothing', '--ca: /nothing cannot be read'),
            (f'--cert {cluster.tester} --cert-key {other.folder}/ca.key', 'does not begin with the'),
        ]:
            ran = cluster.gavel(f'put a 1 {flags}')
            assert ran.returncode == 125 and words in ran.stderr and 'may have been' not in ran.stderr, ran
        assert 'certificate-required' in cluster.gavel('put a 1', GAVEL_CERT='').stderr
        assert 'not issued by a trusted CA' in cluster.gavel('put a 1', GAVEL_CA='').stderr
        assert cluster.gavel('status', GAVEL_CA='', SSL_CERT_FILE=str(cluster.member_ca.file)).returncode == 0
        assert cluster.members[0].status()['keys'] == 0


def test_it_never_falls_back_to_plaintext(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.start()
        ran = cluster.gavel(f'put a 1 --endpoint 127.0.0.1:{cluster.members[0].port}')
        assert ran.returncode == 125 and 'it does not use TLS' in ran.stderr, ran


def test_a_name_in_the_subject_does_not_count_as_a_host(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member = cluster.members[0]
        install(member, 'tls-cert', cluster.member_ca.sign('localhost', LOOPBACK))
        cluster.start()
        assert 'does not name the host' in cluster.gavel(f'status --endpoint localhost:{member.port}').stderr


def test_it_skips_a_member_that_never_completes_the_handshake(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        cluster.start()
        cluster.members[0].send(signal.SIGSTOP)
        assert (ran := cluster.gavel('put a 1')).returncode == 0, ran


def test_a_watch_survives_the_rotation_of_its_certificate(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, mine, seen = cluster.members[0], cluster.folder / 'mine.pem', cluster.folder / 'seen'
        install(member, 'tls-client-crl', cluster.client_ca.revoke())
        cluster.start()
        replace(mine, first := cluster.client_ca.sign('watcher'))
        with open(seen, 'w') as output:
            watch = subprocess.Popen([run.programs / 'gavel', 'watch', '--key=a', '--cert', mine, '-ojsonl'],
                                     env={**os.environ, **cluster.environment()}, stdout=output,
                                     stderr=output)
        try:
            await_that('it watches', lambda: member.metric('gavel_http_watches') == 1)
            replace(mine, cluster.client_ca.sign('watcher'))
            renew(member, 'tls-client-crl', cluster.client_ca.revoke(first))
            cluster.write('a')
            await_that('it has seen the write', lambda: cluster.written['a'] in seen.read_bytes())
            renew(member, 'tls-client-crl', cluster.client_ca.revoke(mine))
            await_that('it says why', lambda: 'our certificate is revoked' in seen.read_text())
        finally:
            watch.kill()
            watch.wait()


def test_it_skips_a_member_that_rejects_it(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure_clients(cluster.members[0])
        cluster.start()
        plain = ','.join(f'http://127.0.0.1:{each.port}' for each in cluster.members)
        for line in 'put a 1', 'lock one -- true':
            assert (ran := cluster.gavel(line, GAVEL_ENDPOINTS=plain)).returncode == 0, ran


def test_it_reports_an_unknown_outcome_only_for_a_write_that_was_sent(run: Run) -> None:
    with TlsCluster(run) as cluster:
        silent, strict, _ = cluster.members
        cluster.secure_clients(strict)
        cluster.start()
        silent.send(signal.SIGSTOP)
        for scheme, is_doubted in ('http', True), ('https', False):
            endpoints = f'{scheme}://127.0.0.1:{silent.port},http://127.0.0.1:{strict.port}'
            ran = cluster.gavel('put a 1', GAVEL_ENDPOINTS=endpoints)
            assert ran.returncode == 125 and ('may have been applied' in ran.stderr) == is_doubted, ran


def test_the_doctor_distinguishes_a_mismatch_from_an_outage(run: Run) -> None:
    with TlsCluster(run, options=['--tls=prefer']) as cluster:
        cluster.secure()
        first, second, third = cluster.members
        set_option(second, 'tls-client', 'optional')
        cluster.start()
        assert [each['who'] for each in cluster.findings('certificates-differ')] == ['n2']
        cluster.await_advice('tls-next', 'has been tracking clients for only')
        third.stop()
        install(third, 'tls-cert', cluster.member_ca.sign('n3', 'DNS:gavel3.example'))
        assert third.context
        third.context.check_hostname = False
        cluster.start()
        told = cluster.gavel(f'doctor --endpoint 127.0.0.1:{first.port}').stdout
        assert 'does not name the host 127.0.0.1' in told and '(tls-mismatch)' in told, told
        assert not any(words in told for words in ('member rm', 'export', 'would disconnect 127')), told
        assert 'Check the endpoint' in cluster.gavel(f'doctor --ca {cluster.client_ca.file}').stderr


def test_the_doctor_counts_a_client_with_the_certificate_of_a_member(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        other = Authority(cluster.folder / 'other')
        install(cluster.members[0], 'peer-ca', cluster.member_ca.file, other.file)
        cluster.start()
        assert cluster.ask_with(cluster.context(other.sign('backup'))).ok
        cluster.await_advice('ca-next', 'from --peer-ca would disconnect backup')


def test_a_missing_file_costs_no_lock_while_a_plaintext_endpoint_serves(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.start()
        schemes = 'http', 'https', 'http'
        endpoints = [f'{scheme}://127.0.0.1:{each.port}' for scheme, each in zip(schemes, cluster.members)]
        assert cluster.members[0].process
        (job := cluster.folder / 'job').write_text(f'kill {cluster.members[0].process.pid}; sleep 7')
        ran = cluster.gavel(f'lock one --ttl 6s -- sh {job}', GAVEL_ENDPOINTS=','.join(endpoints),
                            GAVEL_CERT='/nothing')
        assert ran.returncode == 0, ran
