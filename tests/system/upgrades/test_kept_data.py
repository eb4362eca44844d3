"""Opens data directories that the binaries of frozen levels wrote. This needs no build of those levels."""
import json
import subprocess
from datetime import datetime, timedelta

import pytest

from e2e.upgrades.helpers import read_with_history
from e2e.upgrades.state import expect_kept, history_of
from e2e.upgrades.usage import expect_one_state, finalise_upgrade, use_everything
from support.cluster import Cluster
from support.levels import COMMITS, NEWEST
from support.namespaces import LOOPBACK
from support.run import Run
from system.upgrades.helpers import clock_at, file_of

pytestmark = pytest.mark.namespace(LOOPBACK)


def test_kept_directories_open_intact_and_can_be_upgraded(run: Run) -> None:
    for level in sorted(COMMITS)[1:]:
        with Cluster(run) as cluster:
            subprocess.run(['tar', '-xf', file_of(level), '--no-same-owner', '-C', cluster.folder],
                           check=True)
            then = json.loads((cluster.folder / 'then.json').read_text())
            for number, member in enumerate(cluster.members):
                # A randomly chosen port might be one that the directories name.
                member.port, member.peer_port = 7400 + number, then['peer_ports'][number]
                member.options = []
                member.environment = clock_at(run, then['time'])
            cluster.start()

            for member in cluster.members:
                expect_kept(then['told'], read_with_history(member), f'{member.name} of level {level}')
            if level < NEWEST:
                finalise_upgrade(cluster, level)
            cluster.stop()
            cluster.start()
            for member in cluster.members:
                expect_kept(then['told'], read_with_history(member),
                            f'{member.name}, risen from level {level}')
            use_everything(cluster, cluster.members[0])
            expect_one_state(cluster)
            written = history_of(cluster.members[0], 'whole')[0]['time']
            later = datetime.fromisoformat(written) - datetime.fromisoformat(then['time'])
            assert later < timedelta(minutes=15), f'the clock was not set back: {written}'
