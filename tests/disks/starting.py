"""A member starts with much in its log that its stored state lacks."""
from pathlib import Path

from asking import await_that
from files import await_files
from parts import Run
from rig import MIB, SANITIZED, Cluster, Member


def peak_mib(member: Member) -> int:
    assert member.process
    status = Path(f'/proc/{member.process.pid}/status').read_text()
    return int(status.partition('VmHWM:')[2].split()[0]) // 1024


def test_a_long_log_needs_no_memory_and_does_not_grow_with_each_start(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member, = cluster.members
        cluster.start()
        await_files(member)
        member.seam.arm(1, 'stall-alone', '.rows.new')
        cluster.write('first')
        await_that('its commit stalls', member.seam.fired)

        def takes_a_mib() -> bool:
            return member.ask('PUT', '/v1/config/large', bytes(MIB)).ok

        assert all(takes_a_mib() for _ in range(800))
        cluster.write('last')
        member.kill()
        member.seam.arm(1, 'stall-alone', '.rows.new')

        cluster.start()

        assert SANITIZED or peak_mib(member) < 700, peak_mib(member)  # The past of the key has 256 MiB.
        await_that('its commit stalls again', member.seam.fired)
        taken = next((count for count in range(300) if not takes_a_mib()), None)
        assert taken is not None and taken > 200, taken
        member.seam.disarm()
        await_that('it takes values again', takes_a_mib)
        cluster.expect_whole()
