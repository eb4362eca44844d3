"""Provides a small HTTP client that retries a request until its outcome is known, and logs the last ones."""
import itertools
import json
import random
import shlex
import socket
import threading
import time
import traceback
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import quote

PATIENCE_S = 40.0
ANSWER_MAX_S = 15.0  # Members respond within 10 s, in addition to a request's wait.
SHOWN = 14
SHOWN_BYTES = 1200


class Difference(Exception):
    """The members behaved differently from what the manual says."""

    def __init__(self, expected: str, got: str, sentence: str) -> None:
        super().__init__(f'expected {expected}, got {got}')
        self.expected, self.got, self.sentence = expected, got, sentence


# Reading a response that lacks a field raises one of these.
PARSE_ERRORS = (AttributeError, LookupError, TypeError, ValueError)


def malformed(trouble: Exception) -> Difference:
    place = traceback.extract_tb(trouble.__traceback__)[-1]
    return Difference('an answer as the reference has it', f'{trouble!r} at {place.line}',
                      'Every operation, parameter, field and status.')


class UnknownOutcome(Exception):
    """The outcome of a write that must not be retried is unknown, so the model cannot continue."""


def expect(holds: bool, expected: object, got: object, sentence: str) -> None:
    if not holds:
        raise Difference(str(expected), str(got), sentence)


def same(expected: object, got: object, sentence: str) -> None:
    expect(expected == got, repr(expected), repr(got), sentence)


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes | None = None
    wait_s: float = 0

    def under(self, key: str) -> 'Request':
        return replace(self, headers={**self.headers, 'Idempotency-Key': key})

    def repeatable(self) -> bool:
        return (self.method in ('GET', 'HEAD') or 'Idempotency-Key' in self.headers
                or self.target.endswith('/keepalive'))

    def encoded(self) -> bytes:
        lines = [f'{self.method} {self.target} HTTP/1.1', 'Host: localhost']
        lines += [f'{name}: {value}' for name, value in self.headers.items()]
        if self.body is not None or self.method in ('PUT', 'POST'):
            lines.append(f'Content-Length: {len(self.body or b"")}')
        return '\r\n'.join([*lines, '', '']).encode() + (self.body or b'')

    def curl(self, port: int) -> str:
        words = ['curl', '-i']
        words += ['-I'] if self.method == 'HEAD' else ['-X', self.method]
        words += [f"'127.0.0.1:{port}{self.target}'"]
        for name, value in self.headers.items():
            words += ['-H', shlex.quote(f'{name}: {value}' if value else f'{name};')]
        if self.body is not None:
            if 'Content-Type' not in self.headers:
                words += ['-H', 'Content-Type:']
            words += ['--data-binary', shell_bytes(self.body)]
        return ' '.join(words)


def shell_bytes(data: bytes) -> str:
    """Returns a bash word for these bytes. A command generates a long run of one byte."""
    if len(data) > SHOWN_BYTES and len(set(data)) == 1:
        return f"@<(head -c {len(data)} /dev/zero | tr '\\0' '\\{data[0]:03o}')"
    with suppress(UnicodeDecodeError):
        text = data.decode()
        if text.isprintable() and not text.startswith('@'):
            return shlex.quote(text)
    escaped = ''.join(chr(byte) if chr(byte).isalnum() and byte < 128 else f'\\x{byte:02x}'
                      for byte in data)
    return f"@<(printf '{escaped}')"


@dataclass(frozen=True)
class Answer:
    status: int
    headers: Mapping[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        try:
            return json.loads(self.body)
        except ValueError:
            return {}

    @property
    def code(self) -> str:
        return str(self.json.get('code', '')) if self.status >= 400 else ''

    @property
    def revision(self) -> int:
        return int(self.headers['gavel-revision'])

    def __str__(self) -> str:
        kept = ('etag', 'gavel-revision', 'gavel-version', 'content-type')
        headers = ' '.join(f'{name}={self.headers[name]}' for name in kept if name in self.headers)
        body = self.body[:SHOWN_BYTES].decode(errors='backslashreplace')
        more = f'… ({len(self.body)} bytes)' if len(self.body) > SHOWN_BYTES else ''
        return f'{self.status} [{headers}] {body}{more}'


class Connection:
    """Holds one connection to one member. Every failure raises an OSError."""

    def __init__(self, port: int, timeout_s: float) -> None:
        self.socket = socket.create_connection(('127.0.0.1', port), timeout_s)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stream = self.socket.makefile('rb')

    def ask(self, request: Request) -> Answer:
        self.socket.settimeout(ANSWER_MAX_S + request.wait_s)
        self.socket.sendall(request.encoded())
        status, headers = self.head()
        if request.method == 'HEAD' or status in (204, 304):
            return Answer(status, headers, b'')
        length = int(headers['content-length'])
        body = self.stream.read(length)
        if len(body) < length:
            raise ConnectionError('the answer ends early')
        return Answer(status, headers, body)

    def head(self) -> tuple[int, dict[str, str]]:
        first = self.stream.readline()
        if not first.endswith(b'\r\n'):
            raise ConnectionError('no answer')
        headers = {}
        while (line := self.stream.readline()) != b'\r\n':
            if not line.endswith(b'\r\n'):
                raise ConnectionError('the answer ends early')
            name, value = line.decode().split(':', 1)
            headers[name.lower()] = value.strip(' \r\n')
        return int(first.split()[1]), headers

    def wake(self) -> None:
        """Interrupts a thread that is blocked in a read."""
        with suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.stream.close()
        self.socket.close()


class Client:
    """Sends each request to a random member. Threads may share it."""

    def __init__(self, ports: list[int], seed: int, disturbed: bool = False,
                 shown: int = SHOWN) -> None:
        self.ports = ports
        self.seed = seed
        self.chance = random.Random(seed)
        self.disturbed = disturbed
        self.altered: Callable[[Request, Answer], Answer] = lambda request, answer: answer
        self.requests = self.repeats = 0
        self.journal: deque[str] = deque(maxlen=shown)
        self.recorded: Request | None = None
        self.keys = itertools.count(1)
        self.kept = threading.local()

    def fresh_key(self) -> str:
        return f'{self.seed}-{time.time_ns():x}-{next(self.keys)}'

    def port(self) -> int:
        return self.chance.choice(self.ports)

    def connection(self, port: int) -> Connection:
        """Returns this thread's connection to the member, and keeps it open for reuse."""
        kept: dict[int, Connection] = self.kept.__dict__.setdefault('by_port', {})
        if port not in kept:
            kept[port] = Connection(port, ANSWER_MAX_S)
        return kept[port]

    def drop(self, port: int) -> None:
        connection = self.kept.by_port.pop(port, None)
        if connection is not None:
            connection.close()

    def send(self, request: Request, patience_s: float = PATIENCE_S) -> Answer:
        """Retries a request that was not executed, or that is safe to retry, until its outcome is known."""
        if self.disturbed and not request.repeatable():
            request = request.under(self.fresh_key())
        end = time.monotonic() + patience_s + request.wait_s
        for port in self.tries(end):
            started = False
            try:
                connection = self.connection(port)
                started = True
                answer = self.altered(request, connection.ask(request))
            except OSError as trouble:
                if started:
                    self.drop(port)
                self.record(port, request, f'no answer: {trouble}')
                if started and not request.repeatable():
                    raise UnknownOutcome(f'{request.method} {request.target}: {trouble}') from None
                continue
            self.record(port, request, str(answer))
            if answer.status == 504 and not request.repeatable():
                raise UnknownOutcome(f'{request.method} {request.target}: {answer.code}')
            if answer.status not in (503, 504):
                return answer
        raise Difference('an answer', f'none within {patience_s:.0f} s',
                         'Any member answers any request.')

    def lose(self, request: Request) -> None:
        """Sends the request, and disconnects before the response arrives."""
        port = self.port()
        self.record(port, request, '(the answer is not waited for)')
        with suppress(OSError):
            connection = Connection(port, ANSWER_MAX_S)
            connection.socket.sendall(request.encoded())
            connection.close()

    def tries(self, end: float) -> Iterator[int]:
        self.requests += 1
        yield self.port()
        while time.monotonic() < end:
            self.repeats += 1
            time.sleep(0.02)
            yield self.port()

    def record(self, port: int, request: Request, answer: str) -> None:
        """Adds the exchange to the journal. For a polled request, only the last response is kept."""
        if request == self.recorded and request.method == 'GET' and self.journal:
            self.journal.pop()
        self.recorded = request
        self.journal.append(f'{request.curl(port)}\n    {answer}')


class Waiter:
    """Sends a request on its own thread, because its response depends on other requests."""

    def __init__(self, client: Client, request: Request) -> None:
        client.record(client.ports[0], request, '(waits, while this is done:)')
        self.outcome: Answer | Exception | None = None
        self.thread = threading.Thread(target=self.run, args=(client, request), daemon=True)
        self.thread.start()

    def run(self, client: Client, request: Request) -> None:
        try:
            self.outcome = client.send(request)
        except (Difference, UnknownOutcome) as trouble:
            self.outcome = trouble
        except PARSE_ERRORS as trouble:
            self.outcome = malformed(trouble)

    def answer(self, sentence: str, patience_s: float = PATIENCE_S) -> Answer:
        self.thread.join(patience_s)
        if isinstance(self.outcome, Exception):
            raise self.outcome
        if self.outcome is None:
            raise Difference('an answer of what waits', f'none within {patience_s:.0f} s', sentence)
        return self.outcome


def path(name: str) -> str:
    return quote(name, safe='/')


def to_json(value: object) -> bytes:
    return json.dumps(value, ensure_ascii=False).encode()
