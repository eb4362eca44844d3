"""Runs a clean-up before SIGTERM or SIGHUP ends the program by its default action."""
import contextlib
import os
import signal
import sys
import threading
from collections.abc import Callable

from .processes import has_default_action

_SIGNALS = (signal.SIGTERM, signal.SIGHUP) if sys.platform == 'linux' else ()


class Termination:
    """Handles the signals only while that is needed, because a Python handler waits for a long C call."""

    def __init__(self, is_needed: Callable[[], bool], clean_up: Callable[[], None]) -> None:
        self._is_needed, self._clean_up = is_needed, clean_up
        self._forking = threading.local()
        if _SIGNALS:
            os.register_at_fork(before=self._before_fork, after_in_parent=self._after_fork,
                                after_in_child=self._after_fork_in_child)

    def update(self) -> bool:
        """Installs or removes the handlers. Returns False unless this is the main thread, which alone can."""
        if not _SIGNALS or threading.get_native_id() != os.getpid():
            return False
        # The default action does not end the first process of a container.
        if os.getpid() != 1 and self._is_needed():
            for number in _SIGNALS:
                if signal.getsignal(number) == signal.SIG_DFL and has_default_action(number):
                    with contextlib.suppress(ValueError):  # Only the main interpreter has signal handlers.
                        signal.signal(number, self._on_signal)
        else:
            self._remove_handlers()
        return True

    def _handled(self) -> list[int]:
        return [number for number in _SIGNALS if signal.getsignal(number) == self._on_signal]

    def _remove_handlers(self) -> None:
        for number in self._handled():
            signal.signal(number, signal.SIG_DFL)

    def _on_signal(self, number: int, _: object) -> None:
        if number in self._handled():  # Otherwise, a later handler of the program calls its predecessor.
            try:
                self._clean_up()
            finally:
                signal.signal(number, signal.SIG_DFL)
                os.kill(os.getpid(), number)

    def _before_fork(self) -> None:
        """Python discards a signal that a new child catches at once, as from Process.terminate()."""
        handled = set(self._handled())
        self._forking.blocked = handled and handled - signal.pthread_sigmask(signal.SIG_BLOCK, handled)

    def _after_fork(self) -> None:
        if blocked := getattr(self._forking, 'blocked', None):
            signal.pthread_sigmask(signal.SIG_UNBLOCK, blocked)

    def _after_fork_in_child(self) -> None:
        self._remove_handlers()
        self._after_fork()
