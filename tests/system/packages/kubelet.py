"""Emulates what a kubelet and the cluster's DNS server do with a StatefulSet and its Services, as far as
containers/kubernetes.yaml needs it. Probes run at each step, regardless of their periods."""
import base64
import os
import re
import shutil
import signal
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from support.asking import await_that
from system.packages.engine import Container, Engine


def expand(text: str, variables: dict[str, str]) -> str:
    return re.sub(r'\$\((\w+)\)', lambda it: variables[it[1]], text)


class Kubelet:
    def __init__(self, engine: Engine, documents: list[Any]) -> None:
        self.engine = engine
        self.secrets: dict[str, dict[str, str]] = {}
        self.services = [each for each in documents if each['kind'] == 'Service']
        [self.set] = [each for each in documents if each['kind'] == 'StatefulSet']
        assert self.set['spec']['podManagementPolicy'] == 'Parallel'
        self.pod = self.set['spec']['template']['spec']
        [self.container] = self.pod['containers']
        self.replicas = self.set['spec']['replicas']
        self.pods: dict[str, Container] = {}
        self.ready: set[str] = set()
        self.started_at: dict[str, float] = {}

    def names(self) -> list[str]:
        return [f'{self.set["metadata"]["name"]}-{number}' for number in range(self.replicas)]

    def claim(self, name: str) -> Path:
        return self.engine.folder / f'claim-{name}'

    def environment(self, name: str) -> dict[str, str]:
        found: dict[str, str] = {}
        for each in self.container['env']:
            if 'valueFrom' in each:
                assert each['valueFrom'] == {'fieldRef': {'fieldPath': 'metadata.name'}}
            found[each['name']] = expand(each.get('value', name), found)
        return found

    def volume(self, name: str, volume: str) -> Path:
        """Root owns each volume, and fsGroup gives the pod access."""
        group = self.pod['securityContext']['fsGroup']
        claims = self.set['spec']['volumeClaimTemplates']
        is_claim = any(each['metadata']['name'] == volume for each in claims)
        folder = self.claim(name) if is_claim else self.engine.folder / f'{volume}-{name}'
        if not is_claim:
            shutil.rmtree(folder, ignore_errors=True)
        (folder / 'lost+found' if is_claim else folder).mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, group)
        folder.chmod(0o2775 if is_claim else 0o3777)
        for secret in (each['secret'] for each in self.pod['volumes']
                       if each['name'] == volume and 'secret' in each):
            for key, value in self.secrets[secret['secretName']].items():
                (folder / key).write_bytes(base64.b64decode(value))
                (folder / key).chmod(secret['defaultMode'])
        return folder

    def mounts(self, name: str) -> list[str]:
        mounts = self.container['volumeMounts']
        volumes = {volume: self.volume(name, volume) for volume in {each['name'] for each in mounts}}
        return [f'{volumes[each["name"]] / expand(each.get("subPathExpr", ""), self.environment(name))}:'
                f'{each["mountPath"]}:{"ro" if each.get("readOnly") else "rw"}' for each in mounts]

    def start(self, name: str) -> None:
        of_pod, of_container = self.pod['securityContext'], self.container['securityContext']
        assert of_container['readOnlyRootFilesystem'] and not of_container['allowPrivilegeEscalation']
        self.started_at[name] = time.monotonic()
        self.pods[name] = self.engine.start(
            name, f'--user={of_pod["runAsUser"]}:{of_pod["runAsGroup"]}', f'--group-add={of_pod["fsGroup"]}',
            '--read-only', '--read-only-tmpfs=false', '--security-opt=no-new-privileges',
            *(f'--cap-drop={each}' for each in of_container['capabilities']['drop']),
            *(f'--env={key}={value}' for key, value in self.environment(name).items()),
            *(f'--volume={each}' for each in self.mounts(name)),
            self.container['image'])

    def delete(self, name: str, number: int = signal.SIGTERM) -> int:
        self.ready.discard(name)
        return self.pods.pop(name).end(number)

    def passes(self, name: str, probe: str) -> bool:
        request = self.container[probe]['httpGet']
        ports = {each['name']: each['containerPort'] for each in self.container['ports']}
        return self.pods[name].answers(ports[request['port']], request['path'])

    def publish(self) -> None:
        """A Service has no address of its own here: its name resolves to the pods that it would select."""
        names = {}
        for service in self.services:
            shown = {name: pod.host.address for name, pod in self.pods.items()
                     if name in self.ready or service['spec'].get('publishNotReadyAddresses')}
            names[service['metadata']['name']] = list(shown.values())
            if service['metadata']['name'] == self.set['spec']['serviceName']:
                names.update({f'{name}.{service["metadata"]["name"]}': [at] for name, at in shown.items()})
        self.engine.network.dns_server.names = names

    def step(self) -> None:
        for name, pod in list(self.pods.items()):
            if name not in self.names() or not pod.runs():
                self.delete(name)
        for name in self.names():
            if name not in self.pods and time.monotonic() - self.started_at.get(name, 0) > 3:
                self.start(name)
        self.ready = {name for name in self.pods if all(
            self.passes(name, probe) for probe in ('startupProbe', 'livenessProbe', 'readinessProbe'))}
        self.publish()

    def run_until(self, what: str, holds: Callable[[], object]) -> None:
        def step_and_check() -> object:
            self.step()
            return holds()

        await_that(what, step_and_check, 120)

    def await_all_ready(self) -> None:
        self.run_until('all pods are ready', lambda: self.ready == set(self.names()))
