"""gavel manages access control, and reads its access token from a file."""
import json
import stat
import subprocess

import pytest

from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster, socket_of
from support.asking import await_that
from support.run import Run


@pytest.mark.smoke
def test_an_administrator_grants_permissions_and_gets_each_decision_explained(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        for line in ('policy set deployers --config app/=read,write --locks deploy/=acquire',
                     'identity set ci --policy deployers', 'identity set ci --limit rate=100',
                     'token create ci --file ci.token'):
            cluster.gavel(f'sudo {line}')
        assert stat.S_IMODE((cluster.folder / 'ci.token').stat().st_mode) == 0o600
        assert 'yes: policy deployers' in cluster.gavel('sudo access can ci write app/a')
        assert 'no: ci lacks' in cluster.gavel('sudo access can ci break deploy/web', 1)
        for line in 'put app/a 1', 'lock deploy/web -- gavel get app/a':
            cluster.gavel(line, GAVEL_TOKEN_FILE='ci.token')
        assert 'lacks the permission write' in cluster.gavel('put b 1', 125, GAVEL_TOKEN_FILE='ci.token')
        assert 'omits entries' in cluster.gavel('--token-file ci.token ls')
        completing = [str(run.programs / 'gavel'), '__complete', 'bash', ' ', 'gavel get app/']
        assert b'app/a' in subprocess.check_output(completing, env={
            **cluster.environment(), 'GAVEL_TOKEN_FILE': str(cluster.folder / 'ci.token')})
        assert 'permission to read the member list' in cluster.gavel('doctor', 125)
        told = cluster.gavel('sudo doctor -o json')
        assert 'not-asked' in told and 'member-unreachable' not in told
        assert 'no access token' in cluster.gavel('get app/a', 125)
        assert 'ci' in cluster.gavel('sudo policy rm deployers', 125)
        assert cluster.gavel('sudo token create ci --file -').startswith('gavel_')


def test_status_and_top_report_access_control(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        def last_column() -> list[str]:
            return [line.split()[-1] for line in cluster.gavel('sudo status -o table').splitlines()[:2]]

        cluster.start()
        assert 'ACCESS' not in last_column() and 'denied' not in cluster.gavel('sudo top -o table')
        cluster.enable_access()
        assert last_column() == ['ACCESS', 'open']
        for _ in range(2):
            assert 'no clients in the last' in cluster.gavel('sudo access status')
        cluster.restrict_anonymous()
        assert last_column() == ['ACCESS', 'on']
        for _ in range(3):
            assert cluster.anonymous.ask('GET', 'config').status == 403
        assert ' 3 denied' in (told := cluster.gavel('sudo top -o table')), told
        # top polls twice, but tries the port without a token only once.
        port = cluster.environment()['GAVEL_ENDPOINTS']
        assert json.loads(cluster.gavel(f'sudo --endpoint {port} top -o json'))['refusals'] == 4
        assert cluster.status(cluster.members[0])['access']['refusals'] == 4


def test_a_token_file_is_read_as_utf_8_and_no_message_holds_a_token(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        token, file = cluster.enrol('app', ALL_KEYS).token, cluster.folder / 'token'
        for encoding in 'utf-8', 'utf-8-sig':
            file.write_bytes(f' {token} \r\n\r\n'.encode(encoding))
            cluster.gavel('--token-file token ls')
        file.write_text(token, 'utf-16')
        assert 'is not UTF-8 text' in cluster.gavel('--token-file token ls', 125)
        secret = token.split('_')[2]
        for text in '', token[:-1], f'{token}\n{token}', 2_000_000 * 'x':
            file.write_text(text)
            assert secret[:-1] not in cluster.gavel('--token-file token ls', 125)
        assert secret not in cluster.gavel(f'--token-file {token} ls', 125)
        file.write_text(token)
        assert 'plain' in cluster.gavel('--token-file token --endpoint http://gavel.invalid:1 ls', 125)


def test_a_held_lock_outlives_the_rotation_of_its_token(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        old, file = cluster.enrol('app', ALL_LOCKS), cluster.folder / 'token'
        file.write_text(old.token)
        with subprocess.Popen(['gavel', 'lock', 'a', '--ttl', '3s', '--', 'sh', '-c', 'echo; exec cat'],
                              env={**cluster.environment(), 'GAVEL_TOKEN_FILE': str(file)},
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            assert holder.stdout and holder.stdout.readline()
            new = cluster.token_for('app')
            (cluster.folder / 'next').write_text(new.token)
            (cluster.folder / 'next').replace(file)
            cluster.revoke(old)
            await_that('the new one is used',
                       lambda: 'used_at' in cluster.root.call('GET', 'access/tokens')['tokens'][0])
            assert new.ask('PUT', 'locks/a?ttl=1m&wait=5s').status == 409
            holder.communicate(timeout=60)
        assert holder.returncode == 0


def test_a_lock_that_the_new_token_cannot_release_is_reported(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        for lock, rule in ('a', ALL_LOCKS), ('b', ALL_KEYS):
            (cluster.folder / 'own').write_text(cluster.enrol('own', ALL_LOCKS).token)
            (cluster.folder / 'other').write_text(cluster.enrol('other', rule).token)
            assert 'could not end' in cluster.gavel(f'--token-file own lock {lock} --ttl 1m -- mv other own')


def test_login_keeps_a_token_for_its_own_cluster_only(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        token, endpoint = cluster.enrol('app', ALL_KEYS).token, cluster.environment()['GAVEL_ENDPOINTS']
        cluster.gavel(f'--endpoint {endpoint} login prod', 125, token[:-4] + '0000', GAVEL_ENDPOINTS='')
        assert not (cluster.folder / 'config').exists()
        assert 'as app' in cluster.gavel(f'--endpoint {endpoint} login prod', 0, token, GAVEL_ENDPOINTS='')
        cluster.gavel('--cluster prod put a 1', GAVEL_ENDPOINTS='')
        cluster.gavel(f'--endpoint {endpoint} get a', 125, GAVEL_ENDPOINTS='', GAVEL_CLUSTER='prod')


def test_a_watch_reports_that_it_is_partial_and_shows_no_hidden_key_as_deleted(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        (cluster.folder / 'token').write_text(cluster.enrol('app', {'config': 'a', 'allow': ['read']}).token)
        for key in 'a', 'b':
            cluster.root.call('PUT', f'config/{key}', 1)
        with subprocess.Popen('timeout 60 gavel --token-file token watch "" --snapshot --count=3 -o jsonl',
                              shell=True, env=cluster.environment(), cwd=cluster.folder,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as watch:
            assert watch.stdout and 'omits entries' in watch.stdout.readline()
            assert '"a"' in watch.stdout.readline() and 'bookmark' in watch.stdout.readline()
            cluster.allow('app', {'config': 'b', 'allow': ['read']})
            assert 'permissions on the watched' in watch.stdout.readline()
            assert '"b"' in watch.stdout.readline()
            assert 'bookmark' in watch.stdout.readline()
            cluster.root.call('DELETE', 'config/a')
            cluster.allow('app', {'config': 'a', 'allow': ['read']})
            rest = [each for each in watch.stdout if 'delete' in each]
            assert len(rest) == 1 and '"a"' in rest[0], rest


def test_a_command_is_stopped_at_the_next_keep_alive_after_its_identity_loses_access(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        (cluster.folder / 'token').write_text(cluster.enrol('app', ALL_LOCKS).token)
        (cluster.folder / 'job').write_text(
            'unset GAVEL_TOKEN_FILE\n'
            f'gavel --endpoint unix:{socket_of(cluster.members[0])} identity set app --no-policies --now\n'
            'sleep 60')
        told = cluster.gavel('--token-file token lock a --ttl 6s -- sh job', 122)
        assert 'at risk' not in told and 'could not end' not in told, told


def test_a_holder_that_has_lost_its_permission_still_detects_a_broken_lock(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        (cluster.folder / 'token').write_text(cluster.enrol('app', ALL_LOCKS).token)
        sudo = f'env -u GAVEL_TOKEN_FILE gavel --endpoint unix:{socket_of(cluster.members[0])}'
        (cluster.folder / 'job').write_text(
            f'{sudo} identity set app --no-policies && {sudo} locks break a --reason hangs --immediately')
        cluster.gavel('--token-file token lock a -- sh job', 122)


def test_use_is_shown_against_the_limits_of_policies_and_identities(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        for line in ('policy set team --locks ${identity}/=acquire --limit locks=1 --limit sessions=5',
                     'policy set team --limit tokens=3', 'identity set red --policy team --limit sessions=9'):
            cluster.gavel(f'sudo {line}')
        red = cluster.token_for('red')
        (cluster.folder / 'token').write_text(red.token)
        red.call('PUT', 'locks/red/a?ttl=10m')

        assert 'limit-reached' in cluster.gavel('--token-file token lock red/b --no-wait -- true', 125)
        in_effect = 'locks=1/1,sessions=1/9,tokens=1/3'
        assert in_effect in cluster.gavel('sudo identity ls')
        assert in_effect in cluster.gavel('--token-file token access status')
        assert '${identity}/=acquire; limits locks=1,sessions=5,tokens=3' in cluster.gavel('sudo policy ls')
        rows = [line.split() for line in cluster.gavel('sudo identity usage red').splitlines()]
        assert ['locks', '1', '1'] in rows and ['waits', '0', 'none'] in rows


def test_blanks_around_the_name_of_a_rule_are_dropped(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.enable_access()
        subprocess.run(['gavel', '--endpoint', f'unix:{socket_of(cluster.members[0])}',
                        'policy', 'set', 'readers', '--config', 'app/ = read'],
                       env=cluster.environment(), check=True, timeout=60)
        cluster.gavel('sudo identity set ann --policy readers')
        cluster.gavel('sudo access can ann read app/db')
        assert 'quotes' in cluster.gavel('sudo policy set readers --config "app/"=read', 2)


def test_a_new_token_replaces_neither_a_foreign_file_nor_the_callers_own_token(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        cluster.enrol('app', ALL_KEYS)
        cluster.gavel('sudo policy set operators --operator')
        cluster.gavel('sudo identity set boss --policy operators')
        cluster.gavel('sudo token create boss --file own')
        (cluster.folder / 'notes').write_text('not a token')
        tokens = cluster.root.call('GET', 'access/tokens')['tokens']

        for line in ('token create app --file own', 'member invite n2 --file ./own',
                     'token create app --file notes', 'token rotate --file notes'):
            file = cluster.folder / line.split()[-1]
            before = file.read_bytes()
            assert 'did not replace' in cluster.gavel(f'--token-file own {line}', 125), line
            assert file.read_bytes() == before

        assert len(cluster.root.call('GET', 'access/tokens')['tokens']) == len(tokens)
        for _ in range(2):
            cluster.gavel('--token-file own token create app --file app')


def test_a_token_is_rotated_in_its_file_which_keeps_its_permissions(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        old, file = cluster.enrol('app', ALL_KEYS), cluster.folder / 'token'
        file.write_text(old.token)
        file.chmod(0o640)

        assert 'gavel_' not in cluster.gavel('token rotate', GAVEL_TOKEN_FILE='token')
        assert file.read_text().strip() != old.token and stat.S_IMODE(file.stat().st_mode) == 0o640
        assert old.ask('GET', 'config').ok

        cluster.gavel('--token-file token token rotate --file next --grace 0s')
        cluster.gavel('--token-file next ls')
        await_that('the old token expires',
                   lambda: len(cluster.root.call('GET', 'access/tokens')['tokens']) == 1)
        assert 'unauthenticated' in cluster.gavel('--token-file token ls', 125)
        assert cluster.gavel('--token-file next token rotate --file -').startswith('gavel_')
        assert '--token-file' in cluster.gavel('sudo token rotate', 125)
