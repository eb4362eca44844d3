"""These tests cover the state in row files: compaction, corruption and shutdowns."""
import shutil
import subprocess

import pytest

from e2e.storage.helpers import commit, expect_recovery, fail_each_call, is_quiet
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST
from support.member import MIB, Member
from support.run import Run


def flip_a_bit(run: Run, member: Member, which: int) -> str:
    file = member.row_files()[which]
    content = bytearray(file.read_bytes())
    content[run.chance.randrange(len(content))] ^= 1 << run.chance.randrange(8)
    file.write_bytes(content)
    return file.name


@pytest.mark.smoke
def test_a_new_cluster_starts_at_the_newest_level_in_row_files_and_never_migrates(run: Run) -> None:
    for size, options in (1, []), (3, []), (3, ['--first-revision=1']):
        with Cluster(run, size, options) as cluster:
            cluster.start()
            assert [each.status()['format_level'] for each in cluster.members] == size * [NEWEST]
            cluster.add('learner')
            cluster.start()
            cluster.write('k')
            cluster.expect_healthy()

            for member in cluster.members:
                member.await_state_written()
            cluster.stop()

            for member in cluster.members:
                assert has_in_its_files(member, cluster.written['k'])
                assert 'event=state-migrat' not in member.log()


@pytest.mark.campaign
def test_no_write_is_lost_whichever_call_of_a_commit_or_compaction_fails(run: Run) -> None:
    def scenario(_: Run, call: int, how: str) -> bool:
        with Cluster(run, 1, seam=True) as cluster:
            member, = cluster.members
            cluster.start()
            member.seam.arm(call, how, ':root%data%state')
            for number in range(17):
                if member.runs():
                    cluster.put(f'k{number % 3}', MIB // 2 if number == 1 else 16)
                    commit(member)
            await_that('files are merged', lambda: not member.runs() or len(member.row_files()) < 17)
            return expect_recovery(cluster, member, how)

    fail_each_call(run, scenario, 3)


@pytest.mark.campaign
@pytest.mark.smoke
def test_a_start_rolls_back_before_a_corrupt_file_if_the_log_reaches_that_far(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        cluster.start()
        for number in range(20 if run.long else 4):
            cluster.write(f'k{number}')
            assert member.stop() == 0
            name = flip_a_bit(run, member, -1)
            files = member.row_files()
            told = cluster.recover([member.directory])[1]['directories'][0]
            assert told['can_start'] and told['state_went_back']
            assert member.row_files() == files

            cluster.start()

            cluster.expect_healthy()
            *_, warning = (line for line in member.log().splitlines() if 'event=state-rolled-back' in line)
            assert f'file {name} is corrupt' in warning and 'remove this member' not in warning


def test_a_start_rejects_a_corrupt_file_that_the_log_cannot_replace(run: Run) -> None:
    with Cluster(run, options=['--log-map-size=16MiB']) as cluster:
        cluster.start()
        member = cluster.members[2]
        for number in range(24):
            cluster.write(f'k{number}', MIB, member)
        assert member.stop_with_state_written() == 0
        sound = cluster.folder / 'sound'
        shutil.copytree(member.directory, sound)
        # The log may reach back to a first file that a compaction or a snapshot has created.
        needs_the_second = member.row_files()[0].stat().st_size < 4 * MIB
        for which in range(2 if needs_the_second else 1):
            shutil.copytree(sound, member.directory, dirs_exist_ok=True)
            files = member.row_files()
            name = flip_a_bit(run, member, which)

            member.start()

            assert member.wait() == 1 and f'file {name} is corrupt' in member.log().splitlines()[-1]
            assert member.row_files() == files
        cluster.replace(member)
        cluster.expect_healthy()


def put_many(cluster: Cluster, through: Member) -> None:
    """Puts more keys than a shutdown writes to the state."""
    subprocess.run([cluster.run.programs / 'gavel-bench', 'fill', '--endpoint', f'127.0.0.1:{through.port}',
                    '--keys', '5001', '-c', '64', '--idempotency=none'], check=True, capture_output=True)
    cluster.write('last', through=through)


def has_in_its_files(member: Member, value: bytes) -> bool:
    return any(value in each.read_bytes() for each in member.row_files())


def test_a_shutdown_after_many_commands_waits_for_no_commit_and_loses_nothing(run: Run) -> None:
    with Cluster(run, seam=True) as cluster:
        cluster.start()
        member = next(each for each in cluster.members if each is not cluster.leader())
        member.seam.arm(1, 'stall-alone', '.rows.new')
        cluster.write('first')
        await_that('a commit stalls', member.seam.fired)
        put_many(cluster, member)

        assert member.stop() == 0 and 'stopped' in member.log().splitlines()[-1]

        member.seam.disarm()
        cluster.lose_power()
        member.start()
        assert member.await_ok('/livez')
        assert member.ask('GET', '/v1/config/last?consistency=stale').body == cluster.written['last']
        cluster.start()
        cluster.expect_healthy()


def test_a_shutdown_after_few_large_values_waits_for_no_commit_and_loses_nothing(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member, = cluster.members
        cluster.start()
        member.seam.arm(1, 'stall-alone', '.rows.new')
        for number in range(9):
            cluster.write(f'large-{number}', MIB)
        await_that('a commit stalls', member.seam.fired)

        assert member.stop() == 0 and 'stopped' in member.log().splitlines()[-1]

        member.seam.disarm()
        cluster.lose_power()
        cluster.start()
        cluster.expect_healthy()


def test_a_shutdown_writes_the_state_after_few_commands_or_without_a_log(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        cluster.start()
        cluster.write('few')
        assert member.stop() == 0 and has_in_its_files(member, cluster.written['few'])

        cluster.start()
        put_many(cluster, member)
        member.lose('log')

        assert member.stop() == 0 and has_in_its_files(member, cluster.written['last'])


def test_a_shutdown_needs_no_disk_space_for_its_records_of_the_peers(run: Run) -> None:
    with Cluster(run, options=['--election-timeout=3s'], seam=True) as cluster:
        cluster.start()
        member = next(each for each in cluster.members if each is not cluster.leader())
        assert member.stop() == 0
        cluster.start()  # A member writes these records every 5 s, counted from its start.
        cluster.write('heard', through=member)
        commit(member)
        member.seam.set_full(True)

        assert member.stop() == 0


def test_members_wait_and_lose_nothing_when_freed_blocks_go_to_root(run: Run) -> None:
    with Cluster(run, options=['--log-map-size=16MiB'], seam=True) as cluster:
        cluster.start()
        for member in cluster.members:
            commit(member)  # Otherwise an earlier commit could fail, and the first write would be refused.
            (member.seam.folder / 'rows-full').touch()
        cluster.write('first')
        await_that('all say so', lambda: all(each.alarm('disk-full') for each in cluster.members))

        assert cluster.put('refused').status == 503

        for member in cluster.members:
            (member.seam.folder / 'rows-full').unlink()
        cluster.write('last')
        cluster.lose_power()
        cluster.start()
        cluster.expect_healthy()


def test_a_backup_that_holds_no_space_continues_when_the_disk_becomes_full(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        member, = cluster.members
        cluster.start()
        for number in range(24):  # These values are more than the socket buffers hold.
            cluster.write(f'k{number}', MIB)
        commit(member)
        await_that('it is quiet', lambda: is_quiet(member))
        connection = member.connect()
        connection.request('GET', '/v1/backup')
        backup = connection.getresponse()

        (member.seam.folder / 'rows-full').touch()
        cluster.write('last')
        await_that('it waits for space', lambda: member.alarm('disk-full'))

        assert len(backup.read()) > 24 * MIB and 'event=backups-aborted' not in member.log()
