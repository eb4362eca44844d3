"""Reports the loss of a lock or a session to the program."""
import contextlib
import math
import os
import threading
from collections.abc import Callable
from typing import Literal

from .callbacks import call_safely, validate_callbacks
from .clock import Stamp
from .errors import LockLost
from .processes import kill_descendants
from .scheduling import in_thread

EXIT_LOCK_LOST = 122
# A full pipe may delay the exit by this long.
MESSAGE_TIME = 0.1
OnLost = Literal['exit', 'continue'] | Callable[[LockLost], object] | None


def validate_on_lost(on_lost: OnLost) -> None:
    if on_lost not in (None, 'exit', 'continue') and not callable(on_lost):
        raise ValueError('on_lost must be "exit", "continue" or a function')
    validate_callbacks(on_lost=on_lost)


class Loss:
    """Records one loss, which is final. The mutex of the lease guards it."""

    def __init__(self, on_lost: OnLost, error_of: Callable[[str], LockLost]) -> None:
        self.why, self.event = '', threading.Event()
        self.exits, self._error_of = on_lost == 'exit', error_of
        self.passed_on: Stamp | None = None  # At this time, it became known that the lock may have passed on.
        self._hooks: list[Callable[[], object]] = []
        if callable(on_lost):
            self.add_listener(on_lost)

    def record(self, why: str) -> None:
        self.why = why
        self.event.set()
        while self._hooks:
            self._hooks.pop()()

    def add_hook(self, hook: Callable[[], object]) -> None:
        """Calls a function that never blocks when the loss is recorded, or now if it already is."""
        hook() if self.why else self._hooks.append(hook)

    def add_listener(self, listener: Callable[[LockLost], object]) -> None:
        validate_callbacks(listener=listener)
        self.add_hook(lambda: threading.Thread(
            target=call_safely, args=(listener, self._error_of(self.why)), daemon=True).start())

    def enforce(self, safe_for: float, unwind: float) -> float:
        """After a loss, exits the process if that is due, and otherwise returns the seconds until then.

        The work has `safe_for` more seconds, or `unwind` seconds from when the lock may have passed on."""
        if not self.exits:
            return math.inf
        if (left := unwind - self.passed_on.age() if self.passed_on else safe_for) > 0:
            return left
        try:
            message = (f'gavel: {self._error_of(self.why)}; the work did not stop in time, so the process '
                       f'exits with code {EXIT_LOCK_LOST}. To handle a loss yourself, pass a function or '
                       '"continue" as on_lost.\n')
            with contextlib.suppress(Exception):
                in_thread(lambda: os.write(2, message.encode())).result(MESSAGE_TIME)
            kill_descendants()
        finally:
            os._exit(EXIT_LOCK_LOST)
