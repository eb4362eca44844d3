"""The features through plain HTTP and through the Consul port. Each function prepares a job's turn."""
import itertools
import re
from collections.abc import Callable
from contextlib import suppress

from .apis import WrongResult, encoded, expect
from .job import SCHEMA, Job, Turn, repeated


def timed(job: Job, step: Callable[[], object]) -> Turn:
    def turn(seconds: float) -> int:
        with job.timed():
            return repeated(step)(seconds)
    return turn


def get(job: Job) -> Turn:
    key, api = job.keys(job.data(), 1)[0], job.api()
    return timed(job, lambda: expect('value', api.get(key), job.value))


def put(job: Job) -> Turn:
    key, api = job.keys(job.prefix, 1)[0], job.api()
    job.expect_writes()
    return timed(job, lambda: api.put(key, job.value))


def schema(job: Job) -> Turn:
    if job.has_feature:
        api = job.api()
        api.call('PUT', f'/v1/schemas/{job.prefix}', SCHEMA)
        with suppress(WrongResult):
            api.put(f'{job.prefix}invalid', b'{"items":[{}]}')
        expect('the status of an invalid put', api.status, 422)
    return put(job)


def transact(job: Job) -> Turn:
    keys, api = job.keys(job.prefix, job.count), job.api()
    job.expect_writes(job.count)
    return timed(job, lambda: api.transact(keys, job.value))


def lock(job: Job) -> Turn:
    api = job.api()
    return timed(job, lambda: api.lock_and_unlock(f'{job.prefix}lock'))


def list_keys(job: Job) -> Turn:
    prefix, api = job.data(), job.api()
    return timed(job, lambda: expect('keys', api.count(prefix), job.count))


def watch(job: Job) -> Turn:
    writer, numbers, streams = job.native_api(), itertools.count(), []
    for _ in range(job.count):
        watcher = job.native_api()
        watcher.watch(job.prefix)
        streams.append(job.stack.enter_context(watcher.connection.getresponse()))
        expect('status', streams[-1].status, 200)
        streams[-1].readline()

    def step() -> None:
        key = f'{job.prefix}{next(numbers)}'
        writer.put(key, job.value)
        wanted = writer.in_event(key)
        expect('streams', sum(any(wanted in line for line in stream) for stream in streams), job.count)
    return timed(job, step)


def names(job: Job) -> Turn:
    prefix, api = job.data(), job.api()
    target, start = f'/v1/kv/{prefix}?keys', f'"{prefix}'.encode()
    return timed(job, lambda: expect('names', api.fetch('GET', target).count(start), job.count))


def delete(job: Job) -> Turn:
    def step() -> None:
        prefix = job.new_prefix()
        job.fill(prefix, job.count)
        api = job.api()
        api.connection.connect()
        with job.timed():
            expect('deleted', api.call('DELETE', f'/v1/kv/{prefix}?recurse'), True)
        expect('keys', api.count(prefix), 0)
    return repeated(step)


def sessions(job: Job) -> Turn:
    opened, api = job.sessions(), job.api()

    def step() -> None:
        with job.timed():
            listed = api.fetch('GET', '/v1/session/list')
        expect('missing sessions', {*opened} - {*re.findall(r'"ID":"(.*?)"', listed.decode())}, set())
    return repeated(step)


def blocking_queries(job: Job, queries: int, keys: int) -> Turn:
    job.fill(job.prefix, keys)
    waiters, writer, numbers = [job.api() for _ in range(queries)], job.api(), itertools.count()
    key, target = job.keys(job.prefix, 1)[0], f'/v1/kv/{job.prefix}?recurse'
    writer.fetch('GET', target)
    index = writer.headers['X-Consul-Index']

    def step() -> None:
        nonlocal index
        value = b'%d %b' % (next(numbers), job.value)
        for waiter in waiters:
            waiter.send('GET', f'{target}&index={index}')
        job.system.settle(0.02)
        with job.timed():
            writer.put(key, value)
            bodies = [waiter.receive() for waiter in waiters]
        index = waiters[0].headers['X-Consul-Index']
        wanted = encoded(value).encode()
        expect('responses', {(body.count(b'"Key":'), wanted in body) for body in bodies}, {(keys, True)})
    return repeated(step)


FEATURES: dict[str, Callable[[Job], Turn]] = {
    'get': get, 'put': put, 'schema': schema, 'transact': transact, 'lock': lock, 'list': list_keys,
    'watch': watch, 'names': names, 'delete': delete, 'sessions': sessions,
    'wake': lambda job: blocking_queries(job, job.count, 100),
    'wake-list': lambda job: blocking_queries(job, 10, job.count),
}


def missing(_: str, __: str) -> str | None:
    return None


def prepare(job: Job) -> Turn:
    return FEATURES[job.row.feature](job)
