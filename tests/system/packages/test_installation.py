"""Tests what `cmake --install` and the Debian packages put on a machine."""
import os

import pytest

from support.run import check

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason='needs root')


def test_the_installed_files_are_complete_and_valid(run):
    check('tests/system/packages/check-install', run.build)


def test_the_systemd_unit_is_valid_and_hardened(run):
    check('scripts/check-unit', run.programs / 'gaveld')


@needs_root
@pytest.mark.unsanitized('packages')
@pytest.mark.parametrize('tool', ['lintian', 'piuparts'])
def test_the_packages_pass_debians_check(run, tool):
    check('tests/system/packages/debian-tools', run.build, tool)
