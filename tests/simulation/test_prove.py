"""`prove` records only what has passed."""
import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import pytest

HERE = Path(__file__).resolve().parent
# This replaces gavel-sim, whose seeds do not fail. Files in the test's directory control it.
SIMULATOR = '''#!/usr/bin/env python3
import pathlib, sys
folder = pathlib.Path({folder!r})
if sys.argv[1] == '--seed':
    sys.exit(print('seed 1 at commit', (folder / 'commit').read_text()))
first, count = int(sys.argv[2]), int(sys.argv[4])
with open(folder / 'asked', 'a') as asked:
    print(first, count, file=asked)
if (folder / 'silent').exists():
    sys.exit(0)
failed = [seed for seed in range(first, first + count) if (folder / str(seed)).exists()]
print(count - len(failed), 'seeds passed, 0.01 simulated hours')
print('%12d  run' % (count - len(failed)))
for seed in failed:
    print('seed', seed, 'failed: a claim')
sys.exit(bool(failed))
'''


class Prove(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def find_programs(self, run):
        self.programs = run.programs

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.scripts = self.folder / 'tests/simulation'
        self.scripts.mkdir(parents=True)
        for name in 'prove', 'proof.py':
            shutil.copy(HERE / name, self.scripts)
        self.git('init')
        self.commit('core/core.cc')
        self.install(SIMULATOR.format(folder=str(self.folder)))

    def install(self, simulator: str) -> None:
        (self.folder / 'gavel-sim').write_text(simulator)
        (self.folder / 'gavel-sim').chmod(0o755)

    def git(self, *words: str) -> str:
        settings = ['-c', 'user.name=test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false']
        return subprocess.check_output(['git', *settings, *words], cwd=self.folder, text=True,
                                       stderr=subprocess.DEVNULL).strip()

    def commit(self, name: str) -> None:
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).touch()
        self.git('add', name)
        self.git('commit', '--message', name)
        (self.folder / 'commit').write_text(self.git('rev-parse', '--short', 'HEAD'))

    def prove(self, seeds: int, *options: str) -> subprocess.CompletedProcess[str]:
        (self.folder / 'asked').write_text('')
        return subprocess.run([self.scripts / 'prove', self.folder, f'--seeds={seeds}', '--jobs=1', *options],
                              capture_output=True, text=True)

    def asked(self) -> list[str]:
        return (self.folder / 'asked').read_text().splitlines()

    def record(self) -> Any:
        return json.loads((self.scripts / 'proved.json').read_text())

    def test_runs_only_the_seeds_that_the_record_lacks(self) -> None:
        self.assertEqual(self.prove(20, '--first-seed=11').returncode, 0)

        self.assertEqual(self.prove(150).returncode, 0)

        self.assertEqual(self.asked(), ['1 10', '31 100', '131 20'])
        self.assertEqual(self.record()['passed'], [{'first': 1, 'last': 150}])
        self.assertEqual(self.record()['reached'], {'run': 150})

    def test_keeps_a_failure_until_its_seed_passes(self) -> None:
        (self.folder / '7').touch()
        self.assertEqual(self.prove(10).returncode, 1)
        self.assertEqual(self.record()['failed'], {'7': 'a claim'})
        self.assertEqual(self.record()['passed'], [{'first': 1, 'last': 6}, {'first': 8, 'last': 10}])
        (self.folder / '7').unlink()

        self.assertEqual(self.prove(10).returncode, 0)

        self.assertEqual((self.asked(), self.record()['failed']), (['7 1'], {}))

    def test_does_not_count_missing_output_as_a_pass(self) -> None:
        (self.folder / 'silent').touch()

        self.assertIn('no verdict', self.prove(10).stderr)

        self.assertFalse((self.scripts / 'proved.json').exists())

    def test_counts_seeds_while_the_tested_code_is_unchanged(self) -> None:
        self.prove(10)
        self.commit('cli/app.cc')
        self.assertEqual((self.prove(10).returncode, self.asked()), (0, []))

        self.commit('core/membership/format_upgrade.cc')

        self.assertEqual((self.prove(10).returncode, self.asked()), (2, []))
        self.assertEqual((self.prove(10, '--anew').returncode, self.asked()), (0, ['1 10']))

    def test_refuses_a_program_of_changed_sources(self) -> None:
        (self.folder / 'commit').write_text(self.git('rev-parse', 'HEAD') + '+')

        self.assertIn('of no commit', self.prove(10).stderr)

    def test_leaves_a_corrupt_record_unchanged(self) -> None:
        (self.scripts / 'proved.json').write_text('[]')

        self.assertIn('no record of seeds', self.prove(10, '--anew').stderr)

        self.assertEqual(self.record(), [])

    def test_understands_the_real_simulator(self) -> None:
        # This checkout may have uncommitted changes, so a wrapper still reports the commit.
        self.install(f'#!/bin/sh\n[ "$1" = --seed ] && exec cat "{self.folder}/commit"\n'
                     f'exec "{self.programs}/gavel-sim" "$@"\n')

        self.assertEqual(self.prove(2).returncode, 0)

        self.assertEqual(self.record()['reached']['run'], 2)
