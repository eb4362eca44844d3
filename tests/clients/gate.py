"""A client's way to one member, on which the test decides what becomes of each request."""
import contextlib
import json
import re
import select
import socket
import socketserver
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto


class Fate(Enum):
    PASSES = auto()
    LOSES_ANSWER = auto()  # It is done, and the connection breaks.
    STAYS_UNANSWERED = auto()  # It is done, and the connection stays silent.
    ANSWER_WAITS = auto()  # It is done, and answered when the test says so.
    IS_HELD_BACK = auto()  # The connection breaks, and deliver() sends it later.


@dataclass
class Rejection:
    """The gate responds with this problem itself, and the member does not see the request."""
    status: int
    code: str
    fields: dict[str, object] = field(default_factory=dict)
    revision: int = 0

    def response(self) -> bytes:
        body = json.dumps({'code': self.code, 'status': self.status, **self.fields})
        return (f'HTTP/1.1 {self.status} Rejected\r\nGavel-Revision: {self.revision}\r\n'
                f'Content-Length: {len(body)}\r\n\r\n{body}').encode()


class Way:
    """What the gates of one client have in common."""

    def __init__(self) -> None:
        self.is_cut = False  # Nothing gets through, and nothing says so.
        self.judge: Callable[[bytes], Fate | Rejection] = lambda _: Fate.PASSES
        self.held_back: list[tuple[int, bytes]] = []
        self.has_answer, self.lets_answers_go = threading.Event(), threading.Event()

    def script(self, *fates: Fate | Rejection) -> list[bytes]:
        """The next requests meet these fates, and later ones pass. Returns the list that collects them all.

        Keep-alives pass, and are not collected."""
        sent: list[bytes] = []
        remaining = iter(fates)

        def judge(request: bytes) -> Fate | Rejection:
            if b'/keepalive' in request:
                return Fate.PASSES
            sent.append(request)
            return next(remaining, Fate.PASSES)

        self.judge = judge
        return sent

    def deliver(self) -> None:
        """Returns when all were answered."""
        while self.held_back:
            port, request = self.held_back.pop(0)
            with socket.create_connection(('127.0.0.1', port), 30) as member:
                member.sendall(request)
                assert member.recv(65536)


def whole_request(client: socket.socket, request: bytes) -> bytes:
    while True:
        head, blank_line, body = request.partition(b'\r\n\r\n')
        length = re.search(rb'content-length: *(\d+)', head, re.I)
        if blank_line and len(body) >= (int(length[1]) if length else 0):
            return request
        if not (piece := client.recv(1 << 20)):
            raise ConnectionResetError
        request += piece


class Gate(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, port: int, way: Way) -> None:
        super().__init__(('127.0.0.1', 0), socketserver.BaseRequestHandler)
        self.port, self.way = port, way
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request: object, _: object) -> None:
        assert isinstance(request, socket.socket)
        with contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', self.port)) as member:
            self.relay(request, member)

    def relay(self, client: socket.socket, member: socket.socket) -> None:
        fate: Fate | Rejection = Fate.PASSES
        while True:
            source = select.select([client, member], [], [])[0][0]
            if not (piece := source.recv(1 << 20)):
                return
            if self.way.is_cut or fate is Fate.STAYS_UNANSWERED:
                fate = Fate.STAYS_UNANSWERED  # What TCP has lost a piece of does not go on.
            elif source is member:
                if fate is Fate.LOSES_ANSWER:
                    return
                if fate is Fate.ANSWER_WAITS:
                    self.way.has_answer.set()
                    self.way.lets_answers_go.wait(30)
                client.sendall(piece)
            else:
                piece = whole_request(client, piece)
                fate = self.way.judge(piece)
                if fate is Fate.IS_HELD_BACK:
                    self.way.held_back.append((self.port, piece))
                    return
                if isinstance(fate, Rejection):
                    client.sendall(fate.response())
                else:
                    member.sendall(piece)
