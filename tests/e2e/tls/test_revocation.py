"""These tests cover which certificates a revocation list applies to."""
import signal
import ssl
from itertools import permutations
from pathlib import Path

from e2e.tls.helpers import STREAM, has_alarm_with, read_until, reload_failed
from support.asking import await_that
from support.authority import DAY, Authority, replace
from support.levels import NEWEST
from support.member import Member
from support.run import Run
from support.tls import (LOOPBACK, TlsCluster, await_log, expect_refused_start, file_of, install, read_all,
                         renew, set_option)


def passes(cluster: TlsCluster, certificate: Path, member: Member | None = None) -> bool:
    return cluster.ask_with(cluster.context(certificate), member=member).ok


def test_a_list_of_either_port_applies_to_both(run: Run) -> None:
    for one_ca in False, True:
        with TlsCluster(run, 1) as cluster:
            member = cluster.members[0]
            if one_ca:
                cluster.client_ca, cluster.tester = cluster.member_ca, cluster.member_ca.sign('tester')
                set_option(member, 'peer-names', 'n1,n2')
            cluster.secure()
            stolen = [cluster.client_ca.sign('client'), cluster.member_ca.sign('n2'),
                      cluster.member_ca.sign('n2', extension='extendedKeyUsage=serverAuth')]
            cluster.start()
            assert all(passes(cluster, each) for each in stolen)
            cluster.client_ca.revoke(stolen[0])
            lists = cluster.member_ca.revoke(*stolen[1:]), cluster.client_ca.revoke()
            for option in 'peer-crl', 'tls-client-crl':
                cluster.stop()
                set_option(member, 'peer-crl')
                install(member, option, *lists)
                cluster.start()
                assert not any(passes(cluster, each) for each in stolen), (one_ca, option)


def test_a_ca_stays_revoked_when_those_below_it_are_trusted(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        root = cluster.client_ca
        middle = Authority(cluster.folder / 'middle', parent=root)
        low = Authority(cluster.folder / 'low', parent=middle)
        install(cluster.members[0], 'tls-client-ca', root.file, middle.file, low.file)
        cluster.start()
        assert passes(cluster, certificate := low.sign('client'))
        renew(cluster.members[0], 'tls-client-ca', root.file, middle.file, low.file, root.revoke(middle.file))
        assert not passes(cluster, certificate)


def test_an_old_list_revokes_nothing_of_a_new_ca_with_its_name(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        old, new = cluster.client_ca, Authority(cluster.folder / 'new', 'client-ca')
        new.sign('first')
        # Both certificates are the second that their CAs sign, so they have the same serial number.
        stolen, issuing = old.sign('stolen'), Authority(cluster.folder / 'issuing', parent=new)
        install(cluster.members[0], 'tls-client-ca', old.file, new.file, issuing.file, old.revoke(stolen))
        cluster.start()
        assert passes(cluster, issuing.sign('client')) and not passes(cluster, stolen)
        for trusted in new, issuing:
            renew(cluster.members[0], 'tls-client-ca', trusted.file, *[old.file] * (trusted is issuing),
                  old.folder / 'list.crl')
            assert passes(cluster, issuing.sign('client'))


def test_an_alarm_names_the_file_of_an_overdue_or_untrusted_list(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member = cluster.members[0]
        install(member, 'peer-crl', Authority(cluster.folder / 'other').revoke())
        install(member, 'peer-ca', cluster.member_ca.file, cluster.member_ca.revoke(due=-DAY))
        cluster.start()
        await_that('it alarms', lambda: has_alarm_with(member, 'crl-overdue', 'file', '(--peer-ca)')
                   and has_alarm_with(member, 'crl-untrusted', 'file', '(--peer-crl)'))


def test_a_reload_rejects_a_forged_list_and_a_revoked_certificate(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, stolen = cluster.members[0], cluster.member_ca.sign('n1')
        install(member, 'tls-client-crl', cluster.member_ca.revoke(stolen))
        cluster.start()
        replace(file_of(member, 'tls-client-crl'), Authority(cluster.folder / 'forger', 'member-ca').revoke())
        replace(file_of(member, 'peer-cert'), stolen)
        await_that('it alarms', lambda: reload_failed(member, 'is not signed by its CA')
                   and reload_failed(member, '--peer-cert: '))
        assert not passes(cluster, stolen)


def test_a_new_list_applies_despite_a_stray_one_and_to_a_certificate_reloaded_with_it(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, stolen = cluster.members[0], cluster.member_ca.sign('n1')
        install(member, 'peer-crl', cluster.member_ca.revoke())
        cluster.start()
        namesake = Authority(cluster.folder / 'old', 'member-ca')
        lists = namesake.revoke(), cluster.member_ca.revoke(stolen)
        member.send(signal.SIGSTOP)
        replace(file_of(member, 'peer-crl'), *lists)
        replace(file_of(member, 'peer-cert'), stolen)
        member.send(signal.SIGCONT)
        await_that('it alarms', lambda: reload_failed(member, '--peer-cert: '))
        assert not passes(cluster, stolen)


def test_a_forged_list_of_the_other_port_prevents_a_start(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, forged = cluster.members[0], Authority(cluster.folder / 'forger', 'client-ca').revoke()
        for option in 'peer-crl', 'tls-client-crl':
            install(member, option, forged)
            expect_refused_start(member, 'is not signed by its CA')


def test_a_revoked_certificate_replaces_no_expired_one(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, stolen = cluster.members[0], cluster.member_ca.sign('n1', LOOPBACK)
        install(member, 'peer-crl', cluster.member_ca.revoke(stolen))
        install(member, 'tls-cert', cluster.member_ca.sign('n1', LOOPBACK, ends=-60))
        assert member.context
        member.context.check_hostname, member.context.verify_mode = False, ssl.CERT_NONE
        cluster.start()
        replace(file_of(member, 'tls-cert'), stolen)
        await_that('it alarms', lambda: reload_failed(member, '--tls-cert: '))


def test_a_list_applies_to_the_cas_of_the_other_port(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, root = cluster.members[0], cluster.client_ca
        middle = Authority(cluster.folder / 'middle', parent=root)
        low = Authority(cluster.folder / 'low', parent=middle)
        install(member, 'tls-client-ca', root.file, middle.file, low.file)
        install(member, 'peer-crl', root.revoke(middle.file))
        cluster.start()
        assert not passes(cluster, low.sign('client'))


def test_no_other_certificate_of_a_ca_hides_its_revocation(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, root = cluster.members[0], cluster.client_ca
        middle = Authority(cluster.folder / 'middle', parent=root)
        twin, low = root.certify(middle, -9 * DAY, -DAY), Authority(cluster.folder / 'low', parent=middle)
        install(member, 'tls-client-crl', root.revoke(middle.file))
        cluster.start()
        for files in permutations([twin, middle.file]):
            renew(member, 'tls-client-ca', root.file, *files, low.file)
            assert not passes(cluster, middle.sign('client')) and not passes(cluster, low.sign('client'))


def test_an_expired_ca_in_its_chain_keeps_no_revoked_client_connected(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, root = cluster.members[0], cluster.client_ca
        middle = Authority(cluster.folder / 'middle', parent=root)
        middle.chain.insert(0, root.certify(middle, -9 * DAY, -DAY))
        install(member, 'tls-client-crl', root.revoke())
        cluster.start()
        with cluster.dial(cluster.context(middle.sign('client'))) as thief:
            thief.sendall(STREAM)
            read_until(thief, b' 200 ')
            renew(member, 'tls-client-crl', root.revoke(middle.file))
            thief.settimeout(10)  # The timeout is shorter than the interval of bookmarks.
            read_all(thief)


def test_a_reissued_root_keeps_its_revocations(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, root = cluster.members[0], cluster.client_ca
        middle = Authority(cluster.folder / 'middle', parent=root)
        bound = root.certify(middle, -DAY, 99 * DAY, 'authorityKeyIdentifier=keyid,issuer:always')
        install(member, 'tls-client-ca', root.redated(-DAY, 900 * DAY), bound)
        install(member, 'tls-client-crl', root.revoke())
        cluster.start()
        assert passes(cluster, certificate := middle.sign('client'))
        renew(member, 'tls-client-crl', root.revoke(bound))
        assert not passes(cluster, certificate)


def test_a_ca_file_alone_does_not_revoke_the_member(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, root = cluster.members[0], cluster.member_ca
        middle = Authority(cluster.folder / 'middle', parent=root)
        superseded = root.certify(middle, -DAY, 99 * DAY)
        install(member, 'peer-cert', middle.sign('n1'))
        install(member, 'peer-crl', root.revoke(superseded))
        cluster.start()
        middle.chain.append(superseded)
        renew(member, 'peer-cert', middle.sign('n1'))
        # The list is issued again, with the same entries.
        replace(file_of(member, 'peer-ca'), root.file, superseded, root.revoke(due=40 * DAY))
        await_that('it alarms', lambda: reload_failed(member, '--peer-cert: '))


def test_the_list_of_a_ca_with_the_same_name_does_not_hide_a_forged_one(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, old = cluster.members[0], cluster.client_ca
        new, forger = (Authority(cluster.folder / each, 'client-ca') for each in ('new', 'forger'))
        install(member, 'tls-client-ca', old.file, new.file)
        install(member, 'tls-client-crl', old.revoke(), new.revoke(stolen := new.sign('stolen')))
        cluster.start()
        replace(file_of(member, 'tls-client-crl'), old.revoke(), forger.revoke())
        await_that('it alarms', lambda: reload_failed(member, 'is not signed by its CA'))
        assert not passes(cluster, stolen)


def test_a_start_accepts_the_list_of_a_ca_that_only_the_client_port_still_trusts(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member, old = cluster.members[0], Authority(cluster.folder / 'old', 'member-ca')
        install(member, 'tls-client-ca', cluster.client_ca.file, old.file)
        install(member, 'peer-crl', old.revoke())
        cluster.start()
        assert member.status()['active_alarms'] == []


def test_the_certificate_of_the_client_port_is_checked_against_every_list(run: Run) -> None:
    with TlsCluster(run, 1, ['--peer-names=n1']) as cluster:
        cluster.secure()
        member = cluster.members[0]
        stolen = {each: each.sign('web', LOOPBACK) for each in (cluster.client_ca, cluster.member_ca)}
        install(member, 'tls-client-crl', *(each.revoke(stolen[each]) for each in stolen))
        cluster.start()
        for certificate in stolen.values():
            replace(file_of(member, 'tls-cert'), certificate)
            await_that('it alarms', lambda: reload_failed(member, 'tls-cert.pem is revoked'))
            renew(member, 'tls-cert', cluster.member_ca.sign('n1', LOOPBACK))
            await_that('the alarm ends', lambda: not member.status()['active_alarms'])


def test_a_removed_members_key_is_rejected_on_both_ports_and_a_new_key_joins(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        cluster.start()
        first, second, removed = cluster.members
        old = [file_of(removed, 'peer-cert'), file_of(removed, 'tls-cert')]
        await_that('the level has risen', lambda: removed.status()['format_level'] == NEWEST)
        await_log(removed, 'event=member-keys-recorded')
        assert all(passes(cluster, each) for each in old)
        with cluster.dial(cluster.context(old[0])) as stream:
            stream.sendall(STREAM)
            read_until(stream, b'\r\n\r\n')

            removed.stop()
            await_that('it is removed', lambda: cluster.gavel('member rm n3').returncode == 0)

            read_all(stream)
        assert not any(passes(cluster, each) for each in old)
        removed.start()
        assert removed.wait() == 0, 'it still learns of its removal'
        cluster.members.remove(removed)

        # Without client certificates, only the peer port sees the key.
        set_option(first, 'tls-client-ca')
        first.stop()
        second.stop()
        cluster.start()
        assert not any(passes(cluster, each, second) for each in old)
        joiner = cluster.add()
        for name, value in {'name': 'n3', 'join': f'https://127.0.0.1:{first.port}'}.items():
            joiner.set_option(name, value)
        cluster.secure_peers(joiner)
        install(joiner, 'peer-cert', old[0])
        joiner.start()
        await_log(first, 'create one with a new key')
        assert not joiner.ask('GET', '/readyz').ok

        renew(joiner, 'peer-cert', cluster.member_ca.sign('n3'))
        await_that('it votes', lambda: joiner.status()['role'] in ('follower', 'leader'))
