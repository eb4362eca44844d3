"""Defines the exceptions that the client raises."""
from typing import Any


class GavelError(Exception):
    """This is the base exception."""

    code: str
    """A stable error code, such as `bad-name`."""
    detail: str
    """The description for people."""
    status: int
    """The HTTP status, or 0 if no member responded."""
    problem: dict[str, Any]
    """The body of the response."""

    def __init__(self, code: str, detail: str, status: int = 0, problem: dict[str, Any] | None = None):
        super().__init__(code, detail)
        self.code, self.detail, self.status, self.problem = code, detail, status, problem or {}

    def __str__(self) -> str:
        return f'{self.code}: {self.detail}'


class Unavailable(GavelError):
    """No member completed the request in time. A write that was sent may have been applied."""


class Conflict(GavelError):
    """The precondition of a write failed."""


class LockTimeout(GavelError, TimeoutError):
    """The timeout expired, and a member reported that the lock is held. The message names the holder."""


class LockLost(GavelError):
    """The lock was lost: another client may hold it now, or soon."""


class SessionLost(LockLost):
    """The session was lost: its locks and ephemeral keys are gone, or will be soon."""


class CacheTimeout(GavelError, TimeoutError):
    """The cache did not reach the revision in time."""


class Cancelled(GavelError):
    """The caller cancelled the call, for example with `stop`. The code is `cancelled`."""
