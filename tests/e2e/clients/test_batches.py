"""These tests cover the batches in which a client sends the calls that are ready at the same time."""
import functools
import itertools
import json
from collections.abc import Callable

from e2e.clients.driver import LANGUAGES, Driver, SharedSetup, at_one_member, b64
from support.asking import await_that
from support.proxy import Fault, Rejection

CALLS = 30
BATCH = b'POST /v1/batch'

# Python's blocking client sends each call on its caller's thread, without batches.
in_batching_clients = functools.partial(at_one_member,
                                        languages=[each for each in LANGUAGES if each != 'python'])


def call_until_batched(setup: SharedSetup,
                       fault: Callable[[], Fault | Rejection]) -> tuple[Driver, list[bytes]]:
    """Sends waves of calls until some have shared a request, and checks the result of each call."""
    driver, waves = setup.driver(), itertools.count()
    batches: list[bytes] = []

    def choose(request: bytes) -> Fault | Rejection:
        if not request.startswith(BATCH):
            return Fault.NONE
        batches.append(request)
        return fault()

    def has_batched() -> bool:
        send_wave(setup, driver, f'{setup.prefix}{next(waves)}/')
        return bool(batches)

    driver.faults.choose = choose
    await_that('calls share a request', has_batched)
    return driver, batches


def send_wave(setup: SharedSetup, driver: Driver, prefix: str) -> None:
    keys = [f'{prefix}{number}' for number in range(CALLS)]
    written, read, conflicting = keys[0::3], keys[1::3], keys[2::3]
    setup.write({key: key for key in read + conflicting})
    orders = [{'do': 'get', 'id': key, 'key': key} if key in read else
              {'do': 'put', 'id': key, 'key': key, 'value': b64(key.encode()), 'if_revision': 0}
              for key in keys]
    # One write lets the driver start all calls at once.
    assert driver.process.stdin
    print('\n'.join(map(json.dumps, orders)), file=driver.process.stdin, flush=True)
    done = {key: driver.take('done', key) for key in keys}
    stored = {each['key']: each for each in setup.entries(prefix)}
    assert {key: each['value'] for key, each in stored.items()} == {key: b64(key.encode()) for key in keys}
    assert all(done[key].get('revision') == stored[key]['revision'] for key in written), done
    assert all(done[key].get('entry') == stored[key] for key in read), done
    assert all(done[key].get('error') == 'conflict' for key in conflicting), done


@in_batching_clients
def test_concurrent_calls_share_requests_and_each_gets_its_own_result(setup: SharedSetup) -> None:
    driver, _ = call_until_batched(setup, lambda: Fault.NONE)
    sent = driver.faults.script()
    assert 'error' not in driver.ask('get', key=f'{setup.prefix}alone')
    assert [each.split()[0] for each in sent] == [b'GET']


@in_batching_clients
def test_the_writes_of_a_batch_whose_response_is_lost_are_applied_once(setup: SharedSetup) -> None:
    faults = iter([Fault.LOSE_RESPONSE])
    call_until_batched(setup, lambda: next(faults, Fault.NONE))


@in_batching_clients
def test_calls_are_sent_singly_to_a_member_that_refuses_batches(setup: SharedSetup) -> None:
    driver, batches = call_until_batched(setup, lambda: Rejection(404, 'not-found'))
    batches.clear()
    send_wave(setup, driver, f'{setup.prefix}later/')
    assert not batches
