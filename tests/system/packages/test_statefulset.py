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

from support.checkout import ROOT
from support.namespaces import CONTAINERS
from support.run import Run
from system.packages.engine import Engine
from system.packages.kubelet import Kubelet
from system.packages.schema import document_violations

pytestmark = [pytest.mark.namespace(CONTAINERS), pytest.mark.unsanitized('packages')]


def documents() -> list[Any]:
    manifest = (ROOT / 'containers/kubernetes.yaml').read_text()
    return list(importlib.import_module('yaml').safe_load_all(manifest))


def make_secret(run: Run, folder: Path) -> dict[str, Path]:
    """Runs the commands of docs/containers.md, with a fake kubectl that only collects the files."""
    page = (ROOT / 'docs/containers.md').read_text()
    [block] = re.findall(r'^```sh\n(gavel cert ca\n.*?)^```$', page, re.M | re.S)
    kubectl = '''kubectl() {
        [ "$1" = create ] || return 0
        mkdir "$4"
        for file in "${@:5}"; do find "${file#--from-file=}" -type f -exec cp {} "$4" ';'; done
    }\n'''
    subprocess.run(['bash', '-ec', kubectl + block], cwd=folder, check=True, stdout=subprocess.DEVNULL,
                   env={**os.environ, 'PATH': f'{run.programs}:{os.environ["PATH"]}'})
    assert not list((folder / 'gavel-certs').glob('*-ca.key'))
    return {'gavel-certs': folder / 'gavel-certs'}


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
        kubelet = Kubelet(engine, documents(), make_secret(run, engine.folder))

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
        certs = engine.folder / 'certs'
        assert subprocess.run([run.programs / 'gavel', 'doctor', '--endpoint=https://gavel:7400',
                               f'--ca={certs}/member-ca.crt', f'--cert={certs}/clients/admin.crt'],
                              stdout=subprocess.DEVNULL).returncode == 0

        # After a new tag, a lost node or scaling to zero, each pod returns at another address.
        for name in reversed(kubelet.names()):
            assert kubelet.delete(name) == 0
            kubelet.await_all_ready()
        kubelet.delete('gavel-0', signal.SIGKILL)
        await_voters()
        scale(0)
        scale(3)
        await_voters()

        scale(5)
        await_voters()
        gavel('member', 'rm', 'gavel-4')
        kubelet.run_until('it has ended', lambda: 'was removed from its cluster' in
                          (engine.folder / 'gavel-4.log').read_text())
        scale(4)
        shutil.rmtree(kubelet.claim('gavel-4'))
        scale(5)
        await_voters()

        # An initial member loses its volume.
        kubelet.delete('gavel-1', signal.SIGKILL)
        shutil.rmtree(kubelet.claim('gavel-1'))
        gavel('member', 'rm', 'gavel-1')
        await_voters()
