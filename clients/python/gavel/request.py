"""Describes one request to the cluster, with the state of its attempts."""
import json
import math
from collections.abc import Callable
from dataclasses import dataclass, field

from .endpoints import Address, Endpoint

ATTEMPT = 5.0
CONNECT = 2.0


@dataclass
class Request:
    method: str
    target: str
    body: bytes | None = None
    headers: dict[str, str] = field(default_factory=dict)
    deadline: float = math.inf  # At this monotonic time, even a response that makes progress is abandoned.
    connect_limit: float = CONNECT
    # If cancelled, the request is withdrawn at the same member. A withdrawal through another member could
    # overtake it.
    is_taken_back: bool = False
    # The client abandons this request early, so the lack of a response says nothing about the member.
    is_brief: bool = False
    is_queued: bool = False  # A healthy member may be silent for as long as this request is open.
    may_batch: bool = False  # It does not wait at the member, and may share a connection with others.
    is_stream: bool = False  # The caller reads the body of a successful response from Answer.stream.
    meanwhile: Callable[[], None] | None = None  # This runs between each sending and its response.
    member: Endpoint | None = None  # This member gets the next attempt. It is the one that responded last.
    address: Address | None = None  # The latest attempt was sent to this address, if it was sent.
    attempts: int = 0  # This many attempts may have reached a member.
    rejections: int = 0  # This many attempts certainly were not executed.
    began: float = 0  # This is the monotonic time at which the latest attempt began.
    sent_at: float = 0  # At this monotonic time, it had a connection.
    took: float = 0  # This is the duration of the attempt that got a response.
    revision: int = 0  # This is the Gavel-Revision of the latest response.


def with_json(method: str, target: str, document: object) -> Request:
    return Request(method, target, json.dumps(document).encode(), {'Content-Type': 'application/json'})
