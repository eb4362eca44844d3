// This module implements the client. index.d.ts describes the methods.

import {Acquire} from './acquiring.js';
import {Config} from './config.js';
import {isToken} from './endpoints.js';
import {rejectUnknown} from './errors.js';
import {Members, PATIENCE} from './members.js';
import {Sequencer} from './sequencer.js';
import {openSession} from './session.js';

/** @import * as Api from '../index.js' */
/** @import {Platform} from './platform.js' */
/**
 * All calls of one client share this state.
 * @typedef {object} Context
 * @property {Platform} platform
 * @property {Members} members
 * @property {Sequencer} sequencer
 * @property {number} oldClusterUntil Until this clock time, the cluster counts as too old to open a session
 *           within an acquire.
 * @property {() => number} [clock]
 * @property {(message: string) => void} warn
 */

const OF_SESSIONS = ['signal', 'ttl', 'lockDelay'];
const OF_LEADERS = [...OF_SESSIONS, 'timeout', 'metadata', 'holdAtMost', 'onLost'];
const OF_LOCKS = [...OF_LEADERS, 'shared', 'limit', 'session'];

export class Client extends Config {
    #context;

    /** @param {Platform} platform @param {Api.ClientOptions} options */
    constructor(platform, options) {
        rejectUnknown(options, ['endpoints', 'token', 'tokenFile', 'ca', 'cert', 'certKey', 'clock', 'warn']);
        if (!isToken(options.token ?? '')) throw new TypeError('the access token must be a single line of ASCII');
        const settings = platform.settings(options);
        const members = new Members(settings, platform.transport(settings));
        const sequencer = new Sequencer(members, platform.randomId, options.clock ?? platform.clock);
        /** @type {Context} */
        const context = {platform, members, sequencer, oldClusterUntil: -Infinity,
                         clock: options.clock, warn: options.warn ?? ((message) => console.warn(`gavel: ${message}`))};
        super(context);
        this.#context = context;
    }

    /**
     * @template T
     * @param {string | readonly string[]} names @param {Api.LockOptions | Api.Block<T>} options
     * @param {Api.Block<T>} [block] @returns {Promise<T>}
     */
    async lock(names, options, block) {
        if (typeof options === 'function') return this.lock(names, {}, options);
        if (typeof block !== 'function') throw new TypeError('lock() requires a function; otherwise use acquire()');
        return holding(await this.acquire(names, options), block);
    }

    /** @param {string | readonly string[]} names @param {Api.LockOptions} options @returns {Promise<Api.Lock>} */
    async acquire(names, options = {}) {
        validateOptions(options, OF_LOCKS);
        const {session, ttl, lockDelay, holdAtMost, onLost} = options;
        if (session && (ttl ?? lockDelay ?? holdAtMost) !== undefined) {
            throw new TypeError('ttl, lockDelay and holdAtMost cannot be used with an existing session');
        }
        if (onLost === 'exit' ? !this.#context.platform.exit : onLost !== undefined && typeof onLost !== 'function') {
            throw new TypeError('onLost must be a function, or "exit" on the main thread of Node.js');
        }
        return new Acquire(this.#context, names, options).run();
    }

    /**
     * @template T
     * @param {string} name @param {unknown} value @param {Api.LeadOptions | Api.Block<T>} options
     * @param {Api.Block<T>} [block] @returns {Promise<T>}
     */
    async lead(name, value, options, block) {
        if (typeof options === 'function') return this.lead(name, value, {}, options);
        if (typeof block !== 'function') throw new TypeError('lead() requires a function');
        rejectUnknown(options, OF_LEADERS);
        return this.lock(name, options, async (lock) => {
            await this.put(name, value, {guard: lock, session: lock.session, signal: options.signal});
            lock.check();
            return block(lock);
        });
    }

    /** @param {Api.SessionOptions} options @returns {Promise<Api.Session>} */
    async session(options = {}) {
        validateOptions(options, OF_SESSIONS);
        return openSession(this.#context, options, false, PATIENCE);
    }

    close() {
        this.#context.members.close();
    }
}

/** @param {Api.LockOptions} options @param {string[]} known */
function validateOptions(options, known) {
    rejectUnknown(options, known);
    for (const name of /** @type {const} */ (['ttl', 'lockDelay', 'timeout', 'holdAtMost'])) {
        const time = options[name];
        // A deadline of NaN would never be reached, and a string would be concatenated with the time.
        if (time !== undefined && (typeof time !== 'number' || Number.isNaN(time))) {
            throw new TypeError(`${name} must be a number of milliseconds`);
        }
    }
}

/**
 * @template T
 * @param {Api.Lock} lock @param {Api.Block<T>} block
 */
async function holding(lock, block) {
    // Node would otherwise exit during a block that only waits for the loss.
    const staying = setInterval(() => {}, 2 ** 30);
    let result;
    try {
        result = await block(lock);
    } catch (error) {
        await lock.release();
        // Node's own functions wrap the reason of a signal.
        const isLoss = error instanceof Error && error.name === 'AbortError' && lock.signal.aborted
            && error.cause === lock.signal.reason;
        throw isLoss ? lock.signal.reason : error;
    } finally {
        clearInterval(staying);
    }
    if (!await lock.release()) lock.check();
    return result;
}
