"""docs/git.md works as typed, while leaders are killed, and no reader sees a mix of two releases."""
import contextlib
import itertools
import os
import re
import signal
import subprocess
import threading
import urllib.request
from pathlib import Path

from e2e.docs.terminal import SHOW_EXIT_CODE, Terminal, examples
from support.asking import await_that
from support.cluster import Cluster
from support.ports import free_ports

NGINX_PORT = 8080
# The leader is killed while each of these commands runs.
DEPLOYS = re.compile(r"^gavel (cp staging|rollback)|'Release v\d' && \./ship")
# These commands show the effect of a deployment, which takes a moment to arrive.
OBSERVES = re.compile(r'^(curl|grep) ')


class Reader:
    """Reads a text that names the release twice, again and again."""

    def __init__(self, read):
        self.name, self.texts, self.failure = read.__name__, [], None
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, args=[read])
        self._thread.start()

    def _run(self, read):
        try:
            while not self._stop.wait(0.002):
                self.texts.append(read())
        except Exception as error:
            self.failure = error

    def close(self):
        self._stop.set()
        self._thread.join()

    def releases(self):
        assert not self.failure, f'{self.name}: {self.failure!r}'
        found = [tuple(re.findall(r'v\d', text)) for text in self.texts.copy() if text is not None]
        assert all(len(each) == 2 and each[0] == each[1] for each in found), f'{self.name}: {set(found)}'
        return [each[0] for each, _ in itertools.groupby(found)]


def reads_of(terminal, programs, endpoints):
    host = terminal.work / 'host'
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def nginx():
        # A worker that a reload retires closes the connections on which it has not received a request.
        with contextlib.suppress(ConnectionResetError):
            with opener.open(f'http://127.0.0.1:{terminal.ports[NGINX_PORT]}', timeout=60) as response:
                return response.read().decode()

    def folder():
        current = (host / 'conf/current').resolve()
        text = (current / 'assets.conf').read_text() + (current / 'pages.conf').read_text()
        assert 'maybe' not in text, 'a file that failed the check was published'
        return text

    def variables():
        return subprocess.check_output(
            [programs / 'gavel', 'env', 'prod/release/env/', 'prod/settings/', '--', host / 'app'],
            env={'GAVEL_ENDPOINTS': endpoints, 'HOME': str(terminal.folder)}, text=True, timeout=60)

    return nginx, folder, variables


@contextlib.contextmanager
def killing_the_leader(cluster):
    killer = threading.Timer(cluster.run.chance.uniform(0, 0.05), cluster.leader().kill)
    killer.start()
    yield
    killer.join()
    cluster.start()


def kill_nginx(pid_file: Path):
    """As a daemon, it has left the terminal's session."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        os.killpg(int(pid_file.read_text()), signal.SIGKILL)


def test_the_page_works_through_failovers_and_no_reader_sees_a_mixed_state(run, tmp_path):
    (tmp_path / '.gitconfig').write_text('[user]\nname = Ada\nemail = ada@example.org\n')
    *steps, clean_up = examples('docs/git.md')
    with Cluster(run) as cluster, contextlib.ExitStack() as stack:
        cluster.start_idle()
        terminal = stack.enter_context(contextlib.closing(Terminal(run.programs, tmp_path)))
        stack.callback(kill_nginx, terminal.work / 'host/nginx.pid')
        terminal.ports[NGINX_PORT], = free_ports(1)
        endpoints = ','.join(f'http://127.0.0.1:{each.port}' for each in cluster.members)
        terminal.run(f'export GAVEL_ENDPOINTS={endpoints} PATH=$PATH:/usr/sbin')

        readers = []
        for step, following in zip(steps, [*steps[1:], clean_up]):
            if OBSERVES.search(step.command):
                await_that(f'`{step.command}` prints {step.shown}',
                           lambda: terminal.enter(step.command) == 0 and terminal.shows(step.shown))
            elif following.command == SHOW_EXIT_CODE:
                terminal.follow([step, following])
            elif step.command != SHOW_EXIT_CODE:
                is_deployment = DEPLOYS.search(step.command)
                with killing_the_leader(cluster) if is_deployment else contextlib.nullcontext():
                    terminal.follow([step])
            if step.command.startswith('gavel env'):
                readers = readers or [stack.enter_context(contextlib.closing(Reader(read)))
                                      for read in reads_of(terminal, run.programs, endpoints)]
                release = re.search(r'v\d', step.shown)[0]
                for reader in readers:
                    await_that(f'{reader.name} has {release}', lambda: reader.releases()[-1:] == [release])
            elif step.command.startswith('gavel history'):
                assert 'Compress' not in terminal.printed() and 'v2' not in terminal.printed()

        for reader in readers:
            reader.close()
            releases = reader.releases()
            # The old and the new worker of nginx both accept connections for a moment.
            assert [*dict.fromkeys(releases), releases[-1]] == ['v1', 'v2', 'v3', 'v2'], reader.name
        terminal.follow([clean_up])
        terminal.run('wait')
        await_that('nginx has stopped', lambda: not (terminal.work / 'host/nginx.pid').exists())
