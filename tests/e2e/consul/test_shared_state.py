"""Both APIs share one state, and Consul's API keeps its guarantees when members fail."""
import base64
import contextlib
import http.client
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest

from e2e.consul.agents import ConsulCluster, index_of
from support.access import next_event
from support.asking import ask, await_that
from support.run import Run


@pytest.mark.smoke
def test_a_key_is_the_same_through_both_apis(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent, own = cluster.agent(1), cluster.anonymous
        watch = own.watch('prefix=app/')
        assert agent.call('PUT', 'kv/app/a?flags=18446744073709551615', b'{"n": 1}')
        first = agent.entry('app/a')['ModifyIndex']
        assert next_event(watch)['revision'] == first
        assert own.call('GET', 'config/app/a') == {'n': 1}
        assert own.call('GET', 'config/app/a?meta=true')['consul']['flags'] == '18446744073709551615'

        with ThreadPoolExecutor() as pool:
            waits = [
                pool.submit(agent.call, 'GET', f'kv/{what}index={first}')
                for what in ('app/a?', 'app/?recurse&')]
            second = own.call('PUT', 'config/app/a', 2, If_Match=f'"{first}"')['revision']
            for wait in waits:
                entry, = wait.result(30)
                assert (entry['Value'], entry['Flags'], entry['ModifyIndex']) == ('Mg==', 2**64 - 1, second)
        assert agent.call('PUT', f'kv/app/a?cas={second}', b'3')
        assert [each['version'] for each in own.call('GET', 'history?key=app/a')['changes']] == [3, 2, 1]
        own.call('POST', 'rollback', {'key': 'app/a', 'to_revision': first})
        assert agent.ask('GET', 'kv/app/a?raw').body == b'{"n": 1}'
        assert agent.entry('app/a')['Flags'] == 2**64 - 1


def test_a_key_with_the_longest_name_can_be_locked_and_survives_a_restart(run: Run) -> None:
    name = 'vault/' + 'ü' * 1021
    with ConsulCluster(run) as cluster:
        agent, target = cluster.agent(), f'kv/{quote(name)}'
        session = agent.open_session(TTL='10m')
        assert agent.call('PUT', f'{target}?acquire={session}', b'secret')
        assert agent.ask('PUT', f'{target}x').status == 400
        cluster.stop(signal.SIGKILL)
        cluster.start()
        entry, = cluster.agent(1).call('GET', 'kv/vault/?recurse')
        assert (entry['Key'], entry['Session']) == (name, session)
        assert cluster.anonymous.ask('GET', f'config/{quote(name)}').body == b'secret'


@pytest.mark.smoke
def test_the_lock_of_a_key_is_separate_from_a_lock_of_that_name(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent, own = cluster.agent(), cluster.anonymous
        session = agent.open_session(LockDelay='60s')
        assert agent.call('PUT', f'kv/deploy?acquire={session}', b'me')
        assert own.call('PUT', 'locks/deploy?ttl=1m')['held']
        watch = own.watch('key=deploy')
        assert agent.call('PUT', f'session/destroy/{session}')
        assert next_event(watch)['key'] == 'deploy' and 'Session' not in agent.entry('deploy')
        assert own.call('GET', 'locks/deploy')['held']
        cluster.stop(signal.SIGKILL)
        cluster.start()
        late = agent.open_session()
        assert agent.call('PUT', f'kv/deploy?acquire={late}') is False, 'the lock-delay is stored'


def test_quotas_and_schemas_are_enforced(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent, own = cluster.agent(2), cluster.anonymous
        own.call('PUT', 'quotas/few/', {'keys': 1})
        own.call('PUT', 'schemas/numbers/', {'type': 'number'})
        assert agent.call('PUT', 'kv/few/a') and agent.call('PUT', 'kv/numbers/a', b'7')
        session = agent.open_session()
        for key, status, code in ('few/b', 500, b'quota-exceeded'), ('numbers/', 400, b'schema-violation'):
            for answer in (agent.ask('PUT', f'kv/{key}', b'x'),
                           agent.ask('PUT', f'kv/{key}?acquire={session}', b'x'),
                           agent.ask('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': key, 'Value': 'eA=='}}])):
                assert answer.status == status and answer.body.startswith(code), answer


def test_names_that_only_consul_has_collide_with_nothing(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent, own = cluster.agent(), cluster.anonymous
        names = ['/t/a', 't/', 't/../a', 't//a', 't/a', 't/a/']
        agent.call('PUT', 'txn',
                   [{'KV': {'Verb': 'set', 'Key': name, 'Value': base64.b64encode(name.encode()).decode()}}
                    for name in names])
        cluster.stop(signal.SIGKILL)
        cluster.start()
        assert [base64.b64decode(each['Value']).decode()
                for each in agent.call('GET', 'kv/?recurse')] == names
        assert own.ask('GET', 'config/t/a').body == b't/a'
        listed, cursor = [], ''
        for _ in names:
            page = own.call('GET', f'config?limit=1{cursor}')
            listed.append(page['items'][0]['key'])
            cursor = f'&cursor={page.get("next_cursor")}'
        assert listed == names
        cluster.gavel('rm --recursive t')
        assert agent.call('GET', 'kv/?keys') == ['/t/a']


def test_a_tree_that_is_too_large_for_one_revision_can_be_deleted(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent = cluster.agent()
        for tree in 'ours', 'theirs':
            names = [f'{tree}/{number:05}{"/" if number < 1_500 else ""}' for number in range(12_000)]
            for at in range(0, len(names), 64):
                agent.call('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': name}} for name in names[at:at + 64]])
        assert 'removed 12000 keys' in cluster.gavel('rm --recursive ours')
        assert agent.call('DELETE', 'kv/theirs/?recurse') and agent.call('GET', 'kv/?keys') == []


def test_a_session_ends_after_twice_its_ttl_or_with_its_member(run: Run) -> None:
    with ConsulCluster(run, ['--consul-session-ttl-min=2s']) as cluster:
        agent, began = cluster.agent(), time.monotonic()
        brief = agent.open_session(TTL='2s', Behavior='delete')
        assert agent.call('PUT', f'kv/brief?acquire={brief}')
        index = agent.entry('brief')['ModifyIndex']
        assert agent.ask('GET', f'kv/brief?index={index}&wait=50s').status == 404
        assert time.monotonic() - began >= 4

        other = cluster.agent(1)
        checked = other.open_session()
        kept = {other.open_session(Checks=[]), other.open_session(TTL='10m'), agent.open_session()}
        assert other.call('PUT', f'kv/held?acquire={checked}')
        cluster.members[1].kill()
        await_that('the key is free',
                   lambda: (answer := agent.ask('GET', 'kv/held')).ok and b'Session' not in answer.body)
        await_that('its check fails', lambda: b'critical' in agent.ask('GET', 'health/node/n2').body)
        assert b'critical state' in agent.ask('PUT', 'session/create', {'Node': 'n2'}).body
        assert {each['ID'] for each in agent.call('GET', 'session/list')} == kept


def test_a_query_survives_a_leader_change_and_a_lost_quorum_is_reported_in_time(run: Run) -> None:
    with ConsulCluster(run) as cluster, ThreadPoolExecutor() as pool:
        agent = cluster.agent()
        assert agent.call('PUT', 'kv/k', b'1')
        waits = pool.submit(agent.ask, 'GET', f'kv/k?raw&index={index_of(agent.ask("GET", "kv/k"))}')
        cluster.lose_leader(spares_first=True)
        assert not waits.done() and agent.call('PUT', 'kv/k', b'2') and waits.result(30).body == b'2'

        for member in cluster.members[1:]:
            member.kill()
        await_that('nobody leads', lambda: agent.call('GET', 'status/leader') == '')
        began, answer = time.monotonic(), agent.ask('GET', 'kv/k')
        assert (answer.status, answer.body) == (500, b'No cluster leader') and time.monotonic() - began < 4.5
        stale = agent.ask('GET', 'kv/k?stale&raw')
        assert (stale.body, stale.headers['X-Consul-Knownleader']) == (b'2', 'false')


def test_a_lock_delay_counts_from_its_execution(run: Run) -> None:
    with ConsulCluster(run, ['--election-timeout=8s']) as cluster, ThreadPoolExecutor() as pool:
        leader = cluster.leader()
        agent = cluster.agent(cluster.members.index(leader))
        holder, other = agent.open_session(LockDelay='1s'), agent.open_session(Checks=[])
        assert agent.call('PUT', f'kv/k?acquire={holder}')
        followers = [each for each in cluster.members if each is not leader]
        for follower in followers:
            follower.send(signal.SIGSTOP)
        destroyed = pool.submit(agent.ask, 'PUT', f'session/destroy/{holder}')
        time.sleep(1.5)  # This makes the command take longer than the lock-delay.
        assert not destroyed.done()
        began = time.monotonic()
        for follower in followers:
            follower.send(signal.SIGCONT)
        destroyed.result()
        await_that('it is acquired', lambda: agent.call('PUT', f'kv/k?acquire={other}'))
        assert time.monotonic() - began >= 0.95


@pytest.mark.parametrize('waiting', [
    40, pytest.param(400, marks=pytest.mark.unsanitized('a shutdown has five seconds for all responses'))])
def test_every_query_that_waits_for_a_large_tree_gets_its_response(run: Run, waiting: int) -> None:
    with ConsulCluster(run) as cluster, ThreadPoolExecutor(400) as pool:
        agent = cluster.agent()
        for at in range(0, 1_280, 64):
            agent.call('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': f'big/{n}'}} for n in range(at, at + 64)])
        index = index_of(agent.ask('GET', 'kv/big/?keys'))
        waits = [pool.submit(agent.ask, 'GET', f'kv/big/?keys&index={index}&wait=50s') for _ in range(400)]
        await_that('all wait', lambda: cluster.members[0].metric('gavel_http_waiting') == 400)
        assert agent.call('PUT', 'kv/big/new')
        assert all(b'big/new' in wait.result().body for wait in waits)

        for number in range(30):
            assert agent.call('PUT', f'kv/big/heavy/{number}', bytes(500_000))
        assert all(pool.map(lambda _: agent.ask('GET', 'kv/big/heavy/?recurse').ok, range(12)))

        index = index_of(agent.ask('GET', 'kv/big/?keys'))
        waits = [pool.submit(agent.ask, 'GET', f'kv/big/?keys&index={index}') for _ in range(waiting)]
        await_that('all wait', lambda: cluster.members[0].metric('gavel_http_waiting') == waiting)
        assert cluster.members[0].stop() == 0 and all(wait.result().ok for wait in waits)


def test_a_rejected_query_releases_its_admission(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent = cluster.agent()
        for number in range(68):
            assert agent.call('PUT', f'kv/big/{number}', bytes(500_000))
        kept_alive = [http.client.HTTPConnection('127.0.0.1', agent.port, timeout=20) for _ in range(6)]
        assert [ask(each, 'GET', '/v1/kv/big/?recurse').status for each in kept_alive] == [400] * 6


def test_queries_that_wait_for_response_memory_delay_no_small_response(run: Run) -> None:
    with ConsulCluster(run) as cluster, ThreadPoolExecutor(16) as pool:
        agent, hurry = cluster.agent(), threading.Event()
        for number in range(24):
            assert agent.call('PUT', f'kv/big/{number}', bytes(500_000))
        agent.call('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': f'small/{n}'}} for n in range(64)])

        def read_slowly() -> int:
            connection = http.client.HTTPConnection('127.0.0.1', agent.port, timeout=90)
            with contextlib.closing(connection):
                connection.request('GET', '/v1/kv/big/?recurse')
                answer = connection.getresponse()
                while answer.read(32_000):
                    hurry.wait(0.1)
                return answer.status

        readers = [pool.submit(read_slowly) for _ in range(16)]
        await_that('no room is left',
                   lambda: cluster.members[0].metric('gavel_http_answer_bytes') >= 128 << 20)

        assert len(agent.call('GET', 'kv/small/?keys')) == 64

        assert not any(reader.done() for reader in readers)
        hurry.set()
        assert [reader.result() for reader in readers] == [200] * 16


def test_a_leader_that_stalls_ends_no_session(run: Run) -> None:
    with ConsulCluster(run, ['--election-timeout=10s']) as cluster:
        leader = cluster.leader()
        sessions = {cluster.agent(number).open_session() for number in range(3)}
        leader.send(signal.SIGSTOP)
        time.sleep(5.5)  # This exceeds the 5 s after which a member counts as dead.
        leader.send(signal.SIGCONT)
        for _ in range(20):
            cluster.write('led')
        assert {each['ID'] for each in cluster.agent().call('GET', 'session/list')} == sessions
