"""Runs the driver tests of tooz, as Debian ships them."""
import os
import re
import subprocess

from e2e.consul.agents import ConsulCluster, losing_leaders
from support.run import Run
from system.consul.servers import unpacked


def test_tooz_passes_its_own_tests(run: Run) -> None:
    library = unpacked('usr/lib/python3/dist-packages')
    with ConsulCluster(run) as cluster, losing_leaders(cluster, pause=3) as losses:
        ran = subprocess.run(
            ['/usr/bin/python3', '-B', '-m', 'unittest', '-v', 'tooz.tests.test_coordination'], text=True,
            timeout=500, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=cluster.folder,
            env={**os.environ, 'PYTHONPATH': str(library),
                 'TOOZ_TEST_URL': f'consul://127.0.0.1:{cluster.agent().port}'})
    passed = len(re.findall(r'\bok$', ran.stdout, re.M))
    print(f'{passed} passed; {ran.stdout.splitlines()[-1]}')
    assert ran.returncode == 0 and passed >= 30 and losses, ran.stdout[-8000:]
