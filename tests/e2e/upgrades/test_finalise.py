"""An operator finalises an upgrade to the newest level. These tests also run the release before and after."""
import itertools
import json
import signal
import subprocess

from e2e.upgrades.helpers import expect_release_rejects, move_apart, upgrade_binaries
from e2e.upgrades.state import expect_kept, read_state
from e2e.upgrades.usage import (await_level, call, change_binary, expect_one_state, gavel,
                                let_sessions_expire, start, start_at_level, use_everything)
from support.asking import await_that
from support.cluster import Cluster
from support.levels import NEWEST, PREVIOUS, gaveld_of
from support.run import Run


def test_an_operator_is_guided_through_each_step_and_all_data_is_kept(run: Run) -> None:
    with Cluster(run) as cluster:
        start_at_level(cluster, PREVIOUS)
        first, *others = cluster.members
        use_everything(cluster, first)
        before = read_state(first)

        change_binary(cluster, first, run.programs / 'gaveld')
        await_that('the quiet state is compared', lambda: first.status()['compared'] > 0)
        assert f'n2, n3: its version does not support format level {NEWEST}' in gavel(cluster, 'doctor')
        new, old = (line.split()[9:] for line in gavel(cluster, 'status').splitlines()[1:3])
        assert new[:2] == [str(PREVIOUS), f'1-{NEWEST}'] and int(new[2]) > 0, new
        assert old[:2] == [str(PREVIOUS), f'1-{PREVIOUS}'], old
        refusal = gavel(cluster, 'upgrade', code=125)
        assert refusal.count(f'supports only format levels up to {PREVIOUS}') == 2, refusal

        for member in others:
            change_binary(cluster, member, run.programs / 'gaveld')
        await_that('the rise is recalled', lambda: first.alarm('upgrade-available'))
        await_that('all are compared', lambda: all(each.status()['compared'] for each in cluster.members))
        assert 'Run gavel upgrade' in gavel(cluster, 'doctor')
        assert 'can be upgraded' in gavel(cluster, 'upgrade', '--dry-run')
        others[0].stop()
        assert 'member 2 (n2) is unreachable' in gavel(cluster, 'upgrade', code=125)
        cluster.start()
        assert [each.status()['marked_level'] for each in cluster.members] == 3 * [PREVIOUS]

        assert f'upgraded the cluster from format level {PREVIOUS} to {NEWEST}' in gavel(cluster, 'upgrade')

        await_level(cluster, NEWEST)
        assert first.metric('gavel_format_level') == NEWEST
        await_that('the rise is logged', lambda: f'format_level={NEWEST}' in first.log())
        assert 'already at format level' in gavel(cluster, 'upgrade')
        await_that('no alarm is left', lambda: not any(each.status()['alarms'] for each in cluster.members))
        expect_kept(before, read_state(first))
        assert not any('malformed' in each.log() for each in cluster.members)
        for member, end in zip(cluster.members, [signal.SIGKILL, signal.SIGTERM, signal.SIGKILL]):
            use_everything(cluster, member)
            member.stop(end)
            expect_release_rejects(member)
            cluster.start()
        let_sessions_expire(first)
        expect_one_state(cluster)


def test_no_upgrade_begins_while_a_member_has_just_been_rolled_back(run: Run) -> None:
    with Cluster(run) as cluster:
        upgrade_binaries(cluster)
        first, _, last = cluster.members
        assert 'can be upgraded' in gavel(cluster, 'upgrade', '--dry-run')
        last.stop()
        last.gaveld = gaveld_of(PREVIOUS)
        cluster.start()
        answer = first.ask('POST', '/v1/upgrade')
        assert answer.status == 409 and json.loads(answer.body)['has_begun'] is False, answer


def test_a_new_cluster_is_at_the_newest_level_before_it_serves(run: Run) -> None:
    for size, options in itertools.product((1, 3), ([], ['--first-revision=1'])):
        with Cluster(run, size, options) as cluster:
            cluster.start()
            assert [each.status()['format_level'] for each in cluster.members] == size * [NEWEST]


def test_a_new_cluster_waits_until_no_initial_member_runs_the_previous_release(run: Run) -> None:
    for released in 0, 2:  # The first member decides the first revision.
        with Cluster(run) as cluster:
            old, new = cluster.members[released], cluster.members[1]
            old.gaveld = gaveld_of(PREVIOUS)
            for member in cluster.members:
                member.start()
            await_that('it is refused', lambda: f'lacks format level {NEWEST}' in new.log())
            assert not new.ask('GET', '/readyz').ok

            change_binary(cluster, old, new.gaveld)

            assert [each.status()['format_level'] for each in cluster.members] == 3 * [NEWEST]


def test_only_a_member_that_supports_the_level_joins_by_log_or_by_snapshot(run: Run) -> None:
    with Cluster(run, options=['--log-map-size=16MiB']) as cluster:
        cluster.members[0].options.append('--first-revision=1')  # Otherwise a log has no first state.
        upgrade_binaries(cluster)
        gavel(cluster, 'upgrade')
        for fillers in 0, 40:
            for _ in range(fillers):
                cluster.write('filler', 500_000)
            joiner = cluster.add()
            joiner.gaveld = gaveld_of(PREVIOUS)
            joiner.start()
            assert joiner.wait() == 1
            assert "does not support the cluster's format level" in joiner.log()
            joiner.gaveld = run.programs / 'gaveld'
            cluster.start()
            assert ('installed a snapshot' in joiner.log()) == bool(fillers)
            joiner.kill()
            expect_release_rejects(joiner)
            cluster.start()
            expect_one_state(cluster)


def test_the_release_learns_that_it_was_removed_during_the_upgrade(run: Run) -> None:
    with Cluster(run) as cluster:
        start_at_level(cluster, PREVIOUS)
        away = cluster.members.pop()
        cluster.write('known', through=away)
        away.stop()
        for member in cluster.members:
            member.stop()
        start(cluster, *2 * [run.programs / 'gaveld'])
        gavel(cluster, 'member', 'rm', away.name, '--force')
        gavel(cluster, 'upgrade')
        away.start()
        assert away.wait() == 0 and 'was removed' in away.log()


def test_a_recovered_cluster_has_the_newest_level_whatever_the_level_of_its_state(run: Run) -> None:
    with Cluster(run) as cluster:
        upgrade_binaries(cluster)
        first = cluster.members[0]
        files = [cluster.folder / 'previous', cluster.folder / 'newest']
        files[0].write_bytes(first.ask('GET', '/v1/backup').body)
        gavel(cluster, 'upgrade')
        cluster.write('after')
        files[1].write_bytes(first.ask('GET', '/v1/backup').body)
        cluster.stop()
        for level, file in zip([PREVIOUS, NEWEST], files):
            assert f'format_level={level}\n'.encode() in file.read_bytes()[:200]
            member = cluster.make_member()
            recover = [str(member.gaveld), 'recover', '-o', 'json', f'--backup={file}']
            name = json.loads(subprocess.check_output(recover))['backup']['cluster_id']
            subprocess.run([*recover, f'--make-cluster={member.directory}', f'--name={member.name}',
                            f'--peer-address=127.0.0.1:{member.peer_port}', f'--accept-loss={name}',
                            '--access=open'],
                           check=True, capture_output=True)
            member.start()
            assert member.serves() and member.status()['format_level'] == NEWEST
            member.stop()
            expect_release_rejects(member)
        member = cluster.make_member()
        assert cluster.recover([first.directory], member)[0] == 0
        member.start()
        assert member.serves() and member.status()['format_level'] == NEWEST
        assert member.ask('GET', '/v1/config/after').ok


def test_recover_reads_directories_of_both_levels_together(run: Run) -> None:
    with Cluster(run, 5) as cluster:
        upgrade_binaries(cluster)
        first, second, *_ = cluster.members
        second.stop()
        older = cluster.folder / 'older'
        subprocess.run(['cp', '-a', second.directory, older], check=True)
        cluster.start()
        gavel(cluster, 'upgrade')
        cluster.write('after')
        cluster.stop(signal.SIGKILL)
        member = cluster.make_member()
        assert cluster.recover([older, first.directory], member)[0] == 0
        member.start()
        assert member.serves() and member.status()['format_level'] == NEWEST
        assert member.ask('GET', '/v1/config/after').ok


def test_a_member_is_found_and_claimed_at_the_address_that_an_operator_records(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        await_level(cluster, NEWEST)
        first = cluster.members[0]
        mistyped = cluster.make_member()
        joiner = cluster.make_member()
        gavel(cluster, 'member', 'add', joiner.name, f'--peer-address=127.0.0.1:{mistyped.peer_port}')
        since = first.status()['applied']
        address = f'127.0.0.1:{joiner.peer_port}'

        said = gavel(cluster, 'member', 'update', '4', f'--peer-address={address}')
        assert f'recorded {address} for member 4' in said

        told = call(first, 'GET', 'members/4')
        assert told['peer_address'] == told['recorded_address'] == address, told
        events = call(first, 'GET', f'watch?members=true&since={since}&wait=5s')['events']
        assert (events[-1]['change'], events[-1]['peer_address']) == ('moved', address), events
        joiner.options.append(f'--join=http://127.0.0.1:{first.port}')
        cluster.members.append(joiner)
        cluster.start()
        assert joiner.status()['member_id'] == 4
        expect_one_state(cluster)


def test_two_members_that_moved_at_once_find_each_other_by_a_recorded_address(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first, second, third = cluster.members
        move_apart(cluster)
        gavel(cluster, 'member', 'update', 'n2', f'--peer-address=127.0.0.1:{second.peer_port}')
        assert third.serves()
        listed = gavel(cluster, 'member', 'ls')
        assert 'n3 is recorded at' in listed and 'n2 is recorded at' not in listed, listed
        first.kill()
        cluster.write('k', through=third)


def test_a_removed_member_is_notified_at_its_recorded_address_although_its_old_one_is_taken(run: Run) -> None:
    with Cluster(run) as cluster, Cluster(run, 1) as strangers:
        cluster.start()
        use_everything(cluster, cluster.members[0])
        cluster.stop()
        removed = cluster.members.pop()
        strangers.members[0].peer_port, strangers.members[0].options = removed.peer_port, []
        strangers.start()
        for member in *cluster.members, removed:
            member.peer_port = cluster.make_member().peer_port
        places = ','.join(f'{each.name}=127.0.0.1:{each.peer_port}' for each in cluster.members)
        for member in cluster.members:
            member.options.append(f'--peer-addresses={places}')
        cluster.start()
        gavel(cluster, 'member', 'update', 'n3', f'--peer-address=127.0.0.1:{removed.peer_port}')
        gavel(cluster, 'member', 'rm', 'n3')
        cluster.stop()
        cluster.start()
        removed.start()
        removed.wait()
        assert 'removed' in removed.log()
