"""The same operations through the HTTP APIs of Gavel, etcd and Consul, each on one connection."""
import base64
import functools
import http.client
import json
import re
from abc import ABC, abstractmethod
from collections.abc import Iterator
from typing import Any


class WrongResult(Exception):
    pass


def expect(what: str, got: object, wanted: object) -> None:
    if got != wanted:
        raise WrongResult(f'{what}: got {got!r:.100}, expected {wanted!r:.100}')


def encoded(data: bytes | str) -> str:
    return base64.b64encode(data if isinstance(data, bytes) else data.encode()).decode()


def is_json(value: bytes) -> bool:
    return value.startswith(b'{')


class Api(ABC):
    PUTS_MAX = 128  # This is the limit of one transaction.

    def __init__(self, connection: http.client.HTTPConnection) -> None:
        self.connection = connection

    def close(self) -> None:
        self.connection.close()

    def send(self, method: str, target: str, body: object = None,
             content_type: str = 'application/json') -> None:
        data = body if body is None or isinstance(body, bytes) else json.dumps(body, separators=(',', ':'))
        self.connection.request(method, target, data, {} if body is None else {'Content-Type': content_type})

    def receive(self) -> bytes:
        response = self.connection.getresponse()
        self.status, self.headers, body = response.status, response.headers, response.read()
        if response.status >= 400 and response.status != 404:
            raise WrongResult(f'status {response.status}: {body[:300]!r}')
        return body

    def fetch(self, method: str, target: str, body: object = None) -> bytes:
        self.send(method, target, body)
        return self.receive()

    def call(self, method: str, target: str, body: object = None) -> Any:
        return json.loads(self.fetch(method, target, body))

    @abstractmethod
    def get(self, key: str) -> bytes: ...

    @abstractmethod
    def put(self, key: str, value: bytes) -> int:
        """Returns the revision, or 0 if the API does not report it."""

    @abstractmethod
    def transact(self, keys: list[str], value: bytes) -> None: ...

    @abstractmethod
    def count(self, prefix: str) -> int:
        """Reads the keys with their values, and counts them without parsing the response."""

    @abstractmethod
    def lock_and_unlock(self, name: str) -> None: ...

    @abstractmethod
    def open_session(self, lock: str) -> str:
        """Returns the ID of a new session. Except in Consul, it holds the lock."""


class NativeApi(Api):
    """Adds what Consul lacks."""

    @abstractmethod
    def writes(self, prefix: str) -> int:
        """Returns the sum of the versions of the keys."""

    @abstractmethod
    def watch(self, prefix: str) -> None:
        """Requests a stream, whose first line confirms it."""

    @abstractmethod
    def in_event(self, key: str) -> bytes:
        """Returns the key as it appears in a stream."""


class GavelApi(NativeApi):
    def get(self, key: str) -> bytes:
        return self.fetch('GET', f'/v1/config/{key}')

    def put(self, key: str, value: bytes) -> int:
        content_type = 'application/json' if is_json(value) else 'text/plain; charset=utf-8'
        self.send('PUT', f'/v1/config/{key}', value, content_type)
        return int(json.loads(self.receive())['revision'])

    @staticmethod
    def transaction(keys: list[str], value: bytes) -> object:
        embedded = json.loads(value) if is_json(value) else value.decode()
        return {'then': [{'put': {'key': key, 'value': embedded}} for key in keys]}

    def transact(self, keys: list[str], value: bytes) -> None:
        expect('succeeded', self.call('POST', '/v1/transactions', self.transaction(keys, value))['succeeded'],
               True)

    def pages(self, prefix: str) -> Iterator[bytes]:
        target = f'/v1/config?limit=1000&prefix={prefix}'
        yield self.fetch('GET', target)
        while link := re.match('<(.*?)>', self.headers.get('Link', '')):
            yield self.fetch('GET', link[1])

    def count(self, prefix: str) -> int:
        return sum(page.count(b'"key":') for page in self.pages(prefix))

    def writes(self, prefix: str) -> int:
        return sum(item['version'] for page in self.pages(prefix) for item in json.loads(page)['items'])

    def lock_and_unlock(self, name: str) -> None:
        token = self.call('PUT', f'/v1/locks/{name}?ttl=15s')['token']
        expect('released', self.call('DELETE', f'/v1/locks/{name}?token={token}')['released'], True)

    def open_session(self, lock: str) -> str:
        return str(self.call('PUT', f'/v1/locks/{lock}?ttl=1h')['session'])

    def watch(self, prefix: str) -> None:
        self.send('GET', f'/v1/watch?prefix={prefix}')

    def in_event(self, key: str) -> bytes:
        return f'"{key}"'.encode()


class EtcdApi(NativeApi):
    """Uses etcd's JSON gateway."""

    @staticmethod
    def range_of(prefix: str) -> dict[str, str]:
        return {'key': encoded(prefix), 'range_end': encoded(prefix[:-1] + chr(ord(prefix[-1]) + 1))}

    def get(self, key: str) -> bytes:
        return base64.b64decode(self.call('POST', '/v3/kv/range', {'key': encoded(key)})['kvs'][0]['value'])

    def put(self, key: str, value: bytes) -> int:
        response = self.call('POST', '/v3/kv/put', {'key': encoded(key), 'value': encoded(value)})
        return int(response['header']['revision'])

    def transact(self, keys: list[str], value: bytes) -> None:
        text = encoded(value)
        puts = [{'request_put': {'key': encoded(key), 'value': text}} for key in keys]
        expect('succeeded', self.call('POST', '/v3/kv/txn', {'success': puts})['succeeded'], True)

    def count(self, prefix: str) -> int:
        return self.fetch('POST', '/v3/kv/range', self.range_of(prefix)).count(b'"key":')

    def writes(self, prefix: str) -> int:
        response = self.call('POST', '/v3/kv/range', dict(self.range_of(prefix), keys_only=True))
        return sum(int(item['version']) for item in response.get('kvs', []))

    def grant(self) -> str:
        return str(self.call('POST', '/v3/lease/grant', {'TTL': 3600})['ID'])

    @functools.cached_property
    def lease(self) -> str:
        return self.grant()

    def lock_and_unlock(self, name: str) -> None:
        key = self.call('POST', '/v3/lock/lock', {'name': encoded(name), 'lease': self.lease})['key']
        self.call('POST', '/v3/lock/unlock', {'key': key})

    def open_session(self, lock: str) -> str:
        lease = self.grant()
        # This is the key that etcd's own lock leaves.
        self.call('POST', '/v3/kv/put', {'key': encoded(f'{lock}/{int(lease):x}'), 'lease': lease})
        return f'{int(lease):016x}'

    def watch(self, prefix: str) -> None:
        self.send('POST', '/v3/watch', {'create_request': self.range_of(prefix)})

    def in_event(self, key: str) -> bytes:
        return f'"{encoded(key)}"'.encode()


class ConsulApi(Api):
    """Talks to Consul, or to Gavel's Consul port."""
    PUTS_MAX = 64

    def get(self, key: str) -> bytes:
        return base64.b64decode(self.call('GET', f'/v1/kv/{key}')[0]['Value'])

    def put(self, key: str, value: bytes) -> int:
        expect('put', self.call('PUT', f'/v1/kv/{key}', value), True)
        return 0

    def transact(self, keys: list[str], value: bytes) -> None:
        text = encoded(value)
        puts = [{'KV': {'Verb': 'set', 'Key': key, 'Value': text}} for key in keys]
        expect('results', len(self.call('PUT', '/v1/txn', puts)['Results']), len(keys))

    def count(self, prefix: str) -> int:
        return self.fetch('GET', f'/v1/kv/{prefix}?recurse').count(b'"Key":')

    def lock_and_unlock(self, name: str) -> None:
        session = self.open_session(name)
        for target in f'kv/{name}?acquire=', f'kv/{name}?release=', 'session/destroy/':
            expect(target, self.call('PUT', f'/v1/{target}{session}'), True)

    def open_session(self, lock: str) -> str:
        return str(self.call('PUT', '/v1/session/create', {'TTL': '3600s', 'Checks': []})['ID'])
