"""Access control waits for the cluster's level, and the released gavel works as anonymous."""
import subprocess

from support.access import AccessCluster
from support.asking import ask, await_that
from support.levels import gaveld_of, released_file
from support.run import Run


def test_access_control_can_be_enabled_only_when_no_old_member_is_left(run: Run) -> None:
    with AccessCluster(run) as cluster:
        old = cluster.members[2]
        options, old.gaveld = old.options, gaveld_of(1)
        old.options = [each for each in options if not each.startswith('--socket')]
        for member in cluster.members:
            member.start()
        cluster.write('a')
        assert 'gavel upgrade' in cluster.gavel('sudo access enable', 125)
        kept = cluster.root.connect()
        assert ask(kept, 'POST', '/v1/access/enable').status == 409 and ask(kept, 'PUT', '/v1/config/b').ok
        assert cluster.root.ask('DELETE', 'history?key=a').json()['code'] == 'needs-level'
        cluster.expect_healthy()
        old.stop()
        old.options, old.gaveld = options, run.programs / 'gaveld'
        cluster.start()
        await_that('it rises', lambda: cluster.root.ask('POST', 'upgrade').ok)
        cluster.gavel('sudo access enable')
        cluster.expect_healthy()


def test_the_released_cli_works_until_anonymous_access_is_restricted(run: Run) -> None:
    lock = [str(released_file(1, 'gavel')), 'lock', 'a', '--', 'true']
    with AccessCluster(run) as cluster:
        cluster.enable_access()
        subprocess.run(lock, env=cluster.environment(), check=True, timeout=60)
        cluster.restrict_anonymous()
        assert subprocess.run(lock, env=cluster.environment(), capture_output=True, timeout=60).returncode
