"""These tests cover what is specific to JavaScript: process exit, callbacks, types and the fixture."""
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

from e2e.clients.driver import Setup
from e2e.clients.javascript import BLOCK, PACKAGE, one_member
from support.asking import await_that
from support.checkout import ROOT
from support.run import Run

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TOOLS = ROOT / 'tests/lint/node_modules'


def in_node(setup: Setup, program: str) -> subprocess.CompletedProcess[str]:
    """Runs the program inside the package, where the package's name resolves to itself."""
    start = f'import {{Gavel}} from "gavel-client"; const gavel = new Gavel(); {BLOCK}'
    return subprocess.run(
        ['node', '--input-type=module', '-e', start + program], cwd=PACKAGE, text=True, capture_output=True,
        timeout=30, env={**os.environ, 'GAVEL_ENDPOINTS': f'127.0.0.1:{setup.cluster.members[0].port}'})


def test_node_keeps_running_for_a_wait_but_not_for_a_lock_or_a_session(run: Run) -> None:
    with one_member(run) as setup:
        setup.ask('PUT', '/v1/locks/deploy?ttl=2s')
        ran = in_node(setup, '''
            await gavel.session();
            await gavel.acquire('deploy', {ttl: 60_000, timeout: 60_000, holdAtMost: 60_000, onLost: 'exit'});
            for await (const step of gavel.watch()) break;
            console.log(Date.now() / 1000);''')
        assert (ran.returncode, ran.stderr) == (0, '') and time.time() - float(ran.stdout) < 1, ran
        assert setup.lock()['held']


def test_node_keeps_running_for_a_block_that_waits_for_the_loss_of_its_lock(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const {once} = await import('node:events');
            await gavel.lock('a', {holdAtMost: 500}, ({signal}) => once(signal, 'abort'))
                .catch((error) => console.log(error.name));''')
        assert (ran.returncode, ran.stdout) == (0, 'LockLost\n'), ran


def test_a_full_thread_pool_loses_no_lock_when_the_endpoint_is_a_host_name(run: Run) -> None:
    with one_member(run) as setup, tempfile.TemporaryDirectory() as folder:
        os.mkfifo(f'{folder}/pipe')
        ran = in_node(setup, f'''
            const fs = await import('node:fs');
            const named = new Gavel({{endpoints: 'localhost:{setup.cluster.members[0].port}'}});
            await named.lock('a', {{ttl: 3000}}, async () => {{
                for (let count = 0; count < 4; count++) fs.open('{folder}/pipe', () => {{}});
                await new Promise((resolve) => setTimeout(resolve, 3000));
                fs.openSync('{folder}/pipe', 'w');
            }});''')
        assert ran.returncode == 0, ran


def test_7_the_session_of_a_lock_takes_no_other_lock(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const {session} = await gavel.acquire('a');
            await gavel.acquire('b', {session}).catch((error) => console.log(error.name));''')
        assert ran.stdout == 'TypeError\n' and not setup.lock('b')['held'], ran


def test_a_check_in_a_blocked_loop_sees_renewals_and_losses(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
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
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const {setTimeout: pause} = await import('node:timers/promises');
            const options = {holdAtMost: 100, onLost: 'exit'};
            await gavel.lock('a', options, ({signal}) => pause(60_000, null, {signal}))
                .catch((error) => console.log(error.name));
            await gavel.lock('b', options, () => pause(60_000));''')
        assert (ran.returncode, ran.stdout) == (122, 'LockLost\n'), ran
        assert not setup.lock('a')['held'] and setup.lock('b')['held']


def test_an_invalid_call_is_rejected_before_anything_is_sent(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const calls = [gavel.put('a', '', {if_revision: 3}), gavel.put('a', undefined),
                           gavel.put('a', [NaN]), gavel.put('a', '', {guard: null}), gavel.lock('a', {}),
                           gavel.acquire('a', {timeout: '5s'}), gavel.acquire('a', {onLost: 'quit'}),
                           gavel.lead('a', '', {shared: true}, () => {}), gavel.put('a', {b: new Map()}),
                           gavel.put('a', '', {contentType: 'a\\nb'}), gavel.put('a', '', {reason: 'a\\nb'}),
                           gavel.cache('a', {onChange: true}), gavel.history('a', {limit: -1}),
                           gavel.session({onLost: 'quit'}), gavel.register('a', undefined)];
            for (const {reason} of await Promise.allSettled(calls)) console.log(reason?.name);''')
        assert ran.stdout.split() == ['TypeError'] * 15, ran
        assert not setup.sessions() and not setup.ask('GET', '/v1/config?prefix=')['items']


def test_an_undefined_revision_is_unconditional_and_causes_one_warning(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, "await gavel.put('a', 0, {ifRevision: 0}); await gavel.put('a', 1)")
        assert ran.stderr == '', ran
        ran = in_node(setup, "for (const n of [2, 3]) await gavel.put('a', n, {ifRevision: undefined})")
        assert ran.stderr.count('?? 0') == 1 and setup.ask('GET', '/v1/config/a') == 3, ran


def test_a_cache_outlives_failing_callbacks_and_can_be_closed_by_one(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const cache = await gavel.cache('', {onState: console.log, onChange([{key}]) {
                if (key === 'a') throw new Error('thrown');
                return key === 'b' ? Promise.reject(new Error('rejected')) : cache.close();
            }});
            await cache.waitFor(await gavel.put('a', ''));
            const earlier = cache.snapshot();
            for (const key of 'bcd') await gavel.put(key, '');
            await cache.waitFor(cache.revision + 1000).catch((error) => console.log(error.code));
            const keysOf = (view) => [...view].map(({key}) => key).join('');
            console.log(keysOf(earlier), keysOf(cache.snapshot()));''')
        assert (ran.returncode, ran.stdout.split()) == (0, ['stopped', 'cancelled', 'a', 'abc']), ran
        assert 'thrown' in ran.stderr and 'rejected' in ran.stderr


def test_a_blocked_loop_sees_its_cache_stale_and_its_session_lost(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const cache = await gavel.cache('', {onState(state) {
                console.log(state);
                if (state === 'ready') cache.close();
            }});
            const [kept, ended] = [await gavel.session({ttl: 3000}), await gavel.session({ttl: 3000})];
            await fetch(`http://${process.env.GAVEL_ENDPOINTS}/v1/sessions/${ended.id}`, {method: 'DELETE'});
            Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4600);
            console.log(cache.state, kept.lost, ended.lost);''')
        assert ran.stdout.splitlines() == ['stale false true', 'stale', 'ready', 'stopped'], ran


def test_caches_stay_ready_when_waiters_use_all_connections_of_a_browser(run: Run) -> None:
    with one_member(run) as setup:
        setup.ask('PUT', '/v1/locks/deploy?ttl=1m')
        ran = in_node(setup, '''
            const browser = await import('./src/browser/index.js'), fetchPlainly = fetch;
            let open = 0, most = 0, polls = 0;
            globalThis.fetch = (url, options) => {
                const waits = Number(/wait=[1-9]/.test(url));
                most = Math.max(most, open += waits);
                polls += url.includes('since=');
                return fetchPlainly(url, options).finally(() => open -= waits);
            };
            const page = new browser.Gavel({endpoints: process.env.GAVEL_ENDPOINTS}), states = [];
            const caches = await Promise.all([...'abcde'].map(
                (prefix) => page.cache(prefix, {onState: (state) => states.push(state)})));
            await Promise.allSettled([...'abcd'].map(() => page.acquire('deploy', {timeout: 6000})));
            await caches[0].waitFor(await page.put('a', ''), {timeout: 3000});
            const refusal = await page.cache('a', {file: 'a.json'}).catch((error) => error.name);
            console.log(JSON.stringify([states, most, polls < 60, refusal]));
            process.exit();''')
        assert json.loads(ran.stdout) == [[], 3, True, 'TypeError'], ran


def test_the_fixture_starts_an_isolated_member_and_removes_it(run: Run, tmp_path: Path) -> None:
    def with_fixture(program: str, gaveld: Path) -> subprocess.CompletedProcess[str]:
        start = 'import {startMember} from "gavel-client/testing";'
        return subprocess.run(
            ['node', '--input-type=module', '-e', start + program], cwd=PACKAGE, text=True, timeout=60,
            capture_output=True, env={**os.environ, 'GAVELD': str(gaveld), 'TMPDIR': str(tmp_path),
                                      'GAVELD_ALPHA': 'invalid', 'GAVEL_TOKEN_FILE': str(tmp_path / 'none')})

    ran = with_fixture('''
        const [stopped, forgotten] = await Promise.all([startMember(), startMember()]);
        await stopped.client().put('a', 'v');
        const found = await Promise.all([stopped, forgotten].map((member) => member.client().get('a')));
        await stopped.stop();
        const {existsSync} = await import('node:fs');
        const isRunning = existsSync(`/proc/${stopped.pid}`);
        console.log(JSON.stringify([found.map(Boolean), isRunning, forgotten.endpoint]));
        ''', run.programs / 'gaveld')
    assert ran.returncode == 0, ran
    found, is_running, endpoint = json.loads(ran.stdout)
    assert (found, is_running) == ([True, False], False)

    def is_closed() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(('127.0.0.1', int(endpoint.rpartition(':')[2]))) != 0

    await_that('the forgotten member has exited', is_closed, 5)
    ran = with_fixture('await startMember();', tmp_path / 'missing')
    assert ran.returncode == 1 and 'GAVELD' in ran.stderr and not list(tmp_path.iterdir()), ran


def test_the_reference_is_current_and_needs_a_comment_for_each_name(tmp_path: Path) -> None:
    def check() -> subprocess.CompletedProcess[str]:
        return subprocess.run([copy / 'reference', '--check'], text=True, capture_output=True, timeout=60)

    copy = shutil.copytree(PACKAGE, tmp_path / 'clients/javascript')
    for folder in ('docs', 'tests'):
        (tmp_path / folder).symlink_to(ROOT / folder)
    assert (ran := check()).returncode == 0, ran
    for addition, complaint in (('/** New. */ export type Added = 1;', 'outdated'),
                                ('export type Added = 1;', 'Added has no doc comment')):
        (copy / 'testing.d.ts').write_text((PACKAGE / 'testing.d.ts').read_text() + addition)
        assert (ran := check()).returncode == 1 and complaint in ran.stderr, ran


def test_the_declarations_compile_a_typical_program_and_match_the_code() -> None:
    with tempfile.TemporaryDirectory() as folder:
        # tsc reads no JavaScript in node_modules, so the package is copied twice.
        for place in ('node_modules/gavel-client', 'client'):
            shutil.copytree(PACKAGE, Path(folder, place))
        shutil.copy(Path(__file__).with_name('typical.mts'), Path(folder, 'typical.mts'))
        ran = subprocess.run([TOOLS / '.bin/tsc', '--noEmit', '--strict', '--allowJs', '--checkJs',
                              '--module', 'node16', '--typeRoots', TOOLS / '@types', 'typical.mts'],
                             cwd=folder, text=True, capture_output=True)
        assert ran.returncode == 0, ran.stdout
