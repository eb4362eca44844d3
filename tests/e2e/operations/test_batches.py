"""The requests of a batch are routed, authorised and audited one by one, and none delays another."""
import http.client
import json
from typing import Any, NamedTuple

import pytest

from support.access import AccessCluster, Caller
from support.asking import await_that
from support.cluster import Cluster


class Part(NamedTuple):
    index: int
    status: int
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)


def request(method, target, body=b'', **fields):
    lines = [f'{method} /v1/{target} HTTP/1.1', f'Content-Length: {len(body)}',
             *(f'{name.replace("_", "-")}: {value}' for name, value in fields.items())]
    return '\r\n'.join([*lines, '', '']).encode() + body


def send(connection, *requests, **fields):
    fields['Content-Type'] = 'application/http'
    connection.request('POST', '/v1/batch', b''.join(requests), fields)
    return connection.getresponse()


def next_part(response):
    status = int(response.readline().split()[1])
    fields = http.client.parse_headers(response)
    return Part(int(fields['Gavel-Part']), status, response.read(int(fields.get('Content-Length', 0))))


def run_batch(connection, *requests, **fields):
    response = send(connection, *requests, **fields)
    assert response.status == 200, response.read()
    parts = sorted(next_part(response) for _ in requests)
    assert response.read() == b'' and [part.index for part in parts] == list(range(len(requests)))
    return parts


@pytest.mark.smoke
def test_each_part_has_its_own_result_and_none_waits_for_another(run):
    with Cluster(run) as cluster:
        cluster.start()
        member = cluster.members[1]
        connection = member.connect()
        large = bytes(range(256)) * 2048
        puts = [request('PUT', f'config/k{number}', b'%d' % number, Idempotency_Key=number)
                for number in range(255)]
        first = run_batch(connection, *puts, request('PUT', 'config/large', large))
        assert {part.status for part in first} == {201}
        assert run_batch(connection, *puts) == first[:255]

        parts = run_batch(connection, request('GET', 'config/k7'), request('GET', 'config/large'),
                          request('GET', 'config/none'), request('PUT', 'locks/a?ttl=9s&wait=1s'),
                          request('GET', 'config/k1?wait=1s', If_None_Match='*'),
                          request('HEAD', 'config/k1'), request('GET', 'watch?prefix='),
                          request('POST', 'batch', puts[0]))
        assert [part.status for part in parts] == [200, 200, 404, 400, 400, 400, 400, 400]
        assert (parts[0].body, parts[1].body) == (b'7', large)

        before = member.metric('process_resident_memory_bytes')
        response = send(connection, *[request('GET', 'config/large')] * 256)
        assert next_part(response).body == large
        assert member.metric('process_resident_memory_bytes') - before < 128 * len(large)
        assert all(next_part(response).body == large for _ in range(255)) and response.read() == b''

        # The first part is answered only after the write that follows the second part's response.
        revision = member.ask('PUT', '/v1/config/late', b'old').json()['revision']
        sock = connection.sock
        response = send(connection, request('GET', f'config/late?min_revision={revision + 20}'),
                        request('GET', 'config/k2'))
        assert next_part(response) == (1, 200, b'2')
        run_batch(member.connect(), *[request('PUT', 'config/late', b'new')] * 20)
        assert next_part(response) == (0, 200, b'new') and response.read() == b''
        assert run_batch(connection, request('GET', 'config/k3'))[0].body == b'3' and connection.sock is sock

        refused = send(connection, request('PUT', 'config/not', b'x'), b'GET /v1/config/a HTTP/1.1\r\n')
        assert refused.status == 400 and member.ask('GET', '/v1/config/not').status == 404


def test_a_part_has_the_identity_and_address_of_its_batch_and_its_own_audit_record(run):
    with AccessCluster(run, size=1, options=['--trusted-proxies=127.0.0.0/8']) as cluster:
        file = cluster.folder / 'audit'
        cluster.members[0].options += [f'--audit-file={file}', '--audit-writes=true']
        cluster.deny_by_default()
        app = cluster.enrol('app', {'config': 'app/', 'allow': ['write']}, rate=3)
        admin = cluster.enrol('admin', is_operator=True)
        forged = {'Authorization': f'Bearer {admin.token}', 'X_Forwarded_For': '192.0.2.66'}
        requests = [request('PUT', 'config/app/a', b'1', X_Request_Id='allowed', **forged),
                    request('PUT', 'config/b', b'1', X_Request_Id='denied', **forged)]

        parts = run_batch(app.connect(), *requests, **app.fields(), **{'X-Forwarded-For': '192.0.2.7'})

        assert [part.status for part in parts] == [201, 403]
        await_that('both are audited',
                   lambda: all(f'"{id}"' in file.read_text() for id in ('allowed', 'denied')))
        records = {each['request_id']: (each['event'], each['identity'], each['address'])
                   for each in map(json.loads, file.read_text().splitlines())}
        assert records['allowed'] == ('write', 'app', '192.0.2.7')
        assert records['denied'] == ('refusal', 'app', '192.0.2.7')
        assert [part.status for part in run_batch(Caller(app.member).connect(), *requests)] == [403, 403]
        limited = run_batch(app.connect(), *[requests[0]] * 200, **app.fields())
        assert sum(part.status == 429 for part in limited) > 100
