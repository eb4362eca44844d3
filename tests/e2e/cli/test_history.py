"""Looking back at a tree: its log, and times and tags in place of revisions."""
import json
import random
import re
import subprocess
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest

from support.access import AccessCluster, Caller, next_event
from support.asking import await_that
from support.run import Run


@pytest.fixture(scope='module')
def cluster(request: pytest.FixtureRequest) -> Iterator[AccessCluster]:
    run = Run(Path(request.config.option.build).resolve() / 'bin', random.Random(0), False, 0)
    with AccessCluster(run, 1) as started:
        started.start()
        started.enable_access()
        yield started


def put(caller: Caller, key: str, value: object, **fields: str) -> int:
    return int(caller.call('PUT', f'config/{key}', value, **fields)['revision'])


def last_change(cluster: AccessCluster, prefix: str) -> Any:
    return cluster.root.call('GET', f'log?prefix={prefix}&limit=1')['revisions'][0]


def time_of_last_change(cluster: AccessCluster, prefix: str) -> str:
    """Returns once later changes get a later time."""
    time = str(last_change(cluster, prefix)['time'])

    def has_passed() -> bool:
        put(cluster.root, 'clock', 0)
        return bool(last_change(cluster, 'clock')['time'] > time)

    await_that('the clock has moved', has_passed)
    return time


def refusal(caller: Caller, target: str) -> tuple[int, str]:
    answer = caller.ask('GET', target)
    return answer.status, answer.json().get('code')


def all_pages(caller: Caller, target: str, member: str) -> list[Any]:
    items, cursor = [], ''
    while True:
        page = caller.call('GET', f'{target}&limit=1{cursor}')
        items += page[member]
        if 'next_cursor' not in page:
            return items
        cursor = f'&cursor={page["next_cursor"]}'


def kinds(changes: list[Any]) -> dict[str, str]:
    return {each['key']: each['kind'] for each in changes}


@pytest.mark.smoke
def test_the_log_groups_changes_by_revision_and_names_who_made_them(cluster: AccessCluster) -> None:
    root = cluster.root
    ci = cluster.enrol('ci', {'config': 'log/', 'allow': ['read', 'write']})
    first = put(root, 'log/a', 1)
    second = put(root, 'log/b', 1)
    put(root, 'log-other/a', 1)
    steps = [{'put': {'key': 'log/a', 'value': 2}}, {'delete': {'key': 'log/b'}},
             {'put': {'key': 'log/c', 'value': 3}}, {'put': {'key': 'log/d', 'value': 4}}]
    third = ci.call('POST', 'transactions', {'then': steps}, Gavel_Author='ann', Gavel_Reason='x')['revision']

    assert root.call('GET', 'log?prefix=log/')['complete']
    log = all_pages(root, 'log?prefix=log/&since=1h', 'revisions')
    assert [each['revision'] for each in log] == [third, second, first]
    assert [log[0][name] for name in ('identity', 'author', 'reason', 'puts', 'deletes')] == [
        'ci', 'ann', 'x', 3, 1]
    changed = {'log/a': 'changed', 'log/b': 'deleted', 'log/c': 'created', 'log/d': 'created'}
    assert kinds(log[0]['changes']) == changed
    assert kinds(all_pages(root, f'diff?prefix=log/&from={second}', 'changes')) == changed
    assert all_pages(root, 'log?prefix=log/&identity=ci', 'revisions') == log[:1]
    assert all_pages(root, f'log?prefix=log/&since={first}&until={second}', 'revisions') == log[1:2]
    assert re.search(rf'^{third} .* ci +ann +x +changed a, deleted b, created c and 1 more$',
                     cluster.gavel('sudo history log/ --since 12h'), re.MULTILINE)
    assert re.search(r'changed log/a\n@@.*\n-1\n(.*\n)?\+2\n', cluster.gavel('sudo history log/ --diff'))
    assert 'key-not-found' in cluster.gavel('sudo history lgo/', 125)


def test_a_diff_on_request_covers_all_keys_of_a_large_revision(cluster: AccessCluster) -> None:
    puts = [{'put': {'key': f'large/{each}', 'value': each}} for each in range(120)]
    cluster.root.call('POST', 'transactions', {'then': puts})
    assert len(last_change(cluster, 'large/')['changes']) == 100
    entry, = json.loads(cluster.gavel('sudo history large/ --diff -o json'))
    assert len(entry['changes']) == 120 and all('+' in each['diff'] for each in entry['changes'])


@pytest.mark.parametrize('kind', ['time', 'tag'])
def test_a_point_is_accepted_wherever_a_revision_is(cluster: AccessCluster, kind: str) -> None:
    root, tree = cluster.root, f'{kind}/'
    put(root, f'{tree}a', 1)
    put(root, f'{tree}b', 1)
    point = time_of_last_change(cluster, tree)
    if kind == 'tag':
        cluster.gavel(f'sudo tag set good {tree} --revision {point}')
        point = 'good'
    bad = put(root, f'{tree}a', 2)

    assert root.call('GET', f'revision?prefix={tree}&at={point}')['revision'] < bad
    assert root.call('GET', f'config/{tree}a?revision={point}') == 1
    items = all_pages(root, f'config?prefix={tree}&revision={point}', 'items')
    assert [each['value'] for each in items] == [1, 1]
    assert root.call('GET', f'history?key={tree}a&from={point}')['from']['value'] == 1
    assert kinds(root.call('GET', f'diff?prefix={tree}&from={point}')['changes']) == {f'{tree}a': 'changed'}
    assert root.call('GET', f'watch?prefix={tree}&since={point}&wait=5s')['events'][0]['revision'] == bad
    with root.watch(f'key={tree}a&since={point}') as stream:
        assert next_event(stream)['revision'] == bad
    back = {'prefix': tree, 'to_revision': point}
    assert root.ask('POST', 'rollback', {**back, 'if_as_at': point}).status == 412
    assert root.call('POST', 'rollback?dry_run', back)['restored'] == 1

    assert cluster.gavel(f'sudo get {tree}a --revision {point}').endswith('1')
    assert f'{tree}b' in cluster.gavel(f'sudo ls {tree} --revision {point}')
    assert str(bad) in cluster.gavel(f'sudo watch {tree} --since {point} --count 1')
    assert '1 restored' in cluster.gavel(f'sudo rollback {tree} --to {point}')


def test_a_tag_keeps_its_name_until_it_is_replaced_or_removed(cluster: AccessCluster) -> None:
    put(cluster.root, 'named/a', 1)
    cluster.gavel('sudo tag set v1 named/')
    put(cluster.root, 'named/a', 2)
    assert '--replace' in cluster.gavel('sudo tag set v1 named/', 125)
    assert cluster.gavel('sudo get named/a --revision v1') == '1'
    cluster.gavel('sudo tag set v1 named/ --replace')
    assert cluster.gavel('sudo get named/a --revision v1') == '2'
    assert cluster.gavel('sudo tag ls named/ -o value') == 'v1\n'
    assert refusal(cluster.root, 'config?prefix=named-not/&revision=v1') == (404, 'tag-not-found')
    cluster.gavel('sudo tag rm v1 named/')
    assert 'tag-not-found' in cluster.gavel('sudo rollback named/ --to v1', 125)
    cluster.gavel('sudo tag set 1.0 named/', 2)


def test_a_typed_time_is_local_and_its_revision_is_printed(cluster: AccessCluster) -> None:
    first = put(cluster.root, 'local/a', 1)
    time = datetime.fromisoformat(time_of_last_change(cluster, 'local/').replace('Z', '+00:00'))
    second = put(cluster.root, 'local/a', 2)

    def get(point: str, zone: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(['gavel', 'get', 'local/a', '--revision', point], capture_output=True,
                              text=True, env={**cluster.environment(), 'TZ': zone})

    ran = get(time.astimezone(timezone(timedelta(hours=9))).strftime('%Y-%m-%d %H:%M:%S.%f'), 'Asia/Tokyo')
    assert ran.stdout == '1' and first <= int(ran.stderr.split()[-1]) < second
    for skipped_or_repeated in '2025-03-30 02:30', '2025-10-26 02:30':
        assert get(skipped_or_repeated, 'Europe/Berlin').returncode == 2
    assert get('2025-01-01 12:00', 'JST-9').returncode == 2


def test_a_discarded_change_makes_the_log_incomplete_and_its_time_an_error(cluster: AccessCluster) -> None:
    root = cluster.root
    put(root, 'gone/a', 1)
    time = time_of_last_change(cluster, 'gone/')
    lost = put(root, 'gone/a', 2)
    kept = put(root, 'gone/a', 3)
    root.call('DELETE', 'history?key=gone/a')

    log = root.call('GET', f'log?prefix=gone/&since={time}')
    assert (log['complete'], log['complete_from']) == (False, lost)
    assert [each['revision'] for each in log['revisions']] == [kept]
    assert root.call('GET', f'log?prefix=gone/&since={lost}')['complete']
    assert refusal(root, f'revision?prefix=gone/&at={time}') == (410, 'compacted')
    assert refusal(root, f'diff?prefix=gone/&from={lost}') == (410, 'compacted')
    assert 'incomplete' in cluster.gavel('sudo history gone/ --since 1d --diff')
    assert 'compacted' in cluster.gavel(f'sudo rollback gone/ --to {time}', 125)


def test_a_deleted_key_is_found_and_restored(cluster: AccessCluster) -> None:
    root = cluster.root
    session = root.open_session()
    put(root, f'bin/ephemeral?session={session}', 1)
    for name in 'a', 'b', 'back':
        put(root, f'bin/{name}', name)
        root.call('DELETE', f'config/bin/{name}', Gavel_Reason='tidy')
    put(root, 'bin/back', 1)
    root.call('DELETE', f'sessions/{session}')

    deleted = all_pages(root, 'deleted?prefix=bin/', 'keys')
    assert [(each['key'], each['reason']) for each in deleted] == [('bin/a', 'tidy'), ('bin/b', 'tidy')]
    root.call('POST', 'rollback', {'key': 'bin/a', 'to_revision': deleted[0]['revision'] - 1})
    assert root.call('GET', 'config/bin/a') == 'a'


def test_nothing_from_before_the_grant_reaches_a_caller_without_history(cluster: AccessCluster) -> None:
    root = cluster.root
    early = put(root, 'own/secret', 1)
    time = time_of_last_change(cluster, 'own/')
    root.call('DELETE', 'config/own/secret')
    reader = cluster.enrol('reader', {'config': 'own/', 'allow': ['read']})
    auditor = cluster.enrol('auditor', {'config': 'own/', 'allow': ['read', 'history']})
    late = put(root, 'own/a', 1)

    for since in '0', '1d', time:
        log = reader.call('GET', f'log?prefix=own/&since={since}')
        assert [each['revision'] for each in log['revisions']] == [late] and not log['complete']
    assert reader.call('GET', 'deleted?prefix=own/')['keys'] == []
    assert reader.ask('GET', f'revision?prefix=own/&at={last_change(cluster, "own/")["time"]}').ok
    for target in (f'diff?prefix=own/&from={early}', f'revision?prefix=own/&at={time}',
                   f'config/own/secret?revision={time}'):
        assert refusal(reader, target) == (403, 'forbidden'), target
        assert auditor.ask('GET', target).ok, target
    for target in 'log?prefix=', 'log?prefix=ow', 'deleted?prefix=', 'diff?from=0', 'revision?key=x&at=v1':
        assert refusal(auditor, target) == (403, 'forbidden'), target


def test_a_malformed_or_future_point_is_refused(cluster: AccessCluster) -> None:
    for start in 'revision?at=', 'log?since=', 'diff?from=', 'config?revision=':
        for point in '', '1w', '2027-01-08', '2999-01-01T00:00:00Z', '2020-01-01T00:00:00+01:00':
            assert refusal(cluster.root, start + point) == (400, 'bad-parameter'), start + point
        assert refusal(cluster.root, f'{start}{2 ** 52}') == (409, 'future-revision'), start
    for target in 'watch?prefix=a&prefix=b&since=1h', 'log?since=2&until=1', 'log?cursor=YQ':
        assert refusal(cluster.root, target) == (400, 'bad-parameter'), target
    assert cluster.root.ask('POST', 'rollback', {'key': 'a', 'to_revision': True}).status == 400
