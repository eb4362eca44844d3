"""Applies revocation lists. The ssl module rejects everything if a list is overdue, or if a CA has none."""
import ssl
from dataclasses import dataclass
from typing import Any

# A certificate is identified by the attribute values of its issuer, and by its serial number.
CertificateId = tuple[frozenset[bytes], int]
_INTEGER, _SEQUENCE, _SET = 0x02, 0x30, 0x31


@dataclass(frozen=True, eq=False)
class Tls:
    """Holds what the credential files contained at one time."""
    context: ssl.SSLContext
    revoked: frozenset[CertificateId]

    def check_revocation(self, link: Any) -> None:
        """Raises if a certificate in the chain of a completed handshake is revoked."""
        # Before Python 3.13, only this internal object provides the chain.
        for each in link._sslobj.get_verified_chain() if self.revoked else ():
            if _id_of(ssl.PEM_cert_to_DER_cert(each.public_bytes())) in self.revoked:
                raise ssl.SSLCertVerificationError('the certificate of the member or of its CA is revoked')


def revoked_by(der: bytes) -> list[CertificateId]:
    """Parses a list (RFC 5280, section 5.1), or raises ValueError."""
    _, issuer, *entries = _children(_signed_part(der), _SEQUENCE)
    name = _name(issuer)
    return [(name, _serial(entry)) for entry in _children(b''.join(entries), _SEQUENCE)]


def _id_of(der: bytes) -> CertificateId:
    _, issuer, *_ = _children(fields := _signed_part(der), _SEQUENCE)
    return _name(issuer), _serial(fields)


def _signed_part(der: bytes) -> bytes:
    whole, = _children(der, _SEQUENCE)
    signed, _ = _children(whole, _SEQUENCE)
    return signed


def _serial(fields: bytes) -> int:
    serial, = _children(fields, _INTEGER)
    return int.from_bytes(serial)


def _name(der: bytes) -> frozenset[bytes]:
    """Ignores the types of the strings, which some CAs change between a certificate and a list."""
    return frozenset(value for part in _children(der, _SET) for attribute in _children(part, _SEQUENCE)
                     for value in _children(attribute)[1:])


def _children(der: bytes, tag: int | None = None) -> list[bytes]:
    """Returns the contents of the consecutive DER elements, or of those with the tag."""
    found, at = [], 0
    while at < len(der):
        kind, size = der[at:at + 2]
        at += 2
        if size >= 0x80:
            size, at = int.from_bytes(der[at:at + size - 0x80]), at + size - 0x80
        if at + size > len(der):
            raise ValueError('an element is truncated')
        if tag in (None, kind):
            found.append(der[at:at + size])
        at += size
    return found
