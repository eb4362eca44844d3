"""Answers that Consul 1.8.7 gave. They lie beside the project, with the program that replays them."""
import re
import sys

import pytest

from e2e.consul.agents import ConsulCluster, output_of
from support.checkout import ROOT
from support.run import Run

EXAMPLES = ROOT.parent / 'shared/examples/consul'
# By the numbers of their cases. docs/consul.md lists each departure.
DEPARTURES = {262: 'indexes begin high, so 99999999 is not ahead of them'}


@pytest.mark.serial  # The replay allows some blocking queries only 10 ms of deviation.
def test_the_answers_are_those_that_were_recorded(run: Run) -> None:
    if not EXAMPLES.exists():
        pytest.skip(f'there is no {EXAMPLES}')
    with ConsulCluster(run) as cluster:
        said = output_of([sys.executable, '-B', 'replay.py', str(cluster.agent().port)], 400, cwd=EXAMPLES)
    assert f'394 cases, {len(DEPARTURES)} failed' in said, said
    assert set(map(int, re.findall(r'^FAIL (\d+)', said, re.M))) == DEPARTURES.keys(), said
