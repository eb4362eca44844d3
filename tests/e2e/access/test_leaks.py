"""Connection reuse, response times and core dumps leak nothing that belongs to another identity."""
import random
import time

import pytest

from support.access import ALL_KEYS, AccessCluster, Caller
from support.asking import ask
from support.run import Run


def test_each_request_on_a_reused_connection_is_checked_by_its_token_and_the_latest_rules(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        cluster.deny_by_default()
        cluster.root.call('PUT', 'config/a', 1)
        app, nobody = cluster.enrol('app', ALL_KEYS), cluster.enrol('nobody')
        connection = app.connect()

        def status_for(caller: Caller) -> int:
            return ask(connection, 'GET', '/v1/config/a', headers=caller.fields()).status

        for at in range(len(app.token)):
            wrong = f'{app.token[:at]}{"1" if app.token[at] == "0" else "0"}{app.token[at + 1:]}'
            assert [status_for(app), status_for(Caller(app.member, wrong))] == [200, 401], at
        kept = connection.sock
        callers = app, app, cluster.anonymous, cluster.anonymous, app, nobody, app
        assert [status_for(each) for each in callers] == [200, 200, 403, 403, 200, 403, 200]
        cluster.allow('app')
        assert status_for(app) == 403
        cluster.allow('app', ALL_KEYS)
        assert status_for(app) == 200
        cluster.revoke(app)
        assert status_for(app) == 401
        assert kept is not None and connection.sock is kept


def share_in_which_the_key_is_slower(caller: Caller, method: str, pairs: int) -> float:
    """Returns about 0.5 if timing does not distinguish an existing key from a missing one.

    The order within each pair is random.
    """
    connection, slower, chance = caller.connect(), 0, random.Random(1)
    for _ in range(pairs):
        took = {}
        for key in chance.sample(['here', 'gone'], 2):
            began = time.perf_counter_ns()
            assert ask(connection, method, f'/v1/config/{key}', headers=caller.fields()).status
            took[key] = time.perf_counter_ns() - began
        slower += took['here'] > took['gone']
    return slower / pairs


@pytest.mark.serial
def test_a_denial_takes_as_long_for_an_existing_key_as_for_a_missing_one(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        cluster.root.call('PUT', 'config/here', 500_000 * 'x')
        assert share_in_which_the_key_is_slower(cluster.enrol('reader', ALL_KEYS), 'GET', 300) > 0.58
        outsider = cluster.enrol('outsider', {'config': 'other/', 'allow': ['read', 'write']})
        for method in 'GET', 'DELETE':
            # The margin is five standard deviations of as many coin tosses.
            assert 0.42 < (share := share_in_which_the_key_is_slower(outsider, method, 1_000)) < 0.58, share


def test_a_member_with_access_control_writes_no_core_dump(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        member = cluster.members[0]
        member.leave_root_group()
        cluster.start()
        assert member.may_dump_core()
        cluster.enable_access()
        assert not member.may_dump_core()
        member.stop()
        cluster.start()
        assert not member.may_dump_core()
