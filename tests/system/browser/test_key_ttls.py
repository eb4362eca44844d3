"""Tests how the web UI shows and preserves the TTLs of keys (docs/web-ui.md)."""
import re

from support.cluster import Cluster
from support.member import Member
from support.run import Run
from system.browser.clients import call
from system.browser.tab import Tab


def put_with_ttl(member: Member, key: str, value: bytes, ttl: str) -> None:
    assert member.ask('PUT', f'/v1/config/{key}?ttl={ttl}', value, {'Content-Type': 'text/plain'}).ok


def review(tab: Tab, text: str) -> None:
    tab.press('Edit…')
    tab.type_over(text)
    tab.press('Review changes')


def test_a_save_keeps_the_ttl_unless_the_user_removes_it(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        put_with_ttl(member, 'flag', b'on', '90m')
        tab.go('config/flag', 'Expires in')
        assert re.search(r'TTL\s+1 h 30 min\s+Expires in\s+1 h (29|30) min', tab.text('aside'))
        review(tab, 'off')
        tab.sees('Expire 1 h 30 min after this save', '--ttl 5400s')
        tab.check_layout('key-ttl')
        tab.press('Save version 2')
        tab.sees('was saved as version 2')
        assert call(member, 'GET', 'config/flag?meta=true')['ttl'] == '5400s'
        tab.press('View version 1')
        tab.sees('Keys with a TTL cannot be rolled back')

        tab.go('config/flag', 'Edit…')
        review(tab, 'merged')
        put_with_ttl(member, 'flag', b'off', '48h')
        tab.sees('The TTL is now 2 d.')
        tab.press('Merge with version 3')
        tab.sees('Expire 2 d after this save')
        tab.choose('Remove the TTL', '.ttl')
        tab.misses('--ttl')
        tab.press('Save version 4')
        tab.misses('Expires in')
        assert 'ttl' not in call(member, 'GET', 'config/flag?meta=true')


def test_an_expiry_is_not_shown_as_a_deletion(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        put_with_ttl(member, 'app/flag', b'on', '1h')
        tab.go('config/app/flag', 'Expires in')
        review(tab, 'off')
        put_with_ttl(member, 'app/flag', b'on', '1s')
        tab.sees('The key expired while you were editing.')
        tab.press('Review as a new key')
        tab.sees('Expire 1 h after this save')
        tab.press('Continue editing')
        tab.press('Discard')
        tab.press('Discard changes')
        tab.sees('This key expired at', 'Cannot restore it: It had a TTL.')
        tab.press('2 new')
        assert 'expired' in tab.text('.versions li')
        tab.go('', 'app/flag expired')
        tab.go('history/app/', '1 key expired')
