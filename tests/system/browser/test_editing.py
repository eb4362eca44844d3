"""Tests the editing of values, as docs/web-ui.md describes it."""
import json

from selenium.webdriver import Keys

from support.cluster import Cluster
from support.proxy import Fault, FaultPlan, Proxy
from support.run import Run
from system.browser.clients import call, hold, open_session, put, value_of, wait_for
from system.browser.tab import Tab

JSON = 'application/json'


def test_an_edit_handles_a_schema_a_conflicting_write_and_a_rollback(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member, key = cluster.members[1], 'app/web/limits'
        call(member, 'PUT', 'schemas/app/', {'properties': {'rate': {'type': 'integer'}}})
        first = b'{\n  "rate": 100,\n  "id": 12345678901234567890.10\n}\n'
        revision = put(member, key, first, JSON, 'deploy-bot', 'release 4.11')
        put(member, 'app/db/pool', b'{}', JSON)
        tab.go('config', '2 keys')
        tab.press('app/')
        tab.press('web/')
        tab.sees('deploy-bot', 'release 4.11', f'{len(first)} bytes')
        tab.check_layout('folder')
        tab.press('limits')
        tab.sees('12345678901234567890.10', 'Schema')
        tab.check_layout('key')

        tab.press('Edit…')
        tab.type_over(first.decode().replace('100', '"many"'))
        tab.press('Review changes')
        tab.sees('"rate": 100', '"rate": "many"', within='.diff')
        assert not tab.writes()
        tab.press('Save version 2')
        tab.sees('The change was not applied', '/rate')

        tab.press('Continue editing')
        tab.type_over(first.decode().replace('100', '250'))
        tab.press('Review changes')
        put(member, key, first.replace(b'100', b'120'), JSON, 'bob')
        tab.sees('bob saved version 2 while you were editing', '"rate": 250', '/rate conflict')
        assert tab.is_disabled('Save version 2')
        tab.check_layout('faster')
        tab.choose('Yours')
        tab.press('Merge with version 2')
        tab.enter('[name=reason]')
        tab.type('für die Spitzen', Keys.TAB, 'ada')
        tab.check_layout('change')
        tab.press('Save version 3')
        tab.sees('was saved as version 3', 'für die Spitzen')
        assert value_of(member, key) == first.replace(b'100', b'250')
        assert call(member, 'GET', f'history?key={key}')['changes'][0]['author'] == 'ada'

        tab.go(f'config/{key}?at={revision}', 'This is version 1', 'The current version is 3')
        tab.check_layout('old-version')
        tab.press('Roll back to version 1…')
        tab.type(Keys.ENTER, Keys.ENTER)
        tab.press('Cancel')
        assert tab.writes() == ['PUT', 'PUT']
        tab.press('Roll back to version 1…')
        tab.press('Roll back to version 1')
        tab.sees('was saved as version 4')
        assert value_of(member, key) == first

        deleted = call(member, 'DELETE', f'config/{key}')['revision']
        tab.sees('The key has been deleted')
        tab.press('Roll back to version 1…')
        tab.sees(f'gavel rollback {key} --to {revision} --if-as-at {deleted}')
        tab.press('Roll back to version 1')
        tab.sees('was saved as version 1', 'before the key was deleted')
        assert value_of(member, key) == first


def test_a_draft_stays_when_the_version_in_the_address_turns_old(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        tab.go(f'config/a?at={put(member, "a", b"one")}', 'one')
        tab.press('Edit…')
        tab.type_over('mi')
        put(member, 'a', b'two', 'text/plain', 'bob')
        tab.sees('bob saved version 2 while you were editing')
        tab.type('ne')
        tab.check_layout('draft-beside-old')
        tab.choose('Yours')
        tab.press('Merge with version 2')
        tab.press('Save version 3')
        tab.sees('was saved as version 3')
        assert value_of(member, 'a') == b'mine'


def test_an_edit_preserves_bytes_that_it_does_not_change(run: Run) -> None:
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        put(member, 'saved', '\ufeff\r\nä = 1\r\nb = 2\nc'.encode(), 'text/plain; charset=utf-8')
        tab.go('config/saved', 'U+FEFF', 'CR LF')
        tab.press('Edit…')
        tab.type_over('\nä = 1\nnew\nb = 2\nc')
        tab.press('Review changes')
        tab.press('Save version 2')
        tab.sees('was saved as version 2', 'text/plain; charset=utf-8')
        assert value_of(member, 'saved') == '\ufeff\r\nä = 1\r\nnew\r\nb = 2\nc'.encode()

        loose = "{command: 'rm -rf /tmp/a /tmp/b', greeting: 'Good morning, all', n: 1}"
        put(member, 'loose', loose.replace('n: 1', 'n\u200d\U000e0041').encode(), 'application/json5')
        tab.go('config/loose', loose.replace('n: 1', 'nU+200DU+E0041'))
        call(member, 'PUT', 'schemas/loose?force=true', {})
        tab.sees('Schema')

        for number in range(22):
            put(member, 'old', b'%d' % number)
        call(member, 'DELETE', 'config/old')
        tab.go('config/old', 'This key was deleted at')
        tab.press('Older versions')
        tab.misses('Older versions')
        tab.sees('This key was deleted at')

        for key, value, shown in (('latin', b'gr\xfc\xdf', '67 72 fc df'), ('large', b'x' * 65537, 'xxxx')):
            put(member, key, value)
            tab.go(f'config/{key}', f'gavel put {key} --file FILE --content-type text/plain')
            assert shown not in tab.text() and 'Edit…' not in tab.text()
            tab.press('Show value')
            tab.sees(shown)


def test_a_write_whose_response_was_lost_is_retried_safely(run: Run) -> None:
    faults = FaultPlan()
    faults.inject(Fault.DELAY_RESPONSE | Fault.LOSE_RESPONSE, b'PUT ')
    with Cluster(run) as cluster, Proxy(cluster.members[0].port, faults=faults) as proxy:
        cluster.start()
        member = cluster.members[0]
        put(member, 'a', b'one')
        with Tab(member, proxy.port) as tab:
            tab.go('config/a', 'one')
            tab.press('Edit…')
            tab.type_over('two')
            tab.press('Review changes')
            tab.press('Save version 2')
            tab.sees('1 new')
            tab.press('Members')
            tab.misses('Changes from version')
            faults.release_responses.set()
            tab.press('Return to your draft')
            tab.sees('the change may have been applied')
            faults.inject(Fault.NONE)
            tab.press('Save version 2')
            tab.sees('was saved as version 2')
        assert len(call(member, 'GET', 'history?key=a')['changes']) == 2


def test_a_write_with_an_expired_key_is_sent_again_only_if_it_was_not_executed(run: Run) -> None:
    with Cluster(run, 1) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        revision = put(member, 'a', b'one')
        tab.go('config/a', 'one')
        # Each number in `retained` rejects one write.
        tab.script('''
            const fetchPlainly = fetch, headers = {'Gavel-Revision': arguments[0]};
            Object.assign(window, {keys: [], retained: [600000]});
            window.fetch = async (url, request) => {
                if (request.method === 'PUT') window.keys.push(request.headers['Idempotency-Key']);
                if (request.method !== 'PUT' || retained.length === 0) return fetchPlainly(url, request);
                const problem = {code: 'idempotency-key-expired', retained_ms: retained.pop()};
                return new Response(JSON.stringify(problem), {status: 422, headers});
            };''', revision - 1)

        def change(text: str, version: int) -> None:
            tab.press('Edit…')
            tab.type_over(text)
            tab.press('Review changes')
            tab.press(f'Save version {version}')

        change('two', 2)
        tab.sees('was saved as version 2')
        tab.script('retained.push(0)')
        change('three', 3)
        tab.sees('the cluster no longer has its result')
        assert value_of(member, 'a') == b'two'
        tab.press('Save version 3')
        tab.sees('was saved as version 3')
        rejected, renewed, unknown, fresh = (key.split('.') for key in tab.script('return window.keys'))
        client = rejected[1]
        assert rejected[:3] == ['gavel-seq', client, '1'] and int(rejected[3]) >= revision
        assert renewed == ['gavel-seq', client, '2', str(revision - 1)]
        assert unknown[1:3] == [client, '3'] and fresh[1:3] == [client, '4']
        assert value_of(member, 'a') == b'three'


def test_users_text_is_text_on_every_view(run: Run) -> None:
    markup = '<img src=x onerror=alert(1)>'
    name = f'{markup} #?%41&+"\u202egnp.exe שלום'
    shown = name.replace('\u202e', 'U+202E')
    with Cluster(run) as cluster, Tab(cluster.members[0]) as tab:
        cluster.start()
        member = cluster.members[0]
        put(member, f'{name}/{name}', f'</pre>{markup}\x1b[31m\x07'.encode(), 'text/html', name, name)
        holder = call(member, 'POST', 'sessions', {'name': name, 'ttl': '9m', 'metadata': {name: name}})['id']
        hold(member, name, holder)
        wait_for(member, name, open_session(member, name))

        def arrives(view: str, *words: str) -> None:
            tab.sees(shown, *words, within='main')
            assert not tab.script('return document.querySelector("img")') and '\u202e' not in tab.text()
            assert '\u202e' not in tab.driver.title
            tab.check_layout(f'hostile-{view}')

        tab.go('', 'Recent changes')
        arrives('overview')
        tab.press(shown)
        arrives('lock', '1 waiter')
        tab.press('Force release…')
        tab.sees("$'\\x3cimg", within='dialog')
        arrives('release')
        tab.type(Keys.ESCAPE)
        tab.press(holder)
        arrives('session', 'Locks held')
        tab.press('Configuration')
        tab.press(f'{shown}/')
        arrives('folder', 'bytes')
        tab.press(shown)
        arrives('key', f'</pre>{markup}U+001B[31mU+0007')
        tab.type('/', markup, Keys.ENTER)
        arrives('search', 'Search results for', '1 matching lock', '1 matching key')
        tab.press('Sessions')
        arrives('sessions', '2 sessions')

        put(member, 'json', b'{}', JSON)
        tab.go('config/json', '{}')
        tab.press('Edit…')
        put(member, 'json', json.dumps({name: name}, ensure_ascii=False).encode(), JSON, name, name)
        arrives('conflict', 'changed by them')
