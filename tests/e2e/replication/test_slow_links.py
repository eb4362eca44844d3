"""Members do not resend values needlessly over slow links."""
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.proxy import Proxy
from support.run import Run

VALUES = 8
Links = dict[str, Proxy]  # The key is the name of the member to which the link leads.


@contextmanager
def with_slow_links(run: Run) -> Iterator[tuple[Cluster, Links]]:
    # A value delays the heartbeats after it, which these tests are not about.
    options = ['--election-timeout=8s', '--request-timeout=40s']
    with Cluster(run, options=options) as cluster, ExitStack() as held:
        links = {one.name: held.enter_context(Proxy(one.peer_port, 3 * MIB)) for one in cluster.members}
        cluster.set_initial_cluster({name: f'127.0.0.1:{link.port}' for name, link in links.items()})
        cluster.start()
        yield cluster, links


def expect_carried_about_once(links: Links, mebibytes: float) -> None:
    carried = [round(link.passed_bytes / MIB, 2) for link in links.values()]
    print(f'{mebibytes} MiB to carry, carried: {carried}')
    assert 0.5 * mebibytes < max(carried) < 1.5 * mebibytes


def put(member: Member, number: int) -> int:
    return member.ask('PUT', f'/v1/config/v{number}', bytes(MIB)).status


def write_through(member: Member) -> None:
    # So many values are sent at once that each takes longer than the second after which its member retries.
    with ThreadPoolExecutor(VALUES) as pool:
        statuses = list(pool.map(put, [member] * VALUES, range(VALUES)))
    assert statuses == [201] * VALUES, statuses


def leader_and_followers(cluster: Cluster) -> tuple[Member, list[Member]]:
    leader = cluster.leader()
    return leader, [member for member in cluster.members if member is not leader]


def candidacies(members: list[Member]) -> int:
    return sum(member.log().count('role=candidate') for member in members)


def test_a_value_from_the_leader_is_carried_about_once(run: Run) -> None:
    with with_slow_links(run) as (cluster, links):
        write_through(cluster.leader())

        expect_carried_about_once(links, VALUES)


def test_a_value_from_a_follower_is_carried_about_once(run: Run) -> None:
    with with_slow_links(run) as (cluster, links):
        _, followers = leader_and_followers(cluster)

        write_through(followers[0])

        expect_carried_about_once(links, VALUES)


def test_a_value_from_a_follower_that_lags_is_carried_about_once(run: Run) -> None:
    with with_slow_links(run) as (cluster, links):
        _, (slow, _) = leader_and_followers(cluster)
        for name, link in links.items():
            link.bytes_per_second = MIB // 4 if name == slow.name else 100 * MIB

        assert put(slow, 0) == 201

        assert slow.ask('PUT', '/v1/config/behind').ok
        expect_carried_about_once({slow.name: links[slow.name]}, 1)


def test_small_values_are_carried_about_once(run: Run) -> None:
    with with_slow_links(run) as (cluster, links), ThreadPoolExecutor(200) as pool:
        leader, followers = leader_and_followers(cluster)
        for link in links.values():
            link.bytes_per_second = MIB // 10

        answers = pool.map(lambda number: leader.ask('PUT', f'/v1/config/v{number}', bytes(900)), range(400))

        assert all(answer.ok for answer in answers)
        assert followers[0].ask('PUT', '/v1/config/behind').ok
        expect_carried_about_once(links, 0.4)


def test_a_value_that_a_member_missed_is_carried_about_once(run: Run) -> None:
    with with_slow_links(run) as (cluster, links):
        leader, (away, _) = leader_and_followers(cluster)
        away.kill()
        write_through(leader)

        cluster.start()

        await_that('it has caught up', lambda: away.ask('GET', f'/v1/config/v{VALUES - 1}').ok, 40)
        expect_carried_about_once(links, VALUES)


def test_a_value_that_a_dead_leader_left_open_is_carried_about_once(run: Run) -> None:
    left_open = 3  # A member forwards no more megabytes from its clients at once.
    with with_slow_links(run) as (cluster, links), ThreadPoolExecutor(left_open) as pool:
        leader, followers = leader_and_followers(cluster)
        links[leader.name].bytes_per_second = 0  # No vote reaches the leader.
        for number in range(left_open):
            pool.submit(put, leader, number)
        # The leader resends unacknowledged values. The first copy arrives after all the originals.
        await_that('both have the values',
                   lambda: all(links[one.name].passed_bytes > (left_open + 0.5) * MIB for one in followers))
        before = candidacies(followers)
        leader.kill()
        await_that('one stands', lambda: candidacies(followers) > before, 30)
        for link in links.values():
            link.passed_bytes = 0

        await_that('another leads', lambda: followers[0].ask('GET', f'/v1/config/v{left_open - 1}').ok, 40)

        expect_carried_about_once(links, left_open)
