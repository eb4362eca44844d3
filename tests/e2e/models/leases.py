"""Models how long sessions last. Their clients trust them by their own clocks alone."""
import random
import time
from dataclasses import dataclass

from e2e.models.client import Client, Difference, Request, expect, path, same
from e2e.models.values import render

TTL_S = 1.0
LASTS = ('A session does not end before its TTL, counted by the leader from the last keep-alive that it '
         'confirmed. A new leader gives each session a full TTL')
ENDS = 'It ends at its TTL unless it is kept alive, and with it go its locks'
PATIENCE_S = 30.0
PAUSE_S = 0.04


@dataclass
class Lease:
    session: str
    lock: str
    token: int
    until: float  # This is by the client's clock, counted from when it sent the last confirmed request.


class Leases:
    """Opens sessions with a lock and a key each, keeps them alive for a while, and lets them expire."""

    def __init__(self, client: Client, seed: int, root: str) -> None:
        self.client = client
        self.chance = random.Random(f'{seed} leases')
        self.root = root
        self.leases: list[Lease] = []

    def play(self, steps: int) -> None:
        for number in range(steps):
            time.sleep(self.chance.uniform(0, PAUSE_S))
            if len(self.leases) < 4:
                self.begin(f'{self.root}{number}')
            elif self.chance.random() < 0.8:
                self.keep(self.chance.choice(self.leases))
            else:
                self.look(self.chance.choice(self.leases))
        for lease in self.leases:
            self.await_end(lease)

    def begin(self, lock: str) -> None:
        sent = time.monotonic()
        answer = self.client.send(Request('PUT', f'/v1/locks/{path(lock)}?ttl={TTL_S:.0f}s', {}, b'{}'))
        if answer.code == 'stale-token' and time.monotonic() > sent + TTL_S:
            return  # The first response was lost, and the lock has expired since.
        same(201, answer.status, 'Without a session in the body, `?ttl=` makes one in the same command')
        lease = Lease(str(answer.json['session']), lock, int(answer.json['token']), sent + TTL_S)
        self.leases.append(lease)
        answer = self.client.send(Request('PUT', f'/v1/config/{path(lock)}?session={lease.session}', {}, b''))
        if answer.status != 201:
            self.has_ended(lease, f'{answer}')

    def keep(self, lease: Lease) -> None:
        sent = time.monotonic()
        answer = self.client.send(Request('POST', f'/v1/sessions/{lease.session}/keepalive'))
        if answer.status == 200:
            lease.until = sent + TTL_S
        else:
            self.has_ended(lease, f'{answer}')

    def look(self, lease: Lease) -> None:
        target = self.chance.choice([f'/v1/locks/{path(lease.lock)}?token={lease.token}',
                                     f'/v1/config/{path(lease.lock)}'])
        answer = self.client.send(Request('GET', target))
        if answer.status != 200:
            self.has_ended(lease, f'{answer}')

    def has_ended(self, lease: Lease, said: str) -> None:
        """Checks that the lease was over. What a response reports was true when it arrived, at the latest."""
        early_s = lease.until - time.monotonic()
        expect(early_s <= 0, f'{lease.session} for {early_s:.3f} s more', said, LASTS)
        self.leases.remove(lease)

    def await_end(self, lease: Lease) -> None:
        """A waiter gets the lock when the session has expired, and not before."""
        answer = self.client.send(Request('POST', '/v1/sessions', {}, b'{"ttl":"10m"}'))
        heir = str(answer.json['id'])
        answer = self.client.send(Request('PUT', f'/v1/locks/{path(lease.lock)}?wait={PATIENCE_S:.0f}s', {},
                                          render({'session': heir}).encode(), PATIENCE_S))
        if answer.status != 201:
            raise Difference('the lock, within its wait', str(answer), ENDS)
        early_s = lease.until - time.monotonic()
        expect(early_s <= 0, f'{lease.session} for {early_s:.3f} s more', answer, LASTS)
        answer = self.client.send(Request('GET', f'/v1/config/{path(lease.lock)}'))
        same(404, answer.status, 'A key that is put with `?session=` is deleted when that session ends')
