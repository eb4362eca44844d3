"""docs/page.md: with access control."""
from selenium.webdriver import Keys

from support.access import ALL_KEYS, AccessCluster
from support.asking import await_that
from support.run import Run
from system.browser.tab import Tab


def sign_in(tab: Tab, token: str) -> None:
    tab.enter('#token')
    tab.type(token, Keys.ENTER)


def test_the_page_shows_what_a_token_may_see_and_do(run: Run) -> None:
    with AccessCluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.close()
        reader = cluster.enrol('reader', {'config': 'app/', 'allow': ['read']},
                               {'locks': 'app/', 'allow': ['read']})
        writer = cluster.enrol('writer', ALL_KEYS)
        for key in ('app/motd', 'secret/key'):
            cluster.root.call('PUT', f'config/{key}', 'hello')
        cluster.root.call('PUT', 'locks/app/deploy?ttl=10m')

        tab.go('', 'A token is needed')
        tab.examine('token')
        sign_in(tab, 'wrong')
        tab.sees('does not know that token')
        sign_in(tab, cluster.enrol('nobody').token)
        tab.sees('may read nothing here')
        sign_in(tab, reader.token)
        tab.sees('As reader', 'The cluster works.', 'app/motd version 1', 'reader lacks read on members')
        assert 'secret' not in tab.text()
        tab.examine('reader')
        tab.go('locks/app/deploy', 'Its session was renewed', 'reader lacks break on this lock')
        tab.go('config/secret/key', 'lacks')
        tab.go('config/app/motd', 'hello', 'reader lacks write on this key')
        assert 'Change…' not in tab.text()

        cluster.allow('reader', {'config': '', 'allow': ['read']})
        tab.go('config', 'secret/')
        cluster.allow('reader', {'config': 'app/', 'allow': ['read']})
        tab.misses('secret/')
        tab.go('config/app/motd', 'hello')
        tab.driver.refresh()
        tab.sees('hello')
        cluster.allow('reader', {'config': 'app/', 'allow': ['read', 'write']})
        tab.sees('Change…')
        cluster.revoke(reader)
        tab.sees('does not know that token')
        assert 'hello' not in tab.text()

        sign_in(tab, writer.token)
        tab.press('Change…')
        tab.type_over('"bye"')
        tab.press('See what changes')
        tab.press('Put version 2')
        tab.sees('was put as version 2')
        assert not [url for _, url in tab.requests() if writer.token_id in url or reader.token_id in url]
        assert writer.token not in tab.script('return JSON.stringify(localStorage) + document.cookie')
        tab.press('Forget the token')
        tab.sees('A token is needed')
        assert 'bye' not in tab.text()


def test_access_control_may_come_while_the_page_is_open(run: Run) -> None:
    with AccessCluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        tab.go('', 'All 3 members are well')
        cluster.switch_on()
        tab.sees('As anonymous', 'may still do everything')
        tab.press('Give a token')
        sign_in(tab, 'wrong')
        tab.sees('does not know that token')
        tab.press('Forget the token')
        tab.sees('All 3 members are well')
        cluster.narrow()
        await_that('it asks', lambda: 'A token is needed' in tab.text())
