"""Parses the Server-Sent Events of a watch stream."""
import json
from typing import Any, NamedTuple

# The largest value takes less than 2 MiB in base64.
LONGEST_EVENT = 16 << 20


class Event(NamedTuple):
    kind: str
    data: Any
    id: str | None


class EventParser:
    """Accepts the stream in pieces of any size. It raises ValueError if the stream is malformed."""

    def __init__(self) -> None:
        self._rest = bytearray()

    def is_between_events(self) -> bool:
        return not self._rest

    def feed(self, piece: bytes) -> list[Event]:
        """Returns the events that this piece completes."""
        rest, events = self._rest, []
        start, searched = 0, max(len(rest) - 1, 0)
        rest += piece
        while (end := rest.find(b'\n\n', searched)) >= 0:
            if event := self._parse(start, end + 1):
                events.append(event)
            start = searched = end + 2
        del rest[:start]
        if len(rest) > LONGEST_EVENT:
            raise ValueError('an event is too long')
        return events

    def _parse(self, start: int, end: int) -> Event | None:
        """Returns None for a block without data, such as a comment."""
        rest, fields = self._rest, dict[bytes, str]()
        with memoryview(rest) as view:
            while start < end:
                line_end = rest.index(b'\n', start)
                if (colon := rest.find(b':', start, line_end)) > start:
                    fields[bytes(view[start:colon])] = str(view[colon + 1:line_end], 'utf-8')
                start = line_end + 1
        if b'data' not in fields:
            return None
        return Event(fields.get(b'event', '').strip(), json.loads(fields[b'data']),
                     fields.get(b'id', '').strip() or None)
