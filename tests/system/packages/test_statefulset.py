"""Tests "Kubernetes" in docs/containers.md, with the manifest that is shipped."""
import importlib
import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest

from support.asking import await_that
from support.checkout import ROOT
from support.namespaces import CONTAINERS
from support.run import Run
from system.packages.engine import Engine
from system.packages.kubelet import Kubelet
from system.packages.schema import document_violations

pytestmark = [pytest.mark.namespace(CONTAINERS), pytest.mark.unsanitized('packages')]
YAML = importlib.import_module('yaml')


def documents() -> list[Any]:
    manifest = (ROOT / 'containers/kubernetes.yaml').read_text()
    return list(YAML.safe_load_all(manifest))


class Operator:
    """Types the commands of docs/containers.md. Its kubectl acts on the emulated kubelet."""

    # The name of the Service stands in for kubectl port-forward.
    FUNCTIONS = '''
        gavel() {
            if [ "$1" = init ]; then command gavel "$@"; else command gavel --endpoint gavel "$@"; fi
        }
        kubectl() {
            case $1 in
                apply) [ "${!#}" != - ] || cat >secrets.yaml ;;
                get) ls pods | sed 's|^|pod/|' ;;
                exec) [ -e "pods/${2#pod/}" ] && $PODMAN exec "$(<"pods/${2#pod/}")" "${@:4}" ;;
                delete) touch "delete-${2#pod/}"; while [ -e "delete-${2#pod/}" ]; do sleep 0.1; done ;;
            esac
        }
    '''

    def __init__(self, run: Run, kubelet: Kubelet) -> None:
        self.kubelet, self.folder = kubelet, kubelet.engine.folder / 'operator'
        (self.folder / 'pods').mkdir(parents=True)
        shutil.copy(ROOT / 'containers/kubernetes-secrets', self.folder)
        self.environment = {'PATH': f'{run.programs}:{os.environ["PATH"]}', 'HOME': str(self.folder),
                            'PODMAN': ' '.join(kubelet.engine.podman)}
        self.log = kubelet.engine.folder / 'operator.log'

    def start(self, beginning: str, name: str = 'gavel-3') -> 'subprocess.Popen[bytes]':
        blocks = re.findall(r'^```sh\n(.*?)^```$', (ROOT / 'docs/containers.md').read_text(), re.M | re.S)
        [block] = (each.replace('gavel-3', name) for each in blocks if each.startswith(beginning))
        self.serve()
        with self.log.open('ab') as log:
            return subprocess.Popen(['bash', '-eo', 'pipefail', '-c', self.FUNCTIONS + block], stdout=log,
                                    stderr=log, cwd=self.folder, env=self.environment)

    def apply(self, beginning: str, name: str = 'gavel-3') -> None:
        assert self.start(beginning, name).wait(60) == 0
        secrets = list(YAML.safe_load_all((self.folder / 'secrets.yaml').read_text()))
        assert [document_violations(each) for each in secrets] == [[], []]
        self.kubelet.secrets = {each['metadata']['name']: each['data'] for each in secrets}

    def serve(self) -> None:
        for name, pod in list(self.kubelet.pods.items()):
            (self.folder / 'pods' / name).write_text(pod.id)
            if (request := self.folder / f'delete-{name}').exists():
                assert self.kubelet.delete(name) == 0
                request.unlink()


def test_every_field_is_one_of_the_api(run: Run) -> None:
    *others, wrong = documents()
    # The models are of Kubernetes 1.22, and this field came later.
    [spread] = wrong['spec']['template']['spec']['topologySpreadConstraints']
    assert spread.pop('nodeTaintsPolicy') == 'Honor'
    assert [document_violations(each) for each in (*others, wrong)] == [[]] * 5
    wrong['spec'].update(replica=3, minReadySeconds='10')
    del wrong['spec']['selector']
    assert len(document_violations(wrong)) == 3


def test_the_life_of_a_cluster(run: Run) -> None:
    with Engine(run) as engine:
        kubelet = Kubelet(engine, documents())
        operator = Operator(run, kubelet)
        operator.apply('gavel init k8s')

        def gavel(*words: str, at: str = 'gavel-0') -> str:
            ran = kubelet.pods[at].execute('gavel', *words)
            assert ran.returncode == 0, ran.stderr
            return ran.stdout.strip()

        def await_voters() -> None:
            kubelet.await_all_ready()
            kubelet.run_until('all vote', lambda: kubelet.names() == sorted(
                each['name'] for each in json.loads(gavel('member', 'ls', '-o', 'json'))
                if each['role'] == 'voter' and each['lag'] is not None))
            assert gavel('get', 'app/motd', at=kubelet.names()[-1]) == 'hello'

        def scale(replicas: int) -> None:
            kubelet.replicas = replicas
            kubelet.step()

        kubelet.await_all_ready()
        gavel('put', 'app/motd', 'hello')
        assert subprocess.run(['gavel', '--cluster=k8s', '--endpoint=gavel', 'doctor'],
                              env=operator.environment, stdout=subprocess.DEVNULL).returncode == 0
        for name, pod in kubelet.pods.items():
            files = [file for file in Path(f'/proc/{pod.pid()}/root/etc').rglob('*') if file.is_file()]
            assert [file.read_text() for file in files if b'PRIVATE KEY' in file.read_bytes()] == [
                (operator.folder / f'k8s/hosts/{name}/member.key').read_text()]

        # Kubernetes leaves a rollout to the loop of the manual, which waits while a pod is down.
        assert kubelet.set['spec']['updateStrategy'] == {'type': 'OnDelete'}
        old_pods = dict(kubelet.pods)
        operator.serve()
        kubelet.delete('gavel-2')
        rollout = operator.start('for pod in')
        await_that('the rollout waits', lambda: 'no: ' in operator.log.read_text())
        assert not list(operator.folder.glob('delete-*'))
        kubelet.run_until('it is rolled out', lambda: operator.serve() or rollout.poll() is not None)
        assert rollout.returncode == 0 and not any(pod.runs() for pod in old_pods.values())

        # After a lost node or scaling to zero, each pod returns at another address.
        kubelet.delete('gavel-0', signal.SIGKILL)
        await_voters()
        scale(0)
        scale(3)
        await_voters()

        operator.apply('gavel --cluster k8s member init')
        scale(4)
        await_voters()
        gavel('member', 'rm', 'gavel-3')
        kubelet.run_until('it has ended', lambda: 'was removed from its cluster' in
                          (engine.folder / 'gavel-3.log').read_text())
        scale(3)
        shutil.rmtree(kubelet.claim('gavel-3'))
        operator.apply('gavel --cluster k8s member init')
        scale(4)
        await_voters()

        # An initial member loses its volume.
        kubelet.delete('gavel-1', signal.SIGKILL)
        kubelet.publish()
        shutil.rmtree(kubelet.claim('gavel-1'))
        gavel('member', 'rm', 'gavel-1')
        operator.apply('gavel --cluster k8s member init', 'gavel-1')
        await_voters()
