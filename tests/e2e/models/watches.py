"""Models watches: a watcher that moves between members sees each revision once, complete and in order."""
import json
import random
import threading
import time
from collections.abc import Iterator
from typing import Any

from e2e.models.client import (ANSWER_MAX_S, PARSE_ERRORS, PATIENCE_S, Connection, Difference, Request,
                               expect, malformed, same)
from e2e.models.model import Event, EventGroup
from e2e.models.values import exact, member

ONCE = 'Each change comes once, in order, each revision whole.'
SNAPSHOT = 'at its revision, all of that together is what is there'
BEHIND = 'behind that position, on any member, without gap or repeat'
POLLED = 'at once when there is something behind `since`, else with the next change, else empty'


class Watcher:
    """Reads some events from one member, disconnects, and resumes at another member."""

    def __init__(self, ports: list[int], query: str, since: int | None, seed: str,
                 names: list[str] | None = None) -> None:
        self.ports = ports
        self.query = query
        self.names = names  # These are the watched keys, or None for all keys.
        self.chance = random.Random(seed)
        self.position = '' if since is None else str(since)
        self.groups: list[tuple[int, list[Event]]] = []
        self.there: dict[str, Event] = {}
        self.there_at = since if since is not None else 0
        self.until = 0
        self.is_stopped = False
        self.connection: Connection | None = None
        self.trouble: Difference | None = None
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        try:
            while not self.is_done():
                try:
                    self.follow()
                except OSError:
                    time.sleep(0.05)
        except Difference as trouble:
            self.trouble = trouble
        except PARSE_ERRORS as trouble:
            self.trouble = malformed(trouble)

    def seen(self) -> int:
        return int(self.position.split('.')[0] or 0)

    def is_done(self) -> bool:
        return self.is_stopped or 0 < self.until <= self.seen()

    def follow(self) -> None:
        """Follows the watch over one connection, for a random time."""
        self.connection = connection = Connection(self.chance.choice(self.ports), ANSWER_MAX_S)
        try:
            if not self.position:
                self.take(connection, f'{self.query}&snapshot=true', {})
            elif self.chance.random() < 0.3:
                self.poll(connection)
            elif self.chance.random() < 0.5:
                self.take(connection, f'{self.query}&since={self.position}', {})
            else:
                self.take(connection, self.query, {'Last-Event-ID': self.position})
        finally:
            connection.close()

    def poll(self, connection: Connection) -> None:
        for _ in range(self.chance.randrange(1, 20)):
            target = f'/v1/watch?{self.query}&since={self.position}&wait=200ms'
            answer = connection.ask(Request('GET', target, {}, None, 1))
            if answer.status in (503, 504):
                return
            same(200, answer.status, POLLED)
            by_revision: dict[int, list[Event]] = {}
            events = answer.json['events']
            for event, raw in zip(events, member(exact(answer.body), 'events')):
                by_revision.setdefault(event['revision'], []).append(normal(event, raw))
            for revision, group in by_revision.items():
                self.add(revision, group)
            self.position = answer.json['position']
            if self.is_done():
                return

    def take(self, connection: Connection, query: str, headers: dict[str, str]) -> None:
        """Reads a stream, and may disconnect within a revision. Events without an id must then arrive again.
        """
        left = self.chance.choice([1, 5, 30, 200])
        connection.socket.settimeout(ANSWER_MAX_S)
        connection.socket.sendall(Request('GET', f'/v1/watch?{query}', headers).encoded())
        status, _ = connection.head()
        if status in (503, 504):
            return
        same(200, status, BEHIND)
        pending: list[Event] = []
        there: dict[str, Event] = {}
        for name, data, position in self.events(connection):
            plain = json.loads(data)
            expect(name != 'reset', 'no reset', data, BEHIND)
            if name == 'bookmark':
                same([], pending, 'everything up to its id has been sent')
                if plain.get('snapshot'):
                    self.there, self.there_at = there, int(plain['revision'])
            elif plain.get('snapshot'):
                change(there, normal(plain | {'event': name}, exact(data.encode())))
                continue
            else:
                pending.append(normal(plain | {'event': name}, exact(data.encode())))
                if position:
                    self.add(int(plain['revision']), pending)
                    pending = []
            if position:
                self.position = position
            left -= 1
            if self.is_done() or left <= 0 and self.position:
                return

    def events(self, connection: Connection) -> Iterator[tuple[str, str, str]]:
        """Yields the name, data and id of each event, until the connection closes."""
        fields: dict[str, str] = {}
        while line := connection.stream.readline():
            if line == b'\n':
                if 'data' in fields:
                    yield fields.get('event', ''), fields['data'], fields.get('id', '')
                fields = {}
            elif line.endswith(b'\n'):
                name, _, value = line.decode().rstrip('\n').partition(':')
                fields[name] = value.removeprefix(' ')

    def add(self, revision: int, group: list[Event]) -> None:
        newest = self.groups[-1][0] if self.groups else self.there_at
        expect(revision > newest, f'a revision above {newest}', group, ONCE)
        same({revision}, {event['revision'] for event in group}, ONCE)
        self.groups.append((revision, group))

    def wants(self, event: Event) -> bool:
        return self.names is None or event.get('key') in self.names

    def stop(self) -> None:
        """Stops the watcher, however far it has got."""
        self.is_stopped = True
        if self.connection:
            self.connection.wake()

    def finish(self, newest: int) -> None:
        """Waits until the watcher has seen this revision."""
        self.until = newest
        if self.is_done() and self.connection:
            # No further event would wake the thread.
            self.connection.wake()
        self.thread.join(PATIENCE_S)
        if self.trouble:
            raise self.trouble
        expect(not self.thread.is_alive(), f'all events up to {newest}', f'those up to {self.seen()}', BEHIND)


def normal(plain: Event, raw: Any) -> Event:
    """Returns the event with its value as written, and without its time, which no model can predict."""
    expect('time' in plain or 'snapshot' in plain, 'a time', plain, 'a change has its time')
    plain = {field: value for field, value in plain.items() if field != 'time'}
    return plain | ({'value': member(raw, 'value')} if 'value' in plain else {})


def change(there: dict[str, Event], event: Event) -> None:
    """Applies the event to the watcher's view of the current state."""
    name = event.get('key') or f'{event["lock"]} {event["session"]}'
    if event['event'] == 'put' or event.get('change') == 'acquired':
        there[name] = {field: value for field, value in event.items() if field != 'snapshot'}
    else:
        there.pop(name, None)


def in_order(events: list[Event]) -> list[str]:
    return sorted(repr(sorted(event.items())) for event in events)


def compare(expected: list[EventGroup], whole: Watcher, later: list[Watcher]) -> None:
    """Compares what the watchers saw with the expected events.

    The first watcher saw everything, so it supplies the revisions that no response reported. The others
    started later.
    """
    known = whole.groups
    for (said, events), (revision, got) in zip(expected, known):
        wanted = [{**event, 'revision': revision if said is None else said} for event in events]
        same(in_order(wanted), in_order(got), ONCE)
    same(len(expected), len(known), ONCE)
    for watcher in later:
        there: dict[str, Event] = {}
        behind = []
        for revision, events in known:
            wanted = [event for event in events if watcher.wants(event)]
            if revision > watcher.there_at and wanted:
                behind.append((revision, in_order(wanted)))
            for event in wanted if revision <= watcher.there_at else []:
                change(there, event)
        same(in_order([*there.values()]), in_order([*watcher.there.values()]), SNAPSHOT)
        same(behind, [(revision, in_order(events)) for revision, events in watcher.groups], ONCE)
