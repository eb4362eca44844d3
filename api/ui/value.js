// This module reads, writes and shows values. A value stays bytes and is never parsed and serialised again.

import {authorHeaders, encodeHeader, get, pathOf, send} from './api.js';
import {diffView} from './difference.js';
import {h} from './dom.js';
import {indentJson, isJsonType} from './json.js';
import {name} from './parts.js';
import {redraw} from './signals.js';
import {clockNow, formatSize, parseDuration} from './words.js';

/**
 * `text` is null unless it encodes to the same bytes. `ttl` is empty for a key without one, and `expiresAt` is known only for a current value.
 * @typedef {{key: string, revision: number, createRevision: number, version: number, type: string, session: string, author: string,
 *     identity: string, reason: string, ttl: string, expiresAt: number | null, bytes: Uint8Array<ArrayBuffer>, text: string | null}} Value
 * @typedef {Value & {text: string}} TextValue
 */

const plainMax = 65536;
const dumpedMax = 4096;

/** @param {Uint8Array} bytes */
function asText(bytes) {
    try {
        return bytes.includes(0) ? null : new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(bytes);
    } catch {
        return null;
    }
}

/** @param {string} key @param {string} [revision] @returns {Promise<Value>} */
export async function readValue(key, revision) {
    const item = await get(pathOf('config', key), {revision, meta: true, values: 'base64'});
    const bytes = Uint8Array.from(atob(item.value), (each) => each.charCodeAt(0));
    return {
        key, bytes, text: asText(bytes), type: item.content_type, revision: item.revision, createRevision: item.create_revision, version: item.version,
        session: item.session ?? '', author: item.author, identity: item.identity ?? '', reason: item.reason,
        ttl: item.ttl ?? '', expiresAt: item.expires_in ? clockNow() + parseDuration(item.expires_in) : null,
    };
}

/**
 * Writes only if the key is still `expected`, where null means absent. Returns the new version.
 * @param {{key: string, type: string, ttl: string, bytes: Uint8Array<ArrayBuffer>}} value @param {Value | null} expected
 * @param {string} reason @param {Record<string, string>} fields @returns {Promise<number>}
 */
export async function putValue({key, type, ttl, bytes}, expected, reason, fields) {
    /** @type {Record<string, string>} */
    const condition = expected ? {'If-Match': `"${expected.revision}"`} : {'If-None-Match': '*'};
    return (await send('PUT', pathOf('config', key), {ttl: ttl || undefined}, {...fields, ...condition, ...authorHeaders(reason), 'Content-Type': encodeHeader(type)}, bytes)).version;
}

/** Deletes the key only if it still has this value. @param {Value} expected @param {string} reason @param {Record<string, string>} fields */
export const deleteValue = ({key, revision}, reason, fields) => send('DELETE', pathOf('config', key), {}, {...fields, 'If-Match': `"${revision}"`, ...authorHeaders(reason)});

/** Only such a value is shown by default, compared and edited. @param {Value} value @returns {value is TextValue} */
export const isEditableText = (value) => value.text !== null && value.bytes.length <= plainMax;

/** A value is null if the key does not exist. @param {Value | null} from @param {Value | null} into */
export function valueDiff(from, into) {
    const types = from && into && from.type !== into.type && h('p', null, 'The content type changes from ', name(from.type), ' to ', name(into.type), '.');
    const values = [from, into].filter((each) => each !== null);
    if (values.every(isEditableText)) return [types, diffView(from?.text ?? null, into?.text ?? null)];
    const [first, second] = values.map((each) => formatSize(each.bytes.length));
    return [types, h('p', null, second ? `The size changes from ${first} to ${second}.` : `The value has ${first}.`, ' Binary and large values are not compared.')];
}

/** @param {Uint8Array} bytes */
const hexDump = (bytes) => Array.from({length: Math.ceil(bytes.length / 16)}, (_, i) => {
    const row = [...bytes.subarray(i * 16, i * 16 + 16)];
    const digits = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    return `${(i * 16).toString(16).padStart(4, '0')}  ${digits.padEnd(48)} ${row.map((byte) => byte > 31 && byte < 127 ? String.fromCharCode(byte) : '.').join('')}`;
}).join('\n');

/** The download uses a blob, because a link could not send the token. @param {Value} value */
function download({key, bytes}) {
    const href = URL.createObjectURL(new Blob([bytes], {type: 'application/octet-stream'}));
    h('a', {href, download: key.split('/').at(-1)}).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/** @param {string} text */
const preformatted = (text) => h('pre', {class: 'stored', tabindex: 0}, text.replaceAll('\r\n', '\n'));

/** @type {Set<string>} */
const opened = new Set();

/** @param {Value} value */
export function valueView(value) {
    const {key, text, type, bytes} = value;
    if (text !== null && bytes.length <= plainMax) {
        const isIndented = isJsonType(type) && !text.trim().includes('\n') && text.length > 60;
        return h('div', null, preformatted(isIndented ? indentJson(text) : text),
            h('p', {class: 'quiet'}, isIndented ? 'Formatted for display; stored as one line.' : text === '' ? 'The value is empty.' : text.includes('\r\n') && 'The value contains CR LF line endings.'));
    }
    const open = () => {
        opened.add(key);
        redraw();
    };
    return h('div', null,
        h('p', null, `${formatSize(bytes.length)} of `, h('bdi', null, type), text === null ? ' (binary). ' : '. ',
            h('button', {class: 'plain', onclick: () => download(value)}, 'Download'), !opened.has(key) && [' · ', h('button', {class: 'plain', onclick: open}, 'Show value')]),
        opened.has(key) && [preformatted(text ?? hexDump(bytes.subarray(0, dumpedMax))), text === null && bytes.length > dumpedMax && h('p', {class: 'quiet'}, `Showing the first ${formatSize(dumpedMax)}.`)]);
}
