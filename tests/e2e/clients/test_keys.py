"""These tests cover keys, transactions, watches, and the ways to connect to a member."""
import itertools
import json
import re
import ssl
import subprocess
from typing import Any

import pytest

from e2e.clients.driver import Driver, Setup, SharedSetup, at_one_member, b64, in_each_language
from support.proxy import Fault, Rejection

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

VALUES = [(bytes(range(256)), 'application/octet-stream'), (b'', 'application/octet-stream'),
          (b'{ "n": 12345678901234567890.10 }', 'application/json'),
          ('\ufeffgrün'.encode(), 'text/plain; charset=utf-8')]


def key_of(request: bytes) -> tuple[bytes, int, int, bytes]:
    """Returns the client id, sequence number, revision and nonce of a write."""
    key = re.search(rb'\r\n(?i:idempotency-key): gavel-seq\.([\w-]{16,64})\.(\d+)\.(\d+)\.([\w-]{11,32})\r\n',
                    request)
    assert key, request
    return key[1], int(key[2]), int(key[3]), key[4]


def snapshot_of(driver: Driver, id: str) -> tuple[dict[str, str], Any]:
    keys: dict[str, str] = {}
    while True:
        page = driver.take('revision', id)
        keys.update((change['key'], change['value']) for change in page['changes'])
        if page.get('position'):
            return keys, page['position']


@in_each_language
def test_values_are_preserved_byte_for_byte_by_every_operation(setup: Setup) -> None:
    driver, key = setup.driver(), 'app/ü ?#%+&'
    driver.send('watch', 'w', prefix='app/ü ?')
    assert driver.take('reset', 'w')['reason'] == 'start' and snapshot_of(driver, 'w')[0] == {}
    for value, content_type in VALUES:
        revision = driver.ask('put', key=key, value=b64(value), content_type=content_type)['revision']
        entry = {'key': key, 'value': b64(value), 'content_type': content_type, 'revision': revision}
        assert driver.ask('get', key=key)['entry'] == entry
        assert driver.ask('entries', prefix='app/ü ?')['entries'] == [entry]
        assert driver.ask('swap', key=key, old=b64(b'other'), new='')['entry'] == entry
        assert driver.take('revision', 'w')['changes'] == [{'key': key, 'value': b64(value)}]
    assert driver.end('cancel', 'w') == 'cancelled'


@in_each_language
def test_a_write_whose_response_is_lost_is_executed_once_and_returns_its_result(setup: Setup) -> None:
    driver, numbers = setup.driver(), itertools.count()
    driver.faults.choose = lambda _: Fault.NONE if next(numbers) % 2 else Fault.LOSE_RESPONSE
    first = driver.ask('put', key='k', value=b64(b'1'), if_revision=0)['revision']
    assert driver.ask('put', key='k', value='', if_revision=0)['error'] == 'conflict'
    driver.ask('put', key='k', value=b64(b'2'), if_revision=first)
    assert driver.ask('delete', key='k', if_revision=first)['error'] == 'conflict'
    swapped = driver.ask('swap', key='k', old=b64(b'2'), new=b64(b'\xff'))
    assert swapped['succeeded'] and swapped['entry']['value'] == b64(b'\xff')
    assert setup.ask('GET', '/v1/config/k?meta=true')['version'] == 3
    assert [driver.ask('delete', key='k')['existed'] for _ in range(2)] == [True, False]
    assert 'entry' not in driver.ask('get', key='k')

    session = driver.ask('session', 's', ttl=60)['session']
    driver.ask('put', key='here', value='', session='s')
    assert setup.ask('GET', '/v1/config/here?meta=true')['session'] == session


@in_each_language
def test_writes_share_a_client_id_unless_they_overlap(setup: Setup) -> None:
    driver = setup.driver()
    sent = driver.faults.script(Fault.NONE, Fault.LOSE_RESPONSE, Fault.NONE, Fault.DELAY_RESPONSE)
    revision = driver.ask('put', key='k', value='')['revision']
    driver.ask('delete', key='k')
    driver.send('put', 'slow', key='slow', value='')
    assert driver.faults.has_response.wait(20)
    driver.ask('session', ttl=60)
    driver.faults.release_responses.set()
    assert 'error' not in driver.take('done', 'slow')
    first, lost, repeat, slow, overlapping = map(key_of, sent[:5])
    client = first[0]
    assert first[:3] == (client, 1, 0) and lost == repeat and lost[:2] == (client, 2) and lost[2] >= revision
    assert slow[:2] == (client, 3) and overlapping[0] != client and overlapping[1] == 1


@in_each_language
def test_a_write_with_an_expired_key_is_sent_again_only_if_it_was_not_executed(setup: Setup) -> None:
    driver = setup.driver()
    assert 'error' not in driver.ask('put', key='k', value='')
    revision = setup.ask('PUT', '/v1/config/other')['revision']
    # The cluster has evicted the client id, and has advanced past the revision in the key.
    expired = Rejection(422, 'idempotency-key-expired', {'retained_ms': 100_000}, revision)
    sent = driver.faults.script(expired)
    assert 'error' not in driver.ask('put', key='k', value='')
    rejected, renewed = map(key_of, sent)
    assert renewed[:3] == (rejected[0], rejected[1] + 1, revision)

    # A cluster that was bootstrapped again can be behind the revision in the key. It retains nothing then.
    sent = driver.faults.script(Rejection(422, 'idempotency-key-expired', {'retained_ms': 0}, revision - 1))
    assert 'outcome-unknown' in driver.ask('put', key='k', value='')['message']
    assert 'error' not in driver.ask('put', key='next', value='') and key_of(sent[1])[2] == revision - 1

    # The machine sleeps for more than half of the retained time before the client gets the rejection.
    def reject_after_a_sleep(request: bytes) -> Rejection:
        sent.append(request)
        driver.ask('sleep', 'clock', seconds=51)
        return expired

    sent.clear()
    driver.faults.choose = reject_after_a_sleep
    done = driver.ask('put', key='k', value='')
    assert done['error'] == 'unavailable' and 'outcome-unknown' in done['message'] and len(sent) == 1, done
    assert setup.ask('GET', '/v1/config/k?meta=true')['version'] == 2

    driver.faults.choose = lambda _: expired
    driver.send('hold', names=['deploy'], timeout=0)
    assert driver.take('ended', seconds=10)['error'] == 'unavailable'


@in_each_language
def test_a_client_id_that_a_clone_uses_is_discarded(setup: Setup) -> None:
    driver = setup.driver()

    def put_after_a_clone(writes_ahead: int) -> tuple[Any, list[bytes]]:
        """Returns the result, and the client ids of the write before it and of its attempts."""
        sent = driver.faults.script()
        assert 'error' not in driver.ask('put', key='before', value='')
        client, sequence, revision, nonce = key_of(sent[0])
        clones = f'gavel-seq.{client.decode()}.{sequence + writes_ahead}.{revision}.clone'
        assert setup.cluster.members[-1].ask('PUT', '/v1/config/k', b'', {'Idempotency-Key': clones}).ok
        done = driver.ask('put', key='k', value='')
        assert key_of(sent[1])[3] != nonce
        return done, [key_of(each)[0] for each in sent]

    done, (shared, rejected, fresh) = put_after_a_clone(1)
    assert 'error' not in done and shared == rejected != fresh
    assert setup.ask('GET', '/v1/config/k?meta=true')['version'] == 2

    done, (shared, rejected) = put_after_a_clone(2)
    assert 'outcome-unknown' in done['message'] and shared == rejected == fresh
    sent = driver.faults.script()
    assert 'error' not in driver.ask('put', key='k', value='') and key_of(sent[0])[0] != shared

    driver.faults.choose = lambda _: Rejection(422, 'idempotency-key-reused')
    driver.send('hold', names=['deploy'], timeout=0)
    assert driver.take('ended', seconds=10)['error'] == 'unavailable'


@in_each_language
def test_a_write_whose_key_is_reused_after_a_lost_response_is_not_sent_again(setup: Setup) -> None:
    driver = setup.driver()
    sent = driver.faults.script(Fault.LOSE_RESPONSE, Rejection(422, 'idempotency-key-reused'))
    done = driver.ask('put', key='k', value='')
    assert setup.ask('GET', '/v1/config/k?meta=true')['version'] == 1
    assert done['error'] == 'unavailable' and 'outcome-unknown' in done['message'], done
    assert 'error' not in driver.ask('put', key='k', value='') and key_of(sent[2])[0] != key_of(sent[0])[0]


@in_each_language
def test_a_watch_delivers_complete_revisions_once_through_outages_and_resets(setup: Setup) -> None:
    def put_all(keys: list[str]) -> int:
        then = [{'put': {'key': key, 'value': 'v'}} for key in keys]
        return int(setup.ask('POST', '/v1/transactions', json.dumps({'then': then}).encode())['revision'])

    keys = [f'app/{number}' for number in range(1200)]
    for at in range(0, len(keys), 100):
        put_all(keys[at:at + 100])
    driver = setup.driver()
    driver.send('watch', 'w', prefix='app/')
    driver.take('reset', 'w')
    there, position = snapshot_of(driver, 'w')
    assert set(there) == set(keys) and len(driver.ask('entries', prefix='app/')['entries']) == len(keys)

    revisions = []
    for member in setup.cluster.members[:2]:
        member.kill()
        setup.cluster.start()
        revisions.append(put_all(['app/a', 'other', 'app/b']))
    driver.send('watch', 'resumed', prefix='app/', since=position)
    for id, revision in itertools.product(('w', 'resumed'), revisions):
        told = driver.take('revision', id)
        assert told['number'] == revision and [each['key'] for each in told['changes']] == ['app/a', 'app/b']
    setup.ask('DELETE', '/v1/config/app/a')
    assert driver.take('revision', 'w')['changes'] == [{'key': 'app/a'}]

    setup.ask('DELETE', '/v1/history?key=app/b')  # This also discards changes from the watch history.
    for since, reason in ((position, 'compacted'), (f'{revisions[0]}.00000001', 'other-cluster')):
        driver.send('watch', reason, prefix='app/b', since=since)
        assert driver.take('reset', reason)['reason'] == reason
        assert list(snapshot_of(driver, reason)[0]) == ['app/b']


@in_each_language
def test_a_watch_leaves_a_member_that_is_partitioned(setup: Setup) -> None:
    cluster, driver = setup.cluster, setup.driver()
    first, certs = cluster.members[0], cluster.folder / 'certs'
    position = setup.ask('GET', '/v1/watch?prefix=&wait=0s')['position']
    for words in (['ca'], ['member', 'n1', '--host=127.0.0.1']):
        subprocess.run([cluster.run.programs / 'gavel', 'cert', *words], check=True, cwd=cluster.folder,
                       capture_output=True)
    first.stop()
    # The other members have no certificates, so this isolates the first.
    first.options += [f'--peer-cert={certs}/members/n1.crt', f'--peer-key={certs}/members/n1.key',
                      f'--peer-ca={certs}/member-ca.crt']
    first.start()
    assert first.await_ok('/livez')
    setup.ask('PUT', '/v1/config/a', b'1')
    driver.send('watch', 'w', prefix='', since=position)
    assert driver.take('revision', 'w', 10)['changes'] == [{'key': 'a', 'value': b64(b'1')}]


@in_each_language
def test_a_client_connects_over_tls_with_a_token_or_over_the_unix_socket(setup: Setup) -> None:
    cluster = setup.cluster
    first, certs = cluster.members[0], cluster.folder / 'certs'
    at_socket = f'unix:{cluster.folder}/socket'

    def gavel(*words: str) -> None:
        subprocess.run([cluster.run.programs / 'gavel', f'--endpoint={at_socket}', *words], check=True,
                       cwd=cluster.folder, capture_output=True)

    for words in (['ca'], ['member', 'n1', '--host=127.0.0.1'], ['client', 'app']):
        gavel('cert', *words)
    first.stop()
    first.options += [f'--socket={cluster.folder}/socket', f'--tls-cert={certs}/members/n1.crt',
                      f'--tls-key={certs}/members/n1.key', f'--tls-client-ca={certs}/client-ca.crt']
    first.context = ssl.create_default_context(cafile=certs / 'member-ca.crt')
    first.context.load_cert_chain(certs / 'clients/app.crt', certs / 'clients/app.key')
    cluster.start()
    gavel('access', 'enable')
    gavel('policy', 'set', 'deploy', '--locks=deploy=acquire')
    gavel('identity', 'set', 'deployer', '--policy=deploy')
    gavel('token', 'create', 'deployer', '--file=token')
    gavel('identity', 'set', 'anonymous', '--no-policies')
    token = cluster.folder / 'token'
    token.write_text(f'\ufeff{token.read_text().strip()}\r\n')

    files = {'GAVEL_ENDPOINTS': f'127.0.0.1:{first.port}', 'GAVEL_CA': f'{certs}/member-ca.crt',
             'GAVEL_CERT': f'{certs}/clients/app.crt'}
    driver = setup.driver(GAVEL_TOKEN_FILE=str(token), **files)
    driver.hold(ttl=3)
    assert driver.ask('get', 'b', key='a')['error'] == 'forbidden'
    local = setup.driver(GAVEL_ENDPOINTS=at_socket.replace('unix:', 'UNIX:'))
    local.send('hold', names=['deploy'], timeout=4)
    assert local.take('ended')['error'] == 'timeout' and driver.end() is None

    distrusting = setup.driver(**{**files, 'GAVEL_CA': f'{certs}/client-ca.crt'})
    distrusting.send('hold', names=['deploy'], timeout=0)
    assert 'certificate' in distrusting.take('ended')['message']

    # 0.0.0.0 is not a loopback address, but a connection to it would reach the proxy of the last member.
    careless = setup.driver(GAVEL_ENDPOINTS=f'http://0.0.0.0:{driver.proxies[-1].port}',
                            GAVEL_TOKEN_FILE=str(token))
    sent = driver.faults.script()
    assert 'https://' in careless.ask('get', key='a')['message'] and not sent


@in_each_language
def test_the_scheme_of_an_endpoint_is_case_insensitive(setup: Setup) -> None:
    driver = setup.driver(GAVEL_ENDPOINTS=f'HTTP://127.0.0.1:{setup.cluster.members[0].port}')
    assert 'error' not in driver.ask('put', key='k', value='')


@at_one_member
def test_a_recursive_delete_takes_a_tree_but_never_the_empty_name(setup: SharedSetup) -> None:
    driver, app = setup.driver(), f'{setup.prefix}app'
    setup.write({f'{app}/a': 'v', f'{app}/b/c': 'v', f'{app}le': 'v'})
    for name in ('', '/'):
        assert 'error' in driver.ask('delete', key=name, recursive=True)
    assert driver.ask('delete', key=f'{app}/', recursive=True)['existed']
    assert [each['key'] for each in setup.entries(setup.prefix)] == [f'{app}le']


@at_one_member
def test_a_recursive_delete_takes_more_keys_than_fit_into_one_revision(setup: SharedSetup) -> None:
    setup.write({f'{setup.prefix}{number}': '' for number in range(10_001)})
    assert setup.driver().ask('delete', key=setup.prefix, recursive=True)['existed']
    assert not setup.entries(setup.prefix)
