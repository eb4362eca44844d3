"""What a command does, what members send each other and what directories hold are as the release knows."""
import json
import signal
import subprocess
from typing import Any

from asking import await_that
from checkout import ROOT
from parts import Run
from rig import Cluster, Member

RELEASED = ROOT.parent / 'shared/releases/705a2b5/gaveld'


def call(member: Member, method: str, target: str, body: object = None, status: int = 0) -> Any:
    text = b'' if body is None else json.dumps(body).encode()
    answer = member.ask(method, f'/v1/{target}', text, {'Content-Type': 'application/json'})
    assert answer.status == status if status else answer.ok, f'{method} {target}: {answer}'
    return answer.json() if answer.body else None


def use_everything(cluster: Cluster, member: Member) -> None:
    """Leaves keys with a past, a schema, a quota, sessions and a held lock."""
    name = f'{cluster.run.chance.getrandbits(32):x}'
    call(member, 'PUT', f'schemas/{name}/', {'type': 'integer'})
    call(member, 'PUT', f'quotas/{name}/', {'keys': 1_000})
    puts = [{'put': {'key': f'{name}/{key}', 'value': key}} for key in range(100)]
    filled = call(member, 'POST', 'transactions', {'then': puts})['revision']
    call(member, 'DELETE', f'config/{name}?recursive=true')
    call(member, 'POST', 'rollback', {'prefix': f'{name}/', 'to_revision': filled})
    one, other, third = (call(member, 'POST', 'sessions', {'ttl': '1h'})['id'] for _ in range(3))
    call(member, 'PUT', f'config/{name}/ephemeral?session={one}', 1)
    call(member, 'PUT', f'locks/{name}', {'session': one, 'mode': 'shared'})
    call(member, 'PUT', f'locks/{name}', {'session': other, 'mode': 'shared'})
    call(member, 'PUT', f'locks/{name}?wait=10ms', {'session': third}, 409)
    call(member, 'DELETE', f'sessions/{one}')
    cluster.write(f'large/{name}', 300_000, member)


def expect_one_state(cluster: Cluster) -> None:
    cluster.expect_whole()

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


def test_members_go_from_the_release_to_this_build_and_back(run: Run) -> None:
    with Cluster(run) as cluster:
        for member in cluster.members:
            member.gaveld = RELEASED
        cluster.start()
        for program in run.programs / 'gaveld', RELEASED:
            for member, end in zip(cluster.members, [signal.SIGKILL, signal.SIGTERM, signal.SIGKILL]):
                for each in cluster.members:
                    use_everything(cluster, each)
                member.stop(end)
                member.gaveld = program
                cluster.start()
                expect_one_state(cluster)


def test_a_member_takes_a_snapshot_from_the_other_program(run: Run) -> None:
    for giver, taker in (RELEASED, run.programs / 'gaveld'), (run.programs / 'gaveld', RELEASED):
        with Cluster(run, options=['--log-map-size=16MiB']) as cluster:
            for member, program in zip(cluster.members, [giver, giver, taker]):
                member.gaveld = program
            cluster.start()
            first, _, late = cluster.members
            late.stop()
            cluster.write('after', through=first)
            use_everything(cluster, first)
            for _ in range(40):
                cluster.write('filler', 500_000, first)
            cluster.start()
            expect_one_state(cluster)
            assert 'installed a snapshot' in late.log()
