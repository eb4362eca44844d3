"""Speaks HTTP/1.1 over non-blocking sockets, and keeps idle connections."""
import contextlib
import json
import math
import os
import re
import socket
import ssl
import time
from collections import defaultdict, deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any, TypeVar

from .endpoints import Address, Endpoint
from .processes import private_sockets
from .revocation import Tls
from .scheduling import Stop, poll
from .slots import share_of_files

T = TypeVar('T')
# Proxies close an idle request or connection after 30 to 60 s.
LONGEST_WAIT = 25.0
# The next address of a name is dialled after this delay (RFC 8305), while the earlier dials go on.
STAGGER, DIAL_CHECK = 0.25, 0.02
LONGEST_HEAD = CHUNK = 1 << 16
LONGEST_PIECE = 1 << 18
_STATUS_LINE = re.compile(r'HTTP/1\.([01]) (\d{3})\b')


@dataclass
class Answer:
    status: int
    headers: dict[str, str]  # The names are in lower case.
    body: bytes = b''
    stream: 'Connection | None' = None  # The body is still to be read from this connection.
    is_of_batch: bool = False  # This is the failure of a whole batch, whose parts may have been executed.

    def json(self) -> Any:
        return json.loads(self.body)

    def discredits_member(self) -> bool:
        """Behind a balanced address, a new connection may lead to a better member."""
        return self.status >= 500 or self.status == 421 or self.headers.get('gavel-leader') == 'none'


@dataclass
class Limits:
    """Limits the silence of the member in seconds, and the whole request by the monotonic clock."""
    silence: float
    stop: Stop
    deadline: float = math.inf

    def seconds(self) -> float:
        return min(self.silence, self.deadline - time.monotonic())


def encode_request(method: str, target: str, host: str | None, headers: dict[str, str],
                   body: bytes | None) -> bytes:
    """A part of a batch has no host."""
    head = f'{method} {target} HTTP/1.1\r\n'
    if host:
        head += f'Host: {host}\r\nAccept-Encoding: identity\r\n'
    if body is not None or method in ('PUT', 'POST'):
        head += f'Content-Length: {len(body or b"")}\r\n'
    for name, value in headers.items():
        if '\r' in value or '\n' in value:
            raise ValueError(f'the header {name} must not contain a line break')
        head += f'{name}: {value}\r\n'
    return f'{head}\r\n'.encode('latin-1') + (body or b'')


def parse_head(head: str) -> tuple[Answer, bool]:
    """Also returns whether the connection stays open after this response."""
    first, *lines = head.split('\r\n')
    if not (parts := _STATUS_LINE.match(first)):
        raise ValueError('the status line is invalid')
    headers = {}
    for line in lines:
        name, _, value = line.partition(':')
        headers[name.lower()] = value.strip(' \t')
    is_kept = parts[1] == '1' and 'close' not in headers.get('connection', '').lower()
    return Answer(int(parts[2]), headers), is_kept


class Connection:
    """Carries one request at a time. Every failure of the member or the network raises OSError."""

    def __init__(self, link: socket.socket, address: Address, tls: Tls | None) -> None:
        self.address, self.tls, self.idle_since, self._link = address, tls, 0.0, link
        self.active_at = time.monotonic()  # Bytes were last sent or received at this time.
        self._received = bytearray()
        self._left: float = 0  # This many bytes of the body or its current chunk are unread.
        self._is_chunked = self._is_reusable = False
        private_sockets.add(link)

    def __del__(self) -> None:
        self.close()

    @staticmethod
    async def open(endpoint: Endpoint, tls: Tls | None, limits: Limits) -> 'Connection':
        connection = await Connection._reach(endpoint, tls, limits)
        try:
            if tls:
                link = tls.context.wrap_socket(connection._link, server_hostname=endpoint.name,
                                               do_handshake_on_connect=False)
                private_sockets.add(link)
                connection._link = link
                with limits.stop.watching(link):
                    await connection._retry(link.do_handshake, False, limits)
                tls.check_revocation(link)
        except BaseException:
            endpoint.demote(connection.address)
            connection.close()
            raise
        return connection

    @staticmethod
    async def _reach(endpoint: Endpoint, tls: Tls | None, limits: Limits) -> 'Connection':
        """Connects to the first address that accepts. Another one's refusal would hide a TLS failure."""
        untried = deque(await endpoint.addresses(limits.stop, limits.seconds()))
        end, next_at = time.monotonic() + limits.seconds(), 0.0
        dials: list[Connection] = []
        failure: OSError = TimeoutError('timed out')
        try:
            while untried or dials:
                if untried and (not dials or time.monotonic() >= next_at):
                    address, next_at = untried.popleft(), time.monotonic() + STAGGER
                    try:
                        dials.append(Connection._dial(address, tls))
                    except OSError as error:
                        failure = error
                        continue
                # A coroutine can wait for only one socket, so it looks at the others in between.
                seconds = min(end - time.monotonic(), DIAL_CHECK if untried or dials[1:] else math.inf)
                with limits.stop.watching(dials[-1]._link), contextlib.suppress(TimeoutError):
                    await limits.stop.ready(dials[-1]._link, True, seconds)
                for dial in [each for each in dials if poll({each._link.fileno(): True}, 0)]:
                    dials.remove(dial)
                    if not (code := dial._link.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)):
                        return dial
                    failure = OSError(code, os.strerror(code))
                    dial.close()
                if time.monotonic() >= end:
                    raise TimeoutError('timed out')
            raise failure
        finally:
            for dial in dials:
                endpoint.demote(dial.address)
                dial.close()

    @staticmethod
    def _dial(address: Address, tls: Tls | None) -> 'Connection':
        connection = Connection(link := socket.socket(address[0]), address, tls)
        link.setblocking(False)
        if isinstance(address[1], str):
            link.connect(address[1])  # A Unix socket connects at once, unless its backlog is full.
        else:
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with contextlib.suppress(BlockingIOError):
                link.connect(address[1])
        return connection

    def close(self) -> None:
        self._link.close()

    def is_open(self) -> bool:
        """A request on a connection that the member has closed would count as possibly executed."""
        return self._link.fileno() >= 0 and not poll({self._link.fileno(): False}, 0)

    async def exchange(self, request: bytes, limits: Limits,
                       meanwhile: Callable[[], None] | None = None) -> Answer:
        async def whole() -> Answer:
            answer = await self._start(request, limits, meanwhile)
            answer.body = await self._read_all(limits)
            return answer

        return await self._guarded(whole, limits)

    async def start(self, request: bytes, limits: Limits) -> Answer:
        """Returns the response without its body, which read() or read_all() must then get."""
        return await self._guarded(lambda: self._start(request, limits, None), limits)

    async def read(self, limits: Limits) -> bytes:
        """Returns the next piece of the body as soon as there is one, and nothing at its end."""
        return await self._guarded(lambda: self._read_piece(limits), limits)

    async def read_all(self, limits: Limits) -> bytes:
        return await self._guarded(lambda: self._read_all(limits), limits)

    async def _guarded(self, work: Callable[[], Awaitable[T]], limits: Limits) -> T:
        try:
            with limits.stop.watching(self._link):
                return await work()
        except BaseException as error:
            self.close()
            if isinstance(error, ValueError):
                raise ConnectionError('the response is not valid HTTP') from None
            raise

    async def _retry(self, operation: Callable[[], T], is_write: bool, limits: Limits) -> T:
        while True:
            try:
                return operation()
            except BlockingIOError:
                wants_write = is_write
            except (ssl.SSLWantReadError, ssl.SSLWantWriteError) as error:
                wants_write = isinstance(error, ssl.SSLWantWriteError)
            await limits.stop.ready(self._link, wants_write, limits.seconds())

    async def _send(self, rest: memoryview, limits: Limits) -> bool:
        # A member that closes early has often sent its reason: a body is too large, or a TLS alert.
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            while rest:
                if not (sent := await self._retry(lambda: self._link.send(rest[:CHUNK]), True, limits)):
                    # A TLS socket of gevent returns 0 instead of raising SSLWantWriteError.
                    await limits.stop.ready(self._link, True, limits.seconds())
                rest, self.active_at = rest[sent:], time.monotonic()
        return not rest

    async def _receive(self, size: int, limits: Limits) -> bytes:
        if not (data := await self._retry(lambda: self._link.recv(size), False, limits)):
            raise ConnectionAbortedError('the connection was closed')
        self.active_at = time.monotonic()
        return data

    async def _read_until(self, mark: bytes, limits: Limits) -> str:
        while (at := self._received.find(mark)) < 0:
            if len(self._received) > LONGEST_HEAD:
                raise ValueError
            self._received += await self._receive(CHUNK, limits)
        text = self._received[:at].decode('latin-1')
        del self._received[:at + len(mark)]
        return text

    async def _start(self, request: bytes, limits: Limits, meanwhile: Callable[[], None] | None) -> Answer:
        is_sent = await self._send(memoryview(request), limits)
        if meanwhile:
            meanwhile()
        await limits.stop.ready(self._link, False, limits.seconds())
        while True:
            answer, is_kept = parse_head(await self._read_until(b'\r\n\r\n', limits))
            if answer.status >= 200:
                break
        self._left, self._is_chunked = 0, False
        if answer.status not in (204, 304):
            if 'chunked' in answer.headers.get('transfer-encoding', '').lower():
                self._is_chunked = True
            elif 'content-length' in answer.headers:
                self._left = int(answer.headers['content-length'])
            else:
                self._left = math.inf
        self._is_reusable = is_sent and is_kept and self._left < math.inf
        return answer

    async def _read_all(self, limits: Limits) -> bytes:
        pieces = []
        while piece := await self._read_piece(limits):
            pieces.append(piece)
        return b''.join(pieces)

    async def _read_piece(self, limits: Limits) -> bytes:
        if self._is_chunked and not self._left:
            await self._start_chunk(limits)
        if self._left < 0:
            raise ValueError
        piece = b''
        if size := int(min(self._left, LONGEST_PIECE)):
            try:
                piece = bytes(self._received[:size]) or await self._receive(size, limits)
            except ConnectionAbortedError:
                if self._left < math.inf:
                    raise
            del self._received[:size]
            self._left -= len(piece)
        if not piece and (self._received or not self._is_reusable):
            self.close()
        return piece

    async def _start_chunk(self, limits: Limits) -> None:
        # An empty line is the end of the previous chunk.
        line = await self._read_until(b'\r\n', limits) or await self._read_until(b'\r\n', limits)
        self._left = int(line.partition(';')[0], 16)
        if not self._left:
            self._is_chunked = False
            while await self._read_until(b'\r\n', limits):
                pass  # These are trailers.


class Pool:
    """Keeps the idle connections to each member. It is thread-safe, because deques are."""

    SPARE = 8  # A member that is not in use keeps this many.

    def __init__(self) -> None:
        self._idle = defaultdict[Endpoint, deque[Connection]](deque)
        self._most = max(share_of_files(8), self.SPARE)

    def take(self, at: Endpoint) -> Connection | None:
        with contextlib.suppress(IndexError):
            while True:
                connection = self._idle[at].pop()
                if time.monotonic() - connection.idle_since < LONGEST_WAIT and connection.is_open():
                    return connection
                connection.close()
        for other in list(self._idle):
            self.trim(other, self.SPARE)
        return None

    def put(self, at: Endpoint, connection: Connection) -> None:
        idle = self._idle[at]
        connection.idle_since = time.monotonic()
        idle.append(connection)
        with contextlib.suppress(IndexError):
            while len(idle) > self._most or connection.idle_since - idle[0].idle_since > LONGEST_WAIT:
                idle.popleft().close()

    def trim(self, at: Endpoint, size: int = 0, idle_before: float = math.inf) -> None:
        with contextlib.suppress(IndexError):
            while len(self._idle[at]) > size and self._idle[at][0].idle_since < idle_before:
                self._idle[at].popleft().close()
