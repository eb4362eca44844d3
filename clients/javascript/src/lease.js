// A lease says how long a session is certainly alive. The program and the worker share its memory where they can.

/** @typedef {[monotonic: number, withSleep: number]} Stamp */

// These fractions of the TTL are measured from when the last confirmed keep-alive was sent.
export const DUE = 1 / 3, JEOPARDY = 1 / 2, LOST = 3 / 4, EXIT = 9 / 10;

// The reasons for a loss are numbers, so that they fit into shared memory.
export const LEASE_EXPIRED = 1, ENDED = 2, REVOKED = 3, OVERDUE = 4, CLOSED = 5, LEFT = 6;
export const REASONS = [
    'the lock was released',
    'no keep-alive was confirmed in time',
    'the session expired or was closed, or an administrator requested the lock',
    'the lock was revoked',
    'the lock was held for longer than holdAtMost',
    'the session was closed',
    'the page was unloaded',
];

// A page shares memory only if it is cross-origin isolated. Otherwise messages keep its copy up to date.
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

    /**
     * A reader may see only one of the two times updated, which makes the lease seem older.
     * @param {Stamp} sent
     */
    confirm(sent) {
        sent.forEach((time, at) => Atomics.store(this.cells, at, BigInt(Math.floor(time))));
    }

    // Returns the age as a fraction of the TTL, by the clock that has advanced more.
    age() {
        const confirmed = [0, 1].map((at) => Number(Atomics.load(this.cells, at)));
        return Math.max(...this.now().map((time, at) => time - confirmed[at])) / this.ttl;
    }

    /** @param {number} mark */
    timeUntil(mark) {
        return (mark - this.age()) * this.ttl;
    }

    // Returns how long the work has to stop if a lock is lost now.
    grace() {
        return Math.min(this.timeUntil(EXIT), (EXIT - LOST) * this.ttl);
    }
}
