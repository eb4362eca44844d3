"""The gavel of each release works with this build's members, and this build's with released members."""
import json
from pathlib import Path
from typing import Any

from e2e.upgrades.state import history_of, listed
from e2e.upgrades.usage import await_level, call, gavel, start_at_level
from support.cluster import Cluster
from support.levels import NEWEST, RELEASES, released_file
from support.run import Run


def use_commands(cluster: Cluster, program: Path) -> None:
    member = cluster.members[0]

    def run_gavel(*words: str, code: int = 0) -> str:
        return gavel(cluster, *words, code=code, program=program)

    def json_of(*words: str) -> Any:
        return json.loads(run_gavel('-o', 'json', *words))

    first = json_of('put', 'app/k', 'one', '--if-absent')['revision']
    run_gavel('put', 'app/k', 'two')
    run_gavel('rollback', 'app/', f'--to={first}')
    assert run_gavel('get', 'app/k').strip() == 'one'
    run_gavel('rm', 'app/k')
    assert [each.get('value') for each in history_of(member, 'app/k')] == [None, 'one', 'two', 'one']

    run_gavel('lock', 'job', '--', str(program), 'put', '--guard', 'guarded', 'yes',
              f'--endpoint=http://127.0.0.1:{member.port}')
    assert member.ask('GET', '/v1/config/guarded').body == b'yes'
    token = call(member, 'PUT', 'locks/job?ttl=1h')['token']
    run_gavel('lock', 'job', '--no-wait', '--', 'true', code=123)
    run_gavel('lock', 'job', '--timeout=100ms', '--', 'true', code=124)
    run_gavel('locks', 'release', 'job', f'--token={token}')
    run_gavel('session', 'end', json_of('session', 'new')['id'])
    assert not listed(member, 'sessions', 'sessions')

    run_gavel('quota', 'set', 'app/', '--keys=10')
    assert 'app/' in run_gavel('quota', 'ls')
    run_gavel('backup', str(cluster.folder / 'backup'))
    assert all(each.name in run_gavel('status') for each in cluster.members)
    run_gavel('member', 'add', 'n4', f'--peer-address=127.0.0.1:{cluster.make_member().peer_port}')
    assert 'n4' in run_gavel('member', 'ls')
    run_gavel('member', 'rm', 'n4')
    assert len(listed(member, 'members', 'members')) == 3


def test_a_released_gavel_works_at_the_newest_level(run: Run) -> None:
    for level in RELEASES:
        program = released_file(level, 'gavel')
        with Cluster(run) as cluster:
            cluster.start()
            await_level(cluster, NEWEST)
            use_commands(cluster, program)


def test_this_gavel_works_with_released_members(run: Run) -> None:
    for level in RELEASES:
        with Cluster(run) as cluster:
            start_at_level(cluster, level)
            use_commands(cluster, run.programs / 'gavel')
