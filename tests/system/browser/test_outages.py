"""Tests the web UI while members fail and one is replaced (docs/web-ui.md)."""
import signal

from support.asking import await_that
from support.cluster import Cluster
from support.run import Run
from system.browser.clients import call, hold, open_session, put
from system.browser.tab import Tab


def test_a_killed_member_is_replaced_step_by_step(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        first, _, lost = cluster.members
        put(first, 'a', b'1')
        tab.go('', 'All 3 members are healthy')
        lost.kill()
        cluster.members.remove(lost)
        tab.sees('n3 is unreachable. The cluster is available, but cannot tolerate another failure.',
                 'n1 cannot reach this member')
        assert 'member rm' not in tab.text('.findings li:has(a[href*="members/n3"])')
        tab.check_layout('missing')
        tab.press('Replace n3')
        tab.sees('Unreachable for',
                 f'gaveld --name n4 --join http://127.0.0.1:{first.port} --join-as learner')
        assert tab.is_disabled('Replace…')
        tab.check_layout('member')

        cluster.add('learner').start()
        tab.sees('Done. A new member has joined: n4.', 'Done. n4 has caught up.')
        tab.press('Replace n3 with n4…')
        tab.sees('n1, n2, n4', 'gavel member replace 1,2,4 --epoch', within='dialog')
        tab.check_layout('replace')
        call(first, 'POST', 'members', {'name': 'n9', 'peer_address': '127.0.0.1:9'})
        tab.sees('The members have changed')
        assert tab.is_disabled('Replace n3 with n4') and not tab.writes()
        call(first, 'DELETE', 'members/5')
        tab.press('Cancel')
        tab.misses('n9')

        tab.press('Replace n3 with n4…')
        tab.enter('[name=reason]')
        tab.type('its disk is lost')
        tab.press('Replace n3 with n4')
        tab.sees('n4 has replaced n3 as a voter.', 'No member has this name')
        tab.press('Overview')
        tab.sees('All 3 members are healthy', 'n3 was removed its disk is lost')
        tab.press('Members')
        tab.sees('Cluster members')
        tab.check_layout('members')


def test_a_dead_learner_does_not_block_the_steps_of_a_replacement(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        (learner := cluster.add('learner')).start()
        tab.go('members/n1', 'n2 has caught up')
        learner.kill()
        cluster.members.remove(learner)
        tab.sees('gavel member rm n2', '--join-as learner')
        tab.go('members/n2', 'Unreachable', 'gavel member rm n2')


def test_a_plan_that_counts_a_missing_member_cannot_be_carried_out(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        cluster.add('learner').start()
        tab.go('members/n2', 'n4 has caught up')
        tab.go('members', 'Cluster members')
        cluster.members[2].kill()
        tab.sees('n3 is unreachable')
        tab.go('members/n2', 'n4 has caught up')
        tab.press('Replace n2 with n4…')
        tab.sees('removed permanently', within='dialog')
        assert '3 of 3' not in tab.text('dialog') or tab.is_disabled('Replace n2 with n4')


def test_without_a_majority_nothing_can_be_pressed(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        first, *others = cluster.members
        put(first, 'a', b'kept')
        hold(first, 'l', open_session(first, 'holder'))
        tab.go('', 'All 3 members are healthy')
        for member in others:
            member.kill()
        tab.sees('No leader is reachable.', 'n1 cannot reach n2 and n3', 'may be stale')
        assert 'lock holders cannot renew their sessions and stop their work' in tab.text('.findings')
        assert tab.text('#said') == 'No leader is reachable. Changes are disabled.'
        assert tab.script('return [...document.querySelectorAll(".advice a")].map((each) => each.href)') == [
            f'http://127.0.0.1:{each.port}/' for each in others]
        tab.check_layout('no-majority')
        tab.go('locks/l', 'Held by holder', 'cannot reach a leader')
        assert tab.is_disabled('Force release…')
        tab.go('members/n2', 'only while the cluster has a leader')
        tab.press('View health')
        tab.sees('Start the members that are down')
        tab.go('sessions', 'holder', '1 session')
        tab.go('config/a', 'kept', 'No leader is reachable')
        assert tab.is_disabled('Edit…') and tab.is_disabled('Delete…')
        cluster.start()
        await_that('it can be pressed', lambda: not tab.is_disabled('Edit…'))


def test_ages_freeze_while_the_member_is_unresponsive(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        first = cluster.members[0]
        hold(first, 'l', open_session(first, 'holder'))
        tab.go('locks/l', 'Held by holder', 'renewed')
        for number in (signal.SIGSTOP, signal.SIGKILL):
            first.send(number)
            tab.sees('is not responding.', 'Showing data as of', within='#band')
            view, times = tab.text('main'), set()

            def have_seconds_passed() -> bool:
                times.add(tab.text('.clock'))
                return len(times) > 2

            await_that('the clock goes on', have_seconds_passed)
            assert tab.text('main') == view and tab.is_disabled('Force release…')
            tab.check_layout('silent')
            first.send(signal.SIGCONT)
            cluster.start()
            await_that('it answers', lambda: tab.text('#band') == '')


def test_an_alarm_of_another_member_is_shown(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        tab.go('', 'All 3 members are healthy')
        cluster.members[2].lose('state')
        tab.sees('needs attention')
        tab.sees('n3: a file was removed from the data directory', within='.findings')
        rows = 'return [...document.querySelectorAll(".findings li:has(.alarm-code)")]'
        labels = tab.script(rows + '.map((row) => [row.querySelector("a")?.innerText, '
                                   'row.querySelector(".alarm-code").innerText])')
        assert ['n3', 'data-file-removed'] in labels, labels
        tab.check_layout('alarm')
