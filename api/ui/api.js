// This module sends requests to the member that serves the UI. URLs are relative, so a proxy may add a path prefix.

import {encodePath, queryOf} from './places.js';
import {sequencer} from './sequencer.js';
import {toSentence} from './words.js';

/** @typedef {Record<string, string | number | boolean | undefined>} Parameters */

const readMs = 8000;
export const writeMs = 15000;  // A member times out after ten seconds.

export class Problem extends Error {
    /** @param {{status?: number, code?: string, detail?: string, title?: string, violations?: {pointer: string, reason: string}[], revision?: number, retained_ms?: number, blocking_keys?: string[]}} body */
    constructor({status = 0, code = 'no-answer', detail, title, violations = [], revision = 0, retained_ms: retainedMs = 0, blocking_keys: blockingKeys = []}) {
        super(detail || title || `${location.host} is not responding`);
        this.status = status;
        this.code = code;
        this.violations = violations;
        this.revision = revision;
        this.retainedMs = retainedMs;
        this.blockingKeys = blockingKeys;
    }

    // A denial starts with the identity's name, which is case-sensitive.
    get description() { return this.code === 'forbidden' ? `${this.message}.` : toSentence(this.message); }

    // A retry of the same request may succeed.
    get isRetryable() { return this.status === 0 || this.status === 429 || this.status >= 500; }
}

/** @param {unknown} error */
export function asProblem(error) {
    if (error instanceof Problem) return error;
    throw error;
}

/** Returns a `catch` handler that turns these statuses into null. @param {number[]} statuses */
export const orNull = (...statuses) => (/** @type {unknown} */ error) => {
    if (statuses.includes(asProblem(error).status)) return null;
    throw error;
};

/** A `catch` handler that returns a refusal, for a view that shows it in place. The main loop handles outages and sign-in. @param {unknown} error */
export function orProblem(error) {
    const problem = asProblem(error);
    if (problem.isRetryable || problem.status === 401) throw problem;
    return problem;
}

/**
 * The value lasts until the tab is closed. If the browser blocks storage, it lasts until the page is reloaded.
 * @param {string} key
 */
function storedValue(key) {
    let value = '';
    try {
        value = sessionStorage.getItem(key) ?? '';
    } catch { /* The value stays in memory. */ }
    return {
        get: () => value,
        /** @param {string} newValue */
        set(newValue) {
            value = newValue;
            try {
                if (newValue) sessionStorage.setItem(key, newValue);
                else sessionStorage.removeItem(key);
            } catch { /* The value stays in memory. */ }
        },
    };
}
export const token = storedValue('gavel-token');
export const author = storedValue('gavel-author');
// This is the identity of the token, or empty without one. What a user has typed is shown only to that identity.
export const signedIn = storedValue('gavel-identity');

/** @param {string} resource @param {string} name */
export function pathOf(resource, name) {
    // The browser would resolve these segments and request a different resource.
    if (name.split('/').some((part) => part === '.' || part === '..')) {
        throw new Problem({status: 400, code: 'bad-name', detail: 'a name must not contain a . or .. segment'});
    }
    return `${resource}/${encodePath(name)}`;
}

const throwNoResponse = () => { throw new Problem({}); };

/**
 * Returns a successful response, and throws a Problem otherwise.
 * @param {string} path @param {Parameters} parameters @param {RequestInit & {headers?: Record<string, string>}} init
 */
export async function request(path, parameters, init) {
    const headers = {...token.get() && {Authorization: `Bearer ${token.get()}`}, ...init.headers};
    const query = queryOf(parameters);
    const response = await fetch(`v1/${path}${query && '?'}${query}`,
        {...init, headers, cache: 'no-store', redirect: 'error'}).catch(throwNoResponse);
    const revision = Number(response.headers.get('Gavel-Revision')) || 0;
    sequencer.observe(revision);
    if (response.ok) return response;
    // An error that is not a problem document comes from a proxy.
    const problem = await response.json().catch(() => ({detail: `the server returned HTTP ${response.status}`}));
    throw new Problem({...problem, status: response.status, revision});
}

/**
 * Returns the document, plus `isPartial` if the member has omitted what the caller may not read.
 * All reads are stale reads, because the pulse reports this member's local state and such reads need no leader.
 * @param {string} path @param {Parameters} [parameters] @returns {Promise<any>}
 */
export async function get(path, parameters) {
    const response = await request(path, {...parameters, consistency: 'stale'}, {signal: AbortSignal.timeout(readMs)});
    return {...await response.json().catch(throwNoResponse), isPartial: response.headers.has('Gavel-Partial')};
}

/** Returns the identity of a token without storing it, or null if it is not valid. @param {string} candidate @returns {Promise<string | null>} */
export async function identityOf(candidate) {
    const init = {headers: {Authorization: `Bearer ${candidate}`}, signal: AbortSignal.timeout(readMs)};
    const response = await request('access', {consistency: 'stale'}, init).catch(orNull(401));
    const access = await response?.json().catch(throwNoResponse);
    // Until the anonymous identity is restricted, a member treats an invalid token as no token.
    return access && access.identity !== 'anonymous' ? access.identity : null;
}

/** @type {Set<string>} */
const forbidden = new Set();
export const clearForbidden = () => forbidden.clear();

/**
 * Returns null if the request is forbidden. It is not repeated, because each denial is written to the audit log.
 * @param {string} path @param {Parameters} [parameters]
 */
export async function getIfAllowed(path, parameters = {}) {
    const target = `${path}?${queryOf(parameters)}`;
    const result = forbidden.has(target) ? null : await get(path, parameters).catch(orNull(403));
    if (result === null) forbidden.add(target);
    return result;
}

/** @param {string} method @param {string} path @param {Parameters} parameters @param {Record<string, string>} headers @param {BodyInit} [body] @returns {Promise<any>} */
export async function send(method, path, parameters, headers, body) {
    return (await request(path, parameters, {method, headers, body, signal: AbortSignal.timeout(writeMs)})).json().catch(throwNoResponse);
}

/** Headers carry UTF-8, but browsers expect one character for each byte. @param {string} text */
export const encodeHeader = (text) => String.fromCharCode(...new TextEncoder().encode(text));

/** @param {string} reason */
export const authorHeaders = (reason) => ({'Gavel-Author': encodeHeader(author.get()), 'Gavel-Reason': encodeHeader(reason)});
