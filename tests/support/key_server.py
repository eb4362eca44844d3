"""Publishes the keys of a JwtIssuer over HTTPS on loopback, as an OpenID provider does."""
import http.server
import json
import ssl
import threading
from collections.abc import Callable

from support.authority import Authority
from support.jwt import JwtIssuer

DISCOVERY = '/.well-known/openid-configuration'


class KeyServer:
    """Every path but that of the discovery document has the key set."""

    def __init__(self, issuer: JwtIssuer, names: str = 'IP:127.0.0.1') -> None:
        self.authority = Authority(issuer.directory / 'ca')
        self.downloads = 0
        # A test may replace this to delay or to break the key set.
        self.key_set: Callable[[], object] = issuer.jwks
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                if self.path == DISCOVERY:
                    document: object = {'issuer': issuer.issuer, 'jwks_uri': f'{owner.url}/keys'}
                else:
                    owner.downloads += 1
                    document = owner.key_set()
                body = json.dumps(document).encode()
                self.send_response(200)
                self.send_header('Content-Length', str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                pass

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.authority.sign('issuer', names))
        self._server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler)
        self._server.socket = context.wrap_socket(self._server.socket, server_side=True,
                                                  do_handshake_on_connect=False)
        self.url = f'https://127.0.0.1:{self._server.server_port}'

    def __enter__(self) -> 'KeyServer':
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()
