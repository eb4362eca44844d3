"""The record of a long campaign: which seeds have passed, and with which code."""
import hashlib
import json
import re
import subprocess
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# These directories hold the product's code in gavel-sim. The simulator's own sources are left out, because a
# seed that passed has shown something about this code, whatever the same seed draws later.
TESTED = ['base', 'core', 'paxos', 'proto', 'statemachine']
BLOCK_SECONDS_MAX = 3600


class Refusal(Exception):
    """The campaign cannot continue, for the reason given."""


@dataclass
class Outcome:
    passed: set[int] = field(default_factory=set)
    failed: dict[int, str] = field(default_factory=dict)
    reached: Counter[str] = field(default_factory=Counter)


def runs_of(seeds: Iterable[int], longest: float = float('inf')) -> list[range]:
    runs: list[range] = []
    for seed in sorted(seeds):
        if runs and runs[-1].stop == seed and len(runs[-1]) < longest:
            runs[-1] = range(runs[-1].start, seed + 1)
        else:
            runs.append(range(seed, seed + 1))
    return runs


class Proof(Outcome):
    def __init__(self, code: str) -> None:
        super().__init__()
        self.code = code

    @staticmethod
    def load(file: Path) -> 'Proof':
        try:
            kept = json.loads(file.read_bytes())
            proof = Proof(kept['code'])
            for run in kept['passed']:
                proof.passed.update(range(run['first'], run['last'] + 1))
            proof.failed = {int(seed): what for seed, what in kept['failed'].items()}
            proof.reached.update(kept['reached'])
        except (ValueError, KeyError, TypeError, AttributeError) as why:
            raise Refusal(f'{file} is no record of seeds: {why}') from None
        return proof

    def save(self, file: Path) -> None:
        kept = {'code': self.code,
                'passed': [{'first': run[0], 'last': run[-1]} for run in runs_of(self.passed)],
                'failed': dict(sorted(self.failed.items())),
                'reached': dict(sorted(self.reached.items()))}
        whole = file.with_name(file.name + '.next')
        whole.write_text(json.dumps(kept, indent=1) + '\n')
        whole.replace(file)

    def add(self, outcome: Outcome) -> None:
        self.passed |= outcome.passed
        self.failed = {seed: what for seed, what in (self.failed | outcome.failed).items()
                       if seed not in self.passed}
        self.reached += outcome.reached

    def passed_of(self, wanted: range) -> int:
        return len(self.passed.intersection(wanted))

    def missing(self, wanted: range, block: int) -> list[range]:
        """Returns the blocks of seeds to run. They include failed seeds, because the fault may have been the
        simulator's."""
        return runs_of(set(wanted) - self.passed, block)


def code_of(simulator: Path) -> str:
    """Returns a hash of the tested sources, at the commit that the program names in its first line."""
    with subprocess.Popen([simulator, '--seed', '1'], stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        commit = process.stdout.readline().strip().rpartition(' ')[2]
        process.kill()
    if not re.fullmatch('[0-9a-f]+', commit):
        raise Refusal(f'gavel-sim is of no commit ("{commit}"): commit the sources, and build it again')
    listed = subprocess.run(['git', '-C', ROOT, 'ls-tree', commit, '--', *TESTED], capture_output=True)
    if listed.returncode:
        raise Refusal(f'git does not give the commit {commit} of gavel-sim')
    return hashlib.sha256(listed.stdout).hexdigest()[:16]


def run_block(simulator: Path, seeds: range) -> Outcome:
    name = f'the seeds {seeds[0]} to {seeds[-1]}'
    try:
        ran = subprocess.run([simulator, '--first-seed', str(seeds[0]), '--seeds', str(len(seeds))],
                             capture_output=True, text=True, errors='replace', timeout=BLOCK_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        raise Refusal(f'{name} did not end within {BLOCK_SECONDS_MAX} s') from None
    failed = {int(seed): what for seed, what in re.findall(r'^seed (\d+) failed: (.*)', ran.stdout, re.M)}
    passed = set(seeds) - failed.keys()
    # Missing output is not a pass: the campaign's own count and its exit code must agree.
    if not re.search(f'^{len(passed)} seeds passed', ran.stdout, re.M) or ran.returncode != bool(failed):
        raise Refusal(f'{name} ended with {ran.returncode} and no verdict: {ran.stderr[-500:].strip()}')
    counts = re.findall(r'^ +(\d+)  (.+)', ran.stdout, re.M)
    return Outcome(passed, failed, Counter({what: int(times) for times, what in counts}))
