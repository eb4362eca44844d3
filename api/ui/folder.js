// The view at #/config/FOLDER/ lists one level of the key tree.

import {get} from './api.js';
import {h} from './dom.js';
import {abbreviate, authorLabel, breadcrumb, filter, nameTitle, pageLinks, partialNotice, searchLink, title} from './parts.js';
import {hrefTo} from './places.js';
import {sortableList} from './sorting.js';
import {formatCount, formatSize, formatTime, pluralise} from './words.js';

/** @import {Child, Item, KeyList, Place, View} from './shapes.js' */
/** @import {Column} from './sorting.js' */
/** @typedef {{name: string, key?: Item, keys?: number}} Entry */

// Folders have no size in bytes. They sort by their number of keys, as if they were larger than any key.
const folderSizeBase = 2 ** 40;

/** @type {Column<Entry>[]} */
const columns = [['Name', '', (each) => each.name], ['Size', 'number few size', ({key, keys = 0}) => key ? key.size : folderSizeBase + keys],
    ['Modified', 'number date', ({key}) => key && Date.parse(key.modified_at)], ['Author', 'wide by', ({key}) => key?.author || key?.identity], ['Reason', 'wide', ({key}) => key?.reason]];

/** @param {Place} place */
const prefixAt = ({name, query}) => name + (query.get('prefix') ?? '');

/** @param {string} name */
export const keyTitle = (name) => [breadcrumb('config', 'Configuration'), nameTitle(name, (folder) => hrefTo('config', folder))];

/** Adds a missing slash, so that a typed URL for `prod` does not also cover `production`. @param {Place} place */
export const folderAt = ({name}) => name && !name.endsWith('/') ? `${name}/` : name;

/** A history needs permission on a whole folder, which the caller may have further down. @param {string} folder */
export const subfolderLink = (folder) => h('a', {href: hrefTo('config', folder)}, 'Choose a folder that you may read');

const folderViews = [['config', 'Keys'], ['history', 'History'], ['deleted', 'Deleted keys']];

/**
 * Returns the folder's name and the links to its views. `isPage` is false on a view that only belongs to the view `kind`.
 * They are one element, as the title of an error is, so that the filter below them keeps its place and its focus.
 * @param {string} folder @param {string} kind @param {boolean} isPage @param {Child} [button]
 */
export const folderHeading = (folder, kind, isPage, button) => h('div', null,
    h('div', {class: 'heading'}, h('div', null, folder ? [breadcrumb('config', 'Configuration'), nameTitle(folder, (parent) => hrefTo(kind, parent))] : [null, title('Configuration')]), button),
    h('nav', {class: 'tabs', 'aria-label': 'Views of this folder'},
        folderViews.map(([each, text]) => h('a', {href: hrefTo(each, folder), 'aria-current': each === kind && (isPage ? 'page' : 'true')}, text))));

/** @param {Place} place @param {Child} [button] @param {Child} [words] */
const prefixField = ({name, query}, button, words) =>
    filter(query.get('prefix') ?? '', (typed) => hrefTo('config', name, {prefix: typed || undefined}), button, words);

/** @type {View<KeyList>} */
export const folderView = {
    title: (place) => place.name || 'Configuration',
    watches: (place) => ({prefix: prefixAt(place)}),
    load: (place) => get('config', {prefix: prefixAt(place), delimiter: '/', keys_only: true, limit: 200, cursor: place.query.get('cursor') ?? undefined}),
    filter: prefixField,
    draw(place, {items, folders = [], next_cursor, isPartial}) {
        const {name: folder, query} = place;
        const prefix = query.get('prefix') || undefined;
        /** @type {Entry[]} */
        const children = [...items.map((key) => ({name: key.key, key})), ...folders.map((each) => ({name: each.prefix, keys: each.keys}))];
        children.sort((a, b) => a.name < b.name ? -1 : 1);
        const isPage = Boolean(next_cursor) || query.has('cursor');
        const {rows, button, table} = sortableList('children', columns, children, (each) => each.name, {isTruncated: Boolean(next_cursor), growsFreely: true, isPage});
        const noKeys = isPartial ? 'No keys that you may read' : 'No keys';
        return [
            folderHeading(folder, 'config', true, h('a', {class: 'button', href: hrefTo('new', folder)}, 'New key…')),
            prefixField(place, button,
                isPage ? `Showing ${formatCount(children.length)}. Type more to narrow the list.` : pluralise(children.length, 'name')),
            isPartial && partialNotice(`may read only some keys${folder && ' in this folder'}`),
            rows.length === 0 ? h('p', null, folder || prefix ? [`${noKeys} have this prefix.`, searchLink(prefix)] : `${noKeys}.`)
                : table(rows.map(({key: name, item: {key, keys}, isLive, isDeleted}) =>
                    h('tr', {'data-key': name, class: isDeleted && 'gone'},
                        h('td', null, h('a', {class: 'name', href: hrefTo('config', name)}, abbreviate(name.slice(folder.length)))),
                        h('td', {class: 'number few'}, isLive && (key ? formatSize(key.size) : keys !== undefined && pluralise(keys, 'key'))),
                        h('td', {class: 'number date'}, isDeleted ? 'deleted' : isLive && key && formatTime(key.modified_at)),
                        h('td', {class: 'wide line'}, isLive && key && authorLabel(key)), h('td', {class: 'wide line'}, isLive && h('bdi', null, key?.reason))))),
            pageLinks(next_cursor && hrefTo('config', folder, {prefix, cursor: next_cursor}), query.has('cursor') && hrefTo('config', folder, {prefix})),
        ];
    },
};
