"""These tests cover revocation lists in the CA file, and tokens that are meant for a proxy."""
from e2e.clients.driver import LANGUAGES, Driver, SharedSetup, at_one_member, endpoints_of, for_each_language
from e2e.clients.test_credential_files import CA, SecuredCluster, Table, variables_for
from support.authority import DAY
from support.run import Run


def test_a_revoked_member_is_rejected_or_else_causes_one_warning(run: Run) -> None:
    with SecuredCluster(run) as cluster:
        cluster.start_secured()
        usual, issuer = Table(cluster).usual, cluster.member_issuer
        certificate = cluster.member_certificate.with_suffix('.crt')
        other = issuer.sign('other').with_suffix('.crt')
        lists = {'others': issuer.revoke(other, due=-DAY).read_bytes(),
                 'member': issuer.revoke(certificate, due=-DAY).read_bytes(),
                 'issuer': cluster.member_ca.revoke(issuer.file).read_bytes()}
        for revoked, listed in lists.items():
            (cluster.folder / revoked).mkdir()
            for file, contents in {**usual, CA: usual[CA] + listed}.items():
                (cluster.folder / revoked / file).write_bytes(contents)

        def check(language: str) -> None:
            for revoked in lists:
                variables = variables_for(cluster.folder / revoked, endpoints_of(cluster))
                with Driver(cluster, language, variables) as driver:
                    driver.send('cache', prefix='', timeout=15 if revoked == 'others' else 2)
                    if language != 'go':
                        driver.take('opened')
                        driver.ask('session', ttl=15)
                        assert driver.log().count('revocation list') == 1
                    elif revoked == 'others':
                        driver.take('opened')
                    else:
                        assert 'revoked' in driver.take('ended')['message']

        for_each_language(check, [each for each in LANGUAGES if each in ('javascript', 'go')])


@at_one_member
def test_a_token_of_another_form_is_sent_as_it_is(setup: SharedSetup) -> None:
    file = setup.cluster.folder / f'{setup.language}.token'
    file.write_text('For.A-Proxy\n')
    driver = setup.driver(GAVEL_TOKEN_FILE=str(file))
    sent = driver.faults.script()
    driver.ask('get', key='a')
    assert sent and b'Bearer For.A-Proxy\r\n' in sent[0]
