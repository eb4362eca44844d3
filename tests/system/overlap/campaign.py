"""Runs jobs under locks while it applies faults to them and to the cluster, and records a journal."""
import contextlib
import itertools
import os
import random
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from dataclasses import dataclass, field
from pathlib import Path

from e2e.clients import java
from e2e.clients.driver import GO, PYTHON
from support.network import Host, ip
from system.overlap.deployment import ROUTES, Deployment
from system.overlap.journal import CLUSTER, FREEZE_CLIENT, RESTORE, Job, Journal

CLIENTS = ['cli', 'python', 'asyncio', 'javascript', 'go', 'java']
JOBS = Path('tests/system/overlap/jobs')
HOLDER_FAULTS = ['break', 'end-session', 'remove-identity', 'narrow-identity', 'cut-off-client',
                 FREEZE_CLIENT]
CLUSTER_FAULTS = ['freeze-member', 'cut-off-member', 'kill-member', 'replace-members', RESTORE]
# A lock passes on within its TTL of 15 s, which each change of the leader restarts.
HANDOVER_S = 45
# A job that was not stopped works for this long beside its successor.
SHOWS_ITSELF_S = 1


def signal_tree(pid: int, number: int) -> None:
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        children = [int(child) for task in Path(f'/proc/{pid}/task').iterdir()
                    for child in (task / 'children').read_text().split()]
        os.kill(pid, number)
        for child in children:
            signal_tree(child, number)


@dataclass
class Worker:
    """Runs one job after another on its own host. A fault holds `pause`, so that it hits only one job."""
    lock: str
    client: str
    route: str
    chance: random.Random
    host: Host = field(default_factory=Host)
    pause: threading.Lock = field(default_factory=threading.Lock)


class Campaign:
    """Each client has two workers on each route. One competes with two other clients for a lock whose holders
    are attacked. The other is alone with its lock, so that only the faults of the cluster can take it away.

    `source` is the tree that has the libraries and the jobs. The Java library is always this checkout's.
    """

    def __init__(self, cluster: Deployment, source: Path) -> None:
        self.cluster, self.source, self.folder = cluster, source, cluster.folder / 'jobs'
        self.folder.mkdir()
        self.file = self.folder / 'journal'
        self.file.touch()
        self._journal, self._read_bytes, self._reading = Journal(), 0, threading.Lock()
        self._is_over, self._numbers = threading.Event(), itertools.count(1)
        self._started: dict[str, tuple[Worker, subprocess.Popen[bytes]]] = {}
        self._attempts: Counter[tuple[str, str]] = Counter()
        self._shared_locks = [f'shared-{number}' for number in range(len(CLIENTS))]
        self._workers = [
            Worker(lock, client, route, self._fork_chance())
            for (row, client), (column, route) in itertools.product(enumerate(CLIENTS), enumerate(ROUTES))
            for lock in (self._shared_locks[(row + column) % len(CLIENTS)], f'own-{client}-{route}')]
        subprocess.run(['go', 'build', '-o', self.folder / 'job', '.'], cwd=source / JOBS / 'go',
                       env={**os.environ, **GO}, check=True)
        *jvm, main_class = java.command_of('OverlapJob')
        self._java = [*jvm, '-cp', f'{java.CLASS_PATH}:{self.folder}', main_class]
        subprocess.run(['javac', '-cp', java.CLASS_PATH, '-d', self.folder,
                        source / JOBS / 'OverlapJob.java'], check=True)
        # Behind a balancer, the addresses that the members advertise are unreachable.
        for worker in self._workers:
            if worker.route != 'direct':
                ip(f'rule add pref 20 iif {worker.host.link} to {cluster.balancer.host.address} lookup main',
                   f'rule add pref 30 iif {worker.host.link} blackhole')

    def _fork_chance(self) -> random.Random:
        return random.Random(self.cluster.run.chance.random())

    def journal(self) -> Journal:
        with self._reading, open(self.file, 'rb') as file:
            file.seek(self._read_bytes)
            for line in itertools.takewhile(lambda line: line.endswith(b'\n'), file):
                self._journal.add(line.decode())
                self._read_bytes += len(line)
        return self._journal

    def _record(self, *words: object) -> None:
        with open(self.file, 'a') as file:
            file.write(' '.join(map(str, (time.time(), *words))) + '\n')

    def output_of(self, job: Job) -> str:
        return (self.folder / f'{job.name}.log').read_text(errors='replace')

    def run(self, seconds: float) -> Journal:
        """Runs for at least this long, and until the cluster and the holders have had each fault."""
        with ThreadPoolExecutor(len(self._workers) + len(self._shared_locks) + 1) as pool:
            workers = [pool.submit(self._work, each) for each in self._workers]
            attacks = [pool.submit(self._attack_cluster, seconds, self._fork_chance()),
                       *(pool.submit(self._attack_holders, each, self._fork_chance())
                         for each in self._shared_locks)]
            try:
                wait(attacks, return_when=FIRST_EXCEPTION)
                self._is_over.set()
                for name in list(self._started):
                    self._finish(name)
                wait(workers, 2 * HANDOVER_S)
                journal = Journal(self.file.read_text().splitlines())
            finally:
                self._is_over.set()
                for name, (_, process) in list(self._started.items()):
                    self._finish(name)
                    if process.returncode is None:
                        signal_tree(process.pid, signal.SIGKILL)
        for worker in self._workers:
            worker.host.close()
        for future in attacks + workers:
            future.result()
        return journal

    def _command_of(self, worker: Worker) -> list[str | Path]:
        jobs = self.source / JOBS
        return {'cli': ['gavel', 'lock', worker.lock, '--', jobs / 'job.sh'],
                'python': [sys.executable, jobs / 'job.py', 'blocking'],
                'asyncio': [sys.executable, jobs / 'job.py', 'asyncio'],
                'javascript': ['node', jobs / 'job.mjs'],
                'go': [self.folder / 'job'],
                'java': [*self._java]}[worker.client]

    def _work(self, worker: Worker) -> None:
        while not self._is_over.is_set():
            name = f'job-{next(self._numbers)}'
            # Each job has its own identity, so that a revocation is a cause only for that job.
            self.cluster.call('PUT', f'access/identities/{name}', {'policies': ['jobs']})
            if not (made := self.cluster.call('POST', 'access/tokens', {'identity': name})).ok:
                continue  # A restore has discarded the identity.
            process = self._start(worker, name, made.json()['token'])
            timer = threading.Timer(worker.chance.uniform(20, 60), self._finish, [name])
            if worker.lock not in self._shared_locks:
                timer.start()
            self._record(name, 'exit', process.wait())
            timer.cancel()
            with worker.pause:
                self._is_over.wait(1 if process.returncode else 0)

    def _start(self, worker: Worker, name: str, token: str) -> 'subprocess.Popen[bytes]':
        files = {kind: self.folder / f'{name}.{kind}' for kind in ('token', 'work', 'log')}
        files['token'].touch(0o600)
        files['token'].write_text(token)
        files['work'].touch()
        endpoints = self.cluster.endpoints(worker.route)
        worker.chance.shuffle(endpoints)
        variables = {
            **os.environ, **PYTHON, 'PYTHONPATH': str(self.source / 'clients/python'),
            'PATH': f'{self.cluster.run.programs}:{os.environ["PATH"]}',
            'GAVEL_ENDPOINTS': ','.join(endpoints),
            'GAVEL_CA': str(self.cluster.authority.file), 'GAVEL_TOKEN_FILE': str(files['token']),
            'JOB': name, 'JOURNAL': str(self.file), 'LOCK': worker.lock, 'WORK': str(files['work'])}
        self._record(name, 'start', worker.lock, worker.client, worker.route)
        with open(files['log'], 'wb') as log:
            process = subprocess.Popen([*worker.host.enter, *self._command_of(worker)], env=variables,
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       start_new_session=True)
        self._started[name] = worker, process
        if self._is_over.is_set():
            self._finish(name)
        return process

    def _finish(self, name: str) -> None:
        """Lets the job go on to its guarded write. Until then it works, unless its client stops it."""
        (self.folder / f'{name}.work').unlink(missing_ok=True)

    def _attack_cluster(self, seconds: float, chance: random.Random) -> None:
        end = time.monotonic() + seconds
        kinds = len(CLUSTER_FAULTS)
        faults = (fault for _ in itertools.count() for fault in chance.sample(CLUSTER_FAULTS, kinds))
        for count, fault in enumerate(faults):
            self._await_all_locks_held()
            if self._is_over.wait(chance.uniform(1, 4)) or (count >= kinds and time.monotonic() > end):
                break
            if fault == RESTORE:
                self.cluster.restore(on_stop=lambda: self._record(CLUSTER, 'fault', RESTORE))
            else:
                self._record(CLUSTER, 'fault', fault)
                getattr(self.cluster, fault.replace('-', '_'))()
            self._record(CLUSTER, 'applied', fault)
        # An attack on a holder does not count if a restore or the end of the campaign interrupts it.
        end = time.monotonic() + 3 * HANDOVER_S
        while self._missing_holder_faults() and time.monotonic() < end and not self._is_over.wait(0.2):
            pass
        self._is_over.set()

    def _missing_holder_faults(self) -> set[str]:
        journal = self.journal()
        with self._reading:
            return set(HOLDER_FAULTS) - {fault for fault, _ in +journal.applied}

    def _running_holders(self) -> list[Job]:
        journal = self.journal()
        with self._reading:
            return [job for job in journal.jobs.values() if job.span and job.exit_code is None]

    def _await_all_locks_held(self) -> None:
        """A fault would show little while jobs are starting, or during the pause after a restore."""
        unheld = {each.lock for each in self._workers} - set(self._shared_locks)
        end = time.monotonic() + 2 * HANDOVER_S
        while unheld and time.monotonic() < end and not self._is_over.wait(0.2):
            unheld -= {job.lock for job in self._running_holders() if not job.faults}

    def _await_holder(self, lock: str, seen: set[str]) -> Job | None:
        """Waits for a job that has begun to work under the lock, and is not among those seen."""
        end = time.monotonic() + HANDOVER_S
        while time.monotonic() < end and not self._is_over.wait(0.2):
            for job in self._running_holders():
                if job.lock == lock and job.name not in seen:
                    return job
        return None

    def _attack_holders(self, lock: str, chance: random.Random) -> None:
        seen: set[str] = set()
        while not self._is_over.is_set():
            if not (job := self._await_holder(lock, seen)):
                continue
            seen.add(job.name)
            self._is_over.wait(chance.uniform(0.3, 2))
            if RESTORE in self.journal().jobs[job.name].faults:
                # The job works on, unless its client stops it, until the new cluster grants its lock.
                self._await_holder(lock, seen)
                time.sleep(SHOWS_ITSELF_S)
            elif chance.random() < 0.4 and not self._is_over.is_set():
                self._attack(job, chance, lambda: self._await_holder(lock, seen))
            self._finish(job.name)

    def _attack(self, job: Job, chance: random.Random, await_successor: Callable[[], Job | None]) -> None:
        """Applies a fault that is missing, or that this client has had least.

        It counts if it makes the lock pass on."""
        missing = self._missing_holder_faults()
        fault = min(chance.sample(HOLDER_FAULTS, len(HOLDER_FAULTS)), key=lambda fault: (
            fault not in missing, self._attempts[fault, job.client],
            sum(self._attempts[fault, each] for each in CLIENTS)))
        self._attempts[fault, job.client] += 1
        worker, process = self._started[job.name]
        with worker.pause:
            if process.returncode is not None:
                return
            self._record(job.name, 'fault', fault)
            with self._applying(fault, job):
                if await_successor() and RESTORE not in job.faults:
                    if fault == FREEZE_CLIENT:
                        self._replay_guard(job)
                    self._record(job.name, 'applied', fault)
                time.sleep(SHOWS_ITSELF_S)
                self._finish(job.name)

    def _replay_guard(self, job: Job) -> None:
        """A thawed job is usually stopped before its own write, which would leave the guard untested."""
        answer = self.cluster.call('PUT', f'config/{job.lock}', job.token,
                                   Gavel_Lock=f'{job.lock};token={job.token}')
        self._record(job.name, 'replayed', answer.status)

    @contextlib.contextmanager
    def _applying(self, fault: str, job: Job) -> Iterator[None]:
        worker, process = self._started[job.name]
        if fault == FREEZE_CLIENT:
            signal_tree(process.pid, signal.SIGSTOP)
            yield
            signal_tree(process.pid, signal.SIGCONT)
        elif fault == 'cut-off-client':
            rules = [f'pref 10 iif {worker.host.link} blackhole',
                     f'pref 10 to {worker.host.address} blackhole']
            ip(*(f'rule add {rule}' for rule in rules))
            yield
            ip(*(f'rule del {rule}' for rule in rules))
        else:
            holders = self.cluster.call('GET', f'locks/{job.lock}').json()['holders']
            session = next((each['session'] for each in holders if each['token'] == job.token), 's0')
            words = {'break': ['locks', 'break', job.lock, f'--token={job.token}', '--reason=campaign'],
                     'end-session': ['session', 'end', session],
                     'remove-identity': ['identity', 'rm', job.name],
                     'narrow-identity': ['identity', 'set', job.name, '--no-policies']}[fault]
            # The command waits until the lock has passed on, but its member may be replaced meanwhile.
            with open(self.folder / f'{job.name}-{fault}.log', 'wb') as log, subprocess.Popen(
                    self.cluster.as_root(*words), stdin=subprocess.DEVNULL,
                    stdout=log, stderr=log) as command:
                try:
                    yield
                finally:
                    command.kill()
