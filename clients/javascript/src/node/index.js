// This is the entry point for Node.

import {AsyncLocalStorage} from 'node:async_hooks';
import {randomBytes} from 'node:crypto';
import {closeSync, existsSync, openSync, readSync} from 'node:fs';
import {hostname} from 'node:os';
import {resolve as absolute} from 'node:path';
import {Worker, isMainThread} from 'node:worker_threads';

import {Client} from '../client.js';
import {parseEndpoints, parseFingerprint} from '../endpoints.js';
import {KeeperChannel} from '../channel.js';
import {basics} from './basics.js';
import {CacheFile} from './cache_file.js';
import {recordDescendants, trackChildren, releaseSignalListeners} from './descendants.js';
import {exit} from './exiting.js';

export {Conflict, GavelError, LockLost, LockTimeout, Unavailable} from '../errors.js';

/** @import {ClientOptions} from '../../index.js' */
/** @import {Platform} from '../platform.js' */

const OWN_SOCKET = '/run/gavel/gaveld.sock';

/** @type {Promise<KeeperChannel> | undefined} */
let started;

// Node's generator keeps its state in the process, so clones from a snapshot would get the same values from it.
function randomId() {
    const bytes = randomBytes(16);
    try {
        if (process.platform !== 'win32') overwriteFromKernel(bytes);
    } catch { /* A sandbox may hide the device. Node's own bytes remain. */ }
    return bytes.toString('base64url');
}

/** @param {Uint8Array} bytes */
function overwriteFromKernel(bytes) {
    const device = openSync('/dev/urandom', 'r');
    try {
        readSync(device, bytes);
    } finally {
        closeSync(device);
    }
}

/** @returns {Promise<KeeperChannel>} */
function startWorker() {
    return new Promise((resolve, reject) => {
        // The program's own flags, such as --input-type, would keep the worker from starting.
        const worker = new Worker(new URL('./worker.js', import.meta.url), {execArgv: []});
        const channel = new KeeperChannel((key, order) => worker.postMessage({key, order}));
        worker.on('error', reject).on('exit', () => {
            started = undefined;
            channel.fail();
        }).on('message', ({isReady, key, event}) => {
            if (!isReady) return channel.dispatch(key, event);
            worker.unref();
            resolve(channel);
        });
    });
}

/** @param {ClientOptions} options @param {NodeJS.ProcessEnv} variables */
function settings({endpoints, token, tokenFile, jwtFile, ca, cert, certKey, discover, clusterFingerprint}, variables) {
    // An empty variable is usually a mistake in a template, and must not select another cluster or identity.
    const environment = (/** @type {string} */ name) => {
        if (/^[\s,]*$/.test(variables[name] ?? 'unset')) throw new TypeError(`${name} is set but empty: give it a value, or unset it`);
        return variables[name];
    };
    if (jwtFile && (token || tokenFile)) throw new TypeError(`${token ? 'token' : 'tokenFile'} and jwtFile cannot be used together`);
    if (!token && !tokenFile && !jwtFile) {
        [tokenFile, jwtFile] = [environment('GAVEL_TOKEN_FILE'), environment('GAVEL_JWT_FILE')];
        if (tokenFile && jwtFile) throw new TypeError('GAVEL_TOKEN_FILE and GAVEL_JWT_FILE cannot be used together');
    }
    certKey ||= cert ? undefined : environment('GAVEL_CERT_KEY');
    cert ||= environment('GAVEL_CERT');
    ca ||= environment('GAVEL_CA');
    // The files are read repeatedly, and the program may change its directory.
    [tokenFile, jwtFile, ca, cert, certKey] = [tokenFile, jwtFile, ca, cert, certKey].map((path) => path && absolute(path));
    const hasTls = Boolean(ca || cert);
    if (endpoints === undefined && environment('GAVEL_CLUSTER')) {
        throw new TypeError('client libraries do not support GAVEL_CLUSTER: pass the endpoints');
    }
    endpoints ??= environment('GAVEL_ENDPOINTS')
        ?? (!hasTls && existsSync(OWN_SOCKET) ? `unix:${OWN_SOCKET}` : '127.0.0.1');
    const fingerprint = clusterFingerprint === undefined ? environment('GAVEL_CLUSTER_FINGERPRINT') : undefined;
    return {endpoints: parseEndpoints(endpoints, hasTls ? 'https' : 'http', Boolean(token || tokenFile || jwtFile)),
            token, tokenFile, jwtFile, ca, cert, certKey,
            fingerprint: fingerprint && parseFingerprint(fingerprint, 'GAVEL_CLUSTER_FINGERPRINT'),
            discovers: discover ?? parseDiscover(environment('GAVEL_DISCOVER') ?? 'true'),
            enclosingSessions: environment('GAVEL_ENCLOSING_SESSIONS')?.split(',')};
}

/** @param {string} text */
function parseDiscover(text) {
    if (!/^(true|false|1|0)$/i.test(text)) throw new TypeError('GAVEL_DISCOVER must be true or false');
    return /^(true|1)$/i.test(text);
}

/** @type {Omit<Platform, 'settings'>} */
const platform = {
    ...basics,
    name: () => `${hostname()}:${process.pid}`,
    randomId,
    channel: () => started ??= startWorker(),
    exit: isMainThread ? exit : undefined,
    enclosing: new AsyncLocalStorage(),
    recordDescendants,
    releaseSignalListeners,
    cacheFile: (path, prefix, warn, closed) => new CacheFile(absolute(path), prefix, warn, closed),
};
trackChildren(platform.enclosing);

export class Gavel extends Client {
    /** @param {ClientOptions} options @param {NodeJS.ProcessEnv} variables Only the test fixture passes these. */
    constructor(options = {}, variables = process.env) {
        super({...platform, settings: (given) => settings(given, variables)}, options);
    }
}
