"""Acts as the other clients while a test looks at the web UI."""
import json
import os
import subprocess
from typing import Any
from urllib.parse import quote

from support.asking import ask, await_that
from support.member import Member
from support.run import Run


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


def put_many(member: Member, values: dict[str, str]) -> None:
    puts = [{'put': {'key': key, 'value': value}} for key, value in values.items()]
    for start in range(0, len(puts), 125):
        call(member, 'POST', 'transactions', {'then': puts[start:start + 125]})


def populate(member: Member) -> list[str]:
    """Creates 5,000 keys and 50 locks, which ten sessions hold. Returns the sessions.

    Each of five services has 1,000 keys in one folder, whose sizes vary. Session N holds the locks whose
    numbers end in N.
    """
    services = ['auth', 'billing', 'mail', 'search', 'web']
    put_many(member, {f'prod/{service}/option-{number:03}': 'v' * (1 + number * 37 % 1000)
                      for service in services for number in range(1000)})
    sessions = [open_session(member, f'worker-{number}:{number}410') for number in range(10)]
    for number in range(50):
        hold(member, f'cron/{services[number // 10]}/job-{number:02}', sessions[number % 10])
    return sessions


def run_command(run: Run, member: Member, line: str) -> int:
    """Runs a command that the web UI shows, and returns its exit code."""
    environment = {'PATH': f'{run.programs}:{os.defpath}', 'GAVEL_ENDPOINTS': f'127.0.0.1:{member.port}'}
    return subprocess.run(['bash', '-c', line], env=environment, stdin=subprocess.DEVNULL,
                          timeout=60).returncode


def value_of(member: Member, key: str) -> bytes:
    return member.ask('GET', f'/v1/config/{quote(key)}').body
