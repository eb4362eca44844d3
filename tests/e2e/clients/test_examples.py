"""These tests run the programs in each library's examples folder, and the code in docs/client-recipes.md."""
import contextlib
import functools
import os
import re
import signal
import subprocess
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Self

import pytest

from e2e.clients import java
from e2e.clients.driver import (GO, LANGUAGES, PYTHON, Setup, endpoints_of, for_each_language, one_member,
                                setup_for)
from support.asking import await_that
from support.checkout import ROOT
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

LIBRARIES = [language for language in LANGUAGES if language != 'asyncio']
ELECTION = 'service/leader'


@functools.cache
def command_of(library: str, name: str) -> list[str]:
    folder = ROOT / 'clients' / library / 'examples'
    if library == 'java':
        return java.command_of('ConfigCache' if name == 'cache' else name.title().replace('_', ''))
    if library == 'go':
        program = str(ROOT / 'build/go/examples' / name)
        subprocess.run(['go', 'build', '-o', program, '.'], cwd=folder / name, env={**os.environ, **GO},
                       check=True)
        return [program]
    [file] = folder.glob(f'{name}.*')
    return [sys.executable if library == 'python' else 'node', str(file)]


class Example:
    """Runs an example, and collects the lines that it prints."""

    def __init__(self, setup: Setup, name: str, *arguments: str) -> None:
        self.process = subprocess.Popen(
            [*command_of(setup.language, name), *arguments], stdout=subprocess.PIPE, text=True,
            env={**os.environ, **PYTHON, 'GAVEL_ENDPOINTS': endpoints_of(setup.cluster)})
        self.lines: list[str] = []
        self._listener = threading.Thread(target=self._listen, daemon=True)
        self._listener.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def _listen(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            self.lines.append(line.rstrip('\n'))

    def await_line(self, line: str, times: int = 1) -> None:
        await_that(f'it prints "{line}"', lambda: self.lines.count(line) >= times, 20)

    def result(self, seconds: float = 30) -> tuple[int, list[str]]:
        code = self.process.wait(seconds)
        self._listener.join(5)
        return code, self.lines

    def terminate(self) -> tuple[int, list[str]]:
        self.process.send_signal(signal.SIGTERM)
        return self.result(5)


def in_each_library(test: Callable[[Setup], None]) -> Callable[[Run], None]:
    def in_all(run: Run) -> None:
        def one(library: str) -> None:
            with setup_for(run, library, cluster=one_member) as setup:
                test(setup)
        for_each_language(one, LIBRARIES)
    return in_all


@in_each_library
def test_the_cron_job_runs_once_a_day_and_fails_during_an_outage(setup: Setup) -> None:
    def runs() -> list[tuple[str, str]]:
        return [(each['label'], each['state']) for each in setup.ask('GET', '/v1/runs/jobs/nightly')['runs']]

    def is_skipped() -> bool:
        with Example(setup, 'cron_job', '0') as job:
            return job.result() == (0, ['skipped'])

    with Example(setup, 'cron_job', '0') as job:
        code, lines = job.result()
    [(label, state)] = runs()
    assert (code, lines, state) == (0, [f'running {label}', 'done'], 'succeeded')
    # The next period may have begun in between.
    assert is_skipped() or (is_skipped() and len(dict(runs())) == 2)
    setup.cluster.stop(signal.SIGKILL)
    with Example(setup, 'cron_job') as job:
        code, lines = job.result()
        assert code != 0 and not lines


@in_each_library
def test_the_election_hands_over_at_sigterm_and_campaigns_again_after_a_loss(setup: Setup) -> None:
    def leader() -> bytes:
        return setup.request('GET', f'/v1/config/{ELECTION}').body

    with contextlib.ExitStack() as stack:
        candidates = []
        for waiting, name in enumerate('abc'):
            candidates.append(stack.enter_context(Example(setup, 'election', name)))
            candidates[0].await_line('leading')
            setup.await_queue(waiting, ELECTION)
        first, second, third = candidates
        assert leader() == b'a' and third.terminate() == (0, []) and setup.lock(ELECTION)['queue_length'] == 1
        assert first.terminate() == (0, ['leading', 'resigned'])
        [holder] = setup.lock(ELECTION)['holders']
        second.await_line('leading')
        assert leader() == b'b'

        setup.ask('DELETE', f'/v1/sessions/{holder["session"]}')
        second.await_line('leading', times=2)
        assert leader() == b'b' and second.terminate() == (0, ['leading', 'leading', 'resigned'])
        assert not setup.sessions() and not setup.metadata(ELECTION)


@in_each_library
def test_the_cache_example_prints_changes_and_starts_from_its_file(setup: Setup) -> None:
    file = str(setup.cluster.folder / 'cache.json')
    setup.write({'app/a': 'old', 'app/b': 'old', 'other': 'old'})
    with Example(setup, 'cache', file) as cache:
        cache.await_line('loaded 2 keys')
        setup.ask('PUT', '/v1/config/app/a', 'grün'.encode())
        setup.write({'app/b': None})
        cache.await_line('app/b deleted')
        code, lines = cache.terminate()
        assert code == 0 and [each for each in lines if not each.startswith('state: ')] == [
            'loaded 2 keys', 'app/a = grün', 'app/b deleted']

    setup.cluster.stop()
    with Example(setup, 'cache', file) as cache:
        cache.await_line('loaded 1 keys')
        setup.cluster.start()
        cache.await_line('state: ready')
        assert cache.terminate()[0] == 0


@in_each_library
def test_compare_and_set_loses_no_increment(setup: Setup) -> None:
    with contextlib.ExitStack() as stack:
        programs = [stack.enter_context(Example(setup, 'compare_and_set')) for _ in range(4)]
        assert sorted(each.result() for each in programs) == [(0, [str(number)]) for number in range(1, 5)]
    assert setup.ask('GET', '/v1/config/counter') == 4


def test_the_python_recipes_print_what_the_manual_shows(run: Run, tmp_path: Path) -> None:
    page = (ROOT / 'docs/client-recipes.md').read_text()
    *programs, (test, _) = re.findall(r'^```python\n(.*?)^```\n(?:\n```text\n(.*?)^```$)?', page, re.M | re.S)
    assert programs
    with setup_for(run, 'python', cluster=one_member) as setup:
        environment = {**os.environ, **PYTHON, 'GAVEL_ENDPOINTS': endpoints_of(setup.cluster),
                       'GAVELD': str(run.programs / 'gaveld')}

        def output_of(*arguments: str) -> str:
            ran = subprocess.run([sys.executable, *arguments], cwd=tmp_path, env=environment, text=True,
                                 capture_output=True, timeout=60)
            assert ran.returncode == 0, ran.stdout + ran.stderr
            return ran.stdout

        for program, shown in programs:
            assert output_of('-c', program) == shown
        (tmp_path / 'test_recipe.py').write_text(test)
        output_of('-m', 'pytest', 'test_recipe.py')
