"""Helpers that several network tests share."""
import itertools
import random

from support.hosts import HostMember
from support.network import Host

SHAPES = ['all', 'leader', 'follower', 'one way', 'some']


def links_of(shape: str, members: list[HostMember], chance: random.Random) -> list[tuple[Host, Host]]:
    links = [(one.host, other.host) for one, other in itertools.permutations(members, 2)]
    if shape in ('all', 'some'):
        return [link for link in links if shape == 'all' or chance.random() < 0.5]
    hosts = [each.host for each in sorted(members, key=lambda one: bool(one.status()['role'] != 'leader'))]
    host = hosts[-1 if shape == 'follower' else 0]
    return [link for link in links if host in (link[:1] if shape == 'one way' else link)]


def expect_exit_as_removed(member: HostMember) -> None:
    member.start()
    assert member.wait() == 0 and 'was removed from the cluster' in member.log()
