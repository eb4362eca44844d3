"""A cluster migrates from plaintext to TLS and to new CAs as the doctor advises, while clients are working.
"""
import itertools
import os
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from e2e.tls.helpers import has_alarm_with, plain_members
from support.asking import await_that
from support.authority import Authority, replace
from support.member import Member
from support.run import Run
from support.tls import LOOPBACK, TlsCluster, await_log, install, renew, set_option


@contextmanager
def writers(cluster: TlsCluster) -> Iterator[None]:
    """Runs one writer for each member. No key is written twice, so no write can hide the loss of another."""
    done = threading.Event()

    def write(member: Member) -> None:
        for number in itertools.takewhile(lambda _: not done.wait(0.05), itertools.count()):
            cluster.put(f'{member.name}/{number}', through=member)

    threads = [threading.Thread(target=write, args=[each]) for each in cluster.members]
    before = len(cluster.written)
    for thread in threads:
        thread.start()
    try:
        yield
        await_that('they have written', lambda: len(cluster.written) > before + 30)
    finally:
        done.set()
        for thread in threads:
            thread.join()


@contextmanager
def held_lock(cluster: TlsCluster, **variables: str) -> Iterator[None]:
    gavel = cluster.run.programs / 'gavel'
    holder = subprocess.Popen([gavel, 'lock', 'held', '--', 'sh', '-c', 'echo; exec cat'],
                              env={**os.environ, **cluster.environment(), **variables}, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE)
    try:
        assert holder.stdout and holder.stdout.readline()
        yield
        holder.communicate(timeout=60)
        assert holder.returncode == 0
    finally:
        holder.kill()
        holder.wait()


def restart(cluster: TlsCluster, member: Member, option: str, value: str) -> None:
    member.stop()
    set_option(member, option, value)
    cluster.start()


def test_a_plaintext_cluster_migrates_to_tls(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.start()
        first, *others = cluster.members
        with writers(cluster):
            with held_lock(cluster):
                cluster.secure_peers(first)
                restart(cluster, first, 'peer-tls', 'prefer')
                await_that('it alarms', lambda: has_alarm_with(
                    first, 'plaintext-in-use', 'sources', 'n2, n3'))
                cluster.await_advice('tls-next', '--peer-tls prefer', 'n2, n3')
                for member in others:
                    cluster.secure_peers(member)
                    restart(cluster, member, 'peer-tls', 'prefer')
                cluster.await_advice('tls-next', 'Restart the members one at a time with --peer-tls require')
                for member in cluster.members:
                    restart(cluster, member, 'peer-tls', 'require')
                cluster.await_advice('tls-next', '--tls-client-ca and --tls prefer')
                for member in cluster.members:
                    cluster.secure_clients(member)
                    member.context = None
                    restart(cluster, member, 'tls', 'prefer')
                cluster.await_advice('tls-next', '--tls require would disconnect 127.0.0.1')
            for member in cluster.members:
                member.context = cluster.context(cluster.tester)
            with held_lock(cluster):
                for member in cluster.members:
                    restart(cluster, member, 'tls', 'require')
        cluster.expect_healthy()
        assert cluster.findings('tls-next') == cluster.findings('alarm') == []


def test_a_cluster_migrates_to_other_cas(run: Run) -> None:
    with TlsCluster(run) as cluster:
        cluster.secure()
        # Each new CA has the name of the old one, and issues the same serial numbers.
        members = Authority(cluster.folder / 'new-members', 'member-ca')
        clients = Authority(cluster.folder / 'new-clients', 'client-ca')
        old_members, old_clients = cluster.member_ca, cluster.client_ca
        cluster.start()
        replace(both := cluster.folder / 'both', old_members.file, members.file)
        replace(mine := cluster.folder / 'mine', cluster.tester)
        for member in cluster.members:
            member.context = cluster.context(cluster.tester, old_members, members)
        with writers(cluster), held_lock(cluster, GAVEL_CA=str(both), GAVEL_CERT=str(mine)):
            for member in cluster.members:
                renew(member, 'peer-ca', both)
                renew(member, 'tls-client-ca', old_clients.file, clients.file)
                if member.name == 'n1':
                    cluster.await_advice('ca-next', 'its --peer-ca does not contain the CA CN=member-ca',
                                         'n2, n3')
            cluster.await_advice('ca-next', 'from --peer-ca would disconnect n1, n2, n3')
            cluster.await_advice('ca-next', 'from --tls-client-ca would disconnect tester')
            cluster.tester = clients.sign('tester')
            replace(mine, cluster.tester)
            for member in cluster.members:
                member.context = cluster.context(cluster.tester, old_members, members)
                renew(member, 'peer-cert', members.sign(member.name))
                renew(member, 'tls-cert', members.sign(member.name, LOOPBACK))
            cluster.member_ca = members
            for member in cluster.members:
                renew(member, 'peer-ca', members.file)
                renew(member, 'tls-client-ca', clients.file)
        cluster.expect_healthy()
        assert cluster.findings('ca-next') == cluster.findings('alarm') == []
        assert not cluster.ask_with(cluster.context(old_clients.sign('late'))).status


def test_prefer_tolerates_an_invalid_certificate_and_returns_to_tls(run: Run) -> None:
    with TlsCluster(run, options=['--peer-tls=prefer']) as cluster:
        cluster.secure()
        first, _, third = cluster.members
        install(third, 'peer-cert', cluster.member_ca.sign('n3', ends=-60))
        cluster.start()
        cluster.await_advice('tls-next', '--peer-tls require would disconnect n1, n2, n3')
        assert plain_members(first) == ['n3']
        await_log(first, 'its certificate has expired')
        renew(third, 'peer-cert', cluster.member_ca.sign('n3'))
        await_that('nobody speaks plain', lambda: not any(map(plain_members, cluster.members)))
        cluster.expect_healthy()


def test_prefer_switches_to_tls_when_a_certificate_becomes_valid(run: Run) -> None:
    with TlsCluster(run, options=['--peer-tls=prefer']) as cluster:
        cluster.secure()
        install(cluster.members[2], 'peer-cert', cluster.member_ca.sign('n3', begins=8))
        cluster.start()
        await_log(cluster.members[0], 'its certificate is not yet valid')
        await_that('n3 speaks plain', lambda: plain_members(cluster.members[0]))
        await_that('nobody speaks plain', lambda: not any(map(plain_members, cluster.members)))
