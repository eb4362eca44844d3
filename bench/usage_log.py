"""Samples the memory and the disk use of a cluster's members while a load runs."""
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import clusters

untyped: Any = clusters
COLUMNS = 10


class UsageLog:
    """Samples once a second within its `with` block, and prints a table at the end of the block."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        # Each sample is that of the largest member, in KiB.
        self.samples: dict[str, list[int]] = {'resident': [], 'without files': [], 'disk': []}
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.sample_until_stopped, daemon=True)

    def __enter__(self) -> None:
        self.began = time.monotonic()
        self.thread.start()

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.thread.join()
        self.print_table(time.monotonic() - self.began)

    def memory_kib(self, member: int, field: str) -> int:
        """Returns 0 while the member is down."""
        with suppress(OSError, KeyError):
            return int(untyped.status_of(self.cluster.processes[member].pid)[field])
        return 0

    def disk_kib(self, member: int) -> int:
        blocks = 0
        for file in Path(self.cluster.member_folder(member)).rglob('*'):
            with suppress(FileNotFoundError):  # A compaction has removed the file.
                blocks += file.stat().st_blocks
        return blocks // 2

    def sample_until_stopped(self) -> None:
        members = range(self.cluster.size)
        while True:
            self.samples['resident'].append(max(self.memory_kib(i, 'VmRSS') for i in members))
            self.samples['without files'].append(max(self.memory_kib(i, 'RssAnon') for i in members))
            self.samples['disk'].append(max(map(self.disk_kib, members)))
            if self.stopped.wait(1):
                return

    def print_table(self, seconds: float) -> None:
        """Prints the peak of each period, because checkpoints and compactions make single samples vary."""
        columns = min(COLUMNS, len(self.samples['disk']))
        print('peak MiB until  ' + ''.join(f'{seconds * (k + 1) / columns:6.0f}s' for k in range(columns)))
        for name, sizes in self.samples.items():
            periods = (sizes[len(sizes) * k // columns:len(sizes) * (k + 1) // columns]
                       for k in range(columns))
            print(f'  {name:14}' + ''.join(f'{max(period) / 1024:7.0f}' for period in periods))
