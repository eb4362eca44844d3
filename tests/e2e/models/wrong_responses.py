"""Provides wrong responses, each injected once, to check that the models detect them."""
import json
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any

from e2e.models.client import Answer, Request

Groups = list[tuple[int, list[dict[str, Any]]]]
Alter = Callable[[Request, Answer], Answer | None]


@dataclass
class WrongResponse:
    name: str
    kind: str  # This is the kind of round in which it is injected.
    # The function returns None if it does not apply to this response.
    alter: Alter = field(default=lambda request, answer: None)
    alter_watch: Callable[[Groups], Groups | None] = field(default=lambda groups: None)
    injected: bool = False

    def answer(self, request: Request, answer: Answer) -> Answer:
        altered = None if self.injected else self.alter(request, answer)
        self.injected = self.injected or altered is not None
        return altered or answer

    def watched(self, groups: Groups) -> Groups:
        altered = None if self.injected else self.alter_watch(groups)
        self.injected = self.injected or altered is not None
        return groups if altered is None else altered


def of(method: str, start: str, status: int, change: Callable[[Any], bool]) -> Alter:
    """Returns a function that changes the body of a matching response, where that is possible."""
    def alter(request: Request, answer: Answer) -> Answer | None:
        if (request.method, answer.status) != (method, status) or not request.target.startswith(start):
            return None
        body = answer.json
        return replace(answer, body=json.dumps(body).encode()) if change(body) else None
    return alter


def add(name: str, more: int) -> Callable[[Any], bool]:
    def change(body: Any) -> bool:
        body[name] = body.get(name, 0) + more
        return True
    return change


def shorten(name: str) -> Callable[[Any], bool]:
    def change(body: Any) -> bool:
        return len(body.get(name, [])) > 1 and body[name].pop() is not None
    return change


def swap(body: Any) -> bool:
    queue = body.get('queue', [])
    queue.reverse()
    return len(queue) > 1


def another_byte(request: Request, answer: Answer) -> Answer | None:
    is_value = request.method == 'GET' and request.target.startswith('/v1/config/')
    if not is_value or answer.status != 200 or not answer.body or 'meta=' in request.target:
        return None
    return replace(answer, body=answer.body[:-1] + bytes([answer.body[-1] ^ 1]))


def status(method: str, start: str, real: int, injected: int, **body: object) -> Alter:
    def alter(request: Request, answer: Answer) -> Answer | None:
        if (request.method, answer.status) != (method, real) or not request.target.startswith(start):
            return None
        headers = dict(answer.headers)
        if injected >= 400:
            body.update(status=injected, type=f'urn:gavel:problem:{body["code"]}')
            headers['content-type'] = 'application/problem+json'
        return Answer(injected, headers, json.dumps(answer.json | body).encode())
    return alter


def tag(answer: Answer) -> int:
    return int(answer.headers['etag'].strip('"'))


class OldState:
    """Replays an earlier response to a read, although the key has changed since."""

    def __init__(self) -> None:
        self.answers: dict[str, Answer] = {}

    def __call__(self, request: Request, answer: Answer) -> Answer | None:
        if 'etag' not in answer.headers or request.method != 'GET':
            return None
        old = self.answers.setdefault(request.target, answer)
        return old if tag(answer) > tag(old) + 20 else None


def wrong_responses() -> list[WrongResponse]:
    return [
        WrongResponse('a value with another byte', 'keys', another_byte),
        WrongResponse('a version too many', 'keys', of('PUT', '/v1/config/', 200, add('version', 1))),
        WrongResponse('a revision of before', 'keys',
                      of('DELETE', '/v1/config/', 200, add('revision', -1000))),
        WrongResponse('a list without its last key', 'keys', of('GET', '/v1/config?', 200, shorten('items'))),
        WrongResponse('a history without its oldest change', 'keys',
                      of('GET', '/v1/history?', 200, shorten('changes'))),
        WrongResponse('a transaction without its last result', 'keys',
                      of('POST', '/v1/transactions', 200, shorten('results'))),
        WrongResponse('a rollback of one key more', 'keys',
                      of('POST', '/v1/rollback', 200, add('restored', 1))),
        WrongResponse('a condition that is said to hold', 'keys', status('PUT', '/v1/config/', 412, 200)),
        WrongResponse('a guard that is said to hold', 'keys', status('PUT', '/v1/config/', 409, 200)),
        WrongResponse('a lock for two', 'locks',
                      status('PUT', '/v1/locks/', 409, 201, token=1 << 50, session='s1')),
        WrongResponse('a lock for nobody', 'locks', status('PUT', '/v1/locks/', 201, 409, code='lock-held')),
        WrongResponse('a token of before', 'locks', of('PUT', '/v1/locks/', 201, add('token', -1000))),
        WrongResponse('a queue in another order', 'locks',
                      of('GET', '/v1/locks/', 200, swap)),
        WrongResponse('a lost token that is said to be live', 'locks', status('GET', '/v1/locks/', 409, 200)),
        WrongResponse('a session that has ended and is there', 'locks',
                      status('GET', '/v1/sessions/', 404, 200)),
        WrongResponse('a read of an old state', 'rivals', OldState()),
        WrongResponse('a compare-and-set of an old state', 'rivals', status('PUT', '/v1/config/', 412, 200)),
        WrongResponse('a write that was done twice', 'rivals',
                      status('DELETE', '/v1/config/', 200, 404, code='key-not-found', revision=0)),
        WrongResponse('an event that is missing', 'keys',
                      alter_watch=lambda groups: groups[:-1] if groups else None),
        WrongResponse('an event that comes twice', 'locks',
                      alter_watch=lambda groups: [*groups, groups[-1]] if groups else None),
        WrongResponse('half a revision', 'keys', alter_watch=half)]


def half(groups: Groups) -> Groups | None:
    for place, (revision, events) in enumerate(groups):
        if len(events) > 1:
            return [*groups[:place], (revision, events[1:]), *groups[place + 1:]]
    return None
