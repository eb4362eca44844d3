// This module provides Node's clocks and connections.

import dns from 'node:dns';
import {existsSync, readFileSync} from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import {isIP} from 'node:net';
import {uptime} from 'node:os';
import tls from 'node:tls';

import {isToken} from '../endpoints.js';
import {GavelError} from '../errors.js';
import {MemberResponse, LONGEST_WAIT} from '../members.js';
import {afterUnref, onAbort} from '../waiting.js';

/** @import {Basics, Settings, Transport} from '../platform.js' */

const CONNECTING = 2000;

/** @type {Basics} */
export const basics = {
    now: () => Number(process.hrtime.bigint()) / 1e6,
    clock: () => uptime() * 1000,
    transport,
    // process.exit() in a worker would end only the worker.
    kill: () => process.kill(process.pid, 'SIGKILL'),
};

/** @param {Settings} settings @returns {Transport} */
function transport(settings) {
    // The idle connections of an agent do not keep Node running.
    const pool = {keepAlive: true, maxFreeSockets: 8, timeout: LONGEST_WAIT};
    const lookup = lookupBy(settings);
    const plain = new http.Agent(pool);
    const secure = Object.assign(new https.Agent(pool), {
        // The files are read for each connection, so they can be rotated while a lock is held.
        createConnection: (/** @type {object} */ options) => tls.connect({...options, ...certificates(settings)}),
    });
    return {
        exchange: ({scheme, host, port}, {method, target, body, headers}, signal, onProgress) =>
            new Promise((resolve, reject) => {
                signal.throwIfAborted();
                const request = (scheme === 'https' ? https : http).request({
                    ...(scheme === 'unix' ? {socketPath: host} : {host, port, lookup}),
                    agent: scheme === 'https' ? secure : plain, method, path: target,
                    headers: {...headers, ...authorization(settings)}});
                const fail = (/** @type {unknown} */ error) => {
                    reject(error);
                    request.destroy();
                };
                request.on('error', fail).on('close', onAbort(signal, () => fail(signal.reason)));
                request.on('socket', (socket) => {
                    if (!socket.connecting) return;
                    const timer = afterUnref(CONNECTING,
                                             () => socket.connecting && fail(new Error('connection timed out')));
                    request.on('close', () => clearTimeout(timer));
                });
                request.on('response', (response) => {
                    /** @type {Buffer[]} */
                    const pieces = [];
                    const header = (/** @type {string} */ name) => String(response.headers[name] ?? '');
                    response.on('error', fail).on('data', (piece) => {
                        pieces.push(piece);
                        onProgress();
                    }).on('end', () => {
                        resolve(new MemberResponse(response.statusCode ?? 0, header,
                                                   new Uint8Array(Buffer.concat(pieces))));
                    });
                });
                request.end(body);
            }),
        close() {
            for (const agent of [plain, secure]) {
                for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
            }
        },
    };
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

/** @param {Settings} settings */
function certificates({ca, cert, certKey}) {
    const beside = cert?.replace(/(\.[^./\\]*)?$/, '.key');
    const key = cert && (certKey ?? (beside && existsSync(beside) ? beside : cert));
    const [trusted, own, ownKey] = [ca, cert, key].map((path) => path ? read(path) : undefined);
    return {ca: trusted, cert: own, key: ownKey};
}

/** @param {Settings} settings */
function authorization({token, tokenFile}) {
    if (tokenFile) {
        const saved = read(tokenFile);
        // Editors and shells on Windows write a byte order mark, and some write UTF-16.
        if (saved[0] === 0xfe && saved.length % 2 === 0) saved.swap16();
        token = saved.toString(saved[0] === 0xff ? 'utf16le' : 'utf8').trim();
        if (!isToken(token)) throw new GavelError('bad-file', `${tokenFile} must contain only an access token, on one line`);
    }
    return token ? {Authorization: `Bearer ${token}`} : {};
}

/** @param {string} path */
function read(path) {
    try {
        return readFileSync(path);
    } catch (error) {
        throw new GavelError('bad-file', `${path}: ${error}`);
    }
}
