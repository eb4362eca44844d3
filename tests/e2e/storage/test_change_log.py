"""The change log and batches of commands survive the loss of power."""
import itertools
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from support.asking import await_that
from support.cluster import Cluster
from support.member import FOR_MANY_LARGE_VALUES, Member
from support.run import Run


def values_of(member: Member, key: str) -> list[int]:
    """Returns the revisions of the key's values that can still be read, newest first."""
    return [item['revision'] for item in member.ask('GET', f'/v1/history?key={key}').json()['changes']]


def test_power_loss_during_eviction_and_erasure_keeps_a_quiet_keys_history(run: Run) -> None:
    with Cluster(run, options=FOR_MANY_LARGE_VALUES, seam=True) as cluster:
        cluster.start()
        quiet = [cluster.put('app/quiet').json()['revision'] for _ in range(3)]
        for _ in range(3):
            over = threading.Event()
            erased = []

            def flood() -> None:
                while not over.is_set():
                    cluster.put('busy', 300_000)

            def erase() -> None:
                while not over.is_set():
                    puts = [cluster.put('secret') for _ in range(2)]
                    if cluster.members[0].ask('DELETE', '/v1/history?key=secret').ok and puts[0].ok:
                        erased.append(puts[0].json()['revision'])

            def has_evicted(before: int = cluster.members[0].status()['applied']) -> bool:
                answer = cluster.members[0].ask('GET', f'/v1/watch?key=busy&wait=0s&since={before}')
                return answer.status == 410 and bool(erased)

            with ThreadPoolExecutor(2) as pool:
                clients = [pool.submit(flood), pool.submit(erase)]
                try:
                    await_that('a change of this round is evicted', has_evicted, 120)
                    cluster.lose_power()
                finally:
                    over.set()
                for client in clients:
                    client.result()

            cluster.start()
            cluster.expect_healthy()
            for member in cluster.members:
                assert values_of(member, 'app/quiet') == quiet[::-1]
                assert min(values_of(member, 'secret')) > erased[-1]
                watched = member.ask('GET', f'/v1/watch?prefix=app/&wait=0s&since={quiet[0]}').json()
                assert [event['revision'] for event in watched['events']] == quiet[1:]


def test_an_erased_value_leaves_the_state_files_of_all_members(run: Run) -> None:
    secret = b'correct horse battery staple'

    def stores_secret(member: Member) -> bool:
        try:
            return any(secret in file.read_bytes() for file in member.row_files())
        except FileNotFoundError:  # A compaction is replacing the file.
            return True

    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.members[0]
        assert first.ask('PUT', '/v1/config/password', secret).ok
        cluster.write('password')
        await_that('all have stored it', lambda: all(map(stores_secret, cluster.members)))

        assert first.ask('DELETE', '/v1/history?key=password').ok

        await_that('none stores it', lambda: not any(map(stores_secret, cluster.members)))
        cluster.expect_healthy()


def test_commands_of_a_batch_keep_their_revisions_across_a_restart(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        cluster.start()
        leader = cluster.leader()
        names = (f'key/{number}' for number in itertools.count())

        def has_batches() -> bool:
            with ThreadPoolExecutor(16) as pool:
                list(pool.map(cluster.write, itertools.islice(names, 32)))
            status = leader.status()
            return status['applied'] > status['applied_slot'] + 2

        await_that('commands have shared slots', has_batches)
        cluster.lose_power()
        cluster.start()

        revisions = [cluster.revisions[value[:16]] for value in cluster.written.values()]
        assert len(set(revisions)) == len(revisions)
        for member in cluster.members:
            items = member.ask('GET', '/v1/config?prefix=key/&limit=1000').json()['items']
            for item in items:
                assert item['revision'] == cluster.revisions[cluster.written[item['key']][:16]]
            assert len(items) == min(len(revisions), 1000)
        backup = leader.ask('GET', '/v1/backup').body
        revision = int(backup.split(b'\nrevision=')[1].split()[0])
        assert revision >= max(revisions)
        (cluster.folder / 'backup').write_bytes(backup)
        report = subprocess.check_output([leader.gaveld, 'recover', '--backup', cluster.folder / 'backup'])
        assert f'after revision {revision},'.encode() in report
