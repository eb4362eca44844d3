"""Replays responses recorded from Consul 1.8.7. They and the replay program are next to the checkout."""
import re
import sys

import pytest

from e2e.consul.agents import ConsulCluster, output_of
from support.checkout import ROOT
from support.run import Run

EXAMPLES = ROOT.parent / 'shared/examples/consul'
# The keys are the numbers of the cases. docs/consul.md lists each difference.
DIFFERENCES = {
    22: 'the 404 of an unknown path has a body',
    29: 'the 404 of an unknown path has a body',
    262: 'indexes begin high, so 99999999 is not ahead of them',
    344: 'the catalog stores no external node'}


@pytest.mark.serial  # The replay allows some blocking queries only 10 ms of deviation.
def test_the_responses_match_the_recorded_ones(run: Run) -> None:
    if not EXAMPLES.exists():
        pytest.skip(f'there is no {EXAMPLES}')
    with ConsulCluster(run) as cluster:
        said = output_of([sys.executable, '-B', 'replay.py', str(cluster.agent().port)], 400, cwd=EXAMPLES)
    assert f'394 cases, {len(DIFFERENCES)} failed' in said, said
    assert set(map(int, re.findall(r'^FAIL (\d+)', said, re.M))) == DIFFERENCES.keys(), said
