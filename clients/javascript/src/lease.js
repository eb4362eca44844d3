// A lease says how long a session is certainly alive. The program and the worker share its memory where they can.

/** @typedef {[monotonic: number, withSleep: number]} Stamp */

// These fractions of the TTL are measured from when the last confirmed keep-alive was sent.
export const JEOPARDY = 1 / 2, LOST = 3 / 4;
const DUE = 1 / 3, EXIT = 9 / 10;
// A removed member lingers for 7 s, in which a keep-alive must learn the new endpoints from it.
const LONGEST_INTERVAL = 5000;
// Work gets this long to unwind if its lock may already have another holder.
const UNWINDING = 500;
const TIMES_SIZE = 16, NOTE_LENGTH = 500;

// The reasons for a loss are numbers, so that they fit into shared memory.
export const LEASE_EXPIRED = 1, ENDED = 2, REVOKED = 3, OVERDUE = 4, CLOSED = 5, LEFT = 6, ASKED = 7, CLOSING = 8;
const REASONS = [
    'the lock was released',
    'no keep-alive was confirmed in time',
    'the session expired or was ended',
    'the lock was revoked',
    'the lock was held for longer than holdAtMost',
    'the session was closed',
    'the page was unloaded',
    'the session was asked to stop',
    'the session is being closed',
];

// A page shares memory only if it is cross-origin isolated. Otherwise messages keep its copy up to date.
export const SHARES_MEMORY = typeof SharedArrayBuffer === 'function' && globalThis.crossOriginIsolated !== false;

/** @param {number} bytes */
export function memory(bytes) {
    return SHARES_MEMORY ? new SharedArrayBuffer(bytes) : new ArrayBuffer(bytes);
}

export class Lease {
    #times;
    #note;

    /** @param {number} ttl @param {() => Stamp} now @param {ArrayBufferLike} cells */
    constructor(ttl, now, cells = memory(TIMES_SIZE + 2 * NOTE_LENGTH)) {
        this.ttl = ttl;
        this.now = now;
        this.cells = cells;
        this.#times = new BigInt64Array(cells, 0, 2);
        this.#note = new Uint16Array(cells, TIMES_SIZE);
        this.attemptLimit = Math.min(ttl / 6, 5000);
    }

    /**
     * A reader may see only one of the two times updated, which makes the lease seem older. Responses may arrive
     * out of order.
     * @param {Stamp} sent
     */
    confirm(sent) {
        if (Math.floor(sent[0]) < Atomics.load(this.#times, 0)) return;
        sent.forEach((time, at) => Atomics.store(this.#times, at, BigInt(Math.floor(time))));
    }

    // Returns the age as a fraction of the TTL, by the clock that has advanced more.
    age() {
        const confirmed = [0, 1].map((at) => Number(Atomics.load(this.#times, at)));
        return Math.max(...this.now().map((time, at) => time - confirmed[at])) / this.ttl;
    }

    /** @param {number} mark */
    timeUntil(mark) {
        return (mark - this.age()) * this.ttl;
    }

    timeUntilDue() {
        return this.timeUntil(Math.min(DUE, LONGEST_INTERVAL / this.ttl));
    }

    /** Returns how long the work has to stop if a lock is lost now. @param {number} why */
    grace(why) {
        const left = this.timeUntil(EXIT), moment = Math.min(UNWINDING, this.ttl / 20);
        return [LEASE_EXPIRED, OVERDUE, ASKED, CLOSING].includes(why) ? Math.max(left, moment) : moment;
    }

    /** Records who asked the session to stop, and why. It must precede the loss. @param {string} text */
    annotate(text) {
        this.#note.set(Array.from(text.slice(0, NOTE_LENGTH).split(''), (unit) => unit.charCodeAt(0)));
    }

    /** @param {number} why */
    describe(why) {
        return REASONS[why] + (why === ASKED ? String.fromCharCode(...this.#note.filter(Boolean)) : '');
    }
}

/** @param {string} subject It names the locks or the session. @param {string} cause */
export function exitMessage(subject, cause) {
    return `lost ${subject}: ${cause}. The work has not stopped in time, so the process exits. `
        + 'Stop the work when the signal aborts, or pass onLost to handle the loss yourself.';
}
