"""Presents the cluster as one server: any member can serve a request, so a failed one goes to the next."""
import contextlib
import math
import ssl
import time
from collections import defaultdict
from typing import Any

from .batching import Batcher
from .connection import LONGEST_WAIT, Answer, Connection, Limits, Pool, encode_request
from .credentials import Credentials
from .directory import Directory
from .endpoints import Endpoint
from .errors import Cancelled, Conflict, GavelError, LockLost, Unavailable
from .processes import PerProcess
from .request import ATTEMPT, CONNECT, Request
from .revocation import Tls
from .scheduling import Stop, background, is_on_loop, keeper
from .sign_in import SignIn
from .slots import Slots, share_of_files

PATIENCE = 15.0
_RETRYABLE = {408, 429, 502, 503, 504}
# The first connection to an advertised endpoint gets this long for each step.
FIRST_CONNECT = 1.0
# A Loop opens this many connections to an endpoint at a time, so that a burst mostly reuses them.
DIALS = 16
_KINDS = {'precondition-failed': Conflict, 'stale-token': LockLost}


def is_timeout(failure: GavelError) -> bool:
    return isinstance(failure.__cause__, TimeoutError)


def more_informative(earlier: GavelError | None, later: GavelError) -> GavelError:
    """Prefers a member's error to a TLS failure, that to other causes, and any cause to a timeout."""
    def rank(failure: GavelError) -> tuple[bool, ...]:
        is_tls = type(failure.__cause__) in (ssl.SSLError, ssl.SSLCertVerificationError)
        is_own = bool(failure.status) and failure.code != 'wrong-cluster'
        return is_own, bool(failure.status), is_tls, not is_timeout(failure)

    return max(later, earlier or later, key=rank)


def as_final(failure: GavelError) -> GavelError:
    """A denial counts as transient only while a call still has time to wait."""
    if failure.status in (401, 403):
        return GavelError(failure.code, failure.detail, failure.status, failure.problem)
    return failure


class Members:
    """Sends requests to the members. It is thread-safe, because each thread has its own connections."""

    def __init__(self, directory: Directory, pool: Pool, credentials: Credentials, sign_in: SignIn | None,
                 share: int, is_urgent: bool = False) -> None:
        """The short requests of a Loop get the fraction 1/`share` of the limit on open files.

        Urgent requests never wait for an advertised address that has not responded yet."""
        self._is_urgent, self._has_failed = is_urgent, False
        self._probed = PerProcess[set[Endpoint]](set)
        self._directory, self._pool, self._credentials, self._sign_in = directory, pool, credentials, sign_in
        self.slots = PerProcess(lambda: Slots(share_of_files(share)))
        self._dials = PerProcess(lambda: defaultdict[Endpoint, Slots](lambda: Slots(DIALS)))
        loop = keeper if is_urgent else background
        self._batcher = PerProcess(lambda: Batcher(loop.get(), self._acquire, self._release))
        # This is the highest Gavel-Revision received. A race may leave it lower, which is safe.
        self.revision = 0
        self.current = directory.endpoints[0]  # This member gets new requests.

    @property
    def endpoints(self) -> list[Endpoint]:
        return self._directory.endpoints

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

    async def read(self, request: Request, stream: Connection, limits: Limits) -> bytes:
        """Returns the next piece of a streamed response, or nothing at its end."""
        began = time.monotonic()
        try:
            return await stream.read(limits)
        except OSError as error:
            limits.stop.check()
            at, request.began = request.member or self.current, began
            self._leave(at, request, has_failed=True)
            raise Unavailable('unreachable', f'{at.url}: {error!r}') from error

    def longest_wait(self) -> float:
        """Returns the seconds after which a waiter must renew its request."""
        return self._sign_in.longest_wait() if self._sign_in else LONGEST_WAIT

    def needs_new_token(self, request: Request) -> bool:
        """Only a request renews a token, so a stream must be opened again before its token expires."""
        return self._sign_in is not None and self._sign_in.is_outdated(request)

    async def _send(self, request: Request, limit: float, stop: Stop) -> Answer:
        stop.check()
        at = request.member or self.current
        request.member, request.address, request.began = None, None, time.monotonic()
        try:
            answer = await self._authenticated(at, request, Limits(limit, stop, request.deadline))
            self._check(answer, at)
        except (OSError, Cancelled) as error:
            if stop.is_set():
                # A stalled member would otherwise get every request of a caller that gives up early.
                if not request.is_taken_back:
                    self._leave(at, request, has_failed=False)
                stop.check()
            if not (request.is_brief and request.address):
                is_routine = request.is_queued and request.address and isinstance(error, TimeoutError)
                self._leave(at, request, has_failed=not is_routine)
            raise Unavailable('unreachable', f'{at.url}: {error!r}') from error
        except Unavailable as failure:
            self._leave(at, request, has_failed=failure.status not in (401, 429))
            raise
        if answer.headers.get('gavel-leader') == 'none':  # A member without a leader sends no watch events.
            self._leave(at, request, has_failed=True)
        else:
            request.member, self._has_failed = at, False
        return answer

    def _leave(self, at: Endpoint, request: Request, has_failed: bool) -> None:
        """Moves to the endpoint whose last failure is the oldest.

        Advertised addresses may all be unreachable. So the client tries a new one only after a real failure,
        and never two in a row. For urgent requests, it probes them all in parallel instead."""
        if request.address:
            at.demote(request.address)
        if has_failed:
            # A connection that has worked since then stays, or an overload would cause more handshakes.
            self._directory.disconnect(at, idle_before=request.began)
        # A late failure must not move the client away from a member that it has chosen since.
        if self.current is at:
            at.failed_at = time.monotonic()
            self._has_failed, may_explore = has_failed, has_failed and at.is_proven and not self._is_urgent
            self.current = min((each for each in self.endpoints if each.is_proven or may_explore),
                               key=lambda each: each.failed_at)
        if has_failed and self._is_urgent:
            for each in set(self.endpoints) - self._probed.get():
                if not each.is_proven:
                    self._probed.get().add(each)
                    keeper.get().spawn(self._probe(each))

    async def _probe(self, at: Endpoint) -> None:
        try:
            self._pool.put(at, await self._connect(at, Limits(CONNECT, Stop())))
            if self._has_failed and self.current.failed_at > at.failed_at:
                self.current = at
        except (OSError, GavelError):
            at.failed_at = time.monotonic()
        finally:
            self._probed.get().discard(at)

    async def _authenticated(self, at: Endpoint, request: Request, limits: Limits) -> Answer:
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

    async def _exchange(self, at: Endpoint, request: Request, token: str | None,
                        limits: Limits) -> tuple[Answer, Tls | None]:
        shared = self._directory.headers()
        if authorization := f'Bearer {token}' if token else request.headers.get('Authorization'):
            shared['Authorization'] = authorization
        batched = None
        if request.may_batch and is_on_loop():
            batched = await self._batcher.get().exchange(at, request, shared, limits)
        answer, connection = batched or await self._exchange_singly(at, request, shared, limits)
        # After any 5xx but a member's own 503, the request may have been executed.
        is_own_503 = answer.status == 503 and 'gavel-revision' in answer.headers and not answer.is_of_batch
        if 400 <= answer.status < 500 or is_own_503:
            request.rejections += 1
        self._directory.learn(at, answer)
        with contextlib.suppress(ValueError):
            request.revision = int(answer.headers.get('gavel-revision', ''))
            self.revision = max(self.revision, request.revision)
        return answer, connection.tls

    async def _exchange_singly(self, at: Endpoint, request: Request, shared: dict[str, str],
                               limits: Limits) -> tuple[Answer, Connection]:
        message = encode_request(request.method, request.target, at.authority, request.headers | shared,
                                 request.body)
        connection = await self._acquire(at, request.connect_limit, limits)
        request.address = connection.address
        request.attempts += 1
        request.sent_at = time.monotonic()
        if not request.is_stream:
            answer = await connection.exchange(message, limits, request.meanwhile)
        elif (answer := await connection.start(message, limits)).status == 200:
            answer.stream = connection
        else:
            answer.body = await connection.read_all(limits)
        request.took = time.monotonic() - request.sent_at
        if not answer.stream:
            self._release(at, connection, not answer.discredits_member())
        return answer, connection

    async def _acquire(self, at: Endpoint, connect_limit: float, limits: Limits) -> Connection:
        if connection := self._take_idle(at):
            return connection
        connecting = Limits(min(limits.silence, connect_limit), limits.stop, limits.deadline)
        with await self._dials.get()[at].take(limits.stop, time.monotonic() + connecting.seconds()):
            return self._take_idle(at) or await self._connect(at, connecting)

    def _release(self, at: Endpoint, connection: Connection, is_healthy: bool) -> None:
        if is_healthy:
            self._pool.put(at, connection)
        else:
            connection.close()

    def _take_idle(self, at: Endpoint) -> Connection | None:
        while (connection := self._pool.take(at)) and self._credentials.is_outdated(connection.tls):
            connection.close()
        return connection

    async def _connect(self, at: Endpoint, limits: Limits) -> Connection:
        """An advertised address gets no credentials until it has shown that it belongs to the cluster."""
        if not at.is_proven and at.failed_at == -math.inf:
            limits.silence = min(limits.silence, FIRST_CONNECT)
        tls = self._credentials.tls() if at.scheme == 'https' else None
        connection = await Connection.open(at, tls, limits)
        if at.is_configured:
            return connection
        answer = await connection.exchange(encode_request('GET', '/livez', at.authority, {}, None), limits)
        self._directory.verify(at, answer.headers.get('gavel-cluster'))
        at.is_proven = True
        # A member without a quorum closes the connection after each response.
        return connection if connection.is_open() else await Connection.open(at, tls, limits)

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
        # A local socket or a proxy may identify the client, and an advertised address bypasses that.
        is_transient |= not endpoint.is_configured and (
            answer.status == 421 or (answer.status in (401, 403) and self._credentials.is_anonymous()))
        kind = Unavailable if is_transient else _KINDS.get(code, GavelError)
        raise kind(code, problem.get('detail', ''), answer.status, problem)
