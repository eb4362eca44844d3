"""Provides a well-formed request for each operation in the OpenAPI document that a member serves."""
import re
from dataclasses import dataclass

from support.access import Caller
from support.asking import Answer

BODIES: dict[str, object] = {
    'acquireLock': {'session': 's1'}, 'acquireLocks': {'ttl': '9s', 'locks': [{'name': 'x'}]},
    'transact': {'then': [{'put': {'key': 'x', 'value': 1}}]}, 'rollBack': {'key': 'x', 'to_revision': 0},
    'setQuota': {'keys': 9}, 'setQuotaOfPrefix': {'keys': 9}, 'replaceVoters': {'voters': [1, 2]},
    'addMember': {'name': 'n9', 'peer_address': '127.0.0.1:1'}, 'createToken': {'identity': 'x'},
    'updateMember': {'peer_address': '127.0.0.1:1'}, 'inviteMember': {'name': 'n9'},
    'watchMany': {'prefixes': ['']},
    'applyTree': {'prefix': 'x/', 'keys': [{'key': 'x', 'value': '1'}]},
    'setIssuer': {'issuer': 'https://issuer.example', 'audience': 'gavel',
                  'rules': [{'identity': 'job-${sub}'}],
                  'keys': {'keys': [{'kty': 'OKP', 'crv': 'Ed25519',
                                     'x': '11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo'}]}}}
QUERIES = {'releaseLock': '?token=1', 'getHistory': '?key=x', 'eraseHistory': '?key=x',
           'getRevision': '?at=0', 'getDiff': '?from=0',
           'setTag': '?prefix=x/', 'removeTag': '?prefix=x/',
           'watch': '?prefix=&wait=25s', 'streamEvents': '?prefix=',
           'listTokens': '?identity=socket', 'explainAccess': '?identity=socket&realm=config&verb=read'}


@dataclass
class Operation:
    name: str
    method: str
    target: str
    body: object

    def ask(self, caller: Caller) -> Answer:
        return caller.ask(self.method, self.target, self.body)


def guarded_operations(caller: Caller, session: str) -> list[Operation]:
    """Returns all operations that need a permission. The session belongs to another identity."""
    found = []
    for path, item in caller.call('GET', '/openapi.json')['paths'].items():
        which = session if 'sessions' in path else 16 * 'f' if 'tokens' in path else '3'
        target = re.sub(r'\{\w+\}', 'x', path.replace('{id}', which))
        for method, operation in item.items():
            if method == 'parameters' or operation['x-needs'] == 'Nothing.':
                continue
            name = operation['operationId']
            query = '?verbose' if operation['x-needs'].startswith('Nothing') else QUERIES.get(name, '')
            body = BODIES.get(name, {}) if 'requestBody' in operation else None
            found.append(Operation(name, method.upper(), target + query, body))
    assert len(found) > 50
    return found


def expect_all_refused(operations: list[Operation], caller: Caller, status: int) -> None:
    answers = {each.name: each.ask(caller) for each in operations}
    assert not (wrong := {name: each for name, each in answers.items() if each.status != status}), wrong
