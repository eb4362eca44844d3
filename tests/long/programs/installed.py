"""Finds the programs that tests/long/programs/prepare installs."""
from pathlib import Path

from support.checkout import ROOT


def installed(path: str) -> Path:
    found = ROOT / 'build/programs' / path
    assert found.exists(), f'{found} is missing: run tests/long/programs/prepare'
    return found


def isolated_environment(home: Path) -> dict[str, str]:
    """Inherits no proxy, credential or setting, and turns off HashiCorp's update checks and telemetry."""
    return {'PATH': '/usr/bin:/bin', 'HOME': str(home), 'TMPDIR': str(home), 'CHECKPOINT_DISABLE': '1'}
