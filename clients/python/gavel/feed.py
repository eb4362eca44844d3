"""Serves all watches, caches, observers and registrations of a client with one stream."""
import contextlib
import logging
import math
import os
import sys
import time
from urllib.parse import quote

from .callbacks import in_background, log_later
from .clock import Clock, Stamp
from .config import Change, Revision, change_of
from .connection import Answer, Limits
from .errors import Cancelled, GavelError, Unavailable
from .events import Event, EventParser
from .members import Members, is_timeout
from .request import Request, with_json
from .scheduling import Stop, next_turn
from .subscription import Filter, Index, Progress, Source, Subscription

# A member confirms every 1.5 s. It may be silent for this long before and after its first confirmation.
FIRST_SILENCE, SILENCE = 2.0, 3.5
# When the latest confirmation is this old, each cache must look after its own state.
DOUBT = 2.5
# Streams are opened at most this often, so that many joins share one.
OPEN_INTERVAL = 0.05
LONGEST_BACKOFF = 60.0
# A stream is replaced when it has brought this much that only former subscribers wanted.
UNWANTED_BYTES = 1 << 20
CHANGE_BYTES = 400  # This is the memory of a change without its value.


class _Stream(Source):
    """Is one request, for the filters that were subscribed when it was sent."""

    def __init__(self, filters: frozenset[tuple[str, bool]], since: int, history: str, clock: Clock) -> None:
        super().__init__(Progress(since, None))
        self.filters, self.history, self.stop = filters, history, Stop()
        self.confirmed_at, self.confirmed_ms = Stamp(clock), 0
        self.incomplete: list[Event] = []  # These are the events of a revision whose last one is missing.
        self.unwanted_bytes = 0

    def request(self) -> Request:
        since = quote(f'{self.progress.revision}.{self.history}')
        request = with_json('POST', f'/v1/watch?since={since}&values=base64&consistency=linearizable',
                            {'prefixes': [name for name, is_key in self.filters if not is_key],
                             'keys': [name for name, is_key in self.filters if is_key]})
        request.is_stream = request.is_taken_back = True
        return request

    def can_serve(self, joiner: Subscription) -> bool:
        name = joiner.filter.name
        return (joiner.history == self.history and joiner.reached().revision >= self.progress.revision
                and (joiner.filter in self.filters
                     or any((name[:length], False) in self.filters for length in range(len(name) + 1))))


class Feed:
    """Runs on the background Loop. Any thread may call join() and leave(), and use `waiters`.

    It handles only success. After a failure, each subscriber finds the cause with its own polls."""

    def __init__(self, members: Members, clock: Clock) -> None:
        self.waiters: set[Stop] = set()  # These are woken whenever the revision advances.
        self.monitors: set[Stop] = set()  # These are woken once when vouches_for() may have changed.
        self._members, self._clock, self._pid = members, clock, os.getpid()
        self._index, self._history = Index(), ''
        self._stream: _Stream | None = None
        self._managing: Stop | None = None
        self._needs_stream = self._is_trusted = self._has_lost_contact = False
        self._covers: Stamp | None = None  # This is the latest confirmation, unless a stream failed since.
        self._opened_at = self._closed_until = -math.inf
        self._backoff = 0.0

    def join(self, filter: Filter, position: str, stop: Stop) -> Subscription | None:
        """Returns None while streams do not work. `stop` is woken when there is something to take."""
        if time.monotonic() < self._closed_until or sys.is_finalizing():
            return None
        revision, _, history = position.partition('.')
        subscription = Subscription(filter, history, Progress(int(revision), None), stop)
        try:
            in_background(self._add(subscription))
        except (OSError, RuntimeError):  # The thread of the Loop cannot be started.
            return None
        return subscription

    def leave(self, subscription: Subscription) -> None:
        async def remove() -> None:
            self._remove(subscription)

        if not (subscription.has_ended or self.is_inherited() or sys.is_finalizing()):
            in_background(remove())

    def is_inherited(self) -> bool:
        return os.getpid() != self._pid

    def vouches_for(self, subscription: Subscription) -> bool:
        """Returns whether the subscriber is up to date, with a confirmation that is not in doubt."""
        return (self._is_trusted and not subscription.has_ended and not subscription.has_backlog()
                and subscription.reached().covers is self._covers)

    async def _add(self, subscription: Subscription) -> None:
        if subscription.history != self._history:  # The cluster has been restored.
            self._history = subscription.history
            self._end_all()
        if time.monotonic() < self._closed_until:
            return subscription.end()
        self._index.add(subscription)
        if self._stream and self._stream.can_serve(subscription):
            return subscription.attach(self._stream)
        self._request_stream()

    def _remove(self, subscription: Subscription) -> None:
        self._index.discard(subscription)
        subscription.end()
        if not self._index.by_filter:
            self._close_stream()
            self._covers, self._has_lost_contact = None, False
            self._set_trust(False)
            if self._managing:
                self._managing.wake()

    def _end_all(self) -> None:
        for each in self._index.all():
            self._remove(each)

    def _request_stream(self) -> None:
        self._needs_stream = True
        if self._managing:
            self._managing.wake()
        else:
            self._managing = Stop()
            in_background(self._manage(self._managing))

    async def _manage(self, stop: Stop) -> None:
        """Opens the streams, and notices when confirmations are overdue."""
        while self._index.by_filter:
            pause = 1.0  # A timer does not advance while the machine is suspended.
            # Replacing streams that have not caught up could starve their subscribers.
            if self._needs_stream and (not self._stream or self._stream.progress.covers):
                if (left := self._opened_at + OPEN_INTERVAL - time.monotonic()) > 0:
                    pause = left
                else:
                    self._open_stream()
            if self._covers and (left := DOUBT - self._covers.age()) > 0:
                pause = min(pause, left)
            else:
                self._set_trust(False)
            await stop.pause(pause)
        self._managing = None

    def _set_trust(self, is_trusted: bool) -> None:
        if is_trusted != self._is_trusted:
            self._is_trusted, monitors, self.monitors = is_trusted, self.monitors, set()
            for each in monitors:
                each.wake()

    def _open_stream(self) -> None:
        self._close_stream()
        subscriptions = self._index.all()
        stream = self._stream = _Stream(frozenset(self._index.by_filter),
                                        min(each.reached().revision for each in subscriptions),
                                        self._history, self._clock)
        for each in subscriptions:
            each.attach(stream)
        self._needs_stream, self._opened_at = False, time.monotonic()
        in_background(self._follow(stream))

    def _close_stream(self) -> None:
        if self._stream:
            self._stream.stop.set()
        self._stream = None

    async def _follow(self, stream: _Stream) -> None:
        may_resume = False
        try:
            await self._read(stream)
            may_resume = True
        except Unavailable as failure:
            may_resume = True
            # A proxy that buffers streams is silent, too, but then none has ever been confirmed.
            if is_timeout(failure) and self._covers and stream is self._stream:
                self._report_contact(failure)
        except (GavelError, ValueError, LookupError, TypeError) as error:
            if not isinstance(error, Cancelled):
                log_later(logging.DEBUG, 'the shared watch stream failed: %r', error)
        finally:
            if stream is self._stream:
                self._recover(stream, may_resume)

    def _recover(self, stream: _Stream, may_resume: bool) -> None:
        self._close_stream()
        if not stream.progress.covers:
            self._backoff = min(2 * self._backoff + 0.5, LONGEST_BACKOFF)
            self._closed_until = time.monotonic() + self._backoff
        elif may_resume:
            return self._request_stream()
        self._end_all()

    def _report_contact(self, failure: GavelError | None) -> None:
        if self._has_lost_contact != bool(failure):
            self._has_lost_contact = bool(failure)
            for each in self._index.all():
                each.report_contact(failure)

    async def _send(self, stream: _Stream) -> tuple[Request, Answer]:
        """Skips the members that refuse connections, because a killed one ends its stream like any other."""
        for _ in self._members.endpoints[1:]:
            request = stream.request()
            try:
                return request, await self._members.attempt(request, FIRST_SILENCE, stream.stop)
            except Unavailable as failure:
                if request.address or is_timeout(failure):
                    raise
        request = stream.request()
        return request, await self._members.attempt(request, FIRST_SILENCE, stream.stop)

    async def _read(self, stream: _Stream) -> None:
        """Returns when the stream has ended, or should be opened again."""
        began = time.monotonic()
        request, answer = await self._send(stream)
        stream.confirmed_at = stream.confirmed_at.later(request.sent_at - began)
        if not answer.stream:
            raise ValueError('the response is not a stream')
        parser, limits = EventParser(), Limits(FIRST_SILENCE, stream.stop)
        with contextlib.closing(answer.stream):
            if 'gavel-partial' in answer.headers:
                raise GavelError('partial-rights', 'the caller may read only a part of the watched keys')
            while piece := await self._members.read(request, answer.stream, limits):
                earlier = stream.progress.covers
                for event in parser.feed(piece):
                    stream.stop.check()
                    self._accept(stream, event)
                for waiter in self.waiters.copy():
                    waiter.wake()
                if stream.progress.covers:
                    limits.silence = SILENCE
                if earlier not in (None, stream.progress.covers) and self._members.needs_new_token(request):
                    return
                is_between_revisions = parser.is_between_events() and not stream.incomplete
                if is_between_revisions and (stream.confirmed_at.age() > SILENCE
                                             or stream.unwanted_bytes > UNWANTED_BYTES):
                    return
                await next_turn()  # The subscribers must get to consume a stream that never pauses.

    def _accept(self, stream: _Stream, event: Event) -> None:
        if event.kind in ('access', 'reset'):
            raise GavelError('stream-ended', f'the member sent the event {event.kind}')
        if event.kind in ('put', 'delete'):
            stream.incomplete.append(event)
        if not event.id:
            return
        revision, _, history = event.id.partition('.')
        if history != stream.history:
            raise GavelError('other-cluster', f'the position {event.id} is from another cluster')
        if stream.incomplete:
            self._distribute(stream)
        stream.progress = Progress(max(int(revision), stream.progress.revision), stream.progress.covers)
        if event.kind == 'bookmark' and 'confirmed_ms' in event.data and stream is self._stream:
            self._confirm(stream, event.data['confirmed_ms'])

    def _distribute(self, stream: _Stream) -> None:
        events, stream.incomplete = stream.incomplete, []
        changes: dict[Subscription, list[Change]] = {}
        sizes: dict[Subscription, int] = {}
        for kind, data, _ in events:
            change = change_of(kind, data)
            size = CHANGE_BYTES + (len(change.entry.value) if change.entry else 0)
            subscriptions = [each for each in self._index.matching(change.key) if each.source is stream]
            for each in subscriptions:
                changes.setdefault(each, []).append(change)
                sizes[each] = sizes.get(each, 0) + size
            if not subscriptions:
                stream.unwanted_bytes += size
        number = int(events[-1].data['revision'])
        position = f'{number}.{stream.history}'
        for each, own in changes.items():
            if not each.deliver(Revision(number, own, position), sizes[each]):
                self._remove(each)

    def _confirm(self, stream: _Stream, milliseconds: int) -> None:
        """Adds only the member's intervals to the time of the request, so that neither delayed data nor the
        drift of a clock makes a cache look fresher than it is."""
        covers = stream.confirmed_at.later((milliseconds - stream.confirmed_ms) / 1000)
        stream.confirmed_at, stream.confirmed_ms = covers, milliseconds
        stream.progress = Progress(stream.progress.revision, covers)
        self._covers, self._backoff = covers, 0
        self._set_trust(covers.age() < DOUBT)
        self._report_contact(None)
        if self._needs_stream:
            self._request_stream()
