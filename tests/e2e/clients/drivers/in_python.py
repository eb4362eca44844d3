"""This is the driver of the blocking Python client. ../driver.py describes the protocol."""
import base64
import contextlib
import hashlib
import json
import os
import queue
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from datetime import UTC, datetime, timedelta
from typing import Any

from gavel import Conflict, Entry, Gavel, GavelError, Lock, LockLost, Reset, Unavailable

Order = dict[str, Any]
ERRORS = {LockLost: 'lost', TimeoutError: 'timeout', Conflict: 'conflict', Unavailable: 'unavailable',
          ZeroDivisionError: 'own'}
BLOCK_ORDERS = ('check', 'confirm', 'guarded', 'leave', 'fail')
EPOCH, MILLISECOND = datetime.fromtimestamp(0, UTC), timedelta(milliseconds=1)
slept = 0.0
printing = threading.Lock()
# This maps the id of an order to the session, lock, cache or registration that it opened.
opened: dict[str, Any] = {}
inboxes: dict[str, queue.SimpleQueue[str]] = {}
many: list[Lock] = []


def client_options() -> dict[str, Any]:
    defaults = {name: os.environ.get(f'GAVEL_TEST_{name.upper()}')
                for name in ('author', 'session_name', 'token_file', 'jwt_file')}
    return {'clock': lambda: time.monotonic() + slept,
            **{name: value for name, value in defaults.items() if value}}


def send(order: Order, event: str, **more: object) -> None:
    with printing:
        print(json.dumps({'id': order['id'], 'event': event, **more}), flush=True)


def described(error: BaseException) -> Order:
    code = getattr(error, 'code', type(error).__name__)
    name = next((name for kind, name in ERRORS.items() if isinstance(error, kind)), code)
    return {'error': name, 'code': code, 'message': str(error)}


def b64(value: bytes) -> str:
    return base64.b64encode(value).decode()


def shown(entry: Entry) -> Order:
    return {'key': entry.key, 'value': b64(entry.value), 'content_type': entry.content_type,
            'revision': entry.revision, **({'ttl': entry.ttl} if entry.ttl else {})}


def with_entry(entry: Entry | None) -> Order:
    return {'entry': shown(entry)} if entry else {}


def shown_changes(changes: list[Any]) -> list[Order]:
    return [{'key': each.key, **({'value': b64(each.entry.value)} if each.entry else {}),
             **({'expired': True} if each.expired else {})} for each in changes]


def given(order: Order, *names: str) -> Order:
    return {name: order[name] for name in names if name in order}


def lock_options(order: Order) -> Order:
    options = {name: order[name] for name in order.keys() - {'do', 'id', 'names', 'lead', 'session', 'heeds'}}
    if options.setdefault('on_lost', lambda _: None) == 'default':
        del options['on_lost']
    if 'once' in options:
        options['label'] = options.pop('once')
    return {**options, 'session': opened.get(order.get('session', ''))}


def is_run(order: Order) -> bool:
    return 'once' in order or 'every' in order


def send_held(order: Order, lock: Any) -> None:
    run = {'label': lock.label, 'attempt': lock.attempt} if is_run(order) else {}
    send(order, 'held', token=lock.token, session=lock.session.id, **run)


def is_held(lock: Any) -> bool:
    with contextlib.suppress(LockLost):
        lock.check()
        return True
    return False


def send_step(order: Order, step: Any) -> None:
    if isinstance(step, Reset):
        send(order, 'reset', reason=step.reason)
    else:
        send(order, 'revision', number=step.number, position=step.position,
             changes=shown_changes(step.changes))


def read(order: Order) -> Order:
    cache, at = opened[order['cache']], time.time()
    state, error = cache.state, cache.error
    snapshot = cache.snapshot()
    result = {'state': state, 'revision': snapshot.revision, 'at': at,
              **({'error_code': error.code} if error else {})}
    entries = [snapshot[key] for key in sorted(snapshot)]
    if not order.get('digest'):
        return {**result, 'entries': [shown(each) for each in entries]}
    lines = ''.join(f'{each.key} {each.revision} {b64(each.value)}\n' for each in entries)
    return {**result, 'count': len(entries), 'digest': hashlib.sha256(lines.encode()).hexdigest()}


def shown_lock(info: Any) -> Order:
    def party(each: Any) -> Order:
        return {'session': each.session, 'name': each.session_name, 'mode': each.mode}

    return {'holders': [{**party(each), 'token': each.token} for each in info.holders],
            'waiters': [party(each) for each in info.waiters],
            'holder_count': info.holder_count, 'queue_length': info.queue_length}


def shown_history(changes: list[Any]) -> Order:
    return {'changes': [{'revision': each.revision, 'author': each.author, 'reason': each.reason,
                         **({} if each.value is None else {'value': b64(each.value)})} for each in changes]}


def points(order: Order, *names: str) -> Order:
    return {name: EPOCH + point['ms'] * MILLISECOND if isinstance(point, dict) else point
            for name, point in given(order, *names).items()}


def shown_applied(done: Any) -> Order:
    return {'revision': done.revision, 'previous_revision': done.previous_revision, 'changes': done.changes,
            'counts': [done.created, done.changed, done.deleted, done.unchanged]}


def shown_tags(tags: list[Any]) -> Order:
    return {'tags': [{**given(vars(each), 'name', 'prefix', 'revision', 'keys', 'author', 'reason'),
                      'ms': (each.time - EPOCH) // MILLISECOND} for each in tags]}


def call_of(client: Any, order: Order) -> tuple[Any, Callable[[Any], Order]]:
    """Makes the call of an order. Returns its result, which may be awaitable, and what describes it."""
    key, notes = order.get('key', ''), given(order, 'author', 'reason')
    match order['do']:
        case 'get':
            return client.get(key, **points(order, 'at')), with_entry
        case 'put':
            owner = {'session': opened[order['session']]} if order.get('session') else {}
            return client.put(key, base64.b64decode(order['value']), **notes,
                              **given(order, 'if_revision', 'content_type', 'ttl'),
                              **owner), lambda done: {'revision': done}
        case 'delete':
            options = given(order, 'if_revision', 'recursive')
            return client.delete(key, **notes, **options), lambda done: {'existed': done}
        case 'entries':
            return client.entries(order['prefix'], **points(order, 'at')), lambda done: {
                'entries': [shown(each) for each in done]}
        case 'apply':
            values = {name: base64.b64decode(value) for name, value in order['values'].items()}
            guard = {'guard': opened[order['hold']]} if 'hold' in order else {}
            return client.apply(order['prefix'], values, **notes, **guard, **points(order, 'if_as_at'),
                                **given(order, 'prune', 'dry_run')), shown_applied
        case 'rollback':
            return client.rollback(order['name'], **points(order, 'to')), lambda done: {'revision': done}
        case 'set_tag':
            return client.set_tag(order['name'], order['prefix'], **notes, **points(order, 'at'),
                                  **given(order, 'replace')), lambda done: shown_tags([done])
        case 'tags':
            return client.tags(order['prefix']), shown_tags
        case 'delete_tag':
            return client.delete_tag(order['name'], order['prefix']), lambda done: {'existed': done}
        case 'swap':
            get = {'get': {'key': key}}
            put = {'put': {'key': key, 'value': base64.b64decode(order['new']), **given(order, 'ttl')}}
            condition = {'key': key, 'value': base64.b64decode(order['old'])}
            return client.transact([condition], [put, get], [get], **notes), lambda done: {
                'succeeded': done.succeeded, 'entry': done.got[key] and shown(done.got[key])}
        case 'await':
            return opened[order['cache']].wait_for(order['revision'], order['timeout']), lambda _: {}
        case 'update':
            return opened[order['registration']].update(base64.b64decode(order['value'])), lambda _: {}
        case 'proclaim':
            return opened[order['hold']].proclaim(order['value']), lambda _: {}
        case 'leader':
            return client.leader(order['name']), with_entry
        case 'inspect':
            return client.inspect_lock(order['name']), shown_lock
        case 'history':
            return client.history(key, **given(order, 'limit')), shown_history
    return execute_locally(getattr(client, 'blocking', client), order), lambda done: done


def execute_locally(client: Gavel, order: Order) -> Order:
    global slept
    match order['do']:
        case 'session':
            session = client.session(order['ttl'], name=order.get('name'),
                                     on_lost=lambda error: send(order, 'lost', message=str(error)))
            opened[order['id']] = session
            return {'session': session.id}
        case 'sleep':
            slept += order['seconds']
        case 'block':
            time.sleep(order['seconds'])
        case 'read':
            return read(order)
        case 'many':
            many.extend(client.acquire(f'{order["prefix"]}{number}', **given(order, 'ttl'))
                        for number in range(order['count']))
        case 'count_held':
            return {'count': sum(map(is_held, many))}
        case 'registered':
            return {'registered': opened[order['registration']].registered}
        case 'nest':
            with client.lock(order['name']), client.lock(order['name']):
                pass
        case 'spawn':
            child = subprocess.Popen(order['argv'], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
            return {'pid': child.pid}
        case unknown:
            raise ValueError(f'unknown order {unknown}')
    return {}


def within_block(client: Gavel, order: Order, lock: Lock) -> None:
    has_callback = order.get('on_lost') not in ('default', 'exit')
    while not (order.get('heeds') and has_callback and lock.lost.is_set()):
        try:
            # No exception can interrupt a blocking call outside the main thread.
            do = inboxes[order['id']].get(timeout=0.02 if order.get('heeds') else None)
        except queue.Empty:
            continue
        if do == 'leave':
            return
        if do == 'fail':
            raise ZeroDivisionError
        if do == 'cancel':
            raise GavelError('cancelled', 'the hold was cancelled')
        try:
            {'check': lock.check, 'confirm': lock.confirm,
             'guarded': lambda: client.put('guarded', b'', guard=lock)}[do]()
            send(order, 'done')
        except GavelError as error:
            send(order, 'done', **described(error))


def serve(done: Future[None], client: Gavel, order: Order, lock: Lock) -> None:
    try:
        within_block(client, order, lock)
        done.set_result(None)
    except Exception as error:
        done.set_exception(error)


def hold(client: Gavel, order: Order, stop: threading.Event) -> Order:
    def block(lock: Lock) -> None:
        opened[order['id']], inboxes[order['id']] = lock, queue.SimpleQueue()
        send_held(order, lock)
        lock.when_lost(lambda error: send(order, 'lost', message=str(error)))
        if order.get('heeds'):
            return within_block(client, order, lock)
        # The orders run on another thread, so that the exception of the loss cannot swallow one.
        done: Future[None] = Future()
        threading.Thread(target=serve, args=(done, client, order, lock), daemon=True).start()
        while not done.done():
            with contextlib.suppress(LockLost):
                done.exception()
        done.result()

    options = {**lock_options(order), 'stop': stop}
    if is_run(order):
        return {} if client.run_once(order['names'][0], block, **options) else {'skipped': True}
    with (client.lead(order['names'][0], order['lead'], **options) if 'lead' in order
          else client.lock(order['names'], **options)) as lock:
        block(lock)
    return {}


def churn(client: Gavel, order: Order, stop: threading.Event) -> None:
    while not stop.is_set():
        with contextlib.suppress(GavelError), \
                client.lock(order['name'], ttl=order['ttl'], stop=stop, on_lost='continue') as lock:
            for _ in range(3):
                at = time.time()
                lock.check()
                send(order, 'believes', token=lock.token, at=at)
                time.sleep(0.05)


def watch(client: Gavel, order: Order, stop: threading.Event) -> None:
    for step in client.watch(order['prefix'], since=order.get('since'), stop=stop,
                             on_contact=lambda connected, _: send(order, 'contact', connected=connected)):
        send_step(order, step)
    raise GavelError('cancelled', 'the watch was cancelled')


def observe(client: Gavel, order: Order, stop: threading.Event) -> None:
    for entry in client.observe(order['name'], stop=stop):
        send(order, 'leader', **with_entry(entry))
    raise GavelError('cancelled', 'the observation was cancelled')


def cache(client: Gavel, order: Order, stop: threading.Event) -> None:
    is_open = threading.Event()

    def on_change(changes: list[Any], revision: int) -> None:
        is_open.wait()
        send(order, 'change', revision=revision, changes=shown_changes(changes))

    def on_state(state: str) -> None:
        is_open.wait()
        send(order, 'state', state=state)

    with client.cache(order['prefix'], on_change=None if order.get('quiet') else on_change, on_state=on_state,
                      **given(order, 'file', 'timeout')) as opened[order['id']]:
        send(order, 'opened', state=opened[order['id']].state, revision=opened[order['id']].revision)
        is_open.set()
        stop.wait()


def register(client: Gavel, order: Order, stop: threading.Event) -> None:
    is_open = threading.Event()

    def on_state(registered: bool) -> None:
        is_open.wait()
        send(order, 'registered', registered=registered)

    with client.register(order['key'], base64.b64decode(order['value']), on_state=on_state,
                         **given(order, 'ttl')) as opened[order['id']]:
        is_open.set()
        stop.wait()


LASTING = {each.__name__: each for each in (hold, churn, watch, observe, cache, register)}


def run_order(client: Gavel | Exception, order: Order, stop: threading.Event) -> None:
    result: Order = {}
    try:
        if isinstance(client, Exception):
            raise client
        if order['do'] in LASTING:
            result = LASTING[order['do']](client, order, stop) or {}
        else:
            done, describe = call_of(client, order)
            result = describe(done)
    except Exception as error:
        result = described(error)
    send(order, 'ended' if order['do'] in LASTING else 'done', **result)


def main() -> None:
    client: Gavel | Exception
    try:
        client = Gavel(**client_options())
    except (GavelError, ValueError) as error:
        client = error
    stops: dict[str, threading.Event] = {}
    for order in map(json.loads, sys.stdin):
        if order['do'] == 'cancel':
            stops[order['id']].set()
            inboxes.get(order['id'], queue.SimpleQueue()).put('cancel')
        elif order['do'] in BLOCK_ORDERS:
            inboxes[order['id']].put(order['do'])
        elif order['do'] == 'block':
            run_order(client, order, threading.Event())
        else:
            stop = threading.Event()
            if order['do'] in LASTING:
                stops[order['id']] = stop
            threading.Thread(target=run_order, args=(client, order, stop), daemon=True).start()


if __name__ == '__main__':
    main()
