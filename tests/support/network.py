"""Provides hosts in separate network namespaces. The test's process is their router and their DNS server."""
import itertools
import os
import subprocess
from collections.abc import Iterable
from pathlib import Path

from support.asking import await_that
from support.dns_server import DnsServer
from support.namespaces import is_inside

ROUTER = '10.0.0.1'
NUMBERS = itertools.count(1)


def ip(*commands: str, at: Iterable[str] = ()) -> None:
    subprocess.run([*at, 'ip', '-batch', '-'], input='\n'.join(commands), text=True, check=True)


def fresh_address() -> str:
    """Returns an unused address. Packets to it are dropped until a host takes it."""
    number = next(NUMBERS)
    return f'10.1.{number // 200}.{number % 200 + 1}'


class Host:
    def __init__(self) -> None:
        self.link = f'host{next(NUMBERS)}'
        self.address = ''
        self.holder = subprocess.Popen(['unshare', '--net', 'cat'], stdin=subprocess.PIPE)
        namespace = f'/proc/{self.holder.pid}/ns/net'
        await_that('the host is there', lambda: os.readlink(namespace) != os.readlink('/proc/self/ns/net'))
        self.enter = ['nsenter', f'--net={namespace}']  # This prefix runs a command on the host.
        ip(f'link add name {self.link} type veth peer name eth0 netns {self.holder.pid}',
           f'address add {ROUTER}/32 dev {self.link}', f'link set {self.link} up')
        ip('link set lo up', 'link set eth0 up', at=self.enter)
        self.take(fresh_address())

    def drop_address(self) -> None:
        if self.address:
            ip(f'route del {self.address}/32')
            ip(f'address del {self.address}/32 dev eth0', at=self.enter)
        self.address = ''

    def take(self, address: str) -> None:
        self.drop_address()
        ip(f'address add {address}/32 dev eth0', f'route replace default via {ROUTER} dev eth0 onlink',
           at=self.enter)
        ip(f'route add {address}/32 dev {self.link}')
        self.address = address

    def silent_address(self) -> str:
        """Returns an address whose packets this host drops. An unused address would fail at once on the
        router.
        """
        address = fresh_address()
        subprocess.run([*self.enter, 'sh', '-c', 'echo 0 >/proc/sys/net/ipv4/ip_forward'], check=True)
        ip(f'route add {address}/32 via {self.address} dev {self.link}')
        return address

    def close(self) -> None:
        self.drop_address()
        self.holder.stdin.close()
        self.holder.wait()


class Network:
    """Sets up the router and DNS. It needs the namespace HOSTS, and only one may exist at a time."""

    def __init__(self, folder: Path) -> None:
        assert is_inside(), 'it would change the network of the machine'
        ip('link set lo up', f'address replace {ROUTER}/32 dev lo', 'route replace blackhole default')
        Path('/proc/sys/net/ipv4/ip_forward').write_text('1')
        self.files = {'resolv.conf': f'nameserver {ROUTER}\n', 'nsswitch.conf': 'hosts: files dns\n',
                      'hosts': '::1 localhost\n127.0.0.1 localhost\n127.0.1.1 vm\n'}
        for name, text in self.files.items():
            (folder / name).write_text(text)
            subprocess.run(['mount', '--bind', folder / name, f'/etc/{name}'], check=True)
        os.environ['RESOLV_MULTI'] = 'on'
        self.dns_server = DnsServer(ROUTER)
        self.rules: list[str] = []

    def cut(self, links: Iterable[tuple[Host, Host]], how: str = 'blackhole') -> None:
        """Drops packets from the first host of each pair to the second. With `unreachable`, the router
        reports it.
        """
        rules = [f'iif {one.link} to {other.address} {how}' for one, other in links]
        ip(*(f'rule add {rule}' for rule in rules))
        self.rules += rules

    def heal(self) -> None:
        ip(*(f'rule del {rule}' for rule in self.rules))
        self.rules = []

    def close(self) -> None:
        self.heal()
        self.dns_server.close()
        subprocess.run(['umount', *(f'/etc/{name}' for name in self.files)], check=True)
