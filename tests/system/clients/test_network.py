"""Every client keeps its locks and its watches while it can reach a majority, whatever its endpoint is.

Discovery is off, so that it cannot hide a client that stays with a faulty member.
"""
import contextlib
import signal
import subprocess
from collections.abc import Iterator

import pytest

from e2e.clients.driver import CLIENTS, Driver, b64, for_each_language, one_member
from support.asking import await_that
from support.balancers import BY_CONNECTION, Balancer
from support.hosts import HostMember, NetworkCluster
from support.namespaces import HOSTS, USERS
from support.run import Run

pytestmark = pytest.mark.unsanitized('clients must keep their locks with the default TTL')

DEFAULT_TTL = 15
VARIABLES = ['GAVEL_ENDPOINTS', 'GAVEL_TOKEN_FILE', 'GAVEL_JWT_FILE', 'GAVEL_CA', 'GAVEL_CERT',
             'GAVEL_CERT_KEY', 'GAVEL_CLUSTER_FINGERPRINT', 'GAVEL_DISCOVER']


@contextlib.contextmanager
def drivers_for(cluster: NetworkCluster, endpoints: str) -> Iterator[list[Driver]]:
    variables = {'GAVEL_ENDPOINTS': endpoints, 'GAVEL_DISCOVER': 'false'}
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Driver(cluster, client, variables)) for client in CLIENTS]


def cut_off(cluster: NetworkCluster, member: HostMember) -> None:
    """Clients still reach the member."""
    others = [each.host for each in cluster.members if each is not member]
    cluster.network.cut(link for each in others for link in ((member.host, each), (each, member.host)))


def hold_all(drivers: list[Driver], name: str) -> None:
    for driver in drivers:
        if driver.language != 'cli':
            driver.ask('sleep', seconds=0)  # The start of the process must not count.
    for driver in drivers:
        driver.send('hold', names=[f'{name}/{driver.language}'])
    by_client = dict(zip(CLIENTS, drivers))
    for_each_language(lambda client: by_client[client].take('held', seconds=DEFAULT_TTL), CLIENTS)


def expect_locks_kept(drivers: list[Driver], healthy: HostMember) -> None:
    """A lock without keep-alives shows when those of the drivers would have expired."""
    await_that('the control lock is taken',
               lambda: healthy.ask('PUT', f'/v1/locks/control?ttl={DEFAULT_TTL}s').ok)
    assert healthy.ask('PUT', '/v1/locks/control?ttl=1s&wait=25s').ok
    assert not [driver.language for driver in drivers if driver.has('lost') or driver.end()]


@pytest.mark.namespace(HOSTS)
def test_locks_outlive_a_cut_off_member_behind_one_balanced_address(run: Run) -> None:
    with NetworkCluster(run) as cluster, contextlib.closing(
            Balancer(cluster.folder, f'{BY_CONNECTION}    balance first\n')) as balancer:
        cluster.start()
        balancer.serve([each.address for each in cluster.members])
        with drivers_for(cluster, f'http://{balancer.host.address}:7400') as drivers:
            hold_all(drivers, 'deploy')
            assert cluster.members[0].metric('gavel_http_open_connections') > len(drivers)
            cut_off(cluster, cluster.members[0])
            expect_locks_kept(drivers, cluster.members[1])


@pytest.mark.namespace(HOSTS)
def test_clients_use_every_address_of_a_name(run: Run) -> None:
    aliases = 'frozen.test,silent.test,refusing.test'
    with NetworkCluster(run, hosts=aliases) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        first, second, third = cluster.members
        # The router refuses connections.
        firsts = {'frozen': first.address, 'silent': third.host.silent_address(), 'refusing': '10.0.0.1'}
        drivers: list[Driver] = []
        for name, address in firsts.items():
            cluster.dns_server.names[f'{name}.test'] = [address, second.address, third.address]
            drivers += stack.enter_context(drivers_for(cluster, f'http://{name}.test:7400'))
            hold_all(drivers[-len(CLIENTS):], name)
        first.send(signal.SIGSTOP)
        newcomers = stack.enter_context(drivers_for(cluster, 'http://frozen.test:7400'))
        hold_all(newcomers, 'new')
        expect_locks_kept(drivers + newcomers, second)


@pytest.mark.namespace(HOSTS)
def test_a_watch_leaves_a_cut_off_member(run: Run) -> None:
    with NetworkCluster(run) as cluster:
        cluster.start()
        first, second, _ = cluster.members
        first.write('watched/before')
        with drivers_for(cluster, ','.join(each.url for each in cluster.members)) as drivers:
            for driver in drivers:
                driver.send('watch', prefix='watched/')
                driver.take('revision')
            cut_off(cluster, first)
            second.write('watched/after')
            changes = {driver.language: driver.take('revision', seconds=10)['changes'] for driver in drivers}
            assert all(each[0]['key'] == 'watched/after' for each in changes.values()), changes


@pytest.mark.namespace(USERS)
def test_an_empty_variable_is_an_error_that_names_it(run: Run) -> None:
    # A client that fell back to its defaults must not find a member of this machine.
    subprocess.run(['mount', '-t', 'tmpfs', 'none', '/run'], check=True)
    with one_member(run) as cluster:
        cluster.start()

        def scenario(client: str) -> None:
            for variable, value in [*((each, '') for each in VARIABLES), ('GAVEL_ENDPOINTS', ' ')]:
                with Driver(cluster, client, {variable: value}) as driver:
                    done = driver.ask('put', key='key', value=b64(b'v'))
                    assert variable in done.get('message', ''), (variable, done)

        for_each_language(scenario, CLIENTS)
        assert cluster.members[0].ask('GET', '/v1/config/key').status == 404
