// A Registration keeps an ephemeral key. It follows the key, and creates it again whenever it is missing.

import {inOrder} from './callbacks.js';
import {isForbidden, ownerOf, putEphemeral} from './ephemeral.js';
import {GavelError, Unavailable, codeOf} from './errors.js';
import {Feed, isGone} from './feed.js';
import {ENDED} from './lease.js';
import {PATIENCE, inPath} from './members.js';
import {validateOptions} from './options.js';
import {positionAt} from './positions.js';
import {openSession} from './session.js';
import {encoded} from './values.js';
import {afterUnref, onAbort, pause, unlessAborted} from './waiting.js';

/** @import {Cancellable, RegisterOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Config} from './config.js' */
/** @import {Session} from './session.js' */
/** @typedef {ReturnType<typeof encoded>} Value */

const RETRY_PAUSE = 1000;

export class Registration {
    #context;
    #config;
    #key;
    #ttl;
    #onState;
    #closed = new AbortController();
    #wake = new AbortController();  // It ends the wait for a change.
    #wanted;
    /** @type {{value: Value, revision: number, session: Session} | undefined} This is the latest successful put. */
    #confirmed;
    #seen = 0;  // This is the latest known revision of the key, whichever client wrote it.
    #mayRead = true;
    #isWatching = false;
    #isRegistered = false;
    /** @type {Session[]} The last is in use. The cluster may still have the earlier ones, which are lost. */
    #sessions = [];
    #updates = queue();
    #writes = queue();
    /** @type {Promise<void> | undefined} */
    #following;

    /**
     * @param {Context} context @param {Config} config @param {string} key @param {unknown} value
     * @param {RegisterOptions} options
     */
    static async open(context, config, key, value, options) {
        inPath(key);
        const registration = new Registration(context, config, key, encoded(value), options);
        try {
            await registration.#put(await registration.#liveSession(options.signal), options.signal);
            options.signal?.throwIfAborted();
        } catch (error) {
            await registration.close();
            throw error;
        }
        registration.#following = registration.#follow();
        return registration;
    }

    /** @param {Context} context @param {Config} config @param {string} key @param {Value} value @param {RegisterOptions} options */
    constructor(context, config, key, value, {ttl, onState}) {
        this.#context = context;
        this.#config = config;
        this.#key = key;
        this.#wanted = value;
        this.#ttl = ttl;
        this.#onState = inOrder(context.warn, 'onState', onState);
    }

    get registered() {
        return this.#isRegistered && !this.#confirmed?.session.lost;
    }

    /** @param {unknown} value @param {Cancellable} options @returns {Promise<void>} */
    async update(value, options = {}) {
        validateOptions(options, ['signal']);
        const next = encoded(value);
        return this.#updates(() => this.#update(next, options.signal));
    }

    async close() {
        this.#closed.abort(new GavelError('cancelled', `the registration of ${this.#key} is closed`));
        this.#wake.abort();
        this.#setRegistered(false);
        await this.#following;
        await Promise.all(this.#sessions.map((session) => session.close()));
    }

    /** @param {Value} value @param {AbortSignal} [signal] */
    async #update(value, signal) {
        this.#closed.signal.throwIfAborted();
        const before = this.#wanted;
        this.#wanted = value;
        if (!this.registered) return;
        try {
            await unlessAborted(this.#writes(async () => {
                if (this.#confirmed && this.registered) await this.#put(this.#confirmed.session, signal);
            }), signal);
        } catch (error) {
            this.#wake.abort();
            if (['session-not-found', 'key-not-ephemeral'].includes(codeOf(error))) return;
            // A value that the cluster rejects would keep the key from being created again.
            if (error instanceof GavelError && !(error instanceof Unavailable)) this.#wanted = before;
            throw error;
        }
    }

    /** @param {AbortSignal} [signal] */
    async #liveSession(signal) {
        const last = this.#sessions.at(-1);
        if (last && !last.lost) return last;
        const session = await openSession(this.#context, {ttl: this.#ttl, signal}, false, PATIENCE);
        this.#sessions.push(session);
        onAbort(session.signal, () => {
            this.#setRegistered(false);
            this.#wake.abort();
        });
        return session;
    }

    /**
     * Only the first put takes the key from another session, which is then that of a predecessor.
     * @param {Session} session @param {AbortSignal} [signal]
     */
    async #put(session, signal) {
        const value = this.#wanted, [body, contentType] = value;
        const put = (/** @type {object} */ condition) => this.#config.put(this.#key, body, {...condition, contentType, session, signal});
        try {
            const revision = await putEphemeral(this.#context.members, this.#key, put, {
                revision: this.#isRegistered ? this.#confirmed?.revision ?? 0 : 0, signal,
                mayReplace: (owner) => !this.#confirmed || this.#isOwn(owner)});
            if (revision) this.#confirmed = {value, revision: this.#seen = revision, session};
            this.#setRegistered(revision > 0 && !session.lost);
        } catch (error) {
            if (codeOf(error) === 'session-not-found') session.loss.lose(ENDED);
            if (codeOf(error) === 'key-not-ephemeral') this.#setRegistered(false);
            throw error;
        }
    }

    /** @param {string} id */
    #isOwn(id) {
        return this.#sessions.some((session) => session.id === id);
    }

    async #follow() {
        const {signal} = this.#closed;
        void this.#watchKey();
        while (!signal.aborted) {
            await new Promise((resolve) => onAbort(this.#wake.signal, () => resolve(undefined)));
            for (let rest = 50, hasWarned = false; !signal.aborted; rest = Math.min(2 * rest, 1000)) {
                this.#wake = new AbortController();
                try {
                    if (await this.#writes(() => this.#restore(signal))) break;
                } catch (error) {
                    if (!hasWarned && !signal.aborted) this.#context.warn(`cannot register ${this.#key} again yet: ${error}`);
                    hasWarned = true;
                }
                await pause(rest, signal).catch(() => {});
            }
        }
    }

    /**
     * Resolves to true if the key has the wanted value, or belongs to another client.
     * @param {AbortSignal} signal
     */
    async #restore(signal) {
        const session = await this.#liveSession(signal), confirmed = this.#confirmed;
        const owner = await ownerOf(this.#context.members, this.#key, signal).catch((error) => {
            if (!isForbidden(error)) throw error;
        });
        this.#mayRead = Boolean(owner);
        if (owner) {
            this.#seen = owner.revision;
            this.#setRegistered(owner.session === session.id && !session.lost);
            if (!this.#isWatching) void this.#watchKey();
        } else {
            this.#context.warnOnce(`the registration cannot follow ${this.#key} without the permission to read it`);
        }
        const isTaken = Boolean(owner?.revision) && !this.#isOwn(owner?.session ?? '');
        const isCurrent = this.registered && confirmed?.value === this.#wanted && confirmed.revision === this.#seen;
        if (!isTaken && !isCurrent) await this.#put(session, signal);
        // Closing the lost sessions last leaves no gap in which the key is missing.
        for (const lost of this.#sessions.splice(0, this.#sessions.length - 1)) void lost.close();
        return isTaken || (this.registered && this.#confirmed?.value === this.#wanted);
    }

    // Wakes the registration whenever the key may have changed, until reading it is denied. It does not keep Node running.
    async #watchKey() {
        const {signal} = this.#closed, feed = new Feed(this.#context, 'key', this.#key, {signal, isBackground: true});
        this.#isWatching = true;
        for (let position = '', since = this.#seen; !signal.aborted && this.#isWatching;) {
            try {
                if (!position) {
                    position = await feed.probe();
                    // Without a revision to start from, only a read can show what has happened before this position.
                    if (since) position = positionAt(position, since);
                    else this.#wake.abort();
                }
                const batch = await feed.poll(position);
                position = batch.position;
                if ([...batch.revisions.keys()].some((revision) => revision > this.#seen)) this.#wake.abort();
            } catch (error) {
                if (isGone(error)) [position, since] = ['', 0];
                if (isForbidden(error)) this.#wake.abort();
                await pause(isGone(error) ? 0 : RETRY_PAUSE, signal, afterUnref).catch(() => {});
                this.#isWatching = !isForbidden(error) || this.#mayRead;
            }
        }
    }

    /** @param {boolean} isRegistered */
    #setRegistered(isRegistered) {
        const {aborted: isClosed} = this.#closed.signal, before = this.#isRegistered;
        this.#isRegistered = isRegistered && !isClosed;
        if (isRegistered !== before && !isClosed) void this.#onState(isRegistered);
    }
}

// Returns a function that runs work after all earlier work has settled.
function queue() {
    /** @type {Promise<unknown>} */
    let latest = Promise.resolve();
    /** @template T @param {() => Promise<T>} work */
    return (work) => {
        const result = latest.then(work);
        latest = result.catch(() => {});
        return result;
    };
}
