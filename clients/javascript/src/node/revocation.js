// This module applies revocation lists. The option `crl` of Node is unsuitable: it rejects every certificate if a list
// is overdue, or if a CA has none. A certificate is identified by its issuer and its serial number.

/** @import {DetailedPeerCertificate} from 'node:tls' */

const INTEGER = 0x02, SEQUENCE = 0x30, SET = 0x31;

/** Returns the certificates that a list revokes (RFC 5280, section 5.1). @param {Buffer} der */
export function revokedBy(der) {
    try {
        const [, issuer, entries = Buffer.alloc(0)] = children(signedPart(der), SEQUENCE), name = nameIn(issuer);
        return children(entries, SEQUENCE).map((entry) => `${name} ${serialIn(entry)}`);
    } catch {
        throw new Error('contains a corrupt revocation list');
    }
}

/** Returns an error if a certificate of the chain is revoked. @param {DetailedPeerCertificate} peer @param {string[]} revoked */
export function checkRevocation(peer, revoked) {
    // A root is its own issuer, so the set stops growing there.
    const chain = new Set(revoked.length > 0 ? [peer] : []);
    for (const {raw, issuerCertificate} of chain) {
        const fields = signedPart(raw);
        if (revoked.includes(`${nameIn(children(fields, SEQUENCE)[1])} ${serialIn(fields)}`)) {
            return new Error('the certificate of the member or of its CA is revoked');
        }
        if (issuerCertificate) chain.add(issuerCertificate);
    }
    return undefined;
}

/** @param {Buffer} der */
function signedPart(der) {
    return children(children(der, SEQUENCE)[0], SEQUENCE)[0];
}

/** @param {Buffer} fields */
function serialIn(fields) {
    return children(fields, INTEGER)[0].toString('hex');
}

/** Ignores the types of the strings, which some CAs change between a certificate and a list. @param {Buffer} der */
function nameIn(der) {
    return children(der, SET).flatMap((part) => children(part, SEQUENCE))
        .map((attribute) => children(attribute)[1].toString('latin1')).sort().join();
}

/** Returns the contents of the consecutive DER elements, or of those with the tag. @param {Buffer} der @param {number} [tag] */
function children(der, tag) {
    const found = [];
    for (let at = 0; at < der.length;) {
        const first = der.readUInt8(at + 1), sizeBytes = Math.max(first - 0x80, 0), begin = at + 2 + sizeBytes;
        const end = begin + (first < 0x80 ? first : der.readUIntBE(at + 2, sizeBytes));
        if (end > der.length) throw new RangeError('an element is truncated');
        if (tag === undefined || tag === der[at]) found.push(der.subarray(begin, end));
        at = end;
    }
    return found;
}
