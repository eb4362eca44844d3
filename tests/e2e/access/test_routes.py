"""No route serves a caller that lacks its permission, and no response reveals more than is permitted."""
import json
import re
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from e2e.access.operations import expect_all_refused, guarded_operations
from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster, Caller
from support.run import Run

APP = {'config': 'app/', 'allow': ['read', 'write']}
OF_ITSELF = '/(v1/(members|status|health)|livez|readyz|metrics)'


def test_every_member_denies_every_route_without_writing_to_the_replicated_log(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        nobody = cluster.enrol('nobody')
        operations = guarded_operations(cluster.root, cluster.root.open_session())
        before = cluster.status(cluster.members[0])['applied']
        # Any identity may revoke its own tokens, and gets 404 for the others.
        not_its_own = [each for each in operations if each.name != 'revokeToken']
        for member in cluster.members:
            expect_all_refused(not_its_own, nobody.at(member), 403)
            expect_all_refused(operations, Caller(member), 403)
            for token in 'wrong', nobody.token[:-4] + '0000':
                expect_all_refused(operations, Caller(member, token), 401)
        # Each member may record that the token was used.
        assert cluster.status(cluster.members[0])['applied'] <= before + 3


def test_a_member_that_has_missed_a_revocation_does_nothing_for_that_token(run: Run) -> None:
    with AccessCluster(run) as cluster, ThreadPoolExecutor(128) as pool:
        cluster.deny_by_default()
        cluster.enrol('admin', is_operator=True)
        fired = cluster.token_for('admin')
        *others, laggard = cluster.members
        operations = guarded_operations(cluster.root, fired.at(laggard).open_session())
        laggard.stop()
        cluster.revoke(fired)
        for member in others:
            member.send(signal.SIGSTOP)
        laggard.start()
        # A member serves its own status and stale reads from its local state.
        assert laggard.await_ok('/livez') and fired.at(laggard).ask('GET', 'status').ok
        asked = {each.name: pool.submit(each.ask, fired.at(laggard)) for each in operations}
        for each in operations:
            if each.method == 'GET' and re.match(OF_ITSELF, each.target):
                asked.pop(each.name).result()
        for member in others:
            member.send(signal.SIGCONT)
        for name in 'getPulse', 'streamEvents', 'watchMany':
            stream = asked.pop(name).result()
            assert stream.status in (401, 503) or b'"unauthenticated"' in stream.body, stream
        answers = {name: each.result() for name, each in asked.items()}
        assert not (wrong := {name: each for name, each in answers.items()
                              if each.status not in (401, 503)}), wrong
        assert sum(each.status == 401 for each in answers.values()) > 30
        assert cluster.root.ask('GET', 'config/x').status == 404


def test_a_large_acquire_that_waited_for_its_permission_can_be_retried(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        app = cluster.enrol('app', APP)
        firsts = set()
        for lock in 'a', 'b', 'c':
            laggard = next(each for each in cluster.members[1:] if cluster.status(each)['role'] != 'leader')
            assert app.at(laggard).ask('GET', 'config/app/none').status == 404
            laggard.send(signal.SIGSTOP)
            cluster.root.call('PUT', 'config/lag', 900_000 * 'x')
            cluster.root.call('PUT', 'access/policies/app',
                              {'rules': [APP, {'locks': lock, 'allow': ['acquire']}]})
            body = json.dumps({'ttl': '1m', 'wait': '9s', 'locks': [{'name': lock}]}).encode().ljust(17_000)
            fields = {'Authorization': f'Bearer {app.token}', 'Idempotency-Key': lock}
            connection = laggard.connect()
            connection.request('POST', '/v1/locks', body, fields)
            laggard.send(signal.SIGCONT)
            firsts.add(connection.getresponse().status)
            connection.close()

            assert cluster.members[0].ask('POST', '/v1/locks', body, fields).status == 201
        assert firsts - {503} == {201}, firsts  # After a 503, the second request is not a retry.


def test_a_denial_is_the_same_for_an_existing_key_and_a_missing_one(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        app = cluster.enrol('app', APP)

        def answers() -> list[object]:
            asked = [('GET', 'config/other/a'), ('DELETE', 'config/other/a'), ('GET', 'history?key=other/a'),
                     ('GET', 'config?prefix=other/'), ('GET', 'locks/other/a'), ('GET', 'schemas/other/')]
            return [app.ask(*each, X_Request_Id='r') for each in asked]

        before = answers()
        cluster.root.call('PUT', 'config/other/a', 1)
        cluster.root.call('PUT', 'locks/other/a?ttl=1m')
        cluster.root.call('PUT', 'schemas/other/', {})
        assert answers() == before
        assert app.ask('PUT', 'config/other/a', 1).json()['missing'] == {
            'realm': 'config', 'verbs': ['write'], 'name': 'other/a'}


@pytest.mark.smoke
def test_lists_omit_entries_that_the_caller_may_not_read(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        app = cluster.enrol('app', APP, {'config': 'z', 'allow': ['read']},
                            {'locks': 'app/', 'allow': ['read', 'acquire']})
        for name in 'a', 'app', 'app/1', 'app/2', 'apple', 'z', 'z/1':
            cluster.root.call('PUT', f'config/{name}', 1)
            cluster.root.call('PUT', f'locks/{name}?ttl=1m')
        keys, cursor = [], ''
        while (page := app.ask('GET', f'config?limit=1{cursor}')).headers['Gavel-Partial'] == 'true':
            keys += [each['key'] for each in page.json()['items']]
            if 'next_cursor' not in page.json():
                break
            cursor = f'&cursor={page.json()["next_cursor"]}'
        assert keys == ['app/1', 'app/2', 'z']
        assert 'Gavel-Partial' not in app.ask('GET', 'config?prefix=app/').headers
        assert [each['name'] for each in app.call('GET', 'locks')['locks']] == ['app/1', 'app/2']
        own = app.open_session()
        assert [each['id'] for each in app.call('GET', 'sessions')['sessions']] == [own]


def test_a_rejected_acquire_names_the_holder_only_to_a_caller_that_may_read_the_lock(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        blind, seeing = cluster.enrol('blind', {'locks': '*', 'allow': ['acquire']}), cluster.enrol(
            'seeing', ALL_LOCKS)
        holder = cluster.root.call('PUT', 'locks/a?ttl=1m')['session'].encode()
        assert holder in seeing.ask('PUT', 'locks/a?ttl=1m').body
        assert (refused := blind.ask('PUT', 'locks/a?ttl=1m')).status == 409 and holder not in refused.body


def test_reads_from_before_the_grant_and_rollbacks_need_the_history_permission(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        old = cluster.root.call('PUT', 'config/a', 'old')['revision']
        cluster.root.call('DELETE', 'config/a')
        reader = cluster.enrol('reader', ALL_KEYS)
        historian = cluster.enrol('historian', {'config': '*', 'allow': ['read', 'history']})
        assert reader.ask('GET', 'history?key=a').status == 404
        assert reader.call('GET', 'changes')['events'] == [] != historian.call('GET', 'changes')['events']
        for target in f'config/a?revision={old}', f'config?revision={old}', f'history?key=a&from={old}':
            assert reader.ask('GET', target).status == 403, target
            assert b'old' in historian.ask('GET', target).body, target
        assert reader.ask('GET', f'watch?key=a&since={old - 1}&wait=0s').status == 410
        assert b'old' in historian.ask('GET', f'watch?key=a&since={old - 1}&wait=0s').body
        assert reader.watch(f'prefix=&since={old - 1}').status == 410

        seen = reader.call('PUT', 'config/a', 'seen')['revision']
        for key in 'a', 'secret', 'secret':
            reader.call('PUT', f'config/{key}', 'new')
        assert reader.ask('DELETE', 'history?key=secret').status == 403
        assert cluster.root.call('DELETE', 'history?key=secret')['erased'] == 1
        for kind in 'policy', 'identity':
            cluster.gavel(f'sudo {kind} set reader --limit sessions=9')
        assert reader.call('GET', f'config/a?revision={seen}') == 'seen'
        assert [each['value'] for each in reader.call('GET', 'history?key=a')['changes']] == ['new', 'seen']
        for target in 'rollback?dry_run', 'rollback':
            for caller in reader, historian:
                assert caller.ask('POST', target, {'key': 'a', 'to_revision': seen}).status == 403


def test_the_condition_of_a_rollback_needs_history(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.start()
        cluster.root.call('POST', 'access/enable')
        cluster.restrict_anonymous()
        reader = cluster.enrol('reader', ALL_KEYS)
        old = reader.call('PUT', 'config/a', 'old')['revision']
        for _ in range(2):
            reader.call('PUT', 'config/secret', 'new')
        cluster.root.call('DELETE', 'history?key=secret')
        back = {'key': 'a', 'to_revision': reader.call('PUT', 'config/b', 1)['revision'], 'if_as_at': old}

        for target in 'rollback?dry_run', 'rollback':
            assert reader.ask('POST', target, back).status == 403
