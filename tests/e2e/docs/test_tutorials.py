"""docs/tutorial.md and docs/secure-cluster.md work when they are typed as a reader types them."""
import contextlib
import re
import tempfile
from pathlib import Path

import pytest

from e2e.docs.terminal import Terminal, examples

pytestmark = pytest.mark.smoke


@pytest.fixture
def terminal(run):
    # The path of tmp_path is too long for a Unix socket.
    with tempfile.TemporaryDirectory() as folder:
        with contextlib.closing(Terminal(run.programs, Path(folder))) as opened:
            yield opened


def test_the_first_tutorial_prints_what_it_shows_and_leaves_nothing_running(terminal):
    terminal.follow(examples('docs/tutorial.md'))
    terminal.run('wait')
    assert 'my turn' in terminal.transcript().splitlines()


def test_the_secure_tutorial_prints_what_it_shows_and_leaves_nothing_running(terminal):
    terminal.follow(examples('docs/secure-cluster.md'))
    terminal.run('wait')


def test_a_restored_secure_cluster_starts_with_the_tls_command_that_recover_prints(terminal):
    *tutorial, clean_up = examples('docs/secure-cluster.md')
    terminal.follow(tutorial)
    terminal.run('gavel --cluster demo backup gavel.backup')
    terminal.follow([clean_up])
    terminal.run('wait')

    report = terminal.run('gaveld recover --backup gavel.backup')
    cluster_id = re.search(r'--accept-loss (\w+)', report)[1]
    next_steps = terminal.run('gaveld recover --backup gavel.backup --make-cluster restored --name n1 '
                              f'--peer-address 127.0.0.1:7500 --access keep --accept-loss {cluster_id}')
    commands = re.findall(r'^ +gaveld --data-dir (?:.*\\\n)*.*', next_steps, re.MULTILINE)
    with_tls, = (command for command in commands if '--tls-cert' in command)
    terminal.run(f'ln -s demo/certs certs; {with_tls} 2>restored.log &')

    terminal.run('export GAVEL_ENDPOINTS=https://127.0.0.1:7400')
    terminal.run('gavel --token-file demo/admin.token wait cluster --voters 1')
    assert terminal.run('gavel --token-file ci.token get app/motd').strip() == 'hello'
    terminal.run('gavel --token-file ci.token put app/motd restored')
    for denied in 'gavel --token-file ci.token put billing/rate 5', 'gavel get app/motd':
        assert terminal.enter(denied) == 125
        assert terminal.printed().startswith('gavel: forbidden: ')
