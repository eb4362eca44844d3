"""Knows which cluster a client belongs to, and at which endpoints its members are."""
import contextlib
import math
import re
import time
from collections.abc import Mapping, Sequence

from .connection import Answer, Pool
from .credentials import Credentials
from .endpoints import Endpoint, choose_endpoints
from .environment import variable
from .errors import Unavailable

_SWITCH = {'true': True, '1': True, 'false': False, '0': False}


class Directory:
    """Is shared by all calls of one client. It is thread-safe, because its fields are replaced as a whole."""

    def __init__(self, endpoints: str | Sequence[str] | None, credentials: Credentials,
                 fingerprint: str | None, discover: bool | None, environment: Mapping[str, str]) -> None:
        self._credentials = credentials
        self.configured = self.endpoints = choose_endpoints(endpoints, credentials, environment)
        self.size = len(self.configured)  # The cluster probably has this many members.
        source = 'cluster_fingerprint'
        if fingerprint is None:
            fingerprint = variable(environment, source := 'GAVEL_CLUSTER_FINGERPRINT')
        if fingerprint is not None and not re.fullmatch('[0-9a-fA-F]{8}', fingerprint):
            raise ValueError(f'{source} must be 8 hexadecimal digits')
        self.fingerprint = fingerprint and fingerprint.lower()
        if discover is None:
            discover = _SWITCH.get((variable(environment, 'GAVEL_DISCOVER') or 'true').lower())
        if discover is None:
            raise ValueError('GAVEL_DISCOVER must be true or false')
        self._tag = '0' if discover else None
        self._advertised: list[Endpoint] = []
        # Keep-alives have their own connections, so that other requests cannot take them all.
        self.requests, self.keep_alives = Pool(), Pool()

    def __reduce__(self) -> tuple[object, ...]:
        return Directory, ([each.url for each in self.configured], self._credentials, self.fingerprint,
                           self._tag is not None, {})

    def is_same_cluster(self, other: 'Directory') -> bool:
        if self.fingerprint and other.fingerprint:
            return self.fingerprint == other.fingerprint
        return not {each.origin for each in self.endpoints}.isdisjoint(e.origin for e in other.endpoints)

    def headers(self) -> dict[str, str]:
        headers = {'If-Cluster': self.fingerprint} if self.fingerprint else {}
        if self._tag:
            headers['Known-Endpoints'] = self._tag
        return headers

    def learn(self, endpoint: Endpoint, answer: Answer) -> None:
        """Takes the fingerprint and the endpoints from a response, unless it is from another cluster."""
        if not (fingerprint := answer.headers.get('gavel-cluster')):
            return
        self.fingerprint = self.fingerprint or fingerprint
        self.verify(endpoint, fingerprint)
        if self._tag and (listed := answer.headers.get('gavel-endpoints', '').split()):
            self._replace(listed[1:])
            self._tag = listed[0]

    def verify(self, endpoint: Endpoint, fingerprint: str | None) -> None:
        if fingerprint != self.fingerprint:
            raise Unavailable('wrong-cluster', f'{endpoint.url} is not a member of the cluster '
                              f'{self.fingerprint}: check the endpoints, or restart the program if the '
                              'cluster was bootstrapped again', 421)

    def disconnect(self, endpoint: Endpoint, idle_before: float = math.inf) -> None:
        """Closes the idle connections. Behind a balanced address, new ones may lead to another member."""
        for pool in (self.requests, self.keep_alives):
            pool.trim(endpoint, idle_before=idle_before)

    def _replace(self, urls: list[str]) -> None:
        known, advertised = {each.origin: each for each in self.endpoints}, []
        for url in urls:
            with contextlib.suppress(ValueError):
                if self._is_acceptable(endpoint := Endpoint(url, 'https', is_configured=False)):
                    advertised.append(known.get(endpoint.origin, endpoint))
        removed, self._advertised = set(self._advertised) - set(advertised), advertised
        self.endpoints = list(dict.fromkeys([*self.configured, *advertised]))
        self.size = max(len(self.configured), len(urls))
        for endpoint in removed:
            endpoint.failed_at = time.monotonic()
            self.disconnect(endpoint)

    def _is_acceptable(self, endpoint: Endpoint) -> bool:
        credentials = self._credentials
        if endpoint.is_local() and not any(each.is_local() for each in self.configured):
            return False
        if endpoint.scheme != 'http':
            return endpoint.scheme == 'https'
        has_tls = credentials.has_tls or any(each.scheme == 'https' for each in self.configured)
        return not has_tls and (endpoint.is_local() or not (credentials.token_file or credentials.jwt_file))
