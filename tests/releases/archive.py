"""The directories that were kept with the release answer what they answered then."""
import base64
import json
import shutil
import subprocess
from datetime import datetime, timezone

from answers import expect_kept, history_of, told_by
from levels import release_of
from parts import Run
from rig import Cluster
from usage import expect_one_state, use_everything


def clock_at(run: Run, time: str) -> dict[str, str]:
    """The past of a key is kept for 30 days, and the archive grows older."""
    ago = datetime.now(timezone.utc) - datetime.fromisoformat(time)
    return {'LD_PRELOAD': str(run.programs / 'wall-clock.so'),
            'GAVEL_SECONDS_AGO': str(int(ago.total_seconds()))}


def test_three_members_tell_what_the_release_told(run: Run) -> None:
    with Cluster(run) as cluster:
        unpacked = cluster.folder / 'archive'
        unpacked.mkdir()
        subprocess.run(['tar', '-x', '--no-same-owner', '-f', release_of(1) / 'data.tar.xz', '-C', unpacked],
                       check=True)
        then = json.loads((unpacked / 'answers.json').read_text())
        for peer_port, member in enumerate(cluster.members, 17611):
            shutil.move(unpacked / member.name, member.directory)
            member.peer_port = peer_port
            member.options = []  # The directory knows its cluster.
            member.environment = clock_at(run, then['history'][0]['time'])
        cluster.start()

        for member in cluster.members:
            history = history_of(member, 'h')
            past = member.ask('GET', f'/v1/config/h?revision={history[2]["revision"]}').body.decode()
            blob = base64.b64encode(member.ask('GET', '/v1/config/bin').body).decode()
            now = {**told_by(member), 'history': history, 'past': past, 'blob': blob}
            expect_kept(then, now, member.name)
        use_everything(cluster, cluster.members[0])
        expect_one_state(cluster)
        written = history_of(cluster.members[0], 'whole')[0]['time']
        assert written[:10] == then['history'][0]['time'][:10], f'the clock was not set back: {written}'
