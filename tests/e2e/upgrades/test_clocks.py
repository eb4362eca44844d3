"""A leader whose wall clock is wrong executes no retry twice, loses no history and records no wrong time."""
import re
import time
from datetime import datetime
from pathlib import Path

from e2e.upgrades.state import history_of
from e2e.upgrades.usage import await_level, call, change_binary, expect_one_state, make_leader
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST
from support.member import Member
from support.run import Run

DAY = 86_400
ERRORS = [DAY + 60, -DAY - 60, 3_650 * DAY, -3_650 * DAY]


def set_clock(member: Member, ahead: int) -> None:
    """Shifts the member's clock. The first call applies at its next start, and later calls apply at once."""
    file = member.log_file.with_suffix('.clock')
    library = Path(member.seam.environment['LD_PRELOAD']).with_name('wall-clock.so')
    member.environment = {'GAVEL_CLOCK_FILE': str(file), 'LD_PRELOAD': str(library)}
    file.with_suffix('.new').write_text(str(-ahead))
    file.with_suffix('.new').replace(file)
    if member.runs():
        await_that('the clock is set', lambda: abs(age_of(member.status()['time']) + ahead) < 30)


def age_of(date: str) -> float:
    return time.time() - datetime.fromisoformat(date).timestamp()


class Witness:
    """Creates an idempotent write, a key's history and a held lock, which a wrong clock must not affect."""

    def __init__(self, member: Member) -> None:
        self.first = self.write(member)
        call(member, 'PUT', 'config/once', 2)
        self.asked_at = time.monotonic()
        call(member, 'PUT', 'locks/held?ttl=1h')
        self.granted_at = time.monotonic()

    @staticmethod
    def write(member: Member) -> int:
        answer = member.ask('PUT', '/v1/config/once', b'1', {'Idempotency-Key': 'once'})
        assert answer.ok, answer
        return int(answer.json()['revision'])

    def expect_untouched(self, member: Member) -> None:
        assert self.write(member) == self.first
        assert len(history_of(member, 'once')) == 2

    def expect_right_dates(self, member: Member) -> None:
        call(member, 'PUT', 'config/dated', 1)
        assert abs(age_of(history_of(member, 'dated')[0]['time'])) < 30
        least = time.monotonic() - self.granted_at
        held_for = seconds_in(call(member, 'GET', 'locks/held')['holders'][0]['held_for'])
        assert least - 2 < held_for < time.monotonic() - self.asked_at + 2, held_for


def seconds_in(duration: str) -> float:
    units = {'h': 3_600, 'm': 60, 's': 1, 'ms': 0.001}
    return sum(float(number) * units[unit] for number, unit in re.findall(r'([\d.]+)(ms|[hms])', duration))


def try_every_error(cluster: Cluster) -> None:
    leader = cluster.members[0]
    await_level(cluster, NEWEST)
    witness = Witness(leader)
    for error in ERRORS:
        make_leader(leader)
        set_clock(leader, error)
        for is_restarted in False, True:
            if is_restarted:
                change_binary(cluster, leader, leader.gaveld)
                make_leader(leader)
            witness.expect_untouched(leader)
            witness.expect_right_dates(leader)
        set_clock(leader, 0)
    expect_one_state(cluster)


def test_a_wrong_clock_does_no_harm(run: Run) -> None:
    with Cluster(run) as cluster:
        set_clock(cluster.members[0], ERRORS[2])
        cluster.start()
        try_every_error(cluster)


def test_a_member_whose_clock_stood_still_while_it_was_offline_records_no_wrong_time(run: Run) -> None:
    with Cluster(run) as cluster:
        away, right, silent = cluster.members
        for member in cluster.members:
            set_clock(member, -400 * DAY)
        cluster.start()
        cluster.write('long-ago')
        cluster.stop()
        for member in right, silent:
            set_clock(member, 0)
            member.start()
        cluster.write('today', through=right)
        witness = Witness(right)
        silent.stop()
        away.start()
        assert away.serves()
        make_leader(away)
        witness.expect_right_dates(away)


def test_a_single_member_loses_nothing_and_records_correct_times_once_its_clock_is_fixed(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = cluster.members[0]
        set_clock(member, 0)
        cluster.start()
        await_level(cluster, NEWEST)
        witness = Witness(member)
        for error in ERRORS:
            set_clock(member, error)
            await_that('the clock dates', lambda: call(member, 'PUT', 'config/dated', 1) and abs(
                age_of(history_of(member, 'dated')[0]['time']) + error) < 30)
            witness.expect_untouched(member)
        set_clock(member, 0)
        await_that('the clock dates', lambda: call(member, 'PUT', 'config/dated', 1) and abs(
            age_of(history_of(member, 'dated')[0]['time'])) < 30)
        witness.expect_right_dates(member)
