"""Parses and resolves the addresses of members."""
import contextlib
import ipaddress
import math
import os
import re
import socket
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from typing import Any
from urllib.parse import urlsplit

from .credentials import Credentials
from .environment import variable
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
    """Is one URL, which may stand for several members, and what the client has experienced with it."""

    def __init__(self, text: str, scheme: str, is_configured: bool = True) -> None:
        self.url, self.is_configured = text, is_configured
        # An advertised address may be unreachable from the client's network.
        self.is_proven = is_configured
        self.failed_at = -math.inf
        self._address_failures: dict[Address, float] = {}
        self._ip: ipaddress.IPv4Address | ipaddress.IPv6Address | None = None
        if text.lower().startswith('unix:/'):
            self.scheme, self.port, self.authority = 'unix', 0, 'localhost'
            self.host = '/' + text[len('unix:'):].lstrip('/')  # This is the path of the socket.
            return
        parts = urlsplit(text if '://' in text else f'{scheme}://{text}')
        if parts.scheme not in ('http', 'https') or not parts.hostname or parts.path.strip('/'):
            raise ValueError(f'invalid endpoint {text!r}: expected http://HOST:PORT or unix:/PATH')
        # The zone of an IPv6 address follows "%" or "%25". It selects an interface, and is never sent.
        self.host, self.name = re.sub('%25(?=.)', '%', parts.hostname), parts.hostname.partition('%')[0]
        self.scheme, self.port = parts.scheme, parts.port or 7400
        with contextlib.suppress(ValueError):
            self._ip = ipaddress.ip_address(self.name)
        name = self.name if self.name.isascii() else self.name.encode('idna').decode()
        self.authority = f'[{name}]' if ':' in name else name
        if self.port != {'http': 80, 'https': 443}[self.scheme]:
            self.authority += f':{self.port}'

    @property
    def origin(self) -> tuple[str, str, int]:
        return self.scheme, self.host, self.port

    def is_local(self) -> bool:
        return self.scheme == 'unix' or (self._ip.is_loopback if self._ip else self.host == 'localhost')

    def is_private(self) -> bool:
        return self.scheme == 'https' or self.is_local()

    def demote(self, address: Address) -> None:
        self._address_failures[address] = time.monotonic()

    async def addresses(self, stop: Stop, seconds: float) -> list[Address]:
        """Those that have failed come last."""
        found, failures = await self._look_up(stop, seconds), self._address_failures
        for gone in failures.keys() - set(found):
            failures.pop(gone, None)
        return sorted(found, key=lambda address: failures.get(address, -math.inf))

    async def _look_up(self, stop: Stop, seconds: float) -> list[Address]:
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
        if variable(environment, 'GAVEL_CLUSTER'):
            raise ValueError('client libraries do not support GAVEL_CLUSTER: pass the endpoints')
        has_socket = not credentials.has_tls and os.path.exists(OWN_SOCKET)
        default = f'unix:{OWN_SOCKET}' if has_socket else '127.0.0.1'
        given = variable(environment, 'GAVEL_ENDPOINTS') or default
    texts = given.split(',') if isinstance(given, str) else given
    endpoints = [Endpoint(text.strip(), 'https' if credentials.has_tls else 'http')
                 for text in texts if text.strip()]
    if not endpoints:
        raise ValueError('no endpoints were given')
    if (credentials.token_file or credentials.jwt_file) and not all(each.is_private() for each in endpoints):
        raise ValueError('an access token requires an https://, unix: or loopback endpoint')
    return endpoints
