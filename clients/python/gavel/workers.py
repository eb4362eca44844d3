"""Runs jobs that may block on reusable threads. No job waits for the end of another."""
import contextlib
import contextvars
import threading
from collections import deque
from collections.abc import Callable

from .processes import PerProcess
from .scheduling import LINGER


class Workers:
    """Has a free thread whenever a job is queued, so many quick jobs need few threads. It is thread-safe."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._jobs = deque[Callable[[], object]]()
        self._free = 0

    def submit(self, job: Callable[[], object]) -> None:
        """Raises RuntimeError if no thread is free and none can be started."""
        with self._changed:
            self._ensure_free_thread()
            self._jobs.append(job)
            if len(self._jobs) == 1:  # Otherwise the thread that takes the previous job wakes another.
                self._changed.notify()

    def _ensure_free_thread(self) -> None:
        if self._free <= 0:
            threading.Thread(target=self._work, name='gavel-callbacks', daemon=True).start()
            self._free += 1

    def _work(self) -> None:
        while self._run_next():
            pass

    def _run_next(self) -> bool:
        with self._changed:
            has_job = self._changed.wait_for(lambda: bool(self._jobs), LINGER)
            self._free -= 1
            if not has_job:
                return False
            job = self._jobs.popleft()
            if self._jobs:
                with contextlib.suppress(RuntimeError):
                    self._ensure_free_thread()
                self._changed.notify()
        contextvars.Context().run(job)
        with self._changed:
            self._free += 1
        return True


workers = PerProcess(Workers)
