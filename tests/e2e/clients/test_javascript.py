"""These tests cover what is specific to JavaScript: process exit, callbacks, types and the fixture."""
import contextlib
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

from e2e.clients.driver import Setup
from e2e.clients.javascript import BLOCK, PACKAGE, one_member
from support.access import ALL_LOCKS, AccessCluster
from support.asking import await_that
from support.checkout import ROOT
from support.proxy import Fault, FaultPlan, Proxy
from support.run import Run
from support.tls import TlsCluster

pytestmark = pytest.mark.unsanitized('it measures fractions of short TTLs')

TOOLS = ROOT / 'tests/lint/node_modules'


def in_node(setup: Setup, program: str) -> subprocess.CompletedProcess[str]:
    """Runs the program inside the package, where the package's name resolves to itself."""
    start = f'import {{Gavel}} from "gavel-client"; const gavel = new Gavel(); {BLOCK}'
    return subprocess.run(
        ['node', '--input-type=module', '-e', start + program], cwd=PACKAGE, text=True, capture_output=True,
        timeout=30, env={**os.environ, 'GAVEL_ENDPOINTS': f'127.0.0.1:{setup.cluster.members[0].port}'})


def test_node_keeps_running_for_a_wait_but_not_for_a_lock_a_session_or_a_registration(run: Run) -> None:
    with one_member(run) as setup:
        setup.ask('PUT', '/v1/locks/deploy?ttl=2s')
        ran = in_node(setup, '''
            await gavel.session();
            await gavel.register('key', 'value');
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
            const options = {holdAtMost: 100, ttl: 10_000};
            await gavel.lock('a', options, ({signal}) => pause(60_000, null, {signal}))
                .catch((error) => console.log(error.name));
            await gavel.lock('b', options, () => pause(60_000));''')
        assert (ran.returncode, ran.stdout) == (122, 'LockLost\n'), ran
        assert not setup.lock('a')['held'] and setup.lock('b')['held']


@pytest.mark.parametrize('work', ['for (;;);', 'for (;;) spawnSync("sleep", ["60"]);'])
def test_a_block_that_never_yields_exits_with_122_before_its_lock_passes_on(run: Run, work: str) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, f'''
            const {{spawnSync}} = await import('node:child_process');
            await gavel.lock('a', {{ttl: 10_000}}, async () => {{
                await fetch(`http://${{process.env.GAVEL_ENDPOINTS}}/v1/locks/a?force=true&author=ada`
                            + '&reason=stuck', {{method: 'DELETE'}});
                {work}
            }});''')
        assert ran.returncode == 122 and setup.lock('a')['held'], ran
        assert all(word in ran.stderr for word in ('ada', 'stuck', 'onLost')), ran


def test_a_block_in_a_worker_thread_ends_the_process(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const {Worker} = await import('node:worker_threads');
            new Worker(`import('${process.cwd()}/src/node/index.js').then(({Gavel}) =>
                new Gavel().lock('a', {ttl: 10_000, holdAtMost: 100}, () => { for (;;); }))`,
                       {eval: true, execArgv: []});''')
        assert ran.returncode == 122 and setup.lock('a')['held'], ran


def test_a_check_in_a_blocked_loop_says_who_asked_for_the_lock_and_why(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            await gavel.lock('a', {ttl: 5000}, async (lock) => {
                await fetch(`http://${process.env.GAVEL_ENDPOINTS}/v1/locks/a?force=true&author=ada`
                            + '&reason=gr%C3%BCn', {method: 'DELETE'});
                for (;;) lock.check();
            }).catch((error) => console.log(error.message));''')
        assert ran.returncode == 0 and 'ada' in ran.stdout and 'grün' in ran.stdout, ran
        assert not setup.lock('a')['held']


def test_a_lock_is_nested_across_awaits_and_clients_but_only_while_its_block_runs(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            let later, resume;
            await gavel.lock('a', () => gavel.lock('b', async () => {
                await gavel.get('key');
                for (const client of [gavel, new Gavel()]) {
                    await client.acquire(['c', 'a']).catch((error) => console.log(error.code));
                }
                later = new Promise((resolve) => resume = resolve).then(() => gavel.lock('a', () => 'free'));
            }));
            console.log(await gavel.lock('d', () => (resume(), later)));''')
        assert ran.stdout.split() == ['deadlock', 'deadlock', 'free'], ran


def test_a_nested_shared_lock_is_a_deadlock_only_if_it_would_wait(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const nest = () => gavel.lock('a', {shared: true}, () => 'granted').catch((error) => error.code);
            await gavel.lock('a', {shared: true}, async () => {
                console.log(await nest());
                fetch(`http://${process.env.GAVEL_ENDPOINTS}/v1/locks/a?ttl=1m&wait=1m`, {method: 'PUT'});
                while ((await gavel.inspectLock('a')).queueLength === 0);
                console.log(await nest());
            });''')
        assert ran.stdout.split() == ['granted', 'deadlock'], ran


@pytest.mark.parametrize(('rest', 'code'), [('', 0), ('await new Promise(() => {});', 122),
                                            ('for (;;);', 122)])
def test_a_loss_kills_the_orphans_of_a_block_but_no_unrelated_child(run: Run, rest: str, code: int) -> None:
    ttl = 10_000 if code else 5000  # An exit that takes longer than TTL/20 is ended with SIGKILL.
    with one_member(run) as setup:
        # An orphan that survives writes to the inherited output, which this test reads to its end.
        ran = in_node(setup, f'''
            const {{spawn}} = await import('node:child_process'), {{once}} = await import('node:events');
            const unrelated = spawn('cat', {{stdio: ['pipe', 'inherit', 'inherit']}});
            await gavel.lock('a', {{ttl: {ttl}}}, async ({{signal}}) => {{
                const shell = spawn('sh', ['-c', '(echo >&2; sleep 20; echo orphan); true'],
                                    {{signal, stdio: ['ignore', 'inherit', 'pipe']}});
                await once(shell.stderr, 'data');
                fetch(`http://${{process.env.GAVEL_ENDPOINTS}}/v1/locks/a?force=true&reason=test`,
                      {{method: 'DELETE'}});
                await once(shell, 'error');
                {rest}
            }}).catch((error) => unrelated.stdin.end(error.name));''')
        assert (ran.returncode, ran.stdout) == (code, '' if code else 'LockLost'), ran


# The shell's child ignores SIGTERM and outlasts the wait of its test.
START_SHELL = '''
    const {spawn} = await import('node:child_process'), {once} = await import('node:events');
    async function startShell(options) {
        const script = 'sh -c \\'trap "" TERM; echo $$; exec sleep 20\\'; true';
        const shell = spawn('sh', ['-c', script], options);
        return [shell, Number(await once(shell.stdout, 'data'))];
    }'''


def await_exit(pid: str) -> None:
    with contextlib.suppress(ProcessLookupError), open(os.pidfd_open(int(pid))) as process:
        if not select.select([process], [], [], 10)[0]:
            signal.pidfd_send_signal(process.fileno(), signal.SIGKILL)
            pytest.fail(f'process {pid} has outlived its lock')


def test_a_block_that_throws_kills_the_trees_of_its_signalled_children_but_no_other_child(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, START_SHELL + '''
            let held, spared;
            await gavel.lock('a', async (lock) => {
                held = lock;
                spared = spawn('cat', {stdio: ['pipe', 'inherit', 'inherit']});
                const [, aborted] = await startShell({signal: lock.signal, stdio: ['ignore', 'pipe']});
                const [shell, orphan] = await startShell();
                shell.kill();  // The option timeout does this.
                await once(shell, 'exit');
                console.log(aborted, orphan);
                throw new RangeError();
            }).catch(async ({name}) => spared.stdin.end(
                `${name} ${held.signal.aborted} ${held.lost} ${await held.release()}`));
            await once(spared, 'exit');
            process.exit(process.listenerCount('SIGTERM'));''')
        aborted, orphan, *outcome = ran.stdout.split()
        await_exit(aborted)
        await_exit(orphan)
        assert (ran.returncode, ran.stderr, outcome) == (0, '', ['RangeError', 'true', 'false', 'true']), ran


def test_a_signal_during_the_last_synchronous_step_of_a_block_ends_the_program(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const {spawn} = await import('node:child_process'), {once} = await import('node:events');
            await gavel.lock('a', async () => {
                await once(spawn('cat'), 'spawn');
                process.kill(process.pid, 'SIGTERM');
            });
            await new Promise((resolve) => setTimeout(resolve, 20_000));
            process.exit(0);''')
        assert ran.returncode == -signal.SIGTERM, ran


def test_a_signal_without_a_listener_kills_the_subprocesses_of_a_block_and_then_the_program(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, START_SHELL + '''
            await gavel.lock('a', async () => {
                const [, pid] = await startShell(), handled = once(process, 'SIGHUP');
                process.kill(process.pid, 'SIGHUP');
                await handled;
                console.log(pid);
                process.kill(process.pid, 'SIGTERM');
                await new Promise(() => {});
            });''')
        assert ran.returncode == -signal.SIGTERM, ran
        await_exit(ran.stdout)


def test_a_closed_session_keeps_its_locks_until_its_blocks_have_ended(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const session = await gavel.session();
            await gavel.lock('a', {session}, () => gavel.lock('b', {session}, async ({signal}) => {
                await session.close();
                block(1000);  // This exceeds the time that work has when its lock has passed on.
                console.log(signal.aborted);
            }).catch(async () => console.log((await gavel.inspectLock('a')).holderCount)))
                .catch((error) => console.log(error.name));''')
        assert (ran.returncode, ran.stdout.split()) == (0, ['true', '1', 'LockLost']), ran
        assert not setup.sessions()


@pytest.mark.parametrize('fault', [Fault.NONE, Fault.HANG], ids=['denies', 'unreachable'])
def test_a_holder_returns_to_its_proxy_from_an_advertised_address(run: Run, fault: Fault) -> None:
    faults = FaultPlan()
    faults.inject(fault)
    with AccessCluster(run, 1) as cluster, Proxy(cluster.members[0].port, faults=faults) as advertised, \
            contextlib.ExitStack() as stack:
        cluster.members[0].set_option('advertise', f'http://127.0.0.1:{advertised.port}')
        cluster.deny_by_default()
        token = cluster.enrol('jobs', ALL_LOCKS).token
        ran = in_node(Setup(cluster, 'javascript', stack), f'''
            const {{createServer, request}} = await import('node:http');
            let leaseStart, end = 0;
            const proxy = createServer((from, to) => Date.now() < end ? to.destroy() : from.pipe(request(
                `http://${{process.env.GAVEL_ENDPOINTS}}${{from.url}}`,
                {{method: from.method, headers: {{...from.headers, authorization: 'Bearer {token}'}}}},
                (response) => response.pipe(to.writeHead(response.statusCode, response.headers)))));
            proxy.once('request', () => leaseStart = Date.now());
            await new Promise((resolve) => proxy.listen(0, '127.0.0.1', resolve));
            const behind = new Gavel({{endpoints: `127.0.0.1:${{proxy.address().port}}`}});
            await behind.lock('a', {{ttl: 6000}}, async (lock) => {{
                end = leaseStart + 3000;  // The first keep-alive is due after 2 s, the loss after 4.5 s.
                await behind.inspectLock('a');
                await new Promise((resolve) => setTimeout(resolve, 2000));
                await lock.confirm();
            }});
            process.exit();''')
        assert ran.returncode == 0 and advertised.passed_bytes, ran


def test_an_async_callback_is_awaited_before_its_next_call(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const cache = await gavel.cache('', {async onChange([{key}]) {
                if (key === 'first') await cache.waitFor(await gavel.put('second', ''));
                console.log(key);
                if (key === 'second') await cache.close();
            }});
            await gavel.put('first', '');''')
        assert ran.stdout.split() == ['first', 'second'], ran


def test_a_rejected_on_lost_is_a_warning(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const {once} = await import('node:events');
            const options = {holdAtMost: 500, onLost: () => Promise.reject(new Error('rejected'))};
            await gavel.lock('a', options, ({signal}) => once(signal, 'abort')).catch(() => {});''')
        assert ran.returncode == 0 and 'rejected' in ran.stderr, ran


def test_a_generator_is_refused_as_a_block_or_a_callback(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            function* steps() {}
            const calls = [gavel.lock('a', steps), gavel.lead('b', '', async function* () {}),
                           gavel.lock('c', () => steps()), gavel.acquire('d', {onLost: steps}),
                           gavel.cache('', {onChange: steps})];
            for (const {reason} of await Promise.allSettled(calls)) console.log(reason?.name);''')
        assert ran.stdout.split() == ['TypeError'] * 5 and not setup.sessions(), ran


def test_a_burst_of_calls_shares_its_tls_connections(run: Run) -> None:
    with TlsCluster(run, 1) as cluster:
        cluster.secure()
        cluster.start()
        program = '''
            import tls from 'node:tls';
            import {Gavel} from 'gavel-client';
            const gavel = new Gavel(), {connect} = tls;
            let connections = 0;
            tls.connect = (options) => (connections++, connect(options));
            await Promise.all(Array.from({length: 1000}, () => gavel.get('key')));
            console.log(connections);'''
        ran = subprocess.run(['node', '--input-type=module', '-e', program], cwd=PACKAGE, text=True,
                             capture_output=True, timeout=60, env={**os.environ, **cluster.environment()})
        assert ran.returncode == 0 and 0 < int(ran.stdout) <= 600, ran


def test_a_waiter_at_a_silent_member_learns_elsewhere_that_its_token_is_revoked(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        owner, waiter = cluster.enrol('owner', ALL_LOCKS), cluster.enrol('waiter', ALL_LOCKS)
        given = cluster.members[-1]
        owner.call('PUT', 'locks/a?ttl=1h')
        await_that('all are advertised', lambda: given.ask('GET', '/livez', headers={
            'Known-Endpoints': '0', **waiter.fields()}).headers.get('Gavel-Endpoints', '').count('://') == 3)
        program = '''
            import {Gavel} from 'gavel-client';
            await new Gavel().lock('a', () => {}).catch((error) => console.log(error.status));'''
        (token := cluster.folder / 'token').write_text(waiter.token)
        variables = {**os.environ, 'GAVEL_ENDPOINTS': f'127.0.0.1:{given.port}',
                     'GAVEL_TOKEN_FILE': str(token)}
        with subprocess.Popen(['node', '--input-type=module', '-e', program], cwd=PACKAGE, env=variables,
                              stdout=subprocess.PIPE, text=True) as process:
            try:
                await_that('it queues', lambda: owner.call('GET', 'locks/a')['queue_length'] == 1)
                given.send(signal.SIGSTOP)
                await_that('it is revoked', lambda: cluster.root.ask(
                    'DELETE', f'access/tokens/{waiter.token_id}').status in (200, 404))
                assert process.communicate(timeout=80)[0] == '401\n'
            finally:
                process.kill()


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


def test_an_undefined_or_empty_argument_never_selects_the_widest_meaning(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const {rejects} = await import('node:assert'), put = {key: 'a', value: 2};
            await gavel.put('a', 1);
            for (const call of [
                ...['ifRevision', 'guard', 'session'].map((it) => () => gavel.put('a', 2, {[it]: undefined})),
                ...['ifRevision', 'guard'].map((it) => () => gavel.delete('a', {[it]: undefined})),
                ...['token', 'tokenFile', 'jwtFile', 'ca', 'cert'].map((it) => () => new Gavel({[it]: ''})),
                () => gavel.delete('a', {recursive: 'false'}),
                () => gavel.transact([], [{put}], [], {guard: undefined}),
                () => gavel.transact([{key: 'a', exists: true, revision: undefined}], [{put}]),
                () => gavel.transact([], [{put: {...put, session: undefined}}]),
                () => gavel.entries(undefined).next(), () => gavel.watch(undefined).next(),
                () => gavel.acquire('a', {timeout: -1}),
            ]) await rejects(async () => call(), TypeError, String(call));''')
        assert ran.returncode == 0 and setup.ask('GET', '/v1/config/a') == 1, ran


def test_a_caller_cannot_change_the_bytes_in_a_cache(run: Run) -> None:
    with one_member(run) as setup:
        ran = in_node(setup, '''
            const cache = await gavel.cache('', {onChange: ([{entry}]) => entry.value.fill(0x30)});
            await cache.waitFor(await gavel.put('a', 'secret'));
            const snapshot = cache.snapshot();
            for (const entry of [cache.get('a'), snapshot.get('a'), ...snapshot]) entry.value.fill(0x30);
            console.log(cache.get('a').text(), snapshot.get('a').text());
            await cache.close();''')
        assert ran.stdout.split() == ['secret', 'secret'], ran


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
            let open = 0, most = 0, polls = 0, streams = 0;
            globalThis.fetch = (url, options) => {
                // The stream stays open to the end.
                const waits = Number(/wait=[1-9]/.test(url)), isStream = url.includes('watch?since=');
                most = Math.max(most, (open += waits) + (streams ||= isStream));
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


def test_the_keep_alives_of_many_sessions_share_requests(run: Run) -> None:
    with one_member(run) as setup:
        driver = setup.driver()
        assert 'error' not in driver.ask('many', prefix='lock', count=50, ttl=9)
        sent: list[bytes] = []

        def record(request: bytes) -> Fault:
            sent.append(request)
            return Fault.NONE

        driver.faults.choose = record
        await_that('each session is renewed', lambda: sum(each.count(b'/keepalive') for each in sent) >= 50)
        assert any(each.count(b'/keepalive') > 1 for each in sent)
        assert driver.ask('count_held')['count'] == 50


@pytest.mark.untimed
def test_the_units_pass_without_a_member(run: Run) -> None:
    ran = subprocess.run(['node', Path(__file__).with_name('javascript_units.mjs')], capture_output=True,
                         text=True, timeout=60,
                         env={**os.environ, 'GAVEL_SEED': str(run.chance.getrandbits(30))})
    assert ran.returncode == 0, ran.stdout + ran.stderr


@pytest.mark.untimed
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


@pytest.mark.untimed
def test_the_declarations_compile_a_typical_program_and_match_the_code() -> None:
    with tempfile.TemporaryDirectory() as folder:
        # tsc reads no JavaScript in node_modules, so the package is copied twice.
        for place in ('node_modules/gavel-client', 'client'):
            shutil.copytree(PACKAGE, Path(folder, place))
        shutil.copy(Path(__file__).with_name('typical.mts'), Path(folder, 'typical.mts'))
        ran = subprocess.run([TOOLS / '.bin/tsc', '--noEmit', '--strict', '--allowJs', '--checkJs',
                              '--module', 'nodenext', '--typeRoots', TOOLS / '@types', '--types', 'node',
                              'typical.mts'],
                             cwd=folder, text=True, capture_output=True)
        assert ran.returncode == 0, ran.stdout
