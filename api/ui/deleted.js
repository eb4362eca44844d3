// The view at #/deleted/FOLDER/ lists the deleted keys that the history still has. A key's own view restores it.

import {getIfAllowed, orProblem, Problem} from './api.js';
import {h} from './dom.js';
import {folderAt, folderHeading, subfolderLink} from './folder.js';
import {abbreviate, authorAndReason, authorLabel, filter, missingPermission, partialNotice, searchLink} from './parts.js';
import {hrefTo} from './places.js';
import {isAllowed} from './pulse.js';
import {sortableList} from './sorting.js';
import {formatCount, formatTime, pluralise} from './words.js';

/** @import {Child, DeletedKey, Page, Place, View} from './shapes.js' */
/** @import {Column} from './sorting.js' */
/** @typedef {Page & {keys: DeletedKey[]}} DeletedList */

/** @type {Column<DeletedKey>[]} */
export const deletedColumns = [['Key', '', (each) => each.key], ['Deleted', 'number date', (each) => each.revision],
    ['Author', 'wide by', (each) => each.author || each.identity], ['Reason', 'wide', (each) => each.reason]];

/** @param {DeletedKey} item @param {string} folder This part of the name is omitted. */
export const deletedCells = (item, folder) => [
    h('td', null, h('a', {class: 'name', href: hrefTo('config', item.key)}, abbreviate(item.key.slice(folder.length))), h('span', {class: 'narrow line'}, authorAndReason(item))),
    h('td', {class: 'number date'}, formatTime(item.time)), h('td', {class: 'wide line'}, authorLabel(item)), h('td', {class: 'wide line'}, h('bdi', null, item.reason))];

/** @param {Place} place */
const prefixAt = (place) => folderAt(place) + (place.query.get('prefix') ?? '');

/** @param {Place} place @param {Child} [button] @param {Child} [words] */
const prefixField = (place, button, words) =>
    filter(place.query.get('prefix') ?? '', (typed) => hrefTo('deleted', folderAt(place), {prefix: typed || undefined}), button, words);

/** @param {Place} place @param {DeletedList} list @param {boolean} mayReadHistory */
function listing(place, {keys, next_cursor, isPartial}, mayReadHistory) {
    const folder = folderAt(place), prefix = place.query.get('prefix') || undefined;
    const isPage = Boolean(next_cursor) || place.query.has('cursor');
    const {rows, button, table} = sortableList('deleted', deletedColumns, keys, (each) => each.key, {isTruncated: Boolean(next_cursor), growsFreely: true, isPage});
    return [prefixField(place, button, isPage ? `Showing ${formatCount(keys.length)}. Type more to narrow the list.` : pluralise(keys.length, 'deleted key')),
        !mayReadHistory ? partialNotice('has no history permission here, and sees only the deletions since it was given read permission') : isPartial && partialNotice('may read only some deleted keys'),
        rows.length === 0 ? h('p', null, `No deleted keys${prefix ? ' have this prefix' : ''}.`, searchLink(prefix))
            : table(rows.map(({key, item, isDeleted}) => h('tr', {'data-key': key, class: isDeleted && 'gone'}, deletedCells(item, folder)))),
        h('p', {class: 'below'}, next_cursor && [h('a', {href: hrefTo('deleted', folder, {prefix, cursor: next_cursor})}, 'Next page'), ' · '],
            rows.length > 0 && 'Open a key to see its last value and to restore it. ', 'A deleted key is listed for as long as its history is retained, unless it was ephemeral or had a TTL.')];
}

/** @type {View<{list: DeletedList | Problem | null, mayReadHistory: boolean}>} */
export const deletedView = {
    title: (place) => `Deleted keys${place.name && ` in ${folderAt(place)}`}`,
    watches: (place) => ({prefix: prefixAt(place)}),
    filter: prefixField,
    async load(place) {
        const [list, mayReadHistory] = await Promise.all([
            getIfAllowed('deleted', {prefix: prefixAt(place), limit: 200, cursor: place.query.get('cursor') ?? undefined}).catch(orProblem), isAllowed('config', 'history', folderAt(place))]);
        return {list, mayReadHistory};
    },
    draw: (place, {list, mayReadHistory}) => [folderHeading(folderAt(place), 'deleted', true),
        list && !(list instanceof Problem) ? listing(place, list, mayReadHistory) : [prefixField(place),
            h('p', {class: 'notice'}, 'The deleted keys cannot be shown. ', list?.description ?? [missingPermission('read', 'all of these keys'), ' ', subfolderLink(folderAt(place))])]],
};
