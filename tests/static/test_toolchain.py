"""Building needs a current toolchain, and running the programs does not."""
import os
import subprocess

import pytest

from support.checkout import ROOT


@pytest.mark.smoke
@pytest.mark.unsanitized('the sanitizers need the shared C++ library')
@pytest.mark.parametrize('program', ['gavel', 'gaveld'])
def test_a_program_loads_no_library_of_the_compiler(run, program):
    loaded = subprocess.check_output(['ldd', run.programs / program], text=True)
    assert 'libc.so' in loaded and 'libstdc++' not in loaded and 'libgcc_s' not in loaded, loaded


@pytest.mark.parametrize('tool, banner, found', [
    ('g++', 'g++ (Debian 12.2.0-14) 12.2.0', '12.2.0'), ('cmake', 'cmake version 4.3.10', '4.3.10'),
    ('node', 'v8.17.0', '8.17.0'), ('node', '', 'none')])
def test_setup_names_a_tool_that_is_too_old(tmp_path, tool, banner, found):
    (tmp_path / tool).write_text(f"#!/bin/sh\necho '{banner}'\n")
    (tmp_path / tool).chmod(0o755)
    ran = subprocess.run([ROOT / 'scripts/setup', 'lint'], text=True, capture_output=True,
                         env={'PATH': f'{tmp_path}:{os.environ["PATH"]}'})
    assert ran.returncode == 1 and f' {tool} ' in ran.stderr and found in ran.stderr, ran
