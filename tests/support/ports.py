"""Reserves free loopback ports for tests that run in parallel."""
import random
import socket

RESERVED: dict[int, socket.socket] = {}


def free_ports(count: int) -> list[int]:
    """No other test gets these ports while their member is down (tests/support/process.cc)."""
    ports: list[int] = []
    for port in random.SystemRandom().sample(range(12_000, 32_000), 1_000):
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f'\0gavel-test-port-{port}')
            with socket.socket() as probe:
                probe.bind(('127.0.0.1', port))
        except OSError:
            claim.close()
            continue
        RESERVED[port] = claim
        ports.append(port)
        if len(ports) == count:
            return ports
    raise OSError('no free ports on loopback')


def release_ports(ports: list[int]) -> None:
    for port in ports:
        RESERVED.pop(port).close()
