"""gavel watch leaves a frozen member, and stays with one that is only idle or behind a slow link."""
import signal
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

from support.asking import await_that
from support.cluster import Cluster
from support.proxy import FaultPlan, Proxy
from support.run import Run

SILENCE_LIMIT_S = 3.5


class Watches(ExitStack):
    """Runs watches of the key `k`. Each writes its output to NAME.out and its messages to NAME.err."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__()
        self.cluster = cluster

    def start(self, name: str, ports: list[int], *words: str) -> 'subprocess.Popen[bytes]':
        command: list[str | Path] = [
            self.cluster.run.programs / 'gavel', *(f'--endpoint=127.0.0.1:{port}' for port in ports),
            '-o', 'value', 'watch', 'k', '--snapshot', *words]
        with open(self.cluster.folder / f'{name}.out', 'wb') as out, \
                open(self.cluster.folder / f'{name}.err', 'wb') as err:
            process = self.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out,
                                                          stderr=err))
        self.callback(process.kill)
        return process

    def await_value(self, name: str, value: bytes, seconds: float = 30) -> None:
        await_that(f'{name} prints the value',
                   lambda: value in (self.cluster.folder / f'{name}.out').read_bytes(), seconds)

    def messages(self, name: str) -> list[str]:
        return (self.cluster.folder / f'{name}.err').read_text().splitlines()


def test_it_leaves_a_frozen_member_within_five_seconds_and_reports_it(run: Run) -> None:
    with Cluster(run) as cluster, Watches(cluster) as watches:
        cluster.start()
        cluster.write('k')
        leader = cluster.leader()
        follower = next(member for member in cluster.members if member is not leader)
        variants = {'plain': [], 'exec': ['--exec', 'cat']}
        for name, words in variants.items():
            watches.start(name, [follower.port, leader.port], *words)
            watches.await_value(name, cluster.written['k'])

        follower.send(signal.SIGSTOP)
        deadline = time.monotonic() + 5
        cluster.write('k', through=leader)

        for name in variants:
            watches.await_value(name, cluster.written['k'], deadline - time.monotonic())
            lost, regained = watches.messages(name)
            assert 'lost contact' in lost and f':{follower.port}' in lost
            assert 'regained contact' in regained and f':{leader.port}' in regained


def test_it_reports_an_outage_once_and_resumes_after_it(run: Run) -> None:
    with Cluster(run, 1) as cluster, Watches(cluster) as watches:
        cluster.start()
        cluster.write('k')
        watches.start('watch', [cluster.members[0].port])
        watches.await_value('watch', cluster.written['k'])

        cluster.stop(signal.SIGKILL)
        await_that('it reports the outage', lambda: watches.messages('watch'), 10)
        cluster.start()
        cluster.write('k')

        watches.await_value('watch', cluster.written['k'])
        assert sum('lost contact' in line for line in watches.messages('watch')) == 1
        assert sum('regained contact' in line for line in watches.messages('watch')) == 1


def test_neither_an_idle_key_nor_a_long_command_makes_it_reconnect(run: Run) -> None:
    with Cluster(run, 1) as cluster, Watches(cluster) as watches:
        cluster.start()
        cluster.write('k')
        faults = FaultPlan()
        requests = faults.script()
        link = watches.enter_context(Proxy(cluster.members[0].port, faults=faults))
        watches.start('idle', [link.port])
        watches.await_value('idle', cluster.written['k'])
        watches.start('slow', [link.port], '--exec', 'sh', '-c',
                      f'$GAVEL_SNAPSHOT && sleep {SILENCE_LIMIT_S + 1}; cat')
        watches.await_value('slow', cluster.written['k'])

        cluster.write('k')

        for name in 'idle', 'slow':
            watches.await_value(name, cluster.written['k'])
            assert not watches.messages(name)
        assert len(requests) == 2


def test_a_snapshot_arrives_over_a_link_whose_pauses_exceed_the_first_limit(run: Run) -> None:
    with Cluster(run, 1) as cluster, Watches(cluster) as watches:
        cluster.start()
        cluster.write('k', 10_000)
        # The proxy pauses for 4 s before each piece of 8 KiB.
        link = watches.enter_context(Proxy(cluster.members[0].port, 2_048))

        assert watches.start('watch', [link.port], '--count=1').wait(40) == 0

        watches.await_value('watch', cluster.written['k'])
