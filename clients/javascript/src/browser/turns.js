// Browsers allow six connections to a host, and keep-alives must find one. So requests that wait take turns.
// A request may be cut at any time: a waiter keeps its place in the queue, and a watch its position.

import {after, onAbort} from '../waiting.js';

/** @import {Turn} from '../platform.js' */

const AT_ONCE = 3;
const SHORTEST_TURN = 1000;

/** @type {(() => void)[]} */
const line = [];
/** @type {Set<AbortController>} Turns that have lasted long enough, the oldest first. */
const ripe = new Set();
let running = 0;  // Those that were cut count until they have ended.
let ending = 0;
let length = SHORTEST_TURN;

/** On a slow line a turn has to be longer, or no request would arrive. @param {number} ms */
export function noteRoundTrip(ms) {
    length = Math.min(Math.max(SHORTEST_TURN, 4 * ms), 10 * SHORTEST_TURN);
}

/** @param {boolean} isUrgent @param {AbortSignal} signal @returns {Promise<Turn>} */
export function turn(isUrgent, signal) {
    return new Promise((resolve, reject) => {
        const begin = () => {
            forget();
            resolve(begun());
        };
        line.splice(isUrgent ? 0 : line.length, 0, begin);
        const forget = onAbort(signal, () => {
            line.splice(line.indexOf(begin), 1);
            reject(signal.reason);
        });
        advance();
    });
}

/** @returns {Turn} */
function begun() {
    const cut = new AbortController();
    const timer = after(length, () => {
        ripe.add(cut);
        advance();
    });
    running++;
    return {signal: cut.signal, end() {
        clearTimeout(timer);
        ripe.delete(cut);
        running--;
        if (cut.signal.aborted) ending--;
        advance();
    }};
}

function advance() {
    while (running < AT_ONCE && line.length > 0) line.shift()?.();
    for (const cut of ripe) {
        if (ending >= line.length) return;
        ripe.delete(cut);
        ending++;
        cut.abort();
    }
}
