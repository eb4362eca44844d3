"""Tests Debian's nginx and haproxy in front of three members, as docs/proxies.md configures them and with
their defaults."""
import contextlib
import http.client
import json
import re
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest

from e2e.operations.console import gavel, gavel_at, running
from support.access import next_event
from support.asking import Answer, ask, await_that
from support.balancers import documented_settings
from support.cluster import Cluster
from support.member import Member
from support.ports import free_ports, release_ports
from support.run import Run
from system.operations.health_checks import await_passed_checks, checks_of

# These settings use the same addresses as docs/proxies.md.
PLAIN = {
    'nginx': '''upstream gavel { server 10.0.0.1:7400; server 10.0.0.2:7400; server 10.0.0.3:7400; }
                server { listen 127.0.0.1:7480; location / { proxy_pass http://gavel; } }''',
    'haproxy': '''listen gavel
                    bind 127.0.0.1:7480
                    option httpchk GET /readyz
                    server n1 10.0.0.1:7400 check
                    server n2 10.0.0.2:7400 check
                    server n3 10.0.0.3:7400 check'''}
HAPROXY_DEFAULTS = '''defaults
    mode http
    log stdout format raw local0
    option httplog
    option dontlog-normal
    timeout connect 5000
    timeout client 50000
    timeout server 50000
'''


def connect(port: int) -> http.client.HTTPConnection:
    return http.client.HTTPConnection('127.0.0.1', port, timeout=90)


@contextlib.contextmanager
def proxy(cluster: Cluster, program: str, settings: str) -> Iterator[int]:
    """Runs the proxy and yields its port. Its errors go to PROGRAM.log."""
    ports, folder = free_ports(1), cluster.folder
    settings = settings.replace('127.0.0.1:7480', f'127.0.0.1:{ports[0]}')
    for number, member in enumerate(cluster.members, 1):
        settings = settings.replace(f'10.0.0.{number}:7400', f'127.0.0.1:{member.port}')
    config = folder / f'{program}.conf'
    if program == 'nginx':
        paths = ''.join(f'{each}_temp_path {folder}/{each};'
                        for each in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
        config.write_text(f'daemon off; master_process off; pid {folder}/nginx.pid; error_log stderr warn;'
                          f'events {{}} http {{ access_log off; gzip on; {paths} {settings} }}')
        command = ['/usr/sbin/nginx', '-e', 'stderr', '-c', str(config)]
    else:
        config.write_text(f'{HAPROXY_DEFAULTS}{settings}\n')
        command = ['/usr/sbin/haproxy', '-db', '-f', str(config)]
    with running(command, folder / f'{program}.log'):
        await_that(f'{program} serves', lambda: ask(connect(ports[0]), 'GET', '/readyz').ok)
        yield ports[0]
    release_ports(ports)


def work_once(connection: http.client.HTTPConnection, name: str) -> None:
    """Each step fails if it, or the previous one, was executed twice or not at all."""
    def expect(method: str, target: str, body: object = None, **headers: str) -> Answer:
        answer = ask(connection, method, target, b'' if body is None else json.dumps(body).encode(),
                     {field.replace('_', '-'): value for field, value in headers.items()})
        assert answer.ok, f'{method} {target}: {answer}'
        return answer

    key = f'/v1/config/{name}'
    expect('PUT', key, 1, If_Match=expect('PUT', key, 0, If_None_Match='*').etag)
    expect('POST', '/v1/transactions', {'then': [{'put': {'key': name, 'value': 2}}]})
    assert expect('GET', f'{key}?meta=true').json()['version'] == 3
    expect('DELETE', key)
    session = expect('POST', '/v1/sessions', {'ttl': '1m'}).json()['id']
    token = expect('PUT', f'/v1/locks/{name}?wait=5s', {'session': session}).json()['token']
    expect('POST', f'/v1/sessions/{session}/keepalive')
    expect('DELETE', f'/v1/locks/{name}?token={token}')
    expect('DELETE', f'/v1/sessions/{session}')


@contextlib.contextmanager
def load_through(port: int) -> Iterator[Callable[[], None]]:
    """Sends requests, none of which may fail. Yields a function that waits until more have succeeded."""
    rounds: list[int] = []
    is_over = threading.Event()

    def work(worker: int) -> None:
        connection = connect(port)
        while not is_over.wait(0.01):
            work_once(connection, f'worker-{port}-{worker}')
            rounds.append(worker)

    with ThreadPoolExecutor() as pool:
        workers = [pool.submit(work, worker) for worker in range(4)]

        def await_progress() -> None:
            enough = len(rounds) + 20
            await_that('requests go on', lambda: len(rounds) >= enough or any(w.done() for w in workers))
            assert len(rounds) >= enough

        try:
            yield await_progress
        finally:
            is_over.set()
            for worker in workers:
                worker.result()
    print(f'{len(rounds) * 10} requests')


def key_reads_of(member: Member) -> int:
    """gavel_reads_total would also count the scrapes themselves."""
    series = r'^gavel_http_requests_total\{method="GET",route="/v1/config/.* (\d+)$'
    return sum(map(int, re.findall(series, member.ask('GET', '/metrics').body.decode(), re.M)))


@pytest.mark.campaign
def test_no_request_fails_with_the_documented_settings(run: Run) -> None:
    for program in ('nginx', 'haproxy'):
        with Cluster(run) as cluster:
            cluster.start()
            settings = documented_settings(program)
            with proxy(cluster, program, settings) as port, load_through(port) as await_progress:
                for fault in [signal.SIGKILL, signal.SIGTERM] * (20 if run.long else 2):
                    for leads in (True, False):
                        await_progress()
                        leader = cluster.leader()
                        next(each for each in cluster.members if (each is leader) == leads).stop(fault)
                        await_progress()
                        cluster.start()
                        # haproxy takes the member back with its next check.
                        served = [key_reads_of(each) for each in cluster.members]
                        await_that('all get requests', lambda: all(
                            key_reads_of(each) > before + 5
                            for each, before in zip(cluster.members, served)))
                assert ask(connect(port), 'PUT', '/v1/config/large', bytes(1 << 20)).ok


def test_the_documented_settings_pass_the_pages_of_the_longest_prefix(run: Run) -> None:
    prefix = quote('é' * 1_023 + '/')
    with Cluster(run) as cluster:
        cluster.start()
        for name in 'abc':
            cluster.write(prefix + name)
        for program in ('nginx', 'haproxy'):
            with proxy(cluster, program, documented_settings(program)) as port:
                target = f'/v1/config?prefix={prefix}&limit=1'
                first = ask(connect(port), 'GET', target)
                assert first.status == 200, program
                second = ask(connect(port), 'GET', f'{target}&cursor={first.json()["next_cursor"]}')
                assert second.status == 200, program


def test_haproxy_passes_a_request_on_while_no_member_is_ready(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        with proxy(cluster, 'haproxy', documented_settings('haproxy')) as port:
            log = cluster.folder / 'haproxy.log'
            for member in cluster.members[1:]:
                member.kill()
            reports = [f'gavel/{each.name} is DOWN' for each in cluster.members]
            await_that('all checks fail', lambda: all(each in log.read_text() for each in reports))
            assert ask(connect(port), 'GET', '/livez').ok


def queue_through(cluster: Cluster, port: int, query: str = '') -> tuple[http.client.HTTPConnection, Member]:
    """Waits for a lock that is held. Returns the connection, and the member at which the request is open."""
    assert cluster.members[0].ask('PUT', '/v1/locks/deploy?ttl=10m').ok
    connection = connect(port)
    connection.request('PUT', f'/v1/locks/deploy?ttl=10m&wait=5m{query}')
    await_that('it is queued', lambda: cluster.members[0].ask('GET', '/v1/locks/deploy').json()['queue'])
    [member] = [each for each in cluster.members if each.metric('gavel_http_waiting')]
    return connection, member


def test_haproxy_moves_a_wait_away_from_a_frozen_member(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        with proxy(cluster, 'haproxy', documented_settings('haproxy')) as port:
            await_passed_checks(cluster)
            connection, member = queue_through(cluster, port)
            other = next(each for each in cluster.members if each is not member)
            token = other.ask('GET', '/v1/locks/deploy').json()['holders'][0]['token']
            member.send(signal.SIGSTOP)
            other.delete(f'/v1/locks/deploy?token={token}')
            assert json.load(connection.getresponse())['held']


def test_haproxy_keeps_a_stream_through_an_election(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        with proxy(cluster, 'haproxy', documented_settings('haproxy')) as port:
            await_passed_checks(cluster)
            connection = connect(port)
            connection.request('GET', '/v1/watch?prefix=elected')
            stream = connection.getresponse()
            [member] = [each for each in cluster.members if each.metric('gavel_http_watches')]
            # The election lasts until a check has failed.
            others, failed = [each for each in cluster.members if each is not member], checks_of(member, 503)
            for each in others:
                each.send(signal.SIGSTOP)
            await_that('a check has failed', lambda: checks_of(member, 503) > failed)
            for each in others:
                each.send(signal.SIGCONT)
            cluster.write('elected', through=member)
            assert next_event(stream)['key'] == 'elected'


def test_haproxy_passes_on_the_disconnect_of_a_waiter(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        with proxy(cluster, 'haproxy', documented_settings('haproxy')) as port:
            connection, member = queue_through(cluster, port, '&leave_after=1s')
            connection.close()
            await_that('it has left', lambda: not member.ask('GET', '/v1/locks/deploy').json()['queue'], 10)


def test_haproxy_with_its_default_check_does_not_notice_a_stop_that_drains(run: Run) -> None:
    with Cluster(run, options=['--drain-time=8s']) as cluster:
        cluster.start()
        with proxy(cluster, 'haproxy', PLAIN['haproxy']) as port, load_through(port) as await_progress:
            await_progress()
            assert cluster.leader().stop() == 0
            await_progress()


def test_waits_outlast_the_timeout_of_a_proxy(run: Run) -> None:
    """`gavel` can wait through proxies with default settings, and other clients with the documented ones."""
    with Cluster(run, options=['--hosts=gavel']) as cluster, Cluster(run) as other, \
            contextlib.ExitStack() as stack:
        cluster.start()
        other.start()
        tokens = [each.members[0].ask('PUT', '/v1/locks/deploy?ttl=10m').json()['token']
                  for each in (cluster, other)]
        waiters: list[subprocess.Popen[bytes]] = []
        plain_waits = []
        for program in PLAIN:
            port = stack.enter_context(proxy(cluster, program, PLAIN[program]))
            assert gavel(cluster, 'backup', str(cluster.folder / 'backup'), ports=[port]).code == 0
            for words in (['lock', 'deploy', 'true'], ['watch', 'go', '--count=1'], ['wait', 'key', 'go']):
                command = [*gavel_at(cluster, [port]), *words]
                waiters.append(stack.enter_context(running(command, cluster.folder / 'waiters.log')))
            patient = connect(stack.enter_context(proxy(other, program, documented_settings(program))))
            patient.request('PUT', '/v1/locks/deploy?ttl=1s&wait=2m')
            plain_waits.append(patient)

        # This request starts last, so its timeout shows that the others have waited longer than nginx does.
        control = stack.enter_context(Cluster(run, options=['--hosts=gavel']))
        control.start()
        assert control.members[0].ask('PUT', '/v1/locks/deploy?ttl=10m').ok
        without_retries = PLAIN['nginx'].replace('gavel; }', 'gavel; proxy_next_upstream off; }')
        with proxy(control, 'nginx', without_retries) as port:
            assert ask(connect(port), 'PUT', '/v1/locks/deploy?ttl=1s&wait=2m').status == 504
        assert all(waiter.poll() is None for waiter in waiters)
        for each, token in zip((cluster, other), tokens):
            assert each.members[0].ask('DELETE', f'/v1/locks/deploy?token={token}').ok
        cluster.write('go')
        assert [waiter.wait(30) for waiter in waiters] == [0] * len(waiters)
        grants = [each.getresponse().read() for each in plain_waits]
        assert all(b'"held":true' in grant for grant in grants), grants
        assert 'upstream' not in (cluster.folder / 'nginx.log').read_text()
        assert not re.search(r' 50\d | sH| sD|DOWN', (cluster.folder / 'haproxy.log').read_text())
