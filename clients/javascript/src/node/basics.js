// This module provides Node's clocks and connections.

import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import {uptime} from 'node:os';
import {setImmediate} from 'node:timers';
import tls from 'node:tls';

import {TlsFailure} from '../errors.js';
import {MemberResponse, LONGEST_WAIT} from '../members.js';
import {joined} from '../values.js';
import {onAbort} from '../waiting.js';
import {Credentials, remembering} from './credentials.js';
import {addressesOf, dial} from './dial.js';
import {kill} from './exiting.js';
import {Handshakes} from './handshakes.js';
import {checkRevocation} from './revocation.js';

/** @import {Endpoint} from '../endpoints.js' */
/** @import {Request} from '../members.js' */
/** @import {Basics, Settings, Transport} from '../platform.js' */

const MOST_IDLE_CONNECTIONS = 256;
// The clock of the day may move this far from the monotonic one before a suspension is suspected.
const DRIFT = 5;

const contextOf = remembering(tls.createSecureContext);
let wallClockAhead = -Infinity, uptimeAhead = 0;

/** @type {Basics} */
export const basics = {now, clock, transport, kill};

function now() {
    return Number(process.hrtime.bigint()) / 1e6;
}

// Reading the uptime is expensive, and it gains on the monotonic clock only when the clock of the day does.
function clock() {
    const monotonic = now(), ahead = Date.now() - monotonic;
    if (Math.abs(ahead - wallClockAhead) > DRIFT) [wallClockAhead, uptimeAhead] = [ahead, uptime() * 1000 - monotonic];
    return monotonic + uptimeAhead;
}

/** @param {Settings} settings @param {(message: string) => void} [warnOnce] @returns {Transport} */
function transport(settings, warnOnce) {
    const credentials = new Credentials(settings, warnOnce);
    /** @type {WeakMap<object, {address: string, files?: string}>} `files` are the contents of its TLS files. */
    const originOf = new WeakMap();
    /** @type {Map<string, {agent: http.Agent, handshakes?: Handshakes}>} Each endpoint has its own. */
    const pools = new Map();
    for (const {scheme, host} of settings.endpoints) {
        if (scheme !== 'unix' && !net.isIP(host) && !settings.addresses?.has(host)) addressesOf(settings, host).catch(() => {});
    }

    /** @param {Endpoint} endpoint */
    function poolOf({url, scheme, zone}) {
        const known = pools.get(url);
        if (known) return known;
        // The idle connections of an agent do not keep Node running.
        const agent = new (scheme === 'https' ? https : http).Agent({
            keepAlive: true, maxFreeSockets: MOST_IDLE_CONNECTIONS, timeout: LONGEST_WAIT});
        const pool = {agent, handshakes: scheme === 'https' ? new Handshakes(agent) : undefined};
        const createConnection = (/** @type {any} */ options, /** @type {Function} */ done) => {
            const end = pool.handshakes?.begin();
            connect(options, scheme === 'https', zone).then((socket) => {
                if (end) socket.once('secureConnect', () => end(true)).once('close', () => end());
                done(null, socket);
            }, (error) => {
                end?.();
                done(error);
            });
        };
        if (scheme !== 'unix') Object.assign(agent, {createConnection});
        pools.set(url, pool);
        return pool;
    }

    /**
     * @param {net.TcpNetConnectOpts & {host: string, whileWanted: AbortSignal}} options @param {boolean} isSecure
     * @param {string} [zone]
     */
    async function connect(options, isSecure, zone = '') {
        // The files are read for each connection, so they can be rotated while a lock is held.
        const files = isSecure ? credentials.tls() : undefined, secureContext = files && contextOf(files);
        const {socket, address} = await dial(settings, {...options, host: options.host + zone}, options.whileWanted);
        const checkServerIdentity = (/** @type {string} */ host, /** @type {any} */ peer) =>
            tls.checkServerIdentity(host, peer) ?? checkRevocation(peer, files?.revoked ?? []);
        const connection = secureContext ? tls.connect({...options, socket, secureContext, checkServerIdentity}) : socket;
        originOf.set(connection, {address, files: JSON.stringify(files)});
        return connection;
    }

    /** @param {http.Agent} [agent] */
    function closeIdle(agent) {
        for (const socket of Object.values(agent?.freeSockets ?? {}).flat()) socket?.destroy();
    }

    function close() {
        pools.forEach(({agent}) => closeIdle(agent));
    }

    /** @param {Request} request */
    function renew(request) {
        const {token, files} = request.credentials;
        const hasNewFiles = files !== undefined && files !== JSON.stringify(credentials.tls());
        if (hasNewFiles) close();
        return hasNewFiles || token !== credentials.token();
    }

    return {
        exchange(endpoint, request, signal, onProgress) {
            const {scheme, host, port} = endpoint, {agent, handshakes} = poolOf(endpoint);
            const send = async () => {
                signal.throwIfAborted();
                const token = request.isAnonymous ? undefined : credentials.token();
                const outgoing = (scheme === 'https' ? https : http).request({
                    ...(scheme === 'unix' ? {socketPath: host} : {host, port, whileWanted: signal}),
                    agent, method: request.method, path: request.target,
                    headers: {...request.headers, ...(token && {Authorization: `Bearer ${token}`})}});
                outgoing.on('socket', (socket) => {
                    const {address, files} = originOf.get(socket) ?? {};
                    request.address = address;
                    request.credentials = {token, files};
                    if (request.isBackground) socket.unref();
                });
                return complete(outgoing, request, signal, onProgress);
            };
            return handshakes ? handshakes.admit(send, signal, onProgress) : send();
        },
        close,
        soon: setImmediate,
        leave: ({url}) => closeIdle(pools.get(url)?.agent),
        renew: settings.tokenFile || settings.ca || settings.cert ? renew : undefined,
        jwt: settings.jwtFile ? () => credentials.jwt() : undefined,
        checkToken: () => credentials.checkToken(),
    };
}

/**
 * Sends the body and reads the response.
 * @param {http.ClientRequest} request @param {Request} content @param {AbortSignal} signal
 * @param {() => void} onProgress @returns {Promise<MemberResponse>}
 */
function complete(request, {body, isStreamed}, signal, onProgress) {
    return new Promise((resolve, reject) => {
        const fail = (/** @type {Error} */ error) => {
            reject(classify(error, request.socket));
            request.destroy();
        };
        request.on('error', fail).on('close', onAbort(signal, () => fail(signal.reason)));
        request.on('response', (response) => {
            /** @type {Buffer[]} */
            const pieces = [];
            const header = (/** @type {string} */ name) => String(response.headers[name] ?? '');
            onProgress();
            if (isStreamed && response.statusCode === 200) {
                const stream = {pieces: response, close: () => response.destroy()};
                return resolve(Object.assign(new MemberResponse(200, header, new Uint8Array()), {stream}));
            }
            response.on('error', fail).on('data', (piece) => {
                pieces.push(piece);
                onProgress();
            }).on('end', () => {
                resolve(new MemberResponse(response.statusCode ?? 0, header, joined(pieces)));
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
