// The view at #/config/KEY shows the value and its versions, compares them, and offers a rollback or a restore.

import {asProblem, authorHeaders, get, getIfAllowed, orNull} from './api.js';
import {confirmAction} from './dialog.js';
import {h} from './dom.js';
import {beginDraft, editor} from './editor.js';
import {keyTitle} from './folder.js';
import {abbreviate, actionButton, authorLabel, command, definitionList, link, missingPermission, name, partialNotice, subtitle} from './parts.js';
import {hrefTo} from './places.js';
import {isAllowed} from './pulse.js';
import {sendRollback} from './rollback.js';
import {stableList} from './steady.js';
import {deleteValue, isEditableText, putValue, readValue, valueDiff, valueView} from './value.js';
import {formatDuration, formatPeriod, formatSize, formatTime, gavelCommand, now} from './words.js';

/** @import {Child, Page, Version, View} from './shapes.js' */
/** @import {Value} from './value.js' */
/**
 * `selected` is the version that the URL names, or a message that says why it is unavailable. `previous` is the version before it,
 * `compared` is a second version that the URL names, and `last` is the last value of a deleted key.
 * @typedef {{key: string, current: Value | null, selected: Value | string | null, previous: Value | string | null, schema: string | undefined, mayWrite: boolean,
 *     compared: Value | string | null, last: Value | string | null, mayReadHistory: boolean, keyHistory: Page & {changes: Version[]} | null, deletion: Version | undefined}} KeyData
 */

const keyChanged = 'The key has changed. Close this dialog and review it again.';

/** @param {Value} selected @param {KeyData} data */
function confirmRollback(selected, {current, deletion}) {
    const {key, version, revision} = selected;
    confirmAction({
        title: `Roll back ${abbreviate(key)} to version ${version}?`,
        effects: [valueDiff(current, selected),
            `The value of version ${version} is saved as a new version. Watchers are notified immediately.`,
            `Only this key changes, and only if ${current ? 'no other client changes it first' : 'it still does not exist'}.`],
        button: `Roll back to version ${version}`,
        commandFor: (reason) => gavelCommand('rollback', key, {to: revision, 'if-as-at': (current ?? deletion)?.revision ?? '', reason}),
        outdated: (/** @type {KeyData} */ data) => (data.current ?? data.deletion)?.revision === (current ?? deletion)?.revision ? '' : keyChanged,
        async execute(reason, headers) {
            const newVersion = await putValue(selected, current, reason || `rollback to version ${version}`, headers);
            return [name(abbreviate(key)), ` was saved as version ${newVersion}, with the value of version ${version}.`];
        },
    });
}

/** @param {Value} selected @param {KeyData} data */
function oldVersion(selected, data) {
    const {key, current, previous, keyHistory, mayWrite} = data;
    const predatesDeletion = current && current.createRevision > selected.revision;
    const isSame = current?.type === selected.type && current.bytes.length === selected.bytes.length && current.bytes.every((byte, i) => byte === selected.bytes[i]);
    const time = keyHistory?.changes.find((each) => each.revision === selected.revision)?.time;
    return [
        h('p', {class: 'notice'}, `This is version ${selected.version}${time ? `, saved ${formatTime(time)}` : ''}${predatesDeletion ? ', before the key was deleted' : ''}. `,
            current ? [`The current version is ${current.version}. `, h('a', {href: hrefTo('config', key)}, 'View the current version')] : data.deletion?.expired ? 'The key has expired.' : 'The key has been deleted.'),
        valueView(selected),
        h('p', {class: 'acts'}, !mayWrite ? h('span', {class: 'quiet'}, 'Cannot roll back: ', missingPermission('write', 'this key'))
            : selected.session || current?.session ? h('span', {class: 'quiet'}, 'Ephemeral keys cannot be rolled back in the web UI.')
                : selected.ttl || current?.ttl ? h('span', {class: 'quiet'}, 'Keys with a TTL cannot be rolled back.')
                    : isSame ? h('span', {class: 'quiet'}, 'This value is identical to the current one.') : actionButton(`Roll back to version ${selected.version}…`, () => confirmRollback(selected, data))),
        current && h('section', null, subtitle(`Changes since version ${selected.version}`), valueDiff(selected, current)),
        typeof previous === 'object' && previous && h('section', {class: 'introduced'}, subtitle(`Changes in version ${selected.version}`), valueDiff(previous, selected)),
    ];
}

/** @param {Value} current */
function confirmDeletion(current) {
    const {key, version, revision, session, ttl} = current;
    confirmAction({
        title: `Delete ${abbreviate(key)}?`,
        effects: [`Version ${version} (${formatSize(current.bytes.length)}) is deleted. Watchers are notified immediately.`,
            'Only this key is deleted, and only if no other client changes it first.',
            session ? ['The key is ephemeral. Its session ', name(session), ' stays open, and its client may not create the key again.']
                : ttl ? 'The key has a TTL, so it cannot be restored.' : 'You can roll the key back for as long as its history is retained.'],
        button: 'Delete key',
        commandFor: (reason) => gavelCommand('rm', key, {'if-revision': revision, reason}),
        outdated: (/** @type {KeyData} */ data) => data.current?.revision === revision ? '' : keyChanged,
        async execute(reason, headers) {
            await deleteValue(current, reason, headers);
            return [name(abbreviate(key)), ' was deleted.'];
        },
    });
}

/** @param {Child} text */
const hint = (text) => h('p', {class: 'below'}, text);

/** @param {Value} current @param {boolean} mayWrite */
function currentVersion(current, mayWrite) {
    if (!mayWrite) return [valueView(current), hint(['Read-only: ', missingPermission('write', 'this key')])];
    const byCommand = [hint('This value cannot be edited in the web UI. Use the command line:'), command(gavelCommand('put', current.key, {file: 'FILE', 'content-type': current.type, ttl: current.ttl, 'if-revision': current.revision}))];
    return [valueView(current), h('div', null, current.session ? hint('This key is ephemeral, and cannot be edited in the web UI.') : !isEditableText(current) && byCommand),
        h('p', {class: 'acts'}, !current.session && isEditableText(current) && actionButton('Edit…', () => beginDraft(current.key, current)),
            actionButton('Delete…', () => confirmDeletion(current), 'delete'))];
}

/** @param {Value} last @param {Version} deletion */
function confirmRestore(last, {revision}) {
    const {key} = last;
    confirmAction({
        title: `Restore ${abbreviate(key)}?`,
        effects: [valueDiff(null, last), 'The key is created with its last value and content type. Watchers are notified immediately.', 'Only this key changes, and only if it still does not exist.'],
        button: 'Restore key',
        commandFor: (reason) => gavelCommand('rollback', key, {to: revision - 1, 'if-as-at': revision, reason}),
        outdated: (/** @type {KeyData} */ data) => !data.current && data.deletion?.revision === revision ? '' : keyChanged,
        async execute(reason, headers) {
            await sendRollback({key, to_revision: revision - 1, if_as_at: revision}, {...headers, ...authorHeaders(reason)});
            return [name(abbreviate(key)), ' was restored.'];
        },
    });
}

/** @param {KeyData} data */
function missingKey({key, deletion, last, mayWrite, mayReadHistory}) {
    const value = typeof last === 'string' ? null : last;
    const obstacle = !value ? last : value.session ? 'It was an ephemeral key.' : value.ttl ? 'It had a TTL.' : !mayReadHistory && missingPermission('history', 'this key');
    return [h('p', {class: 'lead'}, deletion ? `This key ${deletion.expired ? 'expired' : 'was deleted'} at ${formatTime(deletion.time)}.${value ? ' This was its last value:' : ''}` : 'This key does not exist, and has no history that you can read.'),
        value && h('div', {class: 'last'}, valueView(value)),
        mayWrite ? [h('p', {class: 'acts'}, deletion && value && !obstacle && actionButton('Restore…', () => confirmRestore(value, deletion), 'restore'),
            actionButton('Create…', () => beginDraft(key, null), 'create')), obstacle && hint(['Cannot restore it: ', obstacle])]
            : hint([`Cannot ${deletion ? 'restore' : 'create'} it: `, missingPermission('write', 'this key')])];
}

/** Returns the version that the view shows. @param {KeyData} data */
const shownValue = ({selected, current}) => typeof selected === 'object' && selected ? selected : current;

/** @param {KeyData} data */
function comparison(data) {
    const {compared} = data, shown = shownValue(data);
    if (typeof compared === 'string') return h('p', {class: 'notice'}, compared);
    if (!compared || !shown) return null;
    const [older, newer] = [compared, shown].sort((a, b) => a.revision - b.revision);
    return h('section', {class: 'compared'}, subtitle(`Changes from version ${older.version} to version ${newer.version}`), valueDiff(older, newer));
}

/** @param {KeyData} data */
function body(data) {
    const {key, current, selected, keyHistory, mayWrite} = data;
    const draft = editor(key, current, keyHistory?.changes ?? []);
    const isOld = typeof selected === 'object' && selected && selected.revision !== current?.revision;
    // The draft keeps its position, and thus its focus, when the version in the URL becomes outdated.
    return [typeof selected === 'string' && h('p', {class: 'notice'}, `${selected} Showing the current state.`), draft, comparison(data),
        isOld ? h('div', null, oldVersion(selected, data)) : !draft && h('div', null, current ? currentVersion(current, mayWrite) : missingKey(data))];
}

/** @param {KeyData} data @param {URLSearchParams} query */
function versions(data, query) {
    const {key, keyHistory} = data;
    const shown = shownValue(data)?.revision;
    const {rows, button} = stableList('versions', keyHistory?.changes ?? [], (each) => String(each.revision), {keepsRows: true, growsFreely: true});
    const cursor = query.get('cursor') ?? undefined;
    return rows.length > 0 && [subtitle('Versions', button), h('ol', {class: 'versions'}, rows.map(({key: revision, item}) => h('li', {'data-key': revision},
        item.kind === 'delete' ? h('span') : h('a', {href: hrefTo('config', key, {at: revision, cursor}), 'aria-current': item.revision === shown && 'true', 'aria-label': `Version ${item.version}`}, item.version),
        h('span', null, h('time', null, formatTime(item.time)), item.kind === 'delete' && (item.expired ? ' expired' : ' deleted'), ' ', authorLabel(item), item.reason && h('bdi', {class: 'why'}, item.reason)),
        shown && item.kind !== 'delete' && item.revision !== shown && h('a', {class: 'compare', href: hrefTo('config', key, {at: shown, with: revision, cursor}), 'aria-label': `Compare with version ${item.version}`}, 'Compare')))),
    keyHistory?.next_cursor && h('p', {class: 'below'}, h('a', {href: hrefTo('config', key, {at: query.get('at') ?? undefined, cursor: keyHistory.next_cursor})}, 'Older versions')),
    keyHistory?.isPartial && partialNotice('may read only the recent history')];
}

/** @param {string} key @param {string} revision */
const readVersion = (key, revision) => readValue(key, revision).catch((error) => {
    const problem = asProblem(error);
    if (problem.isRetryable) throw problem;
    return problem.status === 404 ? `The key did not exist at revision ${revision}.` : `Revision ${revision} cannot be shown. ${problem.description}`;
});

/** @type {View<KeyData>} */
export const keyView = {
    title: (place) => place.name,
    watches: (place) => ({key: place.name}),
    async load({name: key, query}) {
        const at = query.get('at'), other = query.get('with');
        const current = await readValue(key).catch(orNull(404));
        const readHistory = (/** @type {string | undefined} */ cursor) => get('history', {key, keys_only: true, limit: 20, cursor}).catch(orNull(403, 404));
        const [selected, compared, keyHistory, all, mayWrite] = await Promise.all([
            at && at !== String(current?.revision) ? readVersion(key, at) : null,
            other ? readVersion(key, other) : null,
            readHistory(query.get('cursor') ?? undefined),
            getIfAllowed('schemas'), isAllowed('config', 'write', key)]);
        /** @type {string[]} These are sorted, so the longest matching prefix comes last. */
        const prefixes = all?.schemas.map((/** @type {{prefix: string}} */ each) => each.prefix) ?? [];
        /** @type {Version[] | undefined} */
        const newest = (!current && query.has('cursor') ? await readHistory(undefined) : keyHistory)?.changes;
        const deletion = newest?.find((each) => each.kind === 'delete');
        const previous = typeof selected === 'object' && selected && selected.version > 1 ? await readVersion(key, String(selected.revision - 1)) : null;
        const [last, mayReadHistory] = !current && deletion ? await Promise.all([readVersion(key, String(deletion.revision - 1)), isAllowed('config', 'history', key)]) : [null, false];
        return {key, current, selected, previous, compared, last, mayReadHistory, keyHistory, deletion, mayWrite, schema: prefixes.filter((each) => key.startsWith(each)).at(-1)};
    },
    draw({query}, data) {
        const {key, current, schema} = data;
        return [keyTitle(key), h('div', {class: 'beside'}, h('div', null, body(data)),
            h('aside', null, h('div', null, versions(data, query)), current && definitionList([['Type', name(current.type)], ['Size', formatSize(current.bytes.length)], ['Revision', current.revision],
                current.ttl ? ['TTL', formatPeriod(current.ttl)] : false, current.expiresAt !== null && ['Expires in', formatDuration(current.expiresAt - now())],
                schema !== undefined && ['Schema', name(abbreviate(schema))], current.session ? ['Session', link('sessions', current.session)] : false], 'small')))];
    },
};
