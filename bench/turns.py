"""Loads two Gavel clusters in short alternating turns, so that both see the same noise on the machine.

Consecutive whole runs differ by ten per cent on a shared machine, which hides a cost of two per cent.
"""
import re
import signal
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# This request completes one operation of each scenario.
LAST_REQUEST = {'put': ('PUT', '/v1/config/'), 'get': ('GET', '/v1/config/'),
                'lock': ('DELETE', '/v1/sessions/')}
ANSWERS = re.compile(r'^gavel_http_requests_total{method="(\w*)",route="(.*)",status="(\d+)"} (\d+)$', re.M)


@dataclass
class Cost:
    operations: int
    rate: float
    microseconds: float  # This is the members' CPU time per operation.


class Load:
    """Runs a load generator that is suspended between its turns and keeps its connections."""

    def __init__(self, stack: ExitStack, cluster: Any, programs: Path, scenario: str, clients: int) -> None:
        self.cluster, self.scenario, self.clients = cluster, scenario, clients
        before = self.operations()
        self.process = stack.enter_context(subprocess.Popen(
            [programs / 'gavel-bench', scenario, '--keys=10000', '--no-prepare', '--duration=3600s',
             f'--clients={clients}', *cluster.bench_options()], stdout=subprocess.DEVNULL))
        stack.callback(self.process.kill)
        # The generator begins once all its connections are open.
        cluster.wait_until(lambda: self.operations() > before + 20 * clients, 'loaded')
        self.pause()
        self.begin()

    def operations(self) -> int:
        method, path = LAST_REQUEST[self.scenario]
        total = 0
        for its_method, route, status, count in ANSWERS.findall(self.cluster.metrics()):
            if route.startswith(path) and not status.startswith('2'):
                raise SystemExit(f'{self.cluster.name} answered {count} times {status} at {route}')
            total += int(count) if its_method == method and route.startswith(path) else 0
        return total

    def nanoseconds(self) -> int:
        """The ticks of /proc/PID/stat are too coarse for a difference of one per cent."""
        return sum(int(each.read_text().split()[0]) for process in self.cluster.processes
                   for each in Path(f'/proc/{process.pid}/task').glob('*/schedstat'))

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)
        time.sleep(0.02 + self.clients / 5_000)  # This lets the requests in flight finish.

    def begin(self) -> None:
        self.operations_before, self.nanoseconds_before = self.operations(), self.nanoseconds()
        self.seconds, self.turns = 0.0, 0

    def take_turn(self, seconds: float) -> None:
        began = time.monotonic()
        self.process.send_signal(signal.SIGCONT)
        time.sleep(seconds)
        self.seconds, self.turns = self.seconds + time.monotonic() - began, self.turns + 1
        self.pause()

    def cost(self) -> Cost:
        nanoseconds = self.nanoseconds() - self.nanoseconds_before
        operations = self.operations() - self.operations_before
        if self.process.poll() is not None or operations == 0:
            raise SystemExit(f'the load on {self.cluster.name} has ended')
        # Responses after a turn took time that was not measured, and would favour the slower cluster.
        in_time = operations - self.turns * self.clients
        return Cost(operations, in_time / self.seconds, nanoseconds / operations / 1000)


def in_pairs(both: Sequence[Any], programs: Path, scenario: str, clients: int, pairs: int, seconds: float,
             turn_s: float) -> Iterator[list[Cost]]:
    """Yields the results of each pair of runs, in which each cluster gets `seconds` of load."""
    with ExitStack() as stack:
        loads = [Load(stack, cluster, programs, scenario, clients) for cluster in both]
        for pair in range(pairs):
            for load in loads:
                load.begin()
            for _ in range(max(1, round(seconds / turn_s))):
                for load in loads[::1 if pair % 2 else -1]:
                    load.take_turn(turn_s)
            yield [load.cost() for load in loads]
