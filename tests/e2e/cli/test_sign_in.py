"""gavel signs in with a JWT by itself, and long-running commands outlive their access tokens."""
import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster
from support.asking import await_that
from support.jwt import JwtIssuer
from support.run import Run
from support.user_environment import Terminal, UserEnvironment


def register_issuer(cluster: AccessCluster, token_ttl: str = '15m') -> JwtIssuer:
    """Lets the file `jwt` sign in as `app`, an identity that has no other credential."""
    cluster.deny_by_default()
    cluster.allow('app', ALL_KEYS, ALL_LOCKS, {'members': 'read'})
    cluster.gavel('sudo identity set app --policy app')
    issuer = JwtIssuer(cluster.folder)
    issuer.write_jwks(cluster.folder / 'jwks.json')
    issuer.write_jwt(cluster.folder / 'jwt')
    cluster.gavel(f'sudo issuer set ci --issuer {issuer.issuer} --audience gavel --keys jwks.json '
                  f'--rule app:sub=work* --token-ttl {token_ttl}')
    return issuer


@contextmanager
def running(cluster: AccessCluster, *words: str) -> Iterator['subprocess.Popen[str]']:
    with subprocess.Popen(['gavel', *words], env={**cluster.environment(), 'GAVEL_JWT_FILE': 'jwt'},
                          cwd=cluster.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def await_expiries(cluster: AccessCluster, count: int) -> None:
    """Waits until this many tokens from sign-in have come and gone."""
    seen: set[str] = set()

    def have_expired() -> bool:
        tokens = cluster.root.call('GET', 'access/tokens')['tokens']
        alive = {each['id'] for each in tokens if 'issuer' in each}
        seen.update(alive)
        return len(seen - alive) >= count

    await_that(f'{count} tokens expire', have_expired)


@pytest.mark.smoke
def test_commands_sign_in_from_a_file_and_share_one_token(run: Run) -> None:
    with AccessCluster(run) as cluster:
        issuer = register_issuer(cluster)
        cluster.gavel('--jwt-file jwt put a 1')
        assert cluster.gavel('lock a -- gavel get a', GAVEL_JWT_FILE='jwt') == '1'
        assert cluster.gavel('--jwt-file jwt access status -o value') == 'app\n'
        assert len(json.loads(cluster.gavel('--jwt-file jwt status -o json'))) == 3
        assert cluster.gavel('__complete fish get a', GAVEL_JWT_FILE='jwt') == 'a\n'
        heading, token = cluster.gavel('sudo token ls').splitlines()
        assert (heading.split()[-2:], token.split()[-2:]) == (['ISSUER', 'SUBJECT'], ['ci', 'workload'])

        inherited = cluster.gavel('--jwt-file jwt lock a -- env')
        assert 'gavel_' not in inherited and 'JWT' not in inherited and 'GAVEL_TOKEN_FILE=' in inherited

        issuer.write_jwt(cluster.folder / 'foreign', {'aud': 'vault'})
        refusal = cluster.gavel('--jwt-file foreign --exit-codes distinct put a 2', 117)
        assert 'invalid-jwt' in refusal and (cluster.folder / 'foreign').read_text()[-20:] not in refusal
        assert 'renewed automatically' in cluster.gavel('--jwt-file jwt token rotate', 125)


def test_an_issuers_keys_rotate_without_a_change_to_its_other_settings(run: Run) -> None:
    with AccessCluster(run) as cluster:
        issuer = register_issuer(cluster, '20m')
        cluster.gavel('--jwt-file jwt ls')
        issuer.add_key()
        issuer.write_jwt(cluster.folder / 'next')
        cluster.gavel('--jwt-file next ls', 125)
        cluster.gavel('sudo issuer set ci --keys -', typed=json.dumps(issuer.jwks()))
        cluster.gavel('--jwt-file next ls')
        assert len(cluster.gavel('sudo token ls -o value').split()) == 2
        assert cluster.gavel('sudo issuer ls').splitlines()[1].split() == [
            'ci', issuer.issuer, 'gavel', '2', '1200s', 'app:sub=work*']
        assert cluster.gavel('sudo issuer set ci --file -', typed=cluster.gavel('sudo issuer get ci'))

        assert 'issuer-not-found' in cluster.gavel('sudo issuer set cj --rule app:sub=x', 125)
        cluster.gavel('sudo issuer set ci --rule ${/pod/team}:/pod/team=a*')
        issuer.write_jwt(cluster.folder / 'nested', {'pod': {'team': 'app'}})
        assert cluster.gavel('--jwt-file nested access status -o value') == 'app\n'
        cluster.gavel('sudo issuer rm ci')
        assert 'invalid-jwt' in cluster.gavel('--jwt-file nested ls', 125)
        assert 'issuer-not-found' in cluster.gavel('sudo issuer get ci', 125)


def test_login_saves_the_name_of_the_jwt_file_and_a_locked_command_uses_it(run: Run) -> None:
    with AccessCluster(run) as cluster:
        register_issuer(cluster)
        endpoints = cluster.environment()['GAVEL_ENDPOINTS']
        cluster.gavel(f'login prod --endpoints {endpoints} --jwt-file jwks.json', 125)
        assert not (cluster.folder / 'config').exists()
        assert 'as app' in cluster.gavel(f'login prod --endpoints {endpoints} --jwt-file jwt')
        assert sorted(os.listdir(cluster.folder / 'config/gavel')) == ['config.toml', 'fingerprints']
        assert cluster.gavel('login prod -o value') == 'app\n'
        cluster.gavel('--cluster prod lock a -- gavel put --guard a 1', GAVEL_ENDPOINTS='')
        assert 'remove its jwt-file' in cluster.gavel('login prod --token-file jwt', 125)


# A lock renews its token with a keep-alive, so its TTL must not exceed the token's.
@pytest.mark.parametrize('parent, token_ttl', [('lock a --ttl 6s --', '6s'),
                                               ('watch k --snapshot --count 1 --exec', '3s')])
def test_a_command_uses_its_parents_sign_in_across_expiries(run: Run, parent: str, token_ttl: str) -> None:
    with AccessCluster(run, 1) as cluster:
        register_issuer(cluster, token_ttl)
        cluster.root.call('PUT', 'config/k', 'first')
        job = 'echo begun; cd /; until [ -e "$OLDPWD/go" ]; do sleep 0.1; done; gavel put k 2'
        with running(cluster, *parent.split(), 'sh', '-c', job) as process:
            assert process.stdout and process.stdout.readline() == 'begun\n'
            await_expiries(cluster, 2)
            (cluster.folder / 'jwt').unlink()
            (cluster.folder / 'go').touch()
            assert process.wait(20) == 0, process.communicate()


def test_a_holder_keeps_its_lock_and_a_waiter_its_place_across_expiries(run: Run) -> None:
    with AccessCluster(run) as cluster:
        issuer = register_issuer(cluster, '3s')

        def lock() -> dict[str, list[str]]:
            shown = cluster.root.call('GET', 'locks/a')
            return {part: [each['session'] for each in shown[part]] for part in ('holders', 'queue')}

        with running(cluster, 'lock', 'a', '--ttl', '6s', '--', 'cat') as holder:
            await_that('the lock is held', lambda: lock()['holders'])
            with running(cluster, 'lock', 'a', '--', 'echo', 'granted') as waiter:
                await_that('the waiter is queued', lambda: lock()['queue'])
                # This one has a permanent token, so it would move up if the waiter queued again.
                (cluster.folder / 'token').write_text(cluster.enrol('other', ALL_LOCKS).token)
                with running(cluster, '--token-file', 'token', 'lock', 'a', '--', 'true') as last:
                    await_that('both are queued', lambda: len(lock()['queue']) == 2)
                    before = lock()
                    await_expiries(cluster, 2)
                    issuer.write_jwt(cluster.folder / 'jwt')
                    await_expiries(cluster, 2)
                    assert lock() == before

                    assert holder.communicate(timeout=60) == ('', '') and holder.returncode == 0
                    assert waiter.communicate(timeout=60)[0] == 'granted\n' and waiter.returncode == 0
                    assert last.wait(60) == 0


def test_watch_wait_and_top_continue_across_expiries(run: Run) -> None:
    with AccessCluster(run) as cluster, UserEnvironment(run) as user:
        register_issuer(cluster, '2s')
        cluster.root.call('PUT', 'config/n', 0)
        top = Terminal(user, 'gavel', 'top', '--interval', '200ms', '--jwt-file', str(cluster.folder / 'jwt'),
                       '--endpoints', cluster.environment()['GAVEL_ENDPOINTS'])
        with (running(cluster, 'watch', 'n', '--snapshot', '--count', '4', '-o', 'value') as watch,
              running(cluster, 'wait', 'key', 'n', '--value', '3') as wait):
            assert watch.stdout and watch.stdout.readline() == '0\n'
            for number in 1, 2, 3:
                await_expiries(cluster, 1)
                assert b'denied access' not in top.shown() and b'responding' not in top.shown()
                cluster.root.call('PUT', 'config/n', number)
            assert watch.communicate(timeout=60) == ('1\n2\n3\n', '') and watch.returncode == 0
            assert wait.communicate(timeout=60) == ('', '') and wait.returncode == 0
        top.unread = b''
        top.expect('leader')


def test_a_holder_and_a_watch_renew_their_tokens_after_the_leader_has_failed(run: Run) -> None:
    with AccessCluster(run) as cluster:
        register_issuer(cluster, '3s')
        cluster.root.call('PUT', 'config/n', 0)
        # Both commands start at the first endpoint.
        cluster.members = sorted(cluster.members, key=lambda each: cluster.status(each)['role'] != 'leader')
        with (running(cluster, 'lock', 'a', '--', 'sh', '-c', 'echo; exec cat') as holder,
              running(cluster, 'watch', 'n', '--snapshot', '--count', '2', '-o', 'value') as watch):
            assert holder.stdout and holder.stdout.readline()
            assert watch.stdout and watch.stdout.readline() == '0\n'
            cluster.members.pop(0).kill()
            await_that('a member leads', lambda: cluster.root.ask('PUT', 'config/led', 1).ok)
            await_expiries(cluster, 2)
            cluster.root.call('PUT', 'config/n', 1)
            assert watch.communicate(timeout=60)[0] == '1\n'
            holder.communicate(timeout=60)
            assert holder.returncode == 0


def test_a_watch_exits_when_its_jwt_can_no_longer_sign_in(run: Run) -> None:
    with AccessCluster(run) as cluster:
        register_issuer(cluster)
        cluster.root.call('PUT', 'config/n', 0)
        with running(cluster, 'watch', 'n', '--snapshot') as watch:
            assert watch.stdout and watch.stdout.readline()
            cluster.gavel('sudo issuer rm ci')
            assert 'invalid-jwt' in watch.communicate(timeout=60)[1] and watch.returncode == 125
