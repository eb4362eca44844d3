"""Tests members that join, are removed and come back."""
import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.asking import await_that
from support.hosts import HostMember, NetworkCluster
from support.namespaces import HOSTS
from support.network import ROUTER, fresh_address
from support.run import Run
from system.network.helpers import expect_exit_as_removed

pytestmark = pytest.mark.namespace(HOSTS)


def test_a_replacement_succeeds_only_when_the_old_voters_may_go(run: Run) -> None:
    with NetworkCluster(run, request_timeout='3s') as fleet:
        fleet.start()
        old, new = fleet.members, [fleet.add('learner') for _ in range(3)]
        fleet.start()
        for member in new[1:]:
            member.send(signal.SIGSTOP)
        old[0].write('kept', b'last')
        for _ in range(2):
            code, output = fleet.gavel('member', 'replace', 'n4,n5,n6', '--force')
            assert code == 125 and 'keep member 1 (n1), member 2 (n2), member 3 (n3) running' in output, \
                output

        # In the meantime, the removed members send their clients elsewhere.
        for member in old:
            await_that('it has left', lambda: b'removed' in member.ask('GET', '/readyz').body)
            for method, target in (('PUT', 'config/a'), ('GET', 'config/a'), ('GET', 'watch?prefix=&wait=9s'),
                                   ('POST', 'sessions/s1/keepalive')):
                assert member.ask(method, f'/v1/{target}', seconds=2).json()['code'] == 'shutting-down'

        for member in new[1:]:
            member.send(signal.SIGCONT)
        fleet.do('member', 'replace', 'n4,n5,n6')
        for member in old:
            fleet.discard(member)
        fleet.expect_healthy()
        assert fleet.do('get', 'kept').strip() == 'last'


def test_a_leader_confirms_its_own_removal_and_retries_succeed(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        leader, joiner = fleet.members[0], fleet.add()
        for _ in range(2):
            fleet.do('member', 'add', 'n4', '--voter', '--peer-address', joiner.peer_address)
            fleet.start()
        fleet.do('leader', 'transfer', 'n1')
        output = fleet.do('member', 'rm', 'n1', urls=[leader.url])
        began = time.monotonic()
        fleet.do('put', 'a', 'b')
        assert time.monotonic() - began < 4, 'the first endpoint kept it waiting'
        assert leader.wait() == 0
        assert fleet.do('member', 'rm', 'n1') == output == fleet.do('member', 'rm', '1')
        assert fleet.gavel('member', 'rm', '9')[0] == fleet.gavel('member', 'promote', 'n1')[0] == 125


def test_a_retried_addition_succeeds_during_other_changes(run: Run) -> None:
    with NetworkCluster(run) as fleet, ThreadPoolExecutor(1) as pool:
        fleet.start()
        wish = json.dumps({'name': 'n4', 'peer_address': fleet.add().peer_address}).encode()
        fleet.start()
        for verb in ['demote', 'promote'] * 4:
            other = pool.submit(fleet.members[0].ask, 'POST', f'/v1/members/2/{verb}?force=true')
            while not other.done():
                assert fleet.members[2].ask('POST', '/v1/members', wish).status == 202


def test_a_joining_member_serves_nothing_before_it_has_a_state(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        joiner = fleet.add()
        joiner.set_option('peer-advertise', f'{fresh_address()}:7500')
        joiner.start()
        joiner.await_log('serving')
        for method, target in (('GET', '/readyz'), ('GET', '/v1/config/probe?consistency=stale'),
                               ('GET', '/v1/members'), ('GET', '/v1/members/1'),
                               ('POST', '/v1/members/4/demote?dry_run=true')):
            assert joiner.ask(method, target).status == 503, target
        assert 'n4' in fleet.do('member', 'ls', urls=[joiner.url, fleet.members[0].url])
        assert '(not-ready)' in fleet.gavel('doctor')[1]

        joiner.stop()
        joiner.set_option('peer-advertise', joiner.peer_address)
        fleet.start()


def test_a_new_member_joins_through_whichever_address_responds(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        fleet.dns_server.is_silent = True
        dead = [f'http://{host}:7400' for host in (ROUTER, fresh_address(), 'n1.test')]
        fleet.add().set_option('join', ', '.join([*dead, fleet.members[1].url]))
        fleet.start()


def replace_all_while_one_is_down(fleet: NetworkCluster) -> tuple[HostMember, str]:
    """Returns the member that was down, and an address at which it will look for a peer."""
    fleet.start()
    first, second, away = fleet.members
    address = first.host.address
    away.stop()
    fleet.members = [first, second]
    for _ in range(2):
        fleet.add('learner')
    fleet.start()
    fleet.do('member', 'replace', 'n4,n5')
    fleet.discard(first)
    fleet.discard(second)
    return away, address


def test_new_members_notify_a_member_that_was_removed_while_it_was_down(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        away, _ = replace_all_while_one_is_down(fleet)
        fleet.stop_one_by_one()
        fleet.start()
        expect_exit_as_removed(away)


def test_a_removed_member_is_notified_by_a_member_at_an_old_address(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        away, address = replace_all_while_one_is_down(fleet)
        fleet.move([fleet.add()], [address])
        fleet.start()
        fleet.move([away])
        expect_exit_as_removed(away)


def test_a_removed_member_is_notified_by_a_member_that_its_options_name(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        away, _ = replace_all_while_one_is_down(fleet)
        fleet.move([away])
        away.set_option('peer-addresses', f'n4={fleet.members[0].peer_address}')
        expect_exit_as_removed(away)
