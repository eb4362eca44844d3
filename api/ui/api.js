// Requests to the member that serves the page. Addresses are relative, so a proxy may put it under a path.

import {escaped, queryOf} from './places.js';
import {sequencer} from './sequencer.js';
import {sentence} from './words.js';

/** @typedef {Record<string, string | number | boolean | undefined>} Parameters */

const readMs = 8000;
export const writeMs = 15000;  // A member gives up after ten seconds.

export class Problem extends Error {
    /** @param {{status?: number, code?: string, detail?: string, title?: string, violations?: {pointer: string, reason: string}[], revision?: number, retained_ms?: number}} body */
    constructor({status = 0, code = 'no-answer', detail, title, violations = [], revision = 0, retained_ms: retainedMs = 0}) {
        super(detail || title || `${location.host} is not responding`);
        this.status = status;
        this.code = code;
        this.violations = violations;
        this.revision = revision;
        this.retainedMs = retainedMs;
    }

    // A refusal begins with the identity's name, whose case counts.
    get inWords() { return this.code === 'forbidden' ? `${this.message}.` : sentence(this.message); }

    // The same request may have another end.
    get mayPass() { return this.status === 0 || this.status === 429 || this.status >= 500; }
}

/** @param {unknown} error */
export function asProblem(error) {
    if (error instanceof Problem) return error;
    throw error;
}

/** For `catch`: these statuses are an answer, too. @param {number[]} statuses */
export const orNull = (...statuses) => (/** @type {unknown} */ error) => {
    if (statuses.includes(asProblem(error).status)) return null;
    throw error;
};

/**
 * A browser may refuse to store anything. The value then lasts as long as the page.
 * @param {() => Storage} storage @param {string} key
 */
function kept(storage, key) {
    let value = '';
    try {
        value = storage().getItem(key) ?? '';
    } catch { /* See above. */ }
    return {
        get: () => value,
        /** @param {string} wanted */
        set(wanted) {
            value = wanted;
            try {
                storage().setItem(key, wanted);
            } catch { /* See above. */ }
        },
    };
}
export const token = kept(() => sessionStorage, 'gavel-token');
export const author = kept(() => localStorage, 'gavel-author');

/** @param {string} resource @param {string} name */
export function pathOf(resource, name) {
    // The browser would resolve them, and ask for something else.
    if (name.split('/').some((part) => part === '.' || part === '..')) {
        throw new Problem({status: 400, code: 'bad-name', detail: 'a name must not contain a . or .. segment'});
    }
    return `${resource}/${escaped(name)}`;
}

const unanswered = () => { throw new Problem({}); };

/**
 * Gives a success, and throws a Problem for anything else.
 * @param {string} path @param {Parameters} parameters @param {RequestInit & {headers?: Record<string, string>}} request
 */
export async function ask(path, parameters, request) {
    const headers = {...request.headers, ...token.get() && {Authorization: `Bearer ${token.get()}`}};
    const query = queryOf(parameters);
    const answer = await fetch(`v1/${path}${query && '?'}${query}`,
        {...request, headers, cache: 'no-store', redirect: 'error'}).catch(unanswered);
    const revision = Number(answer.headers.get('Gavel-Revision')) || 0;
    sequencer.observe(revision);
    if (answer.ok) return answer;
    // What is no problem of the API comes from a proxy.
    const told = await answer.json().catch(() => ({detail: `the server returned HTTP ${answer.status}`}));
    throw new Problem({...told, status: answer.status, revision});
}

/**
 * Every read is of this member's own state: the pulse tells of that state, and it needs no leader.
 * @param {string} path @param {Parameters} [parameters]
 */
const look = (path, parameters) => ask(path, {...parameters, consistency: 'stale'}, {signal: AbortSignal.timeout(readMs)});

/** @param {string} path @param {Parameters} [parameters] @returns {Promise<any>} */
export const get = async (path, parameters) => (await look(path, parameters)).json().catch(unanswered);

/** @param {string} path @param {Parameters} parameters */
export async function getBytes(path, parameters) {
    const answer = await look(path, parameters);
    return {headers: answer.headers, bytes: new Uint8Array(await answer.arrayBuffer().catch(unanswered))};
}

/** @type {Set<string>} */
const forbidden = new Set();
export const forgetRefusals = () => forbidden.clear();

/**
 * Null: the caller may not. It is not asked again, for each refusal goes into the audit.
 * @param {string} path @param {Parameters} [parameters]
 */
export async function getIfAllowed(path, parameters = {}) {
    const target = `${path}?${queryOf(parameters)}`;
    const got = forbidden.has(target) ? null : await get(path, parameters).catch(orNull(403));
    if (got === null) forbidden.add(target);
    return got;
}

/** @param {string} method @param {string} path @param {Parameters} parameters @param {Record<string, string>} headers @param {BodyInit} [body] @returns {Promise<any>} */
export async function send(method, path, parameters, headers, body) {
    return (await ask(path, parameters, {method, headers, body, signal: AbortSignal.timeout(writeMs)})).json().catch(unanswered);
}

/** Header fields carry UTF-8, and browsers want a character for each byte. @param {string} text */
export const field = (text) => String.fromCharCode(...new TextEncoder().encode(text));

/** @param {string | null} text */
export const unfield = (text) => new TextDecoder().decode(Uint8Array.from(text ?? '', (each) => each.charCodeAt(0)));

/** @param {string} reason */
export const noteFields = (reason) => ({'Gavel-Author': field(author.get()), 'Gavel-Reason': field(reason)});
