"""Defines the settings of a test run, which tests receive as the fixture `run`."""
import os
import random
import subprocess
from dataclasses import dataclass
from pathlib import Path

from support.checkout import ROOT

SANITIZED = os.environ.get('GAVEL_SANITIZED', '')  # The value is 'address', 'thread' or empty.


@dataclass
class Run:
    programs: Path
    chance: random.Random
    long: bool
    seconds: float

    @property
    def build(self) -> Path:
        return self.programs.parent


def check(*command: str | Path) -> str:
    """Runs a program in the checkout, asserts that it succeeds, and returns its output."""
    with subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors='replace') as process:
        try:
            output = process.communicate()[0]
        finally:
            process.terminate()  # After a timeout, SIGTERM lets it stop the members that it started.
    if process.returncode != 0:
        raise AssertionError(f'{command[0]} exited with {process.returncode}:\n{output[-8000:]}')
    return output
