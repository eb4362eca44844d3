"""Defines the base class of the models. Each model uses its own names, and predicts every response."""
import random
from collections.abc import Callable
from typing import Any

from e2e.models.client import Answer, Client, Request, expect, same

GROWS = 'The place of a change in that order is its revision. It only grows.'
HEADER = '`Gavel-Revision` (the slot this member has executed)'
ERRORS = 'Errors are `application/problem+json` (RFC 9457)'
LINEARIZABLE = 'A read sees every write that was answered before it began'

Event = dict[str, Any]
# This holds the events of one command, and its revision if a response reported it.
EventGroup = tuple[int | None, list[Event]]


class Model:
    """Runs one operation at a time. Each step is seeded by its own number, so that others can be omitted."""

    def __init__(self, client: Client, seed: int, root: str) -> None:
        self.client = client
        self.seed = seed
        self.root = root
        self.chance = random.Random(f'{seed}')
        self.newest = 0
        self.operations: dict[str, tuple[float, Callable[[], None]]] = {}

    def step(self, number: int) -> None:
        self.chance = random.Random(f'{self.seed} {number}')
        self.client.chance = random.Random(f'{self.seed} {number} member')
        weights = [weight for weight, _ in self.operations.values()]
        self.chance.choices(list(self.operations.values()), weights)[0][1]()

    def finish(self) -> None:
        """Checks the whole state once more."""

    def expected_events(self) -> list[EventGroup]:
        """Returns the events that a watcher of all names under the root must see, in order."""
        return []

    def watched(self) -> str:
        """Returns the query parameter that watches all names of the model."""
        raise NotImplementedError

    def some_names(self, chance: random.Random) -> list[str] | None:
        """Returns keys that a watcher may select, including the one that changes last, or None for all."""
        return None

    def send(self, method: str, target: str, headers: dict[str, str] | None = None,
             body: bytes | None = None, wait_s: float = 0) -> Answer:
        return self.checked(self.client.send(Request(method, target, headers or {}, body, wait_s)))

    def checked(self, answer: Answer) -> Answer:
        if answer.status >= 400 and answer.body:
            wanted = {'status': answer.status, 'type': f'urn:gavel:problem:{answer.code}'}
            same(wanted, {name: answer.json.get(name) for name in wanted}, ERRORS)
            same('application/problem+json', answer.headers.get('content-type'), ERRORS)
        return answer

    def changed(self, answer: Answer, sentence: str, statuses: tuple[int, ...] = (200,)) -> int:
        """Checks that a write succeeded, and returns its revision."""
        expect(answer.status in statuses, f'status {" or ".join(map(str, statuses))}', answer, sentence)
        return self.grown(answer, int(answer.json['revision']))

    def grown(self, answer: Answer, revision: int) -> int:
        expect(revision > self.newest, f'a revision above {self.newest}', revision, GROWS)
        expect(answer.revision >= revision, f'Gavel-Revision of {revision} or more',
               answer.revision, HEADER)
        self.newest = revision
        return revision

    def refusal(self, answer: Answer, status: int, code: str, sentence: str, **more: object) -> None:
        got = {name: answer.json.get(name) for name in more}
        same((status, code, more), (answer.status, answer.code, got), sentence)
