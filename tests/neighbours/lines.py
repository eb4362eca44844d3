"""Members whose lines to each other are slow."""
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

from asking import await_that
from parts import Run
from rig import MIB, Cluster, Member
from throttle import Throttle

VALUES = 8


@contextmanager
def behind_slow_lines(run: Run, times: float = 1.5) -> Iterator[Cluster]:
    """Demands at its end that no line has carried `times` what was written."""
    # A value holds up the heartbeats behind it, which is not the matter here.
    options = ['--election-timeout=8s', '--request-timeout=25s']
    with Cluster(run, options=options) as cluster, ExitStack() as held:
        lines = [held.enter_context(Throttle(member.peer_port, 3 * MIB)) for member in cluster.members]
        founders = ','.join(f'{one.name}=127.0.0.1:{line.port}' for one, line in zip(cluster.members, lines))
        for member in cluster.members:
            member.options[-1] = f'--initial-cluster={founders}'
        cluster.start()
        yield cluster
        carried = [round(line.passed_bytes / MIB, 1) for line in lines]
        print(f'{VALUES} MiB written, carried: {carried}')
        assert VALUES <= max(carried) < times * VALUES


def write_through(member: Member) -> None:
    def put(number: int) -> int:
        return member.ask('PUT', f'/v1/config/v{number}', bytes(MIB)).status

    with ThreadPoolExecutor(2) as pool:
        statuses = list(pool.map(put, range(VALUES)))
    assert statuses == [201] * VALUES, statuses


def follower_of(cluster: Cluster) -> Member:
    leader = cluster.leader()
    return next(member for member in cluster.members if member is not leader)


def test_a_value_from_the_leader_is_carried_about_once(run: Run) -> None:
    with behind_slow_lines(run) as cluster:
        write_through(cluster.leader())


def test_a_value_from_a_follower_is_carried_about_once(run: Run) -> None:
    with behind_slow_lines(run) as cluster:
        write_through(follower_of(cluster))


def test_a_value_that_a_member_missed_is_carried_about_once(run: Run) -> None:
    # The first answer comes several times, for the member cannot know its size.
    with behind_slow_lines(run, times=2) as cluster:
        leader, away = cluster.leader(), follower_of(cluster)
        away.kill()
        write_through(leader)

        cluster.start()

        await_that('it has caught up', lambda: away.ask('GET', f'/v1/config/v{VALUES - 1}').ok, 40)
