"""Simulated clusters with fixed seeds. `scripts/test long seeds` runs fresh ones."""
import pytest

from support.run import check


def simulate(run, first, count):
    output = check(run.programs / 'gavel-sim', '--seeds', str(count), '--first-seed', str(first))
    assert f'{count} seeds passed' in output


def test_a_few_seeds_pass(run):
    simulate(run, 1, 10)


@pytest.mark.full
@pytest.mark.unsanitized('too slow')
@pytest.mark.parametrize('first', range(1, 501, 50))
def test_500_seeds_pass(run, first):
    simulate(run, first, 50)
