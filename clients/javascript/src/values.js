// This module encodes and decodes values without changing their bytes.

/** @import {Change, Entry as ApiEntry} from '../index.js' */
/** @import {MemberResponse} from './members.js' */

const decoder = new TextDecoder();

export class Entry {
    /**
     * @param {string} key @param {Uint8Array} value @param {string} contentType @param {number} revision
     * @param {number} version @param {number} [ttl]
     */
    constructor(key, value, contentType, revision, version, ttl) {
        this.key = key;
        this.value = value;
        this.contentType = contentType;
        this.revision = revision;
        this.version = version;
        if (ttl) this.ttl = ttl;
    }

    text() {
        return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(this.value);
    }

    /** @returns {unknown} */
    json() {
        return JSON.parse(textOf(this.value));
    }
}

// A cache loads many values that are never read, so it decodes each one on first use. The program gets only copies.
export class LazyEntry {
    /** @type {string | Uint8Array} */
    #value;

    /** @param {any} item */
    constructor(item) {
        this.key = item.key;
        this.#value = item.value;
        this.contentType = item.content_type;
        this.revision = item.revision;
        this.version = item.version;
        this.ttl = millisecondsIn(item.ttl);
    }

    get value() {
        return this.#value = typeof this.#value === 'string' ? fromBase64(this.#value) : this.#value;
    }

    get base64() {
        return typeof this.#value === 'string' ? this.#value : toBase64(this.#value);
    }
}

/** The cluster writes a duration of a second or more as, for example, `1.5s`. @param {string} [text] */
function millisecondsIn(text) {
    return text ? Math.round(parseFloat(text) * 1000) : undefined;
}

/** Decodes an item of a list, a watch or a transaction. @param {any} item */
export function entryOf(item) {
    return new Entry(item.key, fromBase64(item.value), item.content_type, item.revision, item.version, millisecondsIn(item.ttl));
}

/** Decodes an event of a watch. @param {any} event @returns {Change} */
export function changeOf(event) {
    return {key: event.key, entry: event.event === 'put' ? entryOf(event) : null, ...(event.expired && {expired: true})};
}

/** Decodes the response to a read of one key. @param {string} key @param {MemberResponse} response */
export function entryIn(key, response) {
    const {body, header} = response;
    return new Entry(key, body, header('content-type'), revisionIn(response), Number(header('gavel-version')),
                     millisecondsIn(header('gavel-ttl')));
}

/** Returns the revision of the key that was read. @param {MemberResponse} response */
export function revisionIn({header}) {
    return Number(header('etag').replace(/\D/g, ''));
}

/** @param {Uint8Array} bytes */
export function textOf(bytes) {
    return decoder.decode(bytes);
}

/** Copies the pieces into an array that shares its memory with nothing. @param {Uint8Array[]} pieces */
export function joined(pieces) {
    const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
    let at = 0;
    for (const piece of pieces) {
        whole.set(piece, at);
        at += piece.length;
    }
    return whole;
}

/** Older browsers lack the native conversions. @param {string} base64 @returns {Uint8Array} */
export function fromBase64(base64) {
    if (!('fromBase64' in Object(Uint8Array))) return Uint8Array.from(atob(base64), (each) => each.charCodeAt(0));
    // For small values, this is twice as fast as Uint8Array.fromBase64().
    const padding = base64.endsWith('==') ? 2 : base64.endsWith('=') ? 1 : 0;
    const bytes = new Uint8Array(Math.max(Math.floor(base64.length * 3 / 4) - padding, 0));
    const {written} = Object(bytes).setFromBase64(base64);
    return written < bytes.length ? bytes.slice(0, written) : bytes;
}

/** @param {Uint8Array} bytes @returns {string} */
export function toBase64(bytes) {
    return Object(bytes).toBase64?.() ?? btoa(oneCharacterEach(bytes));
}

/** @param {Uint8Array} bytes */
function oneCharacterEach(bytes) {
    return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
}

/**
 * Revisions can repeat in a restored cluster, so the values are compared, too.
 * @param {ApiEntry | null | undefined} one @param {ApiEntry | null | undefined} other
 */
export function isSameEntry(one, other) {
    if (!one || !other) return !one && !other;
    return one.revision === other.revision && one.version === other.version && one.contentType === other.contentType
        && one.value.length === other.value.length && one.value.every((byte, at) => byte === other.value[at]);
}

/**
 * Orders names by their UTF-8 bytes, as the cluster does. `<` would compare UTF-16 units.
 * @param {string} one @param {string} other
 */
export function compareNames(one, other) {
    let at = 0;
    while (at < one.length && one[at] === other[at]) at++;
    return (one.codePointAt(at) ?? -1) - (other.codePointAt(at) ?? -1);
}

/**
 * A header carries one byte for each character, so text is sent as its UTF-8 bytes.
 * @param {string} text
 */
export function inHeader(text) {
    return oneCharacterEach(new TextEncoder().encode(text));
}

/**
 * Unlike instanceof, this recognises objects from other realms.
 * @param {unknown} value
 */
export function kindOf(value) {
    return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/**
 * Bytes are copied, so that a retry sends the same ones. A caller that converts them at once needs no copy.
 * @param {unknown} value @returns {[body: Uint8Array, contentType: string]}
 */
export function encoded(value, copies = true) {
    if (kindOf(value).endsWith('ArrayBuffer')) return encoded(new Uint8Array(/** @type {ArrayBuffer} */ (value)), copies);
    if (ArrayBuffer.isView(value)) {
        const bytes = new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
        return [copies ? bytes.slice() : bytes, 'application/octet-stream'];
    }
    if (typeof value === 'string') return [new TextEncoder().encode(value), 'text/plain; charset=utf-8'];
    const json = JSON.stringify(value, (_, each) => {
        if (typeof each === 'number' && !Number.isFinite(each)) throw new TypeError(`${each} cannot be encoded as JSON`);
        // A Map, a Blob or a Promise would be written as {}.
        if (typeof each === 'object' && !['Object', 'Array', 'Null'].includes(kindOf(each))) {
            throw new TypeError(`${kindOf(each)} cannot be encoded as JSON`);
        }
        return each;
    });
    if (json === undefined) throw new TypeError('the value must be bytes, a string or serialisable as JSON');
    return [new TextEncoder().encode(json), 'application/json'];
}

/** @param {unknown} ttl */
export function ttlText(ttl) {
    if (ttl === undefined) return undefined;
    if (typeof ttl !== 'number') throw new TypeError('ttl must be a number of milliseconds');
    return `${Math.round(ttl)}ms`;
}

/**
 * Encodes a condition or an operation for the HTTP API.
 * @param {Record<string, any>} part @returns {object}
 */
export function sent(part) {
    if ('put' in part) return {...part, put: {...sent(part.put), ttl: ttlText(part.put.ttl)}};
    if (!('value' in part)) return part;
    if ('encoding' in part) throw new TypeError('the encoding field is not supported: pass the value as bytes');
    const [body, contentType] = encoded(part.value, false);
    return {...part, content_type: part.content_type ?? contentType, value: toBase64(body), encoding: 'base64'};
}
