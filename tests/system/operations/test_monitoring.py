"""Tests the metrics, the alert rules and the dashboard with Debian's Prometheus."""
import http.client
import json
import re
import subprocess
import urllib.parse
from pathlib import Path

import yaml  # type: ignore  # It brings no types.

from support.asking import ask, await_that
from e2e.operations.console import DOCS, gavel, running
from support.run import Run
from support.ports import free_ports, release_ports
from support.cluster import Cluster

ALERTS = DOCS / 'monitoring/alerts.yml'
CASES = [Path(__file__).with_name(name) for name in ('alerts.test.yml', 'backup-alerts.test.yml')]


def promtool(*words: str, given: bytes = b'') -> None:
    ran = subprocess.run(['promtool', *words], input=given, capture_output=True, timeout=120)
    assert ran.returncode == 0, (ran.stdout + ran.stderr).decode()


def rules() -> list[dict[str, str]]:
    return list(yaml.safe_load(ALERTS.read_text())['groups'][0]['rules'])


def test_each_alert_fires_in_its_case_and_no_other() -> None:
    promtool('check', 'rules', str(ALERTS))
    promtool('test', 'rules', *map(str, CASES))
    fired = set(re.findall(r'alertname="(\w+)"', ''.join(each.read_text() for each in CASES)))
    assert fired == {rule['alert'] for rule in rules()}


def test_a_wait_is_counted_apart_from_the_work_of_its_route(run: Run) -> None:
    with Cluster(run, 1) as cluster:
        cluster.start()
        member = cluster.members[0]
        assert member.ask('PUT', '/v1/locks/a?ttl=1m&wait=0').ok
        assert member.ask('PUT', '/v1/locks/a?ttl=1m&wait=1s').status == 409
        member.ask('GET', '/v1/watch?prefix=&wait=1ms')

        text = member.ask('GET', '/metrics').body
        promtool('check', 'metrics', given=text)
        samples = {name: float(value) for name, value in re.findall(r'^([^#].*) (\S+)$', text.decode(), re.M)}
        acquire = '{method="PUT",route="/v1/locks/{name}"}'
        assert samples[f'gavel_http_route_seconds_count{acquire}'] == 1
        assert samples[f'gavel_http_wait_seconds_count{acquire}'] == 1
        assert samples[f'gavel_http_wait_seconds_sum{acquire}'] > 0.9
        assert samples['gavel_http_wait_seconds_count{method="GET",route="/v1/watch"}'] == 1
        assert member.process
        process = Path(f'/proc/{member.process.pid}')
        assert abs(samples['process_open_fds'] - len(list((process / 'fd').iterdir()))) <= 3
        assert samples['process_threads'] == len(list((process / 'task').iterdir()))
        resident = int((process / 'statm').read_text().split()[1]) * 4096
        assert 0.5 < samples['process_resident_memory_bytes'] / resident < 2


def test_each_panel_has_data_and_no_alert_fires_in_a_healthy_cluster(run: Run) -> None:
    panels = json.loads((DOCS / 'monitoring/dashboard.json').read_text())['panels']
    with Cluster(run) as cluster:
        cluster.start()
        config, ports = cluster.folder / 'prometheus.yml', free_ports(1)
        targets = [f'127.0.0.1:{member.port}' for member in cluster.members]
        config.write_text(json.dumps({
            'global': {'scrape_interval': '500ms', 'evaluation_interval': '500ms'},
            'rule_files': [str(ALERTS)],
            'scrape_configs': [{'job_name': 'gavel', 'static_configs': [{'targets': targets}]}]}))
        assert gavel(cluster, 'backup', str(cluster.folder / 'backup')).code == 0
        # A name with characters that need escaping must not make the scrape fail.
        assert gavel(cluster, 'lock', 'de"ploy\\', '--every', '1h', 'true').code == 0
        cluster.members[0].ask('GET', '/v1/watch?prefix=&wait=1ms')

        def results(expression: str) -> list[dict[str, dict[str, str]]]:
            expression = expression.replace('$job', 'gavel').replace('$__rate_interval', '1m')
            answer = ask(http.client.HTTPConnection('127.0.0.1', ports[0], timeout=30), 'GET',
                         '/api/v1/query?' + urllib.parse.urlencode({'query': expression}))
            assert answer.status != 400, answer
            return list(answer.json()['data']['result']) if answer.ok else []

        with running(['prometheus', f'--config.file={config}', f'--web.listen-address=127.0.0.1:{ports[0]}',
                      f'--storage.tsdb.path={cluster.folder}/tsdb'], cluster.folder / 'prometheus.log'):
            for target in (target for panel in panels for target in panel['targets']):
                await_that(f'{target["expr"]} has data', lambda: results(target['expr']))
            for name in re.findall(r'\b(?:gavel|process)_\w+', ' '.join(rule['expr'] for rule in rules())):
                # Certificate metrics need TLS, and gavel_alarm has samples only for active alarms.
                assert results(name) or name.startswith('gavel_certificate_') or name == 'gavel_alarm', name
            assert not results('ALERTS{alertname!="GavelVolumeWillFill"}')
            cluster.stop()
            await_that('the outage is seen', lambda: results('ALERTS{alertname="GavelDoesNotServe"}'))
        release_ports(ports)
