"""Tests the web UI's comparison of two texts."""
from support.run import check


def test_the_line_diff_passes_its_unit_tests():
    check('node', '--test', 'tests/system/browser/lines_test.mjs')
