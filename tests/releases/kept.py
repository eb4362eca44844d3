"""Directories that the programs of frozen levels wrote. To open them takes no build of those."""
import json
import signal
import subprocess
from datetime import datetime, timedelta, timezone
from pathlib import Path

from answers import expect_kept, history_of
from archive import clock_at
from directories import with_past
from levels import COMMITS, NEWEST
from parts import Run
from rig import Cluster
from usage import expect_one_state, finalise_upgrade, start_at_level, use_everything


def file_of(level: int) -> Path:
    return Path(__file__).with_name('kept-directories') / f'{level}.tar.xz'


def keep(run: Run, level: int) -> None:
    """A polite stop puts the first half into the state. The second half ends with a kill."""
    with Cluster(run) as cluster:
        start_at_level(cluster, level)
        use_everything(cluster, cluster.members[0])
        cluster.stop()
        cluster.start()
        use_everything(cluster, cluster.members[0])
        then = {'told': with_past(cluster.members[0]), 'time': datetime.now(timezone.utc).isoformat(),
                'peer_ports': [each.peer_port for each in cluster.members]}
        cluster.stop(signal.SIGKILL)
        (cluster.folder / 'then.json').write_text(json.dumps(then))
        subprocess.run(['tar', '-cJf', file_of(level), '--sparse', '--numeric-owner', '-C', cluster.folder,
                        'then.json', *(each.name for each in cluster.members)], check=True)


def test_they_open_whole_and_rise(run: Run) -> None:
    for level in sorted(COMMITS)[1:]:
        with Cluster(run) as cluster:
            subprocess.run(['tar', '-xf', file_of(level), '--no-same-owner', '-C', cluster.folder],
                           check=True)
            then = json.loads((cluster.folder / 'then.json').read_text())
            for number, member in enumerate(cluster.members):
                # A free port might be one that the directories name.
                member.port, member.peer_port = 7400 + number, then['peer_ports'][number]
                member.options = []
                member.environment = clock_at(run, then['time'])
            cluster.start()

            for member in cluster.members:
                expect_kept(then['told'], with_past(member), f'{member.name} of level {level}')
            if level < NEWEST:
                finalise_upgrade(cluster, level)
            cluster.stop()
            cluster.start()
            for member in cluster.members:
                expect_kept(then['told'], with_past(member), f'{member.name}, risen from level {level}')
            use_everything(cluster, cluster.members[0])
            expect_one_state(cluster)
            written = history_of(cluster.members[0], 'whole')[0]['time']
            later = datetime.fromisoformat(written) - datetime.fromisoformat(then['time'])
            assert later < timedelta(minutes=15), f'the clock was not set back: {written}'
