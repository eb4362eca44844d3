// This module provides Node's clocks and connections.

import dns from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import {isIP} from 'node:net';
import {uptime} from 'node:os';
import tls from 'node:tls';

import {Silence, TlsFailure} from '../errors.js';
import {MemberResponse, LONGEST_WAIT} from '../members.js';
import {afterUnref, onAbort} from '../waiting.js';
import {Credentials} from './credentials.js';
import {killDescendants} from './descendants.js';

/** @import {Request} from '../members.js' */
/** @import {Basics, Settings, Transport} from '../platform.js' */

const CONNECTING = 2000;

/** @type {Basics} */
export const basics = {
    now: () => Number(process.hrtime.bigint()) / 1e6,
    clock: () => uptime() * 1000,
    transport,
    kill() {
        killDescendants();
        // process.exit() in a worker would end only the worker.
        process.kill(process.pid, 'SIGKILL');
    },
};

/** @param {Settings} settings @param {(message: string) => void} [warnOnce] @returns {Transport} */
function transport(settings, warnOnce) {
    // The idle connections of an agent do not keep Node running.
    const pool = {keepAlive: true, maxFreeSockets: 8, timeout: LONGEST_WAIT};
    const lookup = lookupBy(settings);
    const credentials = new Credentials(settings, warnOnce);
    /** @type {WeakMap<object, string>} Each TLS connection maps to the contents of the files that it was made with. */
    const filesOf = new WeakMap();
    const plain = new http.Agent(pool);
    const secure = Object.assign(new https.Agent(pool), {
        // The files are read for each connection, so they can be rotated while a lock is held.
        createConnection(/** @type {object} */ options) {
            const files = credentials.tls(), socket = tls.connect({...options, ...files});
            filesOf.set(socket, JSON.stringify(files));
            return socket;
        },
    });

    function close() {
        for (const agent of [plain, secure]) {
            for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
        }
    }

    /** @param {Request} request */
    function renew(request) {
        const {token, files} = request.credentials;
        const hasNewFiles = files !== undefined && files !== JSON.stringify(credentials.tls());
        if (hasNewFiles) close();
        return hasNewFiles || token !== credentials.token();
    }

    return {
        async exchange({scheme, host, port}, request, signal, onProgress) {
            signal.throwIfAborted();
            const token = credentials.token();
            const outgoing = (scheme === 'https' ? https : http).request({
                ...(scheme === 'unix' ? {socketPath: host} : {host, port, lookup}),
                agent: scheme === 'https' ? secure : plain, method: request.method, path: request.target,
                headers: {...request.headers, ...(token && {Authorization: `Bearer ${token}`})}});
            outgoing.on('socket', (socket) => request.credentials = {token, files: filesOf.get(socket)});
            return complete(outgoing, request.body, signal, onProgress);
        },
        close,
        renew: settings.tokenFile || settings.ca || settings.cert ? renew : undefined,
        jwt: settings.jwtFile ? () => credentials.jwt() : undefined,
        checkToken: () => credentials.checkToken(),
    };
}

/**
 * Sends the body and reads the response.
 * @param {http.ClientRequest} request @param {Uint8Array | undefined} body @param {AbortSignal} signal
 * @param {() => void} onProgress @returns {Promise<MemberResponse>}
 */
function complete(request, body, signal, onProgress) {
    return new Promise((resolve, reject) => {
        const fail = (/** @type {Error} */ error) => {
            reject(classify(error, request.socket));
            request.destroy();
        };
        request.on('error', fail).on('close', onAbort(signal, () => fail(signal.reason)));
        request.on('socket', (socket) => {
            if (!socket.connecting) return;
            const timer = afterUnref(CONNECTING, () => socket.connecting && fail(new Silence('connection timed out')));
            request.on('close', () => clearTimeout(timer));
        });
        request.on('response', (response) => {
            /** @type {Buffer[]} */
            const pieces = [];
            const header = (/** @type {string} */ name) => String(response.headers[name] ?? '');
            onProgress();
            response.on('error', fail).on('data', (piece) => {
                pieces.push(piece);
                onProgress();
            }).on('end', () => {
                resolve(new MemberResponse(response.statusCode ?? 0, header, new Uint8Array(Buffer.concat(pieces))));
            });
        });
        request.end(body);
    });
}

/** @param {NodeJS.ErrnoException} error @param {unknown} socket */
function classify(error, socket) {
    const isTls = socket instanceof tls.TLSSocket && (socket.authorizationError || /^(ERR_SSL_|EPROTO)/.test(error.code ?? ''));
    return isTls ? new TlsFailure(error, !socket.authorized) : error;
}

/**
 * A DNS lookup queues behind the program's own work in Node's thread pool, which may outlast a lock. The last result is
 * therefore used while the next lookup runs. The keeper gets the results with the settings.
 * @param {Settings} settings @returns {import('node:net').LookupFunction}
 */
function lookupBy(settings) {
    const known = settings.addresses ??= new Map();
    for (const {scheme, host} of settings.endpoints) {
        if (scheme === 'unix' || isIP(host) || known.has(host)) continue;
        dns.lookup(host, {all: true}, (error, all) => error || known.set(host, all));
    }
    return (host, options, done) => {
        const answer = (/** @type {dns.LookupAddress[]} */ all) =>
            options.all ? done(null, all) : done(null, all[0].address, all[0].family);
        const last = known.get(host);
        if (last) process.nextTick(answer, last);
        dns.lookup(host, {...options, all: true}, (error, all) => {
            if (!error) known.set(host, all);
            if (last) return;
            if (error) done(error, []);
            else answer(all);
        });
    };
}
