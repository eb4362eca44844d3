"""Several upgrade tests share these helpers."""
from pathlib import Path
from typing import Any

from e2e.operations.console import running
from e2e.upgrades.state import history_of, read_state
from e2e.upgrades.usage import (call, change_binary, finalise_upgrade, make_leader, start_at_level,
                                use_everything)
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST, PREVIOUS, gaveld_of
from support.member import Member
from support.run import Run


def read_with_history(member: Member) -> dict[str, Any]:
    told = read_state(member)
    return {**told, 'past': [history_of(member, each['key']) for each in told['keys'][:10]]}


def refusal_by(level: int, marked: int = NEWEST) -> str:
    wording = 'knows level' if level < 8 else 'supports levels up to'
    return f'written at format level {marked}, but this gaveld {wording} {level}'


def upgrade_binaries(cluster: Cluster) -> None:
    """Bootstraps with the previous release and restarts with this build. The cluster keeps its level."""
    start_at_level(cluster, PREVIOUS)
    use_everything(cluster, cluster.members[0])
    for member in cluster.members:
        change_binary(cluster, member, cluster.run.programs / 'gaveld')


def expect_release_rejects(member: Member, level: int = PREVIOUS, marked: int = NEWEST) -> None:
    new, member.gaveld = member.gaveld, gaveld_of(level)
    before = len(member.log())
    member.start()
    assert member.wait() == 1
    said = member.log()[before:]
    assert refusal_by(level, marked) in said and 'damaged' not in said, said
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


def hold_through_an_upgrade(run: Run, program: Path) -> None:
    """Runs `gavel lock` during an upgrade from 0.3.0, a rollback, and another upgrade that is finalised."""
    with Cluster(run) as cluster:
        start_at_level(cluster, 8)
        first, done = cluster.members[0], cluster.folder / 'done'
        job = f'until [ -e {done} ]; do sleep 0.1; done; {program} put --guard result yes'
        endpoints = ','.join(f'http://127.0.0.1:{each.port}' for each in cluster.members)
        lock = ['env', f'GAVEL_ENDPOINTS={endpoints}', str(program), 'lock', 'job', '--', 'sh', '-c', job]
        with running(lock, cluster.folder / 'holder.log') as holder:
            await_that('it holds the lock', lambda: call(first, 'GET', 'locks/job')['held'])
            fingerprints = set()
            for gaveld in run.programs / 'gaveld', gaveld_of(8), run.programs / 'gaveld':
                for member in cluster.members:
                    change_binary(cluster, member, gaveld)
                    fingerprints.add(member.ask('GET', '/livez').headers.get('Gavel-Cluster'))
            finalise_upgrade(cluster, 8)
            fingerprints.add(first.ask('GET', '/livez').headers['Gavel-Cluster'])
            done.touch()

            assert holder.wait(30) == 0 and first.ask('GET', '/v1/config/result').body == b'yes'
        assert len(fingerprints - {None}) == 1
