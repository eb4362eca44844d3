"""Compares this build with the state machine of each level's commit, on newly generated commands."""
import time

import pytest

from conformance.levels.playing import difference, drawn, played
from support.levels import COMMITS, built
from support.run import Run

pytestmark = pytest.mark.long


@pytest.mark.campaign
def test_fresh_commands_do_what_they_did_at_the_commit(run: Run) -> None:
    for level in COMMITS:
        older = built(level, 'level-play')
        end, entries = time.monotonic() + run.seconds, 0
        while time.monotonic() < end:
            scripts = drawn(run.programs, level, (run.chance.getrandbits(48) for _ in range(20)))
            wanted = played(older, scripts)
            differs = difference(wanted, played(run.programs / 'gavel-play', scripts))
            assert not differs, f'level {level}, {differs}'
            assert wanted[-1].startswith(' state '), f'both fail: {wanted[-1]}'
            entries += sum(line.startswith('entry ') for line in scripts)
        print(f'  level {level}: {entries:,} commands')
