"""Consul and a cluster of three members get the same requests, and must give the same responses."""
import json
import re
import time
from dataclasses import dataclass, field

import pytest

from e2e.consul.agents import Agent, ConsulCluster, index_of
from support.asking import Answer
from support.run import Run
from system.consul.drawing import Drawing, Drawn
from system.consul.others import consul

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

    def ask(self, drawn: Drawn) -> tuple[Answer, str]:
        body = self.filled(drawn.body.decode('latin-1')).encode('latin-1')
        answer = self.agent.ask(drawn.method, self.filled(drawn.target), body)
        if answer.ok and drawn.target == 'session/create':
            self.sessions.append(answer.json()['ID'])
        text = answer.body.decode('latin-1')
        for number, session in enumerate(self.sessions):
            text = text.replace(session, f'<s{number}>')
        if answer.ok and drawn.target.startswith(('session/list', 'session/node')):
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


def expect_index_fits(drawn: Drawn, answer: Answer, before: dict[str, Answer]) -> None:
    """Checks the rules of indexes that blocking queries rely on. Consul's own index may decrease."""
    if drawn.method != 'GET' or answer.status not in (200, 404) or 'X-Consul-Index' not in answer.headers:
        return
    last = before.get(drawn.target, answer)
    assert index_of(answer) >= index_of(last) + (answer.body != last.body), (drawn, last, answer)
    before[drawn.target] = answer
    if answer.ok and drawn.target.startswith('kv/') and not re.search('raw|keys|recurse', drawn.target):
        assert index_of(answer) == answer.json()[0]['ModifyIndex']


def compare_a_round(drawing: Drawing, theirs: Side, ours: Side) -> int:
    """Returns the number of requests. The round ends before a lock-delay could."""
    story: list[str] = []
    before: dict[str, Answer] = {}
    end = time.monotonic() + 30
    while len(story) < 150 and time.monotonic() < end:
        drawn = drawing.next()
        expected, (answer, told) = theirs.ask(drawn)[1], ours.ask(drawn)
        if 'Conflicting flags' in expected:  # Gavel differs here: it omits the token.
            expected = expected.replace('&token=t', '')
        story.append(f'{drawn.method} {drawn.target} {drawn.body!r}\n    {told}')
        assert told == expected, '\n'.join([*story[-12:], f'Consul says:\n    {expected}'])
        expect_index_fits(drawn, answer, before)
        drawing.sessions = len(ours.sessions)
        for key, index in re.findall(r'"Key":("[^"]*")[^}]*"ModifyIndex":(<i\d+>)', told):
            drawing.indexes[json.loads(key.encode('latin-1'))] = index
    for side in theirs, ours:
        side.clear()
        side.agent.call('DELETE', 'kv/?recurse')
    return len(story)


@pytest.mark.campaign
def test_the_answers_are_those_of_consul(run: Run) -> None:
    with ConsulCluster(run) as cluster, consul(cluster.folder) as real:
        theirs, ours = Side(real), Side(cluster.agent())
        requests, rounds, end = 0, 0, time.monotonic() + run.seconds
        while rounds < 12 or time.monotonic() < end:
            rounds += 1
            requests += compare_a_round(Drawing(run.chance, f'round-{rounds}/'), theirs, ours)
            if rounds % 4 == 0:
                cluster.lose_leader(spares_first=True)
                ours.agent.call('DELETE', 'kv/led')
        print(f'{requests} requests, {rounds // 4} leaders were killed')
