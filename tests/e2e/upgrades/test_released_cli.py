"""The gavel of the previous release works with this build's members, and the other way round."""
import json
from pathlib import Path
from typing import Any

import pytest

from e2e.operations.console import gavel_at, running
from e2e.upgrades.helpers import hold_through_an_upgrade
from e2e.upgrades.state import history_of, listed
from e2e.upgrades.usage import await_level, call, gavel, start_at_level
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST, PREVIOUS, released_file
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
    has_option = '--immediately' in run_gavel('locks', 'release', '--help')
    run_gavel('locks', 'release', 'job', f'--token={token}', *['--immediately'] * has_option)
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
    program = released_file(PREVIOUS, 'gavel')
    with Cluster(run) as cluster:
        cluster.start()
        await_level(cluster, NEWEST)
        use_commands(cluster, program)


def test_this_gavel_works_with_released_members(run: Run) -> None:
    with Cluster(run) as cluster:
        start_at_level(cluster, PREVIOUS)
        use_commands(cluster, run.programs / 'gavel')


def test_the_gavel_of_0_3_0_keeps_its_lock_through_an_upgrade_and_a_rollback(run: Run) -> None:
    hold_through_an_upgrade(run, released_file(8, 'gavel'))


def test_a_break_by_the_gavel_of_0_3_0_asks_the_holder_first(run: Run) -> None:
    program = released_file(8, 'gavel')
    with Cluster(run, 1) as cluster:
        cluster.start()
        call(cluster.members[0], 'PUT', 'locks/job?ttl=1h')

        gavel(cluster, 'locks', 'break', 'job', '--reason=stuck', program=program)

        holder, = call(cluster.members[0], 'GET', 'locks/job')['holders']
        assert holder['asked_to_let_go']['reason'] == 'stuck'


@pytest.mark.parametrize('ending', ['locks break job', 'locks release job --session={}', 'session end {}'])
def test_this_gavel_asks_the_holder_first_at_members_of_0_3_0(run: Run, ending: str) -> None:
    with Cluster(run, 1) as cluster:
        start_at_level(cluster, 8)
        member, = cluster.members
        session = call(member, 'PUT', 'locks/job?ttl=1h')['session']
        end = [*gavel_at(cluster), *ending.format(session).split(), '--reason=stuck']
        with running(end, cluster.folder / 'operator.log') as operator:
            await_that('the holder is asked', lambda: operator.poll() is not None or (
                'asked_to_let_go' in call(member, 'GET', f'sessions/{session}')))
            assert operator.poll() is None and call(member, 'GET', 'locks/job')['held']

            call(member, 'DELETE', f'sessions/{session}')

            assert operator.wait(20) == 0
