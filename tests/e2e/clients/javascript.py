"""The tests of the JavaScript client in Node.js and in a browser share these helpers."""
import contextlib
from collections.abc import Iterator

from e2e.clients.driver import Setup
from support.checkout import ROOT
from support.cluster import Cluster
from support.run import Run

PACKAGE = ROOT / 'clients/javascript'
BLOCK = 'const block = (ms) => { for (const end = Date.now() + ms; Date.now() < end;); };'


@contextlib.contextmanager
def one_member(run: Run, *options: str) -> Iterator[Setup]:
    with Cluster(run, 1, options) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        yield Setup(cluster, 'javascript', stack)
