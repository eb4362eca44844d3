"""Members and `gaveld recover` get directories that were wiped, copied, swapped or bootstrapped again."""
import itertools
import shutil
import signal
from pathlib import Path

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.run import Run

# Each member has four directories: its latest one, a copy from an earlier run, one from another bootstrap
# with the same list, and a new one that never took part.
KINDS = ['own', 'copy', 'refounded', 'wiped']


class Directories:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        for member in cluster.members:
            member.start()
            assert member.await_ok('/livez')
            member.stop()
        self.keep('wiped')
        for kind in ('refounded', 'copy', 'own'):
            for member in cluster.members if kind != 'own' else []:
                shutil.rmtree(member.directory)
                cluster.written.clear()
            cluster.start()
            cluster.write('k')
            cluster.expect_healthy()
            self.await_all_connected()
            cluster.stop()
            self.keep(kind)
        self.written = dict(cluster.written)

    def await_all_connected(self) -> None:
        for member in self.cluster.members:
            assert member.serves()
            await_that('all have met', lambda: all(
                each['applied'] for each in member.ask('GET', '/v1/members').json()['members']))

    def path(self, kind: str, member: Member) -> Path:
        return self.cluster.folder / f'{kind}-{member.name}'

    def keep(self, kind: str) -> None:
        for member in self.cluster.members:
            shutil.copytree(member.directory, self.path(kind, member))

    def hand_out(self, directories: list[Path]) -> None:
        """Stops the cluster, and gives these directories to its initial members."""
        self.cluster.stop(signal.SIGKILL)
        self.cluster.members, self.cluster.written = self.cluster.made[:3], dict(self.written)
        for member, directory in zip(self.cluster.members, directories):
            shutil.rmtree(member.directory)
            shutil.copytree(directory, member.directory)
            member.log_file.write_text('')


def check_recovery(saved: Directories, given: list[tuple[str, Member]]) -> None:
    kinds = [kind for kind, _ in given]
    code, told = saved.cluster.recover([saved.path(*each) for each in given])
    if 'refounded' in kinds and ('own' in kinds or 'copy' in kinds):
        assert code == 1 and len(told['choices']) == 2, told
        for choice in told['choices']:
            assert len({'refounded' in each for each in choice['directories']}) == 1, told
            assert 'created at 2' in choice['gives_up'] and choice['gives_up'] != choice['keeps'], told
    elif set(kinds) == {'wiped'}:
        assert code == 1, told
    else:
        # Copies from the same moment agree with each other, so nothing shows that they are stale.
        best = min(kinds, key=KINDS.index)
        assert code == 0, told
        assert [each['can_start'] for each in told['directories']] == [kind == best for kind in kinds], told
        assert told['recovery']['nothing_chosen_is_lost'] == (kinds.count(best) >= 2), told
        assert told['recovery']['needed'] == (kinds.count(best) < 2), told


def test_recover_chooses_correctly_from_every_mixture_of_directories(run: Run) -> None:
    with Cluster(run) as cluster:
        saved = Directories(cluster)
        for kinds in itertools.product([*KINDS, ''], repeat=3):
            given = [(kind, member) for kind, member in zip(kinds, cluster.members) if kind]
            run.chance.shuffle(given)
            if given:
                check_recovery(saved, given)


def expect_refused(member: Member) -> None:
    reasons = ('not the one registered with this cluster', 'is an outdated copy', 'created with --name')
    await_that('it is refused', lambda: any(reason in member.log() for reason in reasons))
    assert not member.ask('GET', '/readyz').ok


@pytest.mark.campaign
def test_a_member_with_a_wrong_directory_is_rejected_and_can_be_replaced(run: Run) -> None:
    with Cluster(run) as cluster:
        saved = Directories(cluster)
        founders = [*cluster.members]
        for kind in ('copy', 'refounded', 'wiped', 'exchanged'):
            for at in range(3) if run.long else [run.chance.randrange(3)]:
                directories = [saved.path('own', each) for each in founders]
                directories[at] = (directories[at - 1] if kind == 'exchanged'
                                   else saved.path(kind, founders[at]))
                saved.hand_out(directories)
                for member in founders:
                    member.start()
                expect_refused(founders[at])
                cluster.replace(founders[at])
                cluster.expect_healthy()

        # Two machines get empty disks and start as usual.
        saved.hand_out([saved.path(*each) for each in zip(['own', 'wiped', 'wiped'], founders)])
        for member in founders:
            member.start()
        for member in founders:
            expect_refused(member)
        cluster.stop()
        cluster.members = [cluster.make_member()]
        assert cluster.recover([each.directory for each in founders], cluster.members[0])[0] == 0
        cluster.start()
        cluster.expect_healthy()


def test_a_cluster_that_is_bootstrapped_again_issues_other_sessions_and_higher_tokens(run: Run) -> None:
    for size in (1, 3):
        with Cluster(run, size) as cluster:
            member = cluster.members[0]
            cluster.start()
            first = member.ask('PUT', '/v1/locks/deploy?ttl=60s').json()
            position = member.ask('GET', '/v1/watch?prefix=&wait=0s').json()['position']
            cluster.stop(signal.SIGKILL)
            for each in cluster.members:
                shutil.rmtree(each.directory)
            for each in cluster.members:
                each.start()
            assert member.await_ok('/livez')

            # A member refuses watches while its bootstrap or its first election is slow.
            statuses: list[int] = []

            def is_accepted() -> bool:
                statuses.append(member.ask('GET', f'/v1/watch?prefix=&wait=20s&since={position}').status)
                return statuses[-1] != 503

            await_that('it accepts the watch', is_accepted)
            assert statuses[-1] == 410
            second = member.ask('PUT', '/v1/locks/deploy?ttl=60s').json()

            assert second['token'] > first['token']
            assert member.ask('POST', f'/v1/sessions/{first["session"]}/keepalive').status == 404
            assert member.ask('GET', f'/v1/locks/deploy?token={first["token"]}').status == 409
            assert member.ask('GET', f'/v1/config?revision={first["token"]}').status == 410


def test_a_joining_member_takes_no_state_from_an_initial_member_that_was_wiped(run: Run) -> None:
    for is_removed in (False, True):
        with Cluster(run, 1) as cluster:
            founder, others = cluster.members[0], [cluster.add(), cluster.add()]
            cluster.start()
            await_that('all vote', lambda: all(each.status()['role'] != 'learner' for each in others))
            cluster.expect_healthy()
            if is_removed:
                cluster.replace(founder)
            else:
                founder.kill()
                cluster.members.remove(founder)
            shutil.rmtree(founder.directory)
            founder.start()
            assert founder.serves()

            joiner = cluster.add()
            cluster.start()

            cluster.expect_healthy()
            assert 'connected to member member=1 ' not in joiner.log()


def test_a_log_that_is_older_than_its_state_is_rejected(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        cluster.start()
        cluster.stop()
        shutil.copytree(member.directory / 'log', cluster.folder / 'older')
        cluster.start()
        cluster.write('k')
        cluster.stop()

        shutil.copytree(cluster.folder / 'older', member.directory / 'log', dirs_exist_ok=True)

        member.start()
        assert not member.serves() and 'the log is an outdated copy' in member.log()
        assert not cluster.recover([member.directory])[1]['recovery']['nothing_chosen_is_lost']
        cluster.members = [cluster.make_member()]
        assert cluster.recover([member.directory], cluster.members[0])[0] == 0
        cluster.start()
        cluster.expect_healthy()


def test_a_member_without_a_state_holds_requests_until_it_has_one(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        cluster.start()
        joiner = cluster.add('learner')
        joiner.start()
        assert joiner.await_ok('/livez')

        assert cluster.put('k', through=joiner).ok


def test_one_initial_member_can_request_revision_1_as_the_start(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.members[2].options.append('--first-revision=1')
        cluster.start()
        assert cluster.put('k').json()['revision'] < 100
        cluster.expect_healthy()


def test_only_one_process_can_use_a_directory_even_without_its_lock_files(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        first, second = cluster.members[0], cluster.make_member()
        second.name, second.directory = first.name, first.directory
        cluster.start()
        for name in ('lock', 'log/lock.mdb', 'state/lock.mdb'):
            (first.directory / name).unlink()
            assert 'in use' in cluster.recover([first.directory])[1]['directories'][0]['trouble']
            second.start()
            assert not second.serves() and 'in use by another gaveld' in second.log().splitlines()[-1]
            cluster.write(name)
        cluster.stop()
        cluster.start()
        cluster.expect_healthy()


def test_a_member_whose_files_are_removed_rejects_writes_and_serves_a_backup(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        cluster.start()
        cluster.write('k')

        member.lose()

        await_that('it notices', lambda: member.alarm('data-file-removed'))
        assert cluster.put('k').status == 503
        assert cluster.written['k'] in member.ask('GET', '/v1/backup?consistency=stale').body
        assert cluster.written['k'] in member.ask('GET', '/v1/backup').body


def test_reinitialising_a_directory_through_a_symlink_leaves_other_directories_alone(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        used, founder = cluster.members[0], cluster.make_member()
        (cluster.folder / 'link').symlink_to(used.directory)
        founder.directory = cluster.folder / 'link/..' / used.directory.name

        for absent in cluster.make_member(), cluster.make_member():
            founder.options = [f'--initial-cluster={founder.name}=127.0.0.1:{founder.peer_port},'
                               f'absent=127.0.0.1:{absent.peer_port}']
            founder.start()
            assert founder.await_ok('/livez') and founder.stop() == 0

        assert 'reinitialising the data directory' in founder.log() and (used.directory / 'log').exists()


def test_a_member_rejects_writes_while_a_part_of_its_directory_is_moved_away(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        cluster.start()
        for name in 'log/journal', 'log/data.mdb', 'log', 'state':
            aside = (member.directory / name).rename(member.volume / 'aside')

            await_that(f'it misses {name}', lambda: member.alarm('data-file-removed'))

            assert cluster.put('k').status == 503
            aside.rename(member.directory / name)
            cluster.write('k')


def test_a_member_rejects_writes_when_its_log_is_replaced_by_a_copy(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        cluster.start()
        member.send(signal.SIGSTOP)

        shutil.copytree((member.directory / 'log').rename(member.volume / 'aside'), member.directory / 'log')

        member.send(signal.SIGCONT)
        await_that('it notices', lambda: member.alarm('data-file-removed'))
        assert cluster.put('k').status == 503
