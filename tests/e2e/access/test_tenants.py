"""Teams share a cluster, and each can exhaust only its own share."""
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor, as_completed
from itertools import islice

from support.access import ALL_LOCKS, AccessCluster, Caller, socket_of
from support.asking import await_that
from support.checkout import ROOT
from support.run import Run


def test_the_example_of_the_manual_confines_and_limits_a_team(run: Run) -> None:
    page = (ROOT / 'docs/access.md').read_text()
    example = re.search(r'```sh\n(gavel policy set teams .*?)```', page, re.S)[1]
    with AccessCluster(run, size=1) as cluster:
        cluster.deny_by_default()
        environment = {**cluster.environment(), 'GAVEL_ENDPOINTS': f'unix:{socket_of(cluster.members[0])}'}
        subprocess.run(['sh', '-ec', example], env=environment, cwd=cluster.folder, check=True, timeout=60)
        team = Caller(cluster.members[0], (cluster.folder / 'payments.token').read_text().strip())

        assert team.ask('PUT', 'config/apps/payments/a', 1).status == 201
        assert team.ask('PUT', 'locks/apps/payments/a?ttl=1m').status == 201
        assert team.ask('PUT', 'config/apps/search/a', 1).status == 403
        account = team.call('GET', 'access')
        assert set(account['effective_limits']) == {'rate', *account['usage']} - {'clients'}
        assert account['usage']['locks'] == 1


def test_repeats_of_one_lock_request_leave_slots_for_others_and_operators_have_a_reserve(run: Run) -> None:
    with AccessCluster(run, size=1, options=['--max-waits=3']) as cluster, ThreadPoolExecutor(8) as pool:
        cluster.deny_by_default()
        greedy, other = cluster.enrol('greedy', ALL_LOCKS, waits=1), cluster.enrol('other', ALL_LOCKS)
        token = cluster.root.call('PUT', 'locks/busy?ttl=1m')['token']
        body = {'session': greedy.open_session()}

        repeats = [pool.submit(greedy.ask, 'PUT', 'locks/busy?wait=25s', body, Idempotency_Key='k')
                   for _ in range(6)]

        for refused in islice(as_completed(repeats), 4):
            assert (refused.result().status, refused.result().json()['limit']) == (429, 'identity_waits')
        assert other.ask('PUT', 'locks/free?ttl=1m&wait=5s').status == 201
        last = pool.submit(other.ask, 'PUT', 'locks/busy?ttl=1m&wait=25s')
        await_that('the member is full',
                   lambda: b'\ngavel_http_waiting 3\n' in cluster.root.ask('GET', '/metrics').body)
        assert other.ask('PUT', 'locks/second?ttl=1m&wait=5s').status == 503
        assert cluster.root.ask('PUT', 'locks/second?ttl=1m&wait=5s').status == 201

        cluster.root.call('DELETE', f'locks/busy?token={token}')
        greedy.call('DELETE', f'sessions/{body["session"]}')
        assert last.result().status == 201
