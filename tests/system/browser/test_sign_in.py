"""Tests the web UI with access control enabled (docs/web-ui.md)."""
from selenium.webdriver import Keys

from support.access import ALL_KEYS, AccessCluster
from support.asking import await_that
from support.run import Run
from system.browser.tab import Tab


def sign_in(tab: Tab, token: str) -> None:
    tab.enter('#token')
    tab.type(token, Keys.ENTER)


def test_the_web_ui_shows_what_a_token_may_see_and_do(run: Run) -> None:
    with AccessCluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.deny_by_default()
        reader = cluster.enrol('reader', {'config': 'app/', 'allow': ['read']},
                               {'locks': 'app/', 'allow': ['read']})
        writer = cluster.enrol('writer', ALL_KEYS)
        for key in ('app/motd', 'secret/key'):
            cluster.root.call('PUT', f'config/{key}', 'hello')
        cluster.root.call('PUT', 'locks/app/deploy?ttl=10m')

        tab.go('', 'Authentication required')
        tab.check_layout('token')
        sign_in(tab, 'wrong')
        tab.sees('The access token is not valid')
        sign_in(tab, cluster.enrol('nobody').token)
        tab.sees('has no read permissions')
        sign_in(tab, reader.token)
        tab.sees('Identity: reader', 'The cluster is available.', 'app/motd version 1',
                 'reader has no read permission on members')
        assert 'secret' not in tab.text()
        tab.check_layout('reader')
        tab.go('locks/app/deploy', 'Session renewed', 'reader has no break permission on this lock')
        tab.go('config/secret/key', 'lacks')
        tab.go('config/app/motd', 'hello', 'reader has no write permission on this key')
        assert 'Edit…' not in tab.text()

        cluster.allow('reader', {'config': '*', 'allow': ['read']})
        tab.go('config', 'secret/')
        cluster.allow('reader', {'config': 'app/', 'allow': ['read']})
        tab.misses('secret/')
        tab.go('config/app/motd', 'hello')
        tab.driver.refresh()
        tab.sees('hello')
        cluster.allow('reader', {'config': 'app/', 'allow': ['read', 'write']})
        tab.sees('Edit…')
        cluster.revoke(reader)
        tab.sees('The access token is not valid')
        assert 'hello' not in tab.text()

        sign_in(tab, writer.token)
        tab.press('Edit…')
        tab.type_over('"bye"')
        tab.press('Review changes')
        tab.press('Save version 2')
        tab.sees('was saved as version 2')
        assert not [url for _, url in tab.requests() if writer.token_id in url or reader.token_id in url]
        assert writer.token not in tab.script('return JSON.stringify(localStorage) + document.cookie')
        tab.press('Sign out')
        tab.sees('Authentication required')
        assert 'bye' not in tab.text()


def test_what_one_identity_has_typed_is_never_shown_to_the_next(run: Run) -> None:
    with AccessCluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.deny_by_default()
        ada, bob = (cluster.enrol(name, ALL_KEYS) for name in ('ada', 'bob'))
        cluster.root.call('PUT', 'config/motd', 'hello')
        cluster.allow('public', {'config': 'motd', 'allow': ['read']})
        cluster.root.call('PUT', 'access/identities/anonymous', {'policies': ['public']})

        def draft_as(token: str) -> None:
            sign_in(tab, token)
            tab.press('Edit…')
            tab.type_over('"private"')
            tab.press('Review changes')
            tab.enter('[name=author]')
            assert tab.script('return document.activeElement.value') == ''
            tab.type('My Name')

        tab.go('config/motd', 'hello')
        tab.press('Sign in')
        sign_in(tab, 'mistyped')
        tab.sees('The access token is not valid')
        tab.go('config', 'motd')
        tab.go('config/motd', 'hello')
        tab.press('Sign in')
        draft_as(ada.token)
        cluster.revoke(ada)
        tab.sees('The access token is not valid')
        draft_as(bob.token)

        tab.press('Sign out')
        tab.press('Cancel')
        tab.sees('private', 'Identity: bob')
        tab.press('Sign out')
        tab.press('Discard and sign out')
        tab.sees('Identity: anonymous')
        assert tab.script('return sessionStorage.length + localStorage.length') == 0
        tab.go('config/motd', 'hello')
        tab.press('Sign in')
        draft_as(bob.token)


def test_a_view_says_when_rights_hide_a_part_of_it(run: Run) -> None:
    with AccessCluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.deny_by_default()
        deployer = cluster.enrol('deployer', {'config': 'deploy/', 'allow': ['read']},
                                 {'locks': 'deploy/', 'allow': ['read', 'acquire']})
        for name in ('deploy/web', 'cron/web'):
            cluster.root.call('PUT', f'config/{name}', 'hello')
            cluster.root.call('PUT', f'locks/{name}?ttl=10m', {'once': 'today'})
        tab.go('', 'Authentication required')
        sign_in(tab, deployer.token)
        tab.sees('No locks that you may read have waiters.')
        assert len(tab.texts('.partial')) == 3
        tab.check_layout('partial')
        for place, words, notices in (('locks', '1 lock', 1), ('locks?prefix=deploy/', '1 lock', 0),
                                      ('config', '1 name', 1), ('config/deploy/', '1 name', 0),
                                      ('sessions', 'You have no sessions', 1),
                                      ('jobs', '1 job', 1), ('locks/deploy/web', 'Cannot forget the job', 0),
                                      ('find/web', '1 matching key', 4)):
            tab.go('members', 'no read permission on members')
            tab.go(place, words)
            assert len(tab.texts('.partial')) == notices and 'cron' not in tab.text(), place

        tab.go('config/deploy/web', 'hello')
        assert 'Delete…' not in tab.text()
        tab.go('new/deploy/x', 'New key')
        tab.press('Continue')
        tab.sees('deployer has no write permission on this key')

        tab.go('', 'Partial view')
        cluster.allow('deployer', {'config': '*', 'allow': ['read']}, {'locks': '*', 'allow': ['read']},
                      {'members': 'read'})
        tab.sees('No locks have waiters.')
        tab.misses('Partial view')


def test_access_control_may_come_while_the_page_is_open(run: Run) -> None:
    with AccessCluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        tab.go('', 'All 3 members are healthy')
        cluster.enable_access()
        tab.sees('Identity: anonymous', 'Anonymous access is unrestricted')
        tab.press('Sign in')
        sign_in(tab, 'wrong')
        tab.sees('The access token is not valid')
        tab.press('Cancel')
        tab.sees('All 3 members are healthy')
        cluster.restrict_anonymous()
        await_that('it asks', lambda: 'Authentication required' in tab.text())
