"""`gavel apply`, `cp` and `diff` work on whole trees. The tests share a cluster, and each has a prefix."""
import base64
import itertools
import json
import os
import random
import shlex
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from support.access import AccessCluster, next_event
from support.asking import await_that
from support.run import Run

Files = dict[str, bytes]

# These are the distinct exit codes.
USAGE, INVALID, LIMIT, DENIED, CONFLICT, NOT_FOUND, ERROR = 2, 115, 116, 117, 120, 121, 125
MIB = 1 << 20
NUMBERS = itertools.count()


@pytest.fixture(scope='module')
def cluster(request: pytest.FixtureRequest) -> Iterator[AccessCluster]:
    programs = Path(request.config.option.build).resolve() / 'bin'
    with AccessCluster(Run(programs, random.Random(0), False, 0)) as started:
        started.enable_access()
        yield started


def write(folder: Path, files: Files) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


class Site:
    """Has a folder, and the prefix that it is applied to."""

    def __init__(self, cluster: AccessCluster, home: Path) -> None:
        self.cluster, self.root, self.home = cluster, cluster.root, home
        self.folder, self.prefix = home / 'files', f'site{next(NUMBERS)}/'
        self.folder.mkdir(parents=True)

    def run(self, *words: object, code: int = 0) -> subprocess.CompletedProcess[str]:
        ran = subprocess.run([*map(str, words)], cwd=self.home, capture_output=True, timeout=300,
                             env={**self.cluster.environment(), 'GAVEL_EXIT_CODES': 'distinct'},
                             stdin=subprocess.DEVNULL, errors='replace')
        assert ran.returncode == code, f'{words}: {ran.stdout[-500:]}{ran.stderr}'
        return ran

    def gavel(self, *words: object, code: int = 0) -> subprocess.CompletedProcess[str]:
        return self.run('gavel', *words, code=code)

    def apply(self, *options: object, code: int = 0) -> dict:
        return json.loads(self.gavel('apply', self.folder, self.prefix, '-ojson', *options, code=code).stdout)

    def deploy(self, files: Files, *options: object) -> dict:
        write(self.folder, files)
        return self.apply(*options)

    def refusal(self, code: int, *options: object) -> str:
        """Asserts that a dry run and a real run fail alike and change nothing, and returns the message."""
        before = self.items()
        for mode in ['--dry-run'], []:
            ran = self.gavel('apply', self.folder, self.prefix, *options, *mode, code=code)
        assert self.items() == before
        return ran.stderr

    def put(self, name: str, value: object, query: str = '') -> int:
        return self.root.call('PUT', f'config/{self.prefix}{name}{query}', value)['revision']

    def items(self) -> dict[str, dict]:
        found, cursor = {}, ''
        while True:
            page = self.root.call('GET', f'config?values=base64&limit=1000&prefix={self.prefix}{cursor}')
            found |= {item['key'].removeprefix(self.prefix): item for item in page['items']}
            if 'next_cursor' not in page:
                return found
            cursor = f'&cursor={page["next_cursor"]}'

    def stored(self) -> Files:
        return {name: base64.b64decode(item['value']) for name, item in self.items().items()}

    def kinds(self, result: dict) -> dict[str, str]:
        return {each['key'].removeprefix(self.prefix): each['kind'] for each in result['changes']}

    def diff(self, *words: object) -> dict[str, str]:
        return self.kinds(json.loads(self.gavel('diff', self.prefix, *words, '-ojson').stdout))


@pytest.fixture
def site(cluster: AccessCluster, tmp_path: Path) -> Site:
    return Site(cluster, tmp_path)


@pytest.fixture
def other(cluster: AccessCluster, tmp_path: Path) -> Site:
    return Site(cluster, tmp_path / 'other')


@pytest.mark.smoke
def test_apply_writes_only_the_differences_at_one_revision(site: Site) -> None:
    first = site.deploy({'same': b'1', 'old': b'2', 'db/host': b'a'})
    (site.folder / 'old').unlink()
    write(site.folder, {'db/host': b'b', 'new': b''})
    assert site.kinds(site.apply('--dry-run')) == {'db/host': 'changed', 'new': 'created'}
    plan = site.apply('--dry-run', '--prune', '--exit-code', code=1)
    done = site.apply('--prune', '--if-as-at', plan['revision'], '--author', 'ann', '--reason', 'release 2')

    assert site.kinds(done) == site.kinds(plan) == {'db/host': 'changed', 'new': 'created', 'old': 'deleted'}
    items = site.items()
    assert {name: item['revision'] for name, item in items.items()} == {
        'same': first['revision'], 'db/host': done['revision'], 'new': done['revision']}
    assert (items['new']['author'], items['new']['reason']) == ('ann', 'release 2')
    assert 'undo' not in site.apply('--prune', '--exit-code') and site.items() == items


def test_the_printed_command_undoes_exactly_that_deployment(site: Site) -> None:
    site.prefix += 'with blank/'
    site.gavel('put', f'{site.prefix}old', 'x')
    write(site.folder, {'a': b'1'})
    printed = site.gavel('apply', site.folder, site.prefix, '--prune').stdout
    site.run('sh', '-c', printed.splitlines()[-1].split(': ', 1)[1])
    assert site.gavel('ls', site.prefix, '-ovalue').stdout == f'{site.prefix}old\n'


def test_the_undo_command_refuses_to_destroy_a_later_change(site: Site) -> None:
    site.deploy({'a': b'1'})
    undo = shlex.split(site.deploy({'a': b'2'})['undo'])
    site.deploy({'b': b'3'})
    site.run(*undo, code=CONFLICT)
    assert site.stored() == {'a': b'2', 'b': b'3'}


def test_the_undo_command_keeps_what_others_wrote_just_before(site: Site) -> None:
    with ThreadPoolExecutor() as pool:
        writes = pool.submit(lambda: [site.put(f'w{each}', 1) for each in range(60)])
        deployments = [site.deploy({'a': b'%d' % each}) for each in range(4)]
    for done in deployments:
        assert not [at for at in writes.result() if done['previous_revision'] < at < done['revision']]


@pytest.mark.parametrize('name', ['a', 'unrelated'])
def test_a_plan_is_refused_once_the_tree_has_changed(site: Site, name: str) -> None:
    site.deploy({'a': b'1'})
    write(site.folder, {'a': b'2'})
    plan = site.apply('--dry-run')
    site.put(name, 3)
    assert site.prefix + name in site.refusal(CONFLICT, '--if-as-at', plan['revision'])


def test_prune_leaves_neighbours_ephemeral_keys_and_keys_with_skipped_names(site: Site) -> None:
    neighbours = [site.prefix[:-1], f'{site.prefix[:-1]}-eu/a']
    for key in neighbours:
        site.root.call('PUT', f'config/{key}', 1)
    site.put('alive', 1, f'?session={site.root.open_session()}')
    for name in 'notes.bak', '.git/config', 'docs/README.md', 'gone':
        site.put(name, [1])
    before = site.items()

    done = site.deploy({'a': b'1', 'notes.bak': b'x'}, '--prune', '--exclude', '*.md')
    assert site.kinds(done) == {'a': 'created', 'gone': 'deleted'}
    assert all(site.items()[name] == before[name] for name in before.keys() - {'gone'})
    assert all(site.root.ask('GET', f'config/{key}').ok for key in neighbours)
    assert site.diff(site.folder, '--exclude', 'docs/') == {}
    (site.folder / 'notes.bak').unlink()
    assert site.kinds(site.apply('--prune', '--no-skip')) == {'docs/README.md': 'deleted',
                                                              'notes.bak': 'deleted'}
    write(site.folder, {'alive': b'2'})
    assert 'key-is-ephemeral' in site.refusal(CONFLICT)


def test_a_folder_without_files_never_prunes(site: Site) -> None:
    site.deploy({'a': b'1'})
    (site.folder / 'a').unlink()
    site.refusal(INVALID, '--prune')
    write(site.folder, {'.gitkeep': b'', '.git/HEAD': b'x', 'sub/a~': b'1'})
    site.refusal(INVALID, '--prune')
    site.folder = site.home / 'missing'
    site.refusal(ERROR, '--prune')


def test_a_prefix_needs_its_slash(site: Site) -> None:
    write(site.folder, {'a': b'1'})
    for words in ('apply', site.folder, 'prod'), ('cp', 'a', 'b/'), ('cp', 'a/', 'b'), ('diff', 'a', 'b/'):
        site.gavel(*words, code=USAGE)


def test_files_are_stored_as_they_were_saved(site: Site) -> None:
    files = {'dos.conf': b'a=1\r\nb=2\r\n', 'marked.conf': b'\xef\xbb\xbfa=1\n', 'latin': b'caf\xe9',
             'wide': 'a=1'.encode('utf-16'), 'dos.json': b'{\r\n  "b": 1.0,\r\n  "a": "\\u00e9"\r\n}',
             'marked.yaml': b'\xef\xbb\xbfa: 1\r\n', 'my folder/a b .txt': b' ', '.env': b'A=1', 'empty': b'',
             '100%?#"\\é': b'\0\1\2', '..x': b'1', 'marked.json': b'\xef\xbb\xbf{}'}
    skipped = ['#a#', '.DS_Store', '.a.swp', '.gitignore', 'a.bak', 'a.orig', 'a~']
    write(site.folder, {**files, **dict.fromkeys(skipped, b'x'), 'sub/.git/config': b'secret'})
    (site.folder / '.#a').symlink_to('ann@desk.123')  # This is how Emacs locks a file.

    ran = site.gavel('apply', site.folder, site.prefix, '-ojson')
    assert site.stored() == files
    assert json.loads(ran.stdout)['skipped'] == sorted([*skipped, '.#a', 'sub/.git/'])
    assert all(name in ran.stderr for name in skipped)
    assert site.items()['dos.json']['content_type'] == 'application/json'


@pytest.mark.parametrize('content', [b'{"a":1,}', b'\xef\xbb\xbf{', b'// note\n{}', b''])
def test_an_invalid_json_file_is_named(site: Site, content: bytes) -> None:
    write(site.folder, {'a': b'1', 'db.json': content})
    assert 'db.json' in site.refusal(INVALID)


@pytest.mark.parametrize('name', ['bad\nname', os.fsdecode(b'bad\xe9'), '/'.join(['bad' * 80] * 9)],
                         ids=['control', 'latin-1', 'long'])
def test_a_name_that_no_key_can_have_is_refused_or_excluded(site: Site, name: str) -> None:
    write(site.folder, {'a': b'1', name: b'2'})
    assert 'files/bad' in site.refusal(INVALID)
    assert site.kinds(site.apply('--exclude', 'bad*')) == {'a': 'created'}


def test_json_with_comments_is_applied_as_text_on_request(site: Site) -> None:
    write(site.folder, {'tsconfig.json': b'{} // strict'})
    assert '--as-text' in site.refusal(INVALID)
    assert site.kinds(site.apply('--as-text', 'ts*.json')) == {'tsconfig.json': 'created'}


@pytest.mark.parametrize('pattern, matched', [
    ('/secrets', {'secrets/d/a.key'}), ('secrets/**', {'secrets/d/a.key'}),
    ('**/*.key', {'secrets/d/a.key', 'b.key'}), ('**/secrets/**', {'secrets/d/a.key', 'x/secrets/c'})])
def test_patterns_match_as_in_gitignore(site: Site, pattern: str, matched: set[str]) -> None:
    names = {'secrets/d/a.key', 'b.key', 'x/secrets/c', 'plain'}
    assert site.deploy(dict.fromkeys(names, b'\xff'), '--exclude', pattern)['created'] == 4 - len(matched)
    assert site.items().keys() == names - matched
    site.apply('--as-text', pattern)
    assert {name for name, item in site.items().items() if item['content_type'] == 'text/plain'} == matched
    assert site.kinds(site.apply('--prune', '--exclude', pattern)) == {}


def test_an_unsupported_pattern_is_refused(site: Site) -> None:
    for option, pattern in itertools.product(['--exclude', '--as-text'], ['a/**/b', '**.key', '!a']):
        assert pattern in site.gavel('apply', site.folder, site.prefix, option, pattern, code=USAGE).stderr


def test_prune_succeeds_while_another_program_writes_an_excluded_key(site: Site) -> None:
    first = site.put('status', 0)
    write(site.folder, {'a': b'1'})
    with ThreadPoolExecutor(1) as pool:
        for _ in range(3):
            # Each write can spoil only one attempt.
            applied = pool.submit(site.apply, '--prune', '--exclude', 'status')
            for number in range(9):
                last = site.put('status', number)
            applied.result()
            assert site.items()['status']['revision'] == last
    site.refusal(CONFLICT, '--prune', '--exclude', 'status', '--if-as-at', first)


def test_cp_takes_json_without_an_extension_into_a_tree_with_a_schema(site: Site, other: Site) -> None:
    site.root.call('PUT', f'schemas/{other.prefix}', {'properties': {'port': {'type': 'integer'}}})
    for value, code in (b'{"port":5}', 0), (b'{"port":6}', 0), (b'{"port":"x"}', INVALID):
        site.deploy({'api': value})
        site.gavel('cp', site.prefix, other.prefix, code=code)
    assert other.stored() == {'api': b'{"port":6}'}


def test_a_fifo_is_refused_without_waiting(site: Site) -> None:
    write(site.folder, {'a': b'1'})
    os.mkfifo(site.folder / 'pipe')
    assert 'files/pipe' in site.refusal(INVALID)


@pytest.mark.parametrize('name', ['sub', 'sub/b'])
def test_what_cannot_be_read_does_not_pass_for_deleted(site: Site, name: str) -> None:
    site.deploy({'a': b'1', 'sub/b': b'2'})
    (site.folder / name).chmod(0)
    unprivileged = ['setpriv', '--bounding-set=-dac_override,-dac_read_search'] * (os.geteuid() == 0)
    ran = site.run(*unprivileged, 'gavel', 'apply', site.folder, site.prefix, '--prune', code=ERROR)
    (site.folder / name).chmod(0o700)
    assert f'files/{name}' in ran.stderr and len(site.stored()) == 2


def test_links_within_the_folder_are_followed(site: Site) -> None:
    write(site.folder, {'real/a': b'1'})
    (site.folder / 'file').symlink_to('real/a')
    (site.folder / 'folder').symlink_to(site.folder / 'real')
    (site.home / 'current').symlink_to('files')
    site.gavel('apply', 'current/', site.prefix)
    assert site.stored() == {'real/a': b'1', 'file': b'1', 'folder/a': b'1'}


@pytest.mark.parametrize('target', ['../files-private/key', '../files-private', '.git/config'])
def test_a_link_out_of_the_folder_is_followed_only_on_request(site: Site, target: str) -> None:
    write(site.home, {'files-private/key': b'secret', 'files/.git/config': b'secret'})
    (site.folder / 'link').symlink_to(target)
    assert 'files/link' in site.refusal(INVALID)
    assert 'secret' not in site.gavel('diff', site.prefix, site.folder, code=INVALID).stdout
    site.apply('--follow-links')
    assert list(site.stored().values()) == [b'secret']


@pytest.mark.parametrize('target, code', [('..', INVALID), ('.', INVALID), ('link', ERROR), ('none', ERROR)])
def test_a_cycle_or_a_broken_link_is_refused(site: Site, target: str, code: int) -> None:
    write(site.folder, {'sub/a': b'1'})
    (site.folder / 'sub/link').symlink_to(target)
    assert 'sub/link' in site.refusal(code, '--follow-links')


def test_a_kubernetes_volume_gives_each_key_once(site: Site) -> None:
    files = {'a': b'1', 'sub/b': b'2'}
    write(site.folder / '..2027_01_09_10_00_00.123', files)
    (site.folder / '..data').symlink_to('..2027_01_09_10_00_00.123')
    for name in 'a', 'sub':
        (site.folder / name).symlink_to(f'..data/{name}')
    site.apply()
    assert site.stored() == files


def test_the_folder_of_a_watching_export_gives_its_current_files(site: Site, other: Site) -> None:
    site.deploy({'a': b'1', 'sub/b': b'2'})
    with subprocess.Popen(['gavel', 'export', site.prefix, other.folder, '--watch'],
                          env=site.cluster.environment()) as export:
        try:
            await_that('it has exported', (other.folder / 'current/a').exists)
            site.deploy({'new': b'3'})
            await_that('it has switched', (other.folder / 'current/new').exists)
        finally:
            export.terminate()
    other.apply()
    assert other.stored() == site.stored()
    assert site.diff(other.folder / 'current') == {}


def test_schemas_and_quotas_refuse_the_whole_deployment(site: Site) -> None:
    site.root.call('PUT', f'schemas/{site.prefix}ports/', {'type': 'integer'})
    site.root.call('PUT', f'quotas/{site.prefix}', {'keys': 2})
    site.deploy({'a': b'1', 'ports/web.json': b'80'})
    write(site.folder, {'a': b'2', 'ports/web.json': b'"http"'})
    assert 'ports/web.json' in site.refusal(INVALID)
    (site.folder / 'a').rename(site.folder / 'b')
    write(site.folder, {'ports/web.json': b'81'})
    site.refusal(LIMIT)
    site.apply('--prune')  # What it deletes makes space for what it creates.
    assert site.stored() == {'b': b'2', 'ports/web.json': b'81'}


def test_a_guarded_deployment_needs_its_lock(site: Site) -> None:
    write(site.folder, {'a': b'1'})
    lock = f'{site.prefix}deploy'
    site.refusal(CONFLICT, '--lock', lock, '--token', 1)
    site.gavel('lock', lock, '--', 'gavel', 'apply', site.folder, site.prefix, '--guard')
    assert site.stored() == {'a': b'1'}


def token_of(site: Site, *rules: tuple[str, str]) -> list[object]:
    name = f'user{next(NUMBERS)}'
    caller = site.cluster.enrol(name, *({'config': key, 'allow': verbs.split()} for key, verbs in rules))
    (site.home / name).write_text(caller.token)
    return ['--token-file', site.home / name]


def test_a_deployment_needs_read_and_write_on_the_whole_prefix(site: Site) -> None:
    write(site.folder, {'sub/a': b'1'})
    for rule in (site.prefix, 'read'), (site.prefix, 'write'), (f'{site.prefix}sub/', 'read write'):
        site.refusal(DENIED, *token_of(site, rule))
    site.apply('--prune', *token_of(site, (site.prefix, 'read write')))
    done = site.deploy({'sub/a': b'2'}, *token_of(site, (site.prefix, 'read write history')))
    site.run('sh', '-c', done['undo'])
    assert site.stored() == {'sub/a': b'1'} and '--token-file' in done['undo']


def test_a_partly_readable_tree_is_neither_copied_nor_compared(site: Site, other: Site) -> None:
    site.deploy({'open/a': b'1', 'secret': b'2'})
    other.deploy({'secret': b'3'})
    token = token_of(site, (f'{site.prefix}open/', 'read'), (other.prefix, 'read write'))
    site.gavel('cp', site.prefix, other.prefix, '--prune', *token, code=DENIED)
    site.gavel('diff', site.prefix, site.folder, *token, code=DENIED)
    assert other.stored() == {'secret': b'3'}


def test_cp_copies_bytes_and_types_of_one_revision(site: Site, other: Site) -> None:
    site.put('typed', {'b': 1, 'a': 2})
    tested = site.deploy({'image': b'\xff\0', 'a': b'1'})['revision']
    expected = site.stored()
    site.put('alive', 1, f'?session={site.root.open_session()}')
    site.deploy({'a': b'2'})
    other.deploy({'extra': b'1'})

    site.gavel('cp', site.prefix, other.prefix, '--revision', tested, '--prune')
    assert other.stored() == expected and other.items()['typed']['content_type'] == 'application/json'
    assert other.diff(site.prefix, '--to', tested) == {} and other.diff(site.prefix) == {'a': 'changed'}
    site.gavel('cp', 'mistyped/', other.prefix, '--prune', code=NOT_FOUND)
    site.gavel('cp', f'{other.prefix}sub/', other.prefix, '--prune', code=USAGE)
    assert other.stored() == expected


def test_the_options_of_a_dry_run_pin_the_source_of_a_copy(site: Site, other: Site) -> None:
    site.deploy({'a': b'reviewed'})
    printed = site.gavel('cp', site.prefix, other.prefix, '--dry-run').stdout
    site.deploy({'a': b'later'})
    site.gavel('cp', site.prefix, other.prefix, *printed.splitlines()[-1].split(': ')[1].split())
    assert other.stored() == {'a': b'reviewed'}


def test_diff_shows_the_drift_of_a_folder(site: Site) -> None:
    site.deploy({'text': b'a\nb\n', 'image': b'\0a', 'old': b'x\n', 'dos': b'a\n'})
    assert site.gavel('diff', site.prefix, 'files', '--exit-code').stdout == ''
    (site.folder / 'old').unlink()
    write(site.folder, {'text': b'a\nc\n', 'image': b'\0b', 'new': b'', 'dos': b'a\r\n'})

    printed = site.gavel('diff', site.prefix, 'files', '--exit-code', code=1).stdout
    assert '+++ files/text\n@@ -1,2 +1,2 @@\n a\n-b\n+c\n' in printed and '\0' not in printed
    expected = site.kinds(site.apply('--prune', '--dry-run'))
    assert len(expected) == 5
    for spelling in 'files', 'files/', './files/', f'{site.folder}/':
        assert site.diff(spelling) == expected, spelling
    site.folder.rename(site.home / site.prefix)
    assert site.diff(site.prefix) == expected


def test_diff_and_apply_agree_about_content_types(site: Site) -> None:
    site.gavel('put', f'{site.prefix}a.yaml', 'a: 1', '--content-type', 'text/plain')
    site.gavel('put', f'{site.prefix}b', '[]')
    write(site.folder, {'a.yaml': b'a: 1', 'b': b'[]'})
    assert site.diff(site.folder) == site.kinds(site.apply()) == {'a.yaml': 'changed'}
    site.deploy({'c.json': b'\xef\xbb\xbf{}'})
    assert site.diff(site.folder) == {}


def test_diff_compares_two_points(site: Site) -> None:
    first = site.deploy({'a': b'1', 'b': b'1'})['revision']
    site.gavel('tag', 'set', 'good', site.prefix)
    second = site.deploy({'a': b'2'})['revision']
    site.deploy({'c': b'3'})

    assert site.diff() == {'c': 'created'}
    assert site.diff('--from', first, '--to', second) == {'a': 'changed'}
    assert site.diff('--from', 'good') == {'a': 'changed', 'c': 'created'}
    site.gavel('diff', f'{site.prefix}a', '--from', 'good', '--exit-code', code=1)
    site.gavel('diff', f'{site.prefix}b', '--from', 'good', '--exit-code')
    for words in ['mistyped/'], ['mistyped/', '--from', first], [site.prefix, 'mistyped/']:
        site.gavel('diff', *words, code=NOT_FOUND)


def random_tree(chance: random.Random) -> Files:
    pieces = [b'\r\n', b'\n', b'\xef\xbb\xbf', b'\0', b'\xff', b'"', b'\\', b'{"b": 1.0, "a": 1e400}', b' ',
              'é€😀\u2028'.encode(), b'\x1b', b'\xed\xa0\x80', b'text' * 50]
    folders = ['', '', 'a/', 'a/b/', 'a b/', '.hidden/', '-é/', 'a.json/']
    stems = ['x', 'X', 'a-', 'a.', ' y ', '%41', '*?[', '"\\', '...', 'e\u0301', 'é', '😀', 'n' * 200]
    files = {}
    for _ in range(chance.randint(1, 40)):
        name = chance.choice(folders) + chance.choice(stems)
        if chance.random() < 0.2:
            value = {'b': [chance.random(), 'é'], 'a': None}
            files[f'{name}1.json'] = json.dumps(value, indent=chance.choice([None, 1, '\t'])).encode()
        elif chance.random() < 0.2:
            files[name] = chance.randbytes(chance.randrange(3000))
        else:
            files[name] = b''.join(chance.choices(pieces, k=chance.randrange(5)))
    return files


def test_export_after_apply_gives_the_same_bytes_and_a_second_apply_writes_nothing(
        run: Run, site: Site) -> None:
    for turn in range(200 if run.long else 8):
        files, exported = random_tree(run.chance), site.home / f'exported{turn}'
        site.folder = site.home / f'tree{turn}'
        site.deploy(files, '--prune')
        items = site.items()
        site.gavel('export', site.prefix, exported)
        assert {str(path.relative_to(exported)): path.read_bytes()
                for path in exported.rglob('*') if path.is_file()} == files
        site.folder = exported
        assert site.apply('--prune')['changes'] == [] and site.items() == items


def test_a_folder_beyond_the_limits_is_refused_before_any_request(site: Site) -> None:
    def sparse(name: str, size: int) -> None:
        with open(site.folder / name, 'wb') as file:
            file.truncate(size)

    def expect_refusal() -> None:
        site.gavel('--endpoint', f'unix:{site.home}/none', 'apply', site.folder, site.prefix, code=LIMIT)

    for size in MIB + 1, 64 << 30:
        sparse('0', size)
        expect_refusal()
    for each in range(17):
        sparse(str(each), MIB if each else 1)
    expect_refusal()
    for each in range(10_001):
        sparse(str(each), 0)
    expect_refusal()


@pytest.mark.unsanitized('it needs 16 MiB to pass within the usual timeouts')
def test_the_largest_deployment_reaches_a_watcher_and_is_undone(run: Run, site: Site) -> None:
    size, rest = divmod(16 * MIB, 10_000)

    def largest_tree(content: Callable[[int], bytes]) -> Files:
        return {f'{each % 100}/{each}': content(size + (each < rest)) for each in range(10_000)}

    def receive() -> list[int]:
        return [(next_event(stream) or {}).get('revision') for _ in range(10_000)]

    first = largest_tree(run.chance.randbytes)
    assert site.deploy(first)['created'] == 10_000
    stream = site.root.at(site.cluster.members[1]).watch(f'prefix={site.prefix}')
    with ThreadPoolExecutor() as pool:
        # As JSON escapes, these values would not fit into a request.
        write(site.folder, largest_tree(lambda count: b'\1' * count))
        received = pool.submit(receive)
        done = site.apply('--prune')
        assert done['changed'] == 10_000 and set(received.result()) == {done['revision']}
        received = pool.submit(receive)
        undone = site.run(*shlex.split(done['undo']), '-ovalue').stdout
        assert set(received.result()) == {int(undone)}
    stream.close()
    assert site.stored() == first
