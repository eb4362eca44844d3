"""The JavaScript client in Chromium."""
import contextlib
import json
from collections.abc import Iterator

import pytest

from e2e.clients.driver import Setup
from e2e.clients.javascript import BLOCK, PACKAGE, one_member
from support.asking import await_that
from support.run import Run
from system.browser.javascript_page import Page, chromium, site_of

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

ISOLATED = {'Cross-Origin-Opener-Policy': 'same-origin', 'Cross-Origin-Embedder-Policy': 'require-corp'}
NO_WORKERS = {'Content-Security-Policy': "worker-src 'none'"}
PLAIN: dict[str, str] = {}


@contextlib.contextmanager
def page_for(run: Run, fields: dict[str, str]) -> Iterator[tuple[Page, Setup]]:
    """Yields a page that has a client named `gavel` and a different origin from the member."""
    with site_of(PACKAGE, fields) as origin, one_member(run, f'--origins={origin}') as setup:
        with chromium() as page:
            page.go(origin)
            entry = json.loads((PACKAGE / 'package.json').read_text())['exports']['.']['browser']
            page.run(f'''{BLOCK}
                const {{Gavel}} = await import('{origin}/{entry}');
                const gavel = new Gavel({{endpoints: '127.0.0.1:{setup.cluster.members[0].port}'}});
                Object.assign(window, {{gavel, block}});''')
            yield page, setup


def test_a_page_keeps_its_lock_while_its_thread_is_blocked(run: Run) -> None:
    # Only an isolated page can check synchronously. Any other must first receive its worker's messages.
    for fields, asking in ((PLAIN, 'await lock.confirm()'), (ISOLATED, 'lock.check()')):
        with page_for(run, fields) as (page, setup):
            token, stored = page.run(f'''
                return gavel.lock('deploy', {{ttl: 3000, onLost: 'continue'}}, async (lock) => {{
                    block(4000);
                    {asking};
                    await gavel.put('ü ?#%', new Uint8Array([0, 255]), {{guard: lock}});
                    const stored = await gavel.get('ü ?#%');
                    block(3000);
                    return [lock.token, [...stored.value]];
                }});''')
            last = setup.lock()['last_release']
            assert stored == [0, 255] and last['token'] == token and last['reason'] != 'expired', last
            assert page.run('return gavel.acquire("a/../b").catch((error) => error.code)') == 'bad-name'


def test_a_page_with_ten_waiters_starves_neither_them_nor_its_keep_alives(run: Run) -> None:
    with page_for(run, PLAIN) as (page, setup):
        page.run('''
            const fetchPlainly = fetch;
            let open = 0, streams = 0;
            Object.assign(window, {most: 0, served: [], seen: new Set()});
            window.fetch = (url, options) => {
                const waits = Number(/wait=(10m|1500ms)/.test(url));
                streams ||= url.includes('watch?since=');  // The stream stays open to the end.
                most = Math.max(most, (open += waits) + streams);
                return fetchPlainly(url, options).finally(() => open -= waits);
            };
            window.first = await gavel.acquire('deploy', {ttl: 3000});
            for (const prefix of ['a', 'ab']) (async () => {
                for await (const step of gavel.watch(prefix)) if (step.changes?.length) seen.add(prefix);
            })();
            window.waiters = Array.from({length: 8}, () =>
                gavel.lock('deploy', {ttl: 6000, onLost() {}}, (lock) => served.push(lock.session.id)));''')
        order = setup.await_queue(8)
        page.run('await gavel.put("abc", "")')
        await_that('both watches have seen it', lambda: page.run('return seen.size') == 2, 15)
        assert setup.await_queue(8) == order
        assert page.run('return first.release()')
        assert page.run('await Promise.all(waiters); return [served, most]') == [order, 3]


def test_a_page_shares_a_stream_and_batches_but_never_gives_streams_all_its_connections(run: Run) -> None:
    with page_for(run, PLAIN) as (page, setup):
        page.run('''
            const fetchPlainly = fetch;
            window.sent = [];
            window.fetch = (url, options) => (sent.push(url), fetchPlainly(url, options));
            window.keys = [...'abcdefghij'];
            window.opened = await Promise.all(keys.map((prefix) => gavel.cache(prefix)));''')
        await_that('all caches have joined', lambda: page.run('''
            sent.length = 0;
            const revisions = await Promise.all(keys.map((key) => gavel.put(key, key)));
            await Promise.all(opened.map((cache, at) => cache.waitFor(revisions[at])));
            return sent.map((url) => new URL(url).pathname);''') == ['/v1/batch'])
        assert page.run('return opened.every((cache, at) => cache.get(keys[at]).text() === keys[at])')
        assert page.run(f'''
            const endpoints = '127.0.0.1:{setup.cluster.members[0].port}';
            const others = await Promise.all(keys.map(() => new gavel.constructor({{endpoints}}).cache('')));
            const revision = await gavel.put('other', '');
            await Promise.all(others.map((cache) => cache.waitFor(revision)));
            return (await navigator.locks.query()).held.length;''') == 2


def test_a_block_of_a_page_must_handle_its_loss_and_learns_who_ended_it(run: Run) -> None:
    for fields in (PLAIN, ISOLATED):
        with page_for(run, fields) as (page, setup):
            assert page.run('return gavel.lock("a", () => {}).catch((error) => error.name)') == 'TypeError'
            assert page.run('''
                const options = {onLost: 'continue'};
                return gavel.lock('a', options, () => gavel.lock('a', options, () => {}))
                    .catch((error) => error.code);''') == 'deadlock'
            page.run('''
                window.ended = gavel.lock('deploy', {ttl: 6000, onLost: 'continue'}, ({signal}) =>
                    new Promise((resolve) => signal.onabort = resolve)).catch((error) => error.message);''')
            await_that('it holds the lock', lambda: setup.lock()['held'], 10)
            setup.ask('DELETE', '/v1/locks/deploy?force=true&author=ada&reason=stuck')
            message = page.run('return ended')
            assert 'ada' in message and 'stuck' in message and not setup.lock()['held'], message


def test_a_page_restores_its_registration(run: Run) -> None:
    with page_for(run, PLAIN) as (page, setup):
        page.run('await gavel.register("nodes/a", "page")')
        setup.ask('DELETE', '/v1/config/nodes/a')
        await_that('the key is back', lambda: setup.metadata('nodes/a'), 10)


def test_a_waiting_page_does_not_set_leave_after(run: Run) -> None:
    with page_for(run, PLAIN) as (page, setup):
        setup.ask('PUT', '/v1/locks/deploy?ttl=5m')
        page.run('gavel.acquire("deploy", {session: await gavel.session()})')
        setup.await_queue(1)
        assert 'leave_after' not in setup.lock()['queue'][0]


def test_a_page_that_is_left_frees_its_locks_and_its_places(run: Run) -> None:
    for fields, ttl in ((PLAIN, 15_000), (NO_WORKERS, 180_000)):
        with page_for(run, fields) as (page, setup):
            assert page.run('''
                const lock = await gavel.acquire('deploy');
                lock.signal.onabort = () => sessionStorage.loss = lock.signal.reason.message;
                gavel.acquire('deploy');
                return lock.session.ttl;''') == ttl
            setup.await_queue(1)
            page.go(page.run('return location.href') + 'src/')
            await_that('its sessions have ended', lambda: not setup.sessions(), 5)
            assert not setup.lock()['held']
            assert 'the page was unloaded' in page.run('return sessionStorage.loss')


def test_a_page_without_a_worker_keeps_its_lock_itself(run: Run) -> None:
    with page_for(run, NO_WORKERS) as (page, setup):
        token = page.run('window.lock = await gavel.acquire("deploy", {ttl: 2000}); return lock.token')
        setup.ask('PUT', '/v1/locks/timer?ttl=3s')
        await_that('a lock with a longer TTL has lapsed', lambda: not setup.lock('timer')['held'], 10)
        page.run('lock.check()')
        assert setup.lock()['holders'][0]['token'] == token
        setup.ask('DELETE', '/v1/locks/deploy?force=true&reason=test')
        await_that('it hears of the loss', lambda: page.run('return lock.signal.aborted'), 5)
