"""A tree of keys is spelt `app/`, and a command on keys that did nothing does not report success."""
import json
import subprocess
from collections.abc import Iterator

import pytest

from support.access import AccessCluster
from support.run import Run


@pytest.fixture
def cluster(run: Run) -> Iterator[AccessCluster]:
    with AccessCluster(run, 1) as started:
        started.start()
        yield started


def put(cluster: AccessCluster, key: str, value: object, query: str = '') -> int:
    return int(cluster.root.call('PUT', f'/v1/config/{key}{query}', value)['revision'])


def stored(cluster: AccessCluster) -> dict[str, object]:
    items = cluster.root.call('GET', '/v1/config?values=base64')['items']
    return {item['key']: cluster.root.call('GET', f'/v1/config/{item["key"]}') for item in items}


def refusal(cluster: AccessCluster, method: str, target: str, body: object = None) -> tuple[int, str]:
    answer = cluster.root.ask(method, target, body)
    return answer.status, answer.json().get('code')


@pytest.mark.smoke
def test_a_name_that_matches_nothing_fails(cluster: AccessCluster) -> None:
    first = put(cluster, 'prod/db', [1])
    put(cluster, 'prod/db', [2])
    for line in (f'rollback prod --to {first}', f'rollback prdo/ --to {first}',
                 f'rollback prod/* --to {first}', f'rollback prod/ --except prod/bd --to {first}',
                 f'diff prod --from {first}', 'history prod/bd --erase', 'rm -r prdo/', 'rm prod'):
        assert 'key-not-found' in cluster.gavel(line, 125), line
    assert "'prod/'" in cluster.gavel(f'rollback prod --to {first}', 125)
    assert stored(cluster) == {'prod/db': [2]}
    assert '1 restored' in cluster.gavel(f'rollback prod/ --to {first}')
    assert 'nothing to roll back' in cluster.gavel(f'rollback prod/ --to {first}')


@pytest.mark.parametrize('prefix', ['/app/', './app/', 'app//', 'app/../'])
def test_a_prefix_that_can_never_match_is_refused(cluster: AccessCluster, prefix: str) -> None:
    for target in ('/v1/config?prefix=', '/v1/config?delimiter=/&prefix=', '/v1/locks?prefix=',
                   '/v1/watch?prefix=', '/v1/watch?locks=', '/v1/pulse?prefix='):
        assert refusal(cluster, 'GET', target + prefix) == (400, 'bad-parameter'), target
    assert refusal(cluster, 'POST', '/v1/rollback', {'prefix': prefix, 'to_revision': 1})[0] == 400
    for line in 'ls', 'watch', 'rm -r':
        assert 'bad-' in cluster.gavel(f'{line} {prefix}', 125), line


def test_a_quota_or_a_schema_with_a_wildcard_is_refused(cluster: AccessCluster) -> None:
    assert refusal(cluster, 'PUT', '/v1/quotas/app/*', {'keys': 1}) == (400, 'bad-name')
    for query in '', '?check=true', '?force=true':
        assert refusal(cluster, 'PUT', f'/v1/schemas/app/*{query}', {'type': 'integer'}) == (400, 'bad-name')


def test_a_dry_run_of_a_removal_in_batches_gives_the_verdict_of_the_real_run(
        cluster: AccessCluster) -> None:
    for batch in range(17):  # Each of these names counts as five keys.
        puts = [{'put': {'key': f'big/{batch}/{each:0>1900}', 'value': 'v'}} for each in range(128)]
        cluster.root.call('POST', '/v1/transactions', {'then': puts})
    cluster.deny_by_default()
    writer = cluster.enrol('writer', {'config': 'big/', 'allow': ['write']})
    (cluster.folder / 'token').write_text(writer.token)

    for mode in '--dry-run', '':
        line = f'--token-file token rm -r big/ {mode}'
        assert 'too-much-at-once' in cluster.gavel(f'{line} --atomic', 125), mode
        assert '2176 keys' in cluster.gavel(line), mode


def test_only_an_explicit_option_selects_the_whole_cluster(cluster: AccessCluster) -> None:
    first = put(cluster, 'a', [1])
    put(cluster, 'b', [1])
    for line in f'rollback --to {first}', 'quota set --keys 2', 'quota rm':
        for name in [], ['']:
            words = ['gavel', *line.split(), *name]
            assert subprocess.run(words, env=cluster.environment()).returncode == 2, words
    assert refusal(cluster, 'POST', '/v1/rollback', {'prefix': '', 'to_revision': first})[0] == 400
    put(cluster, 'c', [1])
    cluster.gavel(f'rollback --all --to {first}')
    assert stored(cluster) == {'a': [1]}
    cluster.gavel('quota set --all --keys 1')
    assert refusal(cluster, 'PUT', '/v1/config/b', [1]) == (507, 'quota-exceeded')


def test_the_owner_of_a_tree_can_clear_and_replace_it(cluster: AccessCluster) -> None:
    for key in 'app', 'app/a', 'app/b/c', 'apple':
        put(cluster, key, [0])
    cluster.enable_access()
    cluster.restrict_anonymous()
    owner = cluster.enrol('ci', {'config': 'app/', 'allow': ['read', 'write']})
    assert owner.ask('DELETE', '/v1/config/app?recursive=true').status == 403
    assert owner.ask('DELETE', '/v1/config/app/').json()['code'] == 'bad-name'
    owner.call('POST', '/v1/transactions', {'then': [{'delete': {'key': 'app/', 'recursive': True}},
                                                     {'put': {'key': 'app/d', 'value': [1]}}]})
    assert stored(cluster) == {'app': [0], 'app/d': [1], 'apple': [0]}
    (cluster.folder / 'ci.token').write_text(owner.token)
    cluster.gavel('rm -r app/', GAVEL_TOKEN_FILE='ci.token')
    assert stored(cluster) == {'app': [0], 'apple': [0]}


def test_a_key_that_did_not_exist_or_was_ephemeral_does_not_block_a_rollback(cluster: AccessCluster) -> None:
    session = cluster.root.open_session()
    put(cluster, 'prod/instance', [0], f'?session={session}')
    good = put(cluster, 'prod/db', ['good'])
    for count in range(110):
        put(cluster, 'prod/heartbeat', [count])
        put(cluster, 'prod/instance', [count], f'?session={session}')
    cluster.root.call('DELETE', f'/v1/sessions/{session}')
    put(cluster, 'prod/secret', [1])
    put(cluster, 'prod/secret', [2])
    cluster.gavel('history prod/secret --erase')
    put(cluster, 'prod/db', ['bad'])
    cluster.gavel(f'rollback prod/ --to {good}')
    assert stored(cluster) == {'prod/db': ['good']}


def test_a_refused_rollback_names_every_blocking_key_and_exceptions_get_past(cluster: AccessCluster) -> None:
    for key in 'prod/beat', 'prod/erased', 'prod/taken':
        taken = put(cluster, key, [0])
    good = put(cluster, 'prod/db', ['good'])
    for count in range(110):
        put(cluster, 'prod/beat', [count])
    put(cluster, 'prod/erased', [1])
    cluster.gavel('history prod/erased --erase')
    cluster.root.call('PUT', f'/v1/config/prod/taken?session={cluster.root.open_session()}', [1],
                      If_Match=f'"{taken}"')
    put(cluster, 'prod/db', ['bad'])
    assert 'key-is-ephemeral' in cluster.gavel(f'rollback prod/taken --to {good}', 125)
    exceptions = '--except prod/beat --except prod/erased --except prod/taken'
    for mode in '--dry-run', '':
        assert exceptions in cluster.gavel(f'rollback prod/ --to {good} {mode}', 125)
    cluster.gavel(f'rollback {exceptions} prod/ --to {good}')
    assert stored(cluster) == {'prod/beat': [109], 'prod/db': ['good'], 'prod/erased': [1],
                               'prod/taken': [1]}


def test_a_dry_run_gives_the_verdict_of_the_real_run(cluster: AccessCluster) -> None:
    first = put(cluster, 'q/a', [1])
    both = put(cluster, 'q/b', [1])
    cluster.gavel('rm q/b')
    cluster.gavel('quota set q/ --keys 1')
    put(cluster, 'q/a', [2])
    for line, code in ((f'rollback q/ --to {both}', 'quota-exceeded'), ('rm -r missing', 'key-not-found'),
                       (f'rm q/a --if-revision {first}', 'precondition-failed')):
        for mode in '--dry-run', '':
            assert code in cluster.gavel(f'{line} {mode}', 125), (line, mode)
    stale = {'Gavel_Lock': 'deploy;token=1'}
    for query in '?dry_run=true', '':
        assert cluster.root.ask('DELETE', '/v1/config/q/a' + query, **stale).json()['code'] == 'stale-token'
    assert 'q/a' in cluster.gavel('rm -r q/ --dry-run')
    assert stored(cluster) == {'q/a': [2]}


def test_a_quota_keeps_the_limits_that_are_omitted(cluster: AccessCluster) -> None:
    def limits() -> dict[str, int]:
        quota = json.loads(cluster.gavel('quota ls -o json'))[-1]
        return {name: quota[name]['limit'] for name in ('bytes', 'keys') if name in quota}

    cluster.gavel('quota set p/ --bytes 1KiB --keys 10')
    cluster.gavel('quota set p/ --keys 1')
    assert limits() == {'bytes': 1024, 'keys': 1}
    cluster.gavel('quota set p/ --bytes none')
    assert limits() == {'keys': 1}


def test_a_neighbours_writes_do_not_take_away_the_recent_changes(cluster: AccessCluster) -> None:
    cluster.enable_access()
    cluster.restrict_anonymous()
    owner = cluster.enrol('ci', {'config': 'app/', 'allow': ['read', 'write']})
    revision = owner.call('PUT', '/v1/config/app/db', [1])['revision']
    for count in range(20):
        put(cluster, f'other/{count}', ['x' * 1_000_000])
    changes = owner.call('GET', '/v1/changes')
    assert [(event['key'], event['revision']) for event in changes['events']] == [('app/db', revision)]
    assert changes['oldest_revision'] < revision
    assert [one['revision'] for one in owner.call('GET', '/v1/history?key=app/db')['changes']] == [revision]
