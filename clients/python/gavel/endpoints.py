"""Parses and resolves the addresses of members."""
import contextlib
import ipaddress
import os
import socket
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from typing import Any
from urllib.parse import urlsplit

from .credentials import Credentials
from .processes import PerProcess
from .scheduling import Stop, in_thread

OWN_SOCKET = '/run/gavel/gaveld.sock'
Address = tuple[socket.AddressFamily, Any]
# Connections to one host share a running lookup, so that a slow DNS server occupies one thread.
_lookups = PerProcess[dict[tuple[str, int], Future[list[Address]]]](dict)
# These are the results of the latest successful lookups. They are used while a lookup is slow.
_known: dict[tuple[str, int], list[Address]] = {}
SLOW_LOOKUP = 0.2


class Endpoint:
    def __init__(self, text: str, scheme: str) -> None:
        self.url = text
        self._ip: ipaddress.IPv4Address | ipaddress.IPv6Address | None = None
        if text.lower().startswith('unix:/'):
            self.scheme, self.port, self.authority = 'unix', 0, 'localhost'
            self.host = '/' + text[len('unix:'):].lstrip('/')  # This is the path of the socket.
            return
        parts = urlsplit(text if '://' in text else f'{scheme}://{text}')
        if parts.scheme not in ('http', 'https') or not parts.hostname or parts.path.strip('/'):
            raise ValueError(f'invalid endpoint {text!r}: expected http://HOST:PORT or unix:/PATH')
        self.scheme, self.host, self.port = parts.scheme, parts.hostname, parts.port or 7400
        with contextlib.suppress(ValueError):
            self._ip = ipaddress.ip_address(self.host)
        name = self.host if self.host.isascii() else self.host.encode('idna').decode()
        self.authority = f'[{name.partition("%")[0]}]' if ':' in name else name
        if self.port != {'http': 80, 'https': 443}[self.scheme]:
            self.authority += f':{self.port}'

    def is_private(self) -> bool:
        return self.scheme != 'http' or (self._ip.is_loopback if self._ip else self.host == 'localhost')

    async def addresses(self, stop: Stop, seconds: float) -> list[Address]:
        if self.scheme == 'unix':
            return [(socket.AF_UNIX, self.host)]
        if self._ip:
            return self._resolve()
        lookups, name = _lookups.get(), (self.host, self.port)
        if not (lookup := lookups.get(name)) or lookup.done():
            lookup = lookups[name] = in_thread(self._resolve)
        if known := _known.get(name):
            with contextlib.suppress(TimeoutError):
                return await stop.result(lookup, min(seconds, SLOW_LOOKUP))
            return known
        return await stop.result(lookup, seconds)

    def _resolve(self) -> list[Address]:
        found = socket.getaddrinfo(self.host, self.port, type=socket.SOCK_STREAM)
        addresses = _known[self.host, self.port] = [(each[0], each[4]) for each in found]
        return addresses


def choose_endpoints(given: str | Sequence[str] | None, credentials: Credentials,
                     environment: Mapping[str, str]) -> list[Endpoint]:
    if given is None:
        if environment.get('GAVEL_CLUSTER'):
            raise ValueError('client libraries do not support GAVEL_CLUSTER: pass the endpoints')
        has_socket = not credentials.has_tls and os.path.exists(OWN_SOCKET)
        given = environment.get('GAVEL_ENDPOINTS') or (f'unix:{OWN_SOCKET}' if has_socket else '127.0.0.1')
    texts = given.split(',') if isinstance(given, str) else given
    endpoints = [Endpoint(text.strip(), 'https' if credentials.has_tls else 'http')
                 for text in texts if text.strip()]
    if not endpoints:
        raise ValueError('no endpoints were given')
    if (credentials.token_file or credentials.jwt_file) and not all(each.is_private() for each in endpoints):
        raise ValueError('an access token requires an https://, unix: or loopback endpoint')
    return endpoints
