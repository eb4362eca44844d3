"""Terraform keeps its state in Gavel, and its Consul provider manages keys there."""
import base64
import json
import subprocess

import pytest

from e2e.consul.agents import ConsulCluster
from long.programs.installed import installed, isolated_environment
from support.namespaces import LOOPBACK
from support.run import Run

pytestmark = pytest.mark.namespace(LOOPBACK)

CONFIGURATION = '''
terraform {
  required_providers {
    consul = { source = "hashicorp/consul" }
  }
  backend "consul" {
    path = "terraform/shop"
  }
}

variable "motd" {
  default = "hello"
}

resource "consul_keys" "settings" {
  key {
    path   = "app/motd"
    value  = var.motd
    flags  = 7
    delete = true
  }
}

resource "consul_key_prefix" "database" {
  path_prefix = "app/db/"
  subkeys     = { host = "db1", "pool/size" = "8" }
}

data "consul_keys" "given" {
  key {
    name = "region"
    path = "site/region"
  }
}

output "region" {
  value = data.consul_keys.given.var.region
}
'''
KEYS = {'app/motd': 'hello', 'app/db/host': 'db1', 'app/db/pool/size': '8'}
HAS_CHANGES = 2  # This is the exit code of `plan -detailed-exitcode`.


class Terraform:
    def __init__(self, cluster: ConsulCluster) -> None:
        self.folder, self.agent = cluster.folder / 'terraform', cluster.agent()
        self.folder.mkdir()
        (self.folder / 'main.tf').write_text(CONFIGURATION)
        cluster.gavel('put site/region eu')
        self.run('init', f'-plugin-dir={installed("plugins")}')

    def run(self, *words: str, code: int = 0) -> str:
        environment = {**isolated_environment(self.folder), 'TF_INPUT': '0',
                       'CONSUL_HTTP_ADDR': f'127.0.0.1:{self.agent.port}'}
        ran = subprocess.run([installed('bin/terraform'), words[0], '-no-color', *words[1:]], cwd=self.folder,
                             env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True, timeout=180)
        assert ran.returncode == code, ran.stdout
        return ran.stdout

    def keys(self) -> dict[str, str]:
        answer = self.agent.ask('GET', 'kv/app/?recurse')
        entries = [] if answer.status == 404 else answer.json()
        return {each['Key']: base64.b64decode(each['Value']).decode() for each in entries}

    def resources_in_state(self) -> set[str]:
        state = json.loads(self.agent.ask('GET', 'kv/terraform/shop?raw').body)
        return {each['name'] for each in state['resources'] if each['mode'] == 'managed'}


def test_the_provider_applies_plans_and_destroys_keys(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        terraform = Terraform(cluster)
        terraform.run('apply', '-auto-approve')
        assert terraform.keys() == KEYS
        assert cluster.agent().entry('app/motd')['Flags'] == 7
        assert terraform.resources_in_state() == {'settings', 'database'}
        assert terraform.run('output', '-raw', 'region') == 'eu'
        cluster.lose_leader()
        terraform.run('plan', '-detailed-exitcode')

        cluster.gavel('put app/db/host changed')
        cluster.gavel('put app/db/stray added')
        terraform.run('plan', '-detailed-exitcode', code=HAS_CHANGES)
        terraform.run('apply', '-auto-approve', '-var=motd=goodbye')
        assert terraform.keys() == {**KEYS, 'app/motd': 'goodbye'}
        terraform.run('plan', '-detailed-exitcode', '-var=motd=goodbye')

        terraform.run('destroy', '-auto-approve', '-var=motd=goodbye')
        assert (terraform.keys(), terraform.resources_in_state()) == ({}, set())
        assert cluster.agent().ask('GET', 'kv/site/region?raw').body == b'eu'


def test_terraform_applies_nothing_while_its_state_is_locked(run: Run) -> None:
    with ConsulCluster(run) as cluster:
        terraform, agent = Terraform(cluster), cluster.agent()
        session = agent.open_session()
        lock_flags = 0x2ddccbc058a50c18  # Consul's Go library marks its locks with this value.
        assert agent.call('PUT', f'kv/terraform/shop/.lock?acquire={session}&flags={lock_flags}')
        assert 'Error acquiring the state lock' in terraform.run('apply', '-auto-approve', code=1)
        assert terraform.keys() == {}
        agent.call('PUT', f'session/destroy/{session}')
        terraform.run('apply', '-auto-approve')
        assert terraform.keys() == KEYS
