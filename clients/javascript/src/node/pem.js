// This module reads certificates and keys as `gavel` does.
// The message of an error continues a sentence that begins with the name of the file.

import {X509Certificate, createPrivateKey} from 'node:crypto';

import {revokedBy} from './revocation.js';

/** @typedef {{pem: string, label: string, body: string}} Block */

const BLOCK = /^\ufeff?(-----BEGIN ([^-\n]+)-----[ \t\r]*\n((?:(?!-----)[^\n]*\n)*)-----END \2-----)[ \t\r]*$/gm;

/** Returns the text of a file without its byte-order mark and surrounding white space. @param {Buffer} bytes */
export function textOf(bytes) {
    const text = bytes.toString();
    if (!Buffer.from(text).equals(bytes) || bytes.includes(0)) throw new Error('is not UTF-8 text');
    return text.trim();
}

/** @param {Buffer} bytes */
export function chainIn(bytes) {
    const blocks = blocksIn(bytes).filter(({label}) => label.endsWith('CERTIFICATE'));
    if (blocks.length === 0) throw new Error('contains no PEM certificate');
    try {
        for (const {pem} of blocks) new X509Certificate(pem);
    } catch {
        throw new Error('contains a corrupt certificate');
    }
    return blocks.map(({pem}) => pem).join('');
}

/** @param {Buffer} bytes */
export function authoritiesIn(bytes) {
    const ca = chainIn(bytes);
    const lists = blocksIn(bytes).filter(({label}) => label.endsWith('CRL'));
    return {ca, revoked: lists.flatMap(({body}) => revokedBy(Buffer.from(body, 'base64')))};
}

/** @param {Buffer} bytes */
export function keyIn(bytes) {
    const block = blocksIn(bytes).find(({label}) => label.endsWith('PRIVATE KEY'));
    if (!block) throw new Error('contains no PEM private key');
    if (block.label.startsWith('ENCRYPTED') || block.body.includes(',ENCRYPTED')) {
        throw new Error('contains a key with a passphrase; remove the passphrase with openssl pkey');
    }
    try {
        createPrivateKey(block.pem);
    } catch {
        throw new Error('contains a corrupt private key');
    }
    return block.pem;
}

/** @param {Buffer} bytes @returns {Block[]} */
function blocksIn(bytes) {
    if (bytes[0] === 0x30 && [0x81, 0x82].includes(bytes[1])) {
        throw new Error('is in DER or PKCS #12 format; convert it to PEM with openssl');
    }
    // OpenSSL silently skips a malformed block, and Node.js does not say how many it has read.
    const text = textOf(bytes);
    const blocks = Array.from(text.matchAll(BLOCK), ([, pem, label, body]) => ({pem: `${pem}\n`, label, body}));
    const expected = Math.max(text.split('-----BEGIN').length, text.split('-----END').length) - 1;
    if (blocks.length < expected) {
        throw new Error(`has an incomplete or malformed PEM block (read ${blocks.length} of ${expected}); `
            + 'each BEGIN and END must be on its own line, without indentation');
    }
    return blocks;
}
