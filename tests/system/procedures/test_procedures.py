"""Runs each shell scenario in this folder."""
from pathlib import Path

import pytest

from support.namespaces import MACHINE
from support.run import check

MEASURES_TIME = {'package-upgrade'}
SCENARIOS = [pytest.param(file.stem, marks=pytest.mark.serial if file.stem in MEASURES_TIME else [])
             for file in sorted(Path(__file__).parent.glob('*.sh'))]


@pytest.mark.unsanitized("a sanitizer does not run in the unit's sandbox")
@pytest.mark.parametrize('scenario', SCENARIOS)
def test_the_procedure_works_as_the_manual_describes(run, scenario):
    if not MACHINE.is_available():
        pytest.skip(f'needs {MACHINE}')
    check('tests/system/procedures/run', run.build, scenario)
