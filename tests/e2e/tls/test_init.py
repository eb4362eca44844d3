"""`gavel init` and `gavel member init` write all that a secure cluster needs."""
import datetime
import json
import os
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

import pytest

from support.asking import await_that
from support.namespaces import LOOPBACK
from support.ports import free_ports, release_ports


class Administrator(ExitStack):
    """Has a home folder, and runs gavel and the members in it."""

    def __init__(self, run):
        super().__init__()
        self.home = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.environment = {'PATH': f'{run.programs}:{os.environ["PATH"]}', 'HOME': str(self.home)}
        self.environment |= {name: os.environ[name] for name in os.environ if name.endswith('SAN_OPTIONS')}

    def call(self, *words):
        return subprocess.run(words, cwd=self.home, env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=60, umask=0)

    def gavel(self, line):
        ran = self.call('gavel', *line.split())
        assert ran.returncode == 0, ran.stderr
        return ran.stdout.strip()

    def place(self, host='127.0.0.1'):
        ports = free_ports(2)
        self.callback(release_ports, ports)
        return f'{host}:{ports[0]}:{ports[1]}'

    def start(self, name, *options, cluster='prod'):
        data = tempfile.mkdtemp(dir=self.enter_context(tempfile.TemporaryDirectory()))
        member = subprocess.Popen(
            ['gaveld', f'--config={cluster}/hosts/{name}/gaveld.toml', f'--data-dir={data}', *options],
            cwd=self.home, env=self.environment)
        self.callback(member.wait)
        self.callback(member.kill)
        return member

    def files(self):
        return {str(path.relative_to(self.home)): path.is_file() and path.read_bytes()
                for path in self.home.rglob('*')}

    def expect_refusal(self, code, *words):
        before = self.files()
        ran = self.call('gavel', *words)
        assert (ran.returncode, ran.stdout) == (code, ''), (words, ran.stderr)
        assert self.files() == before, words


@pytest.fixture
def admin(run):
    with Administrator(run) as opened:
        yield opened


@pytest.mark.smoke
def test_the_folders_start_a_cluster_that_admits_only_its_administrator(admin):
    members = json.loads(admin.gavel(
        f'init prod n1={admin.place()},n2={admin.place()} n3={admin.place()} -o json'))
    for member in members:
        admin.start(member['name'])
    admin.gavel('--cluster prod wait cluster --voters 3')
    admin.gavel('--cluster prod lock deploy -- true')
    assert admin.gavel('--cluster prod access status -o value') == 'admin'
    await_that('it is healthy', lambda: admin.call('gavel', '--cluster=prod', 'doctor').returncode == 0)

    url = members[0]['client_address']
    anonymous = admin.call('gavel', f'--endpoint={url}', '--ca=prod/certs/member-ca.crt', 'put', 'a', 'b')
    assert 'forbidden' in anonymous.stderr
    plaintext = admin.call('gavel', f'--endpoint={url.replace("https", "http")}', 'get', 'a')
    assert 'tls-required' in plaintext.stderr


def test_a_host_gets_no_secret_but_its_own_key_and_other_users_get_nothing(admin):
    members = json.loads(admin.gavel(
        'init prod n1=A.example n2=10.0.0.2 n3=[2001:db8::3] --alias lb.example --days 30 -o json'))
    folder = admin.home / 'prod'
    assert not [path for path in (folder, *folder.rglob('*')) if path.stat().st_mode & 0o077]
    secret = (folder / 'admin.token').read_text().strip().split('_')[-1]
    assert [each['peer_address'] for each in members] == [
        'a.example:7500', '10.0.0.2:7500', '[2001:db8::3]:7500']
    for member in members:
        files = {path.name: path.read_text() for path in (admin.home / member['folder']).iterdir()}
        assert [name for name, text in files.items() if 'PRIVATE KEY' in text] == ['member.key']
        assert not any(secret in text for text in files.values())
        [certificate] = json.loads(admin.gavel(f'cert show {member["folder"]}/member.crt -o json'))
        assert certificate['ends'] == member['expires'] and 'lb.example' in certificate['dns_names']
        left = datetime.datetime.fromisoformat(member['expires']) - datetime.datetime.now(datetime.UTC)
        assert left.days == 29
        checked = admin.call('gaveld', f'--config={member["folder"]}/gaveld.toml', '--check-config')
        assert (checked.returncode, checked.stderr) == (0, '')
    assert len({(admin.home / each['folder'] / 'member.key').read_text() for each in members}) == 3


def test_invalid_names_and_hosts_are_refused_and_leave_nothing(admin):
    for members in (
            [], [''], ['n1'], ['n1='], ['=a'], ['N1=a'], ['/n1=a'], ['../n1=a'], ['n' * 64 + '=a'],
            ['n1=a', ''], ['n1=a b'], ['n1=a"b'], ['n1=10.0.0.256'], ['n1=0.0.0.0'], ['n1=https://a'],
            ['n1=a:7500'], ['n1=a:7400:'], ['n1=a:0:7500'], ['n1=a:7400:7400'], ['n1=a:7400:70000'],
            ['n1=a', 'n1=b'], ['n1=a', 'n2=A.'], ['n1=a', 'n2=a:7500:7501'], ['n1=localhost', 'n2=b'],
            [f'n{number}=h{number}' for number in range(8)], ['n1=a', '--alias', ''],
            ['n1=a', '--dir', ''], ['n1=a', '--days=0'], ['n1=a', '--endpoint=http://a']):
        admin.expect_refusal(2, 'init', 'prod', *members)
    for cluster in '', '/prod', '..', 'n0=z':
        admin.expect_refusal(2, 'init', cluster, 'n1=a')


def test_neither_a_folder_nor_a_named_cluster_is_overwritten(admin):
    admin.gavel('init prod n1=a')
    admin.expect_refusal(125, 'init', 'prod', 'n1=a')
    admin.expect_refusal(125, 'init', 'other', 'n1=a', '--dir=prod')
    admin.expect_refusal(125, 'init', 'prod', 'n1=a', '--dir=other')
    admin.call('rm', '-r', 'prod')
    admin.expect_refusal(125, 'init', 'prod', 'n1=b')
    admin.gavel('init prod n1=a')


@pytest.mark.namespace(LOOPBACK)
@pytest.mark.parametrize('setting, hosts', [('bindv6only', ['127.0.0.1', '[::1]']),
                                            ('conf/all/disable_ipv6', ['127.0.0.1'])])
def test_a_member_listens_on_each_protocol_that_its_host_has(admin, setting, hosts):
    Path('/proc/sys/net/ipv6', setting).write_text('1')
    admin.gavel(f'init prod n1=10.0.0.1 --endpoints {",".join(hosts)}')
    admin.start('n1')
    for host in hosts:
        admin.gavel(f'--cluster prod --endpoint {host} wait cluster --voters 1')


def start_single_member(admin, cluster='prod'):
    place = admin.place()
    admin.gavel(f'init {cluster} n1={place} --alias lb.example')
    admin.start('n1', cluster=cluster)
    admin.gavel(f'--cluster {cluster} wait cluster --voters 1')
    return place


def test_a_further_member_joins_and_a_replacement_gets_a_new_key(admin):
    start_single_member(admin)
    place, keys = admin.place(), set()
    for _ in range(2):
        folder = admin.gavel(f'--cluster prod member init n2={place} -o value')
        keys.add((admin.home / folder / 'member.key').read_text())
        assert 'lb.example' in admin.gavel(f'cert show {folder}/member.crt')
        member = admin.start('n2')
        admin.gavel('--cluster prod wait cluster --voters 2')
        admin.gavel('--cluster prod member rm n2')
        assert member.wait(30) == 0
    [retired] = admin.home.glob('prod/retired/*/n2/member.key')
    assert len(keys) == 2 and retired.read_text() in keys


def test_a_member_that_cannot_join_gets_no_file_and_no_token(admin):
    taken, free = start_single_member(admin), admin.place()
    admin.gavel('init other n1=a')
    command = '--cluster=prod', 'member', 'init'
    for name, host in ('', free), ('N2', free), ('/n2', free), ('n2', ''), ('n2', 'a b'), ('n2', 'a:7500'):
        admin.expect_refusal(2, *command, f'{name}={host}')
    for name, host in ('n1', free), ('n2', taken), ('n2', 'not-on-loopback.example'):
        admin.expect_refusal(125, *command, f'{name}={host}')
    for folder in 'prdo', 'other':
        admin.expect_refusal(125, *command, f'n2={free}', '--dir', folder)
    assert len(json.loads(admin.gavel('--cluster prod token ls -o json'))) == 1
