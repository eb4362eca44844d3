// Credentials reads the files of the token, the CA, the certificate and the key. While a file is being replaced and is
// unusable, its last good contents are used. They are kept in the settings, so that the keeper gets them, too.

import {X509Certificate, createPrivateKey} from 'node:crypto';
import {existsSync, readFileSync, statSync} from 'node:fs';

import {GavelError} from '../errors.js';
import {authoritiesIn, chainIn, keyIn, textOf} from './pem.js';

/** @import {LastGood, Settings} from '../platform.js' */

const TOKEN = /^gavel_[\da-f]{16}_[\da-f]{32,128}$/i;

export class Credentials {
    #settings;
    #lastGood;

    /** @param {Settings} settings */
    constructor(settings) {
        this.#settings = settings;
        this.#lastGood = settings.lastGood ??= {};
    }

    token() {
        const {token, tokenFile} = this.#settings;
        if (!tokenFile) return token;
        // A pipe can be read only once.
        return this.#latest('token', (last) => last && !statSync(tokenFile).isFile() ? last : read(tokenFile, tokenIn));
    }

    // Returns options for tls.connect().
    tls() {
        const {ca, cert, certKey} = this.#settings;
        return {...(ca && {ca: this.#latest('ca', () => read(ca, authoritiesIn)), allowPartialTrustChain: true}),
                ...(cert && this.#latest('pair', () => readPair(cert, certKey)))};
    }

    /**
     * @template {keyof LastGood} Part
     * @param {Part} part @param {(last: LastGood[Part]) => LastGood[Part]} load
     */
    #latest(part, load) {
        try {
            this.#lastGood[part] = load(this.#lastGood[part]);
        } catch (error) {
            if (!this.#lastGood[part]) throw error;
        }
        return this.#lastGood[part];
    }
}

/**
 * Without a named key file, it uses whichever key matches: the one beside the certificate, or the one in its file.
 * @param {string} certFile @param {string} [keyFile]
 */
function readPair(certFile, keyFile) {
    const cert = read(certFile, chainIn), beside = certFile.replace(/(\.[^./\\]*)?$/, '.key');
    const errors = [];
    for (const file of keyFile ? [keyFile] : existsSync(beside) ? [beside, certFile] : [certFile]) {
        try {
            const key = read(file, keyIn);
            if (new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) return {cert, key};
            errors.push(new GavelError('bad-file', `${certFile} does not begin with the certificate that matches the key in ${file}`));
        } catch (error) {
            errors.push(error);
        }
    }
    throw errors[0];
}

/** @param {Buffer} bytes */
function tokenIn(bytes) {
    const token = textOf(bytes);
    if (!TOKEN.test(token)) throw new Error(token ? 'must contain exactly one token of the form gavel_ID_SECRET' : 'is empty');
    return token.toLowerCase();
}

/** @param {string} path @param {(bytes: Buffer) => string} parse */
function read(path, parse) {
    try {
        const bytes = readFileSync(path);
        if (bytes.length === 0) throw new Error('is empty');
        return parse(bytes);
    } catch (error) {
        // The message must not reveal a secret that was given in place of a path.
        if (path.includes('-----BEGIN') || TOKEN.test(path)) {
            throw new GavelError('bad-file', 'expected the path of a credential file, not its content');
        }
        const {syscall, message} = Object(error);
        throw new GavelError('bad-file', `${path} ${syscall ? 'cannot be read: ' : ''}${message}`);
    }
}
