"""Plays one round of a model with its watchers, and shrinks a failing round to its smallest form."""
import itertools
import random
import re
import time
from dataclasses import dataclass
from urllib.parse import quote

from e2e.models.client import PARSE_ERRORS, SHOWN, Client, Difference, malformed
from e2e.models.contention import Contention
from e2e.models.leases import Leases
from e2e.models.locks import LockUsers
from e2e.models.model import Model
from e2e.models.transactions import ManyKeys
from e2e.models.watches import Watcher, compare
from e2e.models.wrong_responses import WrongResponse

MODELS: dict[str, type[Model]] = {'keys': ManyKeys, 'locks': LockUsers}
SHOWN_OF_SMALLEST = 40
CONTENTION_TRIES = 5  # What concurrent clients see depends on their timing.
REPEATED = re.compile(r'(%..%..|.)\1{60,}')  # This matches names and reasons of the maximum length.
ROUNDS = itertools.count(1)


@dataclass(frozen=True)
class Round:
    """A round is reproducible on any cluster, apart from revisions and times."""

    kind: str
    seed: int
    steps: tuple[int, ...]
    without: tuple[str, ...] = ()


@dataclass(frozen=True)
class Mismatch:
    """Describes how a round differed from its model."""

    of: Round
    difference: Difference
    requests: list[str]

    def __str__(self) -> str:
        lines = [f'The pages: {self.difference.sentence}', f'  expected {self.difference.expected}',
                 f'  got      {self.difference.got}', *(f'  $ {request}' for request in self.requests)]
        return REPEATED.sub(lambda run: f'{run[1]}(and {len(run[0]) // len(run[1]) - 1} more)',
                            '\n'.join(lines))


def play(ports: list[int], of: Round, disturbed: bool = False, shown: int = SHOWN,
         wrong: WrongResponse | None = None) -> Mismatch | None:
    """Plays a round. Returns None if every response matched the model."""
    client = Client(ports, of.seed, disturbed, shown)
    if wrong:
        client.altered = wrong.answer
    root = f'{of.kind}{of.seed}-{next(ROUNDS)}/'
    played = 0
    watchers: list[Watcher] = []
    try:
        if of.kind == 'rivals':
            Contention(client, root, 1 + of.seed % 2, of.without).play(len(of.steps))
            return None
        if of.kind == 'leases':
            Leases(client, of.seed, root).play(len(of.steps))
            return None
        model = MODELS[of.kind](client, of.seed, root)
        for name in of.without:
            model.operations.pop(name, None)
        watchers.append(Watcher(ports, model.watched(), model.newest, f'{of.seed} whole'))
        for played, number in enumerate(of.steps, 1):
            if number % 32 == 31:
                names = model.some_names(random.Random(f'{of.seed} {number} names'))
                query = '&'.join(f'key={quote(name, safe="")}' for name in names or [])
                watchers.append(Watcher(ports, query or model.watched(), None, f'{of.seed} {number}', names))
            model.step(number)
        model.finish()
        for watcher in watchers:
            watcher.finish(model.newest)
        if wrong:
            watchers[0].groups = wrong.watched(watchers[0].groups)
        compare(model.expected_events(), watchers[0], watchers[1:])
    except Difference as trouble:
        difference = trouble
    except PARSE_ERRORS as trouble:
        difference = malformed(trouble)
    else:
        return None
    finally:
        for watcher in watchers:
            watcher.stop()
    return Mismatch(Round(of.kind, of.seed, of.steps[:played], of.without), difference, [*client.journal])


def shrink(ports: list[int], mismatch: Mismatch, until: float,
           wrong: WrongResponse | None = None) -> Mismatch | None:
    """Omits as many steps as possible. Returns None if the difference does not recur on healthy members."""

    def again(steps: tuple[int, ...]) -> Mismatch | None:
        of = Round(mismatch.of.kind, mismatch.of.seed, steps, mismatch.of.without)
        for _ in range(CONTENTION_TRIES if of.kind == 'rivals' else 1):
            told = play(ports, of, shown=SHOWN_OF_SMALLEST, wrong=wrong)
            if told and told.difference.sentence == mismatch.difference.sentence:
                return told
        return None

    best = again(mismatch.of.steps)
    size = len(mismatch.of.steps) // 2
    while best and size:
        steps = best.of.steps
        for begin in range(0, len(steps), size):
            if time.monotonic() > until:
                return best
            shorter = again(steps[:begin] + steps[begin + size:])
            if shorter:
                best = shorter
                break
        else:
            size //= 2
    return best


def draw_round(chance: random.Random, kind: str, without: tuple[str, ...], longest: int = 120) -> Round:
    return Round(kind, chance.randrange(1 << 20), tuple(range(chance.randint(20, longest))), without)
