"""A plaintext listener on a network raises an alarm, and is protected against DNS rebinding."""
import json
import socket
import subprocess

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.member import Member
from support.namespaces import LOOPBACK
from support.run import Run

pytestmark = pytest.mark.namespace(LOOPBACK)


def status_for(member: Member, host: str) -> int:
    return member.ask('GET', '/readyz', b'', {'Host': f'{host}:{member.port}'}).status


@pytest.mark.parametrize('hosts, status_of_alias', [(None, 421), ('gavel-1', 200)])
def test_a_plaintext_listener_accepts_only_addresses_and_known_names(run: Run, hosts, status_of_alias):
    with Cluster(run, size=1, options=['--insecure-listen']) as cluster:
        member = cluster.members[0]
        member.set_option('listen', f'0.0.0.0:{member.port}')
        member.set_option('initial-cluster', f'n1=gavel1.example:{member.peer_port}')
        member.set_option('hosts', hosts)
        cluster.start()

        assert status_for(member, 'other.example') == status_for(member, 'gavel1.other.example') == 421
        assert status_for(member, 'gavel-1') == status_for(member, 'GAVEL-1') == status_of_alias
        for host in ('gavel1.example', 'gavel1', socket.gethostname(), 'localhost', '192.0.2.7',
                     '[2001:db8::7]', '[fe80::7%lo]'):
            assert status_for(member, host) == 200, host


def test_an_open_listener_raises_an_alarm_and_a_warning_of_the_doctor(run: Run):
    with Cluster(run, size=1, options=['--insecure-listen']) as cluster:
        member = cluster.members[0]
        member.set_option('listen', f'0.0.0.0:{member.port}')
        cluster.start()
        await_that('the alarm is raised', lambda: member.alarm('listener-open'))

        doctor = subprocess.run(
            [run.programs / 'gavel', f'--endpoint=127.0.0.1:{member.port}', 'doctor', '-o', 'json'],
            capture_output=True, check=True)

        [alarm] = member.status()['active_alarms']
        assert alarm['values']['option'] == '--listen'
        findings = json.loads(doctor.stdout)['findings']
        assert [each['level'] for each in findings if each['code'] == 'alarm'] == ['warning']


def test_gavel_reaches_a_link_local_address_with_either_spelling_of_its_zone(run: Run):
    subprocess.run(['ip', 'address', 'add', 'fe80::7/64', 'dev', 'lo', 'nodad'], check=True)
    with Cluster(run, size=1, options=['--insecure-listen']) as cluster:
        member = cluster.members[0]
        member.set_option('listen', f'[fe80::7%25lo]:{member.port}')
        member.start()
        for zone in '%lo', '%25lo':
            command = [run.programs / 'gavel', f'--endpoint=[fe80::7{zone}]:{member.port}', 'put', 'a', '1']
            await_that('it writes', lambda: subprocess.run(command, capture_output=True).returncode == 0)
