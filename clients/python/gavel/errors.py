"""What goes wrong."""
from typing import Any


class GavelError(Exception):
    """`code` is the cluster's, such as `bad-name`. `problem` is its whole answer."""

    def __init__(self, code: str, detail: str, status: int = 0, problem: dict[str, Any] | None = None):
        super().__init__(code, detail)
        self.code, self.detail, self.status, self.problem = code, detail, status, problem or {}

    def __str__(self) -> str:
        return f'{self.code}: {self.detail}'


class Unavailable(GavelError):
    """No member could serve in time. A write may have been done."""


class Conflict(GavelError):
    """The condition of a write does not hold."""


class LockTimeout(GavelError, TimeoutError):
    """The timeout expired, and a member reported that the lock is held. The message names the holder."""


class LockLost(GavelError):
    """Another may hold the lock, now or soon."""


class Cancelled(GavelError):
    """Within the package: nobody waits for the answer any more."""
