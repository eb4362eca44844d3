"""Services and checks belong to their identity, and Gavel does not pretend to be a service catalog."""
from e2e.consul.agents import ConsulCluster
from support.asking import await_that
from support.run import Run

APP = {'config': 'app/', 'allow': ['read', 'write']}


def test_a_check_expires_and_its_service_is_not_discoverable(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        agent = cluster.agent()

        def status() -> str:
            return str(agent.call('GET', 'agent/checks')['service:web']['Status'])

        agent.call('PUT', 'agent/service/register', {'Name': 'web', 'Check': {'TTL': '1s'}})
        await_that('it passes',
                   lambda: agent.ask('PUT', 'agent/check/pass/service:web').ok and status() == 'passing')
        await_that('its TTL has expired', lambda: status() == 'critical')

        lookup = agent.ask('GET', 'health/service/web')
        external = agent.ask('PUT', 'catalog/register', {'Node': 'db', 'Address': '127.0.0.9'})
        assert (lookup.status, external.status) == (404, 400)
        assert b'does not support' in lookup.body and b'does not support' in external.body
        member = agent.call('GET', 'agent/self')['Member']
        assert agent.call('PUT', 'catalog/register', {'node': member['Name'], 'address': member['Addr']})


def test_registrations_are_limited_and_go_with_their_identity(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        cluster.deny_by_default()
        admin = cluster.agent(token=cluster.enrol('admin', is_operator=True).token)
        ann, bob = (cluster.agent(token=cluster.enrol(name, APP, registrations=1).token)
                    for name in ('ann', 'bob'))
        ann.call('PUT', 'agent/service/register', {'Name': 'a'})
        refused = ann.ask('PUT', 'agent/service/register', {'Name': 'b'})
        assert refused.status == 500 and refused.body.startswith(b'limit-reached: ')
        assert cluster.root.call('GET', 'access/identities/ann')['usage']['registrations'] == 1

        bob.call('PUT', 'agent/service/register', {'Name': 'b'})
        bob.call('PUT', 'agent/service/deregister/a')
        listed = [list(each.call('GET', 'agent/services')) for each in (ann, bob, admin)]
        assert listed == [['a'], ['b'], ['a', 'b']]

        cluster.root.call('DELETE', 'access/identities/ann')
        assert list(admin.call('GET', 'agent/services')) == ['b']
