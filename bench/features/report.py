"""Prints the rows of bench/breadth, worst first, and the targets."""
import statistics
from collections.abc import Iterator
from dataclasses import dataclass, fields

from .job import Cost
from .table import KIB, Peer, Row, Target

WORST_MAX, MEAN_MAX = 1.5, 0.5


def median(costs: list[Cost]) -> Cost:
    return Cost(*(statistics.median(getattr(cost, part.name) for cost in costs) for part in fields(Cost)))


@dataclass
class Figures:
    row: Row
    ours: Cost
    theirs: Cost | None = None

    @property
    def cpu_ratio(self) -> float:
        return self.ours.cpu / self.theirs.cpu if self.theirs else 0

    def growth(self) -> dict[str, float]:
        parts = {'time': 'wall', "the client's memory": 'client_kib', "a member's memory": 'member_kib'}
        return {name: getattr(self.ours, part) / getattr(self.theirs, part) for name, part in parts.items()}

    @property
    def ratio(self) -> float:
        if self.row.peer is Peer.TENTH:
            return max(self.growth().values())
        return self.ours.wall / self.theirs.wall if self.theirs and not self.row.is_steady else self.cpu_ratio

    def cell(self, cost: Cost) -> str:
        cpu = f'({milliseconds(cost.client)} + {milliseconds(cost.members)})'
        return cpu if self.row.is_steady else f'{milliseconds(cost.wall)} {cpu}'

    def cells(self) -> list[str]:
        row = self.row
        if not self.theirs:
            return [row.name, row.description, self.cell(self.ours), '', '', '', '', '']
        peer = row.peer.value + (f' in {row.peer_interface}' if row.peer_interface else '')
        return [row.name, row.description, self.cell(self.ours), self.cell(self.theirs), peer,
                f'{self.ratio:.2f}', f'{self.cpu_ratio:.2f}', 'missed' * (self.ratio > row.target.value[1])]


def milliseconds(seconds: float) -> str:
    value = seconds * 1000
    return f'{value:,.{0 if value >= 10 else 1 if value >= 1 else 2 if value >= 0.1 else 3}f}'


def table(measured: list[Figures]) -> Iterator[str]:
    """The table is also valid Markdown."""
    lines = [['Row', 'Job', 'Gavel, ms', 'Peer, ms', 'Peer', 'Ratio', 'CPU ratio', 'Target'],
             *(each.cells() for each in sorted(measured, key=lambda each: -each.ratio))]
    widths = [max(map(len, column)) for column in zip(*lines)]
    lines.insert(1, ['-' * width for width in widths])
    for line in lines:
        yield f'| {" | ".join(cell.ljust(width) for cell, width in zip(line, widths))} |'


def verdict(what: str, limit: float, compared: list[Figures]) -> str:
    if not compared:
        return f'not measured: {what}, at most {limit}'
    worst = max(compared, key=lambda each: each.ratio)
    above = sum(each.ratio > limit for each in compared)
    return (f'{"missed" if above else "met"}: {what}, at most {limit}: {above} of {len(compared)} rows are '
            f'above it, and the worst is {worst.row.name} with {worst.ratio:.2f}')


def targets(measured: list[Figures]) -> Iterator[str]:
    compared = [each for each in measured if each.theirs]
    with_peer = [each for each in compared if not each.row.peer.is_gavel]
    if with_peer:
        mean = statistics.geometric_mean(each.ratio for each in with_peer)
        cpu = statistics.geometric_mean(each.cpu_ratio for each in with_peer)
        yield (f'{"met" if mean <= MEAN_MAX else "missed"}: the geometric mean of the {len(with_peer)} rows '
               f'with a peer, at most {MEAN_MAX}: it is {mean:.2f}, and {cpu:.2f} for CPU time')
    else:
        yield f'not measured: the geometric mean of the rows with a peer, at most {MEAN_MAX}'
    yield verdict('the worst row with a peer', WORST_MAX, with_peer)
    for target in sorted(Target, key=lambda each: each is Target.PEER):
        yield verdict(*target.value, [each for each in compared if each.row.target is target])
    for each in measured:
        if each.row.peer is Peer.TENTH:
            factors = ', '.join(f'{name} {factor:.2f}' for name, factor in each.growth().items())
            yield (f'growth: {each.row.name}: {factors}; the client takes {each.ours.client_kib / KIB:.0f} '
                   f'MiB, and a member {each.ours.member_kib / KIB:.0f} MiB')
        elif limit := each.row.most_ms:
            yield (f'{"met" if each.ours.wall * 1000 < limit else "missed"}: {each.row.name}, under {limit} '
                   f'ms: it takes {milliseconds(each.ours.wall)} ms')
