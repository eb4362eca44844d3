"""Options, markers and fixtures of all Python tests."""
import os
import random
import signal
import subprocess
import sys
from pathlib import Path

import pytest

pytest.register_assert_rewrite('support')

from support import namespaces  # noqa: E402
from support.checkout import ROOT  # noqa: E402
from support.run import SANITIZED, Run  # noqa: E402

EXIT_SKIPPED = 77
# A client test runs three clusters, and a browser keeps two cores busy. Several at once would miss deadlines.
ONE_AT_A_TIME = [('e2e', 'clients'), ('system', 'browser')]
# This is the heaviest client test. At the end of its group, the other processes have run out of tests.
LAST_IN_GROUP = 'test_python_many_tasks.py'


def default_seed():
    """Each commit samples other faults, and the same commit repeats its own."""
    try:
        return subprocess.check_output(['git', '-C', ROOT, 'rev-parse', '--short=12', 'HEAD'], text=True,
                                       stderr=subprocess.DEVNULL).strip()
    except (OSError, subprocess.CalledProcessError):
        return '1'


def pytest_addoption(parser):
    group = parser.getgroup('gavel')
    group.addoption('--build', default=str(ROOT / 'build/test'), metavar='FOLDER',
                    help='the build to test (default: build/test)')
    group.addoption('--seed', default=default_seed(), help='seed of the random faults (default: the commit)')
    group.addoption('--long', action='store_true', help='run every case of each sampled test')
    group.addoption('--seconds', type=float, help='duration of each load (default: 9, or 3600 with --long)')


def pytest_configure(config):
    # SIGTERM must unwind the fixtures, which stop the members.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.environ['PATH'] += ':/usr/sbin:/sbin'


def pytest_terminal_summary(terminalreporter, config):
    if terminalreporter.stats.get('failed'):
        terminalreporter.write_line(f'To repeat a test with the same faults: {" ".join(options_of(config))}')


def options_of(config):
    option = config.option
    return [f'--build={Path(option.build).resolve()}', f'--seed={option.seed}',
            *(['--long'] if option.long else []),
            *([f'--seconds={option.seconds}'] if option.seconds else [])]


def pytest_itemcollected(item):
    folder = item.path.relative_to(ROOT / 'tests').parts[:2]
    if folder[0] == 'system':
        item.add_marker('system')
    elif folder[0] == 'long':
        item.add_marker('long')
    elif folder[0] == 'e2e' and not item.get_closest_marker('smoke'):
        item.add_marker('full')
    if folder in ONE_AT_A_TIME and not item.get_closest_marker('untimed'):
        item.add_marker(pytest.mark.xdist_group(folder[1]))


def pytest_collection_modifyitems(config, items):
    def is_excluded(item):
        return ((item.get_closest_marker('long') and not config.option.long)
                or (item.get_closest_marker('unsanitized') and SANITIZED))

    def start_order(item):
        # A group runs in one process and is the longest unit of work, so it starts first.
        return not item.get_closest_marker('xdist_group'), item.path.name == LAST_IN_GROUP

    config.hook.pytest_deselected(items=[item for item in items if is_excluded(item)])
    items[:] = sorted((item for item in items if not is_excluded(item)), key=start_order)


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    """A process cannot leave a namespace again, so a second pytest runs such a test."""
    marker = pyfuncitem.get_closest_marker('namespace')
    if not marker or namespaces.is_inside():
        return None
    namespace, = marker.args
    if not namespace.is_available():
        pytest.skip(f'needs {namespace}')
    ran = namespace.run([sys.executable, '-m', 'pytest', '--quiet', '--timeout=0', '-p', 'no:cacheprovider',
                         f'{pyfuncitem.path}::{pyfuncitem.name}', *options_of(pyfuncitem.config)])
    if ran.returncode == EXIT_SKIPPED:
        pytest.skip(next(line for line in ran.stdout.splitlines() if line.startswith('SKIPPED')))
    if ran.returncode != 0:
        pytest.fail(ran.stdout, pytrace=False)
    return True


def pytest_sessionfinish(session):
    reporter = session.config.pluginmanager.getplugin('terminalreporter')
    if namespaces.is_inside() and reporter.stats.get('skipped'):
        session.exitstatus = session.exitstatus or EXIT_SKIPPED


@pytest.fixture
def run(request):
    option = request.config.option
    programs = Path(option.build).resolve() / 'bin'
    if not (programs / 'gaveld').exists():
        pytest.fail(f'{programs}/gaveld is missing: run scripts/test, or pass --build', pytrace=False)
    chance = random.Random(f'{option.seed} {request.module.__name__} {request.node.name}')
    return Run(programs, chance, option.long, option.seconds or (3600 if option.long else 9))
