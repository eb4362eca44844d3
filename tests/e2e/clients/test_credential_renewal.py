"""The long calls of gavel and of all client libraries outlive a renewal of their credential files."""
import contextlib
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

from e2e.clients.driver import LANGUAGES, Driver, b64
from e2e.clients.test_credential_files import CA, CERT, KEY, TOKEN, SecuredCluster, key_pair, variables_for
from support.access import Caller
from support.asking import await_that
from support.authority import Authority, replace
from support.proxy import Proxy
from support.run import Run
from support.tls import LOOPBACK, file_of

TTL_S = 9
HALFWAY_S = 1  # A renewal that is not atomic stays unfinished for this long.
Files = Mapping[str, bytes | None]

# Each gives the files that have changed halfway through a renewal. None removes a file.
RENEWALS: dict[str, Callable[[dict[str, bytes]], Files]] = {
    'atomic': lambda new: {},
    'truncated': lambda new: dict.fromkeys(new, b''),
    'removed': lambda new: dict.fromkeys(new),
    'half written': lambda new: {file: text[:len(text) // 2] for file, text in new.items()},
    'certificate before key': lambda new: {CERT: new[CERT]},
    'key before certificate': lambda new: {KEY: new[KEY]},
    'a token that looks complete': lambda new: {TOKEN: new[TOKEN][:-8]},
}


class Credentials:
    """Issues the files that all clients share, and makes the member reject the earlier ones."""

    def __init__(self, cluster: SecuredCluster, folder: Path) -> None:
        self.cluster, self.folder, self.issued = cluster, folder, 0
        self.member_ca, self.client_ca = cluster.member_ca, cluster.client_ca
        self.callers: list[Caller] = [cluster.token_for('app')]
        self.certificates = [self.client_ca.sign('app')]
        folder.mkdir()
        self.write({CA: self.member_ca.file.read_bytes(), **key_pair(self.certificates[0]),
                    TOKEN: self.callers[0].token.encode()})

    def write(self, files: Files) -> None:
        for file, contents in files.items():
            if contents is None:
                (self.folder / file).unlink()
            else:
                (self.folder / file).write_bytes(contents)

    def replace(self, files: dict[str, bytes]) -> None:
        for file, contents in files.items():
            (self.folder / 'new').write_bytes(contents)
            (self.folder / 'new').rename(self.folder / file)

    def issue_token(self) -> bytes:
        self.callers.append(self.cluster.token_for('app'))
        return self.callers[-1].token.encode()

    def revoke_oldest_token(self) -> None:
        self.cluster.revoke(self.callers.pop(0))

    def issue(self) -> dict[str, bytes]:
        """Returns new files. The member accepts them and the current ones, until retire() is called."""
        self.issued += 1
        trusted = self.member_ca.file.read_bytes()
        self.member_ca = Authority(self.cluster.folder / f'member-ca-{self.issued}')
        self.certificates.append(self.client_ca.sign('app'))
        return {CA: trusted + self.member_ca.file.read_bytes(), **key_pair(self.certificates[-1]),
                TOKEN: self.issue_token()}

    def retire(self) -> None:
        cluster, member = self.cluster, self.cluster.member
        old, new = (cluster.context(each, self.member_ca) for each in self.certificates)
        self.revoke_oldest_token()
        replace(file_of(member, 'tls-client-ca'), self.client_ca.file,
                self.client_ca.revoke(self.certificates.pop(0)))
        replace(file_of(member, 'tls-cert'), self.member_ca.sign(member.name, LOOPBACK))
        await_that('only the new files work',
                   lambda: cluster.ask_with(new, '/readyz').ok and not cluster.ask_with(old, '/readyz').ok)


class Clients(contextlib.ExitStack):
    """Runs gavel and a driver for each library with the same files, through one proxy."""

    def __init__(self, cluster: SecuredCluster) -> None:
        super().__init__()
        self.cluster, self.root = cluster, cluster.root
        self.credentials = Credentials(cluster, cluster.folder / 'credentials')
        self.link = self.enter_context(Proxy(cluster.member.port))
        self.variables = {**variables_for(self.credentials.folder, f'https://127.0.0.1:{self.link.port}'),
                          'GAVEL_DISCOVER': 'false'}
        self.drivers: list[Driver] = []
        self.commands: dict[str, subprocess.Popen[bytes]] = {}
        self.blocker = self.root.open_session()
        self.blocked: list[str] = []

    def start_drivers(self) -> Iterator[Driver]:
        for language in LANGUAGES:
            self.drivers.append(self.enter_context(Driver(self.cluster, language, self.variables)))
            yield self.drivers[-1]

    def start_command(self, name: str, line: str) -> None:
        with open(self.cluster.folder / name, 'wb') as output:
            command = subprocess.Popen([self.cluster.run.programs / 'gavel', *line.split()],
                                       stdin=subprocess.PIPE, stdout=output, stderr=output,
                                       env={**os.environ, **self.variables})
        self.commands[name] = self.enter_context(command)
        self.callback(command.kill)

    def output_of(self, name: str) -> str:
        return (self.cluster.folder / name).read_text()

    def block(self, lock: str) -> str:
        """Takes the lock, so that a client has to wait for it."""
        self.root.call('PUT', f'locks/{lock}', {'session': self.blocker})
        self.blocked.append(lock)
        return lock

    def start_watching_and_waiting(self) -> None:
        self.start_command('watch', 'watch app/ --snapshot')
        self.start_command('wait', f'lock {self.block("wait/gavel")} --ttl={TTL_S}s -- true')
        for driver in self.start_drivers():
            driver.send('watch', 'watch', prefix='app/')
            driver.send('cache', 'cache', prefix='app/')
            driver.send('hold', 'wait', names=[self.block(f'wait/{driver.language}')], ttl=TTL_S)
            driver.send('hold', 'lead', names=[self.block(f'lead/{driver.language}')], ttl=TTL_S, lead='me')
        for driver in self.drivers:
            driver.take('opened', 'cache')

    def disconnect(self) -> None:
        self.link.disconnect()

    def failures(self) -> list[str]:
        exited = [f'gavel: {name}: {self.output_of(name)}' for name, command in self.commands.items()
                  if command.poll() is not None]
        return exited + [f'{driver.language}: {event}' for driver in self.drivers
                         for event in driver.events.copy()
                         if event['event'] in ('ended', 'lost') or event.get('registered') is False]

    def await_that(self, what: str, holds: Callable[[], object]) -> None:
        await_that(what, lambda: self.failures() or holds(), 20)
        assert not self.failures(), '\n'.join([f'while waiting until {what}:', *self.failures()])

    def expect_working(self, after: str) -> None:
        """Every watch and cache receives a new change, and every waiter is in its queue."""
        revision = self.root.call('PUT', 'config/app/step', after)['revision']
        self.await_that(f'gavel sees "{after}"', lambda: after in self.output_of('watch'))
        for driver in self.drivers:
            self.await_that(f'the {driver.language} watch sees "{after}"', lambda: any(
                each['number'] >= revision for each in driver.has('revision', 'watch')))
            self.await_that(f'the {driver.language} cache sees "{after}"', lambda: any(
                each['revision'] >= revision for each in driver.has('change', 'cache')))
        for lock in self.blocked:
            self.await_that(f'{lock} has a waiter after "{after}"',
                            lambda: self.root.call('GET', f'locks/{lock}')['queue_length'] == 1)


def test_long_calls_outlive_every_kind_of_renewal(run: Run) -> None:
    with SecuredCluster(run) as cluster:
        cluster.start_secured()
        with Clients(cluster) as clients:
            clients.start_watching_and_waiting()
            clients.start_command('hold', f'lock hold/gavel --ttl={TTL_S}s -- cat')
            for driver in clients.drivers:
                driver.hold(f'hold/{driver.language}', 'hold', ttl=TTL_S)
                driver.send('register', 'register', key=f'up/{driver.language}', value=b64(b'up'), ttl=TTL_S)
                assert driver.take('registered', 'register')['registered']
            clients.await_that('gavel holds', lambda: cluster.root.call('GET', 'locks/hold/gavel')['held'])
            registered = cluster.root.call('GET', 'config?prefix=up/')['items']
            clients.expect_working('the start')

            for name, halfway in RENEWALS.items():
                renew(clients, halfway)
                clients.expect_working(name)

            assert cluster.root.call('GET', 'config?prefix=up/')['items'] == registered
            cluster.root.call('DELETE', f'sessions/{clients.blocker}')
            for driver in clients.drivers:
                assert 'error' not in driver.ask('confirm', 'hold'), driver.language
                for order in 'wait', 'lead':
                    driver.take('held', order)
                for order in 'wait', 'lead', 'hold':
                    assert driver.end('leave', order) is None, driver.language
            for name in 'wait', 'hold':
                clients.commands[name].communicate(timeout=20)
                assert clients.commands[name].returncode == 0, clients.output_of(name)


def renew(clients: Clients, halfway: Callable[[dict[str, bytes]], Files]) -> None:
    credentials = clients.credentials
    new = credentials.issue()
    if unfinished := halfway(new):
        credentials.write(unfinished)
        clients.disconnect()
        time.sleep(HALFWAY_S)
        credentials.write(new)
    else:
        credentials.replace(new)
    credentials.retire()
    clients.disconnect()


def test_a_token_that_stays_revoked_ends_watches_and_waits_but_no_cache(run: Run) -> None:
    with SecuredCluster(run) as cluster:
        cluster.start_secured()
        with Clients(cluster) as clients:
            clients.start_watching_and_waiting()
            clients.expect_working('the start')

            clients.credentials.revoke_oldest_token()

            for name, command in clients.commands.items():
                assert command.wait(10) == 125 and 'unauthenticated' in clients.output_of(name)
            for driver in clients.drivers:
                for order in 'watch', 'wait', 'lead':
                    assert driver.take('ended', order, 10)['error'] == 'unauthenticated', driver.language
            clients.credentials.replace({TOKEN: clients.credentials.issue_token()})
            revision = cluster.root.call('PUT', 'config/app/step', 'the end')['revision']
            for driver in clients.drivers:
                done = driver.ask('await', cache='cache', revision=revision, timeout=20)
                assert 'error' not in done, driver.language
