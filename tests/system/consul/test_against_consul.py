"""Consul and a cluster of three members get the same requests, and must give the same responses."""
import json
import re
import time
from dataclasses import dataclass, field

import pytest

from e2e.consul.agents import Agent, ConsulCluster, index_of
from support.asking import Answer, await_that
from support.run import Run
from system.consul.random_requests import RequestGenerator, Request
from system.consul.servers import consul

FIELDS = ['Content-Type', 'Allow', 'X-Consul-Knownleader']
INDEX = r'((?:Create|Modify)Index": ?|current modify index | != |cas=)(\d\d+|[2-9])\b'


@dataclass
class Side:
    """Ids and indexes differ between the servers, so each side numbers its own in order of appearance."""
    agent: Agent
    sessions: list[str] = field(default_factory=list)
    indexes: list[str] = field(default_factory=list)

    def filled(self, text: str) -> str:
        told = {'s': self.sessions, 'i': self.indexes}
        return re.sub(r'<([si])(\d+)>', lambda found: told[found[1]][int(found[2])], text)

    def numbered(self, index: re.Match[str]) -> str:
        if index[2] not in self.indexes:
            self.indexes.append(index[2])
        return f'{index[1]}<i{self.indexes.index(index[2])}>'

    def ask(self, request: Request) -> tuple[Answer, str]:
        body = self.filled(request.body.decode('latin-1')).encode('latin-1')
        answer = self.agent.ask(request.method, self.filled(request.target), body)
        if answer.ok and request.target == 'session/create':
            self.sessions.append(answer.json()['ID'])
        text = answer.body.decode('latin-1')
        for number, session in enumerate(self.sessions):
            text = text.replace(session, f'<s{number}>')
        if answer.ok and request.target.startswith(('session/list', 'session/node')):
            ids = [each['ID'] for each in answer.json()]
            assert ids == sorted(ids)
            text = str(sorted(re.findall(r'\{.*?\}', text)))
        fields = [answer.headers.get(name) for name in FIELDS]
        has_index = 'X-Consul-Index' in answer.headers
        return answer, f'{answer.status} {fields} {has_index} {re.sub(INDEX, self.numbered, text)}'

    def clear(self) -> None:
        for session in self.sessions:
            self.agent.call('PUT', f'session/destroy/{session}')
        self.sessions, self.indexes = [], []


def expect_valid_index(request: Request, answer: Answer, before: dict[str, Answer]) -> None:
    """Checks the rules of indexes that blocking queries rely on. Consul's own index may decrease."""
    if request.method != 'GET' or answer.status not in (200, 404) or 'X-Consul-Index' not in answer.headers:
        return
    last = before.get(request.target, answer)
    assert index_of(answer) >= index_of(last) + (answer.body != last.body), (request, last, answer)
    before[request.target] = answer
    if answer.ok and request.target.startswith('kv/') and not re.search('raw|keys|recurse', request.target):
        assert index_of(answer) == answer.json()[0]['ModifyIndex']


def compare_a_round(generator: RequestGenerator, theirs: Side, ours: Side) -> int:
    """Returns the number of requests. The round ends before a lock-delay could."""
    transcript: list[str] = []
    before: dict[str, Answer] = {}
    end = time.monotonic() + 30
    while len(transcript) < 150 and time.monotonic() < end:
        request = generator.next()
        expected, (answer, told) = theirs.ask(request)[1], ours.ask(request)
        if 'Conflicting flags' in expected:  # Gavel differs here: it omits the token.
            expected = expected.replace('&token=t', '')
        transcript.append(f'{request.method} {request.target} {request.body!r}\n    {told}')
        assert told == expected, '\n'.join([*transcript[-12:], f'Consul says:\n    {expected}'])
        expect_valid_index(request, answer, before)
        generator.sessions = len(ours.sessions)
        for key, index in re.findall(r'"Key":("[^"]*")[^}]*"ModifyIndex":(<i\d+>)', told):
            generator.indexes[json.loads(key.encode('latin-1'))] = index
    for side in theirs, ours:
        side.clear()
        side.agent.call('DELETE', 'kv/?recurse')
    return len(transcript)


@pytest.mark.campaign
def test_the_responses_match_those_of_consul(run: Run) -> None:
    with ConsulCluster(run) as cluster, consul(cluster.folder) as real:
        theirs, ours = Side(real), Side(cluster.agent())
        requests, rounds, end = 0, 0, time.monotonic() + run.seconds
        while rounds < 12 or time.monotonic() < end:
            rounds += 1
            requests += compare_a_round(RequestGenerator(run.chance, f'round-{rounds}/'), theirs, ours)
            if rounds % 4 == 0:
                cluster.lose_leader(spares_first=True)
                ours.agent.call('DELETE', 'kv/led')
        print(f'{requests} requests, {rounds // 4} leaders were killed')


def registrations_through_an_expiry(agent: Agent) -> list[object]:
    def states() -> dict[str, tuple[str, str]]:
        checks = agent.call('GET', 'agent/checks')
        return {name: (check['Status'], check['Output']) for name, check in checks.items()}

    service = {'Name': 'web', 'Address': '127.0.0.1', 'Port': 80, 'Check': {'TTL': '4s', 'Status': 'passing'},
               'TaggedAddresses': {'public': {'Address': 'web.example', 'Port': 443}}}
    agent.call('PUT', 'agent/service/register', service)
    agent.call('PUT', 'agent/check/register', {'Name': 'beat', 'TTL': 4_000_000_000})
    agent.call('PUT', 'agent/check/warn/beat?note=slow')
    seen: list[object] = [states(), agent.call('GET', 'agent/services')]
    await_that('both have expired', lambda: {status for status, _ in states().values()} == {'critical'})
    seen.append(states())
    agent.call('PUT', 'agent/service/register', service)
    agent.call('PUT', 'agent/check/pass/beat')
    seen.append(states())
    refused = agent.ask('PUT', 'agent/check/register', {'Name': 'never', 'TTL': '0s'})
    return [*seen, refused.status, refused.body]


def test_services_and_ttl_checks_match_those_of_consul(run: Run) -> None:
    with ConsulCluster(run) as cluster, consul(cluster.folder) as real:
        assert registrations_through_an_expiry(cluster.agent()) == registrations_through_an_expiry(real)
