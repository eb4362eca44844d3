"""These tests cover revocation lists in the CA file, tokens for a proxy, and empty token files."""
import base64
import functools
import ssl
import time

from e2e.clients.driver import (Driver, SharedSetup, at_one_member, b64, endpoints_of, for_each_language,
                                in_one_cluster)
from e2e.clients.test_credential_files import CA, SecuredCluster, Table, variables_for
from support.access import AccessCluster
from support.asking import await_that
from support.authority import DAY
from support.proxy import Fault
from support.run import Run


def test_a_revoked_member_is_rejected(run: Run) -> None:
    with SecuredCluster(run) as cluster:
        cluster.start_secured()
        usual, issuer = Table(cluster).usual, cluster.member_issuer
        certificate = cluster.member_certificate.with_suffix('.crt')
        other = issuer.sign('other').with_suffix('.crt')
        lists = {'others': issuer.revoke(other, due=-DAY).read_bytes(),
                 'member': issuer.revoke(certificate, due=-DAY).read_bytes(),
                 'issuer': cluster.member_ca.revoke(issuer.file).read_bytes()}
        der = base64.b64decode(b''.join(lists['member'].splitlines()[1:-1]))
        lists['corrupt'] = ssl.DER_cert_to_PEM_cert(der[:-9]).replace('CERTIFICATE', 'X509 CRL').encode()
        for revoked, listed in lists.items():
            (cluster.folder / revoked).mkdir()
            for file, contents in {**usual, CA: usual[CA] + listed}.items():
                (cluster.folder / revoked / file).write_bytes(contents)

        def check(language: str) -> None:
            for revoked in lists:
                variables = variables_for(cluster.folder / revoked, endpoints_of(cluster))
                with Driver(cluster, language, variables) as driver:
                    driver.send('cache', prefix='', timeout=15 if revoked == 'others' else 2)
                    if revoked == 'others':
                        driver.take('opened')
                    elif revoked == 'corrupt':
                        assert driver.take('ended')['code'] == 'bad-file'
                    else:
                        assert 'revoked' in driver.take('ended')['message']

        for_each_language(check)


@at_one_member
def test_a_token_of_another_form_is_sent_as_it_is(setup: SharedSetup) -> None:
    file = setup.cluster.folder / f'{setup.language}.token'
    file.write_text('For.A-Proxy\n')
    driver = setup.driver(GAVEL_TOKEN_FILE=str(file))
    sent = driver.faults.script()
    driver.ask('get', key='a')
    assert sent and b'Bearer For.A-Proxy\r\n' in sent[0]


@at_one_member
def test_an_empty_token_file_works_with_one_warning_in_an_open_cluster(setup: SharedSetup) -> None:
    for number, text in enumerate(('', '\n')):
        file = setup.cluster.folder / f'{setup.language}-{number}.token'
        file.write_text(text)
        driver = setup.driver(GAVEL_TOKEN_FILE=str(file))
        sent = driver.faults.script()
        driver.hold(f'{setup.prefix}deploy')
        assert driver.end() is None
        await_that('a warning is logged', driver.log, 5)
        assert driver.log().count(f'{file} is empty') == 1
        assert sent and not any(b'authorization' in request.lower() for request in sent)


@functools.partial(in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                   start=AccessCluster.deny_by_default)
def test_an_empty_token_file_is_the_cause_of_a_denial_only_until_it_has_held_a_token(
        setup: SharedSetup) -> None:
    cluster, key = setup.cluster, f'{setup.prefix}a'
    assert isinstance(cluster, AccessCluster)
    token = cluster.enrol(setup.language, {'config': setup.prefix, 'allow': ['read', 'write']}).token
    file = cluster.folder / f'{setup.language}.token'
    file.touch()
    driver = setup.driver(GAVEL_TOKEN_FILE=str(file))
    driver.ask('sleep', seconds=0)  # The start of the process must not count.
    began = time.monotonic()
    done = driver.ask('put', key=key, value=b64(b'v'))
    assert done['code'] == 'bad-file' and str(file) in done['message'] and done['heard'] - began < 2.5

    def fill_the_file(_: bytes) -> Fault:
        file.write_text(token)
        return Fault.NONE

    driver.faults.choose = fill_the_file
    assert 'error' not in driver.ask('put', key=key, value=b64(b'v'))
    driver.faults.script()
    file.write_text('')
    assert 'error' not in driver.ask('put', key=key, value=b64(b'v'))
    assert driver.ask('get', key='elsewhere')['code'] == 'forbidden'
