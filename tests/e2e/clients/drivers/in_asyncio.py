"""This is the driver of the asyncio client. ../driver.py describes the protocol."""
import asyncio
import base64
import contextlib
import inspect
import json
import sys
import time
from typing import Any

from gavel import AsyncGavel, AsyncLock, GavelError
from in_python import (BLOCK_ORDERS, Order, call_of, client_options, described, given, is_run, lock_options,
                       many, opened, send, send_held, send_step, shown_changes, with_entry)

inboxes: dict[str, asyncio.Queue[str]] = {}


async def within_block(client: AsyncGavel, order: Order, lock: AsyncLock) -> None:
    opened[order['id']] = lock
    inbox = inboxes[order['id']] = asyncio.Queue()
    send_held(order, lock)
    lock.held.when_lost(lambda error: send(order, 'lost', message=str(error)))
    while True:
        try:
            do = await inbox.get()
        except asyncio.CancelledError:
            if order.get('heeds') or not lock.held.lost.is_set():
                raise
            continue
        if do == 'leave':
            return
        if do == 'fail':
            raise ZeroDivisionError
        try:
            # These calls block, so that a cancellation arrives in the wait above.
            if do == 'guarded':
                client.blocking.put('guarded', b'', guard=lock.held)
            else:
                {'check': lock.check, 'confirm': lock.held.confirm}[do]()
            send(order, 'done')
        except GavelError as error:
            send(order, 'done', **described(error))


async def hold(client: AsyncGavel, order: Order) -> Order:
    options = lock_options(order)
    if is_run(order):
        ran = await client.run_once(order['names'][0], lambda lock: within_block(client, order, lock),
                                    **options)
        return {} if ran else {'skipped': True}
    async with (client.lead(order['names'][0], order['lead'], **options) if 'lead' in order
                else client.lock(order['names'], **options)) as lock:
        await within_block(client, order, lock)
    return {}


async def churn(client: AsyncGavel, order: Order) -> None:
    while True:
        with contextlib.suppress(GavelError):
            async with client.lock(order['name'], ttl=order['ttl'], on_lost='continue') as lock:
                for _ in range(3):
                    at = time.time()
                    lock.check()
                    send(order, 'believes', token=lock.token, at=at)
                    await asyncio.sleep(0.05)


async def watch(client: AsyncGavel, order: Order) -> None:
    steps = client.watch(order['prefix'], since=order.get('since'),
                         on_contact=lambda connected, _: send(order, 'contact', connected=connected))
    async for step in steps:
        send_step(order, step)


async def observe(client: AsyncGavel, order: Order) -> None:
    async for entry in client.observe(order['name']):
        send(order, 'leader', **with_entry(entry))


async def until_cancelled() -> None:
    with contextlib.suppress(asyncio.CancelledError):
        await asyncio.Event().wait()


async def cache(client: AsyncGavel, order: Order) -> None:
    is_open = asyncio.Event()

    async def on_change(changes: list[Any], revision: int) -> None:
        await is_open.wait()
        send(order, 'change', revision=revision, changes=shown_changes(changes))

    async def on_state(state: str) -> None:
        await is_open.wait()
        send(order, 'state', state=state)

    async with client.cache(order['prefix'], on_change=None if order.get('quiet') else on_change,
                            on_state=on_state, **given(order, 'file', 'timeout')) as opened[order['id']]:
        send(order, 'opened', state=opened[order['id']].state, revision=opened[order['id']].revision)
        is_open.set()
        await until_cancelled()


async def register(client: AsyncGavel, order: Order) -> None:
    is_open = asyncio.Event()

    async def on_state(registered: bool) -> None:
        await is_open.wait()
        send(order, 'registered', registered=registered)

    async with client.register(order['key'], base64.b64decode(order['value']), on_state=on_state,
                               **given(order, 'ttl')) as opened[order['id']]:
        is_open.set()
        await until_cancelled()


LASTING = {each.__name__: each for each in (hold, churn, watch, observe, cache, register)}


async def run_order(client: AsyncGavel | Exception, order: Order) -> None:
    result: Order = {}
    try:
        if isinstance(client, Exception):
            raise client
        if order['do'] in LASTING:
            result = await LASTING[order['do']](client, order) or {}
        elif order['do'] == 'nest':
            async with client.lock(order['name']), client.lock(order['name']):
                pass
        elif order['do'] == 'many':
            locks = await asyncio.gather(*(client.acquire(f'{order["prefix"]}{number}', **given(order, 'ttl'))
                                           for number in range(order['count'])))
            many.extend(each.held for each in locks)
        else:
            done, describe = call_of(client, order)
            result = describe(await done if inspect.isawaitable(done) else done)
    except asyncio.CancelledError:
        result = described(GavelError('cancelled', 'the task was cancelled'))
    except Exception as error:
        result = described(error)
    send(order, 'ended' if order['do'] in LASTING else 'done', **result)


async def main() -> None:
    client: AsyncGavel | Exception
    try:
        client = AsyncGavel(**client_options())
    except (GavelError, ValueError) as error:
        client = error
    lasting: dict[str, asyncio.Task[None]] = {}
    running: set[asyncio.Task[None]] = set()
    while line := await asyncio.to_thread(sys.stdin.readline):
        order = json.loads(line)
        if order['do'] == 'cancel':
            lasting[order['id']].cancel()
        elif order['do'] in BLOCK_ORDERS:
            inboxes[order['id']].put_nowait(order['do'])
        else:
            running.add(task := asyncio.create_task(run_order(client, order)))
            task.add_done_callback(running.discard)
            if order['do'] in LASTING:
                lasting[order['id']] = task


asyncio.run(main())
