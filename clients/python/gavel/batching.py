"""Sends the requests that are ready at the same time as one batch."""
import math
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from .connection import LONGEST_HEAD, Answer, Connection, Limits, encode_request, parse_head
from .endpoints import Endpoint
from .errors import Cancelled, GavelError
from .request import Request
from .scheduling import Loop, Stop, next_turn

MOST_PARTS, MOST_BYTES, LARGEST_PART = 256, 1 << 20, 32 << 10
# An endpoint that has refused a batch gets none for this long.
REFUSAL_PAUSE = 60.0
Acquire = Callable[[Endpoint, float, Limits], Awaitable[Connection]]
Release = Callable[[Endpoint, Connection, bool], None]


class PartParser:
    """Accepts the body of a batch's response in pieces of any size. It raises ValueError if it is invalid."""

    def __init__(self) -> None:
        self._rest = bytearray()

    def feed(self, piece: bytes) -> list[tuple[int, Answer]]:
        """Returns the responses that this piece completes, each with the index of its request."""
        rest, start, parts = self._rest, 0, []
        rest += piece
        while (head_end := rest.find(b'\r\n\r\n', start, start + LONGEST_HEAD)) >= 0:
            answer, _ = parse_head(rest[start:head_end].decode('latin-1'))
            if (size := int(answer.headers.get('content-length', 0))) < 0:
                raise ValueError('a part has a negative length')
            if (end := head_end + 4 + size) > len(rest):
                break
            answer.body, start = bytes(memoryview(rest)[end - size:end]), end
            parts.append((int(answer.headers.get('gavel-part', '')), answer))
        del rest[:start]
        if head_end < 0 and len(rest) >= LONGEST_HEAD:
            raise ValueError('the head of a part is too long')
        return parts


@dataclass(eq=False)
class _Part:
    request: Request
    message: bytes
    limits: Limits
    outcome: Answer | Exception | None = None  # None makes the caller send the request singly.


@dataclass(eq=False)
class _Batch:
    at: Endpoint
    headers: dict[str, str]
    waiting: dict[_Part, None] = field(default_factory=dict)  # These have no outcome yet, and want one.
    size: int = 0
    stop: Stop = field(default_factory=Stop)
    connection: Connection | None = None

    def finish(self, part: _Part, outcome: Answer | Exception | None) -> None:
        if part in self.waiting:
            del self.waiting[part]
            part.outcome = outcome
            part.limits.stop.wake()


class Batcher:
    """Serves the coroutines of one Loop. It works below the retries: each part is one attempt of its call."""

    def __init__(self, loop: Loop, acquire: Acquire, release: Release) -> None:
        self._loop, self._acquire, self._release = loop, acquire, release
        self._gathering: dict[tuple[Endpoint, str | None], _Batch] = {}
        self._refused_at: dict[Endpoint, float] = {}

    async def exchange(self, at: Endpoint, request: Request, shared: dict[str, str],
                       limits: Limits) -> tuple[Answer, Connection] | None:
        """Returns None if the request must be sent singly. `shared` has the headers of the whole batch."""
        if (len(request.body or b'') > LARGEST_PART
                or time.monotonic() < self._refused_at.get(at, -math.inf) + REFUSAL_PAUSE):
            return None
        own = {name: value for name, value in request.headers.items() if name not in shared}
        part = _Part(request, encode_request(request.method, request.target, None, own, request.body), limits)
        batch = self._gathering.get(key := (at, shared.get('Authorization')))
        if not batch or len(batch.waiting) >= MOST_PARTS or batch.size + len(part.message) > MOST_BYTES:
            batch = self._gathering[key] = _Batch(at, {**shared, 'Content-Type': 'application/http'})
        is_first = not batch.waiting
        batch.waiting[part] = None
        batch.size += len(part.message)
        if is_first:
            await next_turn()
            if self._gathering.get(key) is batch:
                del self._gathering[key]
            if len(batch.waiting) == 1:
                return None
            self._loop.spawn(self._carry(batch))
        await self._wait(batch, part)
        if isinstance(part.outcome, Exception):
            raise part.outcome
        return (part.outcome, batch.connection) if part.outcome and batch.connection else None

    async def _wait(self, batch: _Batch, part: _Part) -> None:
        """A part has its own limits, but the member is not silent while the batch transfers anything."""
        began, limits = time.monotonic(), part.limits
        try:
            while part in batch.waiting:
                active_at = max(began, batch.connection.active_at) if batch.connection else began
                if (left := min(active_at + limits.silence, limits.deadline) - time.monotonic()) <= 0:
                    raise TimeoutError('timed out')
                await limits.stop.pause(left)
        except BaseException:
            batch.waiting.pop(part, None)
            if not batch.waiting:
                batch.stop.set()
            raise

    async def _carry(self, batch: _Batch) -> None:
        outcome: Answer | Exception | None = ConnectionError('the response to a batch lacks a part')
        try:
            if batch.waiting:
                outcome = await self._send(batch)
        except (OSError, GavelError) as error:  # A rejected certificate is also a ValueError.
            outcome = error
        except ValueError:
            outcome = ConnectionError('the response to a batch is not valid HTTP')
        finally:
            for part in list(batch.waiting):
                batch.finish(part, outcome)

    async def _send(self, batch: _Batch) -> Answer | Exception | None:
        """Returns the outcome of the parts that have none of their own."""
        limits = Limits(max(each.limits.silence for each in batch.waiting), batch.stop)
        connect_limit = max(each.request.connect_limit for each in batch.waiting)
        connection = batch.connection = await self._acquire(batch.at, connect_limit, limits)
        is_healthy = False
        try:
            if not (parts := [each for each in batch.waiting if not each.limits.stop.is_set()]):
                raise Cancelled('cancelled', 'the call was cancelled')
            began = time.monotonic()
            for part in parts:
                part.request.address = connection.address
                part.request.attempts += 1
            whole = await connection.start(encode_request('POST', '/v1/batch', batch.at.authority,
                                           batch.headers, b''.join(each.message for each in parts)), limits)
            if 400 <= whole.status < 500:
                self._refused_at[batch.at] = time.monotonic()
                for part in parts:
                    part.request.rejections += 1
                return None
            if whole.status >= 300:
                whole.body, whole.is_of_batch = await connection.read_all(limits), True
                return whole
            parser, has_failures = PartParser(), False
            while piece := await connection.read(limits):
                for index, answer in parser.feed(piece):
                    if not 0 <= index < len(parts):
                        raise ValueError
                    has_failures |= answer.discredits_member()
                    if parts[index] in batch.waiting:
                        parts[index].request.took = time.monotonic() - began
                    batch.finish(parts[index], answer)
            is_healthy = not has_failures
            return ConnectionError('the response to a batch lacks a part')
        finally:
            self._release(batch.at, connection, is_healthy)
