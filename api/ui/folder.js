// #/config/FOLDER/: one level of the tree of keys.

import {get} from './api.js';
import {h} from './dom.js';
import {filter, nameTitle, signer, table, title, wayUp} from './parts.js';
import {to} from './places.js';
import {steady} from './steady.js';
import {clock, count, many, size} from './words.js';

/** @import {Item, KeyList, Place, View} from './shapes.js' */

/** @param {Place} place */
const prefixAt = ({name, query}) => name + (query.get('prefix') ?? '');

/** @param {string} name */
export const keyTitle = (name) => [wayUp('config', 'Configuration'), nameTitle(name, (folder) => to('config', folder))];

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
        const {rows, button} = steady('children', children, (each) => each.name, {isCut: Boolean(next_cursor), growsFreely: true});
        return [
            folder ? keyTitle(folder) : [null, title('Configuration')],
            filter(prefix ?? '', (typed) => to('config', folder, {prefix: typed || undefined}), button,
                next_cursor || query.has('cursor') ? `Showing ${count(children.length)}. Type more to narrow the list.` : many(children.length, 'name')),
            rows.length === 0 ? h('p', null, folder || prefix ? 'No readable keys have this prefix.' : 'No keys.')
                : table([['Name'], ['Size', 'number few'], ['Modified', 'number date'], ['Author', 'wide by'], ['Reason', 'wide']], rows.map(({key: name, item: {key, keys}, isLive, isGone}) =>
                    h('tr', {'data-key': name, class: isGone && 'gone'},
                        h('td', null, h('a', {class: 'name', href: to('config', name)}, name.slice(folder.length))),
                        h('td', {class: 'number few'}, isLive && (key ? size(key.size) : keys !== undefined && many(keys, 'key'))),
                        h('td', {class: 'number date'}, isGone ? 'deleted' : isLive && key && clock(key.modified_at)),
                        h('td', {class: 'wide line'}, isLive && key && signer(key)), h('td', {class: 'wide line'}, isLive && h('bdi', null, key?.reason))))),
            next_cursor && h('p', {class: 'below'}, h('a', {href: to('config', folder, {prefix, cursor: next_cursor})}, 'Next page')),
        ];
    },
};
