"""Defines the exceptions that the client raises."""
from typing import Any


class GavelError(Exception):
    """This is the base exception. `code` is an error code such as `bad-name`, and `problem` is the
    response body."""

    def __init__(self, code: str, detail: str, status: int = 0, problem: dict[str, Any] | None = None):
        super().__init__(code, detail)
        self.code, self.detail, self.status, self.problem = code, detail, status, problem or {}

    def __str__(self) -> str:
        return f'{self.code}: {self.detail}'


class Unavailable(GavelError):
    """No member completed the request in time. A write may have been applied."""


class Conflict(GavelError):
    """The precondition of a write failed."""


class LockTimeout(GavelError, TimeoutError):
    """The timeout expired, and a member reported that the lock is held. The message names the holder."""


class LockLost(GavelError):
    """The lock was lost: another client may hold it now, or soon."""


class Cancelled(GavelError):
    """The caller cancelled the request. This exception is internal."""
