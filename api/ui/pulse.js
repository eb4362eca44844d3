// This module reads the page's only event stream and holds its latest data. It uses fetch, because an
// EventSource cannot send a token.

import {asProblem, clearForbidden, get, Problem, request} from './api.js';
import {mismatchedCluster, pinCluster} from './places.js';
import {announce, redraw, reload, rightsMayHaveChanged} from './signals.js';
import {clockNow, freezeAges, setClock} from './words.js';

/** @import {Access, Beat, Health, Lease} from './shapes.js' */

const beatTimeoutMs = 4000;  // A beat arrives every second.
const retryMs = 1000;

export const pulse = {
    /** @type {Beat | null} */ beat: null,
    /** @type {Health | null} This is null if the caller may not read the members, or if the member has no state yet. */ health: null,
    /** @type {Access | null} */ access: null,
    /** @type {Map<string, Lease & {at: number}>} */ leases: new Map(),
    /** @type {Problem | null} This says why the stream is down. */ streamError: null,
};

// A partitioned member cannot know whether the others have a leader.
export const noLeader = 'No leader is reachable.';

export const isUnresponsive = () => pulse.streamError?.code === 'no-answer';

/** Returns why writes are disabled, or an empty string if they are allowed. */
export function writeBlocker() {
    if (pulse.streamError || !pulse.beat) return `${location.host} ${isUnresponsive() ? 'is not responding' : 'is not sending updates'}, so changes are disabled.`;
    if (mismatchedCluster(pulse.beat.cluster_id)) return 'This link is for a different cluster, so changes are disabled.';
    return pulse.beat.leader_id ? '' : `${noLeader} Changes are disabled.`;
}

/** @param {string} realm @param {string} verb @param {string} [name] @returns {Promise<boolean>} */
export const isAllowed = async (realm, verb, name) => !pulse.access?.enabled || (await get('access/can', {realm, verb, name})).allowed;

/** @param {Problem | null} streamError */
function setStreamError(streamError) {
    const wasUnresponsive = isUnresponsive();
    pulse.streamError = streamError;
    freezeAges(streamError !== null);
    if (isUnresponsive() !== wasUnresponsive) announce(`${location.host} ${wasUnresponsive ? 'is responding again' : 'is not responding'}.`);
}

/** @param {Beat} beat */
function onBeat(beat) {
    setStreamError(null);
    if (pulse.beat && !pulse.beat.leader_id !== !beat.leader_id) {
        announce(beat.leader_id ? 'A leader is reachable again.' : `${noLeader} Changes are disabled.`);
    }
    pulse.beat = beat;
    setClock(beat.time);
    pinCluster(beat.cluster_id);
}

/** @param {ReadableStream<BufferSource>} body */
async function* eventsOf(body) {
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
        const blocks = (text + piece.value).split('\n\n');
        text = blocks.pop() ?? '';
        for (const block of blocks) {
            // A JSON text may hold U+2028, which ends a line for a regular expression.
            const value = (/** @type {string} */ name) => block.split('\n').find((each) => each.startsWith(name))?.slice(name.length);
            const data = value('data: ');
            if (data) yield {name: value('event: '), data: JSON.parse(data)};
        }
    }
}

/** Returns when the member closes the stream. @param {Record<string, string>} watches @param {AbortSignal} cancelled */
async function readStream(watches, cancelled) {
    const stop = new AbortController();
    const abort = () => stop.abort();
    cancelled.addEventListener('abort', abort);
    let watchdog = setTimeout(abort, beatTimeoutMs);
    try {
        const {body} = await request('pulse', {...watches, members: true}, {signal: stop.signal});
        clearForbidden();
        let hasHealth = false;
        for await (const {name, data} of eventsOf(/** @type {ReadableStream<BufferSource>} */ (body))) {
            if (name === 'changed') reload();
            if (name === 'health') [pulse.health, hasHealth] = [data, true];
            if (name === 'leases') {
                pulse.leases = new Map(data.sessions.map((/** @type {Lease} */ each) => [each.id, {...each, at: clockNow()}]));
                redraw();
            }
            if (name !== 'beat') continue;
            if (!hasHealth) pulse.health = null;
            onBeat(data);
            redraw();
            clearTimeout(watchdog);
            watchdog = setTimeout(abort, beatTimeoutMs);
        }
    } catch (error) {
        throw error instanceof Problem ? error : new Problem({});
    } finally {
        clearTimeout(watchdog);
        cancelled.removeEventListener('abort', abort);
        abort();
    }
}

let subscription = new AbortController();

/** Null closes the connection, because a browser shares six connections among all its tabs. @param {Record<string, string> | null} watches */
export async function subscribe(watches) {
    subscription.abort();
    const {signal} = subscription = new AbortController();
    pulse.leases = new Map();
    while (watches && !signal.aborted) {
        const began = performance.now();
        const streamError = await readStream(watches, signal).then(() => null, asProblem);
        if (signal.aborted) return;
        if (streamError) setStreamError(streamError);
        if (pulse.access?.enabled) rightsMayHaveChanged();
        redraw();
        if (streamError && !streamError.isRetryable) return;
        await new Promise((resolve) => setTimeout(resolve, began + retryMs - performance.now()));
    }
}
