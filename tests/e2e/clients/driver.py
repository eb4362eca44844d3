"""Controls a driver: a program that calls a client library, or `gavel`, on command. They are in drivers/.

A driver reads orders from its standard input and writes events, one JSON object per line. An event has the
`id` of the order that caused it. Orders with different ids run concurrently. Times are in seconds, and values
are in base64. An `entry` is {key, value, content_type, revision, ttl?}. A `change` is {key, value?,
expired?}, with `expired` only if it is true. A point is a revision, a text, or {ms} since 1970. A `tag` is
{name, prefix, revision, keys, author, reason, ms}.

An `error` is "lost", "timeout", "cancelled", "conflict", "unavailable", "own", or else the error's code. It
comes with `message`, and with `code`, which is the library's own. A driver whose client cannot be constructed
responds to every order with that error. The library's warnings go to standard error. GAVEL_TEST_AUTHOR and
GAVEL_TEST_SESSION_NAME set the client's default author and session name. GAVEL_TEST_TOKEN_FILE and
GAVEL_TEST_JWT_FILE are passed as options.

order `do`                                              events `event`
hold: names, ttl?, timeout?, shared?, limit?,           held: token, session. lost, as soon as the library
  hold_at_most?, on_lost?, session?, lead? (a text),      reports it. ended: error?
  lock_delay?, heeds?
  Without `on_lost`, the driver passes a callback; with "default", it passes nothing. With `heeds`, the block
  leaves when it is told of a loss.
  Otherwise it stays open for these, even after a loss:
  check, confirm, guarded (puts the key `guarded`)      done: error?
  leave, fail (with an error of its own)                ended
hold, also with once? (a label), every?, offset?,       held: also label, attempt. ended: error?, or else
  attempts?                                               skipped (true) if the block did not run
  With `once`, even an empty one, or `every`, the driver calls run-once. `leave` succeeds, and `fail` fails.
cancel: the hold, watch, cache, registration or         ended: error "cancelled", but none for a cache or a
  observer of that id                                     registration
session: ttl, name?. A hold names it by this id         done: session. Later: lost
nest: name. Takes the lock again inside its block       done: error?
many: prefix, count, ttl?. Each lock has a session      done
count_held                                              done: count, of those locks that are still held
churn: name, ttl. Takes and releases it forever         believes: token, at (seconds since 1970, read before
                                                          a check that passed); three in each hold
inspect: name                                           done: holders [{session, name, token, mode}], waiters
                                                          [{session, name, mode}], holder_count, queue_length
proclaim: hold (the id of a hold with `lead`),          done: error?
  value (a text)
leader: name                                            done: entry?
observe: name                                           leader: entry?. ended: error
register: key, value, ttl                               registered: registered, at first true. ended: error?
update: registration (its id), value                    done: error?
registered: registration                                done: registered
get: key, at?                                           done: entry?
put: key, value, content_type?, if_revision?,           done: revision or error
  session?, ttl?
delete: key, if_revision?, recursive?                   done: existed or error
swap: key, old, new, ttl?. A transaction: if the value  done: succeeded, entry (of a get in either branch,
  is old, put new                                         after the put)
  put, delete and swap also take author? and reason?
entries: prefix, at?                                    done: entries
apply: prefix, values {name: value}, prune?, dry_run?,  done: revision, previous_revision, changes {key:
  if_as_at?, hold? (with `lead`; it is the guard)         kind}, counts [created, changed, deleted, unchanged]
rollback: name, to                                      done: revision
set_tag: name, prefix, at?, replace?                    done: tags [tag]
  apply and set_tag also take author? and reason?
tags: prefix                                            done: tags
delete_tag: name, prefix                                done: existed
history: key, limit?                                    done: changes [{revision, value?, author, reason}]
watch: prefix, since?                                   reset: reason. revision: number, position?, changes
                                                          [change]. contact: connected
cache: prefix, file?, timeout?, quiet?                  opened: state, revision. state: state. change (unless
                                                          quiet): revision, changes [change].
                                                          ended: error?, also if it failed to open
read: cache (its id), digest?                           done: at, state, error_code?, revision, and entries
  The driver reads the time (seconds since 1970),         (sorted), or with digest: count and digest, the hex
  then the state, and then one snapshot.                  SHA-256 of the sorted lines "KEY REVISION VALUE\\n"
await: cache, revision, timeout                         done: error?
sleep: seconds, by which the injected clock jumps       done
block: seconds for which the main loop is blocked       done
spawn: argv. Starts a child and does not wait for it    done: pid

The driver of the command line has only the orders for which `gavel` has the same duties (drivers/in_cli.py).
GAVEL_CLIENTS selects the clients, for example GAVEL_CLIENTS=python,go.
"""
import base64
import contextlib
import functools
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from e2e.clients import java
from support.access import AccessCluster
from support.asking import Answer, ask, await_that
from support.checkout import ROOT
from support.cluster import Cluster
from support.proxy import FaultPlan, Proxy, Rejection
from support.run import Run

CLIENTS = os.environ.get('GAVEL_CLIENTS', 'python,asyncio,javascript,go,java,cli').split(',')
LANGUAGES = [each for each in CLIENTS if each != 'cli']
DRIVERS = Path(__file__).with_name('drivers')
PYTHON = {'PYTHONPATH': str(ROOT / 'clients/python'), 'PYTHONDONTWRITEBYTECODE': '1'}
GO = {'GOFLAGS': '-buildvcs=false', 'GOPROXY': 'off', 'GOCACHE': str(ROOT / 'build/go/cache'),
      'GOPATH': str(ROOT / 'build/go/path')}
_building = threading.Lock()


def b64(value: bytes) -> str:
    return base64.b64encode(value).decode()


@functools.cache
def command_of(language: str) -> list[str]:
    if language == 'java':
        return java.command_of('Driver')
    if language != 'go':
        return {'python': [sys.executable, str(DRIVERS / 'in_python.py')],
                'asyncio': [sys.executable, str(DRIVERS / 'in_asyncio.py')],
                'cli': [sys.executable, str(DRIVERS / 'in_cli.py')],
                'javascript': ['node', str(DRIVERS / 'in_javascript.mjs')]}[language]
    program = str(ROOT / 'build/go/driver')
    with _building:
        subprocess.run(['go', 'build', '-o', program, '.'], cwd=DRIVERS / 'go', env={**os.environ, **GO},
                       check=True)
    return [program]


def endpoints_of(cluster: Cluster) -> str:
    return ','.join(f'{"https" if each.context else "http"}://127.0.0.1:{each.port}'
                    for each in cluster.members)


class Driver:
    """Runs one driver. It connects through proxies that inject `faults`, unless the members use TLS or
    `environment` sets GAVEL_ENDPOINTS. Discovery would bypass those proxies, so it is then off.
    A variable with the value None is unset.
    """

    def __init__(self, cluster: Cluster, language: str,
                 environment: Mapping[str, str | None] | None = None) -> None:
        self.language, self.faults = language, FaultPlan()
        self.proxies = [Proxy(member.port, faults=self.faults) for member in cluster.members]
        variables = {**os.environ, **PYTHON, 'PATH': f'{cluster.run.programs}:{os.environ["PATH"]}',
                     'GAVEL_ENDPOINTS': endpoints_of(cluster), **(environment or {})}
        if 'GAVEL_ENDPOINTS' not in (environment or {}) and not any(each.context for each in cluster.members):
            variables['GAVEL_ENDPOINTS'] = ','.join(f'http://127.0.0.1:{each.port}' for each in self.proxies)
            variables.setdefault('GAVEL_DISCOVER', 'false')
        self._log = tempfile.NamedTemporaryFile('ab', prefix='gavel-driver-')
        self.process = subprocess.Popen(
            command_of(language), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log, text=True,
            env={name: value for name, value in variables.items() if value is not None})
        # These events have not been taken yet. `heard` is the time at which each arrived.
        self.events: list[dict[str, Any]] = []
        threading.Thread(target=self._listen, daemon=True).start()

    def __enter__(self) -> 'Driver':
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        for proxy in self.proxies:
            proxy.close()
        if log := self.log():
            print(f'---- the {self.language} driver\n{log[-2500:]}')
        self._log.close()

    def log(self) -> str:
        """Returns what the driver has written to its standard error."""
        return Path(self._log.name).read_text(errors='replace')

    def _listen(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            if line.endswith('\n'):
                self.events.append({**json.loads(line), 'heard': time.monotonic()})

    def send(self, do: str, id: str = 'a', **more: object) -> None:
        assert self.process.stdin
        print(json.dumps({'do': do, 'id': id, **more}), file=self.process.stdin, flush=True)

    def has(self, event: str, id: str = 'a') -> list[dict[str, Any]]:
        return [each for each in self.events.copy() if (each['event'], each['id']) == (event, id)]

    def take(self, event: str, id: str = 'a', seconds: float = 30) -> dict[str, Any]:
        try:
            await_that(f'{id} tells {event}', lambda: self.has(event, id), seconds)
        except AssertionError as error:
            raise AssertionError(f'{error}; it has told {str(self.events)[:1000]}') from None
        found = self.has(event, id)[0]
        self.events.remove(found)
        return found

    def ask(self, do: str, id: str = 'a', **more: object) -> dict[str, Any]:
        self.send(do, id, **more)
        return self.take('done', id)

    def hold(self, name: str = 'deploy', id: str = 'a', **more: object) -> dict[str, Any]:
        self.send('hold', id, names=[name], **more)
        return self.take('held', id)

    def await_state(self, state: str, id: str = 'cache', seconds: float = 30) -> None:
        """Takes the state events of a cache, up to the first that reports this state."""
        while self.take('state', id, seconds)['state'] != state:
            pass

    def cache(self, prefix: str, id: str = 'cache', **more: object) -> dict[str, Any]:
        self.send('cache', id, prefix=prefix, **more)
        return self.take('opened', id)

    def read(self, cache: str = 'cache', **more: object) -> dict[str, Any]:
        return self.ask('read', 'reader', cache=cache, **more)

    def disconnect(self) -> None:
        """Closes the connections through the proxies. A fault that is chosen later misses an open stream."""
        for proxy in self.proxies:
            proxy.disconnect()

    def reject_everything(self) -> None:
        """Returns after the first rejection, when a single watch has no open stream or poll any more."""
        rejected: list[bytes] = []

        def reject(request: bytes) -> Rejection:
            rejected.append(request)
            return Rejection(503, 'no-leader')

        self.faults.choose = reject
        self.disconnect()
        await_that('a request is rejected', lambda: rejected, 10)

    def end(self, do: str = 'leave', id: str = 'a') -> object:
        """Ends a lasting order, such as a hold or a watch, and returns its error."""
        self.send(do, id)
        return self.take('ended', id).get('error')


class Setup:
    """Holds a cluster, and starts drivers of one language for it."""

    def __init__(self, cluster: Cluster, language: str, stack: contextlib.ExitStack) -> None:
        self.cluster, self.language, self._stack = cluster, language, stack

    def driver(self, **environment: str | None) -> Driver:
        return self._stack.enter_context(Driver(self.cluster, self.language, environment))

    def request(self, method: str, target: str, body: bytes = b'',
                headers: dict[str, str] | None = None) -> Answer:
        """Sends a request to the last member, which no test stops. With access control, it acts as root."""
        member = self.cluster.members[-1]
        caller = self.cluster.root.at(member) if isinstance(self.cluster, AccessCluster) else member
        with contextlib.closing(caller.connect()) as connection:
            return ask(connection, method, target, body, headers)

    def ask(self, method: str, target: str, body: bytes = b'') -> Any:
        answer = self.request(method, target, body)
        assert answer.ok, answer
        return answer.json() if answer.body else None

    def write(self, values: dict[str, str | None]) -> int:
        """Puts the keys, or deletes those with None, and returns the last revision.

        Each 100 keys are one transaction, which is retried during an election.
        """
        operations = [{'delete': {'key': key}} if value is None else {'put': {'key': key, 'value': value}}
                      for key, value in values.items()]
        answers: list[Answer] = []
        for at in range(0, len(operations), 100):
            body = json.dumps({'then': operations[at:at + 100]}).encode()
            headers = {'Idempotency-Key': uuid.uuid4().hex}

            def is_answered() -> bool:
                answers.append(self.request('POST', '/v1/transactions', body, headers))
                return answers[-1].status not in (0, 503, 504)

            await_that('the keys are written', is_answered)
            assert answers[-1].ok, answers[-1]
        return int(answers[-1].json()['revision'])

    def entries(self, prefix: str, revision: int | None = None) -> list[dict[str, Any]]:
        """Lists a prefix in the form in which a driver reports entries."""
        first = f'/v1/config?prefix={prefix}&values=base64' + (f'&revision={revision}' if revision else '')
        pages = [self.ask('GET', first)]
        while cursor := pages[-1].get('next_cursor'):
            pages.append(self.ask('GET', f'{first}&cursor={cursor}'))
        return [{name: item[name] for name in ('key', 'value', 'content_type', 'revision')}
                for page in pages for item in page['items']]

    def metadata(self, key: str) -> Any:
        """Returns None if the key does not exist."""
        answer = self.request('GET', f'/v1/config/{key}?meta=true')
        return None if answer.status == 404 else answer.json()

    def lock(self, name: str = 'deploy') -> Any:
        return self.ask('GET', f'/v1/locks/{name}')

    def await_queue(self, length: int, name: str = 'deploy') -> list[str]:
        await_that(f'{length} wait', lambda: self.lock(name)['queue_length'] == length, 20)
        return [each['session'] for each in self.lock(name)['queue']]

    def await_expiry(self, ttl: float) -> None:
        """Waits until a session with this TTL that gets no keep-alive from now on has expired."""
        name = f'control/{uuid.uuid4().hex}'
        await_that('the control lock is taken',
                   lambda: self.request('PUT', f'/v1/locks/{name}?ttl={ttl}s').ok)
        time.sleep(ttl)  # Polling would add load at the time when the keep-alives matter.
        await_that('the control lock has expired', lambda: not self.lock(name)['held'])

    def sessions(self) -> list[Any]:
        return list(self.ask('GET', '/v1/sessions')['sessions'])


class SharedSetup(Setup):
    """The languages share the cluster, so each uses only keys and locks under its own `prefix`."""

    def __init__(self, cluster: Cluster, language: str, stack: contextlib.ExitStack,
                 barrier: threading.Barrier) -> None:
        super().__init__(cluster, language, stack)
        self.prefix, self._barrier = f'{language}/', barrier

    def together(self, action: Callable[[], object]) -> None:
        """Waits until every language has made this call, and then runs the action once for all of them."""
        if self._barrier.wait() == 0:
            action()
        self._barrier.wait()


@contextlib.contextmanager
def setup_for(run: Run, language: str, level: int | None = None,
              cluster: Callable[..., Cluster] = Cluster,
              start: Callable[[Any], object] = lambda cluster: cluster.start()) -> Iterator[Setup]:
    """With `level`, the members run the binary of that format level.

    `cluster` creates the cluster from the run, and `start` configures and starts it. For example, pass
    AccessCluster and AccessCluster.deny_by_default, or TlsCluster and a function that secures and starts it.
    """
    with (cluster(run, level=level) if level else cluster(run)) as created, contextlib.ExitStack() as stack:
        start(created)
        yield Setup(created, language, stack)


def one_member(run: Run, level: int | None = None) -> Cluster:
    """Creates the cluster of a test in which no member fails."""
    return Cluster(run, size=1, level=level)


def for_each_language(action: Callable[[str], None], languages: Sequence[str] = LANGUAGES) -> None:
    """Runs the action for all languages in parallel, because these tests mostly wait."""
    with ThreadPoolExecutor(len(CLIENTS)) as pool:
        futures = {language: pool.submit(action, language) for language in languages}
    # A broken barrier only means that another language has failed.
    failures = [(language, error) for language, future in futures.items()
                if (error := future.exception()) and not isinstance(error, threading.BrokenBarrierError)]
    if failures:
        language, first = failures[0]
        first.add_note(f'in {language}')
        for language, error in failures[1:]:
            first.add_note(f'and in {language}: {error!r:.500}')
        raise first


def in_each_language(test: Callable[[Setup], None], level: int | None = None,
                     languages: Sequence[str] = LANGUAGES, **options: Any) -> Callable[[Run], None]:
    """Runs the test for each language with a cluster of its own. The options are those of setup_for()."""
    def in_all(run: Run) -> None:
        def one(language: str) -> None:
            with setup_for(run, language, level, **options) as setup:
                test(setup)
        for_each_language(one, languages)
    return in_all


def in_one_cluster(test: Callable[[SharedSetup], None], level: int | None = None,
                   languages: Sequence[str] = LANGUAGES, **options: Any) -> Callable[[Run], None]:
    """Runs the test for each language, all in the same cluster. The options are those of setup_for()."""
    def in_all(run: Run) -> None:
        barrier = threading.Barrier(len(languages))
        with setup_for(run, '', level, **options) as shared:
            def one(language: str) -> None:
                with contextlib.ExitStack() as stack:
                    try:
                        test(SharedSetup(shared.cluster, language, stack, barrier))
                    except BaseException:
                        barrier.abort()
                        raise
            for_each_language(one, languages)
    return in_all


at_one_member = functools.partial(in_one_cluster, cluster=one_member)
# These also run the test with the command line.
all_in_one_cluster = functools.partial(in_one_cluster, languages=CLIENTS)
all_at_one_member = functools.partial(at_one_member, languages=CLIENTS)
