"""A tenant's Consul locks count against its limits, and do not outlive it."""
from e2e.consul.agents import ConsulCluster
from support.asking import await_that
from support.run import Run

APP = {'config': 'app/', 'allow': ['read', 'write']}


def test_lock_delays_stop_only_the_tenant_that_caused_them(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        cluster.deny_by_default()
        ann, bob = (cluster.agent(token=cluster.enrol(name, APP, lock_delays=1).token)
                    for name in ('ann', 'bob'))
        first, second, of_bob = (each.call('PUT', 'session/create', {'LockDelay': '60s'})['ID']
                                 for each in (ann, ann, bob))
        assert ann.call('PUT', f'kv/app/a?acquire={first}')
        ann.call('PUT', f'session/destroy/{first}')

        refused = ann.ask('PUT', f'kv/app/b?acquire={second}')

        assert refused.status == 500 and refused.body.startswith(b'limit-reached: ')
        assert cluster.root.call('GET', 'access/identities/ann')['usage']['lock_delays'] == 1
        assert bob.call('PUT', f'kv/app/b?acquire={of_bob}')


def test_a_lock_without_a_ttl_is_released_when_the_last_token_expires(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        cluster.deny_by_default()
        ann, bob = (cluster.agent(token=cluster.enrol(name, APP).token) for name in ('ann', 'bob'))
        of_ann, of_bob = (each.call('PUT', 'session/create', {'LockDelay': '1s'})['ID']
                          for each in (ann, bob))
        assert ann.call('PUT', f'kv/app/leader?acquire={of_ann}')
        assert not bob.call('PUT', f'kv/app/leader?acquire={of_bob}')
        permanent, = (token['id'] for token in cluster.root.call('GET', 'access/tokens')['tokens']
                      if token.get('identity') == 'ann')

        cluster.root.call('POST', 'access/tokens', {'identity': 'ann', 'ttl': '1s'})
        cluster.root.call('DELETE', f'access/tokens/{permanent}')

        await_that('the lock is free', lambda: bob.call('PUT', f'kv/app/leader?acquire={of_bob}'))
