"""This is the driver of the command line. ../driver.py describes the protocol.

It has the orders hold (of one lock), leave, fail, cancel, spawn, nest, get, put and watch. The block of a
hold is a shell under `gavel lock`. If that shell does not heed a loss and is killed, the driver exits as
gavel did, as a program does that a library has ended.
"""
import base64
import json
import os
import re
import shlex
import subprocess
import sys
import threading
from typing import Any

Order = dict[str, Any]
LOST, FAILED = 122, 1
ERRORS = {118: 'unavailable', 119: 'unavailable', LOST: 'lost', 123: 'timeout', 124: 'timeout'}
printing = threading.Lock()
# This maps the id of a hold or a watch to its gavel.
running: dict[str, subprocess.Popen[str]] = {}
cancelled: set[subprocess.Popen[str]] = set()


def send(id: str, event: str, **more: object) -> None:
    with printing:
        print(json.dumps({'id': id, 'event': event, **more}), flush=True)


def start(*words: str) -> 'subprocess.Popen[str]':
    """The process does not outlive the driver, which the tests kill."""
    return subprocess.Popen(['setpriv', '--pdeathsig=KILL', 'gavel', '--exit-codes=distinct', *words],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def outcome_of(gavel: 'subprocess.Popen[str]') -> Order:
    assert gavel.stderr
    message = gavel.stderr.read()
    print(message, end='', file=sys.stderr, flush=True)
    if gavel.wait() == 0 and gavel not in cancelled:
        return {}
    code = ['', *re.findall(r'^gavel: ([a-z-]+):', message, re.M)][-1]
    error = 'cancelled' if gavel in cancelled else ERRORS.get(gavel.returncode, code or 'failed')
    return {'error': error, 'code': code, 'message': message}


def tell_shell(gavel: 'subprocess.Popen[str]', line: str) -> None:
    print(line, file=gavel.stdin, flush=True)


def durations(order: Order, *names: str) -> list[str]:
    return [f'--{each}={round(order[each] * 1000)}ms' for each in names if each in order]


def hold(order: Order) -> Order:
    [name] = order['names']
    options = durations(order, *filter(order.get, ('ttl', 'timeout', 'every', 'offset')))
    options += [f'--{each}={order[each]}' for each in ('once', 'attempts') if each in order]
    options += ['--no-wait'] * (order.get('timeout') == 0)
    options += ['--on-lost=none'] * (order.get('on_lost') == 'continue')
    is_deaf = order.get('heeds') is False
    # The shell prints events without their id.
    script = ('trap "" TERM; ' * is_deaf + 'printf \'{"event":"held","token":%s,"session":"%s",'
              '"label":"%s","attempt":%s}\\n\' "$GAVEL_LOCK_TOKEN" "$GAVEL_SESSION" "$GAVEL_RUN_LABEL" '
              '"${GAVEL_RUN_ATTEMPT:-0}"; exec sh')
    gavel = running[order['id']] = start('lock', name, *options, '--', 'sh', '-c', script)
    line = None
    for line in gavel.stdout or ():
        send(**{'id': order['id'], **json.loads(line)})
    outcome = outcome_of(gavel)
    if not (line or outcome):
        return {'skipped': True}
    if line and gavel.returncode == FAILED and gavel not in cancelled:
        outcome['error'] = 'own'
    if gavel.returncode == LOST:
        send(order['id'], 'lost', message=outcome['message'])
        if is_deaf and order.get('on_lost') != 'continue':
            os._exit(LOST)
    return outcome


def watch(order: Order) -> Order:
    gavel = running[order['id']] = start('watch', order['prefix'], '--snapshot', '-o', 'jsonl')
    for event in map(json.loads, gavel.stdout or ()):
        if 'key' in event:
            send(order['id'], 'revision', number=event['revision'], changes=[{'key': event['key']}])
    return outcome_of(gavel)


def call(order: Order) -> Order:
    if order['do'] == 'nest':
        inner = ['gavel', '--exit-codes=distinct', 'lock', order['name'], '--', 'true']
        gavel = start('lock', order['name'], '--', *inner)
    elif order['do'] == 'put':
        text = base64.b64decode(order['value']).decode()
        gavel = start('put', order['key'], text, *durations(order, 'ttl'))
    else:
        assert order['do'] == 'get', order
        gavel = start('get', order['key'], '-o', 'value')
    assert gavel.stdout
    value = base64.b64encode(gavel.stdout.read().removesuffix('\n').encode()).decode()
    found = {'entry': {'key': order['key'], 'value': value}} if order['do'] == 'get' else {}
    return outcome_of(gavel) or found


def run_order(order: Order) -> None:
    if lasting := {'hold': hold, 'watch': watch}.get(order['do']):
        send(order['id'], 'ended', **lasting(order))
    else:
        send(order['id'], 'done', **call(order))


def main() -> None:
    for order in map(json.loads, sys.stdin):
        if order['do'] in ('leave', 'fail'):
            tell_shell(running[order['id']], f'exit {FAILED if order["do"] == "fail" else 0}')
        elif order['do'] == 'cancel':
            cancelled.add(running[order['id']])
            running[order['id']].terminate()
        elif order['do'] == 'spawn':
            # The child belongs to the latest hold.
            tell_shell([*running.values()][-1], f'{shlex.join(order["argv"])} >/dev/null 2>&1 & '
                       f'printf \'{{"id":"{order["id"]}","event":"done","pid":%s}}\\n\' $!')
        else:
            threading.Thread(target=run_order, args=(order,), daemon=True).start()


if __name__ == '__main__':
    main()
