"""Kills and pauses members, and moves leadership and votes, at random."""
import signal
import threading
from collections import Counter

from support.asking import await_that

WEIGHTS = {'kill': 35, 'pause': 30, 'kill all': 8, 'pause two': 7, 'leader': 10, 'voters': 10}


class Nemesis:
    def __init__(self, cluster, chance):
        self.members, self.chance = cluster.members, chance
        self.resumption = None
        self.counts = Counter()

    def expect_running(self):
        for member in self.members:
            assert member.runs(), f'{member.name} exited by itself with {member.wait()}'

    def are_ready(self):
        self.expect_running()
        return all(member.ask('GET', '/readyz', seconds=2).ok for member in self.members)

    def strike(self):
        """Injects one fault at a time, so that a majority is soon back."""
        if not self.are_ready():
            return
        one, other = self.chance.sample(self.members, 2)
        kind, = self.chance.choices([*WEIGHTS], [*WEIGHTS.values()])
        self.counts[kind] += 1
        if kind in ('kill', 'kill all'):
            self.restart([one] if kind == 'kill' else self.members)
        elif kind in ('pause', 'pause two'):
            self.pause([one] if kind == 'pause' else [one, other], self.chance.choice([0.1, 0.7, 1.5]))
        elif kind == 'leader':
            one.ask('POST', '/v1/leader', seconds=2)
        else:
            change = self.chance.choice(['promote', 'demote'])
            one.ask('POST', f'/v1/members/{self.chance.randint(1, len(self.members))}/{change}', seconds=2)

    def restart(self, members):
        self.await_resumption()
        for member in members:
            member.send(signal.SIGKILL)
        for member in members:
            member.wait()
        for member in members:
            member.start()

    def pause(self, members, seconds):
        self.await_resumption()
        for member in members:
            member.send(signal.SIGSTOP)
        self.resumption = threading.Timer(seconds, lambda: [each.send(signal.SIGCONT) for each in members])
        self.resumption.start()

    def await_resumption(self):
        if self.resumption:
            self.resumption.join()

    def finish(self):
        self.await_resumption()
        await_that('all members are ready', self.are_ready, 30)
