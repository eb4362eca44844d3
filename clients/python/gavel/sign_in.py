"""Exchanges a JWT for short-lived access tokens, and renews them."""
import copy
import logging
import re
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from dataclasses import dataclass

from .callbacks import log_later
from .clock import Clock, Stamp
from .connection import LONGEST_WAIT, Answer
from .credentials import Credentials
from .errors import Cancelled, GavelError, Unavailable
from .processes import PerProcess
from .request import ATTEMPT, Request, with_json
from .scheduling import Stop

# This sends a request to one member, with a limit in seconds.
Send = Callable[[Request, float, Stop], Awaitable[Answer]]
# These are fractions of a token's lifetime. The last third has room for two queued requests.
RENEWAL_DUE, RETRY_PAUSE, QUEUED_REQUEST = 2 / 3, 1 / 16, 1 / 8
LONGEST_RETRY_PAUSE, SHORTEST_WAIT = 5.0, 0.25
_UNITS = {'ms': 0.001, 's': 1, 'm': 60, 'h': 3600}


@dataclass
class _Token:
    text: str
    lifetime: float
    requested: Stamp
    # The renewal is due at the age `due`, or when the file no longer has `jwt`. A failure updates both.
    jwt: str
    due: float
    has_warned: bool = False
    is_rejected: bool = False

    def is_usable(self) -> bool:
        return not self.is_rejected and self.requested.age() < self.lifetime


class SignIn:
    """Provides the access tokens of one client. It is thread-safe.

    An exchange is part of the attempt that needs it, so the caller's retries provide the failover."""

    def __init__(self, credentials: Credentials, clock: Clock) -> None:
        self._credentials, self._clock = credentials, clock
        self._token: _Token | None = None
        # The key 0 has the running exchange. A forked child must not wait for its parent's.
        self._running = PerProcess[dict[int, Future[GavelError | None]]](dict)

    def longest_wait(self) -> float:
        """A wait for a lock ends with the token of its latest request, so it must be renewed in time."""
        lifetime = self._token.lifetime if self._token else 0
        return min(max(lifetime * QUEUED_REQUEST, SHORTEST_WAIT), LONGEST_WAIT)

    def is_outdated(self, request: Request) -> bool:
        """Returns whether the request's token has been replaced, or is due to be."""
        token = self._fresh(self._credentials.jwt())
        return not token or request.headers['Authorization'] != f'Bearer {token.text}'

    async def attempt(self, send: Send, request: Request, limit: float, stop: Stop) -> Answer:
        """Sends the request with a token, and once more with a new one after a 401.

        A second 401 is final only if the cluster has issued the same token again. Another token may have
        expired or been revoked while the request was open."""
        rejected = None
        while True:
            began = time.monotonic()
            token = await self._current(send, min(limit, ATTEMPT), stop)
            request.headers['Authorization'] = f'Bearer {token.text}'
            try:
                return await send(request, max(limit - (time.monotonic() - began), limit / 2), stop)
            except GavelError as error:
                if error.status != 401 or token.text == rejected:
                    raise
                if (latest := self._token) and latest.text == token.text:
                    latest.is_rejected = True
                if rejected:
                    raise Unavailable(error.code, error.detail, error.status, error.problem) from None
            rejected = token.text

    def _usable(self) -> _Token | None:
        token = self._token
        return token if token and token.is_usable() else None

    def _fresh(self, jwt: str) -> _Token | None:
        token = self._usable()
        return token if token and token.jwt == jwt and token.requested.age() < token.due else None

    async def _current(self, send: Send, limit: float, stop: Stop) -> _Token:
        end = time.monotonic() + limit
        while True:
            if token := self._fresh(jwt := self._credentials.jwt()):
                return token
            running, own = self._running.get(), Future[GavelError | None]()
            failure = None
            try:
                if (other := running.setdefault(0, own)) is own:
                    # Another thread may just have finished its exchange.
                    return self._fresh(jwt) or await self._renew(send, jwt, limit, stop)
            except GavelError as error:
                failure = None if isinstance(error, Cancelled) else error
                raise
            finally:
                if running.get(0) is own:
                    del running[0]
                    own.set_result(failure)
            if token := self._usable():
                return token
            try:
                failure = await stop.result(other, end - time.monotonic())
            except TimeoutError as error:
                raise Unavailable('unreachable', 'no member has responded to the sign-in') from error
            if failure:
                raise copy.copy(failure) from failure.__cause__

    async def _renew(self, send: Send, jwt: str, limit: float, stop: Stop) -> _Token:
        """After a failure, it returns the current token as long as that is usable."""
        try:
            self._token = renewed = await self._exchange(send, jwt, limit, stop)
            return renewed
        except GavelError as error:
            if isinstance(error, Cancelled) or not (token := self._usable()):
                raise
            token.jwt = jwt
            token.due = token.requested.age() + min(token.lifetime * RETRY_PAUSE, LONGEST_RETRY_PAUSE)
            if not token.has_warned:
                token.has_warned = True
                log_later(logging.WARNING, 'the access token was not renewed, and is used until it '
                          'expires: %s', error)
            return token

    async def _present(self, send: Send, jwt: str, limit: float, stop: Stop) -> Answer:
        """The current token marks the sign-in as a renewal, which the limit on tokens does not refuse."""
        request = with_json('POST', '/v1/access/sign-in', {'jwt': jwt})
        if token := self._usable():
            request.headers['Authorization'] = f'Bearer {token.text}'
        return await send(request, limit, stop)

    async def _exchange(self, send: Send, jwt: str, limit: float, stop: Stop) -> _Token:
        requested = Stamp(self._clock)
        try:
            answer = await self._present(send, jwt, limit, stop)
        except GavelError as error:
            if not error.status:
                raise
            detail = f'cannot sign in with {self._credentials.jwt_file}: {error.detail}'
            raise type(error)(error.code, detail, error.status, error.problem) from None
        try:
            issued = answer.json()
            lifetime = sum(float(number) * _UNITS[unit]
                           for number, unit in re.findall(r'([\d.]+)(ms|s|m|h)', issued['expires_in']))
            return _Token(issued['token'], lifetime, requested, jwt, lifetime * RENEWAL_DUE)
        except (ValueError, LookupError, TypeError):
            raise Unavailable('bad-response', 'the response to the sign-in is malformed') from None
