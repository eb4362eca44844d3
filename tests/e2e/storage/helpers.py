"""Several storage tests share these helpers."""
import itertools
import signal
import subprocess
from collections.abc import Callable

from support.cluster import Cluster
from support.member import Member
from support.run import Run

FAULTS = ['eio', 'enospc', 'short', 'kill']
# A scenario takes the number of the call that fails and the kind of fault. It returns whether that call was
# reached.
Scenario = Callable[[Run, int, str], bool]
TABLES = 'sync:root%data%log%data.mdb'


def serves_backup(run: Run, member: Member, *options: str) -> bool:
    gavel = [str(run.programs / 'gavel'), f'--endpoint=http://127.0.0.1:{member.port}']
    return subprocess.run([*gavel, 'backup', *options, '-'], capture_output=True, timeout=60).returncode == 0


def fail_each_call(run: Run, scenario: Scenario, stride: int) -> None:
    """The short campaign draws one fault for every `stride`th call."""
    stride = 1 if run.long else stride
    faults = 0
    for call in itertools.count(run.chance.randint(1, stride), stride):
        fired = 0
        for how in FAULTS if run.long else [run.chance.choice(FAULTS)]:
            try:
                fired += scenario(run, call, how)
            except AssertionError as failure:
                failure.add_note(f'call {call}: {how}')
                raise
        if not fired:
            break
        faults += fired
    assert faults and call > 20, 'the seam does not see the calls'
    print(f'  {faults} faults in a life of some {call} calls')


def expect_recovery(cluster: Cluster, member: Member, how: str) -> bool:
    """Cuts the power, at once or after another start that still sees the page cache, and checks the cluster.
    """
    code = member.stop()
    member.seam.disarm()
    assert code in (0, 1, 70) or (how == 'kill' and code == -signal.SIGKILL), f'exit code {code}'
    if cluster.run.chance.random() < 0.5:
        member.start()
        assert member.await_ok('/livez')
    cluster.lose_power()
    cluster.start()
    cluster.expect_healthy()
    return bool(member.seam.fired())


def commit(member: Member) -> None:
    """Requests a backup, which makes the member write its state. The member may exit meanwhile."""
    member.ask('GET', '/v1/backup')


def leader_first(cluster: Cluster) -> list[Member]:
    cluster.start()
    for member in cluster.members:
        cluster.write('before', through=member)
    leader = cluster.leader()
    return sorted(cluster.members, key=lambda each: each is not leader)


def delete_prefix(cluster: Cluster, folder: str = 'grown') -> None:
    cluster.members[0].delete(f'/v1/config/{folder}?recursive=true')
    cluster.written = {key: value for key, value in cluster.written.items()
                       if not key.startswith(f'{folder}/')}


def is_quiet(member: Member) -> bool:
    status = member.status()
    return status['durable_applied'] == status['applied'] and not any(member.directory.glob('state/*.new'))
