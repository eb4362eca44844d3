"""Whether the reads and writes of one key are linearizable. Every value is written once, and revisions
name the order, so a history of hours needs no search."""
import math
import time
from typing import NamedTuple

from support.asking import Answer


class Operation(NamedTuple):
    is_write: bool
    value: bytes  # Empty: a read found no key.
    revision: int  # 0: no key, or a write whose outcome is not known.
    asked: float
    answered: float = math.inf


def operations_of(value: bytes, answer: Answer, asked: float) -> list[Operation]:
    """What an answer that has just come adds to the history. Without a value it was a read."""
    times = asked, time.monotonic()
    if value and answer.ok:
        return [Operation(True, value, answer.json()['revision'], *times)]
    if value:
        return [Operation(True, value, 0, asked)] if answer.status in (0, 504) else []
    if answer.ok:
        return [Operation(False, answer.body, int(answer.etag.strip('"')), *times)]
    return [Operation(False, b'', 0, *times)] if answer.status == 404 else []


def flaw_in(history: list[Operation]) -> str:
    """Empty if there is none. Writes that were refused are no part of a history."""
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
