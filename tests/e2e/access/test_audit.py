"""The audit log records each denial and each administrative action, and never a value or a token."""
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest

from support.access import ALL_KEYS, AccessCluster, Caller
from support.asking import await_that
from support.jwt import JwtIssuer
from support.run import Run


def line_of(file: Path, request: str) -> Any:
    await_that(f'{request} is audited', lambda: f'"{request}"' in file.read_text())
    return next(each for each in map(json.loads, file.read_text().splitlines())
                if each['request_id'] == request)


@pytest.mark.smoke
def test_audit_records_name_the_identity_and_the_action_and_hold_no_secret(run: Run) -> None:
    with AccessCluster(run, options=['--log-level=debug', '--trusted-proxies=127.0.0.0/8']) as cluster:
        file = cluster.folder / 'audit'
        cluster.members[0].options += [f'--audit-file={file}', '--audit-writes=true']
        cluster.deny_by_default()
        app = cluster.enrol('app', {'config': 'app/', 'allow': ['write']})
        app.call('PUT', 'config/app/a', 'the-value', X_Request_Id='wrote', X_Forwarded_For='192.0.2.7')
        app.ask('PUT', 'config/b', 'the-value', X_Request_Id='refused')
        assert cluster.anonymous.ask('GET', 'backup?nonsense', X_Request_Id='malformed').status == 400
        cluster.root.call('PUT', 'access/policies/p', {'rules': [{'members': 'read'}]}, X_Request_Id='acted')
        told = [line_of(file, each) for each in ('wrote', 'refused', 'acted')]
        assert [(each['event'], each['identity'], each['status']) for each in told] == [
            ('write', 'app', 201), ('refusal', 'app', 403), ('operator', 'socket', 201)]
        assert (told[0]['address'], told[0]['proof']) == ('192.0.2.7', f'token {app.token_id}')
        assert line_of(file, 'malformed')['event'] == 'anonymous' and file.read_text().count('malformed') == 1
        said = b''
        for caller in app, Caller(cluster.members[1]), cluster.root:
            for target in (f'config/{app.token}', f'config?token={app.token}', f'/{app.token}',
                           f'access/tokens/{app.token}', f'config?limit={app.token}'):
                said += caller.ask('GET', target).body + caller.ask('DELETE', target).body
        said += cluster.root.ask('GET', '/metrics').body
        cluster.stop()
        kept = file.read_text() + ''.join(each.log() for each in cluster.members)
        assert 'event=refusal' in cluster.members[1].log() and 'the-value' not in kept
        assert app.token.split('_')[2] not in kept + said.decode()


def test_a_sign_in_and_the_requests_after_it_are_audited_with_issuer_and_subject(run: Run) -> None:
    with AccessCluster(run, size=1) as cluster:
        file = cluster.folder / 'audit'
        cluster.members[0].options += [f'--audit-file={file}', '--audit-writes=true']
        cluster.deny_by_default()
        app = cluster.enrol('app', ALL_KEYS)
        issuer = JwtIssuer(cluster.folder)
        cluster.root.call('PUT', 'access/issuers/ci', issuer.document('app'))
        jwt, foreign = issuer.mint({'sub': 'job-7'}), issuer.mint({'aud': 'other'})

        made = Caller(app.member, 'expired').call('POST', 'access/sign-in', {'jwt': jwt}, X_Request_Id='in')
        Caller(app.member, made['token']).call('PUT', 'config/a', 1, X_Request_Id='wrote')
        cluster.anonymous.ask('POST', 'access/sign-in', {'jwt': foreign}, X_Request_Id='refused')
        app.call('POST', 'access/rotate', X_Request_Id='rotated')

        signed_in, wrote, refused, rotated = (
            line_of(file, each) for each in ('in', 'wrote', 'refused', 'rotated'))
        assert [signed_in[each] for each in ('event', 'identity', 'issuer', 'subject')] == [
            'sign-in', 'app', 'ci', 'job-7']
        assert wrote['proof'] == f'token {made["id"]} (issuer ci, subject job-7)'
        assert (refused['event'], refused['status'], rotated['event']) == ('refusal', 401, 'operator')
        for secret in jwt.split('.')[2], foreign.split('.')[2], made['token'].split('_')[2]:
            assert secret not in file.read_text()


def test_an_unwritable_audit_log_raises_an_alarm_and_stops_writes_by_default(run: Run) -> None:
    with AccessCluster(run, options=['--audit-writes=true']) as cluster:
        lenient, strict, _ = cluster.members
        for member in lenient, strict:
            (member.volume / 'audits').mkdir()
            member.options.append(f'--audit-file={member.volume}/audits/audit')
        lenient.options.append('--audit-required=false')
        cluster.deny_by_default()
        app = cluster.enrol('app', ALL_KEYS)
        for member in lenient, strict:
            (member.volume / 'audits').rename(member.volume / 'rotated')
            member.send(signal.SIGHUP)
            await_that('an alarm stands', lambda: any(
                each['code'] == 'audit-unwritable' for each in cluster.status(member)['active_alarms']))
        app.call('PUT', 'config/a', 1, X_Request_Id='meanwhile')
        assert app.at(strict).ask('PUT', 'config/a', 2).json()['code'] == 'audit-failed'
        assert app.at(strict).call('GET', 'config/a') == 1
        for member in lenient, strict:
            (member.volume / 'audits').mkdir()
        await_that('it serves again', lambda: app.at(strict).ask('PUT', 'config/a', 2).ok)
        await_that('the file is there', (lenient.volume / 'audits/audit').exists)
        assert line_of(lenient.volume / 'audits/audit', 'meanwhile')['status'] == 201


def test_a_required_audit_fails_when_the_log_is_unwritable(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        member = cluster.members[0]
        kept, member.log_file = member.log_file, Path('/dev/full')
        member.start()
        member.log_file = kept
        cluster.start()
        assert cluster.root.ask('POST', 'access/enable').json()['code'] == 'audit-failed'


def test_a_flood_of_denials_leaves_the_log_to_other_records(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        member = cluster.members[0]
        cluster.deny_by_default()
        for _ in range(1010):
            assert cluster.anonymous.ask('GET', 'config/a').status == 403

        cluster.root.call('PUT', 'config/a', 1, X_Request_Id='acted')

        await_that('the write is audited', lambda: 'request_id=acted' in member.log())
        assert member.log().count('event=refusal') == 1000
        alarms = {each['code']: each['values'] for each in cluster.status(member)['active_alarms']}
        assert alarms['audit-records-lost']['count'] >= 10


def test_a_shutdown_waits_for_the_reader_of_a_pipe_or_reports_lost_records(run: Run) -> None:
    for reads in True, False:
        with AccessCluster(run, 1, ['--audit-writes=true']) as cluster:
            member = cluster.members[0]
            os.mkfifo(pipe := cluster.folder / 'pipe')
            member.options.append(f'--audit-file={pipe}')
            with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), 'rb') as reader:
                os.set_blocking(reader.fileno(), True)
                cluster.start()
                for _ in range(600):  # These records are more than twice what a pipe holds.
                    assert member.ask('PUT', '/v1/config/a').ok

                member.send(signal.SIGTERM)
                await_that('it has stopped', lambda: 'event=stopped' in member.log())

                assert not reads or reader.read().count(b'"event":"write"') == 600
                assert member.wait() == 0
            assert ('event=audit-records-lost' in member.log()) != reads


def test_check_config_validates_the_path_of_the_audit_file(run: Run) -> None:
    with AccessCluster(run, 1) as cluster:
        for name, code in ('audit', 0), ('missing/audit', 1), ('.', 1):
            checked = subprocess.run([run.programs / 'gaveld', '--check-config', '--data-dir=new',
                                      f'--audit-file={name}'], cwd=cluster.folder, capture_output=True)
            assert checked.returncode == code, checked
        assert not (cluster.folder / 'audit').exists()
