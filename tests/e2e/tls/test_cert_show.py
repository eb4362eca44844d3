"""These tests cover what `gavel cert show` reads, and what it reports for other files."""
import ssl
import textwrap
from datetime import datetime

from e2e.tls.cert_folder import NEW_KEY, CertFolder
from support.run import Run


def two_certificates(work: CertFolder) -> list[str]:
    return [(work.folder / made['file']).read_text() for made in work.cert('ca')]


def test_it_reports_the_same_as_openssl(run: Run) -> None:
    with CertFolder(run) as work:
        work.openssl(f'req -x509 {NEW_KEY} -utf8 -subj /O=o/CN=Zoë -days 200000 -keyout key -out crt',
                     '-addext', 'subjectAltName=DNS:*.a.test,IP:::1,URI:spiffe://a/b,email:a@a.test')
        lines = work.openssl('x509 -in crt -noout -serial -sha256 -fingerprint -dates -dateopt iso_8601')
        told = dict(line.split('=') for line in lines.splitlines())
        [shown] = work.cert('show crt')
        for ours, theirs in ('begins', 'notBefore'), ('ends', 'notAfter'):
            assert datetime.fromisoformat(shown.pop(ours)) == datetime.fromisoformat(told[theirs])
        whole = r'CN=Zo\C3\AB,O=o'
        assert shown == {'name': 'Zoë', 'subject': whole, 'issuer': whole, 'is_ca': True, 'state': 'current',
                         'dns_names': ['*.a.test'], 'ip_addresses': ['::1'], 'uris': ['spiffe://a/b'],
                         'serial': told['serial'], 'sha256': told['sha256 Fingerprint'].replace(':', '')}
        work.openssl('x509 -in crt -key key -days -1 -out crt')
        assert work.cert('show crt')[0]['state'] == 'expired'


def test_reformatted_and_concatenated_files_read_like_clean_ones(run: Run) -> None:
    with CertFolder(run) as work:
        first, second = two_certificates(work)
        both, key = first + second, (work.folder / 'certs/member-ca.key').read_text()
        clean = work.cert('show certs/member-ca.crt') + work.cert('show certs/client-ca.crt')
        texts = [both, both.replace('\n', '\r\n'), both.replace('\n', ' \n'), f'{first}\n{second.strip()}',
                 f'\ufeff{first}\ufeff{second}', f'# BEGIN, END\n{first}{key}subject=two\n{second}the end']
        for saved in [text.encode() for text in texts]:
            (work.folder / 'saved').write_bytes(saved)
            assert work.cert('show saved') == clean, saved
        assert work.call('show', '-', '-o', 'value', fed=both).stdout.split() == [
            each['sha256'] for each in clean]


def test_an_invalid_file_is_rejected_with_the_cause(run: Run) -> None:
    with CertFolder(run) as work:
        first, second = two_certificates(work)
        lines, after = second.splitlines(keepends=True), first.count('\n') + 1
        malformed = 'has an incomplete or malformed PEM block'
        for text, cause in [
                ('', 'contains no PEM certificate'),
                (first + ''.join(lines[:-1]), malformed),
                (first + ''.join(lines[:-1]) + first, malformed),
                (first + '-----BEGIN ', malformed),
                (first + ''.join(lines[1:]), malformed),
                (first + '# ' + second, malformed),
                (first + second.replace('\nM', '\n!', 1), malformed),
                (first + ''.join(lines[:2] + lines[3:]), f'has a corrupt certificate at line {after}'),
                (first.replace('CERT', 'TRUSTED CERT'), 'has a block at line 1 that is not a plain'),
                (first + second.replace('CERTIFICATE', 'PKCS7'), f'has a block at line {after} that'),
                (first + second.replace(' ', '\xa0'), malformed),
                (first + textwrap.indent(second, '\t  '), f'{malformed} (read 1 of 2)'),
                (first.strip() + second, malformed),
                (first.replace('\n', ' '), malformed),
                (first.replace('\n', '\r'), malformed),
                (ssl.DER_cert_to_PEM_cert(2 * ssl.PEM_cert_to_DER_cert(first)), 'has a corrupt certificate'),
                (first + 2**20 * ' ', 'is larger than 1 MiB')]:
            (work.folder / 'saved').write_text(text.replace('\n', '\r\n'))
            work.expect_refusal('show saved', f'saved {cause}')
        work.expect_refusal('show certs/member-ca.key', 'contains a private key but no certificate')
        work.openssl('x509 -in certs/member-ca.crt -outform der -out der')
        work.expect_refusal('show der', 'der is in DER')
        work.expect_refusal('show nothing', 'cannot read nothing')
        for saved in first.encode('utf-16'), first.encode('utf-16-be'), first.encode() + b'# B\xfcro':
            (work.folder / 'saved').write_bytes(saved)
            work.expect_refusal('show saved', 'saved is not UTF-8 text')
        key = (work.folder / 'certs/member-ca.key').read_text()
        assert work.call('show', '--', key).stderr == 'gavel: expected a file name, not PEM data\n'


def test_the_table_limits_the_length_of_each_row(run: Run) -> None:
    with CertFolder(run) as work:
        hosts = ','.join(f'DNS:host-{at}.test' for at in range(200))
        work.openssl(f'req -x509 {NEW_KEY} -keyout key -out crt -subj /O=o -addext subjectAltName={hosts}')
        row = work.call('show', 'crt').stdout.splitlines()[1]
        assert row.startswith('O=o ') and len(row) < 200, row
        assert len(work.cert('show crt')[0]['dns_names']) == 200


def test_a_name_cannot_inject_terminal_escapes(run: Run) -> None:
    with CertFolder(run) as work:
        work.openssl(f'req -x509 {NEW_KEY} -keyout key -out crt -subj', '/CN=a\x1b[2J\nb')
        assert work.call('show', 'crt').stdout.splitlines()[1].startswith(r'a\x1b[2J\nb ')
        assert work.cert('show crt')[0]['name'] == 'a\x1b[2J\nb'
