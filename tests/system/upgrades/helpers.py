"""Packs data directories of earlier format levels."""
import json
import signal
import subprocess
from datetime import datetime, timezone
from pathlib import Path

from e2e.upgrades.helpers import read_with_history
from e2e.upgrades.usage import start_at_level, use_everything
from support.cluster import Cluster
from support.run import Run


def file_of(level: int) -> Path:
    return Path(__file__).with_name('kept-directories') / f'{level}.tar.xz'


def keep(run: Run, level: int) -> None:
    """A graceful shutdown writes the first half into the state. The second half ends with a kill."""
    with Cluster(run) as cluster:
        start_at_level(cluster, level)
        use_everything(cluster, cluster.members[0])
        cluster.stop()
        cluster.start()
        use_everything(cluster, cluster.members[0])
        then = {'told': read_with_history(cluster.members[0]), 'time': datetime.now(timezone.utc).isoformat(),
                'peer_ports': [each.peer_port for each in cluster.members]}
        cluster.stop(signal.SIGKILL)
        (cluster.folder / 'then.json').write_text(json.dumps(then))
        subprocess.run(['tar', '-cJf', file_of(level), '--sparse', '--numeric-owner', '-C', cluster.folder,
                        'then.json', *(each.name for each in cluster.members)], check=True)


def clock_at(run: Run, time: str) -> dict[str, str]:
    """Sets the clock back, because key history is kept for only 30 days and the archive grows older."""
    ago = datetime.now(timezone.utc) - datetime.fromisoformat(time)
    return {'LD_PRELOAD': str(run.programs / 'wall-clock.so'),
            'GAVEL_SECONDS_AGO': str(int(ago.total_seconds()))}
