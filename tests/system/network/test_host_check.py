"""--hosts protects a listener on any address against DNS rebinding."""
import pytest

from support.cluster import Cluster
from support.namespaces import LOOPBACK
from support.run import Run

pytestmark = pytest.mark.namespace(LOOPBACK)


@pytest.mark.parametrize('hosts, status_of_others', [(None, 200), ('gavel-1', 421)])
def test_a_listener_on_all_addresses_checks_the_host_once_hosts_are_given(run: Run, hosts, status_of_others):
    with Cluster(run, size=1, options=['--insecure-listen']) as cluster:
        member = cluster.members[0]
        member.set_option('listen', f'0.0.0.0:{member.port}')
        member.set_option('hosts', hosts)
        cluster.start()

        def status(host):
            return member.ask('GET', '/readyz', b'', {'Host': f'{host}:{member.port}'}).status

        assert status('other.example') == status_of_others
        for host in 'gavel-1', 'GAVEL-1', 'localhost', '192.0.2.7', '[2001:db8::7]':
            assert status(host) == 200, host
