// What may be believed of a session. The program and the worker read it from the same memory, where they can.

/** @typedef {[monotonic: number, withSleep: number]} Stamp */

// Parts of the TTL, counted from when the last confirmed keep-alive was sent.
export const DUE = 1 / 3, JEOPARDY = 1 / 2, LOST = 3 / 4, EXIT = 9 / 10;

// Why a lock is lost. A number fits into shared memory.
export const LAPSED = 1, ENDED = 2, TAKEN = 3, OVERDUE = 4, CLOSED = 5, LEFT = 6;
export const REASONS = [
    'the lock was released',
    'no keep-alive was confirmed in time',
    'the session expired or was closed, or an administrator requested the lock',
    'the lock was revoked',
    'the lock was held for longer than holdAtMost',
    'the session was closed',
    'the page was unloaded',
];

// A page shares memory only if it is cross-origin isolated. Elsewhere messages bring its copy up to date.
export const SHARES_MEMORY = typeof SharedArrayBuffer === 'function' && globalThis.crossOriginIsolated !== false;

/** @param {number} bytes */
export function memory(bytes) {
    return SHARES_MEMORY ? new SharedArrayBuffer(bytes) : new ArrayBuffer(bytes);
}

export class Lease {
    /** @param {number} ttl @param {() => Stamp} now @param {BigInt64Array} cells */
    constructor(ttl, now, cells = new BigInt64Array(memory(16))) {
        this.ttl = ttl;
        this.now = now;
        this.cells = cells;
        this.attemptLimit = Math.min(ttl / 6, 5000);
    }

    /** A reader may see one half renewed before the other, and then finds the lease older. @param {Stamp} sent */
    confirm(sent) {
        sent.forEach((time, at) => Atomics.store(this.cells, at, BigInt(Math.floor(time))));
    }

    // As a part of the TTL, by the clock that has run further.
    age() {
        const confirmed = [0, 1].map((at) => Number(Atomics.load(this.cells, at)));
        return Math.max(...this.now().map((time, at) => time - confirmed[at])) / this.ttl;
    }

    /** @param {number} mark */
    timeUntil(mark) {
        return (mark - this.age()) * this.ttl;
    }

    // The time in which work has to stop, when a lock is lost now.
    grace() {
        return Math.min(this.timeUntil(EXIT), (EXIT - LOST) * this.ttl);
    }
}
