"""Version 0.3.0 compacted in place, and could leave that unfinished (docs/storage.md).

The archive has the directory of such a member, and the values that it had acknowledged.
"""
import json
import signal
import subprocess
from pathlib import Path

import pytest

from e2e.storage.helpers import commit
from support.asking import await_that
from support.cluster import Cluster
from support.member import MIB, Member
from support.namespaces import LOOPBACK
from support.run import Run

pytestmark = pytest.mark.namespace(LOOPBACK)

ARCHIVE = Path(__file__).with_name('compacting-in-place.tar.xz')
PEER_PORT = 36093  # The directory names this port.


def expect_values(member: Member) -> None:
    for key, value in json.loads((member.volume / 'expected.json').read_text()).items():
        answer = member.ask('GET', f'/v1/config/{key}')
        if value is None:
            assert answer.status == 404, key
        else:
            assert answer.body == value['prefix'].encode().ljust(value['padded_with_dots_to'], b'.'), key


def test_an_unfinished_compaction_in_place_opens_whole_and_is_replaced(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, = cluster.members
        member.volume.mkdir(exist_ok=True)
        subprocess.run(['tar', '-xf', ARCHIVE, '--no-same-owner', '-C', member.volume], check=True)
        member.port, member.peer_port, member.options = 7400, PEER_PORT, []
        part = member.directory / 'state/1-4.rows.part'
        assert part.exists()

        cluster.start()
        expect_values(member)

        def is_replaced() -> bool:
            cluster.write('hot', MIB)
            assert member.ask('DELETE', '/v1/history?key=hot').ok  # This makes the older value obsolete.
            commit(member)
            return not part.exists()

        await_that('a compaction has replaced the part file', is_replaced)

        member.stop(signal.SIGKILL)
        cluster.start()
        expect_values(member)
