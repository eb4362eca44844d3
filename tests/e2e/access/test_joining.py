"""A cluster can deny access from its bootstrap on, and joining members need join tokens."""
import os
import secrets
import shutil

import pytest

from support.access import AccessCluster, Caller
from support.asking import await_that
from support.levels import NEWEST
from support.member import Member
from support.run import Run


def invite(cluster: AccessCluster, name: str, joiner: Member) -> None:
    cluster.gavel(f'sudo member invite {name} --file {joiner.name}.invitation')
    joiner.options.append(f'--join-token-file={cluster.folder}/{joiner.name}.invitation')


@pytest.mark.smoke
def test_a_cluster_can_bootstrap_with_access_denied_and_one_administrator(run: Run) -> None:
    with AccessCluster(run, options=['--require-access=true']) as cluster:
        token = f'gavel_{secrets.token_hex(8)}_{secrets.token_hex(32)}'
        (cluster.folder / 'admin.token').write_text(token)
        for member in cluster.members:
            member.options.append(f'--first-token-file={cluster.folder}/admin.token')
            member.start()
        told = set()

        def is_closed() -> bool:
            told.add(cluster.anonymous.ask('PUT', 'config/a', 1).status)
            return 403 in told

        await_that('it is closed', is_closed)
        assert told <= {0, 403, 503}
        cluster.start()
        (cluster.folder / 'admin.token').unlink()
        cluster.members[2].stop()
        cluster.start()
        assert Caller(cluster.members[2], token).call('GET', 'access')['operator']


def test_a_closed_single_member_is_reinitialised_only_until_it_is_used(run: Run) -> None:
    with AccessCluster(run, 1, ['--require-access=true']) as cluster:
        member = cluster.members[0]
        member.set_option('initial-cluster', None)
        for name in 'first', 'second':
            cluster.stop()
            member.set_option('name', name)
            cluster.start()
            assert cluster.status(member)['name'] == name
        cluster.root.call('PUT', 'access/policies/everything', {'rules': []})
        cluster.stop()

        member.set_option('name', 'third')
        member.start()

        assert member.wait() == 1


def test_a_single_member_rejects_a_peer_that_it_has_not_added(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        alone = cluster.members[0]
        cluster.start()
        await_that('the level has risen', lambda: cluster.status(alone)['format_level'] == NEWEST)
        cluster.stop()
        shutil.copytree(alone.directory, cluster.folder / 'copy')
        stranger = cluster.add('learner')
        cluster.start()
        cluster.stop()
        alone.set_option('data-dir', str(cluster.folder / 'copy'))

        alone.start()
        stranger.start()

        await_that('it is rejected', lambda: 'has not joined this single-member cluster' in alone.log())


def test_an_initial_cluster_never_joins_a_single_member_with_the_same_first_token(run: Run) -> None:
    with AccessCluster(run) as cluster:
        file = cluster.folder / 'admin.token'
        file.write_text(f'gavel_{secrets.token_hex(8)}_{secrets.token_hex(32)}')
        lone, outsider = cluster.make_member(), cluster.make_member()
        lone.options += ['--require-access=true', f'--first-token-file={file}']
        lone.start()
        assert lone.await_ok('/readyz')
        founders = ','.join(f'{each.name}=127.0.0.1:{each.peer_port}' for each in (lone, *cluster.members))
        outsider.options += [f'--initial-cluster={founders}', f'--join=http://127.0.0.1:{lone.port}',
                             f'--join-token-file={cluster.folder}/pipe']
        os.mkfifo(cluster.folder / 'pipe')

        outsider.start()
        (cluster.folder / 'pipe').write_text(file.read_text())  # A pipe can be read only once.

        await_that('it waits', lambda: 'it is a single-member cluster' in outsider.log(), 20)


def test_an_initial_member_reads_its_first_token_from_a_pipe(run: Run) -> None:
    with AccessCluster(run, 1, ['--require-access=true']) as cluster:
        token, member = f'gavel_{secrets.token_hex(8)}_{secrets.token_hex(32)}', cluster.members[0]
        os.mkfifo(pipe := cluster.folder / 'pipe')
        member.options.append(f'--first-token-file={pipe}')

        member.start()
        pipe.write_text(token)

        assert member.await_ok('/readyz') and Caller(member, token).call('GET', 'access')['operator']


def test_a_wait_for_a_token_ends_on_shutdown_or_when_its_pipe_closes(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        os.mkfifo(pipe := cluster.folder / 'pipe')
        for options in (['--require-access=true', f'--first-token-file={pipe}'],
                        [f'--join=http://127.0.0.1:{cluster.members[0].port}', f'--join-token-file={pipe}']):
            member = cluster.make_member()
            member.options += options
            member.start()
            with pipe.open('w'):
                assert member.stop() == 0

            member.start()
            pipe.write_text('')
            assert member.wait() != 0 and str(pipe) in member.log()


def test_only_a_bootstrap_needs_the_first_token(run: Run) -> None:
    with AccessCluster(run) as cluster:
        missing = ['--require-access=true', f'--first-token-file={cluster.folder}/missing']
        cluster.deny_by_default()
        joiner = cluster.add()
        invite(cluster, joiner.name, joiner)
        joiner.options += missing
        joiner.start()
        assert joiner.await_ok('/livez')

        founder, absent = cluster.make_member(), cluster.make_member()
        founder.start()
        assert founder.serves() and founder.stop() == 0
        founders = ','.join(f'{each.name}=127.0.0.1:{each.peer_port}' for each in (founder, absent))
        founder.options += [*missing, f'--initial-cluster={founders}']
        founder.start()
        assert not founder.await_ok('/livez') and '--first-token-file' in founder.log()


def test_require_access_on_a_lagging_member_does_not_restrict_a_cluster_in_use(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.start()
        strict = cluster.members[2]
        await_that('the level has risen', lambda: cluster.status(strict)['format_level'] == NEWEST)
        strict.stop()
        cluster.write('a', 900_000)
        strict.options.append('--require-access=true')
        strict.start()
        assert strict.await_ok('/livez')
        await_that('it says why', lambda: any(
            each['code'] == 'access-control-required' for each in cluster.status(strict)['active_alarms']))
        assert cluster.root.call('POST', 'access/enable')['changed']
        assert cluster.root.at(strict).call('GET', 'access')['enabled']
        assert strict.ask('GET', '/v1/config/a').status == 503 and cluster.anonymous.ask('GET', 'config/a').ok
        cluster.restrict_anonymous()
        cluster.start()


def test_a_joining_member_needs_a_single_use_join_token_for_its_name(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        cluster.root.call('PUT', 'config/a', 1)
        joiner = cluster.add()
        joiner.start()
        assert joiner.wait() != 0 and '--join-token-file' in joiner.log()
        invite(cluster, 'somebody-else', joiner)
        joiner.start()
        assert joiner.wait() != 0
        joiner.options.pop()
        (cluster.folder / 'n4.invitation').unlink()
        invite(cluster, 'n4', joiner)
        joiner.start()
        told = set()

        def is_closed() -> bool:
            told.add(Caller(joiner).ask('GET', 'config/a?consistency=stale').status)
            return 403 in told

        await_that('it has the rules', is_closed)
        assert told <= {0, 403, 503}
        await_that('it votes', lambda: cluster.status(joiner)['role'] == 'follower')
        invited = Caller(cluster.members[0], (cluster.folder / 'n4.invitation').read_text().strip())
        assert invited.ask('GET', 'config/a').status == invited.ask('GET', 'members').status == 403
        again = {'name': 'n4', 'peer_address': '127.0.0.1:1', 'incarnation': 16 * 'a'}
        assert invited.ask('POST', 'members', again, Gavel_Levels='1-9').json()['reason'] == 'not-invited'
        cluster.gavel('sudo member rm n4')
        assert invited.ask('POST', 'members', again, Gavel_Levels='1-9').status == 401
