"""Every reader gets the stored bytes, and no writer changes a key's content type unasked."""
import base64
import contextlib
import http.client
import json
import subprocess
import uuid
from urllib.parse import urlencode

import pytest

from e2e.clients.driver import LANGUAGES, Driver, b64, endpoints_of
from e2e.models.values import BYTES, JSON, TEXT, draw_value
from support.access import AccessCluster
from support.asking import ask
from support.cluster import Cluster
from support.ports import free_ports

YAML = 'application/yaml'
LEVEL_OF_0_3_0 = 8
SAMPLES = [(b'{\r\n  "b": "\\u0061",\n  "a": 1.0\n}\n', JSON), (b'"80"', JSON), (b'gr\xfcn', 'text/plain'),
           (b'a: 1\nb: 2\n', YAML)]


class Store:
    def __init__(self, cluster, consul_port=0):
        self.cluster, self.ask = cluster, cluster.members[0].ask
        self.consul_port = consul_port

    def run(self, *words, input=b''):
        command = [self.cluster.run.programs / 'gavel', '--endpoint', endpoints_of(self.cluster), *words]
        return subprocess.run(command, input=input, capture_output=True, timeout=60)

    def gavel(self, *words, input=b''):
        ran = self.run(*words, input=input)
        assert ran.returncode == 0, ran
        return ran.stdout

    def lines(self, *words, input=b''):
        return [json.loads(line) for line in self.gavel('-o', 'jsonl', *words, input=input).splitlines()]

    def consul(self, method, target, body=b''):
        connection = http.client.HTTPConnection('127.0.0.1', self.consul_port, timeout=20)
        with contextlib.closing(connection):
            return ask(connection, method, target, body)

    def put(self, key, value, content_type):
        answer = self.ask('PUT', f'/v1/config/{key}', value, {'Content-Type': content_type})
        assert answer.ok, answer
        return answer.json()['revision']

    def stored(self, key):
        answer = self.ask('GET', f'/v1/config/{key}')
        return answer.body, answer.headers['Content-Type']

    def stream(self, target, count):
        with contextlib.closing(self.cluster.members[0].connect()) as connection:
            connection.request('GET', target)
            events = (json.loads(line[6:]) for line in connection.getresponse() if line.startswith(b'data:'))
            puts = (event for event in events if 'key' in event)
            return [next(puts) for _ in range(count)]


@pytest.fixture
def store(run):
    with Cluster(run, 1) as cluster:
        member = cluster.members[0]
        member.reserved += free_ports(1)
        member.options.append(f'--consul-listen=127.0.0.1:{member.reserved[-1]}')
        cluster.start_idle()
        yield Store(cluster, member.reserved[-1])


def decoded(items, field='value'):
    return [base64.b64decode(item[field] or '') for item in items]


def test_every_interface_returns_the_stored_bytes(store, run):
    drawn = [draw_value(run.chance) for _ in range(40)]
    values = SAMPLES + [(each.data, each.content_type) for each in drawn if len(each.data) < 10_000]
    wanted, count = [data for data, _ in values], len(values)
    keys = [f'v/{number:02}' for number in range(count)]
    since = store.put('start', b'', BYTES)
    for key, (data, content_type) in zip(keys, values):
        store.put(key, data, content_type)
    for data, content_type in reversed(values):
        store.put('past', data, content_type)
    gets = json.dumps({'then': [{'get': {'key': key}} for key in keys]}).encode()

    def exact(target, method='GET', body=b''):
        return store.ask(method, f'{target}values=base64', body).json()

    assert [store.stored(key) for key in keys] == values
    for name, items in {
        'meta': [exact(f'/v1/config/{key}?meta=true&') for key in keys],
        'list': exact('/v1/config?prefix=v/&')['items'],
        'history': exact('/v1/history?key=past&')['changes'],
        'diff': [exact(f'/v1/history?key={key}&from={since}&')['to'] for key in keys],
        'transaction': [each['get'] for each in exact('/v1/transactions?', 'POST', gets)['results']],
        'poll': exact(f'/v1/watch?prefix=v/&since={since}&wait=1s&')['events'],
        'replay': store.stream(f'/v1/watch?prefix=v/&since={since}&values=base64', count),
        'snapshot': store.stream('/v1/watch?prefix=v/&snapshot=true&values=base64', count),
        'events': store.stream(f'/v1/events?prefix=v/&since={since}&values=base64', count),
    }.items():
        assert decoded(items) == wanted, name

    assert decoded(store.consul('GET', '/v1/kv/v/?recurse').json(), 'Value') == wanted
    assert [store.consul('GET', f'/v1/kv/{key}?raw').body for key in keys] == wanted

    replay = ['watch', 'v/', f'--since={since}', f'--count={count}']
    snapshot = ['watch', 'v/', '--snapshot', '--count=1']
    assert [store.gavel('get', key) for key in keys[:10]] == wanted[:10]
    for watch in replay, snapshot:
        assert store.gavel('-o', 'value', *watch) == b''.join(data + b'\n' for data in wanted)
    assert b'"b": "\\u0061",' in store.gavel(*snapshot)
    for name, items in {
        'get': [store.lines('get', key)[0] for key in keys[:10]] + store.lines('ls', 'v/')[10:],
        'ls': json.loads(store.gavel('-o', 'json', 'ls', 'v/'), parse_int=str),
        'history': store.lines('history', 'past'),
        'txn': [each['get'] for each in store.lines('txn', '-', input=gets)[0]['results']],
        'watch': store.lines(*replay),
        'exec': store.lines(*snapshot, '--exec', '--', 'cat'),
    }.items():
        assert decoded(items, 'value_base64') == wanted, name
        assert items[0]['value']['b'] == 'a' and items[3]['value'] == 'a: 1\nb: 2\n', name

    for language in LANGUAGES:
        with Driver(store.cluster, language) as driver:
            driver.cache('v/', quiet=True)
            driver.send('watch', 'w', prefix='v/', since=str(since))
            for name, items in {
                'get': [driver.ask('get', key=key)['entry'] for key in keys[:10]],
                'transaction': [driver.ask('swap', key=key, old=b64(b'no'), new='')['entry']
                                for key in keys[:10]],
                'list': driver.ask('entries', prefix='v/')['entries'],
                'history': driver.ask('history', key='past')['changes'],
                'cache': driver.read()['entries'],
                'watch': [driver.take('revision', 'w')['changes'][0] for _ in keys],
            }.items():
                assert decoded(items) == wanted[:10 if name in ('get', 'transaction') else count], \
                    (language, name)


def test_streams_of_one_key_each_get_the_form_that_they_asked_for(store):
    with contextlib.ExitStack() as stack:
        responses = []
        for query in '', '&values=base64', '':
            connection = stack.enter_context(contextlib.closing(store.cluster.members[0].connect()))
            connection.request('GET', f'/v1/watch?key=k{query}')
            responses.append(connection.getresponse())
        store.put('k', b'[1]', JSON)
        shown = [json.loads(next(line for line in each if b'"key"' in line)[6:]) for each in responses]
    assert [event['value'] for event in shown] == [[1], b64(b'[1]'), [1]]


def writers(store, stack):
    """Returns functions that write bytes without a content type, and return whether that succeeded."""
    def transaction(key, value):
        put = {'key': key, 'value': b64(value), 'encoding': 'base64'}
        return store.run('txn', '-', input=json.dumps({'then': [{'put': put}]}).encode()).returncode == 0

    def imported(key, value):
        export = json.dumps([{'key': key, 'flags': 0, 'value': b64(value)}]).encode()
        return store.run('import', 'consul', '-', '--overwrite', '--allow-partial',
                         input=export).returncode == 0

    def curl(key, value):
        headers = {'Content-Type': 'application/x-www-form-urlencoded', 'Idempotency-Key': uuid.uuid4().hex}
        return store.ask('PUT', f'/v1/config/{key}', value, headers).ok

    found = {'put': lambda key, value: store.run('put', key, input=value).returncode == 0,
             'txn': transaction, 'import': imported, 'curl': curl,
             'http': lambda key, value: store.ask('PUT', f'/v1/config/{key}', value).ok}
    for language in LANGUAGES:
        driver = stack.enter_context(Driver(store.cluster, language))
        found[language] = lambda key, value, driver=driver: 'error' not in driver.ask(
            'put', key=key, value=b64(value))
        found[f'{language} transaction'] = lambda key, value, driver=driver: 'error' not in driver.ask(
            'swap', key=key, old=b64(store.stored(key)[0]), new=b64(value))
    return found


def test_every_writer_keeps_the_content_type_or_is_refused(store):
    with contextlib.ExitStack() as stack:
        for name, write in writers(store, stack).items():
            for content_type, value, is_valid in [
                    (JSON, b'{"a":2,}', False), (JSON, b'\xef\xbb\xbf{}', False), (JSON, b'10', True),
                    ('a/b+json', b'{}', True), (YAML, b'{"a":2}', True), (TEXT, b'[]', True),
                    (TEXT, b'\xff', False), (BYTES, b'text', True)]:
                store.put('k', b'1', content_type)
                assert write('k', value) == is_valid, (name, content_type, value)
                assert store.stored('k') == (value if is_valid else b'1', content_type), name


def test_every_writer_stores_json_under_a_schema(store):
    store.put('pool/size', b'1', JSON)
    assert store.ask('PUT', '/v1/schemas/pool/', b'{"type":["integer","string"]}').ok
    with contextlib.ExitStack() as stack:
        for number, (name, write) in enumerate(writers(store, stack).items()):
            key = 'pool/size' if 'transaction' in name else f'pool/{number}'
            assert not write(key, b'ten') and write(key, b'%d' % number), name
            assert store.stored(key) == (b'%d' % number, JSON), name
    store.gavel('txn', '-', input=b'{"then":[{"put":{"key":"pool/name","value":"ten"}}]}')
    assert store.stored('pool/name') == (b'"ten"', JSON)
    compared = store.ask('POST', '/v1/transactions', b'{"if":[{"key":"pool/name","value":"ten"}]}')
    assert compared.json()['succeeded']
    assert b'line 2, column 1' in store.run('put', 'pool/new', '[1,\n]').stderr


def test_broken_json_is_refused_with_its_position_until_another_type_is_stated(store, tmp_path):
    store.gavel('put', 'db', '{"a":1}')
    (tmp_path / 'db.json').write_text('{\n  "a": 1,\n}\n')
    for words in ['db', '{\n  "a": 1,\n}\n'], ['new', '--file', tmp_path / 'db.json']:
        ran = store.run('put', *words)
        assert ran.returncode == 125 and b'value-not-json' in ran.stderr and b'line 3, column 1' in ran.stderr
    assert b'512' in store.run('put', 'db', '[' * 513 + ']' * 513).stderr
    store.gavel('put', 'db', 'a: 1', '--content-type', YAML)
    assert store.stored('db') == (b'a: 1', YAML)


def test_a_string_in_a_transaction_does_not_become_a_number(store):
    store.put('version', b'"1.10"', JSON)
    answer = store.ask('POST', '/v1/transactions', b'{"then":[{"put":{"key":"version","value":"1.10"}}]}')
    assert answer.json()['code'] == 'value-not-json'
    assert store.stored('version') == (b'"1.10"', JSON)


@pytest.mark.parametrize('stored, content_type, holds', [
    ('é'.encode(), TEXT, True), ('"é"'.encode(), JSON, True), (b' "\\u00e9"\n', JSON, True),
    ('"é"'.encode(), TEXT, False), (b'"e"', JSON, False), ('["é"]'.encode(), JSON, False)])
def test_a_string_condition_matches_text_and_a_json_string(store, stored, content_type, holds):
    store.put('letter', stored, content_type)
    answer = store.ask('POST', '/v1/transactions', '{"if":[{"key":"letter","value":"é"}]}'.encode())
    assert answer.json()['succeeded'] is holds


def test_the_default_type_of_curl_can_be_stated_too(store):
    store.put('form', b'a', TEXT)
    store.gavel('put', 'form', 'a=b', '--content-type', 'application/x-www-form-urlencoded')
    assert store.stored('form') == (b'a=b', 'application/x-www-form-urlencoded')


def test_a_transaction_keeps_only_the_types_that_it_is_asked_to_keep(store):
    puts = [{'put': {'key': key, 'value': 'a: 2', 'content_type': TEXT}} for key in 'ab']
    for key in 'ab':
        store.put(key, b'a: 1', YAML)
    body = json.dumps({'then': puts}).encode()
    assert store.ask('POST', '/v1/transactions', body, {'Keep-Type': 'true,true,true'}).status == 400
    assert store.ask('POST', '/v1/transactions', body, {'Keep-Type': 'true, false'}).ok
    assert [store.stored(key)[1] for key in 'ab'] == [YAML, TEXT]


def test_a_consul_write_keeps_the_type_if_it_can_and_is_never_refused_for_it(store):
    for before, value, after in (YAML, b'a: 2', YAML), (JSON, b'2', JSON), (JSON, b'two', TEXT):
        store.put('k', b'1', before)
        assert store.consul('PUT', '/v1/kv/k', value).json() is True
        assert store.stored('k') == (value, after)


def test_empty_standard_input_is_not_a_value(store):
    for words in [], ['-'], ['--file', '-']:
        assert store.run('put', 'k', *words).returncode == 125
    assert store.ask('GET', '/v1/config/k').status == 404
    store.gavel('put', 'k', '')


def test_revision_zero_means_that_the_key_is_absent(store):
    assert [store.run('put', 'k', 'v', '--if-revision=0').returncode for _ in range(2)] == [0, 125]


def test_a_plus_sign_in_a_query_is_a_space_and_in_a_path_is_itself(store):
    store.put('team%20a/k', b'', BYTES)
    store.put('team+a/k', b'', BYTES)
    for prefix in 'team a/', 'team+a/':
        items = store.ask('GET', '/v1/config?' + urlencode({'prefix': prefix})).json()['items']
        assert [item['key'] for item in items] == [prefix + 'k']
        assert store.lines('ls', prefix)[0]['key'] == prefix + 'k'


def test_a_list_shows_the_identity_of_the_writer(run):
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        cluster.enrol('app', {'config': 'k', 'allow': ['write']}).call('PUT', 'config/k', 1)
        heading, row = cluster.gavel('sudo ls').splitlines()
        assert row[heading.index('IDENTITY'):].split() == ['app']


def test_the_command_line_works_with_members_of_0_3_0(run):
    with Cluster(run, 1, level=LEVEL_OF_0_3_0) as cluster:
        cluster.start()
        store = Store(cluster)
        store.gavel('put', 'k', '{"a": 1}')
        for words in ['get', 'k'], ['ls'], ['history', 'k'], ['watch', 'k', '--snapshot', '--count=1']:
            assert store.lines(*words)[0]['value'] == {'a': 1}, words
