"""Only a member can authenticate as a member."""
import signal
import ssl
import time
from pathlib import Path

from e2e.tls.helpers import has_alarm_with, reload_failed
from support.asking import await_that
from support.authority import Authority, replace
from support.member import Member
from support.run import Run
from support.tls import LOOPBACK, TlsCluster, await_log, file_of, install, renew, set_option


def is_ready(member: Member) -> bool:
    return member.ask('GET', '/readyz').ok


def refusal_at_peer_port(cluster: TlsCluster, certificate: Path | None,
                         version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> str:
    context = cluster.context(certificate)
    context.check_hostname, context.maximum_version = False, version
    try:
        with cluster.dial(context, cluster.members[0].peer_port) as connection:
            return repr(connection.recv(1000))
    except ssl.SSLError as error:
        return error.reason


def test_the_peer_port_accepts_only_members(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        stolen = cluster.member_ca.sign('n2')
        install(cluster.members[0], 'peer-crl', cluster.member_ca.revoke(stolen))
        cluster.start()
        for certificate, outcome in [(None, 'CERTIFICATE_REQUIRED'), (cluster.tester, 'UNKNOWN_CA'),
                                     (cluster.member_ca.sign('n2', ends=-60), 'CERTIFICATE_EXPIRED'),
                                     (stolen, 'CERTIFICATE_REVOKED'),
                                     (cluster.member_ca.sign('n2'), 'the peer handshake timed out')]:
            assert outcome in refusal_at_peer_port(cluster, certificate), outcome
        assert 'PROTOCOL_VERSION' in refusal_at_peer_port(cluster, stolen, ssl.TLSVersion.TLSv1_2)


def test_a_member_with_a_key_writes_no_core_dump(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.members[0].leave_root_group()
        cluster.start()
        assert not cluster.members[0].may_dump_core()


def test_one_ca_for_members_and_clients_needs_peer_names(run: Run) -> None:
    with TlsCluster(run, options=['--peer-names=n1, n2,spiffe://example/n3']) as cluster:
        cluster.client_ca = cluster.member_ca
        cluster.tester = cluster.client_ca.sign('tester', LOOPBACK)
        cluster.secure()
        install(cluster.members[2], 'peer-cert', cluster.member_ca.sign('n3', 'URI:spiffe://example/n3'))
        cluster.start()
        assert 'BAD_CERTIFICATE' in refusal_at_peer_port(cluster, cluster.tester)


def test_a_certificate_names_the_member_or_its_host(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        first, second, third = cluster.members
        root, below = cluster.member_ca, Authority(cluster.folder / 'below', parent=cluster.member_ca)
        install(first, 'peer-cert', root.sign('any', LOOPBACK, extension='extendedKeyUsage=serverAuth'))
        install(second, 'peer-cert', below.sign('x', 'DNS:N2'))
        cluster.start()
        third.stop()
        install(third, 'peer-cert', cluster.member_ca.sign('n2', 'IP:127.0.0.2'))
        third.start()
        for member in first, third:
            await_log(member, 'its certificate for n2')
            await_log(member, 'does not name the member n3 or its recorded host 127.0.0.1')
        cluster.write('without-n3')
        assert not is_ready(third)
        renew(third, 'peer-cert', cluster.member_ca.sign('n3'))
        cluster.expect_healthy()


def test_a_plaintext_member_is_rejected_and_both_sides_log_why(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        cluster.start()
        first, _, third = cluster.members
        third.stop()
        set_option(third, 'peer-tls', 'off')
        third.start()
        for member in first, third:
            await_log(member, 'it uses plaintext, but this member has --peer-tls require')
        await_log(third, 'it uses TLS, but this member has no --peer-cert')
        cluster.write('without-n3')
        assert not is_ready(third)


def test_a_revocation_disconnects_a_member(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        for member in cluster.members:
            install(member, 'peer-crl', cluster.member_ca.revoke())
        cluster.start()
        *others, third = cluster.members
        revoked = cluster.member_ca.revoke(file_of(third, 'peer-cert'))
        for member in others:
            renew(member, 'peer-crl', revoked)
        await_that('n3 is out', lambda: not is_ready(third))
        await_log(third, 'it reports that our certificate is revoked')
        cluster.write('without-n3')
        renew(third, 'peer-crl', revoked)
        await_that('it alarms',
                   lambda: has_alarm_with(third, 'peer-certificate-invalid', 'reason', 'is revoked'))
        renew(third, 'peer-cert', cluster.member_ca.sign('n3'))
        cluster.expect_healthy()


def test_open_connections_survive_an_expiry_and_new_ones_need_a_grace_period(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        (config := cluster.folder / 'config.toml').write_text('')
        for member in cluster.members:
            set_option(member, 'config', config)
        life, began = 12, time.time()
        for member in cluster.members:
            install(member, 'peer-cert', cluster.member_ca.sign(member.name, ends=life))
        cluster.start()
        await_that('all have expired', lambda: time.time() > began + life and all(
            each.alarm('certificate-expired') for each in cluster.members))
        for member in cluster.members:
            renew(member, 'peer-ca', cluster.member_ca.file, cluster.member_ca.revoke())
        cluster.expect_healthy()
        third = cluster.members[2]
        third.stop()
        third.start()
        await_log(third, 'its certificate has expired')
        cluster.write('without-n3')
        assert not is_ready(third)
        config.write_text('peer-cert-grace = "72h"')
        for member in cluster.members:
            member.send(signal.SIGHUP)
        cluster.expect_healthy()


def test_a_member_joins_with_its_peer_certificate(run: Run) -> None:
    with TlsCluster(run, options=['--log-retention=1000']) as cluster:
        cluster.secure()
        cluster.start()
        for number in range(5):
            cluster.write(f'large-{number}', 1 << 20)
        joiner = cluster.add()
        cluster.secure_clients(joiner)
        set_option(joiner, 'join', f'https://127.0.0.1:{cluster.members[0].port}')
        set_option(joiner, 'join-ca', cluster.member_ca.file)
        joiner.start()
        assert joiner.wait() == 1 and 'requires a client certificate' in joiner.log()
        set_option(joiner, 'join-ca')
        cluster.secure_peers(joiner)
        joiner.start()
        cluster.expect_healthy()
        await_that('it votes', lambda: joiner.status()['role'] != 'learner')
        assert cluster.gavel('member rm n4').returncode == 0 and joiner.wait() == 0


def test_a_killed_leader_is_detected_as_down(run: Run) -> None:
    for mode in 'require', 'prefer':
        with TlsCluster(run, options=[f'--peer-tls={mode}']) as cluster:
            cluster.secure()
            cluster.start()
            leader = cluster.leader()
            leader.kill()
            for other in cluster.members:
                if other is not leader:
                    await_log(other, 'event=peer-down')
                    cluster.write('after', through=other)


def test_a_reload_rejects_the_certificate_of_another_member(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        cluster.start()
        first, second, _ = cluster.members
        replace(file_of(second, 'peer-cert'), file_of(first, 'peer-cert'))
        await_that('it alarms', lambda: reload_failed(second, 'peer-cert.pem does not name the member n2'))
        first.stop()
        cluster.start()
        cluster.members[2].stop()
        cluster.write('by-n1-and-n2')
        joiner = cluster.add()
        cluster.secure_peers(joiner)
        install(joiner, 'peer-cert', cluster.member_ca.sign('other'))
        joiner.start()
        assert joiner.wait() == 1 and 'does not name the member n4' in joiner.log()


def test_a_new_recorded_host_disconnects_no_member_and_a_new_member_can_join(run: Run) -> None:
    with TlsCluster(run) as cluster:
        for member in cluster.members:
            cluster.secure_peers(member)
            install(member, 'peer-cert', cluster.member_ca.sign('host', LOOPBACK))
        cluster.start()
        for member in cluster.members:
            address = f'localhost:{member.peer_port}'
            assert cluster.gavel(f'member update {member.name} --peer-address {address}').returncode == 0
            await_that('it alarms', lambda: has_alarm_with(member, 'peer-certificate-invalid', 'reason',
                                                           'or its recorded host localhost'))
        cluster.expect_healthy()
        for member in cluster.members:
            renew(member, 'peer-cert', cluster.member_ca.sign('host', 'DNS:localhost'))
        for member in cluster.members:
            member.stop()
            set_option(member, 'peer-advertise', f'localhost:{member.peer_port}')
            cluster.start()
        cluster.secure_peers(cluster.add())
        cluster.start()


def test_a_client_ca_far_below_the_member_ca_authenticates_no_member(run: Run) -> None:
    with TlsCluster(run, 1, ['--peer-cert-grace=72h']) as cluster:
        middle = Authority(cluster.folder / 'middle', parent=cluster.member_ca)
        cluster.client_ca = Authority(cluster.folder / 'low', parent=middle)
        cluster.tester = cluster.client_ca.sign('tester', LOOPBACK)
        cluster.secure()
        cluster.start()
        assert 'BAD_CERTIFICATE' in refusal_at_peer_port(cluster, cluster.tester)
        assert not cluster.ask_with(cluster.context(cluster.client_ca.sign('old', ends=-60))).status
