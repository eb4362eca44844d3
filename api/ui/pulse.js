// The page's one stream, and what it tells. It is read by fetch, since an EventSource sends no token.

import {asProblem, ask, forgetRefusals, get, Problem} from './api.js';
import {nameCluster, otherCluster} from './places.js';
import {announce, redraw, reload, rightsMayHaveChanged} from './signals.js';
import {clockNow, holdAges, setClock} from './words.js';

/** @import {Access, Beat, Health, Lease} from './shapes.js' */

const silenceMs = 4000;  // A beat comes each second.
const retryMs = 1000;

export const line = {
    /** @type {Beat | null} */ beat: null,
    /** @type {Health | null} Null: the caller may not read the members, or this one has no state yet. */ health: null,
    /** @type {Access | null} */ access: null,
    /** @type {Map<string, Lease & {at: number}>} */ leases: new Map(),
    /** @type {Problem | null} Why there is no stream. */ trouble: null,
};

// A member that is cut off cannot tell whether the others have one.
export const noLeader = 'No leader is reachable.';

export const isSilent = () => line.trouble?.code === 'no-answer';

/** Empty: a button that writes may be pressed. */
export function whyNoWrites() {
    if (line.trouble || !line.beat) return `${location.host} ${isSilent() ? 'is not responding' : 'is not sending updates'}, so changes are disabled.`;
    if (otherCluster(line.beat.cluster_id)) return 'This link is for a different cluster, so changes are disabled.';
    return line.beat.leader_id ? '' : `${noLeader} Changes are disabled.`;
}

/** @param {string} realm @param {string} verb @param {string} [name] @returns {Promise<boolean>} */
export const may = async (realm, verb, name) => !line.access?.enabled || (await get('access/can', {realm, verb, name})).allowed;

/** @param {Problem | null} trouble */
function setTrouble(trouble) {
    const wasSilent = isSilent();
    line.trouble = trouble;
    holdAges(trouble !== null);
    if (isSilent() !== wasSilent) announce(`${location.host} ${wasSilent ? 'is responding again' : 'is not responding'}.`);
}

/** @param {Beat} beat */
function hearBeat(beat) {
    setTrouble(null);
    if (line.beat && !line.beat.leader_id !== !beat.leader_id) {
        announce(beat.leader_id ? 'A leader is reachable again.' : `${noLeader} Changes are disabled.`);
    }
    line.beat = beat;
    setClock(beat.time);
    nameCluster(beat.cluster_id);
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

/** Returns when the member ends the stream. @param {Record<string, string>} watches @param {AbortSignal} unwanted */
async function listen(watches, unwanted) {
    const stop = new AbortController();
    const abort = () => stop.abort();
    unwanted.addEventListener('abort', abort);
    let watchdog = setTimeout(abort, silenceMs);
    try {
        const {body} = await ask('pulse', {...watches, members: true}, {signal: stop.signal});
        forgetRefusals();
        let hasHealth = false;
        for await (const {name, data} of eventsOf(/** @type {ReadableStream<BufferSource>} */ (body))) {
            if (name === 'changed') reload();
            if (name === 'health') [line.health, hasHealth] = [data, true];
            if (name === 'leases') {
                line.leases = new Map(data.sessions.map((/** @type {Lease} */ each) => [each.id, {...each, at: clockNow()}]));
                redraw();
            }
            if (name !== 'beat') continue;
            if (!hasHealth) line.health = null;
            hearBeat(data);
            redraw();
            clearTimeout(watchdog);
            watchdog = setTimeout(abort, silenceMs);
        }
    } catch (error) {
        throw error instanceof Problem ? error : new Problem({});
    } finally {
        clearTimeout(watchdog);
        unwanted.removeEventListener('abort', abort);
        abort();
    }
}

let following = new AbortController();

/** Null lets go of the connection: a browser has six for all its tabs. @param {Record<string, string> | null} watches */
export async function follow(watches) {
    following.abort();
    const {signal} = following = new AbortController();
    line.leases = new Map();
    while (watches && !signal.aborted) {
        const began = performance.now();
        const trouble = await listen(watches, signal).then(() => null, asProblem);
        if (signal.aborted) return;
        if (trouble) setTrouble(trouble);
        if (line.access?.enabled) rightsMayHaveChanged();
        redraw();
        if (trouble && !trouble.mayPass) return;
        await new Promise((resolve) => setTimeout(resolve, began + retryMs - performance.now()));
    }
}
