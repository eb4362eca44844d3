"""Sends requests that cause every kind of command, and checks that members of two binaries have one state."""
import json
import subprocess
from pathlib import Path
from typing import Any

from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST, PREVIOUS, gaveld_of
from support.member import Member

JSON = {'Content-Type': 'application/json'}


def start(cluster: Cluster, *programs: Path) -> None:
    for member, program in zip(cluster.members, programs, strict=True):
        member.gaveld = program
    cluster.start()


def call(member: Member, method: str, target: str, body: object = None, status: int = 0) -> Any:
    text = b'' if body is None else json.dumps(body).encode()
    answer = member.ask(method, f'/v1/{target}', text, JSON)
    assert answer.status == status if status else answer.ok, f'{method} {target}: {answer}'
    return answer.json() if answer.body else None


def make_leader(member: Member) -> None:
    wish = json.dumps({'member_id': member.status()['member_id']}).encode()
    await_that(f'{member.name} leads', lambda: member.ask('POST', '/v1/leader', wish, JSON).ok)
    assert member.status()['role'] == 'leader'


def change_binary(cluster: Cluster, member: Member, program: Path) -> None:
    assert member.stop() == 0
    member.gaveld = program
    cluster.start()


def gavel(cluster: Cluster, *words: str, code: int = 0, program: Path | None = None) -> str:
    """Runs `program`, by default this build's gavel, and returns all that it prints."""
    endpoints = [f'--endpoint=http://127.0.0.1:{each.port}' for each in cluster.members]
    ran = subprocess.run([program or cluster.run.programs / 'gavel', *endpoints, *words], text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)
    assert ran.returncode == code, f'gavel {" ".join(words)} ended with {ran.returncode}: {ran.stdout}'
    return ran.stdout


def await_level(cluster: Cluster, level: int) -> None:
    await_that(f'all are at level {level}',
               lambda: all(each.status().get('format_level', 1) == level for each in cluster.members))


def start_at_level(cluster: Cluster, level: int) -> None:
    """Bootstraps the cluster with the binary of that level."""
    start(cluster, *len(cluster.members) * [gaveld_of(level)])
    await_level(cluster, level)


def start_mixed(cluster: Cluster, *programs: Path) -> None:
    """Bootstraps with the previous release, because this build bootstraps only at the newest level."""
    start_at_level(cluster, PREVIOUS)
    cluster.stop()
    start(cluster, *programs)


def finalise_upgrade(cluster: Cluster, level: int) -> None:
    assert f'upgraded the cluster from format level {level} to {NEWEST}' in gavel(cluster, 'upgrade')
    await_level(cluster, NEWEST)


def use_keys(member: Member, name: str) -> None:
    for prefix in name, f'passing/{name}':
        call(member, 'PUT', f'schemas/{prefix}/', {'type': 'integer'})
        call(member, 'PUT', f'quotas/{prefix}/', {'keys': 1_000})
    call(member, 'DELETE', f'schemas/passing/{name}/')
    call(member, 'DELETE', f'quotas/passing/{name}/')
    puts = [{'put': {'key': f'{name}/{key}', 'value': key}} for key in range(100)]
    filled = call(member, 'POST', 'transactions', {'then': puts})['revision']
    call(member, 'DELETE', f'config/{name}?recursive=true')
    call(member, 'POST', 'rollback', {'prefix': f'{name}/', 'to_revision': filled})
    call(member, 'DELETE', f'config/{name}/0')


def use_locks(member: Member, name: str) -> None:
    one, other, third = (call(member, 'POST', 'sessions', {'ttl': '1h'})['id'] for _ in range(3))
    call(member, 'PUT', f'config/{name}/ephemeral?session={one}', 1)
    call(member, 'PUT', f'config/{name}/present?session={other}', 1)
    call(member, 'PUT', f'locks/{name}', {'session': one, 'mode': 'shared'})
    call(member, 'PUT', f'locks/{name}', {'session': other, 'mode': 'shared', 'metadata': {'für': 1}})
    call(member, 'PUT', f'locks/{name}?wait=10ms', {'session': third}, 409)
    call(member, 'DELETE', f'sessions/{one}')
    call(member, 'POST', 'locks', {'session': third, 'locks': [{'name': f'{name}/{at}'} for at in 'abc']})
    call(member, 'DELETE', f'locks/{name}/a?session={third}')
    # Older binaries break a lock at once by default, and those below level 5 reject the parameter.
    at_once = '&ask_first=false' if member.status().get('newest_level', 1) >= 5 else ''
    call(member, 'DELETE', f'locks/{name}/b?force=true&reason=stuck{at_once}', status=200)
    if member.status().get('format_level', 1) >= 5:
        call(member, 'DELETE', f'locks/{name}/c?force=true&reason=slow&author=ann&ask_first=true', status=202)


def use_everything(cluster: Cluster, member: Member) -> None:
    """Creates keys with a history, a schema, a quota, sessions and held locks."""
    name = f'{cluster.run.chance.getrandbits(32):x}'
    use_keys(member, name)
    use_locks(member, name)
    cluster.write(f'large/{name}', 300_000, member)


def let_sessions_expire(member: Member) -> None:
    """Makes the leader propose the expiry of sessions, and the end of a lock-delay."""
    lapsing = [call(member, 'POST', 'sessions', {'ttl': '2s', 'lock_delay': '100ms'})['id'] for _ in range(3)]
    call(member, 'PUT', 'locks/lapsing', {'session': lapsing[-1]})
    token = call(member, 'PUT', 'locks/lapsing?ttl=1h&wait=20s')['token']
    call(member, 'DELETE', f'locks/lapsing?token={token}')


def expect_one_state(cluster: Cluster) -> None:
    cluster.expect_healthy()

    gaveld = cluster.run.programs / 'gaveld'

    def state_of(member: Member) -> tuple[int, str]:
        file = cluster.folder / 'backup'
        file.write_bytes(member.ask('GET', '/v1/backup').body)
        told = subprocess.check_output([gaveld, 'recover', '-o', 'json', '--backup', file])
        backup = json.loads(told)['backup']
        return backup['slot'], backup['hash']

    states: set[tuple[int, str]] = set()

    def are_at_one_slot() -> bool:
        states.clear()
        states.update(state_of(each) for each in cluster.members)
        return len({slot for slot, _ in states}) == 1

    await_that('all are at one slot', are_at_one_slot)
    assert len(states) == 1, states
