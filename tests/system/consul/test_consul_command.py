"""Runs the `consul` command against Gavel: behind the manual's HAProxy, and over a Unix socket."""
import contextlib
import http.client
import re
import signal

from e2e.consul.agents import ConsulCluster, index_of, output_of
from support.asking import await_that
from support.member import Member
from support.run import Run
from system.consul.servers import haproxy, serving, unpacked
from system.operations.health_checks import await_passed_checks

# A holder's blocking query waits for minutes, and each crash of its member uses one of HAProxy's retries.
CRASHES_PER_HOLDER = 10


def test_lock_holders_survive_repeated_crashes_behind_haproxy(run: Run) -> None:
    with ConsulCluster(run) as cluster, haproxy(cluster) as port, contextlib.ExitStack() as stack:
        holders = []
        for name, limit in ('exclusive', 1), ('semaphore', 2):
            started = cluster.folder / f'{name}.started'
            # The child ends with its parent, even if that is killed.
            child = f'touch {started}; exec tail --pid=$PPID -f /dev/null'
            command = [unpacked('usr/bin/consul'), 'lock', f'-http-addr=127.0.0.1:{port}', f'-n={limit}']
            holders.append(stack.enter_context(
                serving([*command, name, child], cluster.folder / f'{name}.log', started.exists)))

        def await_queries() -> list[int]:
            counts: list[int] = []

            def all_wait() -> bool:
                assert [each.poll() for each in holders] == [None, None], 'a holder has lost its lock'
                counts[:] = [each.metric('gavel_http_waiting') for each in cluster.members]
                return sum(counts) == len(holders)

            await_that('each holder watches its lock', all_wait)
            return counts

        keys = cluster.agent().call('GET', 'kv/?recurse')
        assert sum('Session' in each for each in keys) == len(holders)
        for _ in range(CRASHES_PER_HOLDER):
            for member, count in zip(cluster.members, await_queries()):
                if count:
                    member.kill()
                    cluster.start()
                    await_queries()
        assert cluster.agent().call('GET', 'kv/?recurse') == keys


def block_through(cluster: ConsulCluster, port: int) -> tuple[http.client.HTTPConnection, Member]:
    """Sends a blocking query. Returns the connection, and the member at which the query is open."""
    cluster.agent().call('PUT', 'kv/key', b'old')
    connection = http.client.HTTPConnection('127.0.0.1', port, timeout=30)
    connection.request('GET', f'/v1/kv/key?raw&index={index_of(cluster.agent().ask("GET", "kv/key"))}')
    await_that('it blocks', lambda: any(each.metric('gavel_http_waiting') for each in cluster.members))
    return connection, next(each for each in cluster.members if each.metric('gavel_http_waiting'))


def test_haproxy_moves_a_blocking_query_away_from_a_frozen_member(run: Run) -> None:
    with ConsulCluster(run) as cluster, haproxy(cluster) as port:
        await_passed_checks(cluster)
        connection, member = block_through(cluster, port)
        member.send(signal.SIGSTOP)
        other = cluster.agent(cluster.members.index(member) - 1)
        await_that('the key is written', lambda: other.ask('PUT', 'kv/key', b'new').ok)
        assert connection.getresponse().read() == b'new'


def test_haproxy_passes_on_the_disconnect_of_a_blocking_query(run: Run) -> None:
    with ConsulCluster(run) as cluster, haproxy(cluster) as port:
        connection, member = block_through(cluster, port)
        connection.close()
        await_that('the query has ended', lambda: not member.metric('gavel_http_waiting'), 10)


def test_the_consul_command_works_over_a_unix_socket(run: Run) -> None:
    cluster = ConsulCluster(run)
    socket = cluster.folder / 'consul.sock'
    cluster.members[0].set_option('consul-listen', f'unix://{socket}')
    program = str(unpacked('usr/bin/consul'))

    def consul(*words: str) -> str:
        return output_of([program, *words], env={'CONSUL_HTTP_ADDR': f'unix://{socket}'})

    with cluster:
        consul('kv', 'put', 'app/motd', 'hello')
        assert cluster.agent(1).ask('GET', 'kv/app/motd?raw').body == b'hello'
        while_held = consul('lock', '-shell=false', 'job', program, 'kv', 'get', '-detailed', 'job/.lock')
        assert re.search(r'^Session +[0-9a-f-]{36}$', while_held, re.M), while_held
        assert [line.split()[0] for line in consul('members').splitlines()[1:]] == ['n1', 'n2', 'n3']
