"""Models ephemeral keys, which are deleted when their session is closed or expires."""
import time
from urllib.parse import quote

from e2e.models.client import Client, Request, Waiter, expect, path, same
from e2e.models.keys import EPHEMERAL, NEW, Keys
from e2e.models.values import BYTES, Value, render

EXPIRES = 'A session does not end before its TTL'
MANY_KEYS = 300
PUTS = 100  # One transaction has this many puts.
GONE_WITHIN_S = 10


class EphemeralKeys(Keys):
    def __init__(self, client: Client, seed: int, root: str) -> None:
        super().__init__(client, seed, root)
        self.operations |= {'session': (4, self.session), 'lapse': (0.3, self.expire),
                            'crowd': (0.3, self.many_keys)}

    def session(self) -> None:
        """Opens a session, or closes one and checks that its keys are deleted."""
        if not self.sessions:
            self.sessions.append(self.open_session())
            return
        session = self.sessions.pop()
        mine = self.tied_to(session)
        answer = self.send('GET', f'/v1/sessions/{session}')
        same((200, len(mine)), (answer.status, answer.json.get('keys')), 'ephemeral keys end with it')
        same(204, self.write('DELETE', f'/v1/sessions/{session}', {}).status, EPHEMERAL)
        self.gone_with(session, mine)

    def tied_to(self, session: str) -> list[str]:
        return [key for key, change in self.store.listed(self.root, self.newest)
                if change.session == session]

    def gone_with(self, session: str, keys: list[str]) -> None:
        """Checks that these keys were deleted with the session, and updates the model."""
        self.ended = session
        answer = self.send('GET', f'/v1/config?prefix={quote(self.root, safe="")}&keys_only=true')
        there = [key for key, _ in self.store.listed(self.root, self.newest) if key not in keys]
        same(there, [item['key'] for item in answer.json['items']], EPHEMERAL)
        if keys:
            answer = self.send('GET', f'/v1/history?key={quote(keys[0], safe="")}&limit=1')
            self.grown(answer, int(answer.json['changes'][0]['revision']))
            for key in keys:
                self.store.delete(key, self.newest)
            self.store.newest = self.newest

    def expire(self) -> None:
        """A session without keep-alives expires, but not before its TTL."""
        if self.client.disturbed:
            return  # A response may arrive too late to show what happened; leases.py covers that.
        key = self.chance.choice(self.names)
        began = time.monotonic()
        session = self.open_session('1s')
        target = f'/v1/config/{path(key)}'
        headers = {'Content-Type': BYTES} | ({'If-Match': '*'} if self.store.now(key) else {})
        answer = self.write('PUT', f'{target}?session={session}', headers, b'here')
        if answer.status == 404 and time.monotonic() - began > 1:
            return
        revision = self.changed(answer, NEW, (200, 201))
        self.store.put(key, revision, Value(b'here', BYTES), session=session)
        self.store.newest = revision
        answer = self.send('GET', f'{target}?wait=30s', {'If-None-Match': f'"{revision}"'}, None, 30)
        lasted = time.monotonic() - began
        same(404, answer.status, EPHEMERAL)
        expect(lasted >= 1, '1 s or more', f'{lasted:.3f} s', EXPIRES)
        self.refusal(self.send('POST', f'/v1/sessions/{session}/keepalive'), 404,
                     'session-not-found', 'A keep-alive after the end: 404 `session-not-found`.')
        self.gone_with(session, [key])

    def many_keys(self) -> None:
        """A session's keys are deleted however it ends, even if they are too many for one command."""
        names = f'{self.root[:-1]} crowd{self.newest}/'
        answer = self.send('POST', '/v1/sessions', {}, b'{"ttl":"1h","ends_with_locks":true}')
        session = str(answer.json['id'])
        for first in range(0, MANY_KEYS, PUTS):
            puts = [{'put': {'key': f'{names}{first + each}', 'value': '', 'session': session}}
                    for each in range(PUTS)]
            answer = self.send('POST', '/v1/transactions', {}, render({'then': puts}).encode())
            self.changed(answer, EPHEMERAL)
            same(PUTS, len(answer.json['results']), EPHEMERAL)
        self.end_by_chance(session, f'/v1/locks/{path(names)}lock')
        end = time.monotonic() + GONE_WITHIN_S
        while left := self.send('GET', f'/v1/config?prefix={path(names)}&keys_only=true').json['items']:
            expect(time.monotonic() < end, f'no keys of {session}, which has ended', f'{len(left)} or more',
                   'what is left goes in the next ones')
            time.sleep(0.01)

    def end_by_chance(self, session: str, lock: str) -> None:
        """Ends the session explicitly, or through the last lock that it held or waited for."""
        way = self.chance.choice(['end', 'release', 'leave'])
        if way == 'end':
            same(204, self.send('DELETE', f'/v1/sessions/{session}').status, EPHEMERAL)
            return
        mine, other = render({'session': session}).encode(), render({'session': self.keeper}).encode()
        same(201, self.send('PUT', lock, {}, other if way == 'leave' else mine).status, EPHEMERAL)
        if way == 'leave':
            waiter = Waiter(self.client, Request('PUT', f'{lock}?wait=60s', {}, mine, 60))
            while waiter.outcome is None and not self.send('GET', lock).json['queue']:
                time.sleep(0.001)
        same(200, self.send('DELETE', f'{lock}?session={session}').status, EPHEMERAL)
