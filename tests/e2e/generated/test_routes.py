"""Checks every operation of docs/openapi.yaml. One that cannot be sent needs an entry below."""
import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

import pytest

from e2e.generated.scene import (EMPTY, MISTYPED, WRONG, Exceptions, Scene, Spelling, has_name,
                                 started_scene)
from support.run import Run

# These parameters and fields hold text, but no name.
OTHER_TEXTS = {'cursor', 'reason', 'author', 'wait', 'ttl', 'leave_after', 'since', 'last_event_id',
               'heartbeat', 'lock_delay', 'session_name', 'content_type', 'encoding', 'client_address',
               'peer_address', 'incarnation', 'note', 'grace', 'jwt', 'audience', 'token_ttl', 'certificates',
               'file', 'openSession name', 'setIssuer issuer', 'Gavel-Author', 'Gavel-Reason', 'Gavel-Levels',
               'Idempotency-Key', 'If-Match', 'If-None-Match', 'Prefer', 'Keep-Type', 'keys_url', 'keys_ca',
               'revision', 'to_revision', 'if_as_at', 'at', 'until', 'from', 'to',
               'Queue-For', 'applyTree value', 'name_claim', 'once', 'every', 'offset', 'match'}

# These are values for parameters: of one operation, of those under a path, or of all.
SAMPLES = {
    'key': '<key>', 'prefix': '<tree>', 'session': '<session>', 'lock': '<lock>', 'locks': '<locks>',
    'identity': '<identity>', 'Gavel-Lock': '<lock>;token=<fence>', 'realm': 'config', 'verb': 'read',
    'locks name': '<lock>', 'locks prefix': '<locks>', 'sessions id': '<session>', 'members id': '<spare_id>',
    'promoteMember id': '<learner_id>', 'demoteMember id': '<voter_id>', 'policies name': '<unused_policy>',
    'identities name': '<identity>', 'issuers name': '<issuer>', 'tokens id': '<token>', 'can name': '<key>',
    'runs name': '<job>', 'runs prefix': '<locks>',
    'getRevision at': '<revision>', 'getDiff from': '<revision>',
    'putKey key': '<new>', 'setTag name': '<new>', 'removeTag name': '<tag>'}

# An operation, or one of its inputs, needs this further query.
NEEDS = {'releaseLock {name}': 'token=<fence>', 'explainLock ?session': 'token=<fence>'}

OPERATIONS = [{'put': {'key': '<new>', 'value': 3, 'session': '<session>'}}, {'get': {'key': '<key>'}}]
# Each name in the schema of a body must be in one of its samples. The first one is the default.
BODIES: dict[str, list[Any]] = {
    'acquireLock': [{'session': '<session>'}], 'putKey': [3], 'setSchema': [{'type': 'integer'}],
    'acquireLocks': [{'session': '<session>', 'locks': [{'name': '<new>'}]}],
    'rollBack': [{'key': '<key>', 'to_revision': '<revision>'},
                 {'prefix': '<tree>', 'to_revision': '<revision>', 'except': ['<key>']}],
    'transact': [{'then': [{'delete': {'key': '<key>'}}], 'else': [{'delete': {'key': '<key>'}}]},
                 {'if': [{'key': '<key>', 'exists': True},
                         {'lock': '<lock>', 'token': '<fence>', 'session': '<session>'}],
                  'then': OPERATIONS},
                 {'if': [{'key': 'none', 'exists': True}], 'else': OPERATIONS}],
    'applyTree': [{'prefix': '<tree>', 'keys': [{'key': '<new>', 'value': '3'}]}],
    'setQuotaOfPrefix': [{'keys': 5}], 'updateMember': [{'peer_address': '127.0.0.1:2'}],
    'addMember': [{'name': '<new>', 'peer_address': '127.0.0.1:2', 'role': 'learner'}],
    'replaceVoters': [{'voters': [1, 2, 3, 4]}, {'voters': [1, 2, 99]}], 'inviteMember': [{'name': '<new>'}],
    'createToken': [{'identity': '<identity>'}], 'watchMany': [{'prefixes': ['<tree>'], 'keys': ['<key>']}],
    'setPolicy': [{'rules': [{'config': '<tree>', 'allow': ['read']},
                             {'locks': '<locks>', 'allow': ['read']}]},
                  {'name': '<unused_policy>', 'rules': []}],
    'setIdentity': [{'policies': ['<policy>']}, {'name': '<identity>', 'policies': []}],
    'setIssuer': [{'rules': [{'identity': '<identity>', 'claims': {'sub': 'job'}}]}, {'name': '<issuer>'},
                  {'grants': [{'policy': '<policy>', 'claims': {'groups': 'a'}}]}]}

ACCEPTED = Exceptions({
    'Its job is to create the name.': ([MISTYPED], [
        'putKey {key}', 'transact then.put.key', 'transact else.put.key', 'acquireLock {name}',
        'acquireLocks locks.name', 'addMember name', 'inviteMember name', 'setPolicy {name}',
        'setIdentity {name}', 'setIssuer {name}', 'applyTree prefix', 'applyTree keys.key', 'setTag {name}']),
    'It is about keys, locks or identities that may be created later.': ([MISTYPED], [
        'setSchema {prefix}', 'setQuotaOfPrefix {prefix}', 'explainLock {name}',
        'watch ?key', 'watchMany keys', 'streamEvents ?key', 'getPulse ?key', 'getPulse ?lock',
        'getRevision ?key']),
    'It is a prefix that selects: it may match nothing, and the empty one matches all.': ([MISTYPED, EMPTY], [
        'listKeys ?prefix', 'listLocks ?prefix', 'watch ?prefix', 'watch ?locks', 'streamEvents ?prefix',
        'streamEvents ?locks', 'getPulse ?prefix', 'getPulse ?locks', 'explainAccess ?name',
        'setPolicy rules.config', 'setPolicy rules.locks', 'watchMany prefixes',
        'getRevision ?prefix', 'getLog ?prefix', 'getDiff ?prefix', 'listDeletedKeys ?prefix',
        'listTags ?prefix', 'listJobs ?prefix']),
    'The response reports that it is absent; a condition would have made that a failure.': ([MISTYPED], [
        'transact then.get.key', 'transact else.get.key', 'transact then.delete.key',
        'transact else.delete.key']),
    'The identity may have been removed since.': ([MISTYPED], ['getLog ?identity']),
    'The stream follows a session that may have just expired.': ([MISTYPED], ['getPulse ?session']),
})


@dataclass
class Request:
    method: str
    target: str
    headers: dict[str, str]
    body: bytes | None


def fields_of(value: Any, path: str = '') -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for name, each in value.items():
            yield from fields_of(each, f'{path}.{name}'.lstrip('.'))
    elif isinstance(value, list):
        for each in value:
            yield from fields_of(each, path)
    else:
        yield path, value


@dataclass
class Operation:
    name: str
    method: str
    path: str
    # An input is written as {name} in the path, ?name in the query, name: in a header, or a.b in the body.
    texts: list[str] = field(default_factory=list)
    required: list[str] = field(default_factory=list)
    has_dry_run: bool = False

    def sample(self, term: str) -> str:
        name = term.strip('{}?:')
        for scope in self.name, *reversed(self.path.split('/')):
            if (key := f'{scope} {name}'.strip()) in SAMPLES:
                return SAMPLES[key]
        pytest.fail(f'add a value for `{self.name} {name}` to SAMPLES, or list it in OTHER_TEXTS')

    def names(self) -> Iterator[str]:
        for term in self.texts:
            name = term.strip('{}?:').split('.')[-1]
            if not OTHER_TEXTS & {name, f'{self.name} {name}'}:
                yield term

    def body_with(self, term: str) -> Any:
        bodies = BODIES.get(self.name, [None])
        if not term or term != term.strip('{}?:'):
            return bodies[0]
        for body in bodies:
            if any(path == term and has_name(str(value)) for path, value in fields_of(body)):
                return body
        pytest.fail(f'add a body with `{term}` for {self.name} to BODIES, or list it in OTHER_TEXTS')

    def request(self, scene: Scene, term: str = '', spell: Spelling = str, body: Any = None) -> Request:
        def filled(value: Any, path: str) -> Any:
            if isinstance(value, dict):
                return {name: filled(each, f'{path}.{name}'.lstrip('.')) for name, each in value.items()}
            if isinstance(value, list):
                return [filled(each, path) for each in value]
            if not isinstance(value, str):
                return value
            text = scene.fill(value, spell if path == term else str)
            return text if has_name(value) or text == value else int(text)

        path, query, headers = self.path, [scene.fill(NEEDS.get(f'{self.name} {term}', ''))], {}
        for each in dict.fromkeys([*self.required, term]):
            if each == each.strip('{}?:'):
                continue
            value = scene.fill(self.sample(each), spell if each == term else str)
            if each.startswith('?'):
                query.append(f'{each[1:]}={quote(value)}')
            elif each.endswith(':'):
                headers[each[:-1]] = value
            else:
                path = path.replace(each, quote(value))
        body = filled(body or self.body_with(term), '')
        if self.name == 'setIssuer':
            body = {**scene.issuer, **body}
        return Request(self.method, f'{path}?{"&".join(filter(None, query))}', headers,
                       None if body is None else json.dumps(body).encode())


def find_operations(document: Any) -> Iterator[Operation]:
    def resolved(part: Any) -> Any:
        while '$ref' in part:
            _, *steps = part['$ref'].split('/')
            part = document
            for step in steps:
                part = part[step]
        return part

    def texts_in(schema: Any, path: str) -> Iterator[str]:
        if not isinstance(schema, dict):
            return
        schema = resolved(schema)
        for kind in 'oneOf', 'anyOf', 'allOf':
            for each in schema.get(kind, []):
                yield from texts_in(each, path)
        for name, each in schema.get('properties', {}).items():
            yield from texts_in(each, f'{path}.{name}'.lstrip('.'))
        yield from texts_in(schema.get('items'), path)
        if path and 'string' in schema.get('type', '') and 'enum' not in schema:
            yield path

    for path, item in document['paths'].items():
        for method in (each for each in item if each != 'parameters'):
            described = item[method]
            operation = Operation(described['operationId'], method.upper(), path)
            for each in map(resolved, [*item.get('parameters', []), *described.get('parameters', [])]):
                term = {'path': '{%s}', 'query': '?%s', 'header': '%s:'}[each['in']] % each['name']
                operation.texts += [term] if each['in'] == 'path' else texts_in(each['schema'], term)
                operation.required += [term] if each.get('required') else []
                operation.has_dry_run |= term == '?dry_run'
            content = resolved(described.get('requestBody', {})).get('content', {})
            operation.texts += texts_in(content.get('application/json', {}).get('schema'), '')
            operation.texts = list(dict.fromkeys(operation.texts))
            yield operation


def verdict_of(scene: Scene, request: Request, more: str = '') -> str:
    """Returns 'ok' or the reason for the refusal."""
    connection = scene.root.connect()
    connection.request(request.method, (request.target + more).replace('?&', '?').rstrip('?'), request.body,
                       {'Content-Type': 'application/json', **request.headers})
    with connection.getresponse() as response:
        assert response.status < 500, request
        if response.status >= 400:
            problem = json.load(response)
            return str(problem.get('reason', problem['code']))
        body = json.load(response) if response.headers['Content-Type'] == 'application/json' else {}
    fields = body if isinstance(body, dict) else {}
    # A membership plan and a transaction report a refusal with 200.
    if fields.get('verdict', 'safe') != 'safe':
        return str(fields['reasons'][0]['code']).replace('no-such-member', 'member-not-found')
    is_unmet = fields.get('succeeded') is False and b'"else"' not in (request.body or b'')
    return 'condition' if is_unmet else 'ok'


def test_each_route_refuses_a_wrong_name_and_changes_nothing(run: Run) -> None:
    with started_scene(run) as scene:
        inputs = {f'{operation.name} {term}': (operation, term)
                  for operation in find_operations(scene.root.call('GET', '/openapi.json'))
                  for term in operation.names()}
        assert len(inputs) > 70 and not ACCEPTED.unknown(inputs)
        faults = []
        for title, (operation, term) in inputs.items():
            for kind, spell in ACCEPTED.refused_by(title).items():
                if verdict_of(scene, operation.request(scene, term, spell)) == 'ok':
                    faults.append(f'{title}, {kind}: accepted')
            if changes := scene.changes():
                faults.append(f'{title}: a wrong name changed the state: {changes}')
                scene.reset()
            # This shows that only the name was wrong.
            if (verdict := verdict_of(scene, operation.request(scene, term))) != 'ok':
                faults.append(f'{title} cannot be exercised; see SAMPLES, NEEDS and BODIES: {verdict}')
            scene.reset()
        assert not faults, '\n'.join(faults)


def test_each_dry_run_changes_nothing_and_has_the_verdict_of_the_real_run(run: Run) -> None:
    with started_scene(run) as scene:
        faults = []
        for operation in find_operations(scene.root.call('GET', '/openapi.json')):
            if not operation.has_dry_run:
                continue
            cases = [('', str, body) for body in BODIES.get(operation.name, [None])]
            cases += [(term, spell, None) for term in operation.names() for spell in WRONG.values()]
            verdicts = set()
            for case in cases:
                request = operation.request(scene, *case)
                dry = verdict_of(scene, request, '&dry_run=true')
                if changes := scene.changes():
                    faults.append(f'{request}: the dry run changed the state: {changes}')
                verdicts.add(real := verdict_of(scene, request))
                if dry != real:
                    faults.append(f'{request}: dry {dry}, real {real}')
                scene.reset()
            if 'ok' not in verdicts:
                faults.append(f'{operation.name} cannot be exercised; see SAMPLES and BODIES: {verdicts}')
        assert not faults, '\n'.join(faults)
