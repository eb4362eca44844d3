"""A member starts with a long log that its stored state does not include yet."""
import subprocess
from pathlib import Path

import pytest

from e2e.storage.helpers import is_quiet
from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.run import SANITIZED, Run


def peak_mib(member: Member) -> int:
    assert member.process
    status = Path(f'/proc/{member.process.pid}/status').read_text()
    return int(status.partition('VmHWM:')[2].split()[0]) // 1024


def start_with_a_stalled_commit(cluster: Cluster) -> Member:
    member, = cluster.members
    cluster.start()
    member.seam.arm(1, 'stall-alone', '.rows.new')
    cluster.write('first')
    await_that('its commit stalls', member.seam.fired)
    return member


def test_a_long_log_needs_no_memory_and_does_not_grow_with_each_start(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member = start_with_a_stalled_commit(cluster)

        def takes_a_mib() -> bool:
            return member.ask('PUT', '/v1/config/large', bytes(MIB)).ok

        assert all(takes_a_mib() for _ in range(800))
        cluster.write('last')
        member.kill()
        member.seam.arm(1, 'stall-alone', '.rows.new')

        cluster.start()

        assert SANITIZED or peak_mib(member) < 700, peak_mib(member)  # The key's history takes 256 MiB.
        await_that('its commit stalls again', member.seam.fired)
        taken = next((count for count in range(300) if not takes_a_mib()), None)
        assert taken is not None and taken > 200, taken
        member.seam.disarm()
        await_that('it takes values again', takes_a_mib)
        cluster.expect_healthy()


def test_a_long_log_of_large_values_is_committed_after_a_restart(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member = start_with_a_stalled_commit(cluster)
        for number in range(140):
            cluster.write(f'k{number % 20}', MIB)
        cluster.await_log_of(member)
        member.kill()
        member.seam.disarm()

        cluster.start()

        await_that('its state is written', lambda: is_quiet(member))
        assert sum(file.stat().st_size for file in member.row_files()) > 20 * MIB
        assert 'event=state-rebuilt' not in member.log()
        cluster.lose_power()
        cluster.start()
        cluster.expect_healthy()


def test_a_bootstrap_that_only_the_log_holds_is_committed_although_commands_keep_coming(run: Run) -> None:
    with Cluster(run, 1, ['--first-revision=1'], seam=True) as cluster:
        member, = cluster.members
        member.seam.arm(1, 'stall-alone', '.rows.new')
        cluster.start()
        cluster.await_log_of(member)
        assert member.status()['durable_applied'] == 0
        member.kill()
        member.seam.disarm()

        cluster.start()

        # A busy member would otherwise wait for a minute.
        await_that('it commits', lambda: cluster.put('busy').ok and member.status()['durable_applied'], 20)


@pytest.mark.unsanitized('a sanitizer reserves terabytes of address space')
def test_a_start_under_a_low_limit_on_address_space_names_the_map_size(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        limited = ['prlimit', f'--as={8 << 30}']  # The log's map takes 16 GiB by default.

        ran = subprocess.run([*limited, *member.command()], capture_output=True, text=True, timeout=60)

        advice = 'address space (ulimit -v, LimitAS=) must cover --log-map-size'
        assert ran.returncode == 1 and advice in ran.stderr, ran

        member.options += ['--log-map-size=256MiB']
        with open(member.log_file, 'ab') as log:
            member.process = subprocess.Popen([*limited, *member.command()], stdout=log, stderr=log)
        cluster.expect_healthy()
