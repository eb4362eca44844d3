// A Feed fetches the snapshots and the changes of a prefix or a key, for a watch or a cache. It retries through outages,
// and leaves a member that has gone silent. Once it is current, it gets its changes from the client's SharedFeed.

import {GavelError, Silence, Unavailable, codeOf, moreInformative} from './errors.js';
import {Request, duration, inPath} from './members.js';
import {positionAt, revisionOf} from './positions.js';
import {pages} from './reading.js';
import {LazyEntry, changeOf, entryIn, entryOf} from './values.js';
import {after, afterUnref, pause, unlessAborted} from './waiting.js';

/** @import {Change, Entry} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Stamp} from './lease.js' */
/** @import {MemberResponse} from './members.js' */
/** @import {Subscription} from './shared_feed.js' */
/** @typedef {'prefix' | 'key'} Kind */

/**
 * A listing or a batch with `currentAt` covers every write that was completed before that time.
 * @typedef {{revision: number, position: string, pages: Entry[][], currentAt: Stamp}} Listing
 * @typedef {{position: string, revisions: Map<number, Change[]>, currentAt?: Stamp}} Batch
 */

/**
 * @typedef {object} FeedOptions
 * @property {AbortSignal} [signal]
 * @property {boolean} [isForCache] The feed rejects partial responses.
 * @property {boolean} [isBackground] The feed does not keep Node running.
 * @property {(error: GavelError, tried: number) => void} [onFailure] `tried` is the time since the first attempt began.
 * @property {() => void} [onSuccess]
 */

const POLL_WAIT = 1500;
// After a longer gap between polls, the next one does not wait, so that it proves contact at once.
const LONGEST_GAP = 2000;
// A member may send nothing for this long beyond the wait. The limit grows on a slow link.
const LEAST_SILENCE = 2000, MOST_SILENCE = 10_000;
// A browser that has no connection for waiting polls this often.
const SHORT_POLL_PAUSE = 1000;

export class Feed {
    #context;
    #kind;
    #name;
    #options;
    #silence = LEAST_SILENCE;
    #polledAt = -Infinity;
    #isPartial = false;
    /** @type {Stamp} This is when the latest attempt was sent. */
    #sent = [0, 0];
    /** @type {Subscription | undefined} */
    subscription;

    /** @param {Context} context @param {Kind} kind @param {string} name @param {FeedOptions} options */
    constructor(context, kind, name, options) {
        this.#context = context;
        this.#kind = kind;
        this.#name = name;
        this.#options = options;
    }

    /**
     * Resolves to the position of any member that responds.
     * @param {AbortSignal} [deadline] @returns {Promise<string>}
     */
    async probe(deadline) {
        return (await this.#fetch(this.#watchRequest(0, ''), deadline)).json().position;
    }

    /**
     * Fetches all pages at once, so that a slow consumer cannot outlast their revision.
     * @param {AbortSignal} [deadline] @returns {Promise<Listing>}
     */
    async list(deadline) {
        for (let rest = 50; ; rest = Math.min(2 * rest, 1000)) {
            const position = await this.probe(deadline), currentAt = this.#context.now();
            try {
                const found = await (this.#kind === 'key' ? this.#readKey(deadline) : this.#readPrefix(deadline));
                return {...found, position: positionAt(position, found.revision), currentAt};
            } catch (error) {
                if (!isGone(error) || deadline?.aborted) throw error;
                await this.#pause(rest);
            }
        }
    }

    /** @param {string} since It must be the position of the previous batch, if there is one. @returns {Promise<Batch>} */
    async poll(since) {
        if (this.subscription && !this.subscription.isExhausted) return this.subscription.next();
        this.subscription = undefined;
        // The shared feed may take seconds to fail, so only a poll that has not waited is recent enough for joining it.
        const {sharedFeed} = this.#context, joins = sharedFeed.isAvailable && !this.#isPartial;
        const query = `&since=${encodeURIComponent(since)}&consistency=linearizable`;
        const response = await this.#retrying((isFirst) => this.#pollOnce(query, isFirst && !joins));
        const {position, events, more} = response.json();
        this.#isPartial = Boolean(response.header('gavel-partial'));
        if (joins && !more && !this.#isPartial && sharedFeed.isAvailable) {
            const reached = positionAt(position, Math.max(revisionOf(position), revisionOf(since)));
            this.subscription = sharedFeed.join(this.#kind, this.#name, reached, this.#options);
        }
        return {position, revisions: byRevision(events), currentAt: more ? undefined : this.#sent};
    }

    /** @param {number} ms */
    #pause(ms) {
        return pause(ms, this.#options.signal, this.#options.isBackground ? afterUnref : after);
    }

    /** @param {string} query @param {boolean} isRoutine */
    async #pollOnce(query, isRoutine) {
        const mayWait = isRoutine && performance.now() - this.#polledAt < LONGEST_GAP;
        const turn = mayWait ? this.#context.members.freeTurn() : undefined;
        if (mayWait && !turn) await this.#pause(this.#polledAt + SHORT_POLL_PAUSE - performance.now());
        const wait = turn ? POLL_WAIT : 0, began = performance.now();
        try {
            const response = await this.#attempt(this.#watchRequest(wait, query), wait);
            // A short poll that found changes is repeated at once, because there may be more.
            this.#polledAt = mayWait && !turn && response.json().events.length > 0 ? -Infinity : began;
            return response;
        } finally {
            turn?.end();
        }
    }

    /** @param {AbortSignal} [deadline] */
    async #readPrefix(deadline) {
        const found = {revision: 0, pages: /** @type {Entry[][]} */ ([])};
        /** @type {(item: any) => any} */
        const decode = this.#options.isForCache ? (item) => new LazyEntry(item) : entryOf;
        for await (const page of pages(this.#context.members, this.#name, (request) => this.#fetch(request, deadline))) {
            found.revision = page.revision;
            found.pages.push(page.items.map(decode));
        }
        return found;
    }

    /** @param {AbortSignal} [deadline] */
    async #readKey(deadline) {
        const request = new Request('GET', `/v1/config/${inPath(this.#name)}`);
        const entries = await this.#fetch(request, deadline).then((response) => [entryIn(this.#name, response)], (error) => {
            if (codeOf(error) !== 'key-not-found') throw error;
            return [];
        });
        return {revision: request.revision, pages: [entries]};
    }

    /** @param {number} wait @param {string} query */
    #watchRequest(wait, query) {
        const filter = `${this.#kind}=${encodeURIComponent(this.#name)}`;
        const request = new Request('GET', `/v1/watch?${filter}&values=base64&wait=${duration(wait)}${query}`);
        request.isPoll = wait > 0;
        return request;
    }

    /** @param {Request} request @param {AbortSignal} [deadline] */
    #fetch(request, deadline) {
        return this.#retrying(() => this.#attempt(request, 0, deadline), deadline);
    }

    /** @param {(isFirst: boolean) => Promise<MemberResponse>} attempt @param {AbortSignal} [deadline] */
    async #retrying(attempt, deadline) {
        const {signal, onFailure} = this.#options, {count} = this.#context.members, began = performance.now();
        /** @type {GavelError | undefined} */
        let bestError;
        for (let rest = 50; ; rest = Math.min(2 * rest, 1000)) {
            let hasTimedOut = false;
            for (let asked = 0; asked < count; asked++) {
                try {
                    return await attempt(!bestError);
                } catch (failure) {
                    if (!(failure instanceof Unavailable) || signal?.aborted) throw failure;
                    bestError = moreInformative(bestError, failure);
                    if (deadline?.aborted) throw bestError;
                    hasTimedOut ||= failure.cause instanceof Silence;
                    onFailure?.(bestError, performance.now() - began);
                }
            }
            // The link may be slow even if another member has failed outright.
            if (hasTimedOut) this.#silence = Math.min(2 * this.#silence, MOST_SILENCE);
            await unlessAborted(this.#pause(rest), deadline).catch(() => signal?.throwIfAborted());
        }
    }

    /** @param {Request} request @param {number} wait @param {AbortSignal} [deadline] */
    async #attempt(request, wait, deadline) {
        const {signal, isForCache, isBackground = false, onSuccess} = this.#options;
        this.#sent = this.#context.now();
        request.isBackground = isBackground;
        const response = await this.#context.members.attempt(request, wait + this.#silence, signal, deadline);
        this.#silence = Math.max(LEAST_SILENCE, Math.min(this.#silence, 2 * (request.took - wait)));
        if (isForCache && response.header('gavel-partial')) {
            throw new GavelError('partial-rights', `the client may read only some of the keys under "${this.#name}"`);
        }
        onSuccess?.();
        return response;
    }
}

/**
 * Returns whether the cluster no longer has the requested revision, so that only a new snapshot helps.
 * @param {unknown} error @returns {error is GavelError}
 */
export function isGone(error) {
    return error instanceof GavelError && error.status === 410;
}

/** @param {any[]} events */
function byRevision(events) {
    /** @type {Map<number, Change[]>} */
    const revisions = new Map();
    for (const event of events) {
        const changes = revisions.get(event.revision) ?? [];
        changes.push(changeOf(event));
        revisions.set(event.revision, changes);
    }
    return revisions;
}
