"""Tests host names with several addresses, in mixed case, and with a slow or unresponsive DNS server."""
import signal
import subprocess
import time

import pytest

from support.asking import await_that
from support.hosts import NetworkCluster
from support.namespaces import HOSTS
from support.network import fresh_address
from support.run import Run

pytestmark = pytest.mark.namespace(HOSTS)

# The resolver waits for five seconds, twice.
SOONER_THAN_A_LOOKUP_S = 4
ALIASES = 'n1.test,n2.test,n3.test,all.test'


def test_all_move_and_their_names_follow(run: Run) -> None:
    with NetworkCluster(run, by_name=True) as fleet:
        fleet.start()
        fleet.stop_one_by_one()
        fleet.move(fleet.members, [each.host.address for each in fleet.members[1:]])
        fleet.start()


def test_members_restart_and_move_while_dns_is_unresponsive(run: Run) -> None:
    with NetworkCluster(run, by_name=True) as fleet:
        fleet.start()
        fleet.dns_server.is_silent = True
        fleet.stop_one_by_one()
        fleet.move(fleet.members[:1])
        fleet.start()
        assert fleet.dns_server.unanswered
        fleet.members[0].send(signal.SIGTERM)
        assert fleet.members[0].wait(SOONER_THAN_A_LOOKUP_S) == 0


def test_slow_dns_and_dead_addresses_only_cost_time(run: Run) -> None:
    with NetworkCluster(run, by_name=True) as fleet:
        fleet.dns_server.delay_s = 2.5
        for addresses in fleet.dns_server.names.values():
            addresses[:0] = [fleet.members[0].host.silent_address() for _ in range(4)]
        fleet.start()
        fleet.do('put', 'a', 'b', urls=['n1.test'])
        fleet.do('put', 'a', 'b', urls=['n1.test', 'n2.test'])
        fleet.dns_server.delay_s = 0
        fleet.do('lock', 'a', '--ttl', '6s', '--', 'sleep', '6', urls=['n1.test'])


def test_a_lock_outlasts_its_member_while_dns_is_unresponsive(run: Run) -> None:
    with NetworkCluster(run, hosts=ALIASES) as fleet:
        fleet.start()
        first, _, third = fleet.members
        fleet.do('leader', 'transfer', 'n3')
        fleet.dns_server.is_silent = True
        holder = fleet.spawn('lock', 'a', '--ttl', '4s', '--', 'sleep', '6',
                             urls=[first.url, 'n2.test', third.url])
        await_that('it is held', lambda: third.ask('GET', '/v1/locks/a').json().get('held'))
        first.kill()
        assert holder.wait(30) == 0 and fleet.dns_server.unanswered, holder.communicate()


def test_a_lock_has_looked_up_its_other_endpoints_ahead(run: Run) -> None:
    with NetworkCluster(run, hosts=ALIASES) as fleet:
        fleet.start()
        first, second, _ = fleet.members
        fleet.do('leader', 'transfer', 'n3')
        holder = fleet.spawn('lock', 'a', '--ttl', '4s', '--', 'sleep', '6', urls=['n1.test', 'n2.test'])
        await_that('it is held', lambda: second.ask('GET', '/v1/locks/a').json().get('held'))
        fleet.dns_server.is_silent = True
        first.kill()
        watcher = fleet.spawn('watch', 'probe', '--snapshot', '--count', '1', urls=['n3.test', second.url])
        assert watcher.wait(SOONER_THAN_A_LOOKUP_S) == 0
        assert holder.wait(30) == 0, holder.communicate()


def test_a_name_leads_past_a_member_that_hangs_and_follows_a_change(run: Run) -> None:
    with NetworkCluster(run, hosts=ALIASES) as fleet:
        fleet.start()
        first, second, third = fleet.members
        fleet.dns_server.names['all.test'] = [first.host.address, second.host.address]
        fleet.dns_server.delay_s = 0.2
        first.send(signal.SIGSTOP)
        holder = fleet.spawn('lock', 'a', '--ttl', '60s', '--', 'sleep', '3', urls=['all.test'])
        await_that('it is held', lambda: third.ask('GET', '/v1/locks/a').json().get('held'))
        fleet.dns_server.names['all.test'] = [third.host.address]
        first.send(signal.SIGCONT)
        second.kill()
        assert holder.wait(30) == 0 and not third.ask('GET', '/v1/locks/a').json()['held']


def test_slow_lookups_do_not_leave_only_the_member_that_hangs(run: Run) -> None:
    with NetworkCluster(run, hosts=ALIASES) as fleet:
        fleet.start()
        fleet.dns_server.delay_s = 0.6
        fleet.members[2].send(signal.SIGSTOP)
        fleet.do('get', 'probe', urls=['n1.test', fleet.members[2].url])


def test_a_lookup_holds_up_no_signal(run: Run) -> None:
    with NetworkCluster(run, 1) as fleet:
        fleet.dns_server.is_silent = True
        waiter = fleet.spawn('lock', 'a', '--', 'true', urls=['n1.test'])
        await_that('it asks', lambda: fleet.dns_server.unanswered)
        waiter.terminate()
        assert waiter.wait(SOONER_THAN_A_LOOKUP_S) in (128 + signal.SIGTERM, -signal.SIGTERM)

        for option, value, code in ('join', 'http://n1.test:7400', 1), ('listen', 'n3.test:7400', 0):
            member = fleet.add()
            member.set_option(option, value)
            member.start()
            member.await_log('the DNS server does not respond')
            member.send(signal.SIGTERM)
            assert member.wait(SOONER_THAN_A_LOOKUP_S) == code


def test_recovery_does_not_mistake_a_failed_lookup_for_a_dead_member(run: Run) -> None:
    with NetworkCluster(run, by_name=True) as fleet:
        fleet.start()
        first = fleet.members[0]
        cluster = first.status()['cluster_id']
        fleet.stop_one_by_one()
        fleet.dns_server.names.clear()
        for fleet.dns_server.is_silent in False, True:
            began = time.monotonic()
            code, output = fleet.recover_alone(first, cluster)
            assert code == 1 and 'cannot check n1.test:7500' in output, output
            assert time.monotonic() - began < 20, 'three lookups, one after the other, take 30 s'
        assert fleet.recover_alone(first, cluster, '--force')[0] == 0


def test_a_listener_binds_all_addresses_of_its_name_and_answers_to_it(run: Run) -> None:
    with NetworkCluster(run, 1) as fleet:
        member = fleet.members[0]
        shown = subprocess.run([*member.host.enter, 'ip', 'address'], capture_output=True, text=True).stdout
        for name, hosts in ('LocalHost', ['127.0.0.1', *['[::1]'] * ('::1/' in shown)]), ('vm', ['VM']):
            member.set_option('listen', f'{name}:7400')
            member.start()
            member.await_log(f'listen={name}:7400')
            for host in hosts:
                gavel = [*member.host.enter, str(run.programs / 'gavel'), f'--endpoint={host}']
                subprocess.run([*gavel, 'put', 'a', 'b'], check=True, stdout=subprocess.DEVNULL)
            member.stop()
        assert member.log().count('event=address-is-loopback') == 1


def test_the_listener_for_members_binds_all_addresses_of_its_name(run: Run) -> None:
    with NetworkCluster(run, 1, peer_listen='both.test:7500') as fleet:
        member = fleet.members[0]
        fleet.dns_server.names['both.test'] = ['127.0.0.2', member.host.address]
        member.start()
        member.write()
        shown = subprocess.run([*member.host.enter, 'ss', '-Hltn'], capture_output=True, text=True).stdout
        assert '127.0.0.2:7500' in shown and f'{member.host.address}:7500' in shown, shown


def test_a_listener_waits_until_its_name_leads_to_it(run: Run) -> None:
    with NetworkCluster(run, 1, listen='late.test:7400') as fleet:
        member = fleet.members[0]
        member.start()
        member.await_log('waiting to listen on late.test:7400')
        fleet.dns_server.names['late.test'] = [fresh_address()]
        member.await_log('does not resolve to an address of this host')
        fleet.dns_server.names['late.test'].append(member.host.address)
        member.write()


def test_names_compare_without_case(run: Run) -> None:
    with NetworkCluster(run, by_name=True, cluster_token='live') as fleet:
        for member, spelling in zip(fleet.members, ('Test', 'TEST', 'test')):
            member.set_option('initial-cluster', member.option('initial-cluster').replace('test', spelling))
        fleet.start()
        fleet.members[0].write()
        fleet.stop_one_by_one()
        fleet.start()
        fleet.stop_one_by_one()
        fleet.set_peer_list('initial-cluster')
        fleet.start()
        assert not any('event=own-address-changed' in each.log() for each in fleet.members)
        assert 'members-refused' in fleet.gavel('member', 'add', 'n4', '--peer-address', 'N1.TEST:7500')[1]


def test_initial_members_log_their_differing_member_lists(run: Run) -> None:
    with NetworkCluster(run, 2, by_name=True) as fleet:
        first, second = fleet.members
        second.set_option('initial-cluster', 'n1=n1.test:7501,n2=n2.test:7500')
        first.start()
        second.start()
        first.await_log("this member's data directory was created with")
        assert all(each.option('initial-cluster') in first.log() for each in fleet.members)
