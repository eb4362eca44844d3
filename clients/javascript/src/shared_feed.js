// A SharedFeed serves all caches, watches and registrations of a client from one stream. It reports no errors: when it
// cannot serve its subscribers, they return to their own polls, which do.

import {Silence, Unavailable} from './errors.js';
import {BLOCKED} from './members.js';
import {positionAt, revisionOf} from './positions.js';
import {LONGEST_SILENCE, Stream, ageOf} from './stream.js';
import {Entry, changeOf} from './values.js';
import {afterUnref, onAbort, pause} from './waiting.js';

/** @import {Change} from '../index.js' */
/** @import {Batch, FeedOptions, Kind} from './feed.js' */
/** @import {Stamp} from './lease.js' */
/** @import {Members} from './members.js' */
/** @import {Step} from './stream.js' */
/** @import {Timer} from './waiting.js' */
/** @typedef {{revision: number, currentAt?: Stamp}} Progress */

// Subscribers that join within this time share one new stream.
const OPENING_INTERVAL = 50;
const SHORTEST_BACKOFF = 1000, LONGEST_BACKOFF = 60_000;
// Timers stop while the machine is suspended, so the stream is checked at least every second.
const SHORTEST_CHECK = 100, LONGEST_CHECK = 1000;
// A subscriber returns to its own polls when this many bytes wait for it. A change counts as its value plus an overhead.
const LONGEST_QUEUE = 4 << 20, CHANGE_OVERHEAD = 256;
// A stream is replaced when former subscribers have cost this many bytes, by their changes or their place in the index.
const MOST_WASTE = 1 << 20;

export class SharedFeed {
    revision = 0;  // The stream has delivered everything up to this revision.
    /** @type {Stamp} */
    confirmedAt = [-Infinity, -Infinity];
    /** @type {Set<() => void>} These are called whenever the revision may have advanced. */
    listeners = new Set();
    #members;
    #now;
    #history = '';  // All subscribers have positions in the same history as this one.
    /** @type {Set<Subscription>} */
    #all = new Set();
    /** @type {Set<Subscription>} These wait for a confirmation. The others follow `confirmedAt` without being woken. */
    #unconfirmed = new Set();
    #index = new Index();  // It has the filters of the open stream.
    /** @type {Stream | undefined} */
    #stream;
    #isRunning = false;
    #needsStream = false;  // The open stream does not serve every subscriber.
    #waste = 0;
    #openedAt = -Infinity;
    #backoff = 0;
    #retriesAt = 0;
    /** @type {Timer | undefined} */
    #timer;
    #awaited = 0;
    /** @type {Timer | undefined} */
    #staying;

    /** @param {Members} members @param {() => Stamp} now */
    constructor(members, now) {
        this.#members = members;
        this.#now = now;
    }

    get isAvailable() {
        return performance.now() >= this.#retriesAt;
    }

    /** @param {Kind} kind @param {string} name @param {string} position @param {FeedOptions} options */
    join(kind, name, position, options) {
        if (positionAt(position, 0) !== this.#history) this.#all.forEach((each) => each.end());
        this.#history = positionAt(position, 0);
        const subscription = new Subscription(this, kind, name, position, options);
        this.#all.add(subscription);
        this.#unconfirmed.add(subscription);
        if (subscription.revision >= this.revision && this.#index.covers(kind, name)) {
            this.#serve(subscription);
        } else {
            this.#needsStream = true;
            // On a slow link, no stream would get far if each joiner could replace it.
            if (this.#stream?.hasConfirmed) this.#stream.close();
        }
        subscription.forgetSignal = onAbort(options.signal, () => subscription.end());
        if (!this.#isRunning) void this.#run();
        return subscription;
    }

    /** @param {Subscription} subscription */
    remove(subscription) {
        this.#all.delete(subscription);
        this.#unconfirmed.delete(subscription);
        this.#index.remove(subscription);
        this.#waste += CHANGE_OVERHEAD;
        if (this.#all.size > 0) return;
        this.#index = new Index();
        this.#stream?.close();
    }

    /** The stream does not keep Node running, but a program that waits for it does. @param {1 | -1} change */
    countAwaited(change) {
        this.#awaited += change;
        if (this.#awaited > 0) {
            this.#staying ??= setInterval(() => {}, 2 ** 30);
        } else {
            clearInterval(this.#staying);
            this.#staying = undefined;
        }
    }

    async #run() {
        this.#isRunning = true;
        const turn = await this.#members.lastingTurn();
        if (!turn) this.#giveUp();
        this.#checkAfter(LONGEST_CHECK);
        while (this.#all.size > 0) {
            const early = this.#openedAt + OPENING_INTERVAL - performance.now();
            await (early > 0 ? pause(early, undefined, afterUnref) : this.#follow());
        }
        clearTimeout(this.#timer);
        turn?.end();
        this.#isRunning = false;
    }

    // Opens a stream for all subscribers, and returns when it has ended.
    async #follow() {
        let lowest = Infinity;
        this.#index = new Index();
        for (const each of this.#all) {
            lowest = Math.min(lowest, each.revision = each.reached());
            this.#serve(each);
        }
        this.revision = lowest;
        this.#needsStream = false;
        this.#waste = 0;
        this.#openedAt = performance.now();
        const stream = this.#stream = new Stream(this.#members, this.#now);
        try {
            await stream.read(this.#index.filter(), positionAt(this.#history, lowest), (step, at) => this.#take(step, at));
        } catch (error) {
            const isOutage = error instanceof Unavailable;
            this.#unconfirmAll();
            // While streams keep failing although polls succeed, the cluster is not the cause.
            if (isOutage && this.#backoff === 0) {
                this.#all.forEach(({options}) => options.onFailure?.(error, error.cause instanceof Silence ? LONGEST_SILENCE : 0));
            }
            if (!isOutage || !stream.hasConfirmed) this.#giveUp();
        } finally {
            this.#stream = undefined;
        }
    }

    /** @param {Subscription} subscription */
    #serve(subscription) {
        subscription.isServed = true;
        this.#index.add(subscription);
    }

    #giveUp() {
        this.#backoff = Math.min(Math.max(2 * this.#backoff, SHORTEST_BACKOFF), LONGEST_BACKOFF);
        this.#retriesAt = performance.now() + this.#backoff;
        this.#all.forEach((each) => each.end());
    }

    /** @param {Step} step @param {Stamp} [confirmedAt] */
    #take({position, events}, confirmedAt) {
        const revision = revisionOf(position);
        if (events.length > 0) this.#deliver(revision, events);
        this.revision = Math.max(this.revision, revision);
        if (confirmedAt) this.#confirm(confirmedAt);
        this.listeners.forEach((listener) => listener());
    }

    /** @param {number} revision @param {any[]} events */
    #deliver(revision, events) {
        /** @type {Map<Subscription, Change[]>} */
        const changesOf = new Map();
        for (const event of events) {
            const matching = this.#index.find(event.key), receivers = matching.filter((each) => each.revision < revision);
            if (matching.length === 0) this.#waste += CHANGE_OVERHEAD + (event.value?.length ?? 0);
            if (receivers.length === 0) continue;
            const change = changeOf(event);
            for (const each of receivers) {
                if (!changesOf.has(each)) changesOf.set(each, []);
                // A watch hands its bytes to the program, which may change them.
                changesOf.get(each)?.push(receivers.length === 1 || each.options.isForCache ? change : ownCopyOf(change));
            }
        }
        changesOf.forEach((changes, each) => each.push(revision, changes));
    }

    /** @param {Stamp} confirmedAt */
    #confirm(confirmedAt) {
        // The timer has missed a stale period if the event loop was blocked.
        this.#checkAge();
        this.confirmedAt = confirmedAt;
        this.#backoff = 0;
        for (const each of this.#unconfirmed) {
            if (!each.isServed) continue;
            this.#unconfirmed.delete(each);
            each.setConfirmed(true);
            each.options.onSuccess?.();
        }
        if (this.#needsStream || this.#waste > MOST_WASTE) this.#stream?.close();
    }

    // Caches that may soon be stale must watch their own clocks again.
    #checkAge() {
        if (ageOf(this.confirmedAt, this.#now()) >= LONGEST_SILENCE) this.#unconfirmAll();
    }

    #unconfirmAll() {
        if (this.#unconfirmed.size === this.#all.size) return;
        for (const each of this.#all) {
            each.setConfirmed(false);
            this.#unconfirmed.add(each);
        }
    }

    /** @param {number} ms */
    #checkAfter(ms, hasGrace = true) {
        const due = performance.now() + ms;
        this.#timer = afterUnref(ms, () => {
            this.#checkAge();
            // After a blocked event loop, confirmations may have arrived without being read yet.
            if (hasGrace && performance.now() - due > BLOCKED) return this.#checkAfter(BLOCKED, false);
            this.#checkAfter(Math.min(Math.max(this.#stream?.check() ?? 0, SHORTEST_CHECK), LONGEST_CHECK));
        });
    }
}

// A Subscription queues the revisions of one subscriber. While the subscriber waits, its progress is that of the feed.
export class Subscription {
    isServed = false;  // The open stream has its changes.
    forgetSignal = () => {};
    #feed;
    #position;
    #isConfirmed = false;
    #hasEnded = false;
    /** @type {Map<number, Change[]>} */
    #queue = new Map();
    #queuedBytes = 0;
    /** @type {Progress} This is how far the subscriber had come when it last stopped waiting. */
    #progress = {revision: 0};
    /** @type {Stamp | undefined} The latest batch had this confirmation. */
    #reported;
    /** @type {((value?: unknown) => void) | undefined} It exists while the subscriber waits. */
    #resume;

    /** @param {SharedFeed} feed @param {Kind} kind @param {string} name @param {string} position @param {FeedOptions} options */
    constructor(feed, kind, name, position, options) {
        this.#feed = feed;
        this.#position = position;
        this.kind = kind;
        this.name = name;
        this.options = options;
        this.revision = revisionOf(position);  // It needs no changes up to this revision.
    }

    /** @returns {Progress} */
    get progress() {
        return this.#resume ? {revision: this.reached(), currentAt: this.#currentAt()} : this.#progress;
    }

    // The feed wakes such a subscriber before its confirmation is too old.
    get isMonitored() {
        return this.#isConfirmed && Boolean(this.#resume);
    }

    // It has ended, and the subscriber has taken everything.
    get isExhausted() {
        return this.#hasEnded && this.#queue.size === 0;
    }

    reached() {
        return this.isServed ? Math.max(this.revision, this.#feed.revision) : this.revision;
    }

    /** The subscriber must have applied the previous batch. @returns {Promise<Batch>} */
    async next() {
        if (!this.#hasEnded && this.#queue.size === 0 && this.#currentAt() === this.#reported) {
            const {isBackground} = this.options;
            if (!isBackground) this.#feed.countAwaited(1);
            await new Promise((resolve) => this.#resume = resolve);
            if (!isBackground) this.#feed.countAwaited(-1);
        }
        const revisions = this.#queue;
        this.#queue = new Map();
        this.#queuedBytes = 0;
        this.#reported = this.#currentAt();
        return {position: positionAt(this.#position, this.reached()), revisions, currentAt: this.#reported};
    }

    /** @param {number} revision @param {Change[]} changes */
    push(revision, changes) {
        if (this.#queuedBytes > LONGEST_QUEUE) return this.end();
        this.#wake();
        this.#queue.set(revision, changes);
        for (const {entry} of changes) this.#queuedBytes += CHANGE_OVERHEAD + (entry?.value.length ?? 0);
    }

    /** @param {boolean} isConfirmed */
    setConfirmed(isConfirmed) {
        this.#wake();
        this.#isConfirmed = isConfirmed;
    }

    end() {
        if (this.#hasEnded) return;
        this.setConfirmed(false);
        this.revision = this.reached();
        this.isServed = false;
        this.#hasEnded = true;
        this.forgetSignal();
        this.#feed.remove(this);
    }

    #currentAt() {
        return this.#isConfirmed ? this.#feed.confirmedAt : undefined;
    }

    #wake() {
        this.#progress = this.progress;
        this.#resume?.();
        this.#resume = undefined;
    }
}

// An Index finds the subscribers of a key. It keeps the filter of one that has left, because the stream does, too.
class Index {
    /** @type {Record<Kind, Map<string, Set<Subscription>>>} */
    #byName = {prefix: new Map(), key: new Map()};
    /** @type {Set<number>} */
    #prefixLengths = new Set();

    /** @param {Subscription} subscription */
    add(subscription) {
        const {kind, name} = subscription, byName = this.#byName[kind];
        byName.set(name, (byName.get(name) ?? new Set()).add(subscription));
        if (kind === 'prefix') this.#prefixLengths.add(name.length);
    }

    /** @param {Subscription} subscription */
    remove(subscription) {
        const {kind, name} = subscription, byName = this.#byName[kind];
        byName.get(name)?.delete(subscription);
    }

    /** @param {Kind} kind @param {string} name */
    covers(kind, name) {
        return this.#byName[kind].has(name) || this.#underPrefixesOf(name).length > 0;
    }

    /** @param {string} key */
    find(key) {
        return [...this.#underPrefixesOf(key), this.#byName.key.get(key) ?? []].flatMap((group) => [...group]);
    }

    filter() {
        return {prefixes: [...this.#byName.prefix.keys()], keys: [...this.#byName.key.keys()]};
    }

    /** @param {string} name */
    #underPrefixesOf(name) {
        const groups = [];
        for (const length of this.#prefixLengths) {
            const group = length <= name.length && this.#byName.prefix.get(name.slice(0, length));
            if (group) groups.push(group);
        }
        return groups;
    }
}

/** @param {Change} change @returns {Change} */
function ownCopyOf(change) {
    const {key, entry} = change;
    return {...change, entry: entry && new Entry(key, entry.value.slice(), entry.contentType, entry.revision, entry.version, entry.ttl)};
}
