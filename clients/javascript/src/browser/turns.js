// Browsers allow six connections to a host, and keep-alives need one of them, so long-running requests take turns. An
// acquire may be aborted at any time, because it keeps its place in the queue.

import {after, onAbort} from '../waiting.js';

/** @import {Turn} from '../platform.js' */

const AT_ONCE = 3;
// A stream never yields its connection, and all tabs share the six, so an origin has at most this many.
const STREAMS = 2;
const SHORTEST_TURN = 1000;

/** @type {(() => void)[]} */
const queue = [];
/** @type {Set<AbortController>} These turns have lasted long enough to be aborted. The oldest comes first. */
const preemptible = new Set();
let running = 0;  // An aborted turn counts until it has ended.
let ending = 0;
let length = SHORTEST_TURN;

/**
 * On a slow network a turn must be longer, or no request would arrive.
 * @param {number} ms
 */
export function recordRoundTrip(ms) {
    length = Math.min(Math.max(SHORTEST_TURN, 4 * ms), 10 * SHORTEST_TURN);
}

/** @param {boolean} isUrgent @param {AbortSignal} signal @returns {Promise<Turn>} */
export function turn(isUrgent, signal) {
    return new Promise((resolve, reject) => {
        const begin = () => {
            forget();
            resolve(startTurn());
        };
        queue.splice(isUrgent ? 0 : queue.length, 0, begin);
        const forget = onAbort(signal, () => {
            queue.splice(queue.indexOf(begin), 1);
            reject(signal.reason);
        });
        advance();
    });
}

// A poll of a watch must complete to prove contact, so it neither queues nor is aborted. It ends soon by itself.
export function freeTurn() {
    if (running >= AT_ONCE) return undefined;
    running++;
    return {end() {
        running--;
        advance();
    }};
}

// Web Locks count the streams of all tabs. A page that is not a secure context has none, and polls instead.
export async function lastingTurn() {
    for (let slot = 0; slot < STREAMS; slot++) {
        const release = await tryWebLock(`gavel-stream-${slot}`).catch(() => undefined);
        if (!release) continue;
        const free = freeTurn();
        if (!free) release();
        return free && {end() {
            release();
            free.end();
        }};
    }
    return undefined;
}

/** Resolves to the function that releases it. @param {string} name @returns {Promise<(() => void) | undefined>} */
function tryWebLock(name) {
    return new Promise((resolve, reject) => {
        navigator.locks.request(name, {ifAvailable: true}, (lock) =>
            new Promise((release) => lock ? resolve(() => release(undefined)) : release(resolve(undefined)))).catch(reject);
    });
}

/** @returns {Turn} */
function startTurn() {
    const turnAbort = new AbortController();
    const timer = after(length, () => {
        preemptible.add(turnAbort);
        advance();
    });
    running++;
    return {signal: turnAbort.signal, end() {
        clearTimeout(timer);
        preemptible.delete(turnAbort);
        running--;
        if (turnAbort.signal.aborted) ending--;
        advance();
    }};
}

function advance() {
    while (running < AT_ONCE && queue.length > 0) queue.shift()?.();
    for (const turnAbort of preemptible) {
        if (ending >= queue.length) return;
        preemptible.delete(turnAbort);
        ending++;
        turnAbort.abort();
    }
}
