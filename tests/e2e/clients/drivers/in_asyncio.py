"""This is the driver of the Python client. ../driver.py describes the protocol."""
import asyncio
import base64
import contextlib
import json
import sys
import time
from typing import Any

from gavel import (AsyncGavel, AsyncLock, Conflict, Entry, GavelError, LockLost, LockTimeout, Reset,
                   Unavailable)

Order = dict[str, Any]
ERRORS = {LockLost: 'lost', LockTimeout: 'timeout', asyncio.CancelledError: 'cancelled', Conflict: 'conflict',
          Unavailable: 'unavailable', ZeroDivisionError: 'own'}
slept = 0.0
client = AsyncGavel(clock=lambda: time.monotonic() + slept)
sessions: dict[str, Any] = {}
inboxes: dict[str, asyncio.Queue[str]] = {}
tasks: dict[str, asyncio.Task[None]] = {}


def send(order: Order, event: str, **more: object) -> None:
    print(json.dumps({'id': order['id'], 'event': event, **more}), flush=True)


def described(error: BaseException) -> dict[str, str]:
    return {'error': ERRORS.get(type(error), getattr(error, 'code', repr(error))), 'message': str(error)}


def shown(entry: Entry) -> Order:
    return {'key': entry.key, 'value': base64.b64encode(entry.value).decode(),
            'content_type': entry.content_type, 'revision': entry.revision}


async def within_block(order: Order, lock: AsyncLock) -> None:
    inbox = inboxes[order['id']] = asyncio.Queue()
    send(order, 'held', token=lock.token, session=lock.session.id)
    while True:
        try:
            do = await inbox.get()
        except asyncio.CancelledError:
            send(order, 'lost')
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


async def hold(order: Order) -> Order:
    options = {name: order[name] for name in order.keys() - {'do', 'id', 'names', 'lead', 'session'}}
    if 'session' in order:
        options['session'] = sessions[order['session']]
    async with (client.lead(order['names'][0], order['lead'], **options) if 'lead' in order
                else client.lock(order['names'], **options)) as lock:
        await within_block(order, lock)
    return {}


async def churn(order: Order) -> Order:
    while True:
        with contextlib.suppress(GavelError):
            async with client.lock(order['name'], ttl=order['ttl']) as lock:
                for _ in range(3):
                    at = time.time()
                    lock.check()
                    send(order, 'believes', token=lock.token, at=at)
                    await asyncio.sleep(0.05)


async def watch(order: Order) -> Order:
    async for step in client.watch(order['prefix'], since=order.get('since')):
        if isinstance(step, Reset):
            send(order, 'reset', reason=step.reason)
            continue
        changes = [{'key': each.key, **({'value': shown(each.entry)['value']} if each.entry else {})}
                   for each in step.changes]
        send(order, 'revision', number=step.number, position=step.position, changes=changes)
    return {}


async def execute(order: Order) -> Order:
    global slept
    key, revision = order.get('key', ''), order.get('if_revision')
    match order['do']:
        case 'session':
            sessions[order['id']] = client.blocking.session(order['ttl'])
            return {'session': sessions[order['id']].id}
        case 'sleep':
            slept += order['seconds']
        case 'block':
            time.sleep(order['seconds'])
        case 'get':
            entry = await client.get(key)
            return {'entry': shown(entry)} if entry else {}
        case 'put':
            return {'revision': await client.put(key, base64.b64decode(order['value']), if_revision=revision,
                                                 content_type=order.get('content_type'),
                                                 session=sessions.get(order.get('session', '')))}
        case 'delete':
            return {'existed': await client.delete(key, if_revision=revision)}
        case 'entries':
            return {'entries': [shown(each) for each in await client.entries(order['prefix'])]}
        case 'swap':
            get, put = {'get': {'key': key}}, {'put': {'key': key, 'value': base64.b64decode(order['new'])}}
            outcome = await client.transact([{'key': key, 'value': base64.b64decode(order['old'])}],
                                            [put, get], [get])
            entry = outcome.got[key]
            return {'succeeded': outcome.succeeded, 'entry': entry and shown(entry)}
    return {}


async def run_order(order: Order) -> None:
    lasting = {'hold': hold, 'churn': churn, 'watch': watch}.get(order['do'])
    try:
        result = await (lasting or execute)(order)
    except (Exception, asyncio.CancelledError) as error:
        result = described(error)
    send(order, 'ended' if lasting else 'done', **result)


async def main() -> None:
    while line := await asyncio.to_thread(sys.stdin.readline):
        order = json.loads(line)
        if order['do'] == 'cancel':
            tasks[order['id']].cancel()
        elif order['do'] in ('check', 'confirm', 'guarded', 'leave', 'fail'):
            inboxes[order['id']].put_nowait(order['do'])
        else:
            tasks[order['id']] = asyncio.create_task(run_order(order))


asyncio.run(main())
