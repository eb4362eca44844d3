"""Generates and plays scripts, and finds where the outputs of two players differ (see README.md)."""
import lzma
import shutil
import subprocess
from collections.abc import Iterable
from itertools import zip_longest
from pathlib import Path

from support.checkout import ROOT


def recording_of(level: int) -> Path:
    return ROOT / f'tests/conformance/levels/{level}.txt.xz'


def recorded(level: int) -> list[str]:
    return lzma.decompress(recording_of(level).read_bytes()).decode().splitlines()


def drawn(programs: Path, level: int, scripts: Iterable[object]) -> list[str]:
    words = map(str, [level, *scripts])
    return subprocess.check_output([programs / 'gavel-draw', *words], text=True).splitlines()


def played(player: Path, lines: list[str]) -> list[str]:
    """Plays the unindented lines. If the player fails, the last line reports that."""
    script = ''.join(f'{line}\n' for line in lines if not line.startswith(' '))
    ran = subprocess.run([player], input=script, text=True, capture_output=True)
    failure = [f' exit code {ran.returncode}: {ran.stderr.strip()}'] if ran.returncode else []
    return ran.stdout.splitlines() + failure


def in_words(line: str) -> str:
    """Shows an entry's fields by their numbers in proto/entry_fields.h, if protoc is installed."""
    if not line.startswith('entry ') or not shutil.which('protoc'):
        return line
    decoded = subprocess.run(['protoc', '--decode_raw'], input=bytes.fromhex(line.split()[1]),
                             capture_output=True)
    return ' '.join(decoded.stdout.decode().split()) or line


def difference(wanted: list[str], found: list[str]) -> str:
    """Describes the first difference, or returns an empty string if there is none."""
    script = step = ''
    for number, (one, other) in enumerate(zip_longest(wanted, found, fillvalue='nothing'), 1):
        if one != other:
            return (f'{script}, line {number}, after {in_words(step)[:600]}\n'
                    f'  the level:  {one[:400]}\n  this build: {other[:400]}')
        if not one.startswith(' '):
            script, step = one if one.startswith('script ') else script, one
    return ''


def kinds_missing(player: Path, lines: list[str]) -> list[str]:
    """Lists the commands and outcomes (by variant index) and tables (by number) that the lines lack."""
    commands, outcomes, tables = map(int, subprocess.check_output([player, '--kinds']).split())
    missing = {*(f'command {each}' for each in range(commands)),
               *(f'outcome {each}' for each in range(outcomes)),
               *(f'{verb} {each + 1}' for each in range(tables) for verb in ('row', 'gone'))}
    for verb, first, second, *_ in ([*line.split(maxsplit=3), '', ''] for line in lines):
        missing -= {f'command {first}', f'outcome {second}'} if verb == 'answer' else {f'{verb} {first}'}
    return sorted(missing)
