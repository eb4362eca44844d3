"""Members move to new addresses, and must find each other again."""
import shutil

import pytest

from support.asking import await_that
from support.hosts import NetworkCluster
from support.namespaces import HOSTS
from support.run import Run

pytestmark = pytest.mark.namespace(HOSTS)


def test_all_move_with_a_new_list_and_remember_it(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        fleet.members[0].write('kept', b'before')
        fleet.stop_one_by_one()
        fleet.move(fleet.members)
        fleet.set_peer_list('initial-cluster')
        fleet.start()
        assert fleet.do('get', 'kept').strip() == 'before'

        fleet.stop_one_by_one()
        for member in fleet.members:
            member.set_option('initial-cluster', None)
        fleet.start()


def test_initial_and_joined_members_swap_their_addresses(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        fleet.add()
        fleet.start()
        fleet.stop_one_by_one()
        addresses = [each.host.address for each in fleet.members]
        fleet.move(fleet.members, addresses[1:] + addresses[:1])
        fleet.set_peer_list('peer-addresses')
        fleet.start()


def test_members_move_one_at_a_time_and_a_new_member_takes_an_old_address(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        old = fleet.members[0].host.address
        for member in fleet.members:
            member.kill()
            fleet.move([member])
            fleet.start()
        fleet.move([fleet.add()], [old])
        fleet.start()

        code, output = fleet.gavel('member', 'add', 'n9', '--peer-address', fleet.members[0].peer_address)
        assert code == 125 and 'members-refused' in output, output


def test_a_dead_process_is_noticed_though_its_old_address_is_silent(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        first, _, third = fleet.members
        fleet.move([third])
        third.kill()
        for count in range(1, 4):
            fleet.start()
            third.kill()
            await_that('it is known dead', lambda: first.log().count('event=peer-down') >= count, 10)


def test_another_directory_moves_nobody(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        first, _, third = fleet.members
        old = third.peer_address
        third.kill()
        shutil.rmtree(third.directory)
        third.start()
        third.await_log('is not the one registered with this cluster')
        third.stop()
        fleet.move([third])
        third.set_option('peer-advertise', third.peer_address)
        third.start()
        first.await_log(f'peer={third.host.address} ')
        assert first.listed('peer_address')['n3'] == old


def test_a_member_that_moved_without_saying_so_is_warned(run: Run) -> None:
    with NetworkCluster(run, peer_listen='0.0.0.0:7500') as fleet:
        fleet.start()
        moved = fleet.members[2]
        moved.stop()
        fleet.move([moved])
        moved.start()
        moved.await_log('set --peer-advertise')
        moved.stop()
        moved.set_option('peer-advertise', moved.peer_address)
        fleet.start()


def test_recovery_probes_the_addresses_that_members_have_moved_to(run: Run) -> None:
    with NetworkCluster(run) as fleet:
        fleet.start()
        first, second, third = fleet.members
        third.stop()
        fleet.move([third])
        fleet.start()
        first.stop()
        second.stop()
        code, output = fleet.recover_alone(first, third.status()['cluster_id'])
        assert code == 1 and f'a process responds at {third.peer_address}' in output, output


def test_an_address_that_comes_late_is_served(run: Run) -> None:
    with NetworkCluster(run, 1) as fleet:
        member = fleet.members[0]
        address = member.host.address
        member.set_option('listen', f'{address}:7400')
        member.set_option('peer-listen', f'{address}:7500')
        member.host.drop_address()
        member.start()
        member.await_log('event=address-not-assigned')
        member.host.take(address)
        await_that('it is ready', lambda: member.ask('GET', '/readyz').ok)
