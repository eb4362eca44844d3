"""Provides the cluster of the overlap campaign, its load balancers, and the faults of its members."""
import contextlib
import random
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from support.access import ALL_KEYS, ALL_LOCKS, Caller, socket_of
from support.asking import Answer, await_that
from support.authority import Authority
from support.balancers import BY_CONNECTION, Balancer, documented_settings
from support.hosts import HostMember, NetworkCluster
from support.run import Run

ROUTES = ['direct', 'haproxy', 'balanced']
# A client that stayed with a faulty member for this long would lose its lock, at the default TTL.
MEMBER_FAULT_S = 12


class Deployment(NetworkCluster):
    """Has access control, so that identities can be revoked. Clients send their tokens only over TLS, which
    the manual's HAProxy section terminates. One thread applies the faults; any thread may act as operator.
    """

    def __init__(self, run: Run, restore_options: list[str]) -> None:
        super().__init__(run, tls='prefer')
        self.authority = Authority(self.folder / 'ca')
        self._restore_options, self._chance = restore_options, random.Random(run.chance.random())
        self._faulty: list[HostMember] = []
        self._backups: list[tuple[Path, str]] = []  # Each has the ID of its cluster.
        self.balancer = Balancer(self.folder, documented_settings('haproxy').replace(
            '127.0.0.1:7480', f':7480 ssl crt {self.folder}/balancer.pem') + BY_CONNECTION)
        self._certificate_for('balancer').rename(self.folder / 'balancer.pem')

    def remove_folder(self) -> None:
        self.balancer.close()
        super().remove_folder()

    def _certificate_for(self, name: str, *addresses: str) -> Path:
        return self.authority.sign(name, ','.join(f'IP:{each}' for each in (self.balancer.host.address,
                                                                            *addresses)))

    def _launch(self, members: list[HostMember]) -> None:
        for member in members:
            if not member.option('tls-cert'):
                certificate = str(self._certificate_for(member.name, member.address))
                member.set_option('tls-cert', certificate)
                member.set_option('peer-cert', certificate)
                member.set_option('peer-ca', str(self.authority.file))
                member.set_option('advertise', f'https://{member.address}:{member.port}')
                member.set_option('socket', str(socket_of(member)))
            member.start()
        for member in members:
            assert member.await_ok('/readyz'), f'{member.name} exited with {member.wait()}'

    def _join(self, members: list[HostMember], role: str) -> None:
        for member in members:
            token = member.volume / 'join-token'
            token.unlink(missing_ok=True)
            self.must('member', 'invite', member.name, f'--file={token}')
            member.set_option('join', ','.join(self.endpoints('direct')))
            member.set_option('join-as', role)
            member.set_option('join-token-file', str(token))
        self._launch(members)

    def _listed(self) -> list[Any]:
        return list(self.call('GET', 'members').json()['members'])

    def _back_up(self) -> None:
        file = self.folder / f'{len(self._backups)}.backup'
        self.must('backup', str(file))
        self._backups.append((file, self.call('GET', 'status').json()['cluster_id']))

    def start(self) -> None:
        self._launch(self.members)
        await_that('the level has risen', lambda: self.call('GET', 'status').json()['format_level'] > 1)
        self.must('access', 'enable')
        assert self.call('PUT', 'access/identities/anonymous', {'policies': []}).ok
        assert self.call('PUT', 'access/policies/jobs', {'rules': [ALL_KEYS, ALL_LOCKS]}).ok
        self._back_up()
        self.balancer.serve([each.address for each in self.members])

    def leader(self) -> HostMember:
        await_that('a member leads', lambda: self.call('GET', 'config?prefix=none/').ok)
        return max(self.members, key=lambda each: bool(
            Caller(each, is_at_socket=True).call('GET', 'status')['role'] == 'leader'))

    def endpoints(self, route: str) -> list[str]:
        if route == 'direct':
            return [f'https://{each.address}:{each.port}' for each in self.members]
        return [f'https://{self.balancer.host.address}:{7480 if route == "haproxy" else 7400}']

    def _healthy(self) -> HostMember:
        return next((each for each in self.members if each not in self._faulty), self.members[0])

    def call(self, method: str, target: str, body: object = None, **fields: str) -> Answer:
        """Sends a request as root, and repeats it during an outage."""
        end = time.monotonic() + 60
        while True:
            with contextlib.suppress(OSError):
                answer = Caller(self._healthy(), is_at_socket=True).ask(method, target, body, **fields)
                if answer.status not in (0, 503, 504):
                    return answer
            assert time.monotonic() < end, f'no member responds to {method} {target}'
            time.sleep(0.2)

    def as_root(self, *words: str) -> list[str]:
        return [str(self.run.programs / 'gavel'), f'--endpoint=unix:{socket_of(self._healthy())}', *words]

    def operate(self, *words: str) -> 'subprocess.CompletedProcess[str]':
        return subprocess.run(self.as_root(*words), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=120)

    def must(self, *words: str) -> None:
        ran = self.operate(*words)
        assert ran.returncode == 0, ran

    @contextlib.contextmanager
    def _victim(self) -> Iterator[HostMember]:
        """Chooses the leader in half of the cases. Afterwards, waits until the member is ready again."""
        leader, leads = self.leader(), self._chance.random() < 0.5
        victim = self._chance.choice([each for each in self.members if (each is leader) == leads])
        self._faulty = [victim]
        yield victim
        assert victim.await_ok('/readyz')
        self._faulty = []

    def freeze_member(self) -> None:
        with self._victim() as victim:
            victim.send(signal.SIGSTOP)
            assert not victim.ask('GET', '/livez', seconds=MEMBER_FAULT_S).status
            victim.send(signal.SIGCONT)

    def cut_off_member(self) -> None:
        """Clients still reach the member."""
        with self._victim() as victim:
            others = [each.host for each in self.members if each is not victim]
            self.network.cut(link for each in others for link in ((victim.host, each), (each, victim.host)))
            time.sleep(MEMBER_FAULT_S)
            assert victim.ask('GET', '/readyz').status == 503
            self.network.heal()

    def kill_member(self) -> None:
        with self._victim() as victim:
            victim.kill()
            time.sleep(self._chance.uniform(0, MEMBER_FAULT_S))
            victim.start()

    def replace_members(self) -> None:
        """Follows docs/membership.md. Running jobs keep the endpoints with which they were started."""
        old, new = self.members, [self.make_member() for _ in self.members]
        self._join(new, 'learner')
        self.balancer.serve([each.address for each in old + new])
        names = [each.name for each in new]
        await_that('the plan is safe',
                   lambda: not self.operate('member', 'replace', *names, '--dry-run').returncode)
        self.members = new
        self.must('member', 'replace', *names)
        for member in old:
            assert member.wait() == 0
        self.balancer.serve([each.address for each in new])
        for member in old:
            self.discard(member)
        assert sorted(each['name'] for each in self._listed()) == sorted(names)

    def restore(self, on_stop: Callable[[], None]) -> None:
        """Follows docs/backup.md, without waiting for old holders. Every other restore uses the first
        backup again, which knows no lock and no session.
        """
        self._back_up()
        backup, cluster = self._backups[-1 if len(self._backups) % 2 else 0]
        assert self.call('PUT', 'config/after-the-backup', 1).ok
        on_stop()
        self.stop(signal.SIGKILL)
        # A job with a grant of the old cluster must begin before the restore counts as over.
        time.sleep(2)
        for member in self.members:
            shutil.rmtree(member.directory)
            for option in ('initial-cluster', 'join', 'join-as', 'join-token-file'):
                member.set_option(option, None)
        first, *others = self.members
        ran = subprocess.run(
            [first.gaveld, 'recover', f'--backup={backup}', f'--make-cluster={first.directory}',
             f'--name={first.name}', f'--peer-address={first.peer_address}', f'--accept-loss={cluster}',
             '--access=keep', *self._restore_options], capture_output=True, text=True, timeout=60)
        assert ran.returncode == 0, ran
        self._launch([first])
        self._join(others, 'voter')
        await_that('all vote', lambda: [each['role'] for each in self._listed()] == ['voter'] * 3)
        assert self.call('GET', 'config/after-the-backup').status == 404
