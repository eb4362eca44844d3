"""Key names of up to 2,048 bytes survive a failover, a snapshot, a restart, a backup and a recovery."""
import json
import subprocess

from e2e.upgrades.state import history_of, listed
from e2e.upgrades.usage import call, expect_one_state
from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.run import Run


def long_name(number: int, size: int = 2_048) -> str:
    """The names differ only in their last bytes."""
    return 'deep/' + str(number).rjust(size - 5, 'x')


def put_all(member: Member, names: list[str]) -> None:
    for start in range(0, len(names), 128):
        call(member, 'POST', 'transactions',
             {'then': [{'put': {'key': name, 'value': 1}} for name in names[start:start + 128]]})


def restore(cluster: Cluster, backup: bytes) -> Member:
    file = cluster.folder / 'long.backup'
    file.write_bytes(backup)
    member = cluster.make_member()
    recover = [str(member.gaveld), 'recover', '-o', 'json', f'--backup={file}']
    cluster_id = json.loads(subprocess.check_output(recover))['backup']['cluster_id']
    subprocess.run([*recover, f'--make-cluster={member.directory}', f'--name={member.name}',
                    f'--peer-address={member.peer_address}', f'--accept-loss={cluster_id}', '--access=open'],
                   check=True, capture_output=True, timeout=60)
    return member


def test_long_names_survive_a_leader_kill_a_snapshot_a_restart_and_both_recoveries(run: Run) -> None:
    # There are so many that the chunks of a snapshot begin and end at long names.
    names = [long_name(number) for number in range(300)] + [long_name(0, size) for size in (401, 504, 512)]
    with Cluster(run, options=['--log-map-size=16MiB']) as cluster:
        cluster.start()
        killed = cluster.leader()
        put_all(killed, names)
        cluster.write(names[0], through=killed)
        killed.kill()
        survivor = cluster.leader()
        for name in names[-4:]:
            cluster.write(name, through=survivor)
        for _ in range(24):  # These values are more than the log holds.
            cluster.write('filler', MIB, through=survivor)

        def expect_names() -> None:
            cluster.start()
            cluster.written.pop('whole', None)  # Each check writes this key, also after the backup.
            cluster.expect_healthy()
            for member in cluster.members:
                found = listed(member, 'config?prefix=deep/&limit=100', 'items')
                assert [each['key'] for each in found] == sorted(names)
                assert len(history_of(member, names[0])) == 2

        expect_names()
        await_that('it has installed a snapshot', lambda: killed.metric('gavel_snapshots_installed_total'))
        expect_one_state(cluster)
        backup = killed.ask('GET', '/v1/backup').body
        cluster.stop()
        expect_names()

        cluster.stop()
        recovered = cluster.make_member()
        assert cluster.recover([killed.directory], recovered)[0] == 0
        for member in recovered, restore(cluster, backup):
            cluster.members = [member]
            expect_names()
            cluster.stop()


def test_the_largest_recursive_delete_of_long_names_reaches_a_joining_member(run: Run) -> None:
    names = [long_name(number) for number in range(10_000 // 6 + 1)]
    with Cluster(run, 1, options=['--log-map-size=16MiB']) as cluster:
        cluster.start()
        member, = cluster.members
        for _ in range(24):  # These values are more than the log holds.
            cluster.write('filler', MIB)
        put_all(member, names)

        refused = call(member, 'DELETE', 'config/deep?recursive=true&atomic=true', status=409)
        assert (refused['code'], refused['limit']) == ('too-much-at-once', 'keys_deleted')
        call(member, 'DELETE', f'config/{names[-1]}')
        assert call(member, 'DELETE', 'config/deep?recursive=true')['deleted'] == len(names) - 1

        member.await_state_written()
        joiner = cluster.add('learner')
        cluster.start()
        await_that('it has installed a snapshot', lambda: joiner.metric('gavel_snapshots_installed_total'))
        assert listed(joiner, 'config?prefix=deep/', 'items') == []
        expect_one_state(cluster)
