"""The Python driver of bench/breadth; bench/features/library_jobs.py describes its input and output."""
import importlib
import itertools
import json
import os
import queue
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

Turn = Callable[[float], int]  # A turn runs until its end, and returns the number of its operations.
Action = Callable[[], object]
HELD_TTL_S = 9
OPENED_AT_ONCE = 20
ETCD_PUTS_MAX = 128

job = json.loads(sys.argv[1])
count, prefix = int(job['count']), str(job['prefix'])
value, keys = Path(job['valueFile']).read_bytes(), Path(job['keysFile']).read_text().split()
checks: list[Action] = []  # These run after the last turn.
numbers = itertools.count()


def expect(what: str, got: object, wanted: object) -> None:
    if got != wanted:
        raise AssertionError(f'{what}: got {got!r:.100}, expected {wanted!r:.100}')


class GavelCache:
    def __init__(self, client: Any, prefix: str, on_change: Action, file: str | None) -> None:
        self.cache = client.cache(prefix, on_change=lambda *_: on_change(), file=file)
        self.close = self.cache.close

    def get(self, key: str) -> Any:
        return self.cache.get(key).value

    def size(self) -> int:
        return len(self.cache.snapshot())

    def is_ready(self) -> bool:
        return bool(self.cache.state == 'ready')


class GavelStore:
    def __init__(self) -> None:
        self.client = importlib.import_module('gavel').Gavel(
            job['url'], ca=job.get('ca'), cert=job.get('cert'), cert_key=job.get('key'))
        self.put = self.client.put

    def get(self, key: str) -> Any:
        return self.client.get(key).value

    def transact(self) -> None:
        self.client.transact([], [{'put': {'key': key, 'value': value}} for key in keys])

    def apply(self, value: bytes) -> None:
        done = self.client.apply(prefix, {key[len(prefix):]: value for key in keys})
        expect('written keys', done.created + done.changed, count)

    def acquire(self, name: str) -> Any:
        """Returns the release, which returns whether the lock was still held."""
        return self.client.acquire(name).release

    def hold(self, name: str) -> Any:
        return self.client.acquire(name, ttl=HELD_TTL_S).release

    def values(self) -> Iterator[bytes]:
        return (entry.value for entry in self.client.entries(prefix))

    def watch(self) -> Iterator[bytes]:
        for revision in self.client.watch(prefix, since=str(job['since'])):
            for change in revision.changes:
                yield change.entry.value

    def cache(self, prefix: str, on_change: Action, file: str | None = None) -> GavelCache:
        return GavelCache(self.client, prefix, on_change, file)


class EtcdCache:
    """Is a list into a dictionary, and a watch."""

    def __init__(self, client: Any, prefix: str, on_change: Action) -> None:
        listed = client.get_prefix_response(prefix)
        self.values = {entry.key.decode(): entry.value for entry in listed.kvs}
        self.has_failed = False

        def apply(response: Any) -> None:
            self.has_failed |= isinstance(response, Exception)
            for event in getattr(response, 'events', ()):
                self.values[event.key.decode()] = event.value
                on_change()
        watch = client.add_watch_prefix_callback(prefix, apply, start_revision=listed.header.revision + 1)
        self.close = lambda: client.cancel_watch(watch)
        self.get, self.size = self.values.get, self.values.__len__

    def is_ready(self) -> bool:
        return not self.has_failed


class EtcdStore:
    def __init__(self) -> None:
        self.client = importlib.import_module('etcd3').client(
            *job['url'].split('//')[1].split(':'), ca_cert=job.get('ca'), cert_cert=job.get('cert'),
            cert_key=job.get('key'), grpc_options=[('grpc.max_receive_message_length', -1)])
        self.put = self.client.put
        self.held: set[Any] = set()
        threading.Thread(target=self.keep_alive, daemon=True).start()

    def get(self, key: str) -> Any:
        return self.client.get(key)[0]

    def transact(self) -> None:
        self.client.transaction([], [self.client.transactions.put(key, value) for key in keys], [])

    def apply(self, value: bytes) -> None:
        for first in range(0, count, ETCD_PUTS_MAX):
            puts = [self.client.transactions.put(key, value) for key in keys[first:first + ETCD_PUTS_MAX]]
            self.client.transaction([], puts, [])

    def acquire(self, name: str) -> Any:
        lock = self.client.lock(name, ttl=15)
        expect('acquired', lock.acquire(), True)
        return lock.release

    def hold(self, name: str) -> Any:
        lock = self.client.lock(name, ttl=HELD_TTL_S)
        expect('acquired', lock.acquire(), True)
        self.held.add(lock)

        def release() -> Any:
            self.held.remove(lock)
            was_held = lock.is_acquired()
            lock.lease.revoke()
            return was_held
        return release

    def keep_alive(self) -> None:
        """This client leaves the keep-alives to its user."""
        while True:
            time.sleep(HELD_TTL_S / 3 - time.monotonic() % (HELD_TTL_S / 3))
            for lock in self.held.copy():
                lock.refresh()

    def values(self) -> Iterator[bytes]:
        return (entry.value for entry in self.client.get_prefix_response(prefix).kvs)

    def watch(self) -> Iterator[bytes]:
        events, cancel = self.client.watch_prefix(prefix, start_revision=job['since'] + 1)
        try:
            yield from (event.value for event in events)
        finally:
            cancel()

    def cache(self, prefix: str, on_change: Action, file: str | None = None) -> EtcdCache:
        return EtcdCache(self.client, prefix, on_change)


store: GavelStore | EtcdStore = GavelStore() if job['system'] == 'gavel' else EtcdStore()


def repeated(step: Action) -> Turn:
    def turn(end: float) -> int:
        operations = 0
        while not operations or time.monotonic() < end:
            step()
            operations += 1
        return operations
    return turn


def in_loops(step: Callable[[str], object], names: list[str]) -> Turn:
    pool = ThreadPoolExecutor(count)
    return lambda end: sum(pool.map(lambda name: repeated(lambda: step(name))(end), names))


def in_batches(work: Callable[[Any], Any], items: list[Any]) -> list[Any]:
    with ThreadPoolExecutor(OPENED_AT_ONCE) as pool:
        return list(pool.map(work, items))


def sleep(end: float) -> int:
    time.sleep(max(0, end - time.monotonic()))
    return 1


def next_value() -> bytes:
    number = b'%d' % next(numbers)
    return number + value[len(number):]


class Caches:
    def __init__(self, prefixes: list[str], file: str | None = None) -> None:
        self.changed: queue.SimpleQueue[None] = queue.SimpleQueue()
        self.all = in_batches(lambda each: store.cache(each, lambda: self.changed.put(None), file), prefixes)

    def change(self, key: str = keys[0], first: int | None = None) -> None:
        """Puts a new value, and waits until each of the first caches has reported a change and has it."""
        store.put(key, sent := next_value())
        for _ in self.all[:first]:
            self.changed.get()
        expect('the values', all(cache.get(key) == sent for cache in self.all[:first]), True)


def put(key: str) -> None:
    store.put(key, value)


def waves() -> Turn:
    pool = ThreadPoolExecutor(count)
    wave = repeated(lambda: list(pool.map(put, keys)))
    return lambda end: wave(end) * count


def locks(names: list[str]) -> Turn:
    held: set[str] = set()

    def step(name: str) -> None:
        release = store.acquire(name)
        expect('another holder', name in held, False)
        held.add(name)
        held.remove(name)
        expect('released', release(), True)
    return in_loops(step, names)


def hold() -> Turn:
    releases = in_batches(store.hold, keys)
    checks.append(lambda: expect('held locks', sum(in_batches(lambda release: release(), releases)), count))
    return sleep


def expect_all(values: Iterator[bytes]) -> None:
    expect('values', sum(each == value for each in values), count)


def watch() -> Turn:
    arrived: queue.SimpleQueue[bytes] = queue.SimpleQueue()

    def step() -> None:
        store.put(keys[0], sent := next_value())
        expect('the value', arrived.get(), sent)

    def follow() -> None:
        for each in store.watch():
            arrived.put(each)
    threading.Thread(target=follow, daemon=True).start()
    return repeated(step)


def open_cache() -> None:
    cache = store.cache(prefix, lambda: None)
    expect('keys and a value', (cache.size(), cache.get(keys[0])), (count, value))
    cache.close()


def idle() -> Turn:
    caches = Caches([f'{key}/' for key in keys])
    checks.append(lambda: expect('ready caches', sum(cache.is_ready() for cache in caches.all), count))
    checks.append(lambda: caches.change(f'{keys[0]}/key', 1))
    return sleep


def snapshot() -> Turn:
    caches = Caches([prefix])

    def step() -> None:
        if job['hasFeature']:
            kept = caches.all[0].cache.snapshot()
            expect('keys', len(kept), count)
        caches.change()
    return repeated(step)


def file() -> Turn:
    caches = Caches([prefix], job['cacheFile'] if job['hasFeature'] else None)

    def step() -> None:
        caches.change()
        time.sleep(0.5)
    return repeated(step)


FEATURES: dict[str, Callable[[], Turn]] = {
    'get': lambda: repeated(lambda: expect('the value', store.get(keys[0]), value)),
    'put': lambda: in_loops(put, keys),
    'transact': lambda: repeated(store.transact),
    'apply': lambda: repeated(lambda: store.apply(next_value())),
    'lock': lambda: locks(keys),
    'handoff': lambda: locks(keys[:1] * count),
    'list': lambda: repeated(lambda: expect_all(store.values())),
    'replay': lambda: repeated(lambda: expect_all(itertools.islice(store.watch(), count))),
    'cache': lambda: repeated(open_cache),
    'update': lambda: repeated(Caches([prefix] * count).change),
    'waves': waves, 'hold': hold, 'watch': watch, 'idle': idle, 'snapshot': snapshot, 'file': file,
}


def main() -> int:
    try:
        turn = FEATURES[job['feature']]()
        for line in sys.stdin:
            print(turn(time.monotonic() + float(line)), flush=True)
        for check in checks:
            check()
    except Exception:
        traceback.print_exc()
        return 1
    return 0


if __name__ == '__main__':
    os._exit(main())  # An orderly exit would wait for the threads of open caches and watches.
