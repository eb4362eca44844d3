"""Runs `gavel` and other programs as an operator does."""
import contextlib
import os
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from support.checkout import ROOT
from support.cluster import Cluster

DOCS = ROOT / 'docs'


@dataclass
class Result:
    code: int
    out: str
    err: str
    seconds: float


def gavel_at(cluster: Cluster, ports: Sequence[int] = ()) -> list[str]:
    """Returns the command for these ports, or by default for all members."""
    ports = ports or [member.port for member in cluster.members]
    return [str(cluster.run.programs / 'gavel'), *(f'--endpoint=127.0.0.1:{port}' for port in ports)]


def gavel(cluster: Cluster, *words: str, ports: Sequence[int] = (), **environment: str) -> Result:
    began = time.monotonic()
    ran = subprocess.run([*gavel_at(cluster, ports), *words], capture_output=True, text=True, timeout=90,
                         stdin=subprocess.DEVNULL, env={**os.environ, **environment})
    return Result(ran.returncode, ran.stdout, ran.stderr, time.monotonic() - began)


@contextlib.contextmanager
def running(command: Sequence[str], output: Path) -> Iterator[subprocess.Popen[bytes]]:
    with open(output, 'ab') as into, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=into,
                                                      stderr=into) as process:
        try:
            yield process
        except BaseException:
            print(f'---- {output.name}\n{output.read_text(errors="replace")[-2000:]}')
            raise
        finally:
            process.terminate()
