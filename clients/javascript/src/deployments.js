// This module builds the requests that deploy, tag and roll back the keys with a prefix, and decodes their responses.

import {withJson} from './members.js';
import {pointText} from './options.js';
import {encoded, kindOf, toBase64} from './values.js';

/** @import * as Api from '../index.js' */

/** @param {string} prefix @param {Api.Values} values @param {Api.ApplyOptions} options */
export function applyRequest(prefix, values, {prune = false, dryRun = false, ifAsAt}) {
    if (!['Map', 'Object'].includes(kindOf(values))) throw new TypeError('the values must be a Map or a plain object');
    const pairs = kindOf(values) === 'Map' ? /** @type {Map<string, unknown>} */ (values) : Object.entries(values);
    const keys = Array.from(pairs, ([key, value]) => {
        const [body, type] = encoded(value, false);
        // The cluster chooses the type of bytes and text by the name.
        return {key, content_type: type === 'application/json' ? type : undefined, encoding: 'base64', value: toBase64(body)};
    });
    return withJson('POST', `/v1/apply${dryRun ? '?dry_run=true' : ''}`, {prefix, prune, if_as_at: pointText(ifAsAt), keys});
}

/** @param {any} done @returns {Api.Applied} */
export function appliedOf({revision, previous_revision: previousRevision, created, changed, deleted, unchanged, changes}) {
    return {revision, previousRevision, created, changed, deleted, unchanged,
            changes: changes ? new Map(changes.map((/** @type {any} */ {key, kind}) => [key, kind])) : null};
}

/** @param {string} name @param {string} prefix */
export function tagTarget(name, prefix) {
    if (typeof name !== 'string') throw new TypeError('the name of a tag must be a string');
    return `/v1/tags/${encodeURIComponent(name)}?prefix=${encodeURIComponent(prefix)}`;
}

/** @param {any} item @returns {Api.Tag} */
export function tagOf({name, prefix, revision, keys, bytes, time, author = '', reason = '', identity}) {
    return {name, prefix, revision, keys, bytes, time: new Date(time), author, reason, identity};
}
