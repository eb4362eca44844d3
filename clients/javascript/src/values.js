// This module encodes and decodes values without changing their bytes.

export class Entry {
    /**
     * @param {string} key @param {Uint8Array} value @param {string} contentType @param {number} revision
     * @param {number} version
     */
    constructor(key, value, contentType, revision, version) {
        this.key = key;
        this.value = value;
        this.contentType = contentType;
        this.revision = revision;
        this.version = version;
    }

    text() {
        return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(this.value);
    }

    /** @returns {unknown} */
    json() {
        return JSON.parse(new TextDecoder().decode(this.value));
    }
}

/** Decodes an item of a list, a watch or a transaction. @param {any} item */
export function entryOf(item) {
    const text = atob(item.value), value = new Uint8Array(text.length);
    for (let at = 0; at < text.length; at++) value[at] = text.charCodeAt(at);
    return new Entry(item.key, value, item.content_type, item.revision, item.version);
}

/**
 * Unlike instanceof, this recognises objects from other realms.
 * @param {unknown} value
 */
function kindOf(value) {
    return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/**
 * Bytes are copied, so that a retry sends the same ones.
 * @param {unknown} value @returns {[body: Uint8Array, contentType: string]}
 */
export function encoded(value) {
    if (kindOf(value).endsWith('ArrayBuffer')) return encoded(new Uint8Array(/** @type {ArrayBuffer} */ (value)));
    if (ArrayBuffer.isView(value)) {
        return [new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice(), 'application/octet-stream'];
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

/**
 * Encodes a condition or an operation for the HTTP API.
 * @param {Record<string, any>} part @returns {object}
 */
export function sent(part) {
    if ('put' in part) return {...part, put: sent(part.put)};
    if (!('value' in part)) return part;
    if ('encoding' in part) throw new TypeError('the encoding field is not supported: pass the value as bytes');
    const [body, contentType] = encoded(part.value);
    let text = '';
    for (let at = 0; at < body.length; at += 8192) text += String.fromCharCode(...body.subarray(at, at + 8192));
    return {...part, content_type: part.content_type ?? contentType, value: btoa(text), encoding: 'base64'};
}
