// This module implements a held lock.

import {LockLost} from './errors.js';
import {LEASE_EXPIRED, LOST, OVERDUE, REASONS, REVOKED, memory} from './lease.js';
import {Request, inPath} from './members.js';
import {afterUnref} from './waiting.js';

/** @import {LockOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Session} from './session.js' */
/** @import {Timer} from './waiting.js' */

const EXIT_LOCK_LOST = 122;

export class Lock {
    #context;
    #onLost;
    #hasOwnSession;
    #endsAt;
    #why = new Int32Array(memory(4));  // The keeper also writes this.
    #loss = new AbortController();
    #isReleased = false;
    /** @type {Promise<boolean> | undefined} */
    #releasing;
    /** @type {Timer | undefined} */
    #exit;

    /**
     * @param {Context} context @param {Session} session @param {readonly string[]} names @param {number} token
     * @param {LockOptions} options
     */
    constructor(context, session, names, token, options) {
        this.names = names;
        this.token = token;
        this.session = session;
        this.signal = this.#loss.signal;
        this.#context = context;
        this.#onLost = options.onLost;
        this.#hasOwnSession = !options.session;
        this.#endsAt = context.platform.now() + (options.holdAtMost ?? Infinity);
        session.adopt(this);
        session.order({do: 'hold', hold: {names, token, endsAt: this.#endsAt, exits: this.mayExit(), why: this.#why}});
    }

    check() {
        this.judge();
        this.signal.throwIfAborted();
        if (this.#isReleased) throw this.#error();
    }

    async confirm() {
        await this.session.catchUp();
        for (const name of this.names) {
            this.check();
            const target = `/v1/locks/${inPath(name)}?token=${this.token}&session=${this.session.id}`;
            try {
                await this.#context.members.call(new Request('GET', target), {
                    patience: this.session.lease.timeUntil(LOST), limit: this.session.lease.attemptLimit});
            } catch (error) {
                if (error instanceof LockLost) this.lose(REVOKED);
                this.check();
                throw error;
            }
        }
        this.check();
    }

    release() {
        return this.#releasing ??= this.#releaseOnce();
    }

    // Returns the `Gavel-Lock` header value that makes a write conditional on this lock.
    async guard() {
        await this.session.catchUp();
        this.check();
        return `${inPath(this.names[0])};token=${this.token};session=${this.session.id}`;
    }

    mayExit() {
        return this.#onLost === 'exit' && !this.#isReleased;
    }

    // The keeper marks a loss before it renews the lease, so the lease is read first.
    judge() {
        const isOld = this.session.lease.age() >= LOST;
        const why = Atomics.load(this.#why, 0);
        if (why) this.lose(why);
        else if (isOld) this.lose(LEASE_EXPIRED);
        else if (this.#context.platform.now() >= this.#endsAt) this.lose(OVERDUE);
    }

    /** @param {number} why */
    lose(why) {
        if (this.signal.aborted || this.#isReleased) return;
        Atomics.compareExchange(this.#why, 0, 0, why);
        this.session.order({do: 'lose', name: this.names[0], why});
        const onLost = this.#onLost, {lease} = this.session;
        if (onLost === 'exit') {
            // The keeper can only send SIGKILL, so this exit comes slightly earlier.
            this.#exit = afterUnref(lease.grace() - lease.ttl / 40, () => this.#context.platform.exit?.(EXIT_LOCK_LOST));
        } else if (onLost) {
            queueMicrotask(() => onLost(this.signal.reason));
        }
        this.#loss.abort(this.#error());
    }

    async #releaseOnce() {
        const {session, names} = this;
        if (session.mayBeBehind()) await session.catchUp();
        this.judge();
        this.#isReleased = true;
        clearTimeout(this.#exit);
        session.order({do: 'forget', name: names[0]});
        session.settle();
        // Closing a session reports only whether it still held any lock.
        const isAlone = this.#hasOwnSession && names.length === 1;
        const wasHeld = await (isAlone ? session.close() : session.release(names, this.token));
        if (this.#hasOwnSession) await session.close();
        session.forget(names);
        if (!wasHeld) Atomics.compareExchange(this.#why, 0, 0, REVOKED);
        return wasHeld && !this.signal.aborted;
    }

    #error() {
        return new LockLost('lock-lost', `${this.names.join(', ')}: ${REASONS[Atomics.load(this.#why, 0)]}`);
    }
}
