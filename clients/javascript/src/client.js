// This module implements the client. index.d.ts describes the methods.

import {Acquire} from './acquiring.js';
import {Config} from './config.js';
import {isToken} from './endpoints.js';
import {GavelError} from './errors.js';
import {Members, PATIENCE, Request, inPath} from './members.js';
import {validateOptions} from './options.js';
import {inspectLock} from './reading.js';
import {Registration} from './registration.js';
import {Sequencer} from './sequencer.js';
import {openSession} from './session.js';
import {SignIn} from './sign_in.js';
import {observe} from './watching.js';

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
 * @property {string} [author]
 * @property {string} [sessionName]
 * @property {(message: string) => void} warn
 * @property {(message: string) => void} warnOnce
 */

const OF_SESSIONS = ['signal', 'ttl', 'lockDelay'];
const OF_LEADERS = [...OF_SESSIONS, 'timeout', 'metadata', 'holdAtMost', 'onLost'];
const OF_LOCKS = [...OF_LEADERS, 'shared', 'limit', 'session'];
// A new leader waits at most this long for a read that only serves a warning.
const CHECK_TIME = 1000;

export class Client extends Config {
    #context;

    /** @param {Platform} platform @param {Api.ClientOptions} options */
    constructor(platform, options) {
        validateOptions(options, ['endpoints', 'token', 'tokenFile', 'jwtFile', 'ca', 'cert', 'certKey', 'clock',
                                  'warn', 'author', 'sessionName']);
        if (!isToken(options.token ?? '')) throw new TypeError('the access token must be a single line of ASCII');
        const settings = platform.settings(options);
        const {clock, author, sessionName} = options, warned = new Set();
        const warn = options.warn ?? ((message) => console.warn(`gavel: ${message}`));
        const warnOnce = (/** @type {string} */ message) => {
            if (!warned.has(message)) warn(message);
            warned.add(message);
        };
        const transport = platform.transport(settings, warnOnce);
        const signIn = transport.jwt && new SignIn(settings, transport.jwt, () => [platform.now(), platform.clock()], warn);
        const members = new Members(settings, transport, signIn);
        const sequencer = new Sequencer(members, platform.randomId, clock ?? platform.clock);
        /** @type {Context} */
        const context = {platform, members, sequencer, oldClusterUntil: -Infinity, clock, author, sessionName, warn, warnOnce};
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
        return this.#acquire(names, options);
    }

    /**
     * @template T
     * @param {string} name @param {unknown} value @param {Api.LeadOptions | Api.Term<T>} options
     * @param {Api.Term<T>} [block] @returns {Promise<T>}
     */
    async lead(name, value, options, block) {
        if (typeof options === 'function') return this.lead(name, value, {}, options);
        if (typeof block !== 'function') throw new TypeError('lead() requires a function');
        validateOptions(options, OF_LEADERS);
        const lock = await this.#acquire(name, options);
        /** @type {Api.Leadership['proclaim']} */
        const proclaim = async (next, given = {}) => {
            validateOptions(given, ['signal']);
            return this.put(name, next, {...given, guard: lock});
        };
        const leadership = Object.assign(lock, {election: name, proclaim});
        return holding(lock, async () => {
            await this.#warnOfOrdinaryKey(name, options.signal);
            await proclaim(value, {signal: options.signal});
            lock.check();
            return block(leadership);
        });
    }

    /** @param {string} name @param {Api.Cancellable} options */
    async leader(name, options = {}) {
        return this.get(name, options);
    }

    /** @param {string} name @param {Api.ObserveOptions} options */
    observe(name, options = {}) {
        validateOptions(options, ['signal', 'onContact']);
        return observe(this.#context, name, options);
    }

    /** @param {string} name @param {Api.Cancellable} options */
    async inspectLock(name, options = {}) {
        validateOptions(options, ['signal']);
        return inspectLock(this.#context.members, name, options.signal);
    }

    /** @param {Api.NamedSessionOptions} options @returns {Promise<Api.Session>} */
    async session(options = {}) {
        validateOptions(options, [...OF_SESSIONS, 'name', 'onLost']);
        this.#validateOnLost(options);
        return openSession(this.#context, options, false, PATIENCE);
    }

    /**
     * @param {string} key @param {unknown} value @param {Api.RegisterOptions} options
     * @returns {Promise<Api.Registration>}
     */
    async register(key, value, options = {}) {
        validateOptions(options, ['signal', 'ttl', 'onState']);
        return Registration.open(this.#context, this, key, value, options);
    }

    close() {
        this.#context.members.close();
    }

    /** @param {string | readonly string[]} names @param {Api.LockOptions} options */
    #acquire(names, options) {
        const {session, ttl, lockDelay, holdAtMost} = options;
        if (session && (ttl ?? lockDelay ?? holdAtMost) !== undefined) {
            throw new TypeError('ttl, lockDelay and holdAtMost cannot be used with an existing session');
        }
        this.#validateOnLost(options);
        return new Acquire(this.#context, names, options).run();
    }

    /** @param {{onLost?: unknown}} options */
    #validateOnLost({onLost}) {
        if (onLost === 'exit' ? !this.#context.platform.exit : onLost !== undefined && typeof onLost !== 'function') {
            throw new TypeError('onLost must be a function, or "exit" on the main thread of Node.js');
        }
    }

    /** @param {string} name @param {AbortSignal} [signal] */
    async #warnOfOrdinaryKey(name, signal) {
        const {members, warn} = this.#context;
        try {
            const {header} = await members.call(new Request('GET', `/v1/config/${inPath(name)}`), {patience: CHECK_TIME, signal});
            if (header('gavel-session')) return;
            warn(`the election ${name} overwrites the ordinary key ${name}, and deletes it at the end of the term`);
        } catch (error) {
            // The key is usually missing, and a leader does not need the right to read it.
            if (!(error instanceof GavelError)) throw error;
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
