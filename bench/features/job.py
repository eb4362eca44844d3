"""One side of a row: its data, its processes and its clocks."""
import functools
import itertools
import json
import random
import string
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from .apis import Api, NativeApi, expect
from .systems import TIMEOUT_S, System
from .table import KIB, Peer, Row, Size

Item = TypeVar('Item')
Result = TypeVar('Result')
Turn = Callable[[float], int]  # A turn runs for some seconds, and returns the number of its operations.

WRITERS = 8
TRANSACTION_BYTES = 256 * KIB
LOCKS = 'held/'
SCHEMA = {'type': 'object', 'required': ['items'], 'properties': {'items': {'type': 'array', 'items': {
    'type': 'object', 'required': ['id', 'name'],
    'properties': {'id': {'type': 'integer', 'minimum': 0}, 'name': {'type': 'string', 'maxLength': 20}}}}}}
numbers = itertools.count()


@functools.cache
def value_of(size: Size) -> bytes:
    """Returns letters, or a document that follows SCHEMA. A document has at least 22 bytes."""
    if not size.is_json:
        return ''.join(random.Random(1).choices(string.ascii_letters, k=size.bytes)).encode()
    items = [{'id': 100_000 + i, 'name': f'item-{i:06}'} for i in range(max(0, size.bytes - 22) // 35)]
    start = json.dumps({'items': items, 'note': ''}, separators=(',', ':'))[:-2]
    return (start.ljust(size.bytes - 2, 'x') + '"}').encode()


def repeated(step: Callable[[], object]) -> Turn:
    def turn(seconds: float) -> int:
        end, operations = time.monotonic() + seconds, 0
        while not operations or time.monotonic() < end:
            step()
            operations += 1
        return operations
    return turn


@contextmanager
def time_limit(process: subprocess.Popen[bytes], seconds: float = 0) -> Iterator[None]:
    """Kills a process that hangs. The timeouts of subprocess poll, which would add to the measured time."""
    timer = threading.Timer(TIMEOUT_S + seconds, process.kill)
    timer.start()
    try:
        yield
    finally:
        timer.cancel()


@dataclass
class Cost:
    """Has seconds for each operation, or in a steady row for each second."""
    wall: float = 0
    client: float = 0
    members: float = 0
    # A row about growth also has the peak memory of the client and of the largest member.
    client_kib: float = 0
    member_kib: float = 0

    @property
    def cpu(self) -> float:
        return self.client + self.members


@dataclass(frozen=True)
class Settings:
    programs: Path
    folder: Path
    key_format: str


class Job:
    def __init__(self, row: Row, system: System, is_peer: bool, settings: Settings, stack: ExitStack) -> None:
        if is_peer and row.peer is Peer.TENTH:
            row = row.resized(0.1, None, None)
        self.row, self.system, self.settings, self.stack = row, system, settings, stack
        self.interface = is_peer and row.peer_interface or row.interface
        self.has_feature = not (is_peer and row.peer is Peer.WITHOUT)
        self.count, self.value = row.size.count, value_of(row.size)
        self.prefix = self.new_prefix()
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=settings.folder)))
        self.leader: int = system.cluster.leader() or 0
        self.address = f'127.0.0.1:{system.cluster.ports[self.leader]}'
        self.url = f'{"https" if system.certs else "http"}://{self.address}'
        self.client_cpu: Callable[[], float] = time.thread_time
        self.checks: list[Callable[[], None]] = []  # These run after the last turn.
        self.operations = 0
        self.spent = Cost()

    @staticmethod
    def new_prefix() -> str:
        return f'b{next(numbers):05}/'

    def keys(self, prefix: str, count: int) -> list[str]:
        return [prefix + self.settings.key_format.format(i) for i in range(count)]

    def api(self) -> Api:
        """Returns a new connection through the row's interface."""
        return self.stack.enter_context(closing(self.system.api(self.leader, self.interface == 'consul')))

    def native_api(self) -> NativeApi:
        api = self.api()
        assert isinstance(api, NativeApi)
        return api

    def in_parallel(self, work: Callable[[Api, Item], Result], items: Sequence[Item],
                    is_consul: bool = False) -> list[Result]:
        def share(first: int) -> list[Result]:
            with closing(self.system.api(self.leader, is_consul)) as api:
                return [work(api, item) for item in items[first::WRITERS]]
        with ThreadPoolExecutor(WRITERS) as pool:
            results = [result for part in pool.map(share, range(WRITERS)) for result in part]
        self.system.settle(0.05 if len(items) > WRITERS else 0.005)
        return results

    def fill(self, prefix: str, count: int) -> None:
        keys = self.keys(prefix, count)
        fitting = TRANSACTION_BYTES // (len(self.value) + len(keys[0]))
        step = min(fitting, self.system.api(self.leader).PUTS_MAX)
        if step < 2:
            self.in_parallel(lambda api, key: api.put(key, self.value), keys)
        else:
            self.in_parallel(lambda api, some: api.transact(some, self.value),
                             [keys[first:first + step] for first in range(0, count, step)])

    def data(self) -> str:
        """Returns a prefix with the row's number of keys. Rows of the same size share it."""
        if self.row.size not in self.system.data_sets:
            prefix = self.new_prefix()
            self.fill(prefix, self.count)
            self.system.data_sets[self.row.size] = prefix, 0
        return self.system.data_sets[self.row.size][0]

    def changes(self) -> tuple[str, int]:
        """Returns a prefix whose keys each have a revision of their own, and the revision before them."""
        name = 'changes', self.row.size
        if name not in self.system.data_sets:
            prefix = self.new_prefix()
            keys = self.keys(prefix, self.count)
            revisions = self.in_parallel(lambda api, key: api.put(key, self.value), keys)
            self.system.data_sets[name] = prefix, min(revisions) - 1
        return self.system.data_sets[name]

    def sessions(self) -> list[str]:
        """Opens sessions, with locks under LOCKS, until the cluster has the row's number of them."""
        sessions = self.system.sessions
        sessions += self.in_parallel(lambda api, i: api.open_session(f'{LOCKS}{i:06}'),
                                     range(len(sessions), self.count), self.interface == 'consul')
        return sessions

    def expect_writes(self, each: int = 1) -> None:
        """Checks in the end that the cluster has applied this many puts for each operation."""
        def check() -> None:
            api = self.api()
            expect('value', api.get(self.keys(self.prefix, 1)[0]), self.value)
            if isinstance(api, NativeApi):
                expect('writes', api.writes(self.prefix), self.operations * each)
        self.checks.append(check)

    @contextmanager
    def timed(self) -> Iterator[None]:
        members, client, began = self.system.cpu(), self.client_cpu(), time.perf_counter()
        yield
        self.spent.wall += time.perf_counter() - began
        self.spent.client += self.client_cpu() - client
        self.spent.members += self.system.cpu() - members

    def measure(self, turn: Turn, seconds: float) -> Cost:
        self.spent = spent = Cost()
        operations = turn(seconds)
        self.operations += operations
        per = spent.wall if self.row.is_steady else operations
        return Cost(spent.wall / per, spent.client / per, spent.members / per, spent.client_kib,
                    spent.member_kib)
