// SignIn exchanges a JWT for short-lived access tokens, and renews them. An exchange is part of the attempt that needs
// it, so the caller's retries provide the failover.

import {GavelError, Silence, Unavailable} from './errors.js';
import {ATTEMPT, LONGEST_WAIT, withJson} from './members.js';
import {unlessAborted, withDeadline} from './waiting.js';

/** @import {Stamp} from './lease.js' */
/** @import {MemberResponse, Request} from './members.js' */
/** @import {Settings} from './platform.js' */

/**
 * The renewal is due at the age `due`, or when the file no longer has `jwt`. A failure updates both.
 * @typedef {{text: string, lifetime: number, requested: Stamp, jwt: string, due: number, hasWarned?: boolean,
 *            isRejected?: boolean}} IssuedToken
 */
/** @typedef {(request: Request, limit: number) => Promise<MemberResponse>} Send It sends a request to one member. */

// These are fractions of a token's lifetime. The last third has room for two queued requests.
const RENEWAL_DUE = 2 / 3, RETRY_PAUSE = 1 / 16, QUEUED_REQUEST = 1 / 8;
const LONGEST_RETRY_PAUSE = 5000, SHORTEST_WAIT = 250;
/** @type {Record<string, number>} */
const UNITS = {ms: 1, s: 1000, m: 60_000, h: 3_600_000};

export class SignIn {
    onIssued = () => {};
    #settings;
    #readJwt;
    #now;
    #warn;
    /** @type {Promise<IssuedToken> | undefined} */
    #running;

    /**
     * The token is kept in the settings, so that the keeper starts with it.
     * @param {Settings} settings @param {() => string} readJwt @param {() => Stamp} now
     * @param {(message: string) => void} [warn]
     */
    constructor(settings, readJwt, now, warn) {
        this.#settings = settings;
        this.#readJwt = readJwt;
        this.#now = now;
        this.#warn = warn;
    }

    /** A wait for a lock ends with the token of its latest request, so it must be renewed in time. */
    longestWait() {
        const lifetime = this.#settings.issued?.lifetime ?? 0;
        return Math.min(Math.max(lifetime * QUEUED_REQUEST, SHORTEST_WAIT), LONGEST_WAIT);
    }

    /** Returns whether the request's token has been replaced, or is due to be. @param {Request} request */
    isOutdated({headers}) {
        const token = this.#usable();
        return !token || !this.#isFresh(token, this.#readJwt()) || headers.Authorization !== `Bearer ${token.text}`;
    }

    /**
     * Sends the request with a token, and once more with a new one after a 401. A second 401 is final only if the
     * cluster has issued the same token again. Another token may have expired or been revoked while the request was open.
     * The caller must check `signal` after an error.
     * @param {Send} send @param {Request} request @param {number} limit @param {AbortSignal} [signal]
     */
    async attempt(send, request, limit, signal) {
        for (let rejected = ''; ;) {
            const began = performance.now();
            const token = await this.#current(send, Math.min(limit, ATTEMPT), signal);
            request.headers.Authorization = `Bearer ${token.text}`;
            try {
                return await send(request, Math.max(limit - (performance.now() - began), limit / 2));
            } catch (error) {
                if (!(error instanceof GavelError) || error.status !== 401 || token.text === rejected) throw error;
                if (this.#settings.issued?.text === token.text) this.#settings.issued.isRejected = true;
                if (rejected) throw new Unavailable(error.code, error.detail, error.status, error.problem);
                rejected = token.text;
            }
        }
    }

    /** @param {IssuedToken} token */
    #age({requested}) {
        return Math.max(...this.#now().map((time, at) => time - requested[at]));
    }

    /** @param {IssuedToken} token @param {string} jwt */
    #isFresh(token, jwt) {
        return token.jwt === jwt && this.#age(token) < token.due;
    }

    #usable() {
        const token = this.#settings.issued;
        return token && !token.isRejected && this.#age(token) < token.lifetime ? token : undefined;
    }

    /** @param {Send} send @param {number} limit @param {AbortSignal} [signal] @returns {Promise<IssuedToken>} */
    async #current(send, limit, signal) {
        const jwt = this.#readJwt(), token = this.#usable(), other = this.#running;
        if (token && (other || this.#isFresh(token, jwt))) return token;
        if (!other) return this.#running = this.#renew(send, jwt, limit, signal).finally(() => this.#running = undefined);
        try {
            return await withDeadline(limit, (deadline) => unlessAborted(unlessAborted(other, signal), deadline));
        } catch (error) {
            throw error instanceof GavelError ? error : noResponse();
        }
    }

    /**
     * After a failure, it returns the current token as long as that is usable.
     * @param {Send} send @param {string} jwt @param {number} limit @param {AbortSignal} [signal]
     */
    async #renew(send, jwt, limit, signal) {
        try {
            const issued = this.#settings.issued = await this.#exchange(send, jwt, limit);
            this.onIssued();
            return issued;
        } catch (error) {
            // Other calls may be waiting for this exchange, and must not get the reason of this one's signal.
            if (signal?.aborted || !(error instanceof GavelError)) throw noResponse();
            const token = this.#usable();
            if (!token) throw error;
            token.jwt = jwt;
            token.due = this.#age(token) + Math.min(token.lifetime * RETRY_PAUSE, LONGEST_RETRY_PAUSE);
            if (!token.hasWarned) this.#warn?.(`the access token was not renewed, and is used until it expires: ${error.message}`);
            token.hasWarned = true;
            return token;
        }
    }

    /** @param {Send} send @param {string} jwt @param {number} limit @returns {Promise<IssuedToken>} */
    async #exchange(send, jwt, limit) {
        const requested = this.#now(), request = withJson('POST', '/v1/access/sign-in', {jwt}), current = this.#usable();
        // The current token marks a renewal, which the limit on tokens does not refuse.
        if (current) request.headers.Authorization = `Bearer ${current.text}`;
        const response = await send(request, limit).catch((error) => {
            if (!(error instanceof GavelError) || !error.status) throw error;
            const {code, detail} = error;
            const Kind = error instanceof Unavailable ? Unavailable : GavelError;
            throw new Kind(code, `cannot sign in with ${this.#settings.jwtFile}: ${detail}`, error.status, error.problem);
        });
        try {
            const {token: text, expires_in: expiresIn} = response.json();
            const lifetime = [...expiresIn.matchAll(/([\d.]+)(ms|s|m|h)/g)]
                .reduce((sum, [, number, unit]) => sum + number * UNITS[unit], 0);
            return {text, lifetime, requested, jwt, due: lifetime * RENEWAL_DUE};
        } catch {
            throw new Unavailable('bad-response', 'the response to the sign-in is malformed');
        }
    }
}

function noResponse() {
    return Object.assign(new Unavailable('unreachable', 'no member has responded to the sign-in'), {cause: new Silence()});
}
