"""Three members under load are killed, paused, lose power and find their volumes full."""
import itertools
import random
import re
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from support.asking import ask
from support.cluster import Cluster
from support.history import Operation, find_violation, operations_of
from support.member import MIB, Member
from support.namespaces import MOUNTS
from support.run import Run

pytestmark = pytest.mark.namespace(MOUNTS)

CLIENTS = 6
KEYS = 4
FAULTS = ['kill', 'power', 'pause', 'fill', 'no writes']
SPANS = 6
# After this time, the watch history, the key history and the log have reached their limits.
WARM_S = 600


class Soak:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.over = threading.Event()
        self.histories: list[list[Operation]] = [[] for _ in range(KEYS)]
        self.statuses: Counter[int] = Counter()
        self.faults: Counter[str] = Counter()

    def read_and_write(self, client: int) -> None:
        chance = random.Random(client)
        connections = [member.connect(3) for member in self.cluster.members]
        for number in itertools.count():
            if self.over.wait(0.02):
                return
            key, connection = chance.randrange(KEYS), connections[client % 3]
            value = f'{client}.{number}'.encode() if chance.random() < 0.5 else b''
            asked = time.monotonic()
            answer = ask(connection, 'PUT' if value else 'GET', f'/v1/config/register/{key}', value)
            self.statuses[answer.status] += 1
            self.histories[key] += operations_of(value, answer, asked)
            if not answer.ok:
                chance.shuffle(connections)

    def write_bulk(self) -> None:
        for number in itertools.count():
            if self.over.wait(0.1):
                return
            self.cluster.put(f'bulk/{number % 8}', 100_000, self.cluster.members[number % 3])

    def inject(self, kind: str, seconds: float) -> None:
        """The first member is never killed, so that its memory use covers the whole run."""
        chance = self.cluster.run.chance
        among = self.cluster.members[1:] if kind in ('kill', 'power') else self.cluster.members
        members = chance.sample(among, chance.choice([1, 1, 2, len(among)]))
        self.faults[kind] += 1
        for member in members:
            self.begin(kind, member)
        time.sleep(seconds)
        for member in members:
            self.end(kind, member)
        for member in self.cluster.members:
            assert member.serves(), f'{member.name} ended with {member.wait()} after: {kind}'

    def begin(self, kind: str, member: Member) -> None:
        if kind == 'pause':
            member.send(signal.SIGSTOP)
        elif kind == 'fill':
            member.fill_volume()
        elif kind == 'no writes':
            member.seam.set_full(True)
        else:
            assert member.stop(signal.SIGKILL) == -signal.SIGKILL, f'{member.name} ended by itself'
            if kind == 'power':
                member.seam.lose_power(self.cluster.run.chance)

    def end(self, kind: str, member: Member) -> None:
        if kind == 'pause':
            member.send(signal.SIGCONT)
        elif kind == 'fill':
            member.free_volume()
        elif kind == 'no writes':
            member.seam.set_full(False)
        else:
            member.start()

    def sizes_mib(self) -> tuple[int, int]:
        """Returns the first member's memory without mapped files, and the largest size of log plus state."""
        process = self.cluster.members[0].process
        assert process
        memory_kib = re.findall(r'RssAnon:\s*(\d+)', Path(f'/proc/{process.pid}/status').read_text())[0]
        files = max(each.file_bytes('log') + each.file_bytes('state') for each in self.cluster.members)
        return int(memory_kib) // 1024, files // MIB

    def span(self, seconds: float) -> tuple[int, int]:
        """Returns the median of the memory use, and the final size of the files."""
        chance, end, memory = self.cluster.run.chance, time.monotonic() + seconds, []
        while time.monotonic() < end:
            unmet = [kind for kind in FAULTS if not self.faults[kind]]
            self.inject(chance.choice(unmet or FAULTS), chance.uniform(0.1, min(8, seconds / 2)))
            time.sleep(chance.uniform(0.1, min(12, seconds / 2)))
            memory.append(self.sizes_mib()[0])
        sizes = sorted(memory)[len(memory) // 2], self.sizes_mib()[1]
        print(f'  memory {sizes[0]} MiB, at most {max(memory)}; files {sizes[1]} MiB; '
              f'answers {dict(self.statuses)}', flush=True)
        return sizes


def soak_and_check_history(run: Run):
    """Returns the use of memory and disk in each span."""
    with Cluster(run, seam=True, volume_mib=512) as cluster, ThreadPoolExecutor(CLIENTS + 1) as pool:
        cluster.start()
        cluster.expect_healthy()
        soak = Soak(cluster)
        clients = [pool.submit(soak.read_and_write, each) for each in range(CLIENTS)]
        clients.append(pool.submit(soak.write_bulk))
        try:
            sizes = [soak.span(run.seconds / SPANS) for _ in range(SPANS)]
        finally:
            soak.over.set()
        for client in clients:
            client.result()
        print(f'  troubles {dict(soak.faults)}')
        cluster.expect_healthy()
        assert soak.statuses[200] > 10 * run.seconds
        assert set(soak.statuses) <= {0, 200, 201, 404, 503, 504, 507}
        for history in soak.histories:
            assert not find_violation(history), find_violation(history)
        return sizes


@pytest.mark.campaign
def test_the_history_is_linearizable(run: Run) -> None:
    soak_and_check_history(run)


@pytest.mark.long
@pytest.mark.campaign
def test_memory_and_disk_stay_flat(run: Run) -> None:
    if run.seconds < SPANS * WARM_S:
        pytest.skip(f'needs a load of {SPANS * WARM_S} seconds')
    sizes = soak_and_check_history(run)
    assert all(last <= warm * 1.25 for warm, last in zip(sizes[1], sizes[-1])), sizes


def test_the_checker_rejects_wrong_histories() -> None:
    writes = [Operation(True, b'a', 1, 0, 1), Operation(True, b'b', 2, 2, 3), Operation(True, b'c', 0, 6)]
    assert not find_violation([*writes, Operation(False, b'a', 1, 2.5, 4), Operation(False, b'c', 3, 7, 8)])
    for wrong in ([Operation(False, b'a', 1, 4, 5)], [Operation(False, b'', 0, 4, 5)],
                  [Operation(False, b'c', 3, 4, 5)], [Operation(False, b'refused', 3, 4, 5)],
                  [Operation(False, b'a', 3, 4, 5)], [Operation(True, b'd', 2, 2, 3)],
                  [Operation(False, b'c', 3, 7, 8), Operation(False, b'b', 2, 9, 10)]):
        assert find_violation(writes + wrong), wrong
