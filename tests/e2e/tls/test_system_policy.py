"""Gavel only narrows the ciphers and protocol versions that the system's openssl.cnf allows."""
import subprocess

import pytest

from support.run import Run
from support.tls import TlsCluster, expect_refused_start

AES_256 = ('CipherString = ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES256-SHA384',
           'Ciphersuites = TLS_AES_256_GCM_SHA384:TLS_AES_128_CCM_SHA256')
CHACHA = 'CipherString = ECDHE+CHACHA20', 'Ciphersuites = TLS_CHACHA20_POLY1305_SHA256'
UNUSABLE = 'CipherString = ECDHE-ECDSA-AES256-SHA384', 'Ciphersuites = TLS_AES_128_CCM_SHA256'
TLS_1_2 = {'ECDHE-ECDSA-AES128-GCM-SHA256', 'ECDHE-ECDSA-AES256-GCM-SHA384', 'ECDHE-ECDSA-CHACHA20-POLY1305'}
TLS_1_3 = {'TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'}
NEVER_ACCEPTED = {'ECDHE-ECDSA-AES256-SHA384', 'TLS_AES_128_CCM_SHA256'}


def policy(cluster: TlsCluster, name: str, *lines: str) -> dict[str, str]:
    """Returns the environment of a program on a system with these settings."""
    file = cluster.folder / f'{name}.cnf'
    file.write_text('\n'.join(['openssl_conf = init', '[init]', 'ssl_conf = ssl', '[ssl]',
                               'system_default = policy', '[policy]', *lines, '']))
    return {'OPENSSL_CONF': str(file)}


def accepted_ciphers(cluster: TlsCluster, port: int) -> set[str]:
    certificate = cluster.member_ca.sign('n1')

    def is_accepted(cipher: str) -> bool:
        offer = ['-tls1_3', '-ciphersuites'] if cipher.startswith('TLS_') else ['-tls1_2', '-cipher']
        ran = subprocess.run(['openssl', 's_client', '-connect', f'127.0.0.1:{port}', '-cert', certificate,
                              *offer, cipher], stdin=subprocess.DEVNULL, capture_output=True, timeout=60)
        return f'Cipher is {cipher}\n'.encode() in ran.stdout

    return set(filter(is_accepted, TLS_1_2 | TLS_1_3 | NEVER_ACCEPTED))


@pytest.mark.parametrize('lines, expected', [
    pytest.param(('MinProtocol = TLSv1', 'CipherString = ALL'), TLS_1_2 | TLS_1_3, id='lax'),
    pytest.param(AES_256, {'ECDHE-ECDSA-AES256-GCM-SHA384', 'TLS_AES_256_GCM_SHA384'}, id='aes-256'),
    pytest.param(('MinProtocol = TLSv1.3',), TLS_1_3, id='minimum-version'),
    pytest.param(UNUSABLE[:1], TLS_1_3, id='nothing-for-tls-1.2'),
])
def test_both_ports_accept_only_what_the_system_and_gavel_allow(run: Run, lines, expected) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        member = cluster.members[0]
        member.environment = policy(cluster, 'member', *lines)
        cluster.start()
        assert accepted_ciphers(cluster, member.port) == expected
        assert accepted_ciphers(cluster, member.peer_port) == expected & TLS_1_3


def test_the_cli_offers_only_what_its_system_allows(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.members[0].environment = policy(cluster, 'member', *AES_256)
        cluster.start()
        for highest in 'MaxProtocol = TLSv1.2', 'MaxProtocol = TLSv1.3':
            assert cluster.gavel('status', **policy(cluster, 'cli', highest, *AES_256)).returncode == 0
            refused = cluster.gavel('status', **policy(cluster, 'cli', highest, *CHACHA))
            assert refused.returncode != 0 and 'handshake' in refused.stderr, refused
        refused = cluster.gavel('status', **policy(cluster, 'cli', *UNUSABLE))
        assert refused.returncode != 0 and 'openssl.cnf' in refused.stderr, refused


@pytest.mark.parametrize('lines', [pytest.param(UNUSABLE, id='no-cipher'),
                                   pytest.param(('MaxProtocol = TLSv1.2',), id='no-tls-1.3-for-peers')])
def test_a_member_does_not_start_under_a_policy_that_leaves_no_cipher(run: Run, lines) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.members[0].environment = policy(cluster, 'member', *lines)
        expect_refused_start(cluster.members[0], 'openssl.cnf')
