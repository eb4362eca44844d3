// This module implements the client. index.d.ts describes the methods.

import {Acquire} from './acquiring.js';
import {batching} from './batching.js';
import {Config} from './config.js';
import {isToken, parseFingerprint} from './endpoints.js';
import {GavelError} from './errors.js';
import {Members, PATIENCE, duration} from './members.js';
import {generatorError, validateCallback, validateOptions, validateRestrictions} from './options.js';
import {inspectLock} from './reading.js';
import {Registration} from './registration.js';
import {Sequencer} from './sequencer.js';
import {FAILED, SUCCEEDED, openSession} from './session.js';
import {SharedFeed} from './shared_feed.js';
import {SignIn} from './sign_in.js';
import {kindOf} from './values.js';
import {withEither} from './waiting.js';
import {observe} from './watching.js';

/** @import * as Api from '../index.js' */
/** @import {RunTerms} from './acquiring.js' */
/** @import {Stamp} from './lease.js' */
/** @import {Lock} from './lock.js' */
/** @import {Platform} from './platform.js' */
/**
 * All calls of one client share this state.
 * @typedef {object} Context
 * @property {Platform} platform
 * @property {Members} members
 * @property {Sequencer} sequencer
 * @property {SharedFeed} sharedFeed
 * @property {() => Stamp} now
 * @property {() => number} [clock]
 * @property {string} [author]
 * @property {string} [sessionName]
 * @property {(message: string) => void} warn
 * @property {(message: string) => void} warnOnce
 */

const OF_SESSIONS = ['signal', 'ttl', 'lockDelay'];
const OF_LEADERS = [...OF_SESSIONS, 'timeout', 'metadata', 'holdAtMost', 'onLost'];
const OF_LOCKS = [...OF_LEADERS, 'shared', 'limit', 'session'];
const OF_RUNS = [...OF_LEADERS, 'session', 'label', 'every', 'offset', 'attempts'];

let clients = 0, runningBlocks = 0;

export class Client extends Config {
    #context;

    /** @param {Platform} platform @param {Api.ClientOptions} options */
    constructor(platform, options) {
        validateOptions(options, ['endpoints', 'token', 'tokenFile', 'jwtFile', 'ca', 'cert', 'certKey', 'clock',
                                  'warn', 'author', 'sessionName', 'discover', 'clusterFingerprint']);
        if (!isToken(options.token ?? '')) throw new TypeError('the access token must be a single line of ASCII');
        const settings = {...platform.settings(options), clientId: ++clients};
        if (options.clusterFingerprint !== undefined) {
            settings.fingerprint = parseFingerprint(options.clusterFingerprint, 'clusterFingerprint');
        }
        const {clock, author, sessionName} = options, warned = new Set();
        const warn = options.warn ?? ((message) => console.warn(`gavel: ${message}`));
        const warnOnce = (/** @type {string} */ message) => {
            if (!warned.has(message)) warn(message);
            warned.add(message);
        };
        const transport = batching(platform.transport(settings, warnOnce));
        const signIn = transport.jwt && new SignIn(settings, transport.jwt, () => [platform.now(), platform.clock()], warn);
        const members = new Members(settings, transport, signIn);
        const sequencer = new Sequencer(members, platform.randomId, clock ?? platform.clock);
        /** @type {() => Stamp} */
        const now = () => [platform.now(), (clock ?? platform.clock)()];
        const sharedFeed = new SharedFeed(members, now);
        /** @type {Context} */
        const context = {platform, members, sequencer, sharedFeed, now, clock, author, sessionName, warn, warnOnce};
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
        validateCallback('the block of lock()', block, 'a function; otherwise use acquire()');
        validateOptions(options, OF_LOCKS);
        return this.#holding(await this.#acquire(names, this.#ofBlock(options)), block);
    }

    /** @param {string | readonly string[]} names @param {Api.LockOptions} options @returns {Promise<Api.Lock>} */
    async acquire(names, options = {}) {
        validateOptions(options, OF_LOCKS);
        return this.#acquire(names, options);
    }

    /** @param {string} name @param {Api.RunOptions} options @param {Api.Job} block */
    async runOnce(name, options, block) {
        validateCallback('the block of runOnce()', block);
        validateOptions(options, OF_RUNS);
        validateRestrictions(options, ['label', 'every']);
        const {label, every, offset, attempts = 1} = options;
        if (typeof name !== 'string') throw new TypeError('a job must have a single lock');
        if ((label ?? every ?? '') === '') throw new TypeError('runOnce() requires a label that is not empty, or every');
        const run = {once: label, attempts, ...(every !== undefined && {every: duration(every)}), ...(offset && {offset: duration(offset)})};
        const lock = await this.#acquire(name, this.#ofBlock(options), run).catch((error) => {
            if (error instanceof GavelError && error.code === 'already-run') return undefined;
            // A member before 0.4.0 sends no fingerprint, and does not know the fields of a run.
            if (error?.code !== 'malformed-body' || this.#context.members.settings.fingerprint) throw error;
            throw new GavelError('needs-level', `runs require a cluster of Gavel 0.4.0 (${error.detail})`, error.status, error.problem);
        });
        if (lock) await this.#holding(lock, /** @type {Api.Block<unknown>} */ (block));
        return Boolean(lock);
    }

    /**
     * @template T
     * @param {string} name @param {unknown} value @param {Api.LeadOptions | Api.Term<T>} options
     * @param {Api.Term<T>} [block] @returns {Promise<T>}
     */
    async lead(name, value, options, block) {
        if (typeof options === 'function') return this.lead(name, value, {}, options);
        validateCallback('the block of lead()', block);
        validateOptions(options, OF_LEADERS);
        const lock = await this.#acquire(name, this.#ofBlock(options));
        /** @type {Api.Leadership['proclaim']} */
        const proclaim = async (next, given = {}) => {
            validateOptions(given, ['signal']);
            return this.put(name, next, {...given, guard: lock});
        };
        const leadership = Object.assign(lock, {election: name, proclaim});
        try {
            // The block has not begun, so a loss must end this put and not the process.
            await withEither(options.signal, lock.signal, (signal) => proclaim(value, {signal}));
            lock.check();
        } catch (error) {
            await lock.release();
            throw error;
        }
        return this.#holding(lock, () => block(leadership));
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

    /** @param {string | readonly string[]} names @param {Api.LockOptions} options @param {RunTerms} [run] */
    #acquire(names, options, run) {
        const {session, ttl, lockDelay, holdAtMost, timeout = 0} = options;
        if (timeout < 0) throw new TypeError('timeout must not be negative: pass 0 to try once, or omit it for no limit');
        if (session && (ttl ?? lockDelay ?? holdAtMost) !== undefined) {
            throw new TypeError('ttl, lockDelay and holdAtMost cannot be used with an existing session');
        }
        this.#validateOnLost(options);
        return new Acquire(this.#context, names, options, run).run();
    }

    /** @param {{onLost?: unknown}} options */
    #validateOnLost({onLost}) {
        if (onLost === 'exit' && !this.#context.platform.kill) {
            throw new TypeError('a page cannot exit when it loses a lock: pass onLost, either a function that stops the work, '
                + 'or "continue" if the work stops when lock.signal aborts');
        }
    }

    /** A block must not outlive its lock. @param {Api.LockOptions} options @returns {Api.LockOptions} */
    #ofBlock(options) {
        return {...options, onLost: options.onLost ?? 'exit'};
    }

    /**
     * @template T
     * @param {Lock} lock @param {Api.Block<T>} block
     */
    async #holding(lock, block) {
        const {enclosing} = this.#context.platform;
        // Node would otherwise exit during a block that only waits for the loss.
        const staying = setInterval(() => {}, 2 ** 30);
        runningBlocks++;
        lock.hasBlock = true;
        lock.result &&= FAILED;
        let result;
        try {
            const outer = enclosing.getStore()?.filter((each) => !each.isReleased()) ?? [];
            const returned = enclosing.run([...outer, lock], () => block(lock));
            if (kindOf(returned).endsWith('Generator')) throw generatorError('a block');
            result = await returned;
            lock.result &&= SUCCEEDED;
        } catch (error) {
            lock.loss.abortWork(error);
            await lock.release();
            // Node's own functions wrap the reason of a signal.
            const isLoss = error instanceof Error && error.name === 'AbortError' && lock.signal.aborted
                && error.cause === lock.signal.reason;
            throw isLoss ? lock.signal.reason : error;
        } finally {
            clearInterval(staying);
            // Tracking the enclosing blocks slows every promise of the process.
            if (--runningBlocks === 0) enclosing.disable();
        }
        if (!await lock.release()) lock.check();
        return result;
    }
}
