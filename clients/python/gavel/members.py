"""Presents the cluster as one server: any member can serve a request, so a failed one goes to the next."""
import contextlib
import copy
import http.client
import ipaddress
import json
import os
import selectors
import socket
import ssl
import threading
import time
import weakref
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from .errors import Cancelled, Conflict, GavelError, LockLost, Unavailable

OWN_SOCKET = '/run/gavel/gaveld.sock'
PATIENCE = 15.0
ATTEMPT = 5.0
# Proxies close an idle request after 30 to 60 s.
LONGEST_WAIT = 25.0
_RETRYABLE = {408, 429, 502, 503, 504}
_KINDS = {'precondition-failed': Conflict, 'stale-token': LockLost}
_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def _close_copies() -> None:
    """A forked child must neither use the parent's connections, nor keep them open."""
    for each in list(_sockets):
        if each.fileno() >= 0:
            os.close(each.detach())


if hasattr(os, 'register_at_fork'):
    os.register_at_fork(after_in_child=_close_copies)


class Stop:
    """Lets another thread cancel the current request and all later ones."""

    def __init__(self) -> None:
        self.event = threading.Event()
        self._mutex = threading.Lock()
        self._socket: socket.socket | None = None

    def set(self) -> None:
        self.event.set()
        self.interrupt()

    def interrupt(self) -> None:
        """Aborts only the current request, as a broken connection would."""
        with self._mutex, contextlib.suppress(OSError):
            if self._socket:
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)

    def pause(self, seconds: float) -> None:
        if self.event.wait(max(seconds, 0)):
            raise Cancelled('cancelled', 'the call was cancelled')

    @contextlib.contextmanager
    def watching(self, watched: socket.socket) -> Iterator[None]:
        with self._mutex:
            self._socket = watched
        try:
            self.pause(0)
            yield
        finally:
            with self._mutex:
                self._socket = None


@dataclass
class Request:
    method: str
    target: str
    body: bytes | None = None
    headers: dict[str, str] = field(default_factory=dict)
    attempts: int = 0  # This many attempts may have reached a member.
    rejections: int = 0  # This many attempts certainly were not executed.
    took: float = 0  # This is the duration of the attempt that got a response.
    # If cancelled, the request is withdrawn at the same member. A withdrawal through another member could
    # overtake it.
    is_taken_back: bool = False
    revision: int = 0  # This is the Gavel-Revision of the latest response.


def with_json(method: str, target: str, document: object) -> Request:
    return Request(method, target, json.dumps(document).encode(), {'Content-Type': 'application/json'})


@dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)

    def is_rejection(self) -> bool:
        """After any 5xx but a member's own 503, the request may have been executed."""
        return 400 <= self.status < 500 or (self.status == 503 and 'Gavel-Revision' in self.headers)


@dataclass(frozen=True)
class Endpoint:
    url: str
    scheme: str
    host: str  # For a Unix socket, this is its path.
    port: int

    @staticmethod
    def parse(text: str, scheme: str) -> 'Endpoint':
        if text.lower().startswith('unix:/'):
            return Endpoint(text, 'unix', '/' + text[len('unix:'):].lstrip('/'), 0)
        parts = urlsplit(text if '://' in text else f'{scheme}://{text}')
        if parts.scheme not in ('http', 'https') or not parts.hostname or parts.path.strip('/'):
            raise ValueError(f'invalid endpoint {text!r}: expected http://HOST:PORT or unix:/PATH')
        return Endpoint(text, parts.scheme, parts.hostname, parts.port or 7400)

    def is_private(self) -> bool:
        with contextlib.suppress(ValueError):
            return self.scheme == 'https' or ipaddress.ip_address(self.host).is_loopback
        return self.scheme != 'http' or self.host == 'localhost'


class Members:
    """Sends requests to the members. It is thread-safe, because each request has its own connection."""

    def __init__(self, endpoints: str | Sequence[str] | None, token_file: str | None, ca: str | None,
                 cert: str | None, cert_key: str | None) -> None:
        environment = os.environ.get
        self._token_file = token_file or environment('GAVEL_TOKEN_FILE')
        self._ca, self._cert = ca or environment('GAVEL_CA'), cert or environment('GAVEL_CERT')
        self._cert_key = cert_key or (None if cert else environment('GAVEL_CERT_KEY'))
        # The files are read repeatedly, and the program may change its directory.
        self._token_file, self._ca, self._cert, self._cert_key = (
            path and os.path.abspath(path)
            for path in (self._token_file, self._ca, self._cert, self._cert_key))
        has_tls = bool(self._ca or self._cert)
        if endpoints is None:
            if environment('GAVEL_CLUSTER'):
                raise ValueError('client libraries do not support GAVEL_CLUSTER: pass the endpoints')
            has_socket = not has_tls and os.path.exists(OWN_SOCKET)
            own = f'unix:{OWN_SOCKET}' if has_socket else '127.0.0.1'
            endpoints = environment('GAVEL_ENDPOINTS') or own
        texts = endpoints.split(',') if isinstance(endpoints, str) else endpoints
        self.endpoints = [Endpoint.parse(text.strip(), 'https' if has_tls else 'http')
                          for text in texts if text.strip()]
        if not self.endpoints:
            raise ValueError('no endpoints were given')
        if self._token_file and not all(each.is_private() for each in self.endpoints):
            raise ValueError('an access token requires an https://, unix: or loopback endpoint')
        # This is the highest Gavel-Revision received. A race may leave it lower, which is safe.
        self.revision = 0
        self._current = 0
        self._idle: list[list[tuple[http.client.HTTPConnection, float]]] = [[] for _ in self.endpoints]

    def apart(self) -> 'Members':
        """Returns a copy with separate connections. Other requests cannot move the copy back to a member
        that it has just left."""
        own = copy.copy(self)
        own._idle = [[] for _ in self.endpoints]
        return own

    def call(self, request: Request, patience: float = PATIENCE, limit: float = ATTEMPT,
             stop: Stop | None = None) -> Answer:
        """Retries after transient errors. `patience` limits the whole call, and `limit` each attempt."""
        stop = stop or Stop()
        end, pause = time.monotonic() + patience, 0.05
        best: Unavailable | None = None
        while True:
            for _ in self.endpoints:
                try:
                    return self.attempt(request, max(min(limit, end - time.monotonic()), 0.05), stop)
                except Unavailable as failure:
                    # An error from a member is more informative than a connection failure.
                    best = failure if failure.status or not (best and best.status) else best
                    if time.monotonic() >= end:
                        raise best from None
            stop.pause(min(pause, end - time.monotonic()))
            pause = min(2 * pause, 1)

    def attempt(self, request: Request, limit: float, stop: Stop) -> Answer:
        """Sends the request to one member. After Unavailable, the next attempt goes to another."""
        at = self._current
        headers = {**request.headers, **self._authorization()}
        try:
            answer = self._exchange(at, request, headers, limit, stop)
            with contextlib.suppress(ValueError):
                request.revision = int(answer.headers.get('Gavel-Revision', ''))
                self.revision = max(self.revision, request.revision)
            if answer.is_rejection():
                request.rejections += 1
            answer = _check_response(answer, self.endpoints[at])
            if answer.headers['Gavel-Leader'] == 'none':  # A member without a leader sends no watch events.
                self._current = (at + 1) % len(self.endpoints)
            return answer
        except (OSError, http.client.HTTPException) as error:
            # A stalled member would otherwise get every request of a caller that gives up early.
            if not request.is_taken_back:
                self._current = (at + 1) % len(self.endpoints)
            stop.pause(0)
            self._drop(self._idle[at])
            failure = Unavailable('unreachable', f'{self.endpoints[at].url}: {error!r}')
        except Unavailable as error:
            failure = error
        self._current = (at + 1) % len(self.endpoints)
        raise failure

    def close(self) -> None:
        for idle in self._idle:
            self._drop(idle)

    @staticmethod
    def _drop(idle: list[tuple[http.client.HTTPConnection, float]]) -> None:
        with contextlib.suppress(IndexError):
            while True:
                idle.pop()[0].close()

    def _exchange(self, at: int, request: Request, headers: dict[str, str], limit: float,
                  stop: Stop) -> Answer:
        stop.pause(0)
        connection = self._idle_connection(at) or self._connect(self.endpoints[at], min(limit, 2))
        request.attempts += 1
        began = time.monotonic()
        try:
            connection.sock.settimeout(limit)
            with stop.watching(connection.sock):
                # A member rejects a body that is far too large before it has received all of it.
                with contextlib.suppress(ConnectionError):
                    connection.request(request.method, request.target, request.body, headers)
                response = connection.getresponse()
                answer = Answer(response.status, response.headers, response.read())
        except BaseException:
            connection.close()
            raise
        request.took = time.monotonic() - began
        if connection.sock and len(self._idle[at]) < 8:
            self._idle[at].append((connection, time.monotonic()))
        else:
            connection.close()
        return answer

    def _idle_connection(self, at: int) -> http.client.HTTPConnection | None:
        with contextlib.suppress(IndexError):
            while True:
                connection, since = self._idle[at].pop()
                if time.monotonic() - since < LONGEST_WAIT and _is_open(connection.sock):
                    return connection
                connection.close()
        return None

    def _connect(self, endpoint: Endpoint, limit: float) -> http.client.HTTPConnection:
        if endpoint.scheme == 'unix':
            connection = http.client.HTTPConnection('localhost')
            connection.sock = socket.socket(socket.AF_UNIX)
        elif endpoint.scheme == 'https':
            connection = http.client.HTTPSConnection(endpoint.host, endpoint.port, timeout=limit,
                                                     context=self._tls())
        else:
            connection = http.client.HTTPConnection(endpoint.host, endpoint.port, timeout=limit)
        try:
            if connection.sock:
                connection.sock.settimeout(limit)
                connection.sock.connect(endpoint.host)
            else:
                connection.connect()
        except BaseException:
            connection.close()
            raise
        _sockets.add(connection.sock)
        return connection

    def _tls(self) -> ssl.SSLContext:
        """Reads the files for each connection, so they can be rotated while a lock is held."""
        try:
            context = ssl.create_default_context(cafile=self._ca)
            if self._cert:
                beside = Path(self._cert).with_suffix('.key')
                context.load_cert_chain(self._cert, self._cert_key or (beside if beside.exists() else None))
        except OSError as error:
            files = ', '.join(filter(None, (self._ca, self._cert, self._cert_key)))
            raise GavelError('bad-file', f'{files}: {error}') from None
        return context

    def _authorization(self) -> dict[str, str]:
        if not self._token_file:
            return {}
        try:
            saved = Path(self._token_file).read_bytes()
            token = saved.decode('utf-16' if saved[:2] in (b'\xff\xfe', b'\xfe\xff') else 'utf-8-sig').strip()
        except (OSError, UnicodeError) as error:
            raise GavelError('bad-file', f'{self._token_file}: {error}') from None
        if not (token.isascii() and token.isprintable()):
            raise GavelError('bad-file', f'{self._token_file} must contain only an access token, on one line')
        return {'Authorization': f'Bearer {token}'}


def _is_open(idle: socket.socket) -> bool:
    """A request on a connection that the member has closed would count as possibly executed."""
    if idle.fileno() < 0:
        return False
    # The default selector needs a file descriptor, and a process that has none left must keep its locks.
    with getattr(selectors, 'PollSelector', selectors.SelectSelector)() as selector:
        selector.register(idle, selectors.EVENT_READ)
        return not selector.select(0)


def _check_response(answer: Answer, endpoint: Endpoint) -> Answer:
    # Another server's 404 must not be mistaken for a missing key, nor its 200 for a keep-alive.
    if 'Gavel-Revision' not in answer.headers:
        raise Unavailable(f'http-{answer.status}', f'{endpoint.url} responded, but is not a Gavel member')
    if answer.status < 300:
        return answer
    problem: dict[str, Any] = {}
    with contextlib.suppress(ValueError, TypeError):
        problem = dict(answer.json())
    code = problem.get('code', f'http-{answer.status}')
    kind = Unavailable if answer.status in _RETRYABLE else _KINDS.get(code, GavelError)
    raise kind(code, problem.get('detail', ''), answer.status, problem)
