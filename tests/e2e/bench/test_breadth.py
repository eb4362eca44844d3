"""bench/breadth runs rows that need no peer. The figures depend on the machine, so they are not checked."""
import re
import sys

from support.run import check


def test_each_selected_row_gets_a_figure_and_a_pair_gets_a_verdict(run, tmp_path):
    rows = {'py-update-1', 'cli-list-1x100B', 'http-lock', 'http-schema-100B'}
    output = check(sys.executable, 'bench/breadth', 'py-update-1$', 'cli-list-100x', 'http-lock',
                   'http-schema-100B', '--no-peers', '--scale=0.001', '--length=0.01', '--turns=1',
                   '--bin', run.programs, '--dir', tmp_path)
    assert set(re.findall(r'^\| (\S+) +\|[^|]+\| \d', output, re.M)) == rows, output
    assert re.search(r'^(met|missed): .* of 1 rows .* http-schema-100B', output, re.M), output
