"""These tests cover what is specific to Go: the package gaveltest and the generated reference.

test_installation.py runs the unit tests of the library.
"""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from e2e.clients.driver import GO
from support.checkout import ROOT
from support.run import Run

pytestmark = pytest.mark.untimed

LIBRARY, PAGE = 'clients/go', 'docs/reference/go.md'


def call(*command: str | Path, **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=ROOT / LIBRARY, env={**os.environ, **GO, **environment}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=200)


def test_gaveltest_starts_the_member_that_the_variable_or_the_path_names(run: Run, tmp_path: Path) -> None:
    tests = tmp_path / 'gaveltest.test'
    built = call('go', 'test', '-c', '-o', tests, './gaveltest')
    assert built.returncode == 0, built.stdout
    for variables in ({'GAVELD': str(run.programs.absolute() / 'gaveld'), 'PATH': str(tmp_path)},
                      {'GAVELD': '', 'PATH': str(run.programs.absolute())}):
        ran = call(tests, **variables)
        assert ran.returncode == 0, ran.stdout
    missing = call(tests, GAVELD='', PATH=str(tmp_path))
    assert missing.returncode == 1 and 'GAVELD' in missing.stdout


def test_the_reference_is_current() -> None:
    checked = call(ROOT / LIBRARY / 'reference', '--check')
    assert checked.returncode == 0, checked.stdout


def test_the_check_of_the_reference_rejects_a_new_or_undocumented_name(tmp_path: Path) -> None:
    library, page = shutil.copytree(ROOT / LIBRARY, tmp_path / LIBRARY), tmp_path / PAGE
    page.parent.mkdir(parents=True)
    shutil.copy(ROOT / PAGE, page)
    for comment, named in (('// Added is new.\n', page.name), ('', 'Added')):
        (library / 'added.go').write_text(f'package gavel\n\n{comment}func Added() {{}}\n')
        checked = call(library / 'reference', '--check')
        assert checked.returncode != 0 and named in checked.stdout
    assert page.read_text() == (ROOT / PAGE).read_text()
