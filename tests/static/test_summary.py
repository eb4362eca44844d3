"""A skipped or failed test cannot pass for a green run."""
import subprocess
import sys

import pytest

from support.checkout import ROOT

PASSED = '<testcase classname="a" name="b"/>'
SKIPPED = '<testcase classname="a" name="c"><skipped message="no root"/></testcase>'
LISTED = '<testcase classname="e2e.consul.test_recorded" name="b"><skipped message="{}"/></testcase>'


@pytest.mark.parametrize('cases, options, code', [
    (PASSED, ['--fail-on-skip'], 0),
    ('', [], 1),
    (PASSED + '<testcase classname="A.B" name="A.B" status="fail"><failure/></testcase>', [], 1),
    (PASSED + '<testcase classname="a" name="c"><error/></testcase>', [], 1),
    (PASSED + SKIPPED, [], 0),
    (PASSED + SKIPPED, ['--fail-on-skip'], 1),
    (PASSED + '<testcase classname="A.B" name="A.B" status="disabled"/>', ['--fail-on-skip'], 1),
    (PASSED + LISTED.format('there is no /a/shared/examples/consul'), ['--fail-on-skip'], 0),
    (PASSED + LISTED.format('another reason'), ['--fail-on-skip'], 1),
], ids=['passed', 'empty', 'failed', 'error', 'skipped', 'unlisted', 'disabled', 'listed', 'other-reason'])
def test_the_exit_code_follows_the_report(tmp_path, cases, options, code):
    report = tmp_path / 'report.xml'
    report.write_text(f'<testsuite>{cases}</testsuite>')
    ran = subprocess.run([sys.executable, ROOT / 'tests/support/summary.py', *options, report],
                         capture_output=True, text=True)
    assert (ran.returncode, ran.stderr) == (code, '')
