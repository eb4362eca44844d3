// Handshakes limits the TLS handshakes with one endpoint. A burst of calls would otherwise begin thousands at once, and
// none would finish in time. The other calls take the connections that become idle.

import {afterUnref, onAbort} from '../waiting.js';

/** @import {Agent} from 'node:http' */

const AT_ONCE = 16;
// A handshake counts for at most this long, because a balancer may have passed it to a frozen member.
const LONGEST = 1000;
const PROGRESS_INTERVAL = 100;

export class Handshakes {
    #agent;
    #running = 0;
    /** @type {Set<{send: () => void, onProgress: () => void}>} */
    #queue = new Set();
    #reportedAt = 0;

    /** @param {Agent} agent */
    constructor(agent) {
        this.#agent = agent.on('free', () => this.#advance(true));
    }

    /**
     * Calls `send` when it can get a connection. Responses to other requests count as progress until then.
     * @template T
     * @param {() => Promise<T>} send @param {AbortSignal} signal @param {() => void} onProgress @returns {Promise<T>}
     */
    admit(send, signal, onProgress) {
        if (this.#queue.size === 0 && this.#hasCapacity()) return send();
        return new Promise((resolve, reject) => {
            const waiter = {onProgress, send() {
                forget();
                send().then(resolve, reject);
            }};
            this.#queue.add(waiter);
            const forget = onAbort(signal, () => {
                this.#queue.delete(waiter);
                reject(signal.reason);
            });
            this.#advance(false);
        });
    }

    // Counts a handshake, and returns the function that ends it.
    begin() {
        let isRunning = true;
        const end = (hasSucceeded = false) => {
            if (!isRunning) return;
            isRunning = false;
            clearTimeout(timer);
            this.#running--;
            this.#advance(hasSucceeded);
        };
        const timer = afterUnref(LONGEST, end);
        this.#running++;
        return end;
    }

    #hasCapacity() {
        return this.#running < AT_ONCE
            || Object.values(this.#agent.freeSockets).some((sockets) => sockets?.some(({destroyed}) => !destroyed));
    }

    /** @param {boolean} hasResponded */
    #advance(hasResponded) {
        for (const waiter of this.#queue) {
            if (!this.#hasCapacity()) break;
            this.#queue.delete(waiter);
            waiter.send();
        }
        if (!hasResponded || performance.now() < this.#reportedAt + PROGRESS_INTERVAL) return;
        this.#reportedAt = performance.now();
        this.#queue.forEach(({onProgress}) => onProgress());
    }
}
