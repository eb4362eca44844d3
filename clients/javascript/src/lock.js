// This module implements a held lock.

import {putEphemeral} from './ephemeral.js';
import {LockLost} from './errors.js';
import {LOST, REVOKED} from './lease.js';
import {LossMonitor} from './loss.js';
import {Request, inPath} from './members.js';
import {NOT_STARTED} from './session.js';

/** @import {LockOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Grant, Session} from './session.js' */

export class Lock {
    /** @type {string | undefined} This is the key of the election that the lock decides. */
    election;
    hasBlock = false;  // A block runs under the lock, which has not been released.
    #electionRevision = 0;
    #context;
    #hasOwnSession;
    /** @type {Promise<boolean> | undefined} */
    #releasing;

    /**
     * @param {Context} context @param {Session} session @param {readonly string[]} names @param {Grant} grant
     * @param {LockOptions} options
     */
    constructor(context, session, names, {token, label, attempt}, options) {
        this.names = names;
        this.token = token;
        this.label = label;
        this.attempt = attempt;
        this.result = label ? NOT_STARTED : '';  // The release reports this.
        this.session = session;
        this.#context = context;
        this.#hasOwnSession = !options.session;
        const list = names.join(', ');
        this.loss = new LossMonitor(context, session, {names, token, subject: `the lock ${list}`}, options,
                                    (why) => new LockLost('lock-lost', `${list}: ${session.lease.describe(why)}`));
        this.signal = this.loss.workSignal;
        if (!options.onLost) this.loss.signal.addEventListener('abort', () => context.warn(this.loss.signal.reason.message));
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

    // Returns the headers that make a write conditional on all locks of this hold.
    async guard() {
        await this.session.catchUp();
        this.check();
        return {'Gavel-Lock': `${inPath(this.names[0])};token=${this.token};session=${this.session.id}`,
                ...(this.names.length > 1 && {'If-Locks-Held': String(this.names.length)})};
    }

    /**
     * Puts the key of the election. The guard of `put` shows that another session with that key is a predecessor's.
     * @param {(condition: {ifRevision?: number}) => Promise<number>} put @param {AbortSignal} [signal]
     */
    async putAsLeader(put, signal) {
        return this.#electionRevision = await putEphemeral(this.#context.members, this.names[0], put, {
            revision: this.#electionRevision, mayReplace: () => true, signal});
    }

    /** Returns whether this hold includes the lock of that client's cluster. @param {Context} context @param {string} name */
    holds({members: {settings}}, name) {
        const own = this.#context.members.settings;
        return this.names.includes(name) && (own.fingerprint && settings.fingerprint
            ? own.fingerprint === settings.fingerprint
            : own.endpoints.some(({url}) => settings.endpoints.some((each) => each.url === url)));
    }

    // Returns whether release() has been called.
    isReleased() {
        return Boolean(this.#releasing);
    }

    async #releaseOnce() {
        const {session, names} = this;
        if (session.mayBeBehind()) await session.catchUp();
        this.loss.judge();
        const result = this.loss.signal.aborted && this.result !== NOT_STARTED ? '' : this.result;
        this.loss.end();
        this.hasBlock = false;
        session.order({do: 'forget', name: names[0]});
        session.settle();
        // Closing a session reports only whether it still held any lock.
        const isAlone = this.#hasOwnSession && names.length === 1 && !result;
        const wasHeld = await (isAlone ? session.close() : session.release(names, this.token, result));
        if (this.#hasOwnSession || session.isCloseDeferred) await session.close();
        session.forget(names);
        if (!wasHeld) this.loss.record(REVOKED);
        return wasHeld && !this.loss.signal.aborted;
    }
}
