"""Sends one HTTP request to a member, or waits for a condition."""
import http.client
import json
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any


@dataclass
class Answer:
    status: int = 0  # The status is 0 if no response arrived.
    body: bytes = b''
    etag: str = ''
    headers: dict[str, str] = field(default_factory=dict, compare=False, repr=False)

    @property
    def ok(self) -> bool:
        return 200 <= self.status < 300

    def json(self) -> Any:
        assert self.status, 'no answer'
        return json.loads(self.body)


def await_that(what: str, holds: Callable[[], object], seconds: float = 60) -> None:
    end = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < end, f'waited in vain until {what}'
        time.sleep(0.02)


def ask(connection: http.client.HTTPConnection, method: str, target: str, body: bytes = b'',
        headers: dict[str, str] | None = None) -> Answer:
    try:
        connection.request(method, target, body or None, headers or {})
        response = connection.getresponse()
        return Answer(response.status, response.read(), response.headers.get('ETag', ''),
                      dict(response.headers))
    except (OSError, http.client.HTTPException):
        connection.close()
        return Answer()
