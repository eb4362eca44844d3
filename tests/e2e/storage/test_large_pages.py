"""The layout of LMDB's files depends on the page size. qemu cannot test that: it maps no file that grows."""
import signal
import subprocess

import pytest

from support.cluster import Cluster
from support.member import MIB
from support.run import Run

pytestmark = pytest.mark.unsanitized('a sanitizer depends on the real page size')


def test_members_keep_their_data_in_large_pages(run: Run) -> None:
    with Cluster(run) as cluster:
        for member in cluster.members:
            member.environment = {'LD_PRELOAD': str(run.programs / 'large-pages.so')}
        for stop in (signal.SIGTERM, signal.SIGKILL, signal.SIGTERM):
            cluster.start()
            for number in range(400):
                cluster.write(f'{stop}/{number}', run.chance.choice((16, 5_000, 20_000, 70_000)))
            cluster.write('largest', MIB)
            cluster.stop(stop)
        for part in ('log', 'state'):
            told = subprocess.check_output(['mdb_stat', '-e', cluster.members[0].directory / part], text=True)
            assert 'Page size: 32768' in told, told
        cluster.start()
        cluster.expect_healthy()
