"""Acts as the other clients while a test looks at the web UI."""
import json
from typing import Any
from urllib.parse import quote

from support.asking import ask, await_that
from support.member import Member


def call(member: Member, method: str, target: str, body: object = None) -> Any:
    answer = member.ask(method, f'/v1/{target}', b'' if body is None else json.dumps(body).encode())
    assert answer.ok, (method, target, answer)
    return answer.json() if answer.body else None


def open_session(member: Member, name: str, ttl: str = '10m') -> str:
    return str(call(member, 'POST', 'sessions', {'name': name, 'ttl': ttl})['id'])


def hold(member: Member, lock: str, session: str) -> int:
    return int(call(member, 'PUT', f'locks/{quote(lock)}', {'session': session})['token'])


def wait_for(member: Member, lock: str, session: str) -> None:
    """Joins the lock's queue. The position in the queue outlasts the request."""
    connection = member.connect(0.05)
    ask(connection, 'PUT', f'/v1/locks/{quote(lock)}?wait=10m', json.dumps({'session': session}).encode())
    await_that('it waits', lambda: lock in call(member, 'GET', f'sessions/{session}')['waiting'])


def put(member: Member, key: str, value: bytes, kind: str = 'text/plain', author: str = '',
        reason: str = '') -> int:
    note = {name: text.encode().decode('latin-1')
            for name, text in (('Gavel-Author', author), ('Gavel-Reason', reason))}
    answer = member.ask('PUT', f'/v1/config/{quote(key)}', value, {'Content-Type': kind, **note})
    assert answer.ok, answer
    return int(answer.json()['revision'])


def value_of(member: Member, key: str) -> bytes:
    return member.ask('GET', f'/v1/config/{quote(key)}').body
