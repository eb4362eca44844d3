"""The tests of locks share these helpers."""
import contextlib
import json

from support.access import Caller
from support.asking import await_that


def enqueue(caller: Caller, name: str, session: str) -> None:
    """Adds an existing session to the lock's queue, where it stays without an open request."""
    length = caller.call('GET', f'locks/{name}')['queue_length'] + 1
    with contextlib.closing(caller.connect()) as connection:
        connection.request('PUT', f'/v1/locks/{name}?wait=10m', json.dumps({'session': session}),
                           {'Content-Type': 'application/json', **caller.fields()})
        await_that('it queues', lambda: caller.call('GET', f'locks/{name}')['queue_length'] == length)
