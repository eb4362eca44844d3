"""These tests check what an operator is told when something is wrong, and how soon."""
import json
import re
import shutil
import signal
import time
from pathlib import Path

import pytest

from e2e.operations.console import gavel
from support.asking import await_that
from support.cluster import Cluster
from support.run import Run

TRACE = '4bf92f3577b34da6a3ce929d0e0e4736'


def test_the_lag_of_a_dead_or_frozen_member_grows(run: Run) -> None:
    for fault in (signal.SIGKILL, signal.SIGSTOP):
        with Cluster(run) as cluster:
            cluster.start()
            leader = cluster.leader()
            lost = next(member for member in cluster.members if member is not leader)
            await_that('all have reported', lambda: all(
                each['applied'] for each in leader.ask('GET', '/v1/members').json()['members']))
            lost.send(fault)
            for _ in range(50):
                cluster.write('key', through=leader)

            def lag() -> int:
                members = json.loads(gavel(cluster, '-o', 'json', 'member', 'ls', ports=[leader.port]).out)
                return int(next(each['lag'] for each in members if each['name'] == lost.name))

            await_that('the lag shows', lambda: lag() >= 50, 10)


@pytest.mark.smoke
def test_a_lost_quorum_is_reported_soon_and_logged(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        left, *lost = cluster.members
        for member in lost:
            member.kill()
        await_that('it is logged', lambda: 'event=quorum-lost' in left.log(), 10)
        assert 'silent=n2,n3' in left.log() and left.metric('gavel_lacks_majority') == 1

        for words in (['get', 'key'], ['put', 'key', 'value'], ['member', 'rm', 'n2']):
            said = gavel(cluster, *words)
            assert said.code == 125 and said.err.startswith('gavel: no-leader: '), said
            assert said.seconds < 10 and 'may have been applied' not in said.err, said
        assert gavel(cluster, 'get', 'key', GAVEL_EXIT_CODES='distinct').code == 119
        assert 'no-leader' in gavel(cluster, 'backup', str(cluster.folder / 'backup')).err.splitlines()[-1]
        began = time.monotonic()
        assert left.ask('PUT', '/v1/config/key', b'value').json()['code'] == 'no-leader'
        assert 1.9 < time.monotonic() - began < 5
        raised = r'alarm="member 2 \(n2\) .* code=member-(unreachable|never-connected) .*event=alarm-raised'
        await_that('the alarm is logged', lambda: re.search(raised, left.log()))

        cluster.start()
        await_that('the end is logged', lambda: 'event=quorum-restored' in left.log())
        await_that('so is that of the alarm', lambda: 'event=alarm-cleared' in left.log())
        assert left.ask('GET', '/v1/config/key').status == 404


def test_the_doctor_names_an_initial_member_that_never_started(run: Run) -> None:
    with Cluster(run) as cluster:
        for member in cluster.members[:2]:
            member.start()
        await_that('two have met', lambda: 'Start n3 with' in gavel(cluster, 'doctor').out)

        said = gavel(cluster, 'doctor')
        assert said.code == 1 and '--join' not in said.out and 'member rm' not in said.out, said
        findings = cluster.members[0].ask('GET', '/v1/health').json()['findings']
        assert [(each['code'], each['who']) for each in findings] == [('not-founded', 'n1')]
        assert findings[0]['what'].endswith('with n3')
        cluster.start()
        assert 'founding' not in cluster.members[0].status()

        wiped = cluster.members[2]
        wiped.kill()
        shutil.rmtree(wiped.directory)
        wiped.start()
        await_that('it answers', lambda: wiped.ask('GET', '/livez').ok)
        await_that('another leads', lambda: gavel(cluster, 'put', 'key', '1').code == 0)
        said = gavel(cluster, 'doctor')
        assert '(directory-lost)' in said.out and '0 of 3 voters can fail' in said.out, said
        assert 'gavel member rm n3' in said.out and 'no-leader-known' not in said.out, said

        second = cluster.members[1]
        second.kill()
        assert 'First start the members that are down' in gavel(cluster, 'doctor').out
        shutil.rmtree(second.directory)
        second.start()
        await_that('it answers', lambda: second.ask('GET', '/livez').ok)
        said = gavel(cluster, 'doctor')
        assert said.out.count('(directory-lost)') == 2 and 'member rm' not in said.out, said
        assert 'too few voters remain for a quorum' in said.out, said


def test_the_doctor_queries_a_member_that_only_another_member_lists(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        asked, other, lost = cluster.members
        await_that('it knows their addresses', lambda: all(
            each.get('client_address') for each in other.ask('GET', '/v1/members').json()['members']))
        asked.stop()
        lost.kill()
        cluster.members.remove(lost)
        cluster.start()
        said = gavel(cluster, 'doctor', ports=[asked.port])
        assert f'unreachable: http://127.0.0.1:{lost.port}' in said.out, said


def test_a_member_joins_in_the_role_that_it_was_added_with(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()

        def roles() -> list[tuple[str, bool]]:
            members = cluster.members[0].ask('GET', '/v1/members').json()['members']
            return [(each['role'], each['wants_vote']) for each in members[1:]]

        def join(is_added: bool, *options: str) -> None:
            member = cluster.add()
            member.options = [each for each in member.options if 'join-as' not in each] + [*options]
            address = f'--peer-address=127.0.0.1:{member.peer_port}'
            assert not is_added or gavel(cluster, 'member', 'add', member.name, address).code == 0
            cluster.start()

        learner, voter = ('learner', False), ('voter', False)
        join(True)
        join(True, '--join-as=voter')
        join(False)
        await_that('only the last two vote', lambda: roles() == [learner, voter, voter])


def test_membership_changes_and_expired_locks_are_logged(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        first = cluster.members[0]
        cluster.add()
        cluster.start()
        await_that('it votes', lambda: re.search('member=4 name=n4 .*event=member-promoted', first.log()))
        assert re.search('member=4 name=n4 .*event=member-added', first.log())
        assert gavel(cluster, 'member', 'remove', 'n4').code == 0
        await_that('it has gone', lambda: re.search('member=4 name=n4 .*event=member-removed', first.log()))

        assert first.ask('PUT', '/v1/locks/deploy?ttl=1s').ok
        await_that('the leader logs the lapse', lambda: any(
            re.search('lock=deploy .*event=lock-expired', member.log()) for member in cluster.members))


def test_the_peer_port_identifies_itself_to_a_client(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        for words in (['get', 'key'], ['put', 'key', 'value'], ['watch', ''], ['status']):
            said = gavel(cluster, *words, ports=[cluster.members[0].peer_port])
            assert said.code == 125 and 'this is the peer port' in said.err, said
            assert said.seconds < 5 and 'may have been applied' not in said.err, said


def test_a_member_that_waits_to_join_uses_its_log_format(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        joiner = cluster.add()
        joiner.log_format = 'json'
        joiner.start()
        await_that('it says so', lambda: joiner.log().endswith('\n'))
        line = json.loads(joiner.log().splitlines()[0])
        assert line['event'] == 'startup-notice' and line['detail'].startswith('waiting to join through')


def test_a_reload_names_the_options_that_need_a_restart(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, config = cluster.members[0], cluster.folder / 'gaveld.toml'
        config.write_text('max-waits = 5\n')
        member.options.append(f'--config={config}')
        cluster.start()
        config.write_text('max-waits = 6\nlog-level = "debug"\n')
        member.send(signal.SIGHUP)
        await_that('it says so', lambda: 'option=max-waits event=restart-required' in member.log())
        assert member.log().count('event=restart-required') == 1 and 'log_level=debug' in member.log()


def test_an_external_signal_is_not_mistaken_for_a_removal(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        cluster.members[0].send(signal.SIGUSR1)
        await_that('it says so', lambda: 'event=signal-ignored' in cluster.members[0].log())
        assert cluster.put('k').ok


def test_a_rejected_environment_does_not_affect_a_later_reload(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        member, runtime = cluster.members[0], cluster.folder / 'gavel'
        runtime.mkdir()
        member.environment = {'RUNTIME_DIRECTORY': str(runtime)}
        cluster.start()

        def reload(variable: str, said: str, times: int) -> None:
            if variable:
                (runtime / 'environment').write_text(f'RUNTIME_DIRECTORY={runtime}\0{variable}\0')
            member.send(signal.SIGHUP)
            await_that('it says so', lambda: member.log().count(said) == times)

        reload('GAVELD_LOG_LEVEL=debug', 'log_level=debug event=reloaded', 1)
        reload('GAVELD_LOGLEVEL=info', 'event=reload-failed', 1)
        reload('', 'log_level=debug event=reloaded', 2)


def test_each_thread_is_named_after_its_purpose(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        process = cluster.members[0].process
        assert process is not None
        threads = Path(f'/proc/{process.pid}/task')
        names = {f'gaveld-{each}' for each in ('core', 'http', 'log', 'keeper', 'state', 'reader', 'diary')}
        await_that('all are named', lambda: names <= {
            each.read_text().strip() for each in threads.glob('*/comm')})


def test_a_sampled_trace_reaches_the_log(run: Run) -> None:
    with Cluster(run, 1, ['--log-traces']) as cluster:
        cluster.start()
        member = cluster.members[0]
        for unsampled in (f'00-{TRACE}-00f067aa0ba902b7-00', f'00-{TRACE}-01'):
            assert gavel(cluster, 'put', 'quiet', 'value', TRACEPARENT=unsampled).code == 0
        revision = gavel(cluster, '-o', 'value', 'put', 'traced', 'value',
                         TRACEPARENT=f'00-{TRACE}-00f067aa0ba902b7-01').out.strip()

        await_that('it is logged', lambda: TRACE in member.log())
        [line] = [line for line in member.log().splitlines() if line.endswith(' event=request')]
        assert f'revision={revision} ' in line and f'trace_id={TRACE} parent_id=00f067aa0ba902b7' in line


def test_a_draining_member_is_not_ready_but_still_serves(run: Run) -> None:
    with Cluster(run, options=['--drain-time=3s']) as cluster:
        cluster.start()
        leader = cluster.leader()
        began = time.monotonic()
        leader.send(signal.SIGTERM)
        await_that('it is not ready', lambda: leader.ask('GET', '/readyz').status == 503)
        assert cluster.put('key', through=leader).ok and leader.ask('GET', '/livez').ok
        assert leader.wait() == 0 and time.monotonic() - began >= 3

        hurried = next(member for member in cluster.members if member.runs())
        hurried.send(signal.SIGTERM)
        await_that('it drains', lambda: 'event=draining' in hurried.log())
        assert hurried.stop() == -signal.SIGTERM
