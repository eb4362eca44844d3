"""These tests cover keys and their locks when the state is full, and after a disaster recovery."""
import signal

from e2e.consul.agents import ConsulCluster
from support.asking import await_that
from support.member import FOR_LARGE_VALUES
from support.run import Run


def test_a_full_state_rejects_writes_and_allows_releases(run: Run) -> None:
    with ConsulCluster(run, ['--state-map-size=16MiB', *FOR_LARGE_VALUES]) as cluster:
        agent = cluster.agent()
        session = agent.open_session(TTL='10m')
        for key in 'released', 'destroyed':
            assert agent.call('PUT', f'kv/{key}?acquire={session}', b'me')
        answers = (agent.ask('PUT', f'kv/grown/{number}', bytes(500_000)) for number in range(200))
        refused = next(each for each in answers if each.body.startswith(b'storage-full'))
        assert refused.status == 500

        assert agent.call('PUT', f'session/renew/{session}')[0]['ID'] == session
        assert agent.call('PUT', f'kv/released?release={session}', b'me')
        assert agent.call('PUT', f'session/destroy/{session}') and 'Session' not in agent.entry('destroyed')
        assert agent.call('DELETE', 'kv/grown/?recurse')
        await_that('there is room', lambda: agent.ask('PUT', 'kv/again', bytes(500_000)).ok)


def test_a_recovery_from_a_directory_keeps_keys_and_delays_their_locks(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        old = cluster.agent()
        releasing, deleting = old.open_session(), old.open_session(Behavior='delete')
        assert old.call('PUT', f'kv/kept?flags=7&acquire={releasing}', b'me')
        assert old.call('PUT', f'kv/gone?acquire={deleting}') and old.call('PUT', 'kv/folder/?flags=1')
        index = old.entry('kept')['ModifyIndex']
        survivor = cluster.leader()
        await_that('its state is stored',
                   lambda: (status := survivor.status())['durable_applied'] == status['applied'])
        cluster.stop(signal.SIGKILL)

        founder = cluster.make_member()
        assert cluster.recover([survivor.directory], founder)[0] == 0
        cluster.members = [founder]
        cluster.start()

        new = cluster.agent()
        assert new.call('GET', 'session/list') == [] and new.call('GET', 'kv/?keys') == ['folder/', 'kept']
        kept = new.entry('kept')
        assert (kept['Value'], kept['Flags']) == ('bWU=', 7) and 'Session' not in kept
        assert kept['ModifyIndex'] > index
        session = new.open_session()
        assert not new.call('PUT', f'kv/folder/?acquire={session}'), 'all locks are paused'
        assert founder.ask('DELETE', '/v1/lock-pause').ok
        acquired = [new.call('PUT', f'kv/{key}?acquire={session}') for key in ('kept', 'gone', 'folder/')]
        assert acquired == [False, False, True], 'an old holder may still believe in its lock'
