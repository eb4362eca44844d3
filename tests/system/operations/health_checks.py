"""Observes the health checks that HAProxy sends to the members."""
import re

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member


def checks_of(member: Member, status: int = 200) -> int:
    metrics = member.ask('GET', '/metrics').body.decode()
    counts = re.findall(rf'^gavel_http_requests_total.*"/readyz".*"{status}".* (\d+)$', metrics, re.M)
    return sum(map(int, counts))


def await_passed_checks(cluster: Cluster) -> None:
    """Until a server has passed `fall` checks, fewer failures mark it as down, so an election would."""
    before = [checks_of(each) for each in cluster.members]
    await_that('checks have passed', lambda: all(
        checks_of(each) >= count + 4 for each, count in zip(cluster.members, before)))
