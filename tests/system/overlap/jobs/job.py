"""These are the jobs of the Python library. ../journal.py describes what they record."""
import asyncio
import os
import sys
import time

from gavel import AsyncGavel, Gavel

NAME, WORK = os.environ['LOCK'], os.environ['WORK']


def record(event: str) -> None:
    with open(os.environ['JOURNAL'], 'a') as journal:
        journal.write(f'{time.time()} {os.environ["JOB"]} {event}\n')


def blocking() -> None:
    gavel = Gavel()
    with gavel.lock(NAME) as lock:
        record(f'begin {lock.token}')
        while os.path.exists(WORK):
            record('work')
            time.sleep(0.2)
        record(f'wrote {gavel.put(NAME, str(lock.token), guard=lock)}')


async def in_asyncio() -> None:
    gavel = AsyncGavel()
    async with gavel.lock(NAME) as lock:
        record(f'begin {lock.token}')
        while os.path.exists(WORK):
            record('work')
            await asyncio.sleep(0.2)
        record(f'wrote {await gavel.put(NAME, str(lock.token), guard=lock)}')


if sys.argv[1] == 'asyncio':
    asyncio.run(in_asyncio())
else:
    blocking()
