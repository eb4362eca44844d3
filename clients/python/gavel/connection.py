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
from collections.abc import Callable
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
_STATUS_LINE = re.compile(r'HTTP/1\.([01]) (\d{3})\b')


@dataclass
class Answer:
    status: int
    headers: dict[str, str]  # The names are in lower case.
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)


@dataclass
class Limits:
    """Limits the silence of the member in seconds, and the whole request by the monotonic clock."""
    silence: float
    stop: Stop
    deadline: float = math.inf

    def seconds(self) -> float:
        return min(self.silence, self.deadline - time.monotonic())


def encode_request(method: str, target: str, host: str, headers: dict[str, str], body: bytes | None) -> bytes:
    head = f'{method} {target} HTTP/1.1\r\nHost: {host}\r\nAccept-Encoding: identity\r\n'
    if body is not None or method in ('PUT', 'POST'):
        head += f'Content-Length: {len(body or b"")}\r\n'
    for name, value in headers.items():
        if '\r' in value or '\n' in value:
            raise ValueError(f'the header {name} must not contain a line break')
        head += f'{name}: {value}\r\n'
    return f'{head}\r\n'.encode('latin-1') + (body or b'')


class Connection:
    """Carries one request at a time. Every failure of the member or the network raises OSError."""

    def __init__(self, link: socket.socket, address: Address, tls: Tls | None) -> None:
        self.address, self.tls, self.idle_since, self._link = address, tls, 0.0, link
        self._received = bytearray()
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

    async def exchange(self, request: bytes, limits: Limits) -> Answer:
        try:
            with limits.stop.watching(self._link):
                is_sent = await self._send(memoryview(request), limits)
                await limits.stop.ready(self._link, False, limits.seconds())
                answer, is_reusable = await self._read_answer(limits)
        except BaseException as error:
            self.close()
            if isinstance(error, ValueError):
                raise ConnectionError('the response is not valid HTTP') from None
            raise
        if self._received or not (is_sent and is_reusable):
            self.close()
        return answer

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
                rest = rest[sent:]
        return not rest

    async def _receive(self, limits: Limits) -> None:
        if not (data := await self._retry(lambda: self._link.recv(CHUNK), False, limits)):
            raise ConnectionAbortedError('the connection was closed')
        self._received += data

    async def _read(self, size: int, limits: Limits) -> bytes:
        while len(self._received) < size:
            await self._receive(limits)
        data = bytes(memoryview(self._received)[:size])
        del self._received[:size]
        return data

    async def _read_until(self, mark: bytes, limits: Limits) -> str:
        while (at := self._received.find(mark)) < 0:
            if len(self._received) > LONGEST_HEAD:
                raise ValueError
            await self._receive(limits)
        return (await self._read(at + len(mark), limits))[:at].decode('latin-1')

    async def _read_answer(self, limits: Limits) -> tuple[Answer, bool]:
        """Also returns whether the connection can carry another request."""
        first, *lines = (await self._read_until(b'\r\n\r\n', limits)).split('\r\n')
        if not (parts := _STATUS_LINE.match(first)):
            raise ValueError
        if (status := int(parts[2])) < 200:
            return await self._read_answer(limits)
        headers = {name.lower(): value.strip(' \t')
                   for name, _, value in (line.partition(':') for line in lines)}
        is_reusable = parts[1] == '1' and 'close' not in headers.get('connection', '').lower()
        if status in (204, 304):
            body = b''
        elif 'chunked' in headers.get('transfer-encoding', '').lower():
            body = await self._read_chunks(limits)
        elif 'content-length' in headers:
            body = await self._read(int(headers['content-length']), limits)
        else:
            with contextlib.suppress(ConnectionAbortedError):
                while True:
                    await self._receive(limits)
            body, is_reusable = bytes(self._received), False
        return Answer(status, headers, body), is_reusable

    async def _read_chunks(self, limits: Limits) -> bytes:
        chunks = []
        while size := int((await self._read_until(b'\r\n', limits)).partition(';')[0], 16):
            chunks.append(await self._read(size, limits))
            await self._read(2, limits)
        while await self._read_until(b'\r\n', limits):
            pass  # These are trailers.
        return b''.join(chunks)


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
