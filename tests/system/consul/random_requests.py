"""Generates random Consul requests. <s2> stands for the third session, and <i5> for the sixth index that was
returned."""
import base64
import json
import random
from dataclasses import dataclass
from urllib.parse import quote

NAMES = ['a', 'a/', 'a/b', 'a/b/c', 'a/c', 'ab', 'b', 'b c+d', 'ü/<&>', 'a/' + 'long' * 490]
ONLY_IN_TRANSACTIONS = ['a//b', 'a/./b', 'a/..']
PREFIXES = ['', 'a', 'a/', 'a/b', 'b', 'none']
VALUES = [b'', b'v', b'w', b'{"a": 1}', b'\0\xff<']
VERBS = [
    'set', 'cas', 'lock', 'unlock', 'get', 'get-tree', 'check-index', 'check-session', 'check-not-exists',
    'delete', 'delete-tree', 'delete-cas']
NO_SESSIONS = [
    '11111111-1111-1111-1111-111111111111', 'nonsense', '', '1111111111111111111111111111111111111']


@dataclass
class Request:
    method: str
    target: str
    body: bytes = b''


class RequestGenerator:
    """Generates one round's requests. Its keys have their own prefix, so no lock-delay ends while they are in
    use."""

    def __init__(self, chance: random.Random, folder: str) -> None:
        self.chance, self.folder = chance, folder
        self.sessions = 0
        self.indexes: dict[str, str] = {}  # This holds the last returned index of each key.

    def next(self) -> Request:
        kinds = [self.put, self.get, self.remove, self.transact, self.create_session, self.use_session]
        return self.chance.choices(kinds, [30, 25, 6, 25, 4 if self.sessions > 1 else 40, 8])[0]()

    def rarely(self) -> bool:
        return self.chance.random() < 0.04

    def key(self, names: list[str]) -> str:
        return self.folder + self.chance.choice(names)

    def session(self) -> str:
        if not self.sessions or self.rarely():
            return self.chance.choice(NO_SESSIONS)
        return f'<s{self.chance.randrange(max(self.sessions - 3, 0), self.sessions)}>'

    def index(self, key: str) -> str:
        return self.chance.choice([self.indexes.get(key, '0')] * 4 +
                                  ['0', '1', *list(self.indexes.values())[:1]])

    def flags(self) -> int:
        return self.chance.choice([0, 0, 7, 16210313421097356768, 2**64 - 1])

    def at_key(self, method: str, key: str, query: list[str], body: bytes = b'') -> Request:
        if self.rarely():
            query.append(
                self.chance.choice([
                    'pretty', 'dc=dc1', 'dc=other', 'dc=', 'ns=a', 'wait=5', 'wait=1m3.5s', 'index=-1',
                    'index=0', 'stale', 'stale&consistent', 'consistent=', 'flags=x', f'flags={2**64}',
                    'cas=', 'unknown=1', 'token=t']))
        self.chance.shuffle(query)
        return Request(method, f'kv/{quote(key, safe=self.chance.choice(["/", ""]))}?{"&".join(query)}', body)

    def put(self) -> Request:
        key = self.key(NAMES)
        ways = ['', f'cas={self.index(key)}', f'acquire={self.session()}', f'release={self.session()}']
        query = self.chance.choices(ways, [2, 2, 4, 2], k=2 if self.rarely() else 1)
        if flags := self.flags():
            query.append(f'flags={flags}')
        return self.at_key('PUT', key, query, self.chance.choice(VALUES))

    def get(self) -> Request:
        way = self.chance.choice([
            '', '', '', 'raw', 'recurse', 'recurse=false&raw', 'keys', 'keys&recurse', 'keys&separator=/',
            'keys&separator=b', 'keys&separator=/b', 'keys&separator='])
        return self.at_key('GET', self.key(NAMES if way in ('', 'raw') else PREFIXES), [way])

    def remove(self) -> Request:
        key = self.key(NAMES)
        way = self.chance.choice(['', '', f'cas={self.index(key)}', f'cas={self.index(key)}', 'recurse'])
        return self.at_key('DELETE', self.key(PREFIXES) if way == 'recurse' else key, [way])

    def operation(self) -> object:
        verb = 'frob' if self.rarely() else self.chance.choice(VERBS + ['set', 'lock', 'get-tree'])
        key = self.key(PREFIXES if verb.endswith('tree') else NAMES + ONLY_IN_TRANSACTIONS)
        if self.rarely() and verb != 'delete-tree':
            key = ''
        return {
            'KV': {
                'Verb': verb, 'Key': key, 'Value': base64.b64encode(self.chance.choice(VALUES)).decode(),
                'Flags': self.flags(), 'Index': f'#{self.index(key)}#', 'Session': self.session()}}

    def transact(self) -> Request:
        operations = [self.operation() for _ in range(self.chance.choice([0, 1, 1, 1, 1, 2, 2, 2, 3, 5]))]
        return Request('PUT', 'txn', json.dumps(operations).replace('"#', '').replace('#"', '').encode())

    def create_session(self) -> Request:
        usual: dict[str, list[object]] = {
            'Name': ['s', '<ü>'], 'Behavior': ['release', 'delete', ''], 'TTL': ['', '0s', '600.0s', '24h'],
            'Checks': [[], ['serfHealth']], 'Node': ['n1', 'N1'], 'Unknown': [1]}
        wrong: dict[str, list[object]] = {
            'Behavior': ['foo'], 'TTL': ['5s', '25h', 'foo', '15'], 'Checks': [['nope']],
            'Node': ['', 'nope']}
        fields = {name: self.chance.choice(wrong[name] if name in wrong and self.rarely() else values)
                  for name, values in usual.items() if self.chance.random() < 0.6}
        fields['LockDelay'] = self.chance.choice([0, 0, '0s', 60, '1m', 60_000_000_000])
        spelled = {self.chance.choice([name, name.lower()]): value for name, value in fields.items()}
        return Request('PUT', 'session/create', json.dumps(spelled).encode())

    def use_session(self) -> Request:
        method, target = self.chance.choice([('PUT', 'destroy/'), ('PUT', 'destroy/'), ('PUT', 'renew/'),
                                             ('GET', 'info/'), ('GET', 'renew/'), ('GET', 'list'),
                                             ('GET', 'node/n1')])
        return Request(method, f'session/{target}{self.session() if target.endswith("/") else ""}')
