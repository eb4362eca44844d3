"""Checks every command that `gavel --help` leads to. One that cannot be run needs an entry below."""
import functools
import json
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from e2e.generated.scene import (EMPTY, MISTYPED, SLASH, WRONG, Exceptions, Scene, Spelling, has_name,
                                 started_scene)
from support.access import socket_of
from support.run import Run

# An option is known to take no name by the type of its value, or by its flag.
OTHER_TYPES = {'', 'NUMBER', 'INT', 'REVISION', 'DURATION', 'SIZE', 'FILE', 'DIR', 'URL', 'HOST', 'HOST:PORT',
               'SHELL-COMMAND', 'LIMIT', 'MODE', 'VARIABLE', 'GLOB', 'POINT', 'LABEL'}
OTHER_OPTIONS = {'--reason', '--author', '--content-type', '--metadata', '--note', '--value', '--audience',
                 '--name-claim', '--client-address', '--certificate', 'session new --name'}

# These are values for arguments and options. The entry with the most words of the command applies.
SAMPLES = {
    'KEY': '<key>', 'PREFIX': '<tree>', 'KEY|TREE/': '<key>', 'VALUE': '3', 'IDENTITY': '<identity>',
    'POLICY': '<unused_policy>', 'ISSUER': '<issuer>', 'CLUSTER': '<cluster>', 'MEMBER': '<spare>',
    'SHELL': 'bash', 'VERB': 'read', 'FILE': 'schema.json', 'ADDRESS': '127.0.0.1:1', '--except': '<key>',
    'rollback KEY|TREE/': '<tree>', '--session': '<session>', '--lock': '<lock>', '--key': '<key>',
    '--policy': '<policy>', '--peer-address': '127.0.0.1:2', '--reason': 'test',
    'rollback --to': '<revision>', 'lock NAME': '<new>', 'locks NAME': '<lock>', 'wait lock NAME': '<lock>',
    'locks forget NAME': '<job>',
    'locks PREFIX': '<locks>', 'watch --locks': '<locks>', 'session ID': '<session>', 'token ID': '<token>',
    'access NAME': '<key>', 'member NAME': '<new>', 'cert NAME': '<new>',
    'member promote MEMBER': '<learner>', 'member demote MEMBER': '<voter>', 'leader MEMBER': '<voter>',
    'member replace MEMBERS': '<learner>', 'put KEY': '<new>', 'import consul SOURCE': 'consul.json',
    'apply DIR': 'files', 'apply PREFIX/': '<tree>', 'cp FROM/': '<tree>', 'cp TO/': '<source>',
    'diff KEY|TREE/': '<tree>', 'diff DIR|OTHER/': '<tree>',
    'history KEY|TREE/': '<tree>', 'history --identity': '<identity>', 'tag TREE/': '<tree>',
    'tag set NAME': '<new>', 'tag rm NAME': '<tag>',
    'import etcd FILE': 'etcd.json', 'import --from': '<source>', 'import --to': '<tree>',
    'policy --config': '<tree>=read', 'policy --locks': '<locks>=read', 'issuer --rule': '<identity>:sub=job',
    'issuer --grant': '<policy>:groups=a',
    'export DIR': 'exported', 'export --require': 'port',
    'txn FILE': 'transaction.json', 'init MEMBER': '<new>=127.0.0.1',
    'member init MEMBER': '<new>=127.0.0.1', 'init CLUSTER': '<other_cluster>'}

# A command, or one of its inputs, needs these further words to succeed at once.
NEEDS = {
    'lock': '-- true', 'watch': '--snapshot --count 1', 'wait key': '--timeout 300ms',
    'wait lock': '--held --timeout 300ms', 'diff': '--from <revision>',
    'put --lock': '--token <fence>', 'rm --lock': '--token <fence>', 'txn --lock': '--token <fence>',
    'apply --lock': '--token <fence>', 'cp --lock': '--token <fence>',
    'rollback --lock': '--token <fence>', 'locks release': '--immediately',
    'locks release NAME': '--token <fence>', 'locks break': '--immediately', 'session end': '--immediately',
    'member replace': 'n1 n2 n3', 'quota set': '--keys 5', 'policy set POLICY': '--config web/=read',
    'identity set IDENTITY': '--limit locks=5', 'issuer set ISSUER': '--token-ttl 5m',
    'import consul': '--allow-partial',
    'cert member': '--host 127.0.0.1', 'login': '--token-file robot.token --endpoint <url>'}

# These are further uses of a command, which its help does not reveal.
VARIANTS = {'rm': ['--recursive <tree>'], 'history': ['--erase <key>', '<key>'],
            'rollback': ['--to <revision> <key>', '--to <revision> --prefix <tree>'],
            'diff': ['--from <revision> <key>', '--from <revision> <tree>'],
            'identity set': ['--no-policies <identity>'],
            'policy set': ['--now --config web/=read <policy>']}

NOT_RUN = {'member init': 'It needs a cluster from `gavel init`, which has tests of its own.',
           'import zookeeper': 'It needs a server, and shares its options and writes with the other imports.',
           'session keep': 'It runs until it is stopped, so only its refusals are checked.'}

ACCEPTED = Exceptions({
    'Its job is to create the name.': ([MISTYPED], [
        'put KEY', 'edit KEY', 'lock NAME', 'member add NAME', 'member invite NAME', 'cert member NAME',
        'apply PREFIX/', 'cp TO/',
        'cert client NAME', 'init CLUSTER', 'init MEMBER', 'login CLUSTER', 'tag set NAME',
        'identity set IDENTITY', 'policy set POLICY']),
    'It is about keys, locks or identities that may be created later.': ([MISTYPED], [
        'watch --key', 'locks show NAME', 'schema set PREFIX', 'quota set PREFIX', 'policy set --config',
        'policy set --locks', 'access can NAME', 'import consul --to',
        'import etcd --to']),
    'It only filters what is read: it may match nothing, and the empty one matches all.': (
        [MISTYPED, EMPTY], ['ls PREFIX', 'locks ls PREFIX', 'watch PREFIX', 'watch --locks',
                            'tag ls PREFIX', 'locks jobs PREFIX']),
    'The identity may have been removed since.': ([MISTYPED], ['history --identity']),
    'The names of other systems begin with a slash, which an import strips.': ([SLASH], [
        'import consul --to', 'import etcd --to', 'import etcd --from']),
})

# Each line gives all settings that can be combined. The other options of `set` are no settings.
SETTINGS = {
    'quota set': ['<tree> --bytes=1MiB --keys=7', '--all --bytes=9MiB --keys=70 --sessions=9'],
    'identity set': ['<identity> --policy=writers --certificate=cn:robot --limit=locks=5'],
    'policy set': ['<policy> --config=web/=read --locks=jobs/=read --members=read --limit=locks=5',
                   '<policy> --operator --limit=locks=5'],
    'issuer set': ['<issuer> --issuer=https://other.example --audience=other --keys=jwks.json '
                   '--rule=robot:sub=other --grant=readers:groups=a --name-claim=email --token-ttl=5m']}
NO_SETTINGS = re.compile(r'--(help|all|file|force|now|immediately|reason|author|dry-run|create|no-.*'
                         r'|revision|replace)')
NEED_AN_HTTPS_SERVER = {'--keys-url', '--keys-ca'}

# These dry runs meet a quota, a schema, a condition or a safety check.
REFUSED_DRY_RUNS = [
    'rm <key> --if-revision 1', 'rm <key> --lock <lock> --token 1', 'rm -r <tree> --lock <lock> --token 1',
    'rollback <tree> --to <revision> --lock <lock> --token 1', 'rollback <tree> --to 99999999999999',
    'rollback <tree> --to <revision> --if-as-at <revision>', 'member promote <spare>',
    'import consul many.json --to <tree> --allow-partial', 'member rm <spare> --epoch 1',
    'apply files <tree> --if-as-at <revision>', 'apply files <tree> --lock <lock> --token 1',
    'import consul text.json --to <tree> --allow-partial',
    'member add <voter> --peer-address 127.0.0.1:2', 'member replace n1 <spare>']

FILES = {'schema.json': {'type': 'integer'}, 'transaction.json': {'then': [{'delete': {'key': 'web/port'}}]},
         'consul.json': [{'key': 'old/load', 'flags': 0, 'value': 'MQ=='}],
         'many.json': [{'key': key, 'flags': 0, 'value': 'MQ=='} for key in 'abc'],
         'text.json': [{'key': 'load', 'flags': 0, 'value': 'YQ=='}],
         'etcd.json': {'header': {}, 'kvs': [{'key': 'b2xkL2xvYWQ=', 'value': 'MQ=='}], 'count': 1}}


@dataclass
class Use:
    """Is a command line in which one word has the name under test."""
    title: str
    words: list[str]
    position: int

    def spelt(self, scene: Scene, spell: Spelling = str) -> list[str]:
        return [scene.fill(word, spell if at == self.position else str) for at, word in enumerate(self.words)]


@dataclass
class Command:
    name: str
    usage: str
    arguments: list[str] = field(default_factory=list)
    options: dict[str, str] = field(default_factory=dict)  # Each flag has the type of its value.

    def sample(self, term: str) -> str:
        words = self.name.split()
        for length in range(len(words), -1, -1):
            if (key := ' '.join([*words[:length], term])) in SAMPLES:
                return SAMPLES[key]
        pytest.fail(f'add a value for `{self.name} {term}` to SAMPLES, or list it in OTHER_OPTIONS')

    def may_take_name(self, flag: str) -> bool:
        return not (self.options[flag] in OTHER_TYPES or re.search(r'\|[a-z]', self.options[flag])
                    or OTHER_OPTIONS & {flag, f'{self.name} {flag}'})

    def use(self, term: str = '') -> Use:
        words, position = self.name.split(), -1
        for each in [*self.arguments, *self.options]:
            is_option = each in self.options
            if each == term or not is_option or f' {each} ' in self.usage:
                words += [each] * is_option + [self.sample(each)]
                position = len(words) - 1 if each == term else position
        title = f'{self.name} {term}'.strip()
        more = [NEEDS.get(title, '') if term else '', NEEDS.get(self.name, '')]
        return Use(title, words + shlex.split(' '.join(more)), position)

    def uses(self) -> Iterator[Use]:
        for term in [*self.arguments, *filter(self.may_take_name, self.options)]:
            if has_name(self.sample(term)):
                yield self.use(term)
        for variant in VARIANTS.get(self.name, []):
            words = f'{self.name} {variant}'.split()
            yield Use(f'{self.name} {variant}', words, len(words) - 1)


@functools.cache
def help_of(program: Path, name: str) -> str:
    return subprocess.check_output([program, *name.split(), '--help'], text=True)


def find_commands(run: Run, name: str = '') -> Iterator[Command]:
    text = help_of(run.programs / 'gavel', name)

    def terms(heading: str) -> list[str]:
        sections = re.findall(rf'^{heading}:\n((?:  .*\n)+)', text, re.MULTILINE)
        return re.findall(r'^  (\S.*?)(?:  |$)', ''.join(sections), re.MULTILINE)

    if children := terms('(?:.* c|C)ommands'):
        for child in children:
            yield from find_commands(run, f'{name} {child}'.strip())
    else:
        options = dict(re.findall(r'(--[\w-]+) ?(.*)', '\n'.join(terms('Options'))))
        usage, = re.findall('^Usage: (.*)', text, re.MULTILINE)
        yield Command(name, usage, [each.rstrip('…') for each in terms('Arguments')], options)


def gavel(scene: Scene, words: list[str]) -> subprocess.CompletedProcess[str]:
    cluster = scene.cluster
    # Distinct exit codes say why a command failed.
    variables = {**cluster.environment(), 'GAVEL_ENDPOINTS': f'unix:{socket_of(cluster.members[0])}',
                 'GAVEL_EXIT_CODES': 'distinct', 'EDITOR': 'sed -i s/2/3/'}
    return subprocess.run(['gavel', *words], env=variables, cwd=cluster.folder, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=30)


@pytest.fixture
def scene(run: Run) -> Iterator[Scene]:
    with started_scene(run) as started:
        for name, content in FILES.items():
            (started.cluster.folder / name).write_text(json.dumps(content))
        (started.cluster.folder / 'files').mkdir()
        (started.cluster.folder / 'files/port').write_text('3')
        assert gavel(started, ['cert', 'ca']).returncode == 0
        yield started


def test_each_command_refuses_a_wrong_name_and_changes_nothing(run: Run, scene: Scene) -> None:
    uses = [(command, use) for command in find_commands(run) for use in command.uses()]
    assert len(uses) > 70 and not ACCEPTED.unknown(use.title for _, use in uses)
    faults = []
    for command, use in uses:
        for kind, spell in ACCEPTED.refused_by(use.title).items():
            ran = gavel(scene, use.spelt(scene, spell))
            # A user of the CLI knows nothing of paths and methods.
            if not ran.returncode or not ran.stderr or re.search('unknown path|method', ran.stderr):
                faults.append(f'{use.title}, {kind}: {ran.returncode} {ran.stdout[:80]!r} {ran.stderr}')
        if changes := scene.changes():
            faults.append(f'{use.title}: a wrong name changed the state: {changes}')
            scene.reset()
        # This shows that only the name was wrong.
        if command.name not in NOT_RUN and (ran := gavel(scene, use.spelt(scene))).returncode:
            faults.append(f'{use.title} cannot be exercised; see SAMPLES and NEEDS: {ran.stderr}')
        for created in scene.names['other_cluster'], 'config', 'exported':
            shutil.rmtree(scene.cluster.folder / created, ignore_errors=True)
        scene.reset()
    assert not faults, '\n'.join(faults)


def test_each_set_keeps_what_an_omitted_option_has_set(run: Run, scene: Scene) -> None:
    faults = []
    for command in (each for each in find_commands(run) if each.name.endswith(' set')):
        lines = [f'{command.name} {scene.fill(line)}'.split() for line in SETTINGS.get(command.name, [])]
        covered = {word.split('=')[0] for words in lines for word in words} | NEED_AN_HTTPS_SERVER
        missing = [flag for flag in command.options.keys() - covered if not NO_SETTINGS.fullmatch(flag)]
        assert not missing, f'add these options of `{command.name}` to SETTINGS or NO_SETTINGS'
        for words in lines:
            for omitted in (word for word in words if '=' in word):
                assert not (ran := gavel(scene, words)).returncode, ran
                before = scene.state()
                ran = gavel(scene, [word for word in words if word != omitted])
                if ran.returncode or scene.state() != before:
                    faults.append(f'{command.name} without {omitted}: {ran.stderr or "the value changed"}')
            scene.reset()
    assert not faults, '\n'.join(faults)


def test_each_dry_run_changes_nothing_and_has_the_verdict_of_the_real_run(run: Run, scene: Scene) -> None:
    commands = [each for each in find_commands(run) if '--dry-run' in each.options]
    cases = [(use, spell) for command in commands if command.name not in NOT_RUN
             for use in list(command.uses()) or [command.use()] for spell in [str, *WRONG.values()]]
    assert len(commands) > 10
    faults = []
    for use, spell in [*cases, *((Use('', line.split(), -1), str) for line in REFUSED_DRY_RUNS)]:
        words = use.spelt(scene, spell)
        dry = gavel(scene, [*words, '--dry-run'])
        if changes := scene.changes():
            faults.append(f'{shlex.join(words)}: the dry run changed the state: {changes}')
        real = gavel(scene, words)
        # A use with the right name must succeed, and a listed refusal must be no usage error.
        is_exercised = (spell is not str or not real.returncode) if use.title else real.returncode > 2
        if dry.returncode != real.returncode or not is_exercised:
            faults.append(f'{shlex.join(words)}: dry {dry.returncode} {dry.stderr!r}, '
                          f'real {real.returncode} {real.stderr!r}')
        scene.reset()
    assert not faults, '\n'.join(faults)
