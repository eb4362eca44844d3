// This module has the dialogs that set and remove a tag.

import {authorHeaders, pathOf, send} from './api.js';
import {confirmAction} from './dialog.js';
import {abbreviate, name} from './parts.js';
import {formatSize, gavelCommand, pluralise} from './words.js';

/** @import {Action} from './dialog.js' */
/** @import {Tag} from './shapes.js' */

/** @param {string} folder @param {number | undefined} revision @param {boolean} replace @returns {Action} */
const setTag = (folder, revision, replace) => ({
    title: revision ? `Tag ${abbreviate(folder)} at revision ${revision}?` : `Tag the current state of ${abbreviate(folder)}?`,
    choice: replace ? 'Move an existing tag' : 'Create a tag',
    field: {label: 'Tag name', pattern: '[A-Za-z][A-Za-z0-9._\\-]{0,62}', hint: 'A letter, then up to 62 letters, digits, dots, hyphens or underscores.'},
    effects: ['The tag keeps the values of all keys in the folder, even after they have left the history.', 'These values count against the folder’s quotas. No key changes.',
        replace && 'The values that the tag keeps now are lost, unless the history or another tag has them.'],
    button: replace ? 'Move tag' : 'Set tag',
    commandFor: (reason, typed) => gavelCommand('tag set', [typed || 'NAME', folder], {revision: revision ?? '', replace, reason}),
    outdated: () => '',
    async execute(reason, headers, typed) {
        const tag = await send('PUT', pathOf('tags', typed), {prefix: folder}, {...headers, ...authorHeaders(reason), 'Content-Type': 'application/json'},
            JSON.stringify({revision, replace}));
        return ['The tag ', name(typed), ` was set at revision ${tag.revision}.`];
    },
});

/** @param {string} folder @param {number} [revision] The default is the current state. */
export const confirmSetTag = (folder, revision) => confirmAction(setTag(folder, revision, false), setTag(folder, revision, true));

/** @param {Tag} tag */
export function confirmRemoveTag(tag) {
    const isSame = (/** @type {Tag} */ other) => other.name === tag.name && other.prefix === tag.prefix && other.revision === tag.revision;
    confirmAction({
        title: `Remove the tag ${tag.name} of ${abbreviate(tag.prefix)}?`,
        effects: [`The tag keeps ${pluralise(tag.keys, 'key')} (${formatSize(tag.bytes)}) at revision ${tag.revision}. These values are lost, unless the history or another tag has them.`,
            'No key changes. Commands that name the tag fail afterwards, or use a tag of that name in a parent folder.'],
        isWithoutReason: true,
        button: 'Remove tag',
        commandFor: () => gavelCommand('tag rm', [tag.name, tag.prefix]),
        outdated: (/** @type {{tags: Tag[]}} */ {tags}) => tags.some(isSame) ? '' : 'The tag has been moved or removed.',
        async execute(_, headers) {
            await send('DELETE', pathOf('tags', tag.name), {prefix: tag.prefix}, headers);
            return ['The tag ', name(tag.name), ' was removed.'];
        },
    });
}
