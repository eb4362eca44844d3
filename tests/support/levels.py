"""Lists the format levels, and provides the binaries of the commit at which each was frozen."""
import fcntl
import functools
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from support.checkout import HUGE_PAGES, ROOT

# docs/storage.md names them, too.
COMMITS = {1: '705a2b5cf90c5fa4f82aabcfa76594997e2759d2',
           2: 'bbada881bbde20a6cc8826caa44227c2373f2f28',
           3: 'ca575f4a78c06de16f2c58ca7069dba600d7e998',
           4: '127f7b27c34d1841b254738d4c636ac563c32fd9',
           5: 'f6a78507c0f758561b8f8f9985f16b972d1ea269',
           6: 'e1d40c1801279883bdab90ce89da18c2fd7d10f1',
           7: 'e931245d49da325d3f4270ae36463f2f0a82ef7d',
           8: '381f5379fd66cfb9af3190833b146b9fc7f14b4f'}
# A level has no commit while it may still change.
LEVELS = [1, 2, 3, 4, 5, 6, 7, 8, 9]
NEWEST = LEVELS[-1]
# These are the newest levels of the releases 0.1.0, 0.2.0 and 0.3.0.
RELEASES = [1, 7, 8]
# A cluster below this level raises itself to it, and serves no clients until then.
OLDEST_SERVED = 8
# Only the members and clients of the release with this level work together with this build.
PREVIOUS = RELEASES[-1]
LAST_LEVEL_IN_TABLES = 6
# Each binary takes minutes to build, so only long runs build those of the other levels.
USUALLY_BUILT = [1, PREVIOUS]
GIT = ['git', '-C', str(ROOT)]


class Unavailable(unittest.SkipTest):
    """A commit or a file of a release is missing. pytest reports the test as skipped."""


def release_of(level: int) -> Path:
    """Returns the folder next to the checkout that may hold the files of a release."""
    return ROOT.parent / 'shared/releases' / COMMITS[level][:7]


def released_file(level: int, name: str) -> Path:
    """Returns a file of a release that the tests do not build themselves."""
    file = release_of(level) / name
    if not file.exists():
        raise Unavailable(f'there is no {file}')
    return file


@functools.cache
def gaveld_of(level: int) -> Path:
    released = release_of(level) / 'gaveld'
    return released if released.exists() else built(level, 'gaveld')


def require_commit(commit: str) -> None:
    if not shutil.which('git'):
        raise Unavailable('git is not installed')
    asked = subprocess.run([*GIT, 'cat-file', '-t', commit], text=True, capture_output=True)
    if asked.returncode:
        raise Unavailable(f'git does not give the commit {commit[:7]}: {asked.stderr.strip()}')


def unpack(commit: str, source: Path) -> None:
    require_commit(commit)
    # The sources get their name last, so that an interrupted extraction is not mistaken for them.
    partial = source.with_suffix('.partial')
    shutil.rmtree(partial, ignore_errors=True)
    partial.mkdir()
    archive = subprocess.check_output([*GIT, 'archive', commit])
    subprocess.run(['tar', '-x', '-C', partial], input=archive, check=True)
    partial.rename(source)


def tools_for(level: int, program: str) -> tuple[str, str]:
    """Returns the compiler and its flags.

    These are Debian's own compilers, because the commits were written for them and cannot change.
    A gaveld after level 1 gets little load, and clang builds it in half the time without optimisation.
    """
    return ('/usr/bin/clang++', '-O0') if level > 1 and program == 'gaveld' else ('/usr/bin/g++', '-O1')


def built(level: int, program: str) -> Path:
    """Builds the program from the level's commit, in build/levels. `level-play` is that commit's gavel-play.
    """
    folder = ROOT / 'build/levels' / COMMITS[level][:7]
    compiler, flags = tools_for(level, program)
    source, build = folder / 'source', folder / f'build{flags}'
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / 'lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Tests run in parallel.
        if not source.exists():
            unpack(COMMITS[level], source)
        configure = ['-S', str(source), '-B', str(build), '-G', 'Ninja', '-DBUILD_TESTING=OFF',
                     '-DCMAKE_BUILD_TYPE=Release', f'-DCMAKE_CXX_COMPILER={compiler}',
                     f'-DCMAKE_CXX_FLAGS_RELEASE={flags}',
                     f'-DCMAKE_PROJECT_gavel_INCLUDE={ROOT}/tests/conformance/levels/player.cmake']
        jobs = os.environ.get('JOBS') or str(os.cpu_count())
        for step in configure, ['--build', str(build), '--target', program, '--parallel', jobs]:
            ran = subprocess.run(['cmake', *step], text=True, stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT, env={**os.environ, **HUGE_PAGES})
            if ran.returncode:
                raise RuntimeError(f'{program} of level {level} does not build:\n{ran.stdout[-4000:]}')
    return build / 'bin' / program
