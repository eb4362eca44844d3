// The view at #/config/FOLDER/ lists one level of the key tree.

import {get} from './api.js';
import {h} from './dom.js';
import {authorLabel, breadcrumb, filter, nameTitle, table, title} from './parts.js';
import {hrefTo} from './places.js';
import {stableList} from './steady.js';
import {formatCount, formatSize, formatTime, pluralise} from './words.js';

/** @import {Item, KeyList, Place, View} from './shapes.js' */

/** @param {Place} place */
const prefixAt = ({name, query}) => name + (query.get('prefix') ?? '');

/** @param {string} name */
export const keyTitle = (name) => [breadcrumb('config', 'Configuration'), nameTitle(name, (folder) => hrefTo('config', folder))];

/** @type {View<KeyList>} */
export const folderView = {
    title: (place) => place.name || 'Configuration',
    watches: (place) => ({prefix: prefixAt(place)}),
    load: (place) => get('config', {prefix: prefixAt(place), delimiter: '/', keys_only: true, limit: 200, cursor: place.query.get('cursor') ?? undefined}),
    draw({name: folder, query}, {items, folders = [], next_cursor}) {
        const prefix = query.get('prefix') || undefined;
        /** @type {{name: string, key?: Item, keys?: number}[]} */
        const children = [...items.map((key) => ({name: key.key, key})), ...folders.map((each) => ({name: each.prefix, keys: each.keys}))];
        children.sort((a, b) => a.name < b.name ? -1 : 1);
        const {rows, button} = stableList('children', children, (each) => each.name, {isTruncated: Boolean(next_cursor), growsFreely: true});
        return [
            folder ? keyTitle(folder) : [null, title('Configuration')],
            filter(prefix ?? '', (typed) => hrefTo('config', folder, {prefix: typed || undefined}), button,
                next_cursor || query.has('cursor') ? `Showing ${formatCount(children.length)}. Type more to narrow the list.` : pluralise(children.length, 'name')),
            rows.length === 0 ? h('p', null, folder || prefix ? 'No readable keys have this prefix.' : 'No keys.')
                : table([['Name'], ['Size', 'number few'], ['Modified', 'number date'], ['Author', 'wide by'], ['Reason', 'wide']], rows.map(({key: name, item: {key, keys}, isLive, isDeleted}) =>
                    h('tr', {'data-key': name, class: isDeleted && 'gone'},
                        h('td', null, h('a', {class: 'name', href: hrefTo('config', name)}, name.slice(folder.length))),
                        h('td', {class: 'number few'}, isLive && (key ? formatSize(key.size) : keys !== undefined && pluralise(keys, 'key'))),
                        h('td', {class: 'number date'}, isDeleted ? 'deleted' : isLive && key && formatTime(key.modified_at)),
                        h('td', {class: 'wide line'}, isLive && key && authorLabel(key)), h('td', {class: 'wide line'}, isLive && h('bdi', null, key?.reason))))),
            next_cursor && h('p', {class: 'below'}, h('a', {href: hrefTo('config', folder, {prefix, cursor: next_cursor})}, 'Next page')),
        ];
    },
};
