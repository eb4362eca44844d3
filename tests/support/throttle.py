"""A proxy on loopback that is as slow as a test wants."""
import socket
import threading
import time
from contextlib import ExitStack, suppress

PIECE_BYTES = 8_192


class Throttle(ExitStack):
    """Passes each connection to `port` on to another port, at `bytes_per_second` in each direction.
    At 0 nothing passes, and the connections stay open. A half-close is passed on as one."""

    def __init__(self, to_port: int, bytes_per_second: int) -> None:
        super().__init__()
        self.to_port, self.bytes_per_second = to_port, bytes_per_second
        self.passed_bytes = 0
        self.is_over = False
        self.server = self.narrow(socket.create_server(('127.0.0.1', 0)))
        self.port: int = self.server.getsockname()[1]
        self.callback(setattr, self, 'is_over', True)
        threading.Thread(target=self.accept, daemon=True).start()

    def narrow(self, link: socket.socket) -> socket.socket:
        """Large buffers would take a transfer at once, and the sender would not feel the throttle."""
        link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 * PIECE_BYTES)
        self.enter_context(link)
        self.callback(self.shut, link, socket.SHUT_RDWR)
        return link

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                client, member = self.narrow(self.server.accept()[0]), self.narrow(socket.socket())
                member.connect_ex(('127.0.0.1', self.to_port))
                for ends in (client, member), (member, client):
                    threading.Thread(target=self.pass_on, args=ends, daemon=True).start()

    def pass_on(self, source: socket.socket, sink: socket.socket) -> None:
        try:
            while piece := source.recv(PIECE_BYTES):
                while not (rate := self.bytes_per_second):
                    if self.is_over:
                        return
                    time.sleep(0.01)
                time.sleep(len(piece) / rate)
                sink.sendall(piece)
                self.passed_bytes += len(piece)
            self.shut(sink, socket.SHUT_WR)
        except OSError:
            for link in source, sink:
                self.shut(link, socket.SHUT_RDWR)

    @staticmethod
    def shut(link: socket.socket, how: int) -> None:
        with suppress(OSError):
            link.shutdown(how)
