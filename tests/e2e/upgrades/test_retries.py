"""A write with an idempotency key is executed once, whichever binary and format level its retry meets."""
import json
import signal
from collections.abc import Callable
from dataclasses import dataclass
from itertools import permutations

from e2e.upgrades.state import history_of
from e2e.upgrades.usage import (JSON, call, change_binary, expect_one_state, finalise_upgrade, start_at_level,
                                start_mixed)
from support.asking import Answer
from support.cluster import Cluster
from support.levels import PREVIOUS, gaveld_of
from support.member import Member
from support.run import Run


def plain_key(name: str) -> str:
    return name


def sequenced_key(name: str, sequence: int = 1) -> str:
    return f'gavel-seq.{name:_<16}.{sequence}.0'


KEY_KINDS: list[Callable[[str], str]] = [plain_key, sequenced_key]


@dataclass
class Write:
    """Records a request that has been executed, and its response."""
    request: tuple[str, str, bytes, dict[str, str]]
    response: Answer

    def expect_same_response_from(self, member: Member) -> None:
        retried = member.ask(*self.request)
        assert retried.status == self.response.status, (self, retried)
        for field in {'id', 'token'} & set(self.response.json()) or {'revision'}:
            assert retried.json()[field] == self.response.json()[field], (self, retried)


def write(member: Member, method: str, target: str, body: object, headers: dict[str, str]) -> Write:
    request = method, f'/v1/{target}', b'' if body is None else json.dumps(body).encode(), {**JSON, **headers}
    response = member.ask(*request)
    assert response.ok, (request, response)
    return Write(request, response)


def write_every_kind(member: Member, key_of: Callable[[str], str]) -> list[Write]:
    name = f'{member.name}-{key_of.__name__}'
    token = call(member, 'PUT', f'locks/{name}?ttl=1h')['token']
    before = call(member, 'PUT', f'config/{name}/old', 1)['revision']
    fenced = {'Gavel-Lock': f'{name};token={token}'}
    requests: list[tuple[str, str, object, dict[str, str]]] = [
        ('PUT', f'config/{name}/new', 1, {'If-None-Match': '*', **fenced}),
        ('DELETE', f'config/{name}/old', None, {'If-Match': f'"{before}"'}),
        ('POST', 'transactions', {'then': [{'put': {'key': f'{name}/k', 'value': 1}}]}, {}),
        ('POST', 'rollback', {'prefix': f'{name}/', 'to_revision': before}, {}),
        ('DELETE', f'config/{name}?recursive=true', None, {}),
        ('POST', 'sessions', {'ttl': '1h'}, {}),
        ('PUT', f'locks/{name}/one?ttl=1h', None, {}),
        ('POST', 'locks', {'ttl': '1h', 'locks': [{'name': f'{name}/several'}]}, {}),
        ('DELETE', f'locks/{name}?token={token}', None, {}),
        ('PUT', f'schemas/{name}/', {'type': 'integer'}, {}),
        ('PUT', f'quotas/{name}/', {'keys': 10}, {})]
    return [write(member, method, target, body, {**headers, 'Idempotency-Key': key_of(f'{name}-{number}')})
            for number, (method, target, body, headers) in enumerate(requests)]


def upgrade(cluster: Cluster) -> None:
    program = cluster.run.programs / 'gaveld'
    for member in cluster.members:
        if member.gaveld != program:
            change_binary(cluster, member, program)
    finalise_upgrade(cluster, PREVIOUS)


def test_a_retry_is_not_executed_by_the_other_binary_or_after_the_upgrade(run: Run) -> None:
    with Cluster(run) as cluster:
        start_mixed(cluster, gaveld_of(PREVIOUS), run.programs / 'gaveld', gaveld_of(PREVIOUS))
        writes: list[Write] = []
        for first, second in permutations(cluster.members[:2]):
            for key_of in KEY_KINDS:
                for each in write_every_kind(first, key_of):
                    each.expect_same_response_from(second)
                    writes.append(each)
        expect_one_state(cluster)

        upgrade(cluster)

        for each in writes:
            each.expect_same_response_from(cluster.members[2])
        for end in signal.SIGKILL, signal.SIGTERM:
            cluster.stop(end)
            cluster.start()
            for each in writes:
                each.expect_same_response_from(cluster.members[0])
        expect_one_state(cluster)


def test_a_client_continues_its_sequence_across_the_upgrade(run: Run) -> None:
    with Cluster(run) as cluster:
        start_at_level(cluster, PREVIOUS)
        member = cluster.members[0]

        def put(sequence: int) -> Write:
            key = sequenced_key('client', sequence)
            return write(member, 'PUT', 'config/k', sequence, {'Idempotency-Key': key})

        writes = [put(1), put(2)]
        upgrade(cluster)
        writes += [put(3), put(4)]

        writes[-1].expect_same_response_from(member)
        assert member.ask(*writes[2].request).json()['code'] == 'idempotency-key-expired'
        for delayed in writes[:2]:
            response = member.ask(*delayed.request)
            assert response.ok or response.json()['code'] == 'idempotency-key-expired', response
        assert [each['value'] for each in history_of(member, 'k')] == [4, 3, 2, 1]
        expect_one_state(cluster)
