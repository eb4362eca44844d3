"""Runs a TCP proxy on loopback that limits bandwidth, adds latency, and injects HTTP faults."""
import json
import re
import select
import socket
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Flag, auto
from typing import Self

THROTTLED_CHUNK_BYTES = 8_192


class Fault(Flag):
    NONE = 0
    LOSE_RESPONSE = auto()  # The member executes the request, and the connection closes.
    DELAY_RESPONSE = auto()  # The member executes it, and the proxy waits for `release_responses`.
    HANG = auto()  # The member executes it, and the connection stays silent.
    DELAY_REQUEST = auto()  # The connection closes, and deliver() sends the request later.
    EARLY_HINT = auto()  # An interim response (103) precedes the member's.


@dataclass
class Rejection:
    """The proxy responds with this problem itself, and the member does not see the request."""
    status: int
    code: str
    fields: dict[str, object] = field(default_factory=dict)
    revision: int = 0

    def response(self) -> bytes:
        body = json.dumps({'code': self.code, 'status': self.status, 'detail': 'rejected by the test',
                           'retryable': self.status == 503, **self.fields})
        return (f'HTTP/1.1 {self.status} Rejected\r\nGavel-Revision: {self.revision}\r\n'
                f'Content-Length: {len(body)}\r\n\r\n{body}').encode()


class FaultPlan:
    """Chooses the fault of each HTTP request. The proxies between one client and all members share one."""

    def __init__(self) -> None:
        self.is_cut = False  # Nothing passes, and the connections stay open.
        self.choose: Callable[[bytes], Fault | Rejection] = lambda _: Fault.NONE
        self.held_back: list[tuple[int, bytes]] = []
        self.has_response, self.release_responses = threading.Event(), threading.Event()

    def inject(self, fault: Fault, prefix: bytes = b'') -> None:
        """Applies the fault to all later requests that begin with the prefix."""
        self.choose = lambda request: fault if request.startswith(prefix) else Fault.NONE

    def script(self, *faults: Fault | Rejection) -> list[bytes]:
        """Applies these faults to the next requests. Returns a list that collects all further requests.

        Keep-alives pass, and are not collected."""
        sent: list[bytes] = []
        remaining = iter(faults)

        def choose(request: bytes) -> Fault | Rejection:
            if b'/keepalive' in request:
                return Fault.NONE
            sent.append(request)
            return next(remaining, Fault.NONE)

        self.choose = choose
        return sent

    def deliver(self) -> None:
        """Sends the delayed requests, and waits for their responses."""
        while self.held_back:
            port, request = self.held_back.pop(0)
            with socket.create_connection(('127.0.0.1', port), 30) as member:
                member.sendall(request)
                assert member.recv(65536)


class Proxy:
    """Forwards connections from `port` to the target port. A test may change the settings at any time."""

    def __init__(self, target_port: int, bytes_per_second: int | None = None,
                 faults: FaultPlan | None = None) -> None:
        self.target_port, self.faults = target_port, faults
        # The limit applies to each direction. At 0, connections stall.
        self.bytes_per_second = bytes_per_second
        self.latency_s = 0.0
        self.passed_bytes = 0
        self.is_closed = False
        self.connections: set[Connection] = set()
        self.server = self.new_socket()
        self.server.bind(('127.0.0.1', 0))
        self.server.listen(128)
        self.port: int = self.server.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.is_closed = True
        shut_down(self.server)
        self.disconnect()

    def disconnect(self) -> None:
        for connection in self.connections.copy():
            connection.abort()

    def new_socket(self) -> socket.socket:
        link = socket.socket()
        if self.bytes_per_second is not None:
            # A large buffer would accept a whole transfer, and hide the limit from the sender.
            link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 * THROTTLED_CHUNK_BYTES)
        return link

    def accept(self) -> None:
        with self.server, suppress(OSError):
            while True:
                connection = Connection(self, self.server.accept()[0])
                self.connections.add(connection)
                threading.Thread(target=connection.serve, daemon=True).start()

    def receive(self, source: socket.socket) -> Iterator[bytes]:
        """Yields what the socket receives, as late as the latency says, however much is in flight."""
        chunk_bytes = 1 << 20 if self.bytes_per_second is None else THROTTLED_CHUNK_BYTES
        in_flight: deque[tuple[float, bytes]] = deque()
        readable = select.poll()
        readable.register(source, select.POLLIN)
        while True:
            wait_ms = 1000 * (in_flight[0][0] - time.monotonic()) if in_flight else None
            if wait_ms is not None and wait_ms <= 0:
                if not (data := in_flight.popleft()[1]):
                    return
                yield data
            elif readable.poll(wait_ms):
                in_flight.append((time.monotonic() + self.latency_s, source.recv(chunk_bytes)))
                if not in_flight[-1][1]:
                    readable.unregister(source)

    def send(self, sink: socket.socket, data: bytes) -> None:
        while (rate := self.bytes_per_second) == 0:
            if self.is_closed:
                raise ConnectionAbortedError
            time.sleep(0.01)
        if rate:
            time.sleep(len(data) / rate)
        sink.sendall(data)
        self.passed_bytes += len(data)


class Connection:
    """Relays one client's connection through a proxy. Each direction has a thread."""

    def __init__(self, proxy: Proxy, client: socket.socket) -> None:
        self.proxy, self.client, self.member = proxy, client, proxy.new_socket()
        self.fault = Fault.NONE  # This is the fault of the latest request.

    def serve(self) -> None:
        with self.client, self.member:
            if self.member.connect_ex(('127.0.0.1', self.proxy.target_port)) == 0:
                responses = threading.Thread(target=self.relay, args=(self.member, self.client), daemon=True)
                responses.start()
                self.relay(self.client, self.member)
                responses.join()
        self.proxy.connections.discard(self)

    def abort(self) -> None:
        shut_down(self.client)
        shut_down(self.member)

    def relay(self, source: socket.socket, sink: socket.socket) -> None:
        chunks, plan = self.proxy.receive(source), self.proxy.faults
        if plan:
            chunks = self.requests(chunks, plan) if source is self.client else self.responses(chunks, plan)
        try:
            for data in chunks:
                self.proxy.send(sink, data)
            sink.shutdown(socket.SHUT_WR)
        except OSError:
            self.abort()

    def is_silent(self, plan: FaultPlan) -> bool:
        if plan.is_cut:
            self.fault = Fault.HANG  # A stream that has lost bytes cannot resume.
        return Fault.HANG in self.fault

    def requests(self, chunks: Iterator[bytes], plan: FaultPlan) -> Iterator[bytes]:
        request = b''
        for data in chunks:
            request += data
            if self.is_silent(plan) or not is_complete(request):
                continue
            chosen = plan.choose(request)
            if isinstance(chosen, Rejection):
                self.client.sendall(chosen.response())
            elif Fault.DELAY_REQUEST in chosen:
                plan.held_back.append((self.proxy.target_port, request))
                break
            else:
                self.fault = chosen
                if Fault.EARLY_HINT in chosen:
                    self.client.sendall(b'HTTP/1.1 103 Early Hints\r\nLink: </app.css>; rel=preload\r\n\r\n')
                yield request
            request = b''
        self.abort()

    def responses(self, chunks: Iterator[bytes], plan: FaultPlan) -> Iterator[bytes]:
        for data in chunks:
            if self.is_silent(plan):
                continue
            if Fault.DELAY_RESPONSE in self.fault:
                plan.has_response.set()
                plan.release_responses.wait(60)
            if Fault.LOSE_RESPONSE in self.fault:
                break
            yield data
        self.abort()


def is_complete(request: bytes) -> bool:
    head, blank_line, body = request.partition(b'\r\n\r\n')
    length = re.search(rb'content-length: *(\d+)', head, re.I)
    return bool(blank_line) and len(body) >= (int(length[1]) if length else 0)


def shut_down(link: socket.socket) -> None:
    with suppress(OSError):
        link.shutdown(socket.SHUT_RDWR)
