"""`gavel import` reports no success for an incomplete source, and its dry run predicts the real run."""
import base64
import json

from e2e.consul.agents import ConsulCluster
from support.run import Run

INVALID, LIMIT, DENIED, NOT_FOUND = 115, 116, 117, 121  # These are exit codes of gavel.


def consul_export(values: dict[str, str], flags: int = 0) -> str:
    return json.dumps([{'key': name, 'flags': flags, 'value': base64.b64encode(value.encode()).decode()}
                       for name, value in values.items()])


def test_an_empty_or_doubtful_source_is_refused(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        for service, export, code in (
                ('consul', consul_export({'a': '1'}), INVALID),
                ('consul', '[]', NOT_FOUND),
                ('etcd', '{"header": {}}', NOT_FOUND),
                ('etcd', '{"header": {}, "kvs": [{"key": "YQ=="}]}', INVALID),
                ('etcd', '{"header": {}, "kvs": [{"key": "YQ==", "value": "MQ==", "lease": 7}]}', INVALID)):
            cluster.gavel(f'import {service} -', code, export)
        assert cluster.gavel('ls -o value') == ''


def test_a_dry_run_exits_as_the_import_does_and_neither_writes_a_part(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        cluster.deny_by_default()
        cluster.root.call('PUT', 'schemas/app/typed/', {'type': 'integer'})
        cluster.root.call('PUT', 'quotas/app/few/', {'keys': 70})
        cluster.root.call('PUT', 'quotas/app/small/', {'bytes': 12})
        token = cluster.enrol('ann', {'config': 'app/', 'allow': ['read', 'write']},
                              {'config': 'other/', 'allow': ['read']}).token
        (cluster.folder / 'token').write_text(token)
        command = ('--token-file token import consul - --allow-partial '
                   f'--consul-endpoint 127.0.0.1:{cluster.agent().port}')
        batch = {f'app/few/{number}': '' for number in range(70)}
        for flags in 0, 1:
            for last, code in (({'app/typed/a': 'x'}, INVALID), ({'app/typed/a': 'x' * 400_000}, INVALID),
                               ({'app/few/z': ''}, LIMIT), ({'app/small/a': 'xx'}, LIMIT),
                               ({'other/a': ''}, DENIED)):
                for option in '--dry-run', '':
                    cluster.gavel(f'{command} {option}', code, consul_export(batch | last, flags))
            valid = {**batch, 'app/typed/a': '1', 'app/typed/b': '1' + ' ' * 400_000, 'app/small/a': 'x'}
            cluster.gavel(f'{command} --dry-run', 0, consul_export(valid, flags))
        assert cluster.root.call('GET', 'config')['items'] == []
        assert cluster.gavel(f'{command} -o value', 0, consul_export(valid)) == '73\n'
