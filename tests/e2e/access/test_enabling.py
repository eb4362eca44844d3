"""Access control is enabled, and anonymous access is restricted, while clients are working."""
import itertools
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster, Caller
from support.asking import await_that
from support.run import Run


def test_enabling_access_control_loses_no_write_and_no_lock(run: Run) -> None:
    with AccessCluster(run) as cluster, ThreadPoolExecutor(3) as pool:
        cluster.start()
        writers = [Caller(each) for each in cluster.members]
        counts, done = [0, 0, 0], threading.Event()

        def write(which: int) -> None:
            """Each write is sent twice, and the writer may get its token between the two."""
            for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count(1)):
                for _ in range(2):
                    told = writers[which].call('PUT', f'config/{which}', number,
                                               Idempotency_Key=f'{which}/{number}')
                    assert told['version'] == number
                counts[which] = number

        def let_them_write() -> None:
            enough = [each + 20 for each in counts]
            await_that('all write', lambda: all(each.done() or count >= least
                                                for each, count, least in zip(writing, counts, enough)))

        holder = subprocess.Popen(['gavel', 'lock', 'held', '--ttl=5s', '--', 'sh', '-c', 'echo; exec cat'],
                                  env=cluster.environment(), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        writing = [pool.submit(write, each) for each in range(3)]
        try:
            assert holder.stdout and holder.stdout.readline()
            session = cluster.anonymous.open_session()
            cluster.anonymous.call('PUT', 'locks/kept', {'session': session})
            cluster.enable_access()
            let_them_write()
            assert '127.0.0.1 in the last 10 minutes' in cluster.gavel('sudo access status')
            assert 'anonymous-open' in cluster.gavel('sudo doctor -o json')
            await_that('it is logged', lambda: 'code=anonymous-unrestricted' in cluster.members[0].log())
            app = cluster.enrol('app', ALL_KEYS, ALL_LOCKS)
            for writer in writers:
                writer.token = app.token
            let_them_write()
            holder.communicate(timeout=60)
            assert holder.returncode == 0 and not app.call('GET', 'locks/held')['holders']
            cluster.restrict_anonymous()
            let_them_write()
            assert cluster.anonymous.ask('GET', 'config/0').status == 403
            assert cluster.anonymous.ask('POST', f'sessions/{session}/keepalive').status == 403
            assert app.ask('POST', f'sessions/{session}/keepalive').ok
            assert app.call('DELETE', f'locks/kept?session={session}')['released']
        finally:
            done.set()
            holder.kill()
            holder.wait()
        for each in writing:
            each.result()
        assert [app.call('GET', f'config/{each}') for each in range(3)] == counts


def test_only_the_socket_can_enable_access_control_and_tokens_are_ignored_until_then(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.start()
        stranger = Caller(cluster.members[1], 'of-a-proxy')
        assert stranger.ask('POST', 'access/enable').status == 403
        answer = stranger.ask('PUT', 'config/a', 1)
        assert answer.ok and 'Gavel-Identity' not in stranger.ask('GET', 'config/a').headers
        cluster.enable_access()
        assert stranger.ask('PUT', 'config/a', 2).ok
        assert stranger.ask('PUT', 'access/identities/me', {'policies': ['operators']}).status == 403
        cluster.root.call('PUT', 'access/policies/everything', {'rules': [ALL_KEYS]})
        assert stranger.ask('GET', 'config/a').status == 401 and cluster.anonymous.ask('GET', 'config/a').ok


def test_a_watch_that_was_opened_earlier_counts_as_an_anonymous_client(run: Run) -> None:
    with AccessCluster(run, 1, ['--trusted-proxies=127.0.0.1']) as cluster:
        cluster.start()
        connection = cluster.anonymous.connect()
        connection.request('GET', '/v1/watch?prefix=', headers={'X-Forwarded-For': '192.0.2.7'})
        with connection.getresponse():
            cluster.enable_access()
            await_that('it is known', lambda: '192.0.2.7' in cluster.gavel('sudo access status'))


def test_access_control_survives_a_full_restart_and_records_who_changed_a_key(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        app = cluster.enrol('app', ALL_KEYS)
        app.call('PUT', 'config/a', 1, Gavel_Author='root')
        assert app.ask('PUT', 'config/a', 2, Gavel_Identity='root').status == 400
        for member in cluster.members:
            member.kill()
        cluster.start()
        for member in cluster.members:
            assert Caller(member).ask('GET', 'config/a').status == 403
            assert app.at(member).ask('GET', 'config/a').headers['Gavel-Identity'] == 'app'
