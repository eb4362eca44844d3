// This module implements the reads of keys, lists, key history and locks.

import {codeOf} from './errors.js';
import {Request, inPath} from './members.js';
import {pointText} from './options.js';
import {entryIn, fromBase64} from './values.js';

/** @import {Entry, KeyChange, LockInfo, Point} from '../index.js' */
/** @import {MemberResponse, Members} from './members.js' */

const LIST_PAGE_SIZE = 1000, HISTORY_PAGE_SIZE = 500;

/** @param {string} separator @param {Point} [point] */
function atPoint(separator, point) {
    const text = pointText(point);
    return text === undefined ? '' : `${separator}revision=${encodeURIComponent(text)}`;
}

/**
 * @param {Members} members @param {string} key @param {{revision?: Point, signal?: AbortSignal}} options
 * @returns {Promise<Entry>}
 */
export async function read(members, key, {revision, signal}) {
    const request = new Request('GET', `/v1/config/${inPath(key)}${atPoint('?', revision)}`);
    request.mayShare = true;
    return entryIn(key, await members.call(request, {signal}));
}

/**
 * Requests each page before it decodes the previous one, so a caller that stops early must abort that request.
 * @param {Members} members @param {string} prefix @param {(request: Request) => Promise<MemberResponse>} send
 * @param {Point} [at] @returns {AsyncGenerator<{revision: number, items: any[]}>}
 */
export async function* pages(members, prefix, send, at) {
    const first = `/v1/config?prefix=${encodeURIComponent(prefix)}&values=base64&limit=${LIST_PAGE_SIZE}`;
    /** @param {string} [cursor] @param {Request} [previous] */
    const begin = (cursor, previous) => {
        // Later pages have the revision in their cursor. An age or a tag could mean another one by then.
        const target = first + (cursor ? `&cursor=${cursor}` : atPoint('&', at));
        const request = new Request('GET', target, undefined, {Prefer: 'return=minimal'});
        // Only the member that sent a page retains the list's revision.
        request.prefers = previous?.servedBy;
        const pending = send(request);
        pending.catch(() => {});
        return {request, pending};
    };
    for (let next = begin(); ;) {
        const {request, pending} = next, response = await pending;
        const linked = /[?&]cursor=([^&>]+)>; rel="next"/.exec(response.header('link'))?.[1];
        if (linked) {
            next = begin(linked, request);
            await members.flush();
        }
        const page = response.json();
        // A proxy may have removed the header.
        if (!linked && page.next_cursor) next = begin(encodeURIComponent(page.next_cursor), request);
        yield page;
        if (!page.next_cursor) return;
    }
}

/** @param {Members} members @param {string} key @param {number} limit @param {AbortSignal} [signal] */
export async function history(members, key, limit, signal) {
    /** @type {KeyChange[]} */
    const changes = [];
    try {
        for (let cursor = ''; changes.length < limit;) {
            const size = Math.min(limit - changes.length, HISTORY_PAGE_SIZE);
            const target = `/v1/history?key=${encodeURIComponent(key)}&limit=${size}${cursor}`;
            const page = (await members.call(new Request('GET', target), {signal})).json();
            for (const change of page.changes) {
                const {revision, version, author, reason, identity, content_type: contentType} = change;
                const value = await valueOf(members, key, change, signal);
                changes.push({revision, version, value, contentType, time: new Date(change.time), author, reason, identity});
            }
            if (!page.next_cursor) break;
            cursor = `&cursor=${encodeURIComponent(page.next_cursor)}`;
        }
    } catch (error) {
        // The remaining, older changes have left the history in the meantime.
        if (codeOf(error) !== 'compacted' || changes.length === 0) throw error;
    }
    return changes;
}

/** @param {Members} members @param {string} key @param {any} change @param {AbortSignal} [signal] */
async function valueOf(members, key, {kind, encoding, value, content_type: contentType, revision}, signal) {
    if (kind === 'delete') return null;
    if (encoding === 'base64') return fromBase64(value);
    // The history embeds a JSON value in its own document, and parsing has lost the exact bytes.
    if (/json/i.test(contentType)) return (await read(members, key, {revision, signal})).value;
    return new TextEncoder().encode(value);
}

/** @param {Members} members @param {string} name @param {AbortSignal} [signal] @returns {Promise<LockInfo>} */
export async function inspectLock(members, name, signal) {
    const lock = (await members.call(new Request('GET', `/v1/locks/${inPath(name)}`), {signal})).json();
    const waiter = (/** @type {any} */ {session, session_name: sessionName = '', mode = 'exclusive', since, metadata = {}}) =>
        ({session, sessionName, mode, since: since && new Date(since), metadata});
    return {name, revision: lock.revision, holderCount: lock.holder_count, queueLength: lock.queue_length,
            holders: lock.holders.map((/** @type {any} */ each) => ({...waiter(each), token: each.token})),
            waiters: lock.queue.map(waiter)};
}
