"""A member works on a host without a journal, and beside another container with its volume."""
import os
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from support.access import AccessCluster
from support.asking import await_that
from support.cluster import Cluster
from support.namespaces import USERS
from support.run import Run

pytestmark = pytest.mark.namespace(USERS)


def test_audit_records_go_to_standard_error_while_there_is_no_journal(run: Run) -> None:
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'mode=755', 'none', '/run'], check=True)
    with AccessCluster(run, 1, ['--log-format=journal']) as cluster:
        cluster.deny_by_default()
        cluster.root.call('PUT', 'config/a', 1, X_Request_Id='without')
        await_that('it is audited', lambda: 'request_id=without' in cluster.members[0].log())

        Path('/run/systemd/journal').mkdir(parents=True)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
            journal.bind('/run/systemd/journal/socket')
            journal.settimeout(30)
            cluster.root.call('PUT', 'config/a', 2, X_Request_Id='with-journal')
            while b'GAVEL_REQUEST_ID=with-journal' not in journal.recv(1 << 16):
                pass
        assert 'with-journal' not in cluster.members[0].log()


@pytest.mark.unsanitized('LeakSanitizer needs the /proc of its own PID namespace')
def test_check_config_reads_the_directory_of_a_member_with_the_same_process_id(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member = cluster.members[0]
        command = ['unshare', '--pid', '--kill-child', *member.command()]
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as running:
            try:
                await_that('it serves', lambda: member.ask('PUT', '/v1/config/a', b'1').ok)
                assert subprocess.run([*command, '--check-config']).returncode == 0
                assert subprocess.run([*command, '--check-config'], env={**os.environ, 'GAVELD_ALPHA': '7'},
                                      capture_output=True).returncode == 1
            finally:
                running.send_signal(signal.SIGKILL)
