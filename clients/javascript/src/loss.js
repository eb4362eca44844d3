// A LossMonitor decides when a lock or a session counts as lost, and reports it. A loss is final.

import {inOrder} from './callbacks.js';
import {LEASE_EXPIRED, LOST, OVERDUE, exitMessage, memory} from './lease.js';
import {afterUnref} from './waiting.js';

/** @import {LeadOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {LockLost} from './errors.js' */
/** @import {Order} from './keeper.js' */
/** @import {Lease} from './lease.js' */
/** @import {Child} from './platform.js' */
/** @import {Timer} from './waiting.js' */

export class LossMonitor {
    /** @type {Set<Child>} The block of the lock has started these, and they still run or may have left orphans. */
    children = new Set();
    #platform;
    #warn;
    #session;
    #name;
    #subject;
    #onLost;
    #errorOf;
    #endsAt;
    #why = new Int32Array(memory(4));  // The keeper also writes this.
    #loss = new AbortController();
    #work = new AbortController();  // A loss aborts this, and so does a block that throws.
    #isEnded = false;
    /** @type {Timer | undefined} */
    #exit;
    /** @type {(() => void) | undefined} */
    #killSubprocesses;

    /**
     * @param {Context} context @param {{lease: Lease, order: (order: Order) => void}} session
     * @param {{names: readonly string[], token: number, subject: string}} hold
     * @param {Pick<LeadOptions, 'onLost' | 'holdAtMost'>} options
     * @param {(why: number) => LockLost} errorOf
     */
    constructor({platform, warn}, session, hold, {onLost, holdAtMost}, errorOf) {
        this.signal = this.#loss.signal;
        this.workSignal = this.#work.signal;
        this.#platform = platform;
        this.#warn = warn;
        this.#session = session;
        this.#subject = hold.subject;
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
        why = Atomics.load(this.#why, 0);
        if (onLost === 'exit') {
            this.#killSubprocesses = this.#platform.recordDescendants?.(this.children);
            // The keeper has to interrupt the program, so this orderly exit comes slightly earlier.
            const grace = lease.grace(why), message = exitMessage(this.#subject, lease.describe(why));
            this.#exit = afterUnref(grace - Math.min(lease.ttl / 40, grace / 5), () => {
                this.#platform.exit?.(message);
                this.#killSubprocesses?.();  // A worker thread cannot exit, and runs no handlers when the keeper does.
            });
        } else if (typeof onLost === 'function') {
            queueMicrotask(() => inOrder(this.#warn, 'onLost', onLost)(this.signal.reason));
        }
        this.#loss.abort(this.#error());
        this.#work.abort(this.signal.reason);
    }

    /**
     * Stops the remaining work of a block that has thrown. Children without the signal are spared, because a library
     * may have started them for the whole program.
     * @param {unknown} cause
     */
    abortWork(cause) {
        if (this.workSignal.aborted) return;
        const kill = this.mayExit() ? this.#platform.recordDescendants?.(this.children, true) : undefined;
        this.#work.abort(Object.assign(new Error(`the block of ${this.#subject} has failed`, {cause}), {name: 'AbortError'}));
        kill?.();
    }

    /** Returns whether abortWork() has aborted the signal with this reason. @param {unknown} reason */
    isAbortOfFailure(reason) {
        return this.workSignal.aborted && reason === this.workSignal.reason && reason !== this.signal.reason;
    }

    /** Keeps the first reason, for the error of check(). @param {number} why */
    record(why) {
        Atomics.compareExchange(this.#why, 0, 0, why);
    }

    // The program has released the lock or closed the session, so no further loss is reported.
    end() {
        this.#isEnded = true;
        clearTimeout(this.#exit);
        this.#killSubprocesses?.();
        if (this.children.size > 0) this.#platform.releaseSignalListeners?.();
    }

    #error() {
        return this.#errorOf(Atomics.load(this.#why, 0));
    }
}
