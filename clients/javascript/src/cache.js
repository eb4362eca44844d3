// This module implements the cache of a prefix. index.d.ts describes its guarantees.

import {inOrder} from './callbacks.js';
import {GavelError, Unavailable} from './errors.js';
import {Feed, isGone} from './feed.js';
import {PATIENCE} from './members.js';
import {validateOptions} from './options.js';
import {positionAt, revisionOf} from './positions.js';
import {Snapshot, copyOf} from './snapshot.js';
import {ageOf} from './stream.js';
import {Tree} from './tree.js';
import {compareNames, isSameEntry} from './values.js';
import {after, afterUnref, onAbort, pause, unlessAborted, withDeadline} from './waiting.js';

/** @import {CacheOptions, CacheState, Change, Entry, WaitOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Batch, Listing} from './feed.js' */
/** @import {Stamp} from './lease.js' */

// The cache is ready for this long after the last time at which it was certainly current.
const FRESH_TIME = 4500;
// A cache with a valid file waits this long for the cluster.
const PATIENCE_WITH_FILE = 2000;
// The cache stops following while this many calls of onChange are unsettled.
const LONGEST_BACKLOG = 1000;

export class Cache {
    #context;
    #prefix;
    #warn;
    #onChange;
    #onState;
    /** @type {Set<Promise<void>>} These calls of onChange are unsettled. */
    #backlog = new Set();
    #feed;
    #file;
    #closed = new AbortController();
    #entries = new Tree();
    #revision = 0;
    #isLoaded = false;  // Until then, the contents are those of the file, which may be from another cluster.
    /** @type {string | undefined} Without a position, the cache needs a new listing. */
    #position;
    /** @type {Stamp} */
    #currentAt = [-Infinity, -Infinity];
    /** @type {Error | null} */
    #error = null;
    /** @type {CacheState | undefined} This is undefined until the cache is open. */
    #announced;
    /** @type {Set<() => void>} */
    #waiters = new Set();
    #hasTimer = false;
    /** @type {Promise<void> | undefined} */
    #saving;
    #contents = () => ({revision: this.revision, entries: this.#entries});

    /** @param {Context} context @param {string} prefix @param {CacheOptions} options */
    static async open(context, prefix, options) {
        const cache = new Cache(context, prefix, options);
        const forget = onAbort(options.signal, () => cache.#closed.abort(options.signal?.reason));
        await cache.#loadFirst(options.timeout ?? PATIENCE).finally(forget);
        cache.#closed.signal.throwIfAborted();
        cache.#announce();
        void cache.#follow();
        return cache;
    }

    /** @param {Context} context @param {string} prefix @param {CacheOptions} options */
    constructor(context, prefix, options) {
        const {platform, warn} = context;
        if (typeof prefix !== 'string') throw new TypeError('the prefix must be a string');
        if (options.file !== undefined && !platform.cacheFile) throw new TypeError('file is not supported in a browser');
        this.#context = context;
        this.#prefix = prefix;
        this.#warn = warn;
        this.#onChange = options.onChange && inOrder(warn, 'onChange', options.onChange);
        this.#onState = inOrder(warn, 'onState', options.onState);
        this.#file = options.file === undefined ? undefined : platform.cacheFile?.(options.file, prefix, warn, this.#closed.signal);
        this.#feed = new Feed(context, 'prefix', prefix, {
            signal: this.#closed.signal, isForCache: true, onFailure: (error) => this.#error = error});
    }

    get revision() {
        this.#advance();
        return this.#revision;
    }

    /** @returns {CacheState} */
    get state() {
        return this.#closed.signal.aborted ? 'stopped' : this.#timeUntilStale() > 0 ? 'ready' : 'stale';
    }

    get error() {
        return this.state === 'stale' ? this.#error : null;
    }

    /** @param {string} key */
    get(key) {
        const entry = this.#entries.get(key);
        return entry ? copyOf(entry) : null;
    }

    snapshot() {
        return new Snapshot(this.revision, this.#entries);
    }

    /** @param {number} revision @param {WaitOptions} options @returns {Promise<void>} */
    async waitFor(revision, options = {}) {
        validateOptions(options, ['signal', 'timeout']);
        if (!Number.isInteger(revision)) throw new TypeError('the revision must be a whole number');
        let timer, wake = () => {};
        try {
            await unlessAborted(new Promise((resolve, reject) => {
                const behind = () => `the cache of "${this.#prefix}" is at revision ${this.revision}, before ${revision}`;
                timer = after(options.timeout ?? Infinity, () => reject(new Unavailable('timed-out', behind())));
                wake = () => {
                    if (this.#isLoaded && this.revision >= revision) resolve(undefined);
                    else if (this.#closed.signal.aborted) reject(new GavelError('cancelled', `${behind()}, and is closed`));
                };
                this.#waiters.add(wake);
                this.#context.sharedFeed.listeners.add(wake);
                wake();
            }), options.signal);
        } finally {
            clearTimeout(timer);
            this.#waiters.delete(wake);
            this.#context.sharedFeed.listeners.delete(wake);
        }
    }

    async close() {
        if (!this.#closed.signal.aborted) {
            this.#closed.abort();
            if (this.#isLoaded) this.#saving = this.#file?.save(this.#contents);
            this.#waiters.forEach((wake) => wake());
            this.#announce();
        }
        await this.#saving;
    }

    /** @param {number} timeout */
    async #loadFirst(timeout) {
        const saved = await this.#file?.load();
        try {
            const patience = saved ? Math.min(timeout, PATIENCE_WITH_FILE) : timeout;
            this.#load(await withDeadline(patience, (deadline) => this.#feed.list(deadline)));
            await this.#file?.save(this.#contents);
        } catch (error) {
            // A cache with an invalid prefix would stay stale forever.
            if (!saved || !(error instanceof GavelError) || error.status === 400 || this.#closed.signal.aborted) throw error;
            this.#error = error;
            this.#replace(saved.revision, saved.entries);
        }
    }

    async #follow() {
        const {signal} = this.#closed;
        for (let rest = 50; !signal.aborted;) {
            try {
                while (this.#backlog.size >= LONGEST_BACKLOG) await unlessAborted([...this.#backlog][0], signal);
                if (this.#position) this.#apply(await this.#feed.poll(this.#position));
                else this.#load(await this.#feed.list());
                rest = 50;
            } catch (error) {
                if (isGone(error)) this.#position = undefined;
                this.#error = /** @type {Error} */ (error);
                await pause(rest, signal).catch(() => {});
                rest = Math.min(2 * rest, 1000);
            }
        }
    }

    /** @param {Listing} listing */
    #load({revision, position, pages, currentAt}) {
        this.#closed.signal.throwIfAborted();
        const before = this.#entries;
        this.#replace(revision, pages.flat());
        this.#isLoaded = true;
        this.#position = position;
        this.#file?.record();
        if (this.#announced) this.#publish(difference(before, this.#entries), revision);
        this.#confirm(currentAt);
    }

    /** @param {Batch} batch */
    #apply({revisions, position, currentAt}) {
        for (const [revision, changes] of revisions) {
            this.#closed.signal.throwIfAborted();
            for (const {key, entry} of changes) this.#entries = this.#entries.with(key, entry);
            this.#file?.record(changes);
            this.#publish(changes, revision);
        }
        this.#closed.signal.throwIfAborted();
        // A member that lags behind must not move the cache back.
        if (revisionOf(position) >= this.#revision) {
            this.#position = position;
            this.#publish([], revisionOf(position));
        }
        if (currentAt) this.#confirm(currentAt);
        else this.#announce();
    }

    // The shared feed does not wake a cache whose contents stay the same, so the cache reads its progress from there.
    #advance() {
        const {revision = 0, currentAt} = this.#feed.subscription?.progress ?? {};
        if (this.#position && revision > this.#revision) {
            this.#revision = revision;
            this.#position = positionAt(this.#position, revision);
        }
        if (currentAt && currentAt[0] > this.#currentAt[0]) this.#currentAt = currentAt;
    }

    /** @param {number} revision @param {Entry[]} entries */
    #replace(revision, entries) {
        this.#entries = Tree.of(entries);
        this.#revision = revision;
    }

    /** @param {Change[]} changes They have been applied. @param {number} revision */
    #publish(changes, revision) {
        this.#revision = revision;
        this.#waiters.forEach((wake) => wake());
        if (changes.length === 0) return;
        this.#file?.saveSoon(this.#contents);
        const call = this.#onChange?.(changes.map((each) => ({...each, entry: each.entry && copyOf(each.entry)})), revision);
        if (call) this.#backlog.add(call);
        void call?.then(() => this.#backlog.delete(call));
    }

    /** @param {Stamp} currentAt */
    #confirm(currentAt) {
        // The timer has missed a stale period if the event loop was blocked.
        if (this.#announced) this.#announce();
        if (currentAt[0] >= this.#currentAt[0]) this.#currentAt = currentAt;
        this.#error = null;
        if (this.#announced) this.#announce();
    }

    // Reports a change of the state, and schedules the next check. Timers stop while the machine is suspended.
    #announce() {
        const {state} = this, before = this.#announced;
        if (state === 'ready' && !this.#hasTimer && !this.#feed.subscription?.isMonitored) {
            this.#hasTimer = true;
            afterUnref(Math.min(this.#timeUntilStale(), 1000), () => {
                this.#hasTimer = false;
                this.#announce();
            });
        }
        if (state === before) return;
        this.#announced = state;
        if (state === 'stale') {
            const why = this.#error?.message ?? 'no member has confirmed it recently';
            this.#warn(`the cache of "${this.#prefix}" is stale at revision ${this.#revision}: ${why}`);
        }
        if (before) void this.#onState(state);
    }

    #timeUntilStale() {
        this.#advance();
        return FRESH_TIME - ageOf(this.#currentAt, this.#context.now());
    }
}

/** @param {Tree} before @param {Tree} now @returns {Change[]} */
function difference(before, now) {
    const deleted = before.entries().filter(({key}) => !now.get(key)).map(({key}) => ({key, entry: null}));
    const put = now.entries().filter((entry) => !isSameEntry(before.get(entry.key), entry)).map((entry) => ({key: entry.key, entry}));
    return [...deleted, ...put].sort((one, other) => compareNames(one.key, other.key));
}
