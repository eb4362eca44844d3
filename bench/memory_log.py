"""Samples the memory of a cluster's members while a load runs."""
import threading
import time
from contextlib import suppress
from typing import Any

import clusters

untyped: Any = clusters
COLUMNS = 10


class MemoryLog:
    """Samples once a second within its `with` block, and prints a table at the end of the block."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        self.samples: list[tuple[float, list[int]]] = []  # Each has the time and every member's size in kB.
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.sample_until_stopped, daemon=True)

    def __enter__(self) -> None:
        self.thread.start()

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.thread.join()
        self.print_table()

    def resident_kb(self, member: int) -> int:
        """Returns 0 while the member is down."""
        with suppress(OSError, KeyError):
            return int(untyped.status_of(self.cluster.processes[member].pid)['VmRSS'])
        return 0

    def sample_until_stopped(self) -> None:
        start = time.monotonic()
        while True:
            sizes = [self.resident_kb(i) for i in range(clusters.MEMBERS)]
            self.samples.append((time.monotonic() - start, sizes))
            if self.stopped.wait(1):
                return

    def print_table(self) -> None:
        last = len(self.samples) - 1
        shown = [self.samples[i] for i in sorted({last * k // COLUMNS for k in range(COLUMNS + 1)})]
        print('resident MiB at' + ''.join(f'{seconds:6.0f}s' for seconds, _ in shown) + '   peak')
        for i in range(clusters.MEMBERS):
            row = [sizes[i] for _, sizes in shown] + [max(sizes[i] for _, sizes in self.samples)]
            print(f'  member n{i + 1}    ' + ''.join(f'{kb / 1024:7.0f}' for kb in row))
