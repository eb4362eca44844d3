// This module implements watches and the observation of elections. They send no request until they are iterated.

import {inOrder} from './callbacks.js';
import {Feed, isGone} from './feed.js';
import {PATIENCE} from './members.js';
import {pointText} from './options.js';
import {positionAt} from './positions.js';
import {isSameEntry} from './values.js';
import {withDeadline} from './waiting.js';

/** @import {Entry, ObserveOptions, Reset, Revision, WatchOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {FeedOptions, Kind} from './feed.js' */

// A failover that takes less time is not reported as a loss of contact.
const OUTAGE = 2000;

/**
 * @param {Context} context @param {string} name @param {WatchOptions} options @param {Kind} kind
 * @returns {AsyncGenerator<Reset | Revision, void, void>}
 */
export async function* watch(context, name, {since, signal, onContact}, kind = 'prefix') {
    const feed = new Feed(context, kind, name, {signal, ...contactReports(context, name, onContact)});
    try {
        yield* follow(feed, pointText(since ?? undefined), signal);
    } finally {
        feed.subscription?.end();
    }
}

/**
 * @param {Feed} feed @param {string} [position] @param {AbortSignal} [signal]
 * @returns {AsyncGenerator<Reset | Revision, void, void>}
 */
async function* follow(feed, position, signal) {
    // The time limit keeps a wrong address from looking like an idle watch.
    await withDeadline(PATIENCE, (deadline) => feed.probe(deadline));
    for (let reason = 'start'; ;) {
        if (!position) {
            const {revision, pages, position: end} = await feed.list();
            yield {type: 'reset', reason};
            for (let page; (page = pages.shift());) {
                signal?.throwIfAborted();
                const changes = page.map((entry) => ({key: entry.key, entry}));
                yield {type: 'revision', number: revision, changes, position: pages.length === 0 ? end : undefined};
            }
            position = end;
        }
        try {
            const batch = await feed.poll(position);
            position = batch.position;
            for (const [number, changes] of batch.revisions) {
                signal?.throwIfAborted();
                yield {type: 'revision', number, changes, position: positionAt(batch.position, number)};
            }
        } catch (error) {
            if (!isGone(error)) throw error;
            position = undefined;
            reason = error.code;
        }
    }
}

/**
 * @param {Context} context @param {string} name @param {ObserveOptions} options
 * @returns {AsyncGenerator<Entry | null, void, void>}
 */
export async function* observe(context, name, options) {
    /** @type {Entry | null | undefined} */
    let last;
    for await (const step of watch(context, name, options, 'key')) {
        if (step.type === 'reset') continue;
        const leader = step.changes.at(-1)?.entry ?? null;
        if (last === undefined || !isSameEntry(last, leader)) yield last = leader;
    }
}

/** @param {Context} context @param {string} name @param {WatchOptions['onContact']} onContact @returns {FeedOptions} */
function contactReports({warn}, name, onContact) {
    const report = inOrder(warn, 'onContact', onContact);
    let isConnected = true;
    return {
        onFailure(error, tried) {
            if (!isConnected || tried < OUTAGE) return;
            isConnected = false;
            warn(`the watch of "${name}" has lost contact with the cluster: ${error.message}`);
            void report(false, error);
        },
        onSuccess() {
            if (isConnected) return;
            isConnected = true;
            void report(true, null);
        },
    };
}
