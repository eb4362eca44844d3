"""The command line of a campaign with real members."""
import argparse
import importlib
import os
import random
import signal
import subprocess
import sys
import time
import traceback
from dataclasses import dataclass
from pathlib import Path

from levels import Unavailable


@dataclass
class Run:
    """What the command line asked for."""
    programs: Path
    chance: random.Random
    long: bool
    seconds: float


@dataclass
class Namespace:
    """What is made in it is seen by nobody else, and goes with the process."""

    kinds: list[str]  # Options of unshare(1).
    probe: str  # A command that fails where the system allows too little.
    has_other_users: bool = False  # Only then does it need a privilege.

    def enter(self) -> None:
        os.environ['PATH'] += ':/usr/sbin:/sbin'
        unshare = ['unshare', *([] if self.has_other_users else ['--map-root-user']), *self.kinds]
        if subprocess.run([*unshare, 'sh', '-c', self.probe]).returncode != 0:
            sys.exit(77)
        # All parts of a run share the namespace, and a new network's loopback is down.
        first = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh'] if '--net' in self.kinds else []
        os.execvp('unshare', [*unshare, *first, *sys.argv, '--in-namespace'])


def run_parts(description: str, parts: list[str], namespaces: dict[str, Namespace]) -> int:
    """A part is a module beside the script. `namespaces`: of the parts that need one."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument('programs', type=Path, help='the folder with the programs, as build/test/bin')
    parser.add_argument('parts', nargs='*', default=parts, help=f'of {", ".join(parts)} (default: all)')
    parser.add_argument('--long', action='store_true', help='every case, and an hour of load')
    parser.add_argument('--seconds', type=float, help='of load, in place of that hour')
    parser.add_argument('--seed', default='1', help='draws the faults (default: 1)')
    parser.add_argument('--only', default='', metavar='TEXT', help='the tests that have it in their names')
    parser.add_argument('--in-namespace', action='store_true', help=argparse.SUPPRESS)
    given = parser.parse_args()
    if unknown := set(given.parts) - set(parts):
        parser.error(f'no such part: {", ".join(unknown)}')
    for part in given.parts:
        if part in namespaces and not given.in_namespace:
            namespaces[part].enter()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # So that the members are ended, too.
    tests = [(f'{part}: {name}', test) for part in given.parts
             for name, test in vars(importlib.import_module(part)).items()
             if name.startswith('test_') and given.only in name]
    if not tests:
        parser.error(f'no test has "{given.only}" in its name')
    failed = 0
    for name, test in tests:
        began, verdict = time.monotonic(), 'ok'
        try:
            test(Run(given.programs.resolve(), random.Random(f'{given.seed} {name}'), given.long,
                     given.seconds or (3600 if given.long else 9)))
        except Unavailable as why:
            verdict = f'skipped ({why})'
        except Exception:
            traceback.print_exc(file=sys.stdout)
            failed, verdict = failed + 1, 'FAILED'
        print(f'{verdict} {name}, {time.monotonic() - began:.0f} s', flush=True)
    return 1 if failed else 0
