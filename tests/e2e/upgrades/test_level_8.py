"""Long key names, tenant limits and sign-in are refused until the upgrade is finalised, and then work."""
import signal
import subprocess

from e2e.storage.helpers import has_full_disk, has_migrated
from e2e.upgrades.usage import await_level, call, change_binary, expect_one_state, finalise_upgrade, start
from support.access import AccessCluster, Caller
from support.asking import await_that
from support.cluster import Cluster
from support.jwt import JwtIssuer
from support.levels import gaveld_of
from support.run import Run

LONG_NAME = 'k' * 2_048


def test_a_long_key_name_is_refused_as_by_the_release_until_the_upgrade_is_finalised(run: Run) -> None:
    with Cluster(run) as cluster:
        start(cluster, run.programs / 'gaveld', gaveld_of(7), gaveld_of(7))
        await_level(cluster, 7)
        new, old, _ = cluster.members
        cluster.write('k' * 400)
        for member in new, old:
            for name in 'k' * 401, LONG_NAME:
                assert call(member, 'PUT', f'config/{name}', 1, 400)['code'] == 'bad-name'
                puts = {'then': [{'put': {'key': name, 'value': 1}}]}
                assert call(member, 'POST', 'transactions', puts, 400)['code'] == 'malformed-body'
        assert call(new, 'GET', f'config/{LONG_NAME}', status=404)['code'] == 'key-not-found'
        expect_one_state(cluster)
        for member in cluster.members[1:]:
            change_binary(cluster, member, run.programs / 'gaveld')
        assert call(new, 'PUT', f'config/{LONG_NAME}', 1, 400)['code'] == 'bad-name'

        finalise_upgrade(cluster, 7)

        cluster.write(LONG_NAME)
        assert call(new, 'PUT', f'config/{LONG_NAME}k', 1, 400)['code'] == 'bad-name'
        expect_one_state(cluster)


def test_a_long_key_name_waits_for_a_postponed_migration_from_lmdb(run: Run) -> None:
    with Cluster(run, 1, seam=True) as cluster:
        start(cluster, gaveld_of(1))
        member, = cluster.members
        cluster.write('old')
        change_binary(cluster, member, run.programs / 'gaveld')
        no_space_for_row_files = member.seam.folder / 'rows-full'
        no_space_for_row_files.touch()
        finalise_upgrade(cluster, 1)

        cluster.write(LONG_NAME)

        await_that('the commit waits for space', lambda: not member.runs() or has_full_disk(member))
        assert member.runs() and not member.row_files()
        no_space_for_row_files.unlink()
        member.await_state_written()
        await_that('the tables are discarded', lambda: has_migrated(member))
        cluster.lose_power()
        cluster.start()
        cluster.expect_healthy()


def test_tenant_limits_and_sign_in_need_the_finalised_upgrade(run: Run) -> None:
    with AccessCluster(run) as cluster:
        start(cluster, run.programs / 'gaveld', gaveld_of(7), gaveld_of(7))
        await_level(cluster, 7)
        root = cluster.root
        root.call('POST', 'access/enable')
        cluster.restrict_anonymous()
        template = {'config': 'apps/${identity}/', 'allow': ['read', 'write']}
        # The release stores this rule as plain text, and it must not gain rights by the upgrade.
        root.at(cluster.members[1]).call('PUT', 'access/policies/literal', {'rules': [template]})
        root.call('PUT', 'access/identities/old', {'policies': ['literal'], 'limits': {'sessions': 1}})
        old = cluster.token_for('old')
        issuer = JwtIssuer(cluster.folder)
        requests: list[tuple[Caller, str, str, object]] = [
            (root, 'PUT', 'access/policies/limited', {'limits': {'sessions': 1}}),
            (root, 'PUT', 'access/policies/teams', {'rules': [template]}),
            (root, 'PUT', 'access/identities/team', {'policies': ['teams'], 'limits': {'locks': 1}}),
            (root, 'PUT', 'access/issuers/ci', issuer.document('team')),
            (old, 'POST', 'access/rotate', {})]

        for caller, method, target, body in requests:
            refused = caller.ask(method, target, body)
            assert (refused.status, refused.json()['code']) == (409, 'needs-level'), target
        assert not cluster.anonymous.ask('POST', 'access/sign-in', {'jwt': issuer.mint()}).ok
        for member in cluster.members[1:]:
            change_binary(cluster, member, run.programs / 'gaveld')
        cluster.gavel('sudo upgrade')

        for caller, method, target, body in requests:
            caller.call(method, target, body)
        token = cluster.anonymous.call('POST', 'access/sign-in', {'jwt': issuer.mint()})['token']
        for end in signal.SIGKILL, signal.SIGTERM:
            cluster.stop(end)
            cluster.start()
            for member in cluster.members:
                Caller(member, token).call('PUT', 'config/apps/team/k', 1)
                assert old.at(member).ask('PUT', 'config/apps/old/k', 1).status == 403
                assert root.at(member).call('GET', 'access/identities/team')['limits']['locks'] == 1
        cluster.gavel('sudo backup backup')
        recover = [str(run.programs / 'gaveld'), 'recover', f'--backup={cluster.folder}/backup']
        report = subprocess.check_output(recover, text=True)
        assert f'issuer ci: {issuer.issuer}, identities team' in report
