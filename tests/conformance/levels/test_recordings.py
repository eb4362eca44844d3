"""This build must reproduce what the program of each level did."""
import re

import pytest

from conformance.levels.playing import difference, drawn, kinds_missing, played, recorded
from support.checkout import ROOT
from support.levels import COMMITS, LEVELS
from support.run import Run


@pytest.mark.smoke
@pytest.mark.parametrize('level', LEVELS)
def test_commands_have_the_recorded_outcomes_rows_and_hashes(run: Run, level: int) -> None:
    recording = recorded(level)
    differs = difference(recording, played(run.programs / 'gavel-play', recording))
    assert not differs, differs


def test_every_kind_of_command_outcome_and_row_is_recorded(run: Run) -> None:
    missing = kinds_missing(run.programs / 'gavel-play', [line for at in LEVELS for line in recorded(at)])
    assert not missing, f'{", ".join(missing)}: a new kind needs a new level and its recording'


def test_a_difference_in_any_kind_of_line_is_noticed(run: Run) -> None:
    player = run.programs / 'gavel-play'
    recording = played(player, drawn(run.programs, 1, [1]))
    for verb in 'limit', 'answer', 'repeat', 'got', 'row', 'gone', 'state':
        at = next(at for at, line in enumerate(recording) if line.startswith(f' {verb} '))
        for kept in 1, 0:
            forged = recording[:at] + kept * [recording[at] + '0'] + recording[at + 1:]
            assert f'script seed-1, line {at + 1},' in difference(forged, played(player, forged)), verb
    assert 'exit code 1' in played(player, [*recording, 'nonsense'])[-1]
    assert 'outcome 0' in kinds_missing(player, [each for each in recording if each.split()[2:3] != ['0']])


def test_the_page_names_the_commit_of_each_level() -> None:
    named = re.findall(r'^\| (\d+) \| ([0-9a-f]{7}) \|', (ROOT / 'docs/storage.md').read_text(), re.M)
    assert named == [(str(level), commit[:7]) for level, commit in COMMITS.items()], named
