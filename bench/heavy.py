"""Defines the heavy clients, one for each row of bench/neighbours.

A row prepares its cluster, and returns the clients that are then repeated until the run ends."""
import asyncio
import json
import random
import socket
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable
from contextlib import ExitStack, suppress
from functools import partial
from typing import Any

MIB = 1 << 20
Clients = list[Callable[[], Awaitable[object]]]


def request(method: str, target: str, body: bytes = b'', kind: str = 'text/plain') -> bytes:
    return (f'{method} /v1/{target} HTTP/1.1\r\nHost: localhost\r\nContent-Type: {kind}\r\n'
            f'Content-Length: {len(body)}\r\n\r\n').encode() + body


def post(target: str, body: object) -> bytes:
    return request('POST', target, json.dumps(body).encode(), 'application/json')


class Crowd:
    """Sends HTTP requests over raw sockets, which leaves most of the CPU time to the members."""

    def __init__(self, ports: list[int], gavel: str) -> None:
        self.ports, self.gavel = ports, gavel  # The leader's port comes first.
        self.statuses: Counter[int] = Counter()  # Status 0 means that there was no response.
        # Each idle connection is stored with the time of its last use.
        self.idle: dict[int, list[tuple[socket.socket, float]]] = {port: [] for port in ports}
        self.loop = asyncio.get_running_loop()
        self.bin = bytearray(MIB)

    async def connect(self, port: int) -> socket.socket:
        link = socket.socket()
        link.setblocking(False)
        # This avoids TIME_WAIT, which would exhaust the ports.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([1, 0, 0, 0, 0, 0, 0, 0]))
        await self.loop.sock_connect(link, ('127.0.0.1', port))
        return link

    async def send(self, text: bytes, port: int = 0) -> tuple[int, bytes]:
        """Returns the status and the start of the body. After a 503 it waits a tenth of Retry-After."""
        port = port or random.choice(self.ports)
        if self.idle[port] and self.loop.time() - self.idle[port][-1][1] > 60:
            self.idle[port].clear()  # The member closes them soon, which would count as no response.
        link = self.idle[port].pop()[0] if self.idle[port] else await self.connect(port)
        status, body = 0, b''
        with suppress(OSError, IndexError):
            await self.loop.sock_sendall(link, text)
            head, _, body = (await self.loop.sock_recv(link, 65536)).partition(b'\r\n\r\n')
            left = int(head.split(b'Content-Length: ')[1].split()[0]) - len(body)
            while left > 0 and (count := await self.loop.sock_recv_into(link, self.bin)):
                left -= count
            status = 0 if left else int(head[9:12])
            if status and b'Connection: close' not in head:
                self.idle[port].append((link, self.loop.time()))
        self.statuses[status] += 1
        await asyncio.sleep(0.1 if status in (0, 503) else 0)
        return status, body

    async def get(self, text: bytes) -> Any:
        while (answer := await self.send(text))[0] in (0, 503, 504):
            pass
        assert answer[0] < 300, answer
        return json.loads(answer[1])

    async def get_all(self, texts: Iterable[bytes], at_once: int = 32) -> list[Any]:
        rest = iter(texts)

        async def some() -> list[Any]:
            return [await self.get(text) for text in rest]

        return sum(await asyncio.gather(*(some() for _ in range(at_once))), [])

    async def fill(self, keys: int) -> int:
        """Puts small keys below big/, and returns a revision that has them all."""
        puts = ([{'put': {'key': f'big/{key}', 'value': 'v'}} for key in range(first, first + 100)]
                for first in range(0, keys, 100))
        done = await self.get_all((post('transactions', {'then': some}) for some in puts), 8)
        return max(int(each['revision']) for each in done)

    async def burst(self, texts: list[bytes], ports: list[int], stack: ExitStack) -> list[socket.socket]:
        """Opens a connection for each request, then sends them all at once. `stack` closes them."""
        links = [stack.enter_context(await self.connect(random.choice(ports))) for _ in texts]
        for link, text in zip(links, texts):
            link.send(text)
        return links

    async def await_all(self, links: list[socket.socket]) -> None:
        for link in links:
            self.statuses[200 if await self.loop.sock_recv_into(link, self.bin) else 0] += 1

    async def hang_up_later(self, texts: list[bytes], ports: list[int], seconds: float) -> None:
        with ExitStack() as stack:
            links = await self.burst(texts, ports, stack)
            await asyncio.sleep(seconds)
            for link in links:
                with suppress(OSError, ValueError):
                    self.statuses[int(link.recv(12)[9:])] += 1

    async def command(self, *words: str) -> None:
        process = await asyncio.create_subprocess_exec(
            self.gavel, f'--endpoint=127.0.0.1:{self.ports[0]}', *words, stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.DEVNULL)
        try:
            self.statuses[0 if await process.wait() else 200] += 1
        finally:
            if process.returncode is None:
                process.kill()
                await process.wait()


async def idle(crowd: Crowd, size: int) -> Clients:
    return []


async def puts(value_bytes: int, crowd: Crowd, size: int) -> Clients:
    return [partial(crowd.send, request('PUT', f'config/big/{i}', bytes(value_bytes))) for i in range(size)]


async def page_of(byte: bytes, crowd: Crowd) -> bytes:
    await crowd.get_all((request('PUT', f'config/big/{i}', byte * MIB) for i in range(4)), 1)
    return request('GET', 'config?prefix=big/')


async def unread_lists(crowd: Crowd, size: int) -> Clients:
    return [partial(crowd.hang_up_later, [await page_of(b'x', crowd)] * size, crowd.ports[:1], 5)]


async def escapes(crowd: Crowd, size: int) -> Clients:
    return [partial(crowd.send, await page_of(b'\1', crowd), crowd.ports[0])] * size


async def rollbacks(keys: int, query: str, crowd: Crowd, size: int) -> Clients:
    text = post(f'rollback{query}', {'prefix': 'big/', 'to_revision': await crowd.fill(keys)})
    return [partial(crowd.send, text)] * size


async def resumes(crowd: Crowd, size: int) -> Clients:
    await crowd.get_all(request('PUT', f'config/big/{i}', b'v') for i in range(16_000))

    async def once() -> None:
        since = (await crowd.get(request('PUT', 'config/big/0', b'v')))['revision'] - 15_000
        watches = [request('GET', f'watch?key=quiet/{i}&since={since}&wait=0s') for i in range(size)]
        with ExitStack() as stack:
            await crowd.await_all(await crowd.burst(watches, crowd.ports[:1], stack))

    return [once]


async def fan_out(crowd: Crowd, size: int) -> Clients:
    links = await crowd.burst([request('GET', 'watch?key=all')] * size, crowd.ports[:1], ExitStack())
    await crowd.await_all(links)

    async def once() -> None:
        await crowd.get(request('PUT', 'config/all', b'v'))
        await crowd.await_all(links)

    return [once]


async def deletes(crowd: Crowd, size: int) -> Clients:
    async def once() -> None:
        await crowd.fill(size)
        await crowd.send(request('DELETE', 'config/big?recursive=true'))

    return [once]


async def schemas(crowd: Crowd, size: int) -> Clients:
    fields = {f'field_{i}': {'type': 'string', 'maxLength': 10 + i} for i in range(900)}
    text = json.dumps({'properties': fields}).encode()
    await crowd.get_all((request('PUT', f'schemas/s{i}/', text, 'application/json') for i in range(size)), 4)
    texts = [request('PUT', f'config/s{i}/k', b'{"field_1":"v"}', 'application/json') for i in range(size)]
    return [lambda: crowd.send(random.choice(texts), crowd.ports[0])] * 64


async def backup(crowd: Crowd, size: int) -> Clients:
    await crowd.get_all((request('PUT', f'config/big/{i}', bytes(MIB)) for i in range(size)), 2)
    return [partial(crowd.command, 'backup', '-')]


async def listing(crowd: Crowd, size: int) -> Clients:
    await crowd.fill(size)
    return [partial(crowd.command, 'ls', 'big/')]


async def sessions(crowd: Crowd, count: int) -> list[str]:
    return [each['id'] for each in await crowd.get_all([post('sessions', {'ttl': '1h'})] * count, 128)]


def acquire(target: str, session: str, mode: str = 'exclusive') -> bytes:
    return request('PUT', f'locks/{target}', json.dumps({'session': session, 'mode': mode}).encode(),
                   'application/json')


async def queue(crowd: Crowd, size: int) -> Clients:
    holder, *waiters = await sessions(crowd, size + 1)
    await crowd.get(acquire('one', holder))

    async def length() -> int:
        return int((await crowd.get(request('GET', 'locks?prefix=one')))['locks'][0]['queue_length'])

    waits = [acquire('one?wait=10m', each) for each in waiters]
    for first in range(0, size, 4_000):
        some = waits[first:first + 4_000]
        while await length() < first + len(some):
            await crowd.hang_up_later(some, crowd.ports, 1)
    return [lambda: crowd.hang_up_later(random.sample(waits, size // 3), crowd.ports, 3)]


async def deadlocks(crowd: Crowd, size: int) -> Clients:
    writer, holder, *sharers = await sessions(crowd, 2 * size + 2)
    await crowd.get_all([acquire('t', holder), *(acquire('s', each, 'shared') for each in sharers)])
    await crowd.hang_up_later([acquire('s?wait=10m', writer)], crowd.ports, 0.1)
    return [partial(crowd.send, acquire('t?wait=5s', each)) for each in sharers[:size]]


# Each row has a description, a default size and a function that prepares it.
ROWS: dict[str, tuple[str, int, Callable[[Crowd, int], Awaitable[Clients]]]] = {
    'idle': ('no heavy clients, which shows the noise of the machine', 0, idle),
    'large-puts': ('{} clients put 1 MiB each', 200, partial(puts, MIB)),
    'medium-puts': ('{} clients put 100 kB each', 512, partial(puts, 100_000)),
    'unread-lists': ('{} clients request a list of 4 MiB and read nothing', 400, unread_lists),
    'escapes': ('{} clients read pages full of escapes', 50, escapes),
    'rollbacks': ('{} clients request a rollback of 101,000 keys, which is rejected', 16,
                  partial(rollbacks, 101_000, '')),
    'dry-runs': ('{} clients plan a rollback over 98,000 keys', 8,
                 partial(rollbacks, 98_000, '?dry_run=true')),
    'resumes': ('{} watchers of quiet keys resume 15,000 changes back', 10_000, resumes),
    'fan-out': ('{} watchers see each write of one key', 16_000, fan_out),
    'deletes': ('{} keys are put, and deleted by one command', 10_000, deletes),
    'schemas': ('64 clients put under {} schemas of 45 kB', 900, schemas),
    'backup': ('gavel backup of {} MiB', 900, backup),
    'ls': ('gavel ls of {} keys', 900_000, listing),
    'queue': ('{} sessions wait for one lock, and a third of them retry', 48_000, queue),
    'deadlocks': ('{} holders of a contended shared lock queue for another lock', 2_000, deadlocks),
}
