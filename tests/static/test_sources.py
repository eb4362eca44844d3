"""Files that depend on each other are consistent."""
import re
import sys

import pytest

from support.run import check


def test_the_links_of_the_manual_lead_somewhere():
    check(sys.executable, 'tests/static/check_links')


def test_the_http_reference_matches_the_openapi_document():
    check(sys.executable, 'api/http_reference.py', '--check')


def test_every_mutation_still_applies():
    check(sys.executable, 'tests/mutations/run', '--check')


@pytest.mark.full
def test_code_that_forgets_a_new_field_does_not_compile(run):
    compiler = re.search(r'^CMAKE_CXX_COMPILER:\w+=(.*)', (run.build / 'CMakeCache.txt').read_text(), re.M)[1]
    check('tests/static/forgetting', compiler)


def test_a_sanitizer_report_fails_the_run():
    check('tests/static/check-sanitizer-reports')
