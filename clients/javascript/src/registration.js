// A Registration keeps an ephemeral key, and creates it again after its session is lost.

import {GavelError, Unavailable, callSafely, codeOf} from './errors.js';
import {ENDED} from './lease.js';
import {PATIENCE, inPath} from './members.js';
import {validateOptions} from './options.js';
import {openSession} from './session.js';
import {encoded} from './values.js';
import {onAbort, pause, unlessAborted} from './waiting.js';

/** @import {Cancellable, RegisterOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Config} from './config.js' */
/** @import {Session} from './session.js' */

export class Registration {
    #context;
    #config;
    #key;
    #value;
    #options;
    #closed = new AbortController();
    /** @type {Session | undefined} */
    #session;
    #isRegistered = false;
    /** @type {Promise<unknown>} Updates are sent in order. */
    #updating = Promise.resolve();
    /** @type {Promise<void> | undefined} */
    #restoring;

    /**
     * @param {Context} context @param {Config} config @param {string} key @param {unknown} value
     * @param {RegisterOptions} options
     */
    static async open(context, config, key, value, options) {
        inPath(key);
        const registration = new Registration(context, config, key, encoded(value), options);
        await registration.#register(options.signal);
        return registration;
    }

    /**
     * @param {Context} context @param {Config} config @param {string} key @param {ReturnType<typeof encoded>} value
     * @param {RegisterOptions} options
     */
    constructor(context, config, key, value, options) {
        this.#context = context;
        this.#config = config;
        this.#key = key;
        this.#value = value;
        this.#options = options;
    }

    get registered() {
        return this.#isRegistered && !this.#session?.lost;
    }

    /** @param {unknown} value @param {Cancellable} options @returns {Promise<void>} */
    async update(value, options = {}) {
        validateOptions(options, ['signal']);
        const next = encoded(value), update = this.#updating.then(() => this.#update(next, options.signal));
        this.#updating = update.catch(() => {});
        return update;
    }

    async close() {
        this.#closed.abort(new GavelError('cancelled', `the registration of ${this.#key} is closed`));
        this.#setRegistered(false);
        await this.#restoring;
        await this.#session?.close();
    }

    /** @param {ReturnType<typeof encoded>} value @param {AbortSignal} [signal] */
    async #update(value, signal) {
        this.#closed.signal.throwIfAborted();
        const session = this.#session, before = this.#value;
        this.#value = value;
        if (!session || !this.registered) return;
        try {
            await this.#put(session, signal);
        } catch (error) {
            if (codeOf(error) === 'session-not-found') return;
            // A value that the cluster rejects would keep the key from being created again.
            if (error instanceof GavelError && !(error instanceof Unavailable)) this.#value = before;
            throw error;
        }
    }

    /** @param {Session} session @param {AbortSignal} [signal] */
    async #put(session, signal) {
        const [body, contentType] = this.#value;
        try {
            await this.#config.put(this.#key, body, {contentType, session, signal});
        } catch (error) {
            if (codeOf(error) === 'session-not-found') session.loss.lose(ENDED);
            throw error;
        }
    }

    /** Puts the latest value in a new session. @param {AbortSignal} [signal] */
    async #register(signal) {
        const session = await openSession(this.#context, {ttl: this.#options.ttl, signal}, false, PATIENCE);
        try {
            // An update that is still being retried would move the key back to the lost session.
            await unlessAborted(this.#updating, signal);
            for (let sent; sent !== this.#value;) {
                sent = this.#value;
                await this.#put(session, signal);
            }
            signal?.throwIfAborted();
        } catch (error) {
            await session.close();
            throw error;
        }
        // The cluster may still have the lost session. Closing it last leaves no gap in which the key is missing.
        void this.#session?.close();
        this.#adopt(session);
    }

    /** @param {Session} session */
    #adopt(session) {
        this.#session = session;
        this.#setRegistered(true);
        onAbort(session.signal, () => {
            this.#setRegistered(false);
            this.#restoring = this.#restore();
        });
    }

    async #restore() {
        const {signal} = this.#closed;
        for (let rest = 50, hasWarned = false; !signal.aborted; rest = Math.min(2 * rest, 1000)) {
            try {
                await pause(rest, signal);
                return await this.#register(signal);
            } catch (error) {
                if (!hasWarned && !signal.aborted) this.#context.warn(`cannot register ${this.#key} again yet: ${error}`);
                hasWarned = true;
            }
        }
    }

    /** @param {boolean} isRegistered */
    #setRegistered(isRegistered) {
        if (isRegistered === this.#isRegistered) return;
        this.#isRegistered = isRegistered;
        if (!this.#closed.signal.aborted) callSafely(this.#context.warn, 'onState', () => this.#options.onState?.(isRegistered));
    }
}
