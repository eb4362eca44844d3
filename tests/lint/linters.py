"""Which linter checks which files, and what its result depends on."""
import functools
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from support.checkout import HUGE_PAGES, ROOT

Texts = dict[str, str]

MODULES = ROOT / 'tests/lint/node_modules'
SUFFIXES = {'.cc': 'c++', '.h': 'c++', '.py': 'python', '.sh': 'shell', '.mjs': 'js', '.js': 'js',
            '.go': 'go', '.java': 'java'}
JARS = ':'.join(f'/usr/share/java/{name}.jar' for name in (
    'jackson-annotations', 'jackson-core', 'jackson-databind', 'junit-jupiter-api', 'junit-platform-commons',
    'apiguardian-api', 'opentest4j', 'zookeeper', 'zookeeper-jute', 'curator-client', 'curator-framework',
    'curator-recipes'))
# clang-tidy reads these folders as one unit, because headers take most of a unit's time.
SUITES = ('tests/unit/', 'tests/cluster/', 'tests/simulation/', 'tests/support/')


@dataclass
class Job:
    identity: str  # This names the tool, its version and its options.
    files: list[str]
    check: Callable[[list[str]], str]  # This returns the findings.
    inputs: Callable[[str], Iterable[str]]  # This lists the other files that a file's result depends on.


def findings_of(*command: str) -> str:
    """Returns the output of the command if it fails."""
    ran = subprocess.run(command, cwd=ROOT, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         env={**os.environ, **HUGE_PAGES})
    return (ran.stdout.strip() or f'{command[0]} exited with {ran.returncode}') if ran.returncode else ''


@functools.cache
def version_of(tool: str) -> str:
    return subprocess.check_output([shutil.which(tool) or tool, 'version' if tool == 'go' else '--version'],
                                   text=True)


def command_job(command: list[str], files: list[str], inputs: Iterable[str] = ()) -> Job:
    return Job(f'{command} {version_of(command[0])}', files, lambda stale: findings_of(*command, *stale),
               lambda _: inputs)


def language_of(name: str, text: str) -> str:
    if interpreter := re.match(r'#!.*\b(python3|bash|sh)\b', text):
        return 'python' if interpreter[1] == 'python3' else 'shell'
    return SUFFIXES.get(Path(name).suffix, '')


def grouped(files: Iterable[str], key: Callable[[str], str]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for name in files:
        groups.setdefault(key(name), []).append(name)
    return groups


def module_of(name: str) -> str:
    return name.split('/')[0]


def unit_of(name: str) -> str:
    if module_of(name) != 'tests':
        return module_of(name)
    if '/preload/' in name:
        return name  # These redefine functions of the C library, so they cannot share a unit.
    return 'tests' if name.startswith(SUITES) else os.path.dirname(name)


def included_by(name: str, texts: Texts) -> set[str]:
    """Returns the project's files that a C++ file includes, directly or not."""
    found, unread = {name}, [name]
    while unread:
        including = unread.pop()
        for written in re.findall(r'^\s*#\s*include\s*["<]([^">]+)', texts[including], re.M):
            for path in written, f'{os.path.dirname(including)}/{written}':
                if (path := os.path.normpath(path)) in texts and path not in found:
                    found.add(path)
                    unread.append(path)
    return found


def clang_tidy(options: list[str], files: list[str]) -> str:
    with tempfile.TemporaryDirectory() as folder:
        # The analyzer looks into the included sources only if the file has this name.
        unit = Path(folder, 'UnifiedSource.cc')
        unit.write_text(''.join(f'#include "{name}"\n' for name in files))
        return findings_of('clang-tidy-22', '--quiet', '--config-file=.clang-tidy', '--header-filter=.*',
                           '--line-filter=' + json.dumps([{'name': name} for name in files]), str(unit),
                           *options)


def cpp_jobs(files: list[str], texts: Texts, build: Path, is_deep: bool) -> Iterator[Job]:
    commands = json.loads((build / 'compile_commands.json').read_text())
    defines = {word for each in commands for word in shlex.split(each['command']) if word.startswith('-D')}
    # The largest units start first, so that no processor is left waiting for one at the end.
    for unit, group in sorted(grouped(files, unit_of).items(), key=lambda item: -len(item[1])):
        # The analyzer would spend minutes on the branches of GoogleTest's macros.
        checks = '' if is_deep and module_of(unit) != 'tests' else '-clang-analyzer-*'
        options = [f'--checks={checks}', '--', '-std=c++23', f'-I{ROOT}', *sorted(defines)]
        # The analyzer follows calls into the other files of the unit.
        shared = {'.clang-tidy'}.union(*(included_by(name, texts) for name in group if not checks))
        yield Job(f'{options} {version_of("clang-tidy-22")}', group, functools.partial(clang_tidy, options),
                  lambda name, shared=shared: shared | included_by(name, texts))
    yield command_job(['clang-format-22', '--dry-run', '-Werror'], files,
                      ['.clang-format', 'proto/.clang-format'])


def tsc(files: list[str]) -> str:
    output = findings_of(f'{MODULES}/.bin/tsc', '--noEmit', '--allowJs', '--checkJs', '--strict',
                         '--skipLibCheck', '--module', 'nodenext', '--typeRoots', f'{MODULES}/@types',
                         '--types', 'node', *files)
    # tsc also checks the files that these import, which may be older ones.
    return '\n'.join(finding for finding in re.split(r'\n(?=\S)', output)
                     if not (place := re.match(r'(\S+)\(\d+,\d+\): ', finding)) or place[1] in files)


def gofmt_and_vet(files: list[str]) -> str:
    return (findings_of('sh', '-c', '! gofmt -l "$@" 2>&1 | grep .', 'gofmt', *files)
            + findings_of('env', '-C', os.path.dirname(files[0]), 'GOFLAGS=-buildvcs=false', 'GOPROXY=off',
                          f'GOCACHE={ROOT}/build/go/cache', f'GOPATH={ROOT}/build/go/path', 'go', 'vet', '.'))


def javac(files: list[str]) -> str:
    """A lock in a try statement need not be used, and Debian's jars name others that are not installed."""
    with tempfile.TemporaryDirectory() as folder:
        return findings_of('javac', '-J-XX:TieredStopAtLevel=1', '--release=17', '-encoding', 'UTF-8',
                           '-Werror', '-Xlint:all,-try,-path', '-Xdoclint:all,-missing', '-cp', JARS,
                           '-d', folder, *files)


def jobs_for(chosen: list[str], texts: Texts, build: Path, is_deep: bool) -> Iterator[Job]:
    """Type checkers read only source, not tests. Their results depend on all files of the language."""
    files = grouped(chosen, lambda name: language_of(name, texts[name]))
    every = grouped(texts, lambda name: language_of(name, texts[name]))

    def source(names: Iterable[str]) -> list[str]:
        return [name for name in names if module_of(name) != 'tests']

    if 'c++' in files:
        yield from cpp_jobs(files['c++'], texts, build, is_deep)
    if 'shell' in files:
        yield command_job(['shellcheck'], files['shell'], every['shell'])
    if 'python' in files:
        yield command_job(['flake8'], files['python'], ['.flake8'])
        for module, group in grouped(source(files['python']), module_of).items():
            yield command_job(['mypy', '--strict', '--scripts-are-modules', '--follow-imports=silent',
                               f'--cache-dir={build}/mypy/{module}'], group, source(every['python']))
    if 'js' in files:
        settings = ['tests/lint/eslint.config.mjs', 'tests/lint/package-lock.json']
        yield command_job([f'{MODULES}/.bin/eslint', '--config', settings[0]], files['js'], settings)
        typings = [name for name in source(texts) if name.endswith(('.ts', 'package.json'))]
        yield Job('tsc', source(files['js']), tsc, lambda _: [*settings, *typings, *source(every['js'])])
    go_modules = [name for name in texts if name.endswith('go.mod')]
    for group in grouped(files.get('go', []), os.path.dirname).values():
        yield Job(version_of('go'), group, gofmt_and_vet, lambda _: [*every['go'], *go_modules])
    if 'java' in files:
        yield Job(version_of('javac'), files['java'], lambda _: javac(every['java']), lambda _: every['java'])
        rules = 'tests/lint/checkstyle.xml'
        yield command_job(['checkstyle', '-c', rules], files['java'], [rules])
