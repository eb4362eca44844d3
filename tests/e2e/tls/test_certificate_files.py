"""These tests cover the TLS options, the files that they name, and the validity dates in those files."""
import json
import os
import re
import signal
import ssl
from datetime import datetime
from typing import Any

import pytest

from e2e.tls.helpers import reload_failed
from support.asking import ask, await_that
from support.authority import DAY, NEW_KEY, Authority, replace
from support.run import Run
from support.tls import (LOOPBACK, TlsCluster, await_log, expect_refused_start, file_of, install, renew,
                         set_option)


def presented_name(cluster: TlsCluster) -> str:
    with cluster.dial(cluster.context(None)) as connection:
        shown: Any = connection.getpeercert()
        return str(shown['subject'][0][0][1])


def test_a_start_names_what_is_wrong(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, other = cluster.members[0], Authority(cluster.folder / 'other')
        sound = member.options
        other.openssl('req -x509 -newkey rsa:1024 -noenc -keyout weak.key -out weak.crt -subj /CN=weak')
        os.mkfifo(pipe := cluster.folder / 'pipe')
        (binary := cluster.folder / 'der').write_bytes(ssl.PEM_cert_to_DER_cert(other.file.read_text()))
        for option, value, words, code in [
            ('tls-cert', None, '--tls-cert is required', 2),
            ('peer-cert', None, '--peer-cert is required', 2),
            ('peer-ca', None, '--peer-ca is required', 2),
            ('tls-client-ca', '', 'is invalid: expected a path', 2),
            ('peer-cert-grace', '721h', 'from 0s to 720h', 2),
            ('peer-key', cluster.tester.with_suffix('.key').read_text(), "'-----BEGIN…' is invalid", 2),
            ('tls-cert', '/nothing', '--tls-cert: /nothing cannot be read: No such file', 1),
            ('tls-cert', pipe, 'is not a regular file', 1),
            ('tls-cert', other.file, 'contains no PEM private key; see --tls-key', 1),
            ('tls-cert', other.sign('weak', new_key='-newkey rsa:1024 -noenc'), 'key too small', 1),
            ('tls-cert', other.sign('odd', new_key=NEW_KEY.replace('P-256', 'secp256k1')),
             'unsupported key type', 1),
            ('tls-cert', other.sign('client', extension='extendedKeyUsage=clientAuth'),
             'does not permit use by a server', 1),
            ('tls-cert', os.fsdecode(b'z\xfc'), 'a path in UTF-8', 2),
            ('tls-client-ca', other.folder / 'weak.crt', 'a CA whose key is too small', 1),
            ('tls-key', other.folder / 'ca.key',
             'does not begin with the certificate that matches the key', 1),
            ('peer-ca', binary, 'is in DER', 1),
            ('peer-ca', file_of(member, 'peer-cert'), 'contains a certificate that is not a CA', 1),
            ('peer-ca', other.file, 'is not issued by a trusted CA (--peer-ca', 1),
            ('peer-crl', other.file, 'contains no PEM revocation list', 1),
            ('tls-cert', other.sign('long', ','.join(f'DNS:{n:060}.x' for n in range(600))), 'handshake', 1),
            ('tls-cert', other.sign('spelt', new_key=f'{NEW_KEY} -pkeyopt ec_param_enc:explicit'),
             'unsupported key type', 1),
            ('peer-crl', Authority(cluster.folder / 'forger', 'member-ca').revoke(),
             'is not signed by its CA', 1),
            ('peer-names', 'n2, n3', 'has none of the names in --peer-names', 1),
            ('tls-client-ca', cluster.member_ca.file, 'a client could impersonate a member', 1),
            ('tls-client-ca', Authority(cluster.folder / 'below', parent=cluster.member_ca).file,
             'a client could impersonate a member', 1),
        ]:
            member.options = sound
            set_option(member, option, value)
            expect_refused_start(member, words, code)
        member.options = ['--peer-key', *cluster.tester.with_suffix('.key').read_text().split()]
        expect_refused_start(member, 'gaveld: expected the path of a file, not its content', 2)


def test_files_may_have_a_byte_order_mark_and_cr_lf_but_must_be_utf_8(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        for option in 'tls-cert', 'peer-cert', 'peer-ca':
            file = file_of(cluster.members[0], option)
            file.write_bytes(file.read_text().replace('\n', ' \r\n').encode('utf-8-sig'))
        saved = file.read_bytes()
        file.write_bytes(saved.decode().encode('utf-16-le'))
        expect_refused_start(cluster.members[0], f'{file.name} is not UTF-8 text', 1)
        file.write_bytes(saved)
        cluster.start()
        assert cluster.members[0].status()['active_alarms'] == []


@pytest.mark.smoke
def test_a_renewal_leaves_connections_open(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.start()
        member = cluster.members[0]
        kept = member.connect()
        assert ask(kept, 'GET', '/v1/status').ok
        renew(member, 'tls-cert', cluster.member_ca.sign('renewed', LOOPBACK))
        renew(member, 'tls-client-ca', cluster.client_ca.file, Authority(cluster.folder / 'next').file)
        assert presented_name(cluster) == 'renewed'
        assert ask(kept, 'GET', '/v1/status').ok


def test_a_broken_file_leaves_the_old_one_in_force(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member = cluster.members[0]
        install(member, 'tls-client-crl', cluster.client_ca.revoke())
        set_option(member, 'advertise', f'https://127.0.0.1:{member.port}')
        cluster.start()
        file, stolen = file_of(member, 'tls-cert'), cluster.client_ca.sign('stolen')
        for text, words in [(file.read_text()[:300], 'tls-cert.pem'),
                            (cluster.member_ca.sign('old', LOOPBACK, ends=-60).read_text(), 'expired at'),
                            (cluster.member_ca.sign('n1', 'DNS:other.example').read_text(), 'in --advertise'),
                            ('', 'contains no PEM certificate')]:
            file.write_text(text)
            await_that('it alarms', lambda: reload_failed(member, words))
            assert presented_name(cluster) == 'n1'
        renew(member, 'tls-client-crl', cluster.client_ca.revoke(stolen))
        assert not cluster.ask_with(cluster.context(stolen)).status
        file_of(member, 'tls-client-crl').write_text('')
        await_that('it names both', lambda: reload_failed(member, 'no PEM certificate; --tls-client-crl'))
        replace(file_of(member, 'tls-client-crl'), cluster.client_ca.revoke())
        replace(file, cluster.member_ca.sign('mended', LOOPBACK))
        await_that('the alarm ends', lambda: not member.status()['active_alarms'])
        assert presented_name(cluster) == 'mended'


def test_a_change_that_lets_clients_pose_as_members_is_rejected(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.start()
        member = cluster.members[0]
        replace(file_of(member, 'peer-ca'), cluster.member_ca.file, cluster.client_ca.file)
        await_that('it alarms', lambda: reload_failed(member, 'a client could impersonate a member'))
        assert len(member.status()['tls']['peers']['authorities']) == 1


def test_a_reload_accepts_other_files_but_no_other_mode(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        member, config = cluster.members[0], cluster.folder / 'config.toml'
        config.write_text(f'tls-cert = "{cluster.member_ca.sign("first", LOOPBACK)}"')
        set_option(member, 'config', config)
        member.context = cluster.context(None)
        cluster.start()
        config.write_text(f'tls-cert = "{cluster.member_ca.sign("second", LOOPBACK)}"')
        member.send(signal.SIGHUP)
        await_log(member, 'event=reloaded')
        assert presented_name(cluster) == 'second'
        third = f'tls = "prefer"\ntls-cert = "{cluster.member_ca.sign("third", LOOPBACK)}"'
        for times, text in enumerate([third, ''], 2):
            config.write_text(text)
            member.send(signal.SIGHUP)
            await_log(member, 'event=reloaded', times)
            assert member.alarm('tls-restart-required')
            assert presented_name(cluster) == 'third' and cluster.ask_with(None).status == 400


def test_an_alarm_is_raised_before_a_certificate_expires(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member = cluster.members[0]
        cluster.start()
        for begins, ends, alarms in [(-300, 15, False), (-300, 13, True), (-5, 3, False), (-7, 1, True),
                                     (-1, 99, False)]:
            renew(member, 'peer-cert', cluster.member_ca.sign('n1', begins=begins * DAY, ends=ends * DAY))

            def is_told() -> bool:
                left = re.findall(r'^gavel_certificate_expires_seconds\{option="--peer-cert"\} (\d+)',
                                  member.ask('GET', '/metrics').body.decode(), re.M)
                return ends * DAY - 600 < int(left[0]) <= ends * DAY

            await_that('the metric tells the end', is_told)
            assert [str(file_of(member, 'peer-cert')) in each['what']
                    and each['alarm'] == 'certificate-expiring'
                    for each in cluster.findings('alarm')] == [True] * alarms, (begins, ends)


def test_a_plaintext_member_reports_nothing_about_tls(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.start()
        assert 'tls' not in cluster.members[0].status()
        assert b'gavel_tls' not in cluster.members[0].ask('GET', '/metrics').body


def test_a_certificate_within_its_grace_is_not_replaced_by_one_that_is_not_yet_valid(run: Run) -> None:
    with TlsCluster(run, 1, ['--peer-cert-grace=72h']) as cluster:
        cluster.secure()
        member = cluster.members[0]
        install(member, 'peer-cert', cluster.member_ca.sign('n1', ends=-60))
        cluster.start()
        replace(file_of(member, 'peer-cert'), cluster.member_ca.sign('n1', begins=DAY))
        await_that('it alarms', lambda: member.alarm('tls-reload-failed'))


def test_one_file_for_both_ports_is_accepted_or_rejected_at_both(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, below = cluster.members[0], Authority(cluster.folder / 'below', parent=cluster.member_ca)
        file = file_of(member, 'tls-cert')
        set_option(member, 'peer-cert', file)
        cluster.start()
        leaf = below.sign('n1', LOOPBACK)
        replace(file, leaf.with_suffix('.crt'), leaf.with_suffix('.key'))
        await_that('it alarms', lambda: reload_failed(member, '--tls-cert: '))
        # No option requires the address of its listener to stay in the certificate.
        assert member.context
        member.context.check_hostname = False
        replace(file, below.sign('n1', 'DNS:gavel1.example'))
        await_that('the alarm ends', lambda: not member.status()['active_alarms'])
        replace(file, below.sign('n2', 'DNS:gavel2.example'))
        await_that('it alarms', lambda: reload_failed(member, '--tls-cert: '))


def test_no_file_is_accepted_that_would_lock_the_member_out(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, root = cluster.members[0], cluster.member_ca
        low = Authority(cluster.folder / 'low', parent=Authority(cluster.folder / 'middle', parent=root))
        install(member, 'peer-cert', low.sign('n1'))
        cluster.start()
        for option, sources, words in [
            ('peer-ca', [root.redated(DAY, 900 * DAY)], 'is issued by a CA that is not yet valid'),
            ('peer-ca', [root.redated(-9 * DAY, -DAY)], 'is issued by a CA that has expired'),
            ('tls-client-ca', [cluster.client_ca.file, low.file], 'is issued by a client CA'),
        ]:
            sound = file_of(member, option).read_text()
            replace(file_of(member, option), *sources)
            await_that('it alarms', lambda: reload_failed(member, words))
            file_of(member, option).write_text(sound)
            await_that('the alarm ends', lambda: not member.status()['active_alarms'])


def test_an_expired_ca_validates_no_renewal_and_hides_no_expiry_alarm(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, old = cluster.members[0], Authority(cluster.folder / 'old')
        install(member, 'peer-ca', old.redated(-9 * DAY, -DAY), cluster.member_ca.redated(-300 * DAY, DAY))
        set_option(member, 'peer-cert', file_of(member, 'tls-cert'))
        cluster.start()
        assert member.alarm('certificate-expired') and member.alarm('certificate-expiring')
        replace(file_of(member, 'tls-cert'), old.sign('n1', LOOPBACK))
        await_that('both ports refuse it', lambda: reload_failed(member, '--peer-cert: ')
                   and reload_failed(member, '--tls-cert: '))


def test_a_longer_grace_puts_no_rejected_file_in_force(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, config = cluster.members[0], cluster.folder / 'config.toml'
        config.touch()
        set_option(member, 'config', config)
        cluster.start()
        replace(file_of(member, 'peer-ca'), cluster.member_ca.redated(DAY, 900 * DAY))
        config.write_text('peer-cert-grace = "72h"')
        member.send(signal.SIGHUP)
        await_log(member, 'event=reloaded')
        assert member.alarm('tls-reload-failed')


def test_an_expired_chain_to_an_old_root_prevents_no_start(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        middle = Authority(cluster.folder / 'middle', parent=cluster.member_ca)
        middle.chain.insert(0, Authority(cluster.folder / 'old').certify(middle, -9 * DAY, -DAY))
        install(cluster.members[0], 'peer-cert', middle.sign('n1'))
        cluster.start()
        assert not cluster.members[0].alarm('peer-certificate-invalid')


def test_a_rejected_renewal_names_the_ca_in_its_chain_that_is_out_of_date(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.start()
        member, root, old = cluster.members[0], cluster.member_ca, Authority(cluster.folder / 'old')
        middle, file = Authority(cluster.folder / 'middle', parent=root), file_of(member, 'tls-cert')
        for extra, issuer, fault, field in [
            (old.certify(middle, -9 * DAY, -DAY), 'old', 'expired at', 'ends'),
            (root.certify(middle, -9 * DAY, -2 * DAY), 'member-ca', 'expired at', 'ends'),
            (old.certify(middle, DAY, 9 * DAY), 'old', 'is not valid until', 'begins'),
        ]:
            date = datetime.fromisoformat(
                json.loads(cluster.gavel(f'cert show {extra} -o json').stdout)[0][field])
            reason = (f'--tls-cert: {file} contains the certificate CN=middle, issued by CN={issuer}, '
                      f'which {fault} {date:%Y-%m-%dT%H:%M:%SZ}')
            middle.chain = [middle.file, extra]
            replace(file, middle.sign('renewed', LOOPBACK))
            await_that(f'it reports "{reason}"', lambda: reload_failed(member, reason))
            assert presented_name(cluster) == 'n1'
        middle.chain = [middle.file]
        renew(member, 'tls-cert', middle.sign('renewed', LOOPBACK))
        await_that('the alarm ends', lambda: not member.status()['active_alarms'])
        assert presented_name(cluster) == 'renewed'
