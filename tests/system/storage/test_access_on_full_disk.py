"""A full disk must neither grant access nor keep an administrator from revoking it."""
import pytest

from e2e.access.operations import expect_all_refused, guarded_operations
from support.access import ALL_KEYS, AccessCluster
from support.asking import await_that
from support.namespaces import MOUNTS
from support.run import Run

pytestmark = pytest.mark.namespace(MOUNTS)


def test_every_route_refuses_while_the_volumes_are_full(run: Run) -> None:
    with AccessCluster(run, volume_mib=128) as cluster:
        cluster.deny_by_default()
        nobody, app = cluster.enrol('nobody'), cluster.enrol('app', ALL_KEYS)
        operations = guarded_operations(cluster.root, cluster.root.open_session())
        numbers = iter(range(2_000))
        await_that('room is refused',
                   lambda: app.ask('PUT', f'config/grown/{next(numbers)}', 500_000 * 'x').status == 507, 300)
        cluster.revoke(app)
        for member in cluster.members:
            # This read ensures that the member knows of the revocation.
            assert cluster.root.at(member).ask('GET', 'access').ok
            member.fill_volume()
        for member in cluster.members:
            expect_all_refused([each for each in operations if each.name != 'revokeToken'],
                               nobody.at(member), 403)
            expect_all_refused(operations, app.at(member), 401)
