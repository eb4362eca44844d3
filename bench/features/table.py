"""The rows of bench/breadth.

A new feature adds a line to ROWS, and a function of its name for each of its interfaces: in cli_jobs.py, in
http_jobs.py (HTTP and the Consul port), or in the drivers of the libraries.
"""
from dataclasses import dataclass, replace
from enum import Enum
from typing import Any

KIB, MIB = 1 << 10, 1 << 20


class Peer(Enum):
    ETCD = 'etcd'
    ETCD_TLS = 'etcd-tls'  # Both systems use mutual TLS.
    CONSUL = 'consul'
    ZOOKEEPER = 'zookeeper'
    WITHOUT = 'without'  # A second cluster of Gavel does the same job without the feature.
    TENTH = 'tenth'  # A second cluster of Gavel does the same job with a tenth of the keys.
    NONE = 'none'  # The row has a time limit instead of a peer.

    @property
    def is_gavel(self) -> bool:
        return self in (Peer.WITHOUT, Peer.TENTH)


class Target(Enum):
    """Names a kind of row, and the highest ratio that it should have."""
    PEER = 'every other row with a peer', 1.0
    IDLE = 'idle caches', 1.5
    FEATURE = 'a feature compared with the same job without it', 2.0
    PUTS = 'puts from many goroutines', 0.33
    CURATOR = 'locks from Java compared with Curator', 0.5
    TREES = 'apply and export of a folder', 0.5
    GROWTH = 'time and memory at ten times the size', 10.0


@dataclass(frozen=True)
class Size:
    count: int = 1  # The description of the row says what is counted.
    bytes: int = 100  # This is the size of each value.
    is_json: bool = False


@dataclass(frozen=True)
class Row:
    feature: str
    interface: str
    template: str  # The size of a row can be changed only where this has {n} or {size}.
    size: Size
    peer: Peer = Peer.ETCD
    peer_interface: str = ''  # This is set if the peer's client in the row's language lacks the feature.
    fallback: Peer | None = None  # This replaces a peer that is not installed.
    target: Target = Target.PEER
    most_ms: float = 0  # This is the target of a row without a peer.
    seconds: float = 0.1  # A turn repeats its operation for this long, and at least once.
    warm_up: float = 0.2
    is_steady: bool = False  # The figure is CPU time per second, and both sides run at the same time.
    is_slow: bool = False  # Each operation needs seconds of preparation, so there are fewer turns.

    @property
    def value_size(self) -> str:
        size = self.size.bytes
        unit, name = next(each for each in ((MIB, 'MiB'), (KIB, 'KiB'), (1, 'B')) if size % each[0] == 0)
        return f'{size // unit} {name}'

    @property
    def name(self) -> str:
        parts = {'{n}': str(self.size.count), '{size}': self.value_size.replace(' ', '')}
        size = 'x'.join(text for field, text in parts.items() if field in self.template)
        suffix = {Peer.ETCD_TLS: 'tls', Peer.ZOOKEEPER: 'zookeeper', Peer.TENTH: 'growth'}.get(self.peer)
        return '-'.join(filter(None, (self.interface, self.feature, size, suffix)))

    @property
    def description(self) -> str:
        size = self.value_size + ' JSON' * self.size.is_json
        return self.template.format(n=f'{self.size.count:,}', size=size)

    def resized(self, scale: float, count: int | None, size: int | None) -> 'Row':
        new = self.size
        if '{n}' in self.template:
            new = replace(new, count=count or max(1, round(new.count * scale)))
        if '{size}' in self.template:
            new = replace(new, bytes=size or new.bytes)
        return replace(self, size=new)


def rows(feature: str, interfaces: str, template: str, *sizes: Size, **more: Any) -> list[Row]:
    return [Row(feature, interface, template, size, **more)
            for size in sizes for interface in interfaces.split()]


LIBRARIES = 'go py js'
ALL = f'{LIBRARIES} cli http'
ONE, ONE_HUGE, ONE_HALF = Size(), Size(1, MIB), Size(1, 500 * KIB)  # Consul takes at most 512 KiB.
FEW, MANY, HUGE = Size(100), Size(100_000), Size(32, MIB)
FEW_DOCUMENTS, DOCUMENTS = Size(100, is_json=True), Size(1000, 10 * KIB, is_json=True)
ONE_DOCUMENT, HUGE_DOCUMENT = Size(is_json=True), Size(1, 1000 * KIB, is_json=True)
FEW_FILES, MANY_FILES = Size(100, KIB), Size(10_000, KIB)

# A steady turn lasts a whole number of periods: of a cache's confirmations, of keep-alives, or of saves.
STEADY: dict[str, Any] = {'is_steady': True, 'warm_up': 1}
IDLE: dict[str, Any] = {**STEADY, 'target': Target.IDLE, 'seconds': 1.5}
TLS: dict[str, Any] = {'peer': Peer.ETCD_TLS}
CONSUL: dict[str, Any] = {'peer': Peer.CONSUL}
WITHOUT: dict[str, Any] = {'peer': Peer.WITHOUT, 'target': Target.FEATURE}
PUTS: dict[str, Any] = {'target': Target.PUTS, 'seconds': 1}
TREES: dict[str, Any] = {**CONSUL, 'fallback': Peer.ETCD, 'target': Target.TREES}
# Each turn is one operation, so that both clusters have done the same number when their memory is read.
GROWTH: dict[str, Any] = {'peer': Peer.TENTH, 'target': Target.GROWTH, 'seconds': 0, 'warm_up': 0}

# The rows of one peer run in this order on the same clusters. The idle ones come before any load, and those
# that leave sessions or many deleted keys come last.
ROWS = [
    *rows('idle', LIBRARIES, '{n} idle caches of one client', Size(1000), **IDLE),
    *rows('idle-fleet', 'go', '{n} clients with an idle cache', Size(1000), **IDLE),
    *rows('get', ALL, 'get {size}', ONE, ONE_HUGE),
    *rows('put', ALL, 'put {size}', ONE, ONE_HUGE),
    *rows('transact', ALL, 'transaction of {n} puts of {size}', Size(8), Size(8, 64 * KIB)),
    *rows('lock', 'cli http', 'lock and unlock', ONE),
    *rows('lock', LIBRARIES, '{n} callers lock and unlock', ONE, Size(64)),
    *rows('handoff', LIBRARIES, '{n} callers queue for one lock', Size(10), Size(100), peer_interface='go'),
    *rows('watch', LIBRARIES, 'put {size} until a watch has it', ONE),
    *rows('watch', 'http', 'put until {n} streams have it', ONE, Size(1000)),
    *rows('replay', f'{LIBRARIES} cli', 'watch {n} past changes of {size}', Size(1000), Size(8, MIB)),
    *rows('update', LIBRARIES, 'put until {n} caches of one client have it', ONE, Size(1000)),
    *rows('update-fleet', 'go', 'put until the caches of {n} clients have it', Size(10), Size(1000)),
    *rows('list', ALL, 'list {n} keys of {size}', FEW, MANY),
    *rows('list', 'cli', 'list {n} keys of {size}', DOCUMENTS, HUGE),
    *rows('cache', LIBRARIES, 'open a cache of {n} keys of {size}', FEW, MANY, HUGE),
    *rows('export', 'cli', 'list {n} keys of {size} as JSON', FEW, MANY, DOCUMENTS),
    *rows('names', 'cli', 'list {n} names', FEW, MANY),
    *rows('snapshot', 'cli', 'watch a snapshot of {n} keys of {size}', FEW, MANY),
    *rows('diff', 'cli', 'compare two versions of {size}', ONE_DOCUMENT, HUGE_DOCUMENT),
    *rows('apply', LIBRARIES, 'apply {n} changed keys of {size}', FEW_FILES, MANY_FILES),
    *rows('put', 'go', '{n} goroutines put {size}', Size(256), warm_up=3, **PUTS),
    *rows('delete', 'cli', 'delete a prefix of {n} keys', FEW),
    *rows('delete', 'cli', 'delete a prefix of {n} keys', MANY, is_slow=True),
    *rows('locks', 'cli', 'list {n} locks', FEW),
    *rows('sessions', 'cli', 'list {n} sessions', FEW),
    *rows('locks', 'cli', 'list {n} locks', Size(5000)),
    *rows('sessions', 'cli', 'list {n} sessions', Size(5000)),

    *rows('hold', LIBRARIES, 'hold {n} locks with a TTL of 9 s', Size(500), seconds=3, **STEADY, **TLS),
    *rows('waves', LIBRARIES, 'waves of {n} puts of {size}', Size(8), Size(64), **TLS),
    *rows('get', 'cli', 'get {size}', ONE, **TLS),

    *rows('get', 'consul', 'get {size}', ONE, ONE_HALF, **CONSUL),
    *rows('put', 'consul', 'put {size}', ONE, ONE_HALF, **CONSUL),
    *rows('transact', 'consul', 'transaction of {n} puts of {size}', Size(8), Size(64, 4 * KIB), **CONSUL),
    *rows('lock', 'consul', 'open a session, lock, unlock and close it', ONE, **CONSUL),
    *rows('wake', 'consul', 'put until {n} queries of 100 keys return', ONE, Size(1000), **CONSUL),
    *rows('wake-list', 'consul', 'put until 10 queries of {n} keys return', FEW, Size(10_000), **CONSUL),
    *rows('import', 'cli', 'import {n} keys of {size}', FEW, Size(16, 500 * KIB), **CONSUL),
    *rows('apply', 'cli', 'apply a folder of {n} files of {size}', FEW_FILES, **TREES),
    *rows('apply', 'cli', 'apply a folder of {n} files of {size}', MANY_FILES, is_slow=True, **TREES),
    *rows('export-folder', 'cli', 'export {n} keys of {size} to a folder', FEW_FILES, MANY_FILES, **TREES),
    *rows('list', 'consul', 'list {n} keys of {size}', FEW, MANY, **CONSUL),
    *rows('names', 'consul', 'list {n} names', FEW, MANY, **CONSUL),
    *rows('import-beside', 'cli', 'import 100 keys into a cluster with {n}', MANY, **CONSUL),
    *rows('delete', 'consul', 'delete a prefix of {n} keys', FEW, **CONSUL),
    *rows('delete', 'consul', 'delete a prefix of {n} keys', MANY, is_slow=True, **CONSUL),
    *rows('sessions', 'consul', 'list {n} sessions', FEW, Size(5000), **CONSUL),

    # Java needs this long to compile ZooKeeper.
    *rows('put', 'go', '{n} goroutines put {size}', Size(256), peer=Peer.ZOOKEEPER, peer_interface='java',
          warm_up=15, **PUTS),
    # The row with many threads comes first, because it also warms up ZooKeeper for the other.
    *rows('lock', 'java', '{n} threads lock and unlock', Size(64), ONE, peer=Peer.ZOOKEEPER,
          target=Target.CURATOR, seconds=2, warm_up=40),

    *rows('snapshot', LIBRARIES, 'update a cache of {n} keys after a snapshot', FEW, MANY, **WITHOUT),
    *rows('file', LIBRARIES, 'update a cache file of {n} keys twice a second', MANY, seconds=2, **STEADY,
          **WITHOUT),
    *rows('schema', 'http', 'put {size} under a schema', ONE_DOCUMENT, HUGE_DOCUMENT, **WITHOUT),
    *rows('schema', 'cli', 'check {n} keys of {size}, or export them', FEW_DOCUMENTS, DOCUMENTS, **WITHOUT),

    *rows('apply', 'cli', 'apply a folder of {n} files of {size}', MANY_FILES, **GROWTH),
    *rows('export-folder', 'cli', 'export {n} keys of {size} to a folder', MANY_FILES, **GROWTH),

    *rows('switch', 'cli', 'apply {n} files of {size} until export --watch has them', Size(10, KIB),
          FEW_FILES, peer=Peer.NONE, most_ms=100, seconds=0.5),
]
