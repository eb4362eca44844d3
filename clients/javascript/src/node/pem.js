// This module reads certificates and keys as `gavel` does, and writes them in the strict form that OpenSSL needs.
// The message of an error continues a sentence that begins with the name of the file.

import {X509Certificate, createPrivateKey} from 'node:crypto';

/** @typedef {{label: string, der: Buffer, isEncrypted: boolean}} Block */

// This DER suffix marks a certificate as a trust anchor for TLS servers.
const TRUSTED_FOR_SERVERS = Buffer.from('300c300a06082b06010505070301', 'hex');

/**
 * Editors and shells on Windows write a byte-order mark, and some write UTF-16. The text begins with ASCII, so a zero
 * byte identifies UTF-16 without a mark.
 * @param {Buffer} bytes
 */
export function textOf(bytes) {
    const isBigEndian = bytes[0] === 0xfe || bytes[0] === 0, isUtf16 = isBigEndian || bytes[0] === 0xff || bytes[1] === 0;
    if (isUtf16 && bytes.length % 2 !== 0) throw new Error('is not UTF-8 or UTF-16 text');
    return (isBigEndian ? Buffer.from(bytes).swap16() : bytes).toString(isUtf16 ? 'utf16le' : 'utf8').trim();
}

/** @param {Buffer} bytes */
export function chainIn(bytes) {
    return certificatesIn(bytes).map(written).join('');
}

/**
 * An intermediate CA is trusted without its root. Node.js 18 has no option for that, but honours the mark.
 * @param {Buffer} bytes
 */
export function authoritiesIn(bytes) {
    return certificatesIn(bytes).map((block) => written(
        block.label === 'CERTIFICATE' && !block.isRoot
            ? {label: 'TRUSTED CERTIFICATE', der: Buffer.concat([block.der, TRUSTED_FOR_SERVERS])} : block)).join('');
}

/** @param {Buffer} bytes */
export function hasRevocationList(bytes) {
    return blocksIn(bytes).some(({label}) => label.endsWith('CRL'));
}

/** @param {Buffer} bytes */
export function keyIn(bytes) {
    const block = blocksIn(bytes).find(({label}) => label.endsWith('PRIVATE KEY'));
    if (!block) throw new Error('contains no PEM private key');
    if (block.isEncrypted) throw new Error('contains a key with a passphrase; remove the passphrase with openssl pkey');
    try {
        createPrivateKey(written(block));
    } catch {
        throw new Error('contains a corrupt private key');
    }
    return written(block);
}

/** @param {Buffer} bytes */
function certificatesIn(bytes) {
    const blocks = blocksIn(bytes).filter(({label}) => label.endsWith('CERTIFICATE'));
    if (blocks.length === 0) throw new Error('contains no PEM certificate');
    return blocks.map((block) => {
        try {
            const {subject, issuer} = new X509Certificate(written(block));
            return {...block, isRoot: subject === issuer};
        } catch {
            throw new Error('contains a corrupt certificate');
        }
    });
}

/** @param {Buffer} bytes @returns {Block[]} */
function blocksIn(bytes) {
    if (bytes[0] === 0x30 && [0x81, 0x82].includes(bytes[1])) {
        throw new Error('is in DER or PKCS #12 format; convert it to PEM with openssl');
    }
    // Text before a BEGIN on its line, such as "#", disables the block.
    const text = textOf(bytes).replace(/-----END [^-\r\n]+-----/g, '$&\n');
    return Array.from(text.matchAll(/^[ \t\ufeff]*-----BEGIN ([^-\r\n]*)(?:-----([^]*?)(?=-----)(-----END \1-----)?)?/gm), (parts) => {
        const [, label, body, end] = parts;
        if (!end) throw new Error('has a block without its END line');
        return {label, der: Buffer.from(body, 'base64'), isEncrypted: label.startsWith('ENCRYPTED') || body.includes(',ENCRYPTED')};
    });
}

/** @param {{label: string, der: Buffer}} block */
function written({label, der}) {
    return `-----BEGIN ${label}-----\n${der.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;
}
