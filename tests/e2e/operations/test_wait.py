"""These tests cover `gavel wait`."""
import contextlib
import subprocess
from collections.abc import Iterator

import pytest

from e2e.operations.console import gavel, gavel_at, running
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run


@contextlib.contextmanager
def waiting(cluster: Cluster, *words: str) -> Iterator[None]:
    """Asserts that the command is waiting when the block starts, and that it succeeds soon after the block.
    """
    assert gavel(cluster, 'wait', *words, '--timeout=0s').code == 124
    with running([*gavel_at(cluster), 'wait', *words], cluster.folder / 'wait.log') as process:
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(0.5)
        assert process.returncode is None
        yield
        assert process.wait(8) == 0


def test_a_wait_for_the_cluster_continues_while_the_cluster_is_down(run: Run) -> None:
    with Cluster(run) as cluster:
        with waiting(cluster, 'cluster'):
            cluster.start()
        assert gavel(cluster, 'wait', 'cluster', '--voters=3', '--healthy', '--timeout=30s').code == 0
        cluster.members[2].kill()
        for wish in ('--voters=3', '--healthy'):
            cluster.members[2].kill()
            await_that('it is missed', lambda: gavel(cluster, 'wait', 'cluster', wish, '--timeout=0s').code)
            with waiting(cluster, 'cluster', wish):
                cluster.start()
        with waiting(cluster, 'cluster', '--voters=4'):
            cluster.add()
            cluster.start()


@pytest.mark.smoke
def test_a_wait_for_a_key_ends_when_its_condition_holds(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        with waiting(cluster, 'key', 'app/a b'):
            revision = gavel(cluster, '-o', 'value', 'put', 'app/a b', 'one').out.strip()
        with waiting(cluster, 'key', 'app/a b', f'--after={revision}'):
            gavel(cluster, 'put', 'app/a b', 'one')
        with waiting(cluster, 'key', 'app/a b', '--value='):
            cluster.members[0].kill()
            gavel(cluster, 'put', 'app/a b', '')
        with waiting(cluster, 'key', 'app/a b', '--absent'):
            gavel(cluster, 'rm', 'app/a b')

        said = gavel(cluster, 'wait', 'key', 'never', '--timeout=1s')
        assert (said.code, said.err) == (124, 'gavel: timed out after 1s: there is no key never\n'), said
        assert said.seconds >= 1 and gavel(cluster, 'wait', 'key', 'a//b').code == 125
        secure = [f'--endpoint=https://127.0.0.1:{member.port}' for member in cluster.members[1:]]
        assert subprocess.run([run.programs / 'gavel', *secure, 'wait', 'cluster'], timeout=30,
                              capture_output=True).returncode == 125
        for member in cluster.members:
            member.kill()
        assert gavel(cluster, 'wait', 'key', 'never', '--absent', '--timeout=0s').code == 124


def test_a_lock_is_free_only_after_its_delay(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        member = cluster.members[0]
        with waiting(cluster, 'lock', 'deploy', '--held'):
            session = member.ask('POST', '/v1/sessions', b'{"ttl":"3s","lock_delay":"2s"}').json()['id']
            assert member.ask('PUT', '/v1/locks/deploy', f'{{"session":"{session}"}}'.encode()).ok
        assert gavel(cluster, 'wait', 'lock', 'deploy', '--timeout=30s').code == 0
        assert gavel(cluster, 'lock', 'deploy', '--no-wait', 'true').code == 0
