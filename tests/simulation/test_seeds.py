"""Simulated clusters with fixed seeds. `scripts/test long seeds` runs fresh ones."""
import re

import pytest

from support.run import check


def simulate(run, first, count):
    output = check(run.programs / 'gavel-sim', '--seeds', str(count), '--first-seed', str(first))
    assert f'{count} seeds passed' in output
    return output


def test_a_few_seeds_pass_and_most_meet_their_faults_at_the_newest_level(run):
    output = simulate(run, 1, 10)
    assert int(re.search(r'(\d+)  newest level reached before the healing', output)[1]) > 5


@pytest.mark.full
@pytest.mark.unsanitized('too slow')
@pytest.mark.parametrize('first', range(1, 501, 50))
def test_500_seeds_pass(run, first):
    simulate(run, first, 50)
