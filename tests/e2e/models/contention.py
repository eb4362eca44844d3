"""Checks that concurrent clients of the same keys and lock see a linearizable history."""
import random
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from urllib.parse import quote

from e2e.models.client import (PARSE_ERRORS, Answer, Client, Difference, Request, UnknownOutcome, expect,
                               malformed, path, same)
from e2e.models.model import HEADER, Event
from e2e.models.values import render
from e2e.models.watches import Watcher

ORDER = 'A read sees every write that was answered before it began'
ONCE = 'A write happens once; a watch shows each change once'
COMPARED = 'A compare-and-set compares with the present value'
ONE_HOLDER = 'By the cluster\'s word a lock has one holder, or at most as many as its limit'
GUARD = 'A write with `Gavel-Lock: NAME;token=N` is done only while that token is live.'
CLIENTS = 3
FOREVER = 1 << 60


@dataclass(frozen=True)
class Act:
    """Records what a client did to a key and saw of it, and when, by the clock that the clients share."""

    began: float
    ended: float
    key: str
    wrote: str  # This is the value, '-' for a deletion, or empty if nothing was written.
    revision: int  # This is the revision that was written or read, or 0 if the key did not exist.
    header: int  # This is the `Gavel-Revision` of a read, or 0 for a write.
    said: str


@dataclass(frozen=True)
class Held:
    asked: float
    began: float
    ended: float
    token: int


@dataclass(frozen=True)
class Change:
    """Records one change of a key or of the lock, as a watcher saw it."""

    revision: int
    value: str


@dataclass
class Contention:
    """Runs the clients. Their lock has one holder, or two that share it."""

    client: Client
    root: str
    limit: int
    without: tuple[str, ...] = ()
    acts: list[Act] = field(default_factory=list)
    holds: list[Held] = field(default_factory=list)

    def play(self, steps: int) -> None:
        first = self.client.send(Request('GET', f'/v1/config?prefix={quote(self.root, safe="")}'))
        watched = '&'.join(f'{what}={quote(self.root, safe="")}' for what in ('prefix', 'locks'))
        watcher = Watcher(self.client.ports, watched, int(first.json['revision']), self.root)
        try:
            self.run_all(steps)
            last = self.client.send(Request('PUT', f'/v1/config/{path(self.root)}end', {}, b''))
            watcher.finish(int(last.json['revision']))
        finally:
            watcher.stop()
        # The checks below describe their own failures, so the last requests would not help.
        self.client.journal.clear()
        pasts = {name: history_of(name, watcher.groups) for name in [*self.keys(), self.lock()]}
        check_writes(self.acts, {key: pasts[key] for key in self.keys()})
        check_order(self.acts, pasts)
        if 'header' not in self.without:
            check_headers(self.acts, pasts)
        check_holds(self.holds, self.limit)

    def run_all(self, steps: int) -> None:
        troubles: list[Exception] = []

        def run(number: int) -> None:
            try:
                self.run(number, steps)
            except (Difference, UnknownOutcome) as trouble:
                troubles.append(trouble)
            except PARSE_ERRORS as trouble:
                troubles.append(malformed(trouble))

        threads = [threading.Thread(target=run, args=(number,), daemon=True) for number in range(CLIENTS)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        if troubles:
            raise troubles[0]

    def keys(self) -> list[str]:
        return [self.root + end for end in 'xy']

    def lock(self) -> str:
        return self.root + 'lock'

    def run(self, number: int, steps: int) -> None:
        chance = random.Random(f'{self.root} {number}')
        answer = self.client.send(Request('POST', '/v1/sessions', {}, b'{"ttl":"10m"}'))
        same(201, answer.status, 'Make a session.')
        seen = dict.fromkeys(self.keys(), 0)
        actions: list[Callable[[], None]] = [
            lambda: self.put(chance, number, seen), lambda: self.put(chance, number, seen),
            lambda: self.get(chance, seen), lambda: self.move(chance, number),
            lambda: self.delete(chance), lambda: self.hold(str(answer.json['id']))]
        if self.limit == 1:
            actions.append(self.look)
        for _ in range(steps):
            chance.choice(actions)()

    def act(self, key: str, wrote: str, request: Request, revision: Callable[[Answer], int]) -> Answer:
        began = time.monotonic()
        answer = self.client.send(request)
        ended = time.monotonic()
        wrote = wrote if answer.status < 300 else ''
        self.acts.append(Act(began, ended, key, wrote, revision(answer),
                             answer.revision if request.method == 'GET' else 0,
                             f'{request.method} {request.target} {request.headers}: {answer}'))
        return answer

    def put(self, chance: random.Random, number: int, seen: dict[str, int]) -> None:
        key = chance.choice(self.keys())
        value = f'{number} {chance.getrandbits(60):x}'
        headers = {'Content-Type': 'text/plain'}
        if chance.random() < 0.7:
            headers |= {'If-Match': f'"{seen[key]}"'} if seen[key] else {'If-None-Match': '*'}
        answer = self.act(key, value, Request('PUT', f'/v1/config/{path(key)}', headers, value.encode()),
                          lambda answer: int(answer.json['revision']))
        expect(answer.status in (200, 201, 412), 'done, or 412', answer, COMPARED)
        if answer.status == 412:
            expect(answer.json['revision'] != seen[key], f'not {seen[key]}', answer, COMPARED)
        seen[key] = int(answer.json['revision'])

    def get(self, chance: random.Random, seen: dict[str, int]) -> None:
        key = chance.choice(self.keys())
        answer = self.act(key, '', Request('GET', f'/v1/config/{path(key)}'), tag)
        expect(answer.status in (200, 404), 'a value, or 404', answer, ORDER)
        seen[key] = tag(answer)

    def delete(self, chance: random.Random) -> None:
        key = chance.choice(self.keys())
        self.act(key, '-', Request('DELETE', f'/v1/config/{path(key)}'),
                 lambda answer: int(answer.json.get('revision', 0)))

    def move(self, chance: random.Random, number: int) -> None:
        """Writes both keys at one revision."""
        value = f'{number} {chance.getrandbits(60):x}'
        then = [{'put': {'key': key, 'value': value}} for key in self.keys()]
        began = time.monotonic()
        answer = self.client.send(Request('POST', '/v1/transactions', {}, render({'then': then}).encode()))
        same(200, answer.status, 'Either is 200.')
        for key in self.keys():
            self.acts.append(Act(began, time.monotonic(), key, value, int(answer.json['revision']),
                                 0, f'a transaction: {answer}'))

    def hold(self, session: str) -> None:
        """Acquires the lock, and makes a write that it fences."""
        name = self.lock()
        body = {'session': session} | ({'limit': self.limit} if self.limit > 1 else {})
        asked = time.monotonic()
        answer = self.client.send(Request('PUT', f'/v1/locks/{path(name)}?wait=60s', {},
                                          render(body).encode(), 60))
        began = time.monotonic()
        same(201, answer.status, 'granted in its turn')
        token = int(answer.json['token'])
        guard = {'Gavel-Lock': f'{path(name)};token={token};session={session}'}
        answer = self.client.send(Request('PUT', f'/v1/config/{path(self.root)}guarded', guard, b''))
        expect(answer.status in (200, 201), 'done', answer, GUARD)
        ended = time.monotonic()
        answer = self.client.send(Request('DELETE', f'/v1/locks/{path(name)}?session={session}'))
        same(200, answer.status, 'Released')
        self.holds.append(Held(asked, began, ended, token))

    def look(self) -> None:
        """Reads who holds the lock."""
        self.act(self.lock(), '', Request('GET', f'/v1/locks/{path(self.lock())}'),
                 lambda answer: sum(int(holder['token']) for holder in answer.json['holders']))


def history_of(name: str, groups: list[tuple[int, list[Event]]]) -> list[Change]:
    """Returns the changes of one name. If one command releases and grants a lock, the grant counts."""
    past = []
    for revision, events in groups:
        mine = [event for event in events if name in (event.get('key'), event.get('lock'))]
        if mine:
            there = [event for event in mine if event['event'] == 'put' or event.get('change') == 'acquired']
            past.append(Change(revision, str(there[0].get('value', 'held')) if there else '-'))
    return past


def tag(answer: Answer) -> int:
    return int(answer.headers.get('etag', '"0"').strip('"'))


def check_writes(acts: list[Act], pasts: dict[str, list[Change]]) -> None:
    for key, past in pasts.items():
        wrote = sorted((act.revision, act.wrote) for act in acts if act.key == key and act.wrote)
        same(wrote, [(change.revision, change.value) for change in past], ONCE)


def check_order(acts: list[Act], pasts: dict[str, list[Change]]) -> None:
    """Gives each operation its earliest possible place. If one has none, the history is not linearizable."""
    placed: list[tuple[float, int, Act]] = []  # Each item holds the end time and the place of an operation.
    for act in sorted(acts, key=lambda act: act.began):
        before = [(place, other) for ended, place, other in placed if ended < act.began]
        floor, last = max(before, key=lambda each: each[0], default=(0, act))
        if act.wrote:
            places = [act.revision] if act.revision > floor else []
        else:
            places = [max(begin, floor) for begin, end in spans(act, pasts[act.key]) if end > floor]
        expect(bool(places), f'no older state than {floor}, which was seen before: {last.said}',
               act.said, ORDER)
        placed.append((act.ended, min(places), act))


def check_headers(acts: list[Act], pasts: dict[str, list[Change]]) -> None:
    """A watch that starts after the revision of a read misses nothing."""
    for act in acts:
        if act.header:
            last = max((end for _, end in spans(act, pasts[act.key])), default=0)
            expect(act.header < last, f'a Gavel-Revision below {last}, when that was no longer so',
                   act.said, HEADER)


def spans(act: Act, past: list[Change]) -> list[tuple[int, int]]:
    """Returns the ranges of revisions in which the key was as the operation saw it."""
    ends = [change.revision for change in past[1:]] + [FOREVER]
    there = [(change.revision, end, change.value) for change, end in zip(past, ends)]
    if act.revision:
        return [(begin, end) for begin, end, _ in there if begin == act.revision]
    first = past[0].revision if past else FOREVER
    return [(0, first)] + [(begin, end) for begin, end, value in there if value == '-']


def check_holds(holds: list[Held], limit: int) -> None:
    in_turn = sorted(holds, key=lambda held: held.began)
    for held in in_turn:
        beside = [other for other in in_turn if other.began <= held.began < other.ended]
        expect(len(beside) <= limit, f'{limit} at a time', beside, ONE_HOLDER)
        earlier = [other for other in in_turn if other.ended < held.asked]
        expect(all(other.token < held.token for other in earlier), 'a larger token than before',
               held, ONE_HOLDER)
