// This module connects to an endpoint whose name may have several addresses.

import dns from 'node:dns';
import net from 'node:net';

import {failedLast, recordFailure} from '../directory.js';
import {Silence} from '../errors.js';
import {after, onAbort, unlessAborted} from '../waiting.js';

/** @import {Settings} from '../platform.js' */

const CONNECTING = 2000;
// The next address is tried when the previous one has not connected for this long.
const STAGGER = 250;

/**
 * Resolves to the first connection that succeeds, and to the name under which a failure of its address is recorded.
 * @param {Settings} settings @param {net.TcpNetConnectOpts & {host: string}} options @param {AbortSignal} signal
 * @returns {Promise<{socket: net.Socket, address: string}>}
 */
export async function dial(settings, options, signal) {
    const nameOf = (/** @type {string} */ host) => `${host} ${options.port}`;
    const found = net.isIP(options.host) ? [options.host] : await unlessAborted(addressesOf(settings, options.host), signal);
    const untried = failedLast(settings, found, nameOf);
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
        /** @type {Set<net.Socket>} */
        const connecting = new Set();
        /** @type {NodeJS.Timeout | undefined} */
        let timer;
        const stop = () => {
            forget();
            clearTimeout(timer);
            connecting.forEach((socket) => socket.destroy());
        };
        const fail = (/** @type {unknown} */ error) => {
            stop();
            reject(error);
        };
        const forget = onAbort(signal, () => fail(signal.reason));
        const tryNext = (/** @type {string} */ previous = '') => {
            if (previous) recordFailure(settings, nameOf(previous));
            const host = untried.shift();
            if (!host) return fail(new Silence('connection timed out'));
            const socket = net.connect({...options, host});
            connecting.add(socket);
            clearTimeout(timer);
            timer = after(untried.length > 0 ? STAGGER : CONNECTING, () => tryNext(host));
            socket.once('connect', () => {
                connecting.delete(socket);
                stop();
                resolve({socket, address: nameOf(host)});
            }).once('error', (error) => {
                if (!connecting.delete(socket)) return;
                if (untried.length > 0) tryNext(host);
                else if (connecting.size === 0) fail(error);
            });
        };
        tryNext();
    });
}

/**
 * A DNS lookup queues behind the program's own work in Node's thread pool, which may outlast a lock. The last result is
 * therefore used while the next lookup runs. The keeper gets the results with the settings.
 * @param {Settings} settings @param {string} host @returns {Promise<string[]>}
 */
export function addressesOf(settings, host) {
    const known = settings.addresses ??= new Map();
    return new Promise((resolve, reject) => {
        if (known.has(host)) resolve(known.get(host));
        dns.lookup(host, {all: true}, (error, all) => {
            if (error) return reject(error);
            known.set(host, all.map(({address}) => address));
            resolve(known.get(host));
        });
    });
}
