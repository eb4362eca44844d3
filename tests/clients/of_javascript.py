"""What only JavaScript has: a process that ends when nothing is left to do, types, and pages."""
import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from asking import await_that
from checkout import ROOT
from of_javascript_browser import Page, chromium, site_of
from parts import Run
from puppet import Stage
from rig import Cluster

PACKAGE = ROOT / 'clients/javascript'
TOOLS = ROOT / 'tests/lint/node_modules'
BLOCK = 'const block = (ms) => { for (const end = Date.now() + ms; Date.now() < end;); };'
ISOLATED = {'Cross-Origin-Opener-Policy': 'same-origin', 'Cross-Origin-Embedder-Policy': 'require-corp'}
NO_WORKERS = {'Content-Security-Policy': "worker-src 'none'"}
PLAIN: dict[str, str] = {}


@contextlib.contextmanager
def one_member(run: Run, *options: str) -> Iterator[Stage]:
    with Cluster(run, 1, options) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        yield Stage(cluster, 'javascript', stack)


def in_node(stage: Stage, program: str) -> subprocess.CompletedProcess[str]:
    """Within the package, where its name leads to itself."""
    start = f'import {{Gavel}} from "gavel-client"; const gavel = new Gavel(); {BLOCK}'
    return subprocess.run(
        ['node', '--input-type=module', '-e', start + program], cwd=PACKAGE, text=True, capture_output=True,
        timeout=30, env={**os.environ, 'GAVEL_ENDPOINTS': f'127.0.0.1:{stage.cluster.members[0].port}'})


def test_node_stays_for_a_wait_but_not_for_a_lock_or_a_session(run: Run) -> None:
    with one_member(run) as stage:
        stage.ask('PUT', '/v1/locks/deploy?ttl=2s')
        ran = in_node(stage, '''
            await gavel.session();
            await gavel.acquire('deploy', {ttl: 60_000, timeout: 60_000, holdAtMost: 60_000, onLost: 'exit'});
            for await (const step of gavel.watch()) break;
            console.log(Date.now() / 1000);''')
        assert (ran.returncode, ran.stderr) == (0, '') and time.time() - float(ran.stdout) < 1, ran
        assert stage.lock()['held']


def test_node_stays_for_a_block_that_waits_for_its_loss(run: Run) -> None:
    with one_member(run) as stage:
        ran = in_node(stage, '''
            const {once} = await import('node:events');
            await gavel.lock('a', {holdAtMost: 500}, ({signal}) => once(signal, 'abort'))
                .catch((error) => console.log(error.name));''')
        assert (ran.returncode, ran.stdout) == (0, 'LockLost\n'), ran


def test_a_thread_pool_that_is_full_loses_no_lock_at_a_host_name(run: Run) -> None:
    with one_member(run) as stage, tempfile.TemporaryDirectory() as folder:
        os.mkfifo(f'{folder}/pipe')
        ran = in_node(stage, f'''
            const fs = await import('node:fs');
            const named = new Gavel({{endpoints: 'localhost:{stage.cluster.members[0].port}'}});
            await named.lock('a', {{ttl: 3000}}, async () => {{
                for (let count = 0; count < 4; count++) fs.open('{folder}/pipe', () => {{}});
                await new Promise((resolve) => setTimeout(resolve, 3000));
                fs.openSync('{folder}/pipe', 'w');
            }});''')
        assert ran.returncode == 0, ran


def test_7_the_session_of_a_lock_takes_no_other_lock(run: Run) -> None:
    with one_member(run) as stage:
        ran = in_node(stage, '''
            const {session} = await gavel.acquire('a');
            await gavel.acquire('b', {session}).catch((error) => console.log(error.name));''')
        assert ran.stdout == 'TypeError\n' and not stage.lock('b')['held'], ran


def test_a_check_in_a_blocked_loop_sees_renewals_and_losses(run: Run) -> None:
    with one_member(run) as stage:
        ran = in_node(stage, '''
            const names = ['kept', 'taken'];
            const locks = await Promise.all(names.map((name) => gavel.acquire(name, {ttl: 3000})));
            await fetch(`http://${process.env.GAVEL_ENDPOINTS}/v1/locks/taken?force=true&reason=test`
                        + '&ask_first=true', {method: 'DELETE'});
            const passes = (lock) => { try { return !lock.check(); } catch { return false; } };
            block(1800);
            const early = locks.map(passes);
            block(2500);
            console.log(JSON.stringify([early, locks.map(passes)]));''')
        assert json.loads(ran.stdout) == [[True, False], [True, False]], ran


def test_a_loss_stops_the_work_or_else_the_process(run: Run) -> None:
    with one_member(run) as stage:
        ran = in_node(stage, '''
            const {setTimeout: pause} = await import('node:timers/promises');
            const options = {holdAtMost: 100, onLost: 'exit'};
            await gavel.lock('a', options, ({signal}) => pause(60_000, null, {signal}))
                .catch((error) => console.log(error.name));
            await gavel.lock('b', options, () => pause(60_000));''')
        assert (ran.returncode, ran.stdout) == (122, 'LockLost\n'), ran
        assert not stage.lock('a')['held'] and stage.lock('b')['held']


def test_a_mistake_in_a_call_is_refused_before_anything_is_sent(run: Run) -> None:
    with one_member(run) as stage:
        ran = in_node(stage, '''
            const calls = [gavel.put('a', '', {if_revision: 3}), gavel.put('a', undefined),
                           gavel.put('a', [NaN]), gavel.put('a', '', {guard: null}), gavel.lock('a', {}),
                           gavel.acquire('a', {timeout: '5s'}), gavel.acquire('a', {onLost: 'quit'}),
                           gavel.lead('a', '', {shared: true}, () => {}), gavel.put('a', {b: new Map()}),
                           gavel.put('a', '', {contentType: 'a\\nb'})];
            for (const {reason} of await Promise.allSettled(calls)) console.log(reason?.name);''')
        assert ran.stdout.split() == ['TypeError'] * 10, ran
        assert not stage.sessions() and not stage.ask('GET', '/v1/config?prefix=')['items']


def test_the_declarations_serve_a_typical_program_and_agree_with_the_code(_: Run) -> None:
    with tempfile.TemporaryDirectory() as folder:
        # tsc reads no JavaScript in node_modules, so the code is there twice.
        for place in ('node_modules/gavel-client', 'client'):
            shutil.copytree(PACKAGE, Path(folder, place))
        shutil.copy(Path(__file__).with_name('of_javascript_typical.mts'), Path(folder, 'typical.mts'))
        ran = subprocess.run([TOOLS / '.bin/tsc', '--noEmit', '--strict', '--allowJs', '--checkJs',
                              '--module', 'node16', '--typeRoots', TOOLS / '@types', 'typical.mts'],
                             cwd=folder, text=True, capture_output=True)
        assert ran.returncode == 0, ran.stdout


@contextlib.contextmanager
def page_for(run: Run, fields: dict[str, str]) -> Iterator[tuple[Page, Stage]]:
    """It has a client, `gavel`, and another origin than the member."""
    with site_of(PACKAGE, fields) as origin, one_member(run, f'--origins={origin}') as stage:
        with chromium() as page:
            page.go(origin)
            entry = json.loads((PACKAGE / 'package.json').read_text())['exports']['.']['browser']
            page.run(f'''{BLOCK}
                const {{Gavel}} = await import('{origin}/{entry}');
                const gavel = new Gavel({{endpoints: '127.0.0.1:{stage.cluster.members[0].port}'}});
                Object.assign(window, {{gavel, block}});''')
            yield page, stage


def test_a_page_keeps_its_lock_while_its_thread_is_blocked(run: Run) -> None:
    # Only an isolated page can ask at once. Another first takes its worker's messages.
    for fields, asking in ((PLAIN, 'await lock.confirm()'), (ISOLATED, 'lock.check()')):
        with page_for(run, fields) as (page, stage):
            token, stored = page.run(f'''
                return gavel.lock('deploy', {{ttl: 3000}}, async (lock) => {{
                    block(4000);
                    {asking};
                    await gavel.put('ü ?#%', new Uint8Array([0, 255]), {{guard: lock}});
                    const stored = await gavel.get('ü ?#%');
                    block(3000);
                    return [lock.token, [...stored.value]];
                }});''')
            last = stage.lock()['last_release']
            assert stored == [0, 255] and last['token'] == token and last['reason'] != 'expired', last
            assert page.run('return gavel.acquire("a/../b").catch((error) => error.code)') == 'bad-name'


def test_a_page_with_ten_waiters_starves_neither_them_nor_its_keep_alives(run: Run) -> None:
    with page_for(run, PLAIN) as (page, stage):
        page.run('''
            const fetchPlainly = fetch;
            let open = 0;
            Object.assign(window, {most: 0, served: [], seen: new Set()});
            window.fetch = (url, options) => {
                const waits = Number(/wait=(10m|20000ms)/.test(url));
                most = Math.max(most, open += waits);
                return fetchPlainly(url, options).finally(() => open -= waits);
            };
            window.first = await gavel.acquire('deploy', {ttl: 3000});
            for (const prefix of ['a', 'ab']) (async () => {
                for await (const step of gavel.watch(prefix)) if (step.changes?.length) seen.add(prefix);
            })();
            window.waiters = Array.from({length: 8}, () =>
                gavel.lock('deploy', {ttl: 6000}, (lock) => served.push(lock.session.id)));''')
        order = stage.await_queue(8)
        page.run('await gavel.put("abc", "")')
        await_that('both watches have seen it', lambda: page.run('return seen.size') == 2, 15)
        assert stage.await_queue(8) == order
        assert page.run('return first.release()')
        assert page.run('await Promise.all(waiters); return [served, most]') == [order, 3]


def test_a_page_that_takes_turns_does_not_ask_to_lose_its_place(run: Run) -> None:
    with page_for(run, PLAIN) as (page, stage):
        stage.ask('PUT', '/v1/locks/deploy?ttl=5m')
        page.run('gavel.acquire("deploy", {session: await gavel.session()})')
        stage.await_queue(1)
        assert 'leave_after' not in stage.lock()['queue'][0]


def test_a_page_that_is_left_frees_its_locks_and_its_places(run: Run) -> None:
    for fields, ttl in ((PLAIN, 15_000), (NO_WORKERS, 180_000)):
        with page_for(run, fields) as (page, stage):
            assert page.run('''
                const lock = await gavel.acquire('deploy');
                lock.signal.onabort = () => sessionStorage.loss = lock.signal.reason.message;
                gavel.acquire('deploy');
                return lock.session.ttl;''') == ttl
            stage.await_queue(1)
            page.go(page.run('return location.href') + 'src/')
            await_that('its sessions have ended', lambda: not stage.sessions(), 5)
            assert not stage.lock()['held']
            assert 'the page was left' in page.run('return sessionStorage.loss')


def test_a_page_without_a_worker_keeps_its_lock_itself(run: Run) -> None:
    with page_for(run, NO_WORKERS) as (page, stage):
        token = page.run('window.lock = await gavel.acquire("deploy", {ttl: 2000}); return lock.token')
        stage.ask('PUT', '/v1/locks/timer?ttl=3s')
        await_that('a lock with a longer TTL has lapsed', lambda: not stage.lock('timer')['held'], 10)
        page.run('lock.check()')
        assert stage.lock()['holders'][0]['token'] == token
        stage.ask('DELETE', '/v1/locks/deploy?force=true&reason=test')
        await_that('it hears of the loss', lambda: page.run('return lock.signal.aborted'), 5)
