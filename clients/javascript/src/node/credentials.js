// Credentials reads the files of the token or JWT, the CA, the certificate and the key. While a file is being replaced
// and is unusable, its last good contents are used. They are kept in the settings, so that the keeper gets them, too.

import {X509Certificate, createPrivateKey} from 'node:crypto';
import {existsSync, readFileSync, statSync} from 'node:fs';
import {isDeepStrictEqual} from 'node:util';

import {isToken} from '../endpoints.js';
import {GavelError} from '../errors.js';
import {authoritiesIn, chainIn, keyIn, textOf} from './pem.js';

/** @import {LastGood, Settings} from '../platform.js' */

const TOKEN = /^gavel_[\da-f]{16}_[\da-f]{32,128}$/i;
const JWT = /^[\w=-]+\.[\w=-]+\.[\w=-]+$/, JWT_IN_PATH = /eyJ[\w=-]+\.eyJ/;
const LONGEST_JWT = 16 << 10;
// The clients of one process may use different files.
const REMEMBERED = 8;
const NO_TOKEN = 'must contain exactly one token of the form gavel_ID_SECRET';
const JWT_AS_TOKEN = 'contains a JWT, not an access token; use jwtFile or GAVEL_JWT_FILE';
const EMPTY_AND_DENIED = 'is empty, and the cluster denies the request without an access token';

// The files are read for each connection, but parsed only when they have changed.
const lastChain = remembering(chainIn), lastKey = remembering(keyIn), lastAuthorities = remembering(authoritiesIn);
const isPair = remembering((/** @type {string} */ cert, /** @type {string} */ key) =>
    new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)));

/**
 * Returns a function that repeats its recent results for equal arguments.
 * @template {unknown[]} Arguments @template Result
 * @param {(...given: Arguments) => Result} compute @returns {(...given: Arguments) => Result}
 */
export function remembering(compute) {
    /** @type {{given: Arguments, result: Result}[]} */
    let recent = [];
    return (...given) => {
        const found = recent.find((each) => isDeepStrictEqual(given, each.given)) ?? {given, result: compute(...given)};
        recent = [found, ...recent.filter((each) => each !== found)].slice(0, REMEMBERED);
        return found.result;
    };
}

export class Credentials {
    #settings;
    #lastGood;
    #warnOnce;

    /** @param {Settings} settings @param {(message: string) => void} [warnOnce] */
    constructor(settings, warnOnce) {
        this.#warnOnce = warnOnce;
        this.#settings = settings;
        this.#lastGood = settings.lastGood ??= {};
    }

    // Returns '' if the file has always been empty, because an open cluster needs no token.
    token() {
        const {token, tokenFile} = this.#settings;
        if (!tokenFile) return token || undefined;
        // A pipe can be read only once.
        const latest = this.#latest('token', (last) =>
            last && !statSync(tokenFile).isFile() ? last : read(tokenFile, (bytes) => tokenIn(bytes, last), true));
        if (!latest) this.#warnOnce?.(`${tokenFile} is empty, so no access token is sent`);
        return latest;
    }

    jwt() {
        const {jwtFile = ''} = this.#settings;
        return this.#latest('jwt', (last) => last && !statSync(jwtFile).isFile() ? last : read(jwtFile, jwtIn)) ?? '';
    }

    /** Throws if the token file is the cause of a refusal. */
    checkToken() {
        const {tokenFile} = this.#settings, token = this.token() ?? '';
        if (!tokenFile || TOKEN.test(token)) return;
        const cause = JWT.test(token) ? JWT_AS_TOKEN : NO_TOKEN;
        throw new GavelError('bad-file', `${tokenFile} ${token ? cause : EMPTY_AND_DENIED}`);
    }

    // Returns options for tls.createSecureContext(), and the revoked certificates.
    tls() {
        const {ca, cert, certKey} = this.#settings;
        return {...(ca && {...this.#latest('trust', () => read(ca, lastAuthorities)), allowPartialTrustChain: true}),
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
    const cert = read(certFile, lastChain), beside = certFile.replace(/(\.[^./\\]*)?$/, '.key');
    const errors = [];
    for (const file of keyFile ? [keyFile] : existsSync(beside) ? [beside, certFile] : [certFile]) {
        try {
            const key = read(file, lastKey);
            if (isPair(cert, key)) return {cert, key};
            errors.push(new GavelError('bad-file', `${certFile} does not begin with the certificate that matches the key in ${file}`));
        } catch (error) {
            errors.push(error);
        }
    }
    throw errors[0];
}

/**
 * A proxy may accept a token of another form. After a Gavel token, such a text is a half-written file.
 * @param {Buffer} bytes
 */
function tokenIn(bytes, last = '') {
    const token = textOf(bytes);
    if (TOKEN.test(token)) return token.toLowerCase();
    if ((last && !token) || !isToken(token) || TOKEN.test(last)) throw new Error(NO_TOKEN);
    return token;
}

/** @param {Buffer} bytes */
function jwtIn(bytes) {
    const jwt = textOf(bytes);
    if (!jwt) throw new Error('is empty');
    if (jwt.length > LONGEST_JWT || !JWT.test(jwt)) throw new Error('must contain exactly one JWT of at most 16 KiB');
    return jwt;
}

/** @template T @param {string} path @param {(bytes: Buffer) => T} parse */
function read(path, parse, mayBeEmpty = false) {
    try {
        const bytes = readFileSync(path);
        if (bytes.length === 0 && !mayBeEmpty) throw new Error('is empty');
        return parse(bytes);
    } catch (error) {
        // The message must not reveal a secret that was given in place of a path.
        if (path.includes('-----BEGIN') || TOKEN.test(path) || JWT_IN_PATH.test(path)) {
            throw new GavelError('bad-file', 'expected the path of a credential file, not its content');
        }
        const {syscall, message} = Object(error);
        throw new GavelError('bad-file', `${path} ${syscall ? 'cannot be read: ' : ''}${message}`);
    }
}
