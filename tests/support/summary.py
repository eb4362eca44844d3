"""Summarises the JUnit reports of CTest and pytest. Exits with 1 if a test failed or none ran."""
import argparse
import fnmatch
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

ALLOWED_SKIPS = Path(__file__).resolve().parents[1] / 'allowed-skips.txt'


def results(report: Path) -> Iterator[tuple[str, str, str]]:
    """Yields the outcome, the name and the reason of each test."""
    for case in ElementTree.parse(report).iter('testcase'):
        suite, name = case.get('classname', ''), case.get('name', '')
        name = name if suite == name else f'{suite}.{name}'
        if case.find('failure') is not None or case.find('error') is not None:
            yield 'failed', name, ''
        elif (skipped := case.find('skipped')) is not None:
            yield 'skipped', name, skipped.get('message', '')
        else:
            yield 'skipped' if case.get('status') == 'disabled' else 'passed', name, ''


def is_allowed(name: str, reason: str) -> bool:
    rules = [line.split(maxsplit=1) for line in ALLOWED_SKIPS.read_text().splitlines()
             if line.strip() and not line.startswith('#')]
    return any(fnmatch.fnmatch(name, test) and fnmatch.fnmatch(reason, why.strip()) for test, why in rules)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--fail-on-skip', action='store_true', help=f'unless {ALLOWED_SKIPS.name} lists it')
    parser.add_argument('reports', nargs='+', type=Path)
    given = parser.parse_args()
    counts: Counter[str] = Counter()
    for report in given.reports:
        for outcome, name, reason in results(report):
            if outcome == 'skipped' and given.fail_on_skip and not is_allowed(name, reason):
                outcome, reason = 'failed', f'skipped, and not listed in {ALLOWED_SKIPS.name}: {reason}'
            if outcome != 'passed':
                print(f'{outcome.upper()} {name} {reason}'.rstrip())
            counts[outcome] += 1
    print(f'{counts["passed"]} passed, {counts["failed"]} failed, {counts["skipped"]} skipped')
    return int(counts['failed'] > 0 or not counts)


if __name__ == '__main__':
    sys.exit(main())
