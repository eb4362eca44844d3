// #/config/KEY: the value, its versions, and the way back to one of them.

import {asProblem, get, getIfAllowed, orNull} from './api.js';
import {confirm} from './dialog.js';
import {difference} from './difference.js';
import {h} from './dom.js';
import {beginDraft, editor} from './editor.js';
import {keyTitle} from './folder.js';
import {command, facts, lackOf, link, name, opener, signer, subtitle} from './parts.js';
import {to} from './places.js';
import {may} from './pulse.js';
import {steady} from './steady.js';
import {isPlain, putValue, readValue, shownValue} from './value.js';
import {clock, gavel, size} from './words.js';

/** @import {Version, View} from './shapes.js' */
/** @import {Value} from './value.js' */
/**
 * `then` is what the address names: a value, or why there is none.
 * @typedef {{key: string, present: Value | null, then: Value | string | null, schema: string | undefined, mayWrite: boolean,
 *     past: {changes: Version[], next_cursor?: string} | null, deletion: Version | undefined}} OneKey
 */

/** @param {Value} from @param {Value} into */
function change(from, into) {
    const types = from.type !== into.type && h('p', null, 'The content type changes from ', name(from.type), ' to ', name(into.type), '.');
    if (isPlain(from) && isPlain(into)) return [types, difference(from.text, into.text)];
    return [types, h('p', null, `The size changes from ${size(from.bytes.length)} to ${size(into.bytes.length)}. Binary and large values are not compared.`)];
}

/** @param {Value} then @param {OneKey} data */
function goBack(then, {present, deletion}) {
    const {key, version, revision} = then;
    confirm({
        title: `Roll back ${key} to version ${version}?`,
        effects: [present ? change(present, then) : isPlain(then) && difference('', then.text),
            `The value of version ${version} is saved as a new version. Watchers are notified immediately.`,
            `Only this key changes, and only if ${present ? 'no other client changes it first' : 'it still does not exist'}.`],
        button: `Roll back to version ${version}`,
        same: (reason) => gavel('rollback', key, {to: revision, 'if-as-at': (present ?? deletion)?.revision ?? '', reason}),
        outdated: (/** @type {OneKey} */ data) => (data.present ?? data.deletion)?.revision === (present ?? deletion)?.revision ? '' : 'The key has changed. Close this dialog and review it again.',
        async carryOut(reason, fields) {
            const made = await putValue(then, present, reason || `rollback to version ${version}`, fields);
            return [name(key), ` was saved as version ${made}, with the value of version ${version}.`];
        },
    });
}

/** @param {Value} then @param {OneKey} data */
function oldVersion(then, data) {
    const {key, present, past, mayWrite} = data;
    const isOfEarlierLife = present && present.createRevision > then.revision;
    const isSame = present?.type === then.type && present.bytes.length === then.bytes.length && present.bytes.every((byte, i) => byte === then.bytes[i]);
    const time = past?.changes.find((each) => each.revision === then.revision)?.time;
    return [
        h('p', {class: 'notice'}, `This is version ${then.version}${time ? `, saved ${clock(time)}` : ''}${isOfEarlierLife ? ', before the key was deleted' : ''}. `,
            present ? [`The current version is ${present.version}. `, h('a', {href: to('config', key)}, 'View the current version')] : 'The key has been deleted.'),
        shownValue(then),
        h('p', {class: 'acts'}, !mayWrite ? h('span', {class: 'quiet'}, 'Cannot roll back: ', lackOf('write', 'this key'))
            : then.session || present?.session ? h('span', {class: 'quiet'}, 'Ephemeral keys cannot be rolled back in the web UI.')
                : isSame ? h('span', {class: 'quiet'}, 'This value is identical to the current one.') : opener(`Roll back to version ${then.version}…`, () => goBack(then, data))),
        present && h('section', null, subtitle(`Changes since version ${then.version}`), change(then, present)),
    ];
}

/** @param {Value} present @param {boolean} mayWrite */
function presentVersion(present, mayWrite) {
    const words = (/** @type {import('./shapes.js').Child} */ text) => h('p', {class: 'below'}, text);
    const byCommand = [words('This value cannot be edited in the web UI. Use the command line:'), command(gavel('put', present.key, {file: 'FILE', 'content-type': present.type, 'if-revision': present.revision}))];
    return [shownValue(present), !mayWrite ? words(['Read-only: ', lackOf('write', 'this key')])
        : present.session ? words('This key is ephemeral, and cannot be edited in the web UI.')
            : isPlain(present) ? h('p', {class: 'acts'}, opener('Edit…', () => beginDraft(present))) : byCommand];
}

/** @param {OneKey} data */
function body(data) {
    const {key, present, then, deletion, mayWrite} = data;
    const draft = editor(key, present);
    const isOld = typeof then === 'object' && then && then.revision !== present?.revision;
    const asItIs = () => present ? presentVersion(present, mayWrite) : deletion ? h('p', {class: 'lead'}, `This key was deleted at ${clock(deletion.time)}. Select a version to see an earlier value.`)
        : [h('p', {class: 'lead'}, 'This key does not exist, and has no history that you can read. To create it:'), command([...gavel('put', key), 'VALUE'])];
    // The draft keeps its place, and so its focus, when the version in the address turns old.
    return [typeof then === 'string' && h('p', {class: 'notice'}, `${then} Showing the current state.`), draft,
        isOld ? h('div', null, oldVersion(then, data)) : !draft && h('div', null, asItIs())];
}

/** @param {OneKey} data @param {URLSearchParams} query */
function versions({key, present, then, past}, query) {
    const shown = (typeof then === 'object' && then ? then : present)?.revision;
    const {rows, button} = steady('versions', past?.changes ?? [], (each) => String(each.revision), {neverGo: true, growsFreely: true});
    const cursor = query.get('cursor') ?? undefined;
    return rows.length > 0 && [subtitle('Versions', button), h('ol', {class: 'versions'}, rows.map(({key: revision, item}) => h('li', {'data-key': revision},
        item.kind === 'delete' ? h('span') : h('a', {href: to('config', key, {at: revision, cursor}), 'aria-current': item.revision === shown && 'true', 'aria-label': `Version ${item.version}`}, item.version),
        h('span', null, h('time', null, clock(item.time)), item.kind === 'delete' && ' deleted', ' ', signer(item), item.reason && h('bdi', {class: 'why'}, item.reason))))),
    past?.next_cursor && h('p', {class: 'below'}, h('a', {href: to('config', key, {at: query.get('at') ?? undefined, cursor: past.next_cursor})}, 'Older versions'))];
}

/** @param {string} key @param {string} revision */
const readOld = (key, revision) => readValue(key, revision).catch((error) => {
    const problem = asProblem(error);
    if (problem.mayPass) throw problem;
    return problem.status === 404 ? `The key did not exist at revision ${revision}.` : `Revision ${revision} cannot be shown. ${problem.inWords}`;
});

/** @type {View<OneKey>} */
export const keyView = {
    title: (place) => place.name,
    watches: (place) => ({key: place.name}),
    async load({name: key, query}) {
        const at = query.get('at');
        const present = await readValue(key).catch(orNull(404));
        const readPast = (/** @type {string | undefined} */ cursor) => get('history', {key, keys_only: true, limit: 20, cursor}).catch(orNull(403, 404));
        const [then, past, all, mayWrite] = await Promise.all([
            at && at !== String(present?.revision) ? readOld(key, at) : null,
            readPast(query.get('cursor') ?? undefined),
            getIfAllowed('schemas'), may('config', 'write', key)]);
        /** @type {string[]} By prefix, so the longest that fits comes last. */
        const prefixes = all?.schemas.map((/** @type {{prefix: string}} */ each) => each.prefix) ?? [];
        /** @type {Version[] | undefined} */
        const newest = (!present && query.has('cursor') ? await readPast(undefined) : past)?.changes;
        const deletion = newest?.find((each) => each.kind === 'delete');
        return {key, present, then, past, deletion, mayWrite, schema: prefixes.filter((each) => key.startsWith(each)).at(-1)};
    },
    draw({query}, data) {
        const {key, present, schema} = data;
        return [keyTitle(key), h('div', {class: 'beside'}, h('div', null, body(data)),
            h('aside', null, h('div', null, versions(data, query)), present && facts([['Type', name(present.type)], ['Size', size(present.bytes.length)], ['Revision', present.revision],
                schema !== undefined && ['Schema', name(schema)], present.session ? ['Session', link('sessions', present.session)] : false], 'small')))];
    },
};
