// A LossMonitor decides when a lock or a session counts as lost, and reports it. A loss is final.

import {LEASE_EXPIRED, LOST, OVERDUE, memory} from './lease.js';
import {afterUnref} from './waiting.js';

/** @import {LeadOptions} from '../index.js' */
/** @import {LockLost} from './errors.js' */
/** @import {Order} from './keeper.js' */
/** @import {Lease} from './lease.js' */
/** @import {Platform} from './platform.js' */
/** @import {Timer} from './waiting.js' */

const EXIT_LOCK_LOST = 122;

export class LossMonitor {
    #platform;
    #session;
    #name;
    #onLost;
    #errorOf;
    #endsAt;
    #why = new Int32Array(memory(4));  // The keeper also writes this.
    #loss = new AbortController();
    #isEnded = false;
    /** @type {Timer | undefined} */
    #exit;

    /**
     * @param {Platform} platform @param {{lease: Lease, order: (order: Order) => void}} session
     * @param {{names: readonly string[], token: number}} hold @param {Pick<LeadOptions, 'onLost' | 'holdAtMost'>} options
     * @param {(why: number) => LockLost} errorOf
     */
    constructor(platform, session, hold, {onLost, holdAtMost}, errorOf) {
        this.signal = this.#loss.signal;
        this.#platform = platform;
        this.#session = session;
        this.#name = hold.names[0];
        this.#onLost = onLost;
        this.#errorOf = errorOf;
        this.#endsAt = platform.now() + (holdAtMost ?? Infinity);
        session.order({do: 'hold', hold: {...hold, endsAt: this.#endsAt, exits: this.mayExit(), why: this.#why}});
    }

    isLost() {
        this.judge();
        return this.signal.aborted;
    }

    check() {
        if (this.isLost()) throw this.signal.reason;
        if (this.#isEnded) throw this.#error();
    }

    mayExit() {
        return this.#onLost === 'exit' && !this.#isEnded;
    }

    // The keeper marks a loss before it renews the lease, so the lease is read first.
    judge() {
        const isOld = this.#session.lease.age() >= LOST;
        const why = Atomics.load(this.#why, 0);
        if (why) this.lose(why);
        else if (isOld) this.lose(LEASE_EXPIRED);
        else if (this.#platform.now() >= this.#endsAt) this.lose(OVERDUE);
    }

    /** @param {number} why */
    lose(why) {
        if (this.signal.aborted || this.#isEnded) return;
        this.record(why);
        this.#session.order({do: 'lose', name: this.#name, why});
        const onLost = this.#onLost, {lease} = this.#session;
        if (onLost === 'exit') {
            // The keeper can only send SIGKILL, so this exit comes slightly earlier.
            this.#exit = afterUnref(lease.grace() - lease.ttl / 40, () => this.#platform.exit?.(EXIT_LOCK_LOST));
        } else if (onLost) {
            queueMicrotask(() => onLost(this.signal.reason));
        }
        this.#loss.abort(this.#error());
    }

    /** Keeps the first reason, for the error of check(). @param {number} why */
    record(why) {
        Atomics.compareExchange(this.#why, 0, 0, why);
    }

    // The program has released the lock or closed the session, so no further loss is reported.
    end() {
        this.#isEnded = true;
        clearTimeout(this.#exit);
    }

    #error() {
        return this.#errorOf(Atomics.load(this.#why, 0));
    }
}
