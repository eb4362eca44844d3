"""Reports the loss of a lock or a session to the program."""
import math
import os
import threading
import time
from collections.abc import Callable
from typing import Literal

from .errors import LockLost
from .processes import kill_descendants

EXIT_LOCK_LOST = 122
OnLost = Literal['exit'] | Callable[[LockLost], object] | None


def validate_on_lost(on_lost: OnLost) -> None:
    if on_lost not in (None, 'exit') and not callable(on_lost):
        raise ValueError('on_lost must be "exit" or a function')


class Loss:
    """Records one loss, which is final. The mutex of the lease guards it."""

    def __init__(self, on_lost: OnLost, error_of: Callable[[str], LockLost]) -> None:
        self.why, self.event = '', threading.Event()
        self._error_of, self._exits = error_of, on_lost == 'exit'
        self._exits_at = math.inf
        self._hooks: list[Callable[[], object]] = []
        if callable(on_lost):
            self.add_listener(on_lost)

    def record(self, why: str, seconds_to_exit: float) -> None:
        self.why = why
        if self._exits:
            self._exits_at = time.monotonic() + seconds_to_exit
        self.event.set()
        while self._hooks:
            self._hooks.pop()()

    def add_hook(self, hook: Callable[[], object]) -> None:
        """Calls a function that never blocks when the loss is recorded, or now if it already is."""
        hook() if self.why else self._hooks.append(hook)

    def add_listener(self, listener: Callable[[LockLost], object]) -> None:
        self.add_hook(
            lambda: threading.Thread(target=listener, args=(self._error_of(self.why),), daemon=True).start())

    def enforce(self) -> float:
        """Exits the process if that is due, and otherwise returns the seconds until then."""
        if time.monotonic() >= self._exits_at:
            try:
                kill_descendants()
            finally:
                os._exit(EXIT_LOCK_LOST)
        return self._exits_at - time.monotonic()
