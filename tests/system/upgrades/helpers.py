"""Reads the data that the binaries of frozen levels wrote. `keep` describes and creates it."""
import contextlib
import http.client
import json
import re
import subprocess
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from e2e.upgrades.helpers import read_with_history
from support.access import Caller, socket_of
from support.asking import ask
from support.cluster import Cluster
from support.member import Member
from support.run import Run

FIRST_LEVEL_WITH_ACCESS = 3
FIRST_LEVEL_WITH_CONSUL = 6
# A leader alone accepted writes to these keys, and was killed. The next leader filled the slots otherwise.
SUPERSEDED = 'unacknowledged/superseded'
# The last leader alone accepted writes to these keys. They take effect if it is in the next leader's quorum.
UNDECIDED = 'unacknowledged/undecided'
UNACKNOWLEDGED_WRITES = 3
# The values have the same size, so the usage of quotas does not depend on the outcome.
OLD_VALUE, UNACKNOWLEDGED_VALUE = b'old', b'new'
LAST_LEADER = 'n2'


def file_of(level: int) -> Path:
    return Path(__file__).with_name('kept-directories') / f'{level}.tar.xz'


def clock_at(run: Run, time: str) -> dict[str, str]:
    """Sets the clock back, because key history is kept for only 30 days and the archive grows older."""
    ago = datetime.now(timezone.utc) - datetime.fromisoformat(time)
    return {'LD_PRELOAD': str(run.programs / 'wall-clock.so'),
            'GAVEL_SECONDS_AGO': str(int(ago.total_seconds()))}


def targets_under(prefix: str) -> list[str]:
    return [f'/v1/config/{prefix}/{number}' for number in range(UNACKNOWLEDGED_WRITES)]


def consul_port_of(member: Member) -> int:
    return member.port + 1_100


def listen_for_features(member: Member, level: int) -> None:
    if level >= FIRST_LEVEL_WITH_ACCESS:
        member.set_option('socket', str(socket_of(member)))
    if level >= FIRST_LEVEL_WITH_CONSUL:
        member.set_option('consul-listen', f'127.0.0.1:{consul_port_of(member)}')


def consul(member: Member, method: str, target: str, body: object = None) -> Any:
    with contextlib.closing(http.client.HTTPConnection(member.address, consul_port_of(member), 30)) as link:
        response = ask(link, method, f'/v1/{target}', b'' if body is None else json.dumps(body).encode())
    assert response.ok, f'{method} {target}: {response}'
    return response.json()


def read_responses(member: Member, level: int) -> dict[str, Any]:
    """Returns what the member reports of all the data that a cluster of this level was given."""
    responses = read_with_history(member)
    responses['keys'] = [each for each in responses['keys'] if not each['key'].startswith(UNDECIDED)]
    if level >= FIRST_LEVEL_WITH_ACCESS:
        root = Caller(member, is_at_socket=True)
        for each in 'policies', 'identities', 'tokens':
            responses[each] = root.call('GET', f'access/{each}')[each]
    if level >= FIRST_LEVEL_WITH_CONSUL:
        responses['consul_keys'] = consul(member, 'GET', 'kv/consul/?recurse')
        responses['consul_sessions'] = consul(member, 'GET', 'session/list')
    return responses


def with_stars(responses: dict[str, Any]) -> dict[str, Any]:
    """Up to level 8, binaries showed a rule for all names with an empty name. This build shows `*`."""
    return dict(json.loads(re.sub(r'"(config|locks)": ""', r'"\1": "*"', json.dumps(responses))))


def write_idempotently(member: Member, name: str) -> list[Any]:
    """Sends the same writes at each call: one with a plain key, and one with a key in the sequenced form."""
    return [Caller(member).call('PUT', f'config/retried/{name}', 1, Idempotency_Key=key)
            for key in (name, f'gavel-seq.{name:-<16}.1.0')]


def inspect(run: Run, *inputs: str) -> Any:
    """Returns the report of `gaveld recover`, which changes nothing."""
    return json.loads(subprocess.check_output([run.programs / 'gaveld', 'recover', '-o', 'json', *inputs]))


def expect_unequal_unapplied_tails(cluster: Cluster) -> None:
    """Each log has chosen entries that its state lacks, then entries that are not known to be chosen."""
    report = inspect(cluster.run, *(f'--data-dir={each.directory}' for each in cluster.members))
    found = {each['name']: each for each in report['directories']}
    for name, each in found.items():
        assert each['state']['slot'] < each['log']['chosen'] < each['log']['accepted'], (name, each)
    first, second, third = (found[each.name]['log'] for each in cluster.members)
    assert first['promised'] < second['promised'] and first['accepted'] < third['chosen'], found
    assert second['accepted'] >= third['accepted'] + UNACKNOWLEDGED_WRITES, found
