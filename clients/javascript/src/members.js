// The cluster as one server: any member answers anything, so the next is asked when one does not.

import {Conflict, GavelError, LockLost, Unavailable} from './errors.js';
import {after, onAbort, pause} from './waiting.js';

/** @import {Endpoint} from './endpoints.js' */
/** @import {Settings, Transport, Turn} from './platform.js' */

export const PATIENCE = 15_000;
export const ATTEMPT = 5_000;
// Proxies cut a silent request after 30 to 60 s.
export const LONGEST_WAIT = 25_000;
// A timer that is so late tells of a blocked loop, not of a silent member.
const BLOCKED = 300;
const PASSING = [408, 429, 502, 503, 504];
const NEVER_SENT = ['ECONNREFUSED', 'ENOENT', 'ENOTFOUND', 'EAI_AGAIN'];

export class Request {
    attempts = 0;  // That may have reached a member.
    rejections = 0;  // The attempts that certainly were not executed.
    took = 0;  // The attempt that was answered.
    revision = 0;  // The Gavel-Revision of the latest response.
    waits = false;  // The member keeps it open until something happens.
    isUrgent = false;  // What it waits for has happened.

    /**
     * @param {string} method @param {string} target @param {Uint8Array} [body]
     * @param {Record<string, string>} headers
     */
    constructor(method, target, body, headers = {}) {
        this.method = method;
        this.target = target;
        this.body = body;
        this.headers = headers;
    }
}

/** @param {string} method @param {string} target @param {object} document */
export function withJson(method, target, document) {
    const body = new TextEncoder().encode(JSON.stringify(document));
    return new Request(method, target, body, {'Content-Type': 'application/json'});
}

export class Answer {
    /** @param {number} status @param {(name: string) => string} header @param {Uint8Array} body */
    constructor(status, header, body) {
        this.status = status;
        this.header = header;
        this.body = body;
    }

    json() {
        return JSON.parse(new TextDecoder().decode(this.body));
    }

    /** After any 5xx but a member's own 503, the request may have been executed. */
    isRejection() {
        return (this.status >= 400 && this.status < 500) || (this.status === 503 && Boolean(this.header('gavel-revision')));
    }
}

/**
 * The name of a lock or key within a path. Browsers resolve dots there, and would ask for another name.
 * @param {string} name
 */
export function inPath(name) {
    const segments = name.split('/');
    if (segments.some((each) => each === '.' || each === '..')) {
        throw new GavelError('bad-name', `${name} must not contain a . or .. segment`);
    }
    return segments.map(encodeURIComponent).join('/');
}

/** @param {number} ms */
export function duration(ms) {
    return `${Math.round(ms)}ms`;
}

export class Members {
    present = 0;
    revision = 0;  // The highest Gavel-Revision received.
    #transport;

    /** @param {Settings} settings @param {Transport} transport */
    constructor(settings, transport) {
        this.settings = settings;
        this.count = settings.endpoints.length;
        this.takesTurns = Boolean(transport.turn);
        this.#transport = transport;
    }

    /**
     * Repeats what may pass, until the patience is used up.
     * @param {Request} request @param {{patience?: number, limit?: number, signal?: AbortSignal}} options
     */
    async call(request, {patience = PATIENCE, limit = ATTEMPT, signal} = {}) {
        let end = performance.now() + patience, hasGrace = true;
        const left = () => end - performance.now();
        /** @type {Unavailable | undefined} */
        let told;
        for (let rest = 50; ; rest = Math.min(2 * rest, 1000)) {
            for (let asked = 0; asked < this.count; asked++) {
                try {
                    return await this.attempt(request, Math.max(Math.min(limit, left()), 50), signal);
                } catch (failure) {
                    if (!(failure instanceof Unavailable)) throw failure;
                    // A member's word says more than a closed port.
                    if (!told || failure.status || (!told.status && left() > 0)) told = failure;
                    if (hasGrace && left() < -BLOCKED) [end, hasGrace] = [performance.now() + BLOCKED, false];
                    if (left() <= 0) throw told;
                }
            }
            await pause(Math.min(rest, left()), signal);
        }
    }

    /**
     * At one member. The next attempt goes to another if this one is Unavailable.
     * @param {Request} request @param {number} limit Of the member's silence.
     * @param {AbortSignal} [signal] @param {AbortSignal} [interrupt] It counts as a broken connection.
     */
    async attempt(request, limit, signal, interrupt) {
        // A turn is too short to tell a frozen member from a long wait, so each goes to another one.
        for (let turns = 0; ; turns++) {
            signal?.throwIfAborted();
            const stop = new AbortController();
            const forget = [signal, interrupt].map((each) => onAbort(each, () => stop.abort('no response')));
            let at = -1;
            /** @type {Turn | undefined} */
            let turn;
            try {
                if (request.waits) turn = await this.#transport.turn?.(request.isUrgent, stop.signal);
                at = (this.present + turns) % this.count;
                const answer = await this.#exchange(this.settings.endpoints[at], request, limit, stop, turn);
                // If it is cut off, it tells a watch of nothing.
                if (answer.header('gavel-leader') === 'none') this.#pass(at);
                return answer;
            } catch (error) {
                signal?.throwIfAborted();
                if (error instanceof GavelError && !(error instanceof Unavailable)) throw error;
                if (turn?.signal.aborted && !interrupt?.aborted) continue;
                this.#pass(at);
                if (NEVER_SENT.includes(Object(error).code)) request.attempts--;
                if (error instanceof Unavailable) throw error;
                const why = stop.signal.aborted ? stop.signal.reason : error;
                throw new Unavailable('unreachable', `${this.settings.endpoints.at(at)?.url}: ${why}`);
            } finally {
                forget.forEach((each) => each());
                turn?.end();
            }
        }
    }

    close() {
        this.#transport.close();
    }

    /** Of a keep-alive, which no burst of the program delays. @param {number} ms */
    noteRoundTrip(ms) {
        this.#transport.noteRoundTrip?.(ms);
    }

    /** Unless another request has left this member already. @param {number} at */
    #pass(at) {
        if (at === this.present) this.present = (at + 1) % this.count;
    }

    /**
     * @param {Endpoint} endpoint @param {Request} request @param {number} limit
     * @param {AbortController} stop @param {Turn} [turn]
     */
    async #exchange(endpoint, request, limit, stop, turn) {
        const giveUp = () => stop.abort('no response');
        const forgetTurn = onAbort(turn?.signal, giveUp);
        let timer = after(limit, giveUp);
        request.attempts++;
        const began = performance.now();
        try {
            // An answer that has begun is read to its end, however slow the line is.
            const answer = await this.#transport.exchange(endpoint, request, stop.signal, () => {
                forgetTurn();
                clearTimeout(timer);
                if (!stop.signal.aborted) timer = after(limit, giveUp);
            });
            request.revision = Number(answer.header('gavel-revision')) || 0;
            this.revision = Math.max(this.revision, request.revision);
            if (answer.isRejection()) request.rejections++;
            return judged(endpoint, answer);
        } finally {
            request.took = performance.now() - began;
            clearTimeout(timer);
        }
    }
}

/** @param {Endpoint} endpoint @param {Answer} answer */
function judged(endpoint, answer) {
    // Another server's 404 must not pass for a missing key, nor its 200 for a keep-alive.
    if (!answer.header('gavel-revision')) {
        throw new Unavailable(`http-${answer.status}`, `${endpoint.url} responded, but is not a Gavel member`);
    }
    if (answer.status < 300) return answer;
    let problem;
    try {
        problem = {...answer.json()};
    } catch {
        problem = {};
    }
    const code = problem.code ?? `http-${answer.status}`;
    const Kind = PASSING.includes(answer.status) ? Unavailable
        : code === 'precondition-failed' ? Conflict
        : code === 'stale-token' ? LockLost : GavelError;
    throw new Kind(code, problem.detail ?? '', answer.status, problem);
}
