// This module implements a held lock.

import {LockLost} from './errors.js';
import {LOST, REASONS, REVOKED} from './lease.js';
import {LossMonitor} from './loss.js';
import {Request, inPath} from './members.js';

/** @import {LockOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Session} from './session.js' */

export class Lock {
    /** @type {string | undefined} This is the key of the election that the lock decides. */
    election;
    #context;
    #hasOwnSession;
    /** @type {Promise<boolean> | undefined} */
    #releasing;

    /**
     * @param {Context} context @param {Session} session @param {readonly string[]} names @param {number} token
     * @param {LockOptions} options
     */
    constructor(context, session, names, token, options) {
        this.names = names;
        this.token = token;
        this.session = session;
        this.#context = context;
        this.#hasOwnSession = !options.session;
        this.loss = new LossMonitor(context.platform, session, {names, token}, options,
                                    (why) => new LockLost('lock-lost', `${names.join(', ')}: ${REASONS[why]}`));
        this.signal = this.loss.signal;
        session.adopt(this);
    }

    get lost() {
        return this.loss.isLost();
    }

    check() {
        this.loss.check();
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
                if (error instanceof LockLost) this.loss.lose(REVOKED);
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

    async #releaseOnce() {
        const {session, names} = this;
        if (session.mayBeBehind()) await session.catchUp();
        this.loss.judge();
        this.loss.end();
        session.order({do: 'forget', name: names[0]});
        session.settle();
        // Closing a session reports only whether it still held any lock.
        const isAlone = this.#hasOwnSession && names.length === 1;
        const wasHeld = await (isAlone ? session.close() : session.release(names, this.token));
        if (this.#hasOwnSession) await session.close();
        session.forget(names);
        if (!wasHeld) this.loss.record(REVOKED);
        return wasHeld && !this.signal.aborted;
    }
}
