// This module sends the requests that are ready at the same time as one `POST /v1/batch`. It wraps a transport, so
// retries, time limits and cancellation treat a part like any other request.

import {MemberResponse, Request} from './members.js';
import {joined} from './values.js';
import {afterUnref, onAbort} from './waiting.js';

/** @import {Endpoint} from './endpoints.js' */
/** @import {Transport} from './platform.js' */
/** @import {Timer} from './waiting.js' */

/**
 * @typedef {object} Part
 * @property {Request} request
 * @property {string} head
 * @property {AbortSignal} signal
 * @property {() => void} onProgress
 * @property {(response: MemberResponse | Promise<MemberResponse>) => void} resolve
 * @property {(error: unknown) => void} reject
 */

// An upload reports no progress, so a batch stays well below the members' limit of 1 MiB.
const MOST_PARTS = 256, LARGEST_BODY = 32 << 10, LARGEST_BATCH = 256 << 10;
// A member or a proxy that has refused a batch gets none for this long.
const REFUSAL_TIME = 60_000;
const PROGRESS_INTERVAL = 100;
// After its last part, a response gets this long to end, so that its connection can be used again.
const ENDING = 1000;
const LONGEST_HEAD = 64 << 10;
// These headers are sent once, for all parts.
const COMMON = ['Authorization', 'If-Cluster', 'Known-Endpoints'];
const CR = 13, LF = 10;
const NO_BODY = new Uint8Array();

/** @param {Transport} transport @returns {Transport & {batches(endpoint: Endpoint): boolean}} */
export function batching(transport) {
    /** @type {Map<string, number>} */
    const refusedAt = new Map();
    /** @type {Map<string, {parts: Part[], bytes: number}>} These still take parts, by member and common headers. */
    const open = new Map();
    const batches = (/** @type {Endpoint} */ {url}) => performance.now() - (refusedAt.get(url) ?? -Infinity) > REFUSAL_TIME;

    /** @param {Endpoint} endpoint @param {Part[]} gathered */
    async function send(endpoint, gathered) {
        const parts = gathered.filter(isWanted);
        if (parts.length > 1) {
            if (await sendTogether(transport, endpoint, parts)) return;
            refusedAt.set(endpoint.url, performance.now());
        }
        for (const {request, signal, onProgress, resolve} of parts.filter(isWanted)) {
            request.batch = undefined;
            resolve(transport.exchange(endpoint, request, signal, onProgress));
        }
    }

    /** @param {Endpoint} endpoint @param {Part} part */
    function gather(endpoint, part) {
        const {headers, body} = part.request, bytes = part.head.length + (body?.length ?? 0);
        const key = `${endpoint.url} ${COMMON.map((name) => headers[name])}`;
        let group = open.get(key);
        if (!group || group.parts.length === MOST_PARTS || group.bytes + bytes > LARGEST_BATCH) {
            const {parts} = group = {parts: /** @type {Part[]} */ ([]), bytes: 0};
            open.set(key, group);
            transport.soon(() => {
                if (open.get(key)?.parts === parts) open.delete(key);
                void send(endpoint, parts);
            });
        }
        group.parts.push(part);
        group.bytes += bytes;
    }

    return {...transport, batches, exchange(endpoint, request, signal, onProgress) {
        const head = request.mayShare && (request.body?.length ?? 0) <= LARGEST_BODY && batches(endpoint) && headOf(request);
        if (!head) return transport.exchange(endpoint, request, signal, onProgress);
        return new Promise((resolve, reject) => gather(endpoint, {request, head, signal, onProgress, resolve, reject}));
    }};
}

/** Rejects a part that was aborted before it is sent. @param {Part} part */
function isWanted({signal, reject}) {
    if (signal.aborted) reject(signal.reason);
    return !signal.aborted;
}

/**
 * Settles each part as soon as its response arrives. Resolves to false if the batch was refused, so that nothing was
 * executed.
 * @param {Transport} transport @param {Endpoint} endpoint @param {Part[]} parts
 */
async function sendTogether(transport, endpoint, parts) {
    const common = Object.entries(parts[0].request.headers).filter(([name]) => COMMON.includes(name));
    const batch = new Request('POST', '/v1/batch', bodyOf(parts), {...Object.fromEntries(common), 'Content-Type': 'application/http'});
    batch.isStreamed = true;
    const unanswered = new Set(parts), stop = new AbortController();
    let reportedAt = performance.now();
    /** @type {Timer | undefined} */
    let timer;
    /** @param {Part} part @param {unknown} outcome */
    const settle = (part, outcome) => {
        if (!unanswered.delete(part)) return;
        part.request.credentials = batch.credentials;
        if (outcome instanceof MemberResponse) part.resolve(outcome);
        else part.reject(outcome);
        if (unanswered.size === 0) timer = afterUnref(parts.some(({signal}) => signal.aborted) ? 0 : ENDING, () => stop.abort());
    };
    const onProgress = () => {
        if (performance.now() < reportedAt + PROGRESS_INTERVAL) return;
        reportedAt = performance.now();
        unanswered.forEach((part) => part.onProgress());
    };
    const forget = parts.map((part) => {
        part.request.batch = batch;
        return onAbort(part.signal, () => settle(part, part.signal.reason));
    });
    try {
        const response = await transport.exchange(endpoint, batch, stop.signal, onProgress), {status, stream} = response;
        if (status >= 400 && status < 500) return false;
        if (status >= 300) {
            // No status but a 4xx proves that no part was executed.
            response.isRejection = () => false;
            parts.forEach((part) => settle(part, response));
        }
        const parser = new PartParser();
        onAbort(stop.signal, () => stream?.close());
        for await (const piece of stream?.pieces ?? []) {
            for (const [index, answer] of parser.parse(piece)) settle(parts[index], answer);
            onProgress();
        }
        if (unanswered.size > 0) throw new Error('the response to a batch is incomplete');
    } catch (error) {
        parts.forEach((part) => settle(part, error));
    } finally {
        forget.forEach((each) => each());
        clearTimeout(timer);
    }
    return true;
}

/**
 * Returns undefined if a character could end a line. The transport rejects such a request when it is sent alone.
 * @param {Request} request
 */
function headOf({method, target, headers, body}) {
    if (/[^!-~]/.test(target)) return undefined;
    let head = `${method} ${target} HTTP/1.1\r\n`;
    for (const name in headers) {
        if (/[^ -~\x80-\xff]/.test(headers[name])) return undefined;
        if (!COMMON.includes(name)) head += `${name}: ${headers[name]}\r\n`;
    }
    return body ? `${head}Content-Length: ${body.length}\r\n\r\n` : `${head}\r\n`;
}

/** A head has one character for each byte. @param {Part[]} parts */
function bodyOf(parts) {
    const bytes = new Uint8Array(parts.reduce((sum, {head, request}) => sum + head.length + (request.body?.length ?? 0), 0));
    let end = 0;
    for (const {head, request: {body = []}} of parts) {
        for (let at = 0; at < head.length; at++) bytes[end++] = head.charCodeAt(at);
        bytes.set(body, end);
        end += body.length;
    }
    return bytes;
}

// Parses the responses in the body of a batch, wherever the network has split them.
export class PartParser {
    /** @type {Uint8Array} This is the beginning of an incomplete head. */
    #rest = new Uint8Array();
    /** @type {{index: number, response: MemberResponse, pieces: Uint8Array[], missing: number} | undefined} */
    #part;

    /** @param {Uint8Array} piece @returns {Generator<[index: number, response: MemberResponse]>} */
    * parse(piece) {
        const bytes = this.#rest.length > 0 ? joined([this.#rest, piece]) : piece;
        let at = 0;
        for (;;) {
            if (!this.#part) {
                const end = endOfHead(bytes, at);
                if (end < 0) break;
                this.#part = partOf(Reflect.apply(String.fromCharCode, null, bytes.subarray(at, end)));
                at = end;
            }
            const part = this.#part, taken = bytes.subarray(at, at + part.missing);
            part.pieces.push(taken);
            at += taken.length;
            if ((part.missing -= taken.length) > 0) break;
            this.#part = undefined;
            part.response.body = joined(part.pieces);
            yield [part.index, part.response];
        }
        this.#rest = bytes.subarray(at);
        if (this.#rest.length > LONGEST_HEAD) throw malformed();
    }
}

/** Returns the offset after the empty line, or -1. @param {Uint8Array} bytes @param {number} start */
function endOfHead(bytes, start) {
    for (let at = start + 3; at < bytes.length; at++) {
        if (bytes[at] === LF && bytes[at - 2] === LF && bytes[at - 1] === CR) return at + 1;
    }
    return -1;
}

/** @param {string} head */
function partOf(head) {
    const names = head.toLowerCase();
    const header = (/** @type {string} */ name) => {
        const at = names.indexOf(`\n${name}:`);
        return at < 0 ? '' : head.slice(at + name.length + 2, head.indexOf('\r', at)).trim();
    };
    const [, status, index] = /^HTTP\/1\.1 (\d{3})[^\r]*\r\nGavel-Part: (\d+)\r/.exec(head) ?? [], length = header('content-length');
    if (!status || /\D/.test(length)) throw malformed();
    return {index: Number(index), response: new MemberResponse(Number(status), header, NO_BODY), pieces: [], missing: Number(length)};
}

function malformed() {
    return new Error('the response to a batch is malformed');
}
