// A Stream is one response of `POST /v1/watch`. It yields whole revisions, turns the member's confirmations into times
// of this client, and ends when the member stops confirming.

import {GavelError, Silence, Unavailable} from './errors.js';
import {withJson} from './members.js';
import {joined, textOf} from './values.js';
import {onAbort} from './waiting.js';

/** @import {Stamp} from './lease.js' */
/** @import {Members} from './members.js' */

/**
 * `events` is empty for a bookmark. `confirmedMs` counts from when the member received the request.
 * @typedef {{position: string, events: any[], confirmedMs?: number}} Step
 */

// A stream is replaced when it has been silent or unconfirmed for this long.
export const LONGEST_SILENCE = 3500;
// A member confirms every 1.5 s, so it has failed if no confirmation has arrived for this long.
const MISSED_CONFIRMATION = 2500;
const NEWLINE = 10;

/** Returns the age by the clock that has advanced more. @param {Stamp} then @param {Stamp} now */
export function ageOf(then, now) {
    return Math.max(now[0] - then[0], now[1] - then[1]);
}

export class Stream {
    hasConfirmed = false;
    #members;
    #now;
    #parser = new EventParser();
    #stop = new AbortController();
    /** @type {Error | undefined} */
    #failure;
    /** @type {Stamp} */
    #confirmedAt;
    #confirmedMs = 0;
    // These are the times of arrival. They are undefined until the response has begun.
    /** @type {{bytes: number, confirmation: number} | undefined} */
    #latest;

    /** @param {Members} members @param {() => Stamp} now */
    constructor(members, now) {
        this.#members = members;
        this.#now = now;
        this.#confirmedAt = now();
    }

    /**
     * Resolves if the stream was closed or must be renewed. Rejects with Unavailable if its member has failed.
     * @param {{prefixes: string[], keys: string[]}} filter @param {string} since
     * @param {(step: Step, confirmedAt?: Stamp) => void} onStep
     */
    async read(filter, since, onStep) {
        const target = `/v1/watch?since=${encodeURIComponent(since)}&values=base64&consistency=linearizable`;
        const request = withJson('POST', target, filter), {signal} = this.#stop;
        request.isStreamed = request.isBackground = request.isPoll = true;
        const response = await this.#members.attempt(request, LONGEST_SILENCE, signal).catch((error) => {
            if (!signal.aborted) throw error;
        });
        if (!response) return;
        const {stream} = response;
        onAbort(signal, () => stream?.close());
        try {
            if (!stream || response.header('gavel-partial')) throw new GavelError('partial-rights', 'the stream is incomplete');
            const latest = this.#latest = {bytes: performance.now(), confirmation: -Infinity};
            for await (const piece of stream.pieces) {
                latest.bytes = performance.now();
                for (const step of this.#parser.parse(piece)) {
                    if (signal.aborted) break;
                    const {hasConfirmed} = this;
                    onStep(step, step.confirmedMs === undefined ? undefined : this.#confirm(step.confirmedMs));
                    if (step.confirmedMs === undefined) continue;
                    latest.confirmation = latest.bytes;
                    // Only a request renews a token, so the stream is opened again before its token expires.
                    if (hasConfirmed && this.#members.signIn?.isOutdated(request)) this.close();
                }
            }
            throw new Error('the stream has ended');
        } catch (error) {
            if (error instanceof GavelError) throw error;
            const cause = signal.aborted ? this.#failure : /** @type {Error} */ (error);
            if (!cause) return;
            if (request.servedBy) this.#members.leave(request.servedBy, request);
            throw Object.assign(new Unavailable('unreachable', `${request.servedBy?.url}: ${cause.message}`), {cause});
        } finally {
            this.close();
        }
    }

    close() {
        this.#stop.abort();
    }

    // Ends the stream if it is overdue. Returns the time until it can be overdue.
    check() {
        const left = LONGEST_SILENCE - ageOf(this.#confirmedAt, this.#now()), now = performance.now();
        if (left > 0 || !this.#latest || this.#stop.signal.aborted) return left;
        // A revision that has begun is read to its end, however slow the network is.
        if (this.#parser.isInRevision && now - this.#latest.bytes < LONGEST_SILENCE) return left;
        if (now - this.#latest.confirmation > MISSED_CONFIRMATION) this.#failure = new Silence('no response');
        this.close();
        return left;
    }

    /**
     * Neither delayed data nor a member's fast clock can make the result later than the truth.
     * @param {number} ms
     */
    #confirm(ms) {
        const now = this.#now(), passed = ms - this.#confirmedMs;
        this.hasConfirmed = true;
        this.#confirmedMs = ms;
        return this.#confirmedAt = /** @type {Stamp} */ (this.#confirmedAt.map((time, at) => Math.min(now[at], time + passed)));
    }
}

// Parses the Server-Sent Events of a watch, wherever the network has split them.
export class EventParser {
    /** @type {Uint8Array[]} These are the pieces of an incomplete line. */
    #pieces = [];
    /** @type {Record<string, string>} */
    #fields = {};
    /** @type {any[]} */
    #events = [];

    get isInRevision() {
        return this.#pieces.length > 0 || this.#events.length > 0 || 'event' in this.#fields;
    }

    /** Throws a GavelError if the member has withdrawn the stream. @param {Uint8Array} piece @returns {Generator<Step>} */
    * parse(piece) {
        const end = piece.lastIndexOf(NEWLINE);
        const lines = end < 0 ? [] : textOf(joined([...this.#pieces.splice(0), piece.subarray(0, end)])).split('\n');
        if (end + 1 < piece.length) this.#pieces.push(piece.subarray(end + 1));
        for (const line of lines) {
            const colon = line.indexOf(':');
            if (colon > 0) this.#fields[line.slice(0, colon)] = line.slice(colon + 1).trim();
            const step = line === '' || line === '\r' ? this.#endEvent() : undefined;
            if (step) yield step;
        }
    }

    /** @returns {Step | undefined} */
    #endEvent() {
        const {event, data, id} = this.#fields;
        this.#fields = {};
        if (event === 'access' || event === 'reset') throw new GavelError(event, 'the member has ended the stream');
        if (event === 'put' || event === 'delete') this.#events.push(Object.assign(JSON.parse(data), {event}));
        if (!id) return undefined;
        const confirmedMs = event === 'bookmark' ? JSON.parse(data).confirmed_ms : undefined;
        return {position: id, events: this.#events.splice(0), confirmedMs};
    }
}
