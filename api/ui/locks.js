// The view at #/locks lists one page of locks.

import {get} from './api.js';
import {h} from './dom.js';
import {filter, holdersOf, link, name, table, title} from './parts.js';
import {hrefTo} from './places.js';
import {stableList} from './steady.js';
import {formatAge, formatCount, pluralise} from './words.js';

/** @import {LockList, Place, View} from './shapes.js' */

/** @param {Place} place */
const filterOf = ({query}) => ({prefix: query.get('prefix') || undefined, waited: query.get('waited') ?? undefined});

/** @type {View<LockList>} */
export const locksView = {
    title: () => 'Locks',
    watches: (place) => ({locks: filterOf(place).prefix ?? ''}),
    load: (place) => get('locks', {...filterOf(place), cursor: place.query.get('cursor') ?? undefined, limit: 200}),
    draw(place, {locks, next_cursor}) {
        const listFilter = filterOf(place);
        const isFirst = !place.query.has('cursor');
        const {rows, button} = stableList('locks', locks, (each) => each.name, {isTruncated: Boolean(next_cursor), growsFreely: true});
        const none = listFilter.prefix ? ['No readable locks begin with ', name(listFilter.prefix), listFilter.waited && ' and have waiters', '.']
            : listFilter.waited ? 'No locks have waiters.' : 'No locks are held, requested or recently released.';
        return [
            title(listFilter.waited ? 'Contended locks' : 'Locks'),
            filter(listFilter.prefix ?? '', (typed) => hrefTo('locks', '', {...listFilter, prefix: typed || undefined}), button,
                isFirst && !next_cursor ? pluralise(locks.length, 'lock') : `Showing ${formatCount(locks.length)}. Type more to narrow the list.`),
            rows.length === 0 ? h('p', null, isFirst ? none : 'No more locks.')
                : table([['Lock'], ['Held by', 'wide'], ['Held for', 'number'], ['Waiters', 'number few']], rows.map(({key, item, isLive, isDeleted}) => {
                    const holder = isLive ? holdersOf(item) : !isDeleted ? 'on the next page' : listFilter.waited ? 'no waiters' : 'free';
                    return h('tr', {'data-key': key, class: isDeleted ? 'gone' : !(isLive && item.held) && 'free'},
                        h('td', null, link('locks', key), h('span', {class: 'narrow line'}, holder)), h('td', {class: 'wide line name'}, holder),
                        h('td', {class: 'number'}, isLive && item.held && formatAge(item.holders[0].since)),
                        h('td', {class: 'number few'}, isLive && item.queue_length > 0 && formatCount(item.queue_length)));
                })),
            next_cursor && h('p', {class: 'below'}, h('a', {href: hrefTo('locks', '', {...listFilter, cursor: next_cursor})}, 'Next page')),
        ];
    },
};
