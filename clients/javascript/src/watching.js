// This module implements lists and watches. They send no request until they are iterated.

import {GavelError} from './errors.js';
import {ATTEMPT, LONGEST_WAIT, PATIENCE, Request, duration} from './members.js';
import {entryOf} from './values.js';

/** @import {Change, Reset, Revision, WatchOptions} from '../index.js' */
/** @import {Members} from './members.js' */

/**
 * @param {Members} members @param {string} prefix @param {number} patience @param {AbortSignal} [signal]
 * @returns {AsyncGenerator<{revision: number, items: any[], next_cursor?: string}>}
 */
export async function* pages(members, prefix, patience, signal) {
    const first = `/v1/config?prefix=${encodeURIComponent(prefix)}&values=base64&limit=500`;
    for (let target = first; ;) {
        const page = (await members.call(new Request('GET', target), {patience, signal})).json();
        yield page;
        if (!page.next_cursor) return;
        target = `${first}&cursor=${encodeURIComponent(page.next_cursor)}`;
    }
}

/**
 * @param {Members} members @param {string} prefix @param {WatchOptions} options
 * @returns {AsyncGenerator<Reset | Revision, void, void>}
 */
export async function* watch(members, prefix, {since: position, signal}) {
    /** @param {number} patience @param {string} [since] Without it, the member responds immediately. */
    async function poll(patience, since) {
        const wait = since ? LONGEST_WAIT - ATTEMPT : 0;
        const query = `prefix=${encodeURIComponent(prefix)}&values=base64&wait=${duration(wait)}`;
        const request = new Request('GET', `/v1/watch?${query}${since ? `&since=${encodeURIComponent(since)}` : ''}`);
        request.waits = wait > 0;
        return (await members.call(request, {patience, limit: wait + ATTEMPT, signal})).json();
    }

    await poll(PATIENCE);  // The time limit keeps a wrong address from looking like an idle watch.
    for (let reason = 'start'; ;) {
        try {
            if (!position) {
                const history = historyOf((await poll(Infinity)).position);
                let isFirst = true;
                for await (const page of pages(members, prefix, Infinity, signal)) {
                    if (isFirst) yield {type: 'reset', reason};
                    isFirst = false;
                    if (!page.next_cursor) position = `${page.revision}.${history}`;
                    const changes = page.items.map((item) => ({key: item.key, entry: entryOf(item)}));
                    yield {type: 'revision', number: page.revision, changes, position};
                }
            }
            const page = await poll(Infinity, position);
            position = page.position;
            for (const [number, changes] of byRevision(page.events)) {
                signal?.throwIfAborted();
                yield {type: 'revision', number, changes, position: `${number}.${historyOf(page.position)}`};
            }
        } catch (error) {
            if (!(error instanceof GavelError) || error.status !== 410) throw error;
            position = undefined;
            reason = error.code;
        }
    }
}

/** @param {string} position */
function historyOf(position) {
    return position.split('.')[1];
}

/** @param {any[]} events */
function byRevision(events) {
    /** @type {Map<number, Change[]>} */
    const revisions = new Map();
    for (const event of events) {
        const changes = revisions.get(event.revision) ?? [];
        changes.push({key: event.key, entry: event.event === 'put' ? entryOf(event) : null});
        revisions.set(event.revision, changes);
    }
    return revisions;
}
