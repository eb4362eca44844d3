"""Controls a driver: a program that calls a client library on command. Each language has one in drivers/.

A driver reads orders from its standard input and writes events, one JSON object per line. An event has the
`id` of the order that caused it. Orders with different ids run concurrently. Times are in seconds, and values
are in base64. An `error` is "lost", "timeout", "cancelled", "conflict", "unavailable", "own", or else the
cluster's error code.

order `do`                                              events `event`
hold: names, ttl?, timeout?, shared?, limit?,           held: token, session. lost, as soon as the library
  hold_at_most?, on_lost?, session?, lead? (a text),      reports it. ended: error?, message?
  lock_delay?
  The block stays open for these, even after a loss:
  check, confirm, guarded (puts the key `guarded`)      done: error?
  leave, fail (with an error of its own)                ended
cancel: the hold or watch of that id                    ended
session: ttl. A hold names it by this id                done: session
churn: name, ttl. Takes and releases it forever         believes: token, at (seconds since 1970, read before
                                                          a check that passed); three in each hold
sleep: seconds, by which the injected clock jumps       done
block: seconds for which the main loop is blocked       done
get: key                                                done: entry? {key, value, content_type, revision}
put: key, value, content_type?, if_revision?, session?  done: revision or error
delete: key, if_revision?                               done: existed or error
entries: prefix                                         done: entries
swap: key, old, new. A transaction: if the value is     done: succeeded, entry (of a get in either branch,
  old, put new                                            after the put)
watch: prefix, since?                                   reset: reason. revision: number, position?, changes
                                                          [{key, value?}]
"""
import contextlib
import functools
import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from support.asking import await_that
from support.checkout import ROOT
from support.cluster import Cluster
from support.proxy import FaultPlan, Proxy
from support.run import Run

LANGUAGES = os.environ.get('GAVEL_CLIENTS', 'python,javascript,go').split(',')
DRIVERS = Path(__file__).with_name('drivers')
PYTHON = {'PYTHONPATH': str(ROOT / 'clients/python'), 'PYTHONDONTWRITEBYTECODE': '1'}
GO = {'GOFLAGS': '-buildvcs=false', 'GOPROXY': 'off', 'GOCACHE': str(ROOT / 'build/go/cache'),
      'GOPATH': str(ROOT / 'build/go/path')}
_building = threading.Lock()


@functools.cache
def command_of(language: str) -> list[str]:
    if language != 'go':
        return {'python': [sys.executable, str(DRIVERS / 'in_python.py')],
                'javascript': ['node', str(DRIVERS / 'in_javascript.mjs')]}[language]
    program = str(ROOT / 'build/go/driver')
    with _building:
        subprocess.run(['go', 'build', '-o', program, '.'], cwd=DRIVERS / 'go', env={**os.environ, **GO},
                       check=True)
    return [program]


class Driver:
    def __init__(self, cluster: Cluster, language: str, environment: dict[str, str] | None = None) -> None:
        self.faults = FaultPlan()
        self.proxies = [Proxy(member.port, faults=self.faults) for member in cluster.members]
        endpoints = ','.join(f'http://127.0.0.1:{proxy.port}' for proxy in self.proxies)
        self.process = subprocess.Popen(
            command_of(language), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env={**os.environ, **PYTHON, 'GAVEL_ENDPOINTS': endpoints, **(environment or {})})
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

    def end(self, do: str = 'leave', id: str = 'a') -> object:
        """Ends a hold or a watch, and returns its error."""
        self.send(do, id)
        return self.take('ended', id).get('error')


class Setup:
    """Holds a cluster, and starts drivers of one language for it."""

    def __init__(self, cluster: Cluster, language: str, stack: contextlib.ExitStack) -> None:
        self.cluster, self.language, self._stack = cluster, language, stack

    def driver(self, **environment: str) -> Driver:
        return self._stack.enter_context(Driver(self.cluster, self.language, environment))

    def ask(self, method: str, target: str, body: bytes = b'') -> Any:
        """Sends a request to the last member, which no test stops."""
        answer = self.cluster.members[-1].ask(method, target, body)
        assert answer.ok, answer
        return answer.json() if answer.body else None

    def lock(self, name: str = 'deploy') -> Any:
        return self.ask('GET', f'/v1/locks/{name}')

    def await_queue(self, length: int, name: str = 'deploy') -> list[str]:
        await_that(f'{length} wait', lambda: self.lock(name)['queue_length'] == length, 20)
        return [each['session'] for each in self.lock(name)['queue']]

    def sessions(self) -> list[Any]:
        return list(self.ask('GET', '/v1/sessions')['sessions'])


@contextlib.contextmanager
def setup_for(run: Run, language: str, level: int | None = None) -> Iterator[Setup]:
    """With `level`, the members run the binary of that format level."""
    with Cluster(run, level=level) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        yield Setup(cluster, language, stack)


def in_each_language(test: Callable[[Setup], None], level: int | None = None) -> Callable[[Run], None]:
    """Runs the test for all languages in parallel, because these tests mostly wait."""
    def one(run: Run, language: str) -> None:
        try:
            with setup_for(run, language, level) as setup:
                test(setup)
        except Exception as error:
            error.add_note(f'in {language}')
            raise

    def in_all(run: Run) -> None:
        with ThreadPoolExecutor() as pool:
            list(pool.map(functools.partial(one, run), LANGUAGES))
    return in_all
