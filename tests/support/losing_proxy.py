"""A way to a member on which answers get lost."""
import select
import socket
import socketserver
import threading


class LosingProxy(socketserver.ThreadingTCPServer):
    """Passes everything on but the answers to requests that begin with `request`, while `loses` is set."""

    daemon_threads = True

    def __init__(self, port: int, request: bytes = b'PUT ') -> None:
        super().__init__(('127.0.0.1', 0), socketserver.BaseRequestHandler)
        self.port, self.request, self.loses = port, request, True
        self.may_hang_up = threading.Event()
        self.may_hang_up.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: object, _: object) -> None:
        assert isinstance(request, socket.socket)
        is_lost = False
        with socket.create_connection(('127.0.0.1', self.port)) as member:
            while True:
                source = select.select([request, member], [], [])[0][0]
                piece = source.recv(65536)
                if not piece or (is_lost and source is member):
                    self.may_hang_up.wait(60)
                    return
                is_lost = is_lost or (self.loses and piece.startswith(self.request))
                (member if source is request else request).sendall(piece)

    def handle_error(self, *_: object) -> None:
        """Clients reset the connections that they are done with."""
