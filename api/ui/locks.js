// The view at #/locks lists one page of locks.

import {get} from './api.js';
import {h} from './dom.js';
import {filter, holdersOf, link, name, pageLinks, partialNotice, searchLink, title} from './parts.js';
import {hrefTo} from './places.js';
import {byAge, sortableList} from './sorting.js';
import {formatAge, formatCount, pluralise} from './words.js';

/** @import {Child, ListedLock, LockList, Place, View} from './shapes.js' */
/** @import {Column} from './sorting.js' */

/** @type {Column<ListedLock>[]} */
export const lockColumns = [['Lock', '', (each) => each.name], ['Held by', 'wide', (each) => each.held ? holdersOf(each) : undefined],
    ['Held for', 'number', (each) => byAge(each.holders[0]?.since)], ['Waiters', 'number few', (each) => each.queue_length]];

/** @param {Place} place */
const filterOf = ({query}) => ({prefix: query.get('prefix') || undefined, waited: query.get('waited') ?? undefined});

/** @param {Place} place @param {Child} [button] @param {Child} [words] */
const prefixField = (place, button, words) =>
    filter(filterOf(place).prefix ?? '', (typed) => hrefTo('locks', '', {...filterOf(place), prefix: typed || undefined}), button, words);

/** @type {View<LockList>} */
export const locksView = {
    title: () => 'Locks',
    watches: (place) => ({locks: filterOf(place).prefix ?? ''}),
    load: (place) => get('locks', {...filterOf(place), cursor: place.query.get('cursor') ?? undefined, limit: 200}),
    filter: prefixField,
    draw(place, {locks, next_cursor, isPartial}) {
        const listFilter = filterOf(place);
        const isFirst = !place.query.has('cursor');
        const isPage = !isFirst || Boolean(next_cursor);
        const {rows, button, table} = sortableList('locks', lockColumns, locks, (each) => each.name, {isTruncated: Boolean(next_cursor), growsFreely: true, isPage});
        const noLocks = isPartial ? 'No locks that you may read' : 'No locks';
        const none = listFilter.prefix ? [`${noLocks} begin with `, name(listFilter.prefix), listFilter.waited && ' and have waiters', '.', searchLink(listFilter.prefix)]
            : listFilter.waited ? `${noLocks} have waiters.` : `${noLocks} are held, requested or recently released.`;
        return [
            title(listFilter.waited ? 'Contended locks' : 'Locks'),
            prefixField(place, button,
                !isPage ? pluralise(locks.length, 'lock') : `Showing ${formatCount(locks.length)}. Type more to narrow the list.`),
            isPartial && partialNotice('may read only some locks'),
            rows.length === 0 ? h('p', null, isFirst ? none : 'No more locks.')
                : table(rows.map(({key, item, isLive, isDeleted}) => {
                    const holder = isLive ? holdersOf(item) : !isDeleted ? 'on the next page' : listFilter.waited ? 'no waiters' : 'free';
                    return h('tr', {'data-key': key, class: isDeleted ? 'gone' : !(isLive && item.held) && 'free'},
                        h('td', null, link('locks', key), h('span', {class: 'narrow line'}, holder)), h('td', {class: 'wide line name'}, holder),
                        h('td', {class: 'number'}, isLive && item.held && formatAge(item.holders[0].since)),
                        h('td', {class: 'number few'}, isLive && item.queue_length > 0 && formatCount(item.queue_length)));
                })),
            pageLinks(next_cursor && hrefTo('locks', '', {...listFilter, cursor: next_cursor}), !isFirst && hrefTo('locks', '', listFilter)),
        ];
    },
};
