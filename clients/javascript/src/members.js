// Members presents the cluster as one server. Any member can serve any request, so a failed request is retried at the
// next one.

import {Directory, recordFailure} from './directory.js';
import {Conflict, GavelError, LockLost, Silence, TlsFailure, Unavailable, moreInformative} from './errors.js';
import {textOf} from './values.js';
import {after, afterUnref, onAbort, pause, withDeadline} from './waiting.js';

/** @import {Endpoint} from './endpoints.js' */
/** @import {BodyStream, Settings, Transport, Turn} from './platform.js' */
/** @import {SignIn} from './sign_in.js' */
/** @typedef {Pick<Settings, 'fingerprint' | 'advertised' | 'issued'>} Knowledge A client shares this with its keeper. */

export const PATIENCE = 15_000;
export const ATTEMPT = 5_000;
// Proxies close an idle request after 30 to 60 s.
export const LONGEST_WAIT = 25_000;
// A timer that fires this late indicates a blocked event loop, not an unresponsive member.
export const BLOCKED = 300;
// Credentials may be revoked shortly before their files are replaced, so a 401 is final only after this long.
const RENEWAL_TIME = 3000, RENEWAL_PAUSE = 250;
const VERIFICATION_TIME = 2000;
const RETRYABLE = [408, 429, 502, 503, 504];
const NEVER_SENT = ['ECONNREFUSED', 'ENOENT', 'ENOTFOUND', 'EAI_AGAIN', 'bad-file'];

export class Request {
    attempts = 0;  // This many attempts may have reached a member.
    rejections = 0;  // This many attempts certainly were not executed.
    took = 0;  // This is the duration of the latest attempt.
    revision = 0;  // This is the Gavel-Revision of the latest response.
    waits = false;  // The member keeps the request open until something happens.
    isPoll = false;  // The member keeps the request open for a watch, and the caller has a turn for it.
    isUrgent = false;  // The awaited event has already happened.
    isBackground = false;  // The request does not keep Node running.
    isAnonymous = false;  // The request has no access token.
    isStreamed = false;  // A 200 is returned as soon as it begins, with a stream instead of a body.
    mayShare = false;  // The request is brief, and may be sent as a part of a batch.
    /** @type {Request | undefined} The latest attempt was a part of this batch. */
    batch;
    /** @type {string | undefined} The latest attempt used this address of its endpoint. */
    address;
    /** @type {Endpoint | undefined} This member sent the latest response. */
    servedBy;
    /** @type {Endpoint | undefined} The next attempt goes to this member instead of the current one. */
    prefers;
    /** @type {{token?: string, files?: string}} The latest attempt used these, if they can be renewed. */
    credentials = {};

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

export class MemberResponse {
    /** @type {BodyStream | undefined} */
    stream;

    /** @param {number} status @param {(name: string) => string} header @param {Uint8Array} body */
    constructor(status, header, body) {
        this.status = status;
        this.header = header;
        this.body = body;
    }

    json() {
        return JSON.parse(textOf(this.body));
    }

    /** After any 5xx but a member's own 503, the request may have been executed. */
    isRejection() {
        return (this.status >= 400 && this.status < 500) || (this.status === 503 && Boolean(this.header('gavel-revision')));
    }
}

/**
 * Escapes the name of a lock or key for a path. Browsers resolve dot segments, and would request another name.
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
    revision = 0;  // This is the highest Gavel-Revision received.
    /** @type {Set<(knowledge: Knowledge) => void>} These tell the other thread what this one has learnt. */
    listeners = new Set();
    #transport;
    #wasAuthenticated = false;
    /** @type {{credentials: string, since: number} | undefined} Members respond to these credentials with 401. */
    #refusal;

    /** @param {Settings} settings @param {Transport} transport @param {SignIn} [signIn] */
    constructor(settings, transport, signIn) {
        this.settings = settings;
        this.signIn = signIn;
        if (signIn) signIn.onIssued = () => this.#share();
        this.directory = new Directory(settings, (endpoint) => this.#fingerprintAt(endpoint));
        this.takesTurns = Boolean(transport.turn);
        this.#transport = transport;
    }

    get count() {
        return this.directory.count;
    }

    /** Takes over what the other thread has learnt. @param {Knowledge} knowledge */
    adopt({fingerprint, advertised, issued}) {
        this.directory.learn(fingerprint, advertised);
        if (issued && issued.requested[0] > (this.settings.issued?.requested[0] ?? -Infinity)) this.settings.issued = issued;
    }

    /**
     * Sends the next requests elsewhere. A balancer or a name may lead to another member, so they use new connections.
     * @param {Endpoint} endpoint @param {Request} request It has failed there.
     */
    leave(endpoint, request, hasFailed = true) {
        const {address} = request.batch ?? request;
        if (address) recordFailure(this.settings, address);
        this.#transport.leave?.(endpoint);
        this.directory.demote(endpoint);
        if (hasFailed) this.directory.explore(endpoint);
    }

    /**
     * Retries after transient errors. `patience` limits the whole call, and `limit` each attempt.
     * @param {Request} request @param {{patience?: number, limit?: number, signal?: AbortSignal}} options
     */
    async call(request, {patience = PATIENCE, limit = ATTEMPT, signal} = {}) {
        let end = performance.now() + patience, hasGrace = true;
        const left = () => end - performance.now();
        /** @type {GavelError | undefined} */
        let bestError;
        for (let rest = 50; ; rest = Math.min(2 * rest, 1000)) {
            for (let asked = 0; asked < this.count; asked++) {
                try {
                    return await this.attempt(request, Math.max(Math.min(limit, left()), 50), signal);
                } catch (failure) {
                    if (!(failure instanceof Unavailable)) throw failure;
                    bestError = moreInformative(bestError, failure);
                    if (hasGrace && left() < -BLOCKED) [end, hasGrace] = [performance.now() + BLOCKED, false];
                    if (left() <= 0) throw bestError;
                }
            }
            await pause(Math.min(rest, left()), signal);
        }
    }

    /**
     * Sends the request to one member. After Unavailable, the next attempt goes to another. `limit` is how long the
     * member may send nothing, and `interrupt` acts like a broken connection.
     * @param {Request} request @param {number} limit @param {AbortSignal} [signal] @param {AbortSignal} [interrupt]
     */
    async attempt(request, limit, signal, interrupt) {
        if (!this.signIn) return this.#send(request, limit, signal, interrupt);
        try {
            return await this.signIn.attempt((each, most) => this.#send(each, most, signal, interrupt), request, limit, signal);
        } catch (error) {
            signal?.throwIfAborted();
            throw error;
        }
    }

    // Returns the time after which a waiter must renew its request.
    longestWait() {
        return this.signIn?.longestWait() ?? LONGEST_WAIT;
    }

    /** @param {Request} request @param {number} limit @param {AbortSignal} [signal] @param {AbortSignal} [interrupt] */
    async #send(request, limit, signal, interrupt) {
        // A turn is too short to distinguish a stalled member from a long wait, so each turn uses another member.
        for (let turns = 0; ; turns++) {
            signal?.throwIfAborted();
            const stop = new AbortController();
            const forget = [signal, interrupt].map((each) => onAbort(each, () => stop.abort(new Silence('no response'))));
            /** @type {Endpoint | undefined} */
            let at;
            /** @type {Turn | undefined} */
            let turn;
            try {
                if (request.waits) turn = await this.#transport.turn?.(request.isUrgent, stop.signal);
                const {order} = this.directory;
                at = request.prefers ?? order[turns % order.length];
                request.prefers = request.address = request.batch = undefined;
                const answer = await this.#exchangeAcrossRenewal(at, request, limit, stop, turn);
                request.servedBy = at;
                // A member without a leader sends no watch events.
                if (answer.header('gavel-leader') === 'none') this.leave(at, request);
                return answer;
            } catch (error) {
                signal?.throwIfAborted();
                if (error instanceof GavelError && !(error instanceof Unavailable)) throw error;
                if (turn?.signal.aborted && !interrupt?.aborted) continue;
                const cause = stop.signal.aborted ? stop.signal.reason : error;
                // A member that limits the rate is healthy, and so is one at which a wait has not ended yet.
                if (at && Object(error).status === 429) this.directory.demote(at);
                else if (at) this.leave(at, request, !(request.waits && stop.signal.aborted));
                if (error instanceof Unavailable) throw error;
                const detail = `${at?.url ?? 'no connection is free'}: ${cause.message || cause.code}`;
                throw Object.assign(new Unavailable('unreachable', detail), {cause});
            } finally {
                forget.forEach((each) => each());
                turn?.end();
            }
        }
    }

    // Returns a turn for a request that waits only briefly, or undefined if all connections for waiting are in use.
    freeTurn() {
        return this.#transport.freeTurn ? this.#transport.freeTurn() : {end() {}};
    }

    // Resolves to a turn for a stream, or to undefined if no connection can be spared for so long.
    async lastingTurn() {
        return this.#transport.lastingTurn ? this.#transport.lastingTurn() : {end() {}};
    }

    /** Resolves when the requests that have begun are on their way. @returns {Promise<void>} */
    flush() {
        return new Promise((resolve) => this.#transport.soon(resolve));
    }

    close() {
        this.#transport.close();
    }

    /**
     * The time comes from a keep-alive, which the program's own requests cannot delay.
     * @param {number} ms
     */
    recordRoundTrip(ms) {
        this.#transport.recordRoundTrip?.(ms);
    }

    #share() {
        const {fingerprint, advertised, issued} = this.settings;
        this.listeners.forEach((listener) => listener({fingerprint, advertised, issued}));
    }

    /** @param {Endpoint} endpoint */
    async #fingerprintAt(endpoint) {
        const request = Object.assign(new Request('GET', '/livez'), {isAnonymous: true, isBackground: true});
        const answer = await withDeadline(VERIFICATION_TIME, (deadline) => this.#transport.exchange(endpoint, request, deadline, () => {}));
        return answer.header('gavel-cluster');
    }

    /** Throws if the response must not count as the cluster's. @param {Endpoint} endpoint @param {MemberResponse} answer */
    #checkCluster(endpoint, {status, header}) {
        const {settings} = this, fingerprint = header('gavel-cluster');
        if (this.directory.learn(fingerprint, header('gavel-endpoints'))) this.#share();
        if (fingerprint && fingerprint !== settings.fingerprint) {
            throw new Unavailable('wrong-cluster', `${endpoint.url} belongs to the cluster ${fingerprint}, not to ${settings.fingerprint}`, 421);
        }
        // The client's identity may come from the socket or the proxy that is its configured endpoint.
        const hasCredentials = settings.token || settings.tokenFile || settings.jwtFile || settings.cert;
        if ([401, 403].includes(status) && !hasCredentials && !settings.endpoints.includes(endpoint)) {
            throw new Unavailable('unreachable', `the configured endpoints have failed, and ${endpoint.url} denies the request`);
        }
    }

    /**
     * Repeats a request whose credentials were refused, if their files have changed or may be about to change.
     * @param {Endpoint} endpoint @param {Request} request @param {number} limit
     * @param {AbortController} stop @param {Turn} [turn]
     */
    async #exchangeAcrossRenewal(endpoint, request, limit, stop, turn) {
        for (;;) {
            try {
                return await this.#exchange(endpoint, request, limit, stop, turn);
            } catch (error) {
                // An empty token file leaves the request without a token, and such a request gets 403.
                const wasFileEmpty = request.credentials.token === '';
                const isRefused = error instanceof GavelError && (error.status === 401 || (error.status === 403 && wasFileEmpty));
                if (!this.#transport.renew || !(isRefused || error instanceof TlsFailure)) throw error;
                if (this.#transport.renew(request)) continue;
                if (!isRefused) throw error;
                if (wasFileEmpty || this.signIn || !this.#mayBeRenewedSoon(request)) {
                    this.#transport.checkToken?.();
                    throw error;
                }
                await pause(RENEWAL_PAUSE, stop.signal);
            }
        }
    }

    /** @param {Request} refused */
    #mayBeRenewedSoon(refused) {
        const credentials = JSON.stringify(refused.credentials), now = performance.now();
        if (this.#refusal?.credentials !== credentials) this.#refusal = {credentials, since: now};
        return this.#wasAuthenticated && now < this.#refusal.since + RENEWAL_TIME;
    }

    /**
     * @param {Endpoint} endpoint @param {Request} request @param {number} limit
     * @param {AbortController} stop @param {Turn} [turn]
     */
    async #exchange(endpoint, request, limit, stop, turn) {
        const giveUp = () => stop.abort(new Silence('no response'));
        const forgetTurn = onAbort(turn?.signal, giveUp);
        const startTimer = () => {
            const due = performance.now() + limit;
            return (request.isBackground ? afterUnref : after)(limit, () => {
                // After a blocked event loop, the response may have arrived without being read yet.
                if (performance.now() - due > BLOCKED) timer = after(BLOCKED, giveUp);
                else giveUp();
            });
        };
        let timer = startTimer();
        Object.assign(request.headers, this.directory.headers());
        request.attempts++;
        const began = performance.now();
        let answer;
        try {
            // A response that has begun is read to its end, however slow the network is.
            answer = await this.#transport.exchange(endpoint, request, stop.signal, () => {
                forgetTurn();
                clearTimeout(timer);
                if (!stop.signal.aborted) timer = startTimer();
            });
            if (answer.isRejection()) request.rejections++;
            this.#checkCluster(endpoint, answer);
            request.revision = Number(answer.header('gavel-revision')) || 0;
            this.revision = Math.max(this.revision, request.revision);
            if (request.revision && answer.status !== 401) this.#wasAuthenticated = true;
            return checkResponse(endpoint, answer);
        } catch (error) {
            answer?.stream?.close();
            if (wasNeverSent(error)) request.attempts--;
            throw error;
        } finally {
            request.took = performance.now() - began;
            clearTimeout(timer);
        }
    }
}

/** @param {unknown} error */
function wasNeverSent(error) {
    return error instanceof TlsFailure ? error.isInHandshake : NEVER_SENT.includes(Object(error).code);
}

/** @param {Endpoint} endpoint @param {MemberResponse} answer */
function checkResponse(endpoint, answer) {
    // Another server's 404 must not be mistaken for a missing key, nor its 200 for a keep-alive.
    if (!answer.header('gavel-revision')) {
        throw new Unavailable(`http-${answer.status}`, `${endpoint.url} responded, but is not a Gavel member`);
    }
    if (answer.status < 300 || answer.status === 304) return answer;
    let problem;
    try {
        problem = {...answer.json()};
    } catch {
        problem = {};
    }
    const code = problem.code ?? `http-${answer.status}`;
    const Kind = RETRYABLE.includes(answer.status) ? Unavailable
        : code === 'precondition-failed' ? Conflict
        : code === 'stale-token' ? LockLost : GavelError;
    throw new Kind(code, problem.detail ?? '', answer.status, problem);
}
