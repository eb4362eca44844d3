"""Runs a DNS server for IPv4 addresses (RFC 1035) that can be slow or unresponsive."""
import socket
import struct
import threading
from contextlib import suppress


class DnsServer:
    def __init__(self, address: str) -> None:
        self.names: dict[str, list[str]] = {}  # The names are in lower case.
        self.is_silent = False
        self.delay_s = 0.0
        self.unanswered = 0
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def close(self) -> None:
        self.socket.sendto(b'', self.socket.getsockname())
        self.thread.join()
        self.socket.close()

    def serve(self) -> None:
        while (asked := self.socket.recvfrom(512))[0]:
            if self.is_silent:
                self.unanswered += 1
            else:
                threading.Timer(self.delay_s, self.answer, asked).start()

    def answer(self, query: bytes, asker: tuple[str, int]) -> None:
        labels, at = [], 12
        while length := query[at]:
            labels.append(query[at + 1:at + 1 + length].decode().lower())
            at += 1 + length
        known = self.names.get('.'.join(labels))
        addresses = known if known and query[at + 1:at + 3] == b'\0\1' else []
        flags = 0x8183 if known is None else 0x8180  # The response code is NXDOMAIN or NOERROR.
        answer = query[:2] + struct.pack('>5H', flags, 1, len(addresses), 0, 0) + query[12:at + 5]
        for address in addresses:
            answer += struct.pack('>3HIH', 0xC00C, 1, 1, 0, 4) + socket.inet_aton(address)
        with suppress(OSError):
            self.socket.sendto(answer, asker)
