"""Tests how the web UI compares, validates and merges texts."""
from support.run import check


def test_the_line_diff_passes_its_unit_tests():
    check('node', '--test', 'tests/system/browser/lines_test.mjs')


def test_the_json_parser_and_the_merge_pass_their_unit_tests() -> None:
    check('node', '--test', 'tests/system/browser/json_test.mjs', 'tests/system/browser/merge_test.mjs')
