"""A start converts the LMDB tables of earlier versions to a row file."""
import itertools
import signal

import pytest

from e2e.storage.helpers import FAULTS
from e2e.upgrades.usage import expect_one_state
from support.asking import await_that
from support.levels import LAST_LEVEL_IN_TABLES, gaveld_of
from support.member import Member
from support.namespaces import LOOPBACK
from support.run import Run
from system.upgrades.helpers import inspect
from system.upgrades.test_kept_data import KeptCluster

pytestmark = pytest.mark.namespace(LOOPBACK)


def tables_of(member: Member) -> bytes:
    return (member.directory / 'state/data.mdb').read_bytes()


def start_with_a_fault(member: Member, call: int, how: str) -> str:
    """Returns the call that failed, or '' if the start made fewer calls. The member is stopped afterwards."""
    preloaded = f'{member.environment["LD_PRELOAD"]} {member.seam.environment["LD_PRELOAD"]}'
    member.environment = {**member.environment, **member.seam.environment, 'LD_PRELOAD': preloaded}
    member.seam.adopt_files()
    member.seam.arm(call, how, ':root%data%state')
    member.start()
    await_that('it has started or exited', lambda: not member.runs() or member.ask('GET', '/livez').ok)
    assert member.stop(signal.SIGKILL) in (1, 70, -signal.SIGKILL)
    member.seam.disarm()
    return member.seam.fired()


def fail_each_step(run: Run, level: int, how: str) -> None:
    """The three members of a cluster fail at consecutive calls."""
    failed: list[str] = []
    for first in itertools.count(1, 3):
        with KeptCluster(run, level, 'killed') as cluster:
            for call, member in enumerate(cluster.members, first):
                failed.append(start_with_a_fault(member, call, how))
                if run.chance.random() < 0.5:
                    member.seam.lose_power(run.chance)

            cluster.start()

            cluster.expect_data(f'after {how} at {failed[-3:]}')
            expect_one_state(cluster)
            for member in cluster.members:
                assert member.row_files() and len(tables_of(member)) < 100_000, failed[-3:]
        # The reserve is allocated only after the conversion.
        if not failed[-1] or 'reserve' in failed[-1]:
            break
    steps = {each.replace('root%data%state%', '') for each in failed}
    assert steps >= {'write:1-1.rows.new', 'sync:data.mdb', 'rename:1-1.rows.new', 'rename:emptied%data.mdb'}


@pytest.mark.campaign
def test_the_data_is_intact_whichever_call_of_the_conversion_is_killed(run: Run) -> None:
    levels = range(1, LAST_LEVEL_IN_TABLES + 1)
    for level in levels if run.long else [run.chance.choice(levels)]:
        for how in FAULTS if run.long else ['kill']:
            fail_each_step(run, level, how)


def test_recovery_reads_the_tables_without_converting_them(run: Run) -> None:
    with KeptCluster(run, LAST_LEVEL_IN_TABLES, 'stopped') as cluster:
        member = cluster.members[0]
        before = tables_of(member)

        found, = inspect(run, f'--data-dir={member.directory}')['directories']

        assert found['can_start'] and found['state']['slot'] > 0
        assert tables_of(member) == before and not member.row_files()


def test_a_converted_state_of_level_1_is_opened_by_the_previous_release_only(run: Run) -> None:
    with KeptCluster(run, 1, 'killed') as cluster:
        for member in cluster.members:  # A member cannot raise the level alone.
            member.start()
            assert member.await_ok('/livez') and member.status()['format_level'] == 1
            assert member.stop() == 0 and member.log().count('event=state-migrated') == 1

        for level in 1, 7:
            member.gaveld = gaveld_of(level)
            member.start()
            assert member.wait() != 0 and 'level 8' in member.log().splitlines()[-1]

        for member in cluster.members:
            member.gaveld = gaveld_of(8)
        cluster.start()
        cluster.expect_data('after the rollback')
