"""Presents the cluster as one server: any member can serve a request, so a failed one goes to the next."""
import contextlib
import ssl
import time
from typing import Any

from .connection import LONGEST_WAIT, Answer, Connection, Limits, Pool, encode_request
from .credentials import Credentials
from .endpoints import Endpoint
from .errors import Cancelled, Conflict, GavelError, LockLost, Unavailable
from .processes import PerProcess
from .request import ATTEMPT, CONNECT, Request
from .scheduling import Stop
from .sign_in import SignIn
from .slots import Slots, share_of_files

PATIENCE = 15.0
_RETRYABLE = {408, 429, 502, 503, 504}
_KINDS = {'precondition-failed': Conflict, 'stale-token': LockLost}


def is_timeout(failure: GavelError) -> bool:
    return isinstance(failure.__cause__, TimeoutError)


def more_informative(earlier: GavelError | None, later: GavelError) -> GavelError:
    """Prefers a member's error to a TLS failure, that to other causes, and any cause to a timeout."""
    def rank(failure: GavelError) -> tuple[bool, bool, bool]:
        is_tls = type(failure.__cause__) in (ssl.SSLError, ssl.SSLCertVerificationError)
        return bool(failure.status), is_tls, not is_timeout(failure)

    return max(later, earlier or later, key=rank)


def as_final(failure: GavelError) -> GavelError:
    """A 401 counts as transient only while a call still has time to wait for a renewal."""
    if failure.status == 401:
        return GavelError(failure.code, failure.detail, failure.status, failure.problem)
    return failure


class Members:
    """Sends requests to the members. It is thread-safe, because each request has its own connection."""

    def __init__(self, endpoints: list[Endpoint], credentials: Credentials, sign_in: SignIn | None,
                 share: int) -> None:
        """The short requests of a Loop get the fraction 1/`share` of the limit on open files."""
        self.endpoints, self._credentials, self._sign_in = endpoints, credentials, sign_in
        self.slots = PerProcess(lambda: Slots(share_of_files(share)))
        # This is the highest Gavel-Revision received. A race may leave it lower, which is safe.
        self.revision = 0
        self.current = 0  # This member gets new requests.
        self._pool = Pool(len(endpoints))

    async def call(self, request: Request, patience: float = PATIENCE, limit: float = ATTEMPT,
                   stop: Stop | None = None) -> Answer:
        """Retries after transient errors. `patience` limits the whole call, and `limit` each attempt."""
        stop = stop or Stop()
        end, pause = time.monotonic() + patience, 0.05
        best: GavelError | None = None
        while True:
            for _ in self.endpoints:
                try:
                    with await self.slots.get().take(stop, end):
                        silence = max(min(limit, end - time.monotonic()), 0.05)
                        return await self.attempt(request, silence, stop)
                except Unavailable as failure:
                    best = more_informative(best, failure)
                if time.monotonic() >= end:
                    raise as_final(best)
            await stop.pause(min(pause, end - time.monotonic()))
            pause = min(2 * pause, 1)

    async def attempt(self, request: Request, limit: float, stop: Stop) -> Answer:
        """Sends the request to one member, and allows it `limit` seconds of silence. After Unavailable, the
        next attempt goes to another."""
        if self._sign_in:
            return await self._sign_in.attempt(self._send, request, limit, stop)
        return await self._send(request, limit, stop)

    def longest_wait(self) -> float:
        """Returns the seconds after which a waiter must renew its request."""
        return self._sign_in.longest_wait() if self._sign_in else LONGEST_WAIT

    async def _send(self, request: Request, limit: float, stop: Stop) -> Answer:
        stop.check()
        at = self.current if request.member is None else request.member
        request.member, attempts = None, request.attempts
        try:
            answer = await self._authenticated(at, request, Limits(limit, stop, request.deadline))
            self._check(answer, self.endpoints[at])
        except (OSError, Cancelled) as error:
            if stop.is_set():
                # A stalled member would otherwise get every request of a caller that gives up early.
                if not request.is_taken_back:
                    self._leave(at)
                stop.check()
            if not request.is_brief or request.attempts == attempts:
                self._leave(at)
                self._pool.trim(at)
            raise Unavailable('unreachable', f'{self.endpoints[at].url}: {error!r}') from error
        except Unavailable:
            self._leave(at)
            raise
        if answer.headers.get('gavel-leader') == 'none':  # A member without a leader sends no watch events.
            self._leave(at)
        else:
            request.member = at
        return answer

    def close(self) -> None:
        for at in range(len(self.endpoints)):
            self._pool.trim(at)

    def _leave(self, at: int) -> None:
        """A late failure must not move the client away from a member that it has chosen since."""
        if self.current == at:
            self.current = (at + 1) % len(self.endpoints)

    async def _authenticated(self, at: int, request: Request, limits: Limits) -> Answer:
        """After a refusal, repeats the request at once if there are other credentials."""
        credentials, began = self._credentials, time.monotonic()
        token = credentials.token()
        answer, tls = await self._exchange(at, request, token, limits)
        if credentials.is_refusal(answer.status, token):
            other = credentials.other_token(token)
            if (tls and tls is not credentials.tls()) or other:
                token = other or token
                left = limits.silence - (time.monotonic() - began)
                limits.silence = max(left, min(limits.silence, CONNECT))
                answer, _ = await self._exchange(at, request, token, limits)
        if credentials.is_refusal(answer.status, token) and 'gavel-revision' in answer.headers:
            credentials.check_token()
        if answer.status < 300 or answer.status in (404, 409, 412):
            credentials.record_success(token)
        return answer

    async def _exchange(self, at: int, request: Request, token: str | None,
                        limits: Limits) -> tuple[Answer, ssl.SSLContext | None]:
        endpoint = self.endpoints[at]
        headers = {**request.headers, 'Authorization': f'Bearer {token}'} if token else request.headers
        message = encode_request(request.method, request.target, endpoint.authority, headers, request.body)
        while (connection := self._pool.take(at)) and self._credentials.is_outdated(connection.tls):
            connection.close()
        connection = connection or await Connection.open(
            endpoint, self._credentials.tls() if endpoint.scheme == 'https' else None,
            Limits(min(limits.silence, request.connect_limit), limits.stop, limits.deadline))
        request.attempts += 1
        began = time.monotonic()
        answer = await connection.exchange(message, limits)
        request.took = time.monotonic() - began
        self._pool.put(at, connection)
        with contextlib.suppress(ValueError):
            request.revision = int(answer.headers.get('gavel-revision', ''))
            self.revision = max(self.revision, request.revision)
        # After any 5xx but a member's own 503, the request may have been executed.
        if 400 <= answer.status < 500 or (answer.status == 503 and 'gavel-revision' in answer.headers):
            request.rejections += 1
        return answer, connection.tls

    def _check(self, answer: Answer, endpoint: Endpoint) -> None:
        # Another server's 404 must not be mistaken for a missing key, nor its 200 for a keep-alive.
        if 'gavel-revision' not in answer.headers:
            raise Unavailable(f'http-{answer.status}', f'{endpoint.url} responded, but is not a Gavel member')
        if answer.status < 300:
            return
        problem: dict[str, Any] = {}
        with contextlib.suppress(ValueError, TypeError):
            problem = dict(answer.json())
        code = problem.get('code', f'http-{answer.status}')
        is_transient = answer.status in _RETRYABLE or (answer.status == 401
                                                       and self._credentials.may_be_in_renewal())
        kind = Unavailable if is_transient else _KINDS.get(code, GavelError)
        raise kind(code, problem.get('detail', ''), answer.status, problem)
