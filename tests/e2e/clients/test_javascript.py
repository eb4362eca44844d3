"""These tests cover what is specific to JavaScript: a process that exits when it is idle, and types."""
import json
import os
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

from e2e.clients.driver import Setup
from e2e.clients.javascript import BLOCK, PACKAGE, one_member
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
                           gavel.put('a', '', {contentType: 'a\\nb'})];
            for (const {reason} of await Promise.allSettled(calls)) console.log(reason?.name);''')
        assert ran.stdout.split() == ['TypeError'] * 10, ran
        assert not setup.sessions() and not setup.ask('GET', '/v1/config?prefix=')['items']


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
