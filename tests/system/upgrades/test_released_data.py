"""The data directories that were kept with each release must give the same responses as they did then."""
import base64
import contextlib
import http.client
import json
import shutil
import subprocess
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from e2e.upgrades.state import expect_kept, history_of, read_state
from e2e.upgrades.usage import await_level, expect_one_state, finalise_upgrade, use_everything
from support.asking import ask
from support.cluster import Cluster
from support.levels import OLDEST_SERVED, RELEASES, released_file
from support.member import Member
from support.namespaces import LOOPBACK
from support.run import Run
from system.upgrades.helpers import clock_at, consul_port_of, with_stars

pytestmark = pytest.mark.namespace(LOOPBACK)


def get(port: int, target: str, token: str = '') -> Any:
    with contextlib.closing(http.client.HTTPConnection('127.0.0.1', port, timeout=30)) as connection:
        headers = {'Authorization': f'Bearer {token}'} if token else {}
        response = ask(connection, 'GET', f'/v1/{target}', headers=headers)
    assert response.ok, f'{target}: {response}'
    return response.json()


def responses_of(member: Member, token: str) -> dict[str, Any]:
    """Returns the fields of answers.json. Only an archive with access control has a token."""
    history = history_of(member, 'h')
    past = member.ask('GET', f'/v1/config/h?revision={history[2]["revision"]}').body.decode()
    blob = base64.b64encode(member.ask('GET', '/v1/config/bin').body).decode()
    responses = {**read_state(member), 'history': history, 'past': past, 'blob': blob}
    if token:
        responses |= {each: get(member.port, f'access/{each}', token) for each in ('policies', 'identities')}
        responses['consul_keys'] = get(consul_port_of(member), 'kv/c/?recurse')
        responses['consul_sessions'] = get(consul_port_of(member), 'session/list')
    return responses


def unpack(archive: Path, cluster: Cluster) -> Any:
    """Gives each member its directory, and returns answers.json."""
    unpacked = cluster.folder / 'archive'
    unpacked.mkdir()
    subprocess.run(['tar', '-x', '--no-same-owner', '-f', archive, '-C', unpacked], check=True)
    then = json.loads((unpacked / 'answers.json').read_text())
    for number, member in enumerate(cluster.members):
        shutil.move(unpacked / member.name, member.directory)
        member.port, member.peer_port = 7400 + number, 17611 + number
        # The directory knows its cluster.
        member.options = [f'--consul-listen=127.0.0.1:{consul_port_of(member)}']
        member.environment = clock_at(cluster.run, then['history'][0]['time'])
    return then


def expect_responses(cluster: Cluster, then: dict[str, Any], when: str) -> None:
    expected = {field: value for field, value in with_stars(then).items() if field != 'token'}
    for member in cluster.members:
        expect_kept(expected, responses_of(member, then.get('token', '')), f'{member.name} {when}')


def test_three_members_respond_as_the_release_did_before_and_after_the_upgrade(run: Run) -> None:
    for level in RELEASES:
        with Cluster(run) as cluster:
            then = unpack(released_file(level, 'data.tar.xz'), cluster)
            cluster.start()
            await_level(cluster, OLDEST_SERVED)
            expect_responses(cluster, then, f'at level {level}')

            finalise_upgrade(cluster, OLDEST_SERVED)
            expect_responses(cluster, then, f'after the upgrade from level {level}')
            cluster.stop()
            cluster.start()
            expect_responses(cluster, then, f'after the upgrade from level {level} and a restart')

            use_everything(cluster, cluster.members[0])
            expect_one_state(cluster)
            written = history_of(cluster.members[0], 'whole')[0]['time']
            later = datetime.fromisoformat(written) - datetime.fromisoformat(then['history'][0]['time'])
            assert later < timedelta(minutes=15), f'the clock was not set back: {written}'
