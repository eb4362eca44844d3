"""gavel export and gavel env give a program one whole revision, or leave it with what it has."""
import base64
import itertools
import json
import os
import random
import signal
import socket
import stat
import subprocess
import threading
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from support.access import AccessCluster, socket_of
from support.asking import await_that
from support.run import Run

NUMBERS = itertools.count()
NOT_FOUND, CONFLICT, DENIED, INVALID = 121, 120, 117, 115
COUNT_RELOADS = ('--exec', 'sh', '-c', 'cat "$GAVEL_DIR/a" >>reloads')


@pytest.fixture(scope='module')
def cluster(request: pytest.FixtureRequest) -> Iterator[AccessCluster]:
    run = Run(Path(request.config.option.build).resolve() / 'bin', random.Random(0), False, 0)
    with AccessCluster(run, 1) as started:
        started.deny_by_default()
        yield started


class Site(ExitStack):
    """Is a host with a working directory, and a prefix of its own in the shared cluster."""

    def __init__(self, cluster: AccessCluster, folder: Path) -> None:
        super().__init__()
        self.cluster, self.folder = cluster, folder
        self.prefix = f'site{next(NUMBERS)}/'
        self.current = folder / 'out/current'
        self.variables = {**cluster.environment(), 'GAVEL_EXIT_CODES': 'distinct', 'GAVEL_DISCOVER': 'false',
                          'GAVEL_ENDPOINTS': f'unix:{socket_of(cluster.members[0])}'}

    def deploy(self, values: dict[str, str | bytes | None]) -> int:
        """Writes the keys at one revision. None deletes a key."""
        steps: list[object] = []
        for name, value in values.items():
            if value is None:
                steps.append({'delete': {'key': self.prefix + name}})
            else:
                encoded = base64.b64encode(value.encode() if isinstance(value, str) else value).decode()
                steps.append({'put': {'key': self.prefix + name, 'value': encoded, 'encoding': 'base64'}})
        return int(self.cluster.root.call('POST', 'transactions', {'then': steps})['revision'])

    def gavel(self, *words: str, code: int = 0) -> str:
        """Returns the output of a success, or the messages of a failure."""
        ran = subprocess.run(['gavel', *words], env=self.variables, cwd=self.folder, capture_output=True,
                             text=True, stdin=subprocess.DEVNULL, timeout=60, umask=0o027)
        assert ran.returncode == code, ran
        return ran.stderr if code else ran.stdout

    def export(self, *words: str, code: int = 0) -> str:
        return self.gavel('export', self.prefix, 'out', *words, code=code)

    def watch(self, *words: str) -> 'subprocess.Popen[bytes]':
        with open(self.folder / 'log', 'wb') as log:
            process = self.enter_context(subprocess.Popen(
                ['gavel', 'export', self.prefix, 'out', '--watch', *words], env=self.variables,
                cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        self.callback(process.kill)
        return process

    def text(self, name: str) -> str:
        try:
            return (self.folder / name).read_text()
        except FileNotFoundError:
            return ''

    def await_text(self, name: str, text: str) -> None:
        await_that(f'{name} is {text!r}', lambda: self.text(name) == text)

    def await_message(self, part: str) -> None:
        await_that(f'it says {part!r}', lambda: part in self.text('log'))

    def render(self, template: str, code: int = 0) -> str:
        (self.folder / 't.mustache').write_text(template)
        said = self.export('--once', '--template', 't.mustache', code=code)
        return said if code else self.text('out/current/t')

    def sign_in(self, *rules: object) -> None:
        (self.folder / 'token').write_text(self.cluster.enrol(self.prefix[:-1], *rules).token)
        self.variables |= {'GAVEL_ENDPOINTS': self.cluster.environment()['GAVEL_ENDPOINTS'],
                           'GAVEL_TOKEN_FILE': 'token'}


@pytest.fixture
def site(cluster: AccessCluster, tmp_path: Path) -> Iterator[Site]:
    with Site(cluster, tmp_path) as made:
        yield made


def files_in(folder: Path) -> dict[str, bytes]:
    return {str(each.relative_to(folder)): each.read_bytes() for each in folder.rglob('*') if each.is_file()}


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


@pytest.mark.smoke
def test_an_export_has_the_exact_bytes_and_only_its_owner_can_read_it(site: Site) -> None:
    files = {'a b/c.txt': b'\xef\xbb\xbfx\r\n', 'empty': b'', 'd/e/f': bytes(range(256)), '.hidden': b'h'}
    first = site.deploy(dict(files))
    site.deploy({'empty': 'later'})
    site.export('--revision', str(first))
    assert files_in(site.folder / 'out') == files and os.listdir(site.folder) == ['out']
    assert [mode_of(site.folder / name) for name in ('out', 'out/d', 'out/d/e/f')] == [0o700, 0o700, 0o600]


def test_a_mode_reaches_the_files_and_every_folder_above_them_despite_the_umask(site: Site) -> None:
    site.deploy({'d/a': '1'})
    site.export('--once')
    assert (mode_of(site.current), mode_of(site.current / 'd/a')) == (0o700, 0o600)
    site.export('--once', '--mode', '0644')
    file = (site.current / 'd/a').resolve()
    assert mode_of(file) == 0o644
    assert {mode_of(each) for each in file.parents if site.folder.resolve() in each.parents} == {0o755}
    for mode in '999', '4755', '0044', 'rw', '':
        site.export('--mode', mode, code=2)


def test_an_export_fills_an_empty_folder_and_refuses_any_other(site: Site) -> None:
    site.deploy({'a': '1'})
    (site.folder / 'out').mkdir()
    site.export()
    site.deploy({'a': '2'})
    assert '--once' in site.export(code=125)
    assert files_in(site.folder) == {'out/a': b'1'}


def test_a_tree_that_cannot_be_files_writes_nothing(site: Site) -> None:
    assert site.prefix in site.export(code=NOT_FOUND)
    site.gavel('export', site.prefix[:-1], 'out', code=2)
    site.deploy({'db': '1', 'db.json': '{}', 'db/host': '2'})
    assert f"'{site.prefix}db/host'" in site.export(code=125)
    site.deploy({'db': None})
    site.export('--check', 'false', code=125)
    assert f'{site.prefix}tls.pem' in site.export('--require', 'tls.pem', code=NOT_FOUND)
    assert not os.listdir(site.folder)


def test_ephemeral_keys_are_exported_only_on_request(site: Site) -> None:
    site.deploy({'a': '1'})
    root = site.cluster.root
    session = root.open_session()
    root.call('PUT', f'config/{site.prefix}node?session={session}', 7)
    site.export('--once')
    assert os.listdir(site.current) == ['a']
    site.watch('--ephemeral')
    site.await_text('out/current/node', '7')
    root.call('DELETE', f'config/{site.prefix}node')
    site.await_text('out/current/node', '')


def test_a_reader_never_sees_a_mixed_state_although_the_exporter_is_killed(site: Site) -> None:
    def deploy(number: int) -> None:
        site.deploy({**{f'd{each % 3}/{each}': str(number) for each in range(20)}, 'a': str(number),
                     f'only{number}': str(number), f'only{number - 1}': None})

    states: list[dict[str, bytes]] = []
    done = threading.Event()

    def read() -> None:
        while not done.is_set():
            states.append(files_in(site.current.resolve()))

    deploy(0)
    site.export('--once')
    reader = threading.Thread(target=read)
    reader.start()
    try:
        for start in 1, 9, 17:
            exporter = site.watch()
            deploy(start)
            site.await_text('out/current/a', str(start))
            for number in range(start + 1, start + 8):
                deploy(number)
            exporter.kill()
            exporter.wait()
        site.watch()
        site.await_text('out/current/a', '24')
    finally:
        done.set()
        reader.join()
    assert states and all(len(state) == 22 and len(set(state.values())) == 1 for state in states)


def test_a_small_change_keeps_the_other_files_and_repairs_an_edited_one(site: Site) -> None:
    site.deploy({str(number): 'v' for number in range(100)})
    site.export('--once')
    before = {each.name: each.stat().st_ino for each in site.current.iterdir()}
    (site.current / '8').write_text('w')
    site.deploy({'7': 'new', '9': None})
    assert json.loads(site.gavel('-o', 'json', 'export', site.prefix, 'out', '--once'))['written'] == 2
    assert {each.name for each in site.current.iterdir() if each.stat().st_ino != before[each.name]} == {
        '7', '8'}
    assert site.text('out/current/8') == 'v' and not (site.current / '9').exists()


def test_old_revisions_are_removed_but_no_file_of_another_program(site: Site) -> None:
    (site.folder / 'out').mkdir()
    (site.folder / 'out/notes').write_text('mine')
    (site.folder / 'elsewhere').mkdir()
    (site.folder / 'elsewhere/a').write_text('mine')
    store = site.folder / 'out/.gavel'
    for number in range(5):
        site.deploy({'d/a': f'value {number}'})
        site.export('--once')
        if number == 0:
            (site.current / 'd/pid').write_text('mine')
        if number == 1:
            (site.current / 'd/a').unlink()
            (site.current / 'd').rmdir()
            (site.current / 'd').symlink_to(site.folder / 'elsewhere')
    for age, generation in enumerate(sorted(store.iterdir())):
        os.utime(generation, (age, age))
    site.export('--once')
    values = [value for name, value in files_in(site.folder).items()
              if not name.endswith(('/names', '/prefix'))]
    assert sorted(set(values)) == [b'mine', b'value 3', b'value 4']
    assert site.text('out/notes') == site.text('elsewhere/a') == 'mine'
    assert [each.read_text() for each in store.glob('kept-*/files/d/pid')] == ['mine']


@pytest.mark.parametrize('name', ['current', '.gavel'])
def test_a_link_that_it_did_not_write_is_neither_followed_nor_replaced(site: Site, name: str) -> None:
    site.deploy({'a': '1'})
    for folder in 'out', 'elsewhere':
        (site.folder / folder).mkdir()
    (site.folder / 'out' / name).symlink_to('../elsewhere')
    assert name in site.export('--once', code=125)
    assert os.listdir(site.folder / 'out') == [name] and not os.listdir(site.folder / 'elsewhere')


def test_the_files_stay_through_a_failed_check_a_missing_key_and_an_empty_tree(site: Site) -> None:
    site.deploy({'a': '1', 'b': 'good'})
    exporter = site.watch('--check', 'grep -q good b', '--require', 'a', *COUNT_RELOADS)
    site.await_text('reloads', '1')
    site.export('--once', code=CONFLICT)
    for change in {'a': '2', 'b': 'bad'}, {'a': None, 'b': 'good'}, {'b': None}:
        site.await_message(f'revision {site.deploy(dict(change))} is not exported')
        assert files_in(site.current) == {'a': b'1', 'b': b'good'}
    site.deploy({'a': '3', 'b': 'good'})
    site.await_text('reloads', '13')
    assert len(os.listdir(site.folder / 'out/.gavel')) == 2
    exporter.terminate()
    assert exporter.wait() == 128 + signal.SIGTERM


def test_the_reload_runs_at_the_start_although_the_files_are_current(site: Site) -> None:
    site.deploy({'a': '1'})
    site.export('--once', *COUNT_RELOADS)
    site.export('--once', *COUNT_RELOADS)
    site.watch(*COUNT_RELOADS)
    site.await_text('reloads', '111')


@pytest.mark.parametrize('failure', ['exit 1', 'sleep 600'])
def test_a_reload_that_fails_or_hangs_is_repeated(site: Site, failure: str) -> None:
    site.deploy({'a': '1'})
    site.watch('--timeout', '500ms', '--exec', 'sh', '-c',
               f'if mkdir tried; then {failure}; fi; echo done >reloads')
    site.await_text('reloads', 'done\n')


def test_a_check_that_hangs_is_stopped(site: Site) -> None:
    site.deploy({'a': '1'})
    site.export('--once', '--check', 'sleep 600', '--timeout', '100ms', code=124)
    assert not site.current.exists() and not os.listdir(site.folder / 'out/.gavel')


def test_a_signal_reaches_the_check_and_ends_the_watch(site: Site) -> None:
    site.deploy({'a': '1'})
    exporter = site.watch('--check', 'echo checking; exec sleep 600', '--timeout', '10m')
    site.await_message('checking')
    exporter.terminate()
    assert exporter.wait(60) == 128 + signal.SIGTERM and not site.current.exists()


def test_a_slow_check_is_followed_by_the_latest_revision_and_not_by_a_backlog(site: Site) -> None:
    site.deploy({'a': '.'})
    os.mkfifo(site.folder / 'gate')
    site.watch('--check', f'echo checking; if grep -qF . a; then cat {site.folder}/gate; fi', *COUNT_RELOADS)
    site.await_message('checking')
    for letter in 'abcdefghijklmnopqrstuvwxyz':
        site.deploy({'a': letter})
    (site.folder / 'gate').write_text('')
    await_that('the last one is loaded', lambda: site.text('reloads').endswith('z'))
    assert len(site.text('reloads')) < 10


def test_a_removed_folder_is_written_again(site: Site) -> None:
    site.deploy({'a': '1'})
    site.watch(*COUNT_RELOADS)
    site.await_text('reloads', '1')
    (site.folder / 'out').rename(site.folder / 'moved')
    site.deploy({'a': '2'})
    site.await_text('out/current/a', '2')


def test_it_starts_from_its_files_while_the_cluster_is_down_and_then_catches_up(site: Site) -> None:
    site.deploy({'a': '1'})
    site.export('--once')
    site.cluster.stop()
    try:
        manager = site.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(f'\0gavel-test-{os.getpid()}')
        manager.settimeout(60)
        site.variables['NOTIFY_SOCKET'] = f'@gavel-test-{os.getpid()}'
        site.watch(*COUNT_RELOADS)
        while manager.recv(1000) != b'READY=1':
            pass
        manager.close()
        site.await_text('reloads', '1')
    finally:
        site.cluster.start()
    site.deploy({'a': '2'})
    site.await_text('reloads', '12')
    site.cluster.stop(signal.SIGKILL)
    site.cluster.start()
    site.deploy({'a': '3'})
    site.await_text('reloads', '123')


def test_it_never_starts_from_the_files_of_another_prefix(site: Site) -> None:
    site.deploy({'a': 'staging'})
    site.export('--once')
    site.prefix = f'other-{site.prefix}'
    site.watch(*COUNT_RELOADS)
    site.await_message('no keys start with')
    site.deploy({'a': 'production'})
    site.await_text('reloads', 'production')
    assert 'saved files' not in site.text('log')


def test_once_checks_files_that_are_unchanged(site: Site) -> None:
    site.deploy({'a': '1'})
    site.export('--once')
    assert 'check failed' in site.export('--once', '--check', 'false', code=125)
    site.export('--once', '--check', 'test -f a')


def test_the_usage_of_env_shows_that_the_command_is_optional(site: Site) -> None:
    assert '[OPTIONS] [-- COMMAND [ARGUMENT…]]' in site.gavel('env', '--help')


def test_a_partial_view_is_never_delivered(site: Site) -> None:
    site.deploy({'a': '1', 'open/b': '1'})
    whole, part = ({'config': site.prefix + below, 'allow': ['read']} for below in ('', 'open/'))
    site.sign_in(part)
    for words in (), ('--once',), ('--watch',):
        site.gavel('export', site.prefix, f'partial{"".join(words)}', *words, code=DENIED)
    site.gavel('env', site.prefix, code=DENIED)
    site.cluster.allow(site.prefix[:-1], whole)
    site.watch(*COUNT_RELOADS)
    site.await_text('reloads', '1')
    site.cluster.allow(site.prefix[:-1], part)
    site.deploy({'a': '2', 'open/b': '2'})
    site.await_message('forbidden')
    assert files_in(site.current) == {'a': b'1', 'open/b': b'1'}
    site.cluster.allow(site.prefix[:-1], whole)
    site.await_text('reloads', '12')


def test_a_template_reaches_every_key_and_escapes_nothing(site: Site) -> None:
    site.deploy({'db.json': '{"a":"<&>"}\n', 'a/b.c/d': '{{db.json}}\r\n', 'on': 'true', 'off': 'false\n',
                 'up/web-1': '10.0.0.1:80\n', 'up/web-2': '10.0.0.2:80', 'sites/x/port': '1',
                 'sites/x/tls': 'on', 'sites/y/port': '2'})
    for template, expected in {
            '{{db.json}};{{{db.json}}};{{ a/b.c/d }}': '{"a":"<&>"};{"a":"<&>"}\n;{{db.json}}',
            '{\n {{#up/}}\n to {{.}};\n {{/up/}}\n}\n': '{\n to 10.0.0.1:80;\n to 10.0.0.2:80;\n}\n',
            '{{#sites/}}{{@name}}={{./port}}{{^@last}},{{/@last}}{{/sites/}}': 'x=1,y=2',
            '{{#sites/}}{{#./tls?}}{{./port}}{{/./tls?}}{{/sites/}}': '1',
            '{{#sites/}}{{#./}}{{@name}} {{/./}}{{/sites/}}': 'port tls port ',
            '{{#on?}}1{{/on?}}{{#off?}}2{{/off?}}{{^no?}}3{{/no?}}': '13',
            '{{#no/?}}1{{/no/?}}{{^no/?}}2{{/no/?}}': '2',
            '{{=<% %>=}}{{x}} <%on%>': '{{x}} true'}.items():
        assert site.render(template) == expected


def test_a_template_reports_what_mustache_would_leave_out(site: Site) -> None:
    site.deploy({'port': '1', 'sites/x/host': 'h'})
    assert site.render('{{port}}') == '1'
    for template, named in {
            '\n{{db/host}}': f"t.mustache:2: key '{site.prefix}db/host'",
            '{{#up/}}server {{.}};{{/up/}}': f"'{site.prefix}up/'",
            '{{#sites/}}{{./port}}{{/sites/}}': f"'{site.prefix}sites/x/port'",
            '{{#port}}x{{/port}}': "'port?'", '{{sites/}}': "'sites/'", '{{.}}': "'.'", '{{>port}}': 'port',
            '{{#sites/}}': 'sites/', '{{port': 't.mustache', '{{': 't.mustache',
            '{{}}': 't.mustache'}.items():
        assert named in site.render(template, code=125), template
    site.deploy({'t': 'a key'})
    assert "'t'" in site.render('', code=125)
    assert site.text('out/current/t') == '1'


@pytest.mark.smoke
def test_env_lets_later_prefixes_win_and_keeps_values_as_text(site: Site) -> None:
    odd = "it's $(x) `y`\n\"z\""
    site.deploy({'a/db/host': 'one', 'a/log-level': 'info\n', 'a/n': '1.10', 'a/odd': odd,
                 'b/db.host': 'two'})
    site.sign_in({'config': site.prefix, 'allow': ['read']})
    site.variables['DB_HOST'] = 'inherited'
    words = ['env', f'{site.prefix}a/', f'{site.prefix}b/']
    assert site.gavel(*words, '--', 'printenv', 'DB_HOST', 'LOG_LEVEL', 'N') == 'two\ninfo\n1.10\n'
    assert json.loads(site.gavel(*words, '-o', 'json'))['N'] == '1.10'
    assert subprocess.check_output(['sh', '-c', site.gavel(*words) + 'printf %s "$ODD"'], text=True) == odd


def test_env_reads_all_prefixes_at_one_revision(site: Site) -> None:
    done = threading.Event()

    def deploy() -> None:
        for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
            site.deploy({f'{name}/{name}': str(number) for name in 'abcdefgh'})

    site.deploy({f'{name}/{name}': '' for name in 'abcdefgh'})
    writer = threading.Thread(target=deploy)
    writer.start()
    try:
        for _ in range(5):
            values = json.loads(site.gavel('-o', 'json', 'env', *(f'{site.prefix}{x}/' for x in 'abcdefgh')))
            assert len(values) == 8 and len(set(values.values())) == 1
    finally:
        done.set()
        writer.join()


def test_env_replaces_itself_with_the_command(site: Site) -> None:
    site.deploy({'a': '1'})
    state = ['grep', '-E', '^(PPid|SigBlk|SigIgn):', '/proc/self/status']
    assert site.gavel('env', site.prefix, '--', *state) == subprocess.check_output(state, text=True)
    site.gavel('env', site.prefix, '--', 'sh', '-c', 'exit 7', code=7)
    site.gavel('env', site.prefix, '--', './missing', code=127)


def test_env_refuses_a_key_that_cannot_be_a_harmless_variable(site: Site) -> None:
    cases: list[dict[str, str | bytes]] = [
        {'path': '/x'}, {'ld/preload': 'x'}, {'bash_env': 'x'}, {'gavel/endpoints': 'x'}, {'2fa': 'x'},
        {'größe': 'x'}, {'db/host': 'x', 'db_host': 'y'}, {'a': b'x\0y'}, {'a': b'\xff'},
        {'a': 'x' * 131_070}]
    for number, case in enumerate(cases):
        site.deploy({f'{number}/{name}': value for name, value in case.items()})
        said = site.gavel('env', f'{site.prefix}{number}/', '--', 'touch', 'ran', code=INVALID)
        assert all(f'{site.prefix}{number}/{name}' in said for name in case)
    assert site.gavel('env', f'{site.prefix}0/', '--allow', 'PATH', '--', 'printenv', 'PATH') == '/x\n'
    assert not os.listdir(site.folder)


def test_env_names_what_is_missing(site: Site) -> None:
    site.deploy({'a/x': '1'})
    trees = f'{site.prefix}a/', f'{site.prefix}b/'
    assert trees[1] in site.gavel('env', *trees, code=NOT_FOUND)
    assert 'DB_HOST' in site.gavel('env', trees[0], '--require', 'X', '--require', 'DB_HOST', code=NOT_FOUND)
    assert site.gavel('env', *trees, '--allow-empty', '--require', 'X') == "export X='1'\n"
