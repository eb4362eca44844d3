// #/locks: one page of the locks.

import {get} from './api.js';
import {h} from './dom.js';
import {filter, holdersOf, link, name, table, title} from './parts.js';
import {to} from './places.js';
import {steady} from './steady.js';
import {count, many, since} from './words.js';

/** @import {LockList, Place, View} from './shapes.js' */

/** @param {Place} place */
const askedAt = ({query}) => ({prefix: query.get('prefix') || undefined, waited: query.get('waited') ?? undefined});

/** @type {View<LockList>} */
export const locksView = {
    title: () => 'Locks',
    watches: (place) => ({locks: askedAt(place).prefix ?? ''}),
    load: (place) => get('locks', {...askedAt(place), cursor: place.query.get('cursor') ?? undefined, limit: 200}),
    draw(place, {locks, next_cursor}) {
        const asked = askedAt(place);
        const isFirst = !place.query.has('cursor');
        const {rows, button} = steady('locks', locks, (each) => each.name, {isCut: Boolean(next_cursor), growsFreely: true});
        const none = asked.prefix ? ['No readable locks begin with ', name(asked.prefix), asked.waited && ' and have waiters', '.']
            : asked.waited ? 'No locks have waiters.' : 'No locks are held, requested or recently released.';
        return [
            title(asked.waited ? 'Contended locks' : 'Locks'),
            filter(asked.prefix ?? '', (typed) => to('locks', '', {...asked, prefix: typed || undefined}), button,
                isFirst && !next_cursor ? many(locks.length, 'lock') : `Showing ${count(locks.length)}. Type more to narrow the list.`),
            rows.length === 0 ? h('p', null, isFirst ? none : 'No more locks.')
                : table([['Lock'], ['Held by', 'wide'], ['Held for', 'number'], ['Waiters', 'number few']], rows.map(({key, item, isLive, isGone}) => {
                    const who = isLive ? holdersOf(item) : !isGone ? 'on the next page' : asked.waited ? 'no waiters' : 'free';
                    return h('tr', {'data-key': key, class: isGone ? 'gone' : !(isLive && item.held) && 'free'},
                        h('td', null, link('locks', key), h('span', {class: 'narrow line'}, who)), h('td', {class: 'wide line name'}, who),
                        h('td', {class: 'number'}, isLive && item.held && since(item.holders[0].since)),
                        h('td', {class: 'number few'}, isLive && item.queue_length > 0 && count(item.queue_length)));
                })),
            next_cursor && h('p', {class: 'below'}, h('a', {href: to('locks', '', {...asked, cursor: next_cursor})}, 'Next page')),
        ];
    },
};
