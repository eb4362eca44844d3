"""Several upgrade tests share these helpers."""
from typing import Any

from e2e.upgrades.state import history_of, read_state
from e2e.upgrades.usage import change_binary, make_leader, start, use_everything
from support.cluster import Cluster
from support.levels import NEWEST, gaveld_of
from support.member import Member


def read_with_history(member: Member) -> dict[str, Any]:
    told = read_state(member)
    return {**told, 'past': [history_of(member, each['key']) for each in told['keys'][:10]]}


def refusal_by(level: int) -> str:
    return f'written at format level {NEWEST}, but this gaveld knows level {level}'


def upgrade_binaries(cluster: Cluster) -> None:
    """Bootstraps with the first release and restarts with this build. The cluster stays at level 1."""
    start(cluster, *len(cluster.members) * [gaveld_of(1)])
    use_everything(cluster, cluster.members[0])
    for member in cluster.members:
        change_binary(cluster, member, cluster.run.programs / 'gaveld')


def expect_release_rejects(member: Member, level: int = 1) -> None:
    new, member.gaveld = member.gaveld, gaveld_of(level)
    before = len(member.log())
    member.start()
    assert member.wait() == 1
    said = member.log()[before:]
    assert refusal_by(level) in said and 'damaged' not in said, said
    member.gaveld = new


def move_apart(cluster: Cluster) -> None:
    """Moves the second and third members to new ports at once, so that each reaches only the first, which
    leads.
    """
    for member in cluster.members[1:]:
        member.stop()
        member.peer_port = cluster.make_member().peer_port
    cluster.members[1].start()
    make_leader(cluster.members[0])
    cluster.start()
