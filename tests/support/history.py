"""Checks whether the reads and writes of one key are linearizable.

Every value is written once, and revisions give the order, so even a history of hours needs no search.
"""
import math
import time
from typing import NamedTuple

from support.asking import Answer


class Operation(NamedTuple):
    is_write: bool
    value: bytes  # The value is empty if a read found no key.
    revision: int  # The revision is 0 for a missing key, or for a write whose outcome is unknown.
    asked: float
    answered: float = math.inf


def operations_of(value: bytes, answer: Answer, asked: float) -> list[Operation]:
    """Returns what a response that has just arrived adds to the history. An empty value means a read."""
    times = asked, time.monotonic()
    if value and answer.ok:
        return [Operation(True, value, answer.json()['revision'], *times)]
    if value:
        return [Operation(True, value, 0, asked)] if answer.status in (0, 504) else []
    if answer.ok:
        return [Operation(False, answer.body, int(answer.etag.strip('"')), *times)]
    return [Operation(False, b'', 0, *times)] if answer.status == 404 else []


def find_violation(history: list[Operation]) -> str:
    """Describes a violation of linearizability, or returns ''. A history must omit rejected writes."""
    writes = {each.value: each for each in history if each.is_write}
    reads = [each for each in history if not each.is_write]
    for read in reads:
        if not read.value:
            continue
        write = writes.get(read.value)
        if write is None or write.revision not in (0, read.revision):
            return f'nobody wrote {read}'
        writes[read.value] = write._replace(revision=read.revision)
    done = [each for each in writes.values() if each.revision]
    if len({each.revision for each in done}) < len(done):
        return 'two writes have one revision'
    # In this order each read follows its write. It must not contradict the order in time.
    asked_last = -math.inf
    for each in sorted(done + reads, key=lambda one: (one.revision, not one.is_write, one.asked)):
        if each.answered < asked_last:
            return f'{each} was answered before an earlier one was asked'
        asked_last = max(asked_last, each.asked)
    return ''
