// The view at #/sessions lists one page of sessions.

import {get} from './api.js';
import {h} from './dom.js';
import {partialNotice, title} from './parts.js';
import {hrefTo} from './places.js';
import {byAge, sortableList} from './sorting.js';
import {formatAge, formatCount, formatDuration, parseDuration, pluralise} from './words.js';

/** @import {Session, SessionList, View} from './shapes.js' */
/** @import {Column} from './sorting.js' */

/** IDs are numbers, and a stable list compares its keys as text. @param {Session} session */
const keyOf = (session) => session.id.slice(1).padStart(20, '0');

/** @type {Column<Session>[]} */
const columns = [
    ['Client', '', (each) => each.name || each.id], ['Session', 'wide by', (each) => each.id], ['Identity', 'wide by', (each) => each.identity],
    ['Locks', 'number count', (each) => each.held_count], ['Waits', 'number count wide', (each) => each.waiting_count], ['Keys', 'number count wide', (each) => each.keys],
    ['Age', 'number wide', (each) => byAge(each.created_at)], ['TTL', 'number', (each) => parseDuration(each.ttl) || undefined]];

/** @param {{key: string, item: Session, isLive: boolean, isDeleted: boolean}} row */
function sessionRow({key, item, isLive, isDeleted}) {
    const ttl = parseDuration(item.ttl);
    /** @param {number} count @param {string} kind */
    const countCell = (count, kind) => h('td', {class: `number count ${kind}`}, isLive && count > 0 && formatCount(count));
    return h('tr', {'data-key': key, class: isDeleted && 'gone'},
        h('td', null, h('a', {class: 'name', href: hrefTo('sessions', item.id)}, item.name || item.id)),
        h('td', {class: 'wide line name'}, item.id), h('td', {class: 'wide line name'}, item.identity),
        countCell(item.held_count, ''), countCell(item.waiting_count, 'wide'), countCell(item.keys, 'wide'),
        h('td', {class: 'number wide'}, isLive && formatAge(item.created_at)),
        h('td', {class: 'number'}, isDeleted ? 'ended' : isLive && (ttl ? formatDuration(ttl) : 'none')));
}

/** @type {View<SessionList>} */
export const sessionsView = {
    title: () => 'Sessions',
    watches: () => ({}),
    isPolled: true,
    load: ({query}) => get('sessions', {cursor: query.get('cursor') ?? undefined, limit: 200}),
    draw({query}, {sessions, next_cursor, isPartial}) {
        const isPage = Boolean(next_cursor) || query.has('cursor');
        const {rows, button, table} = sortableList('sessions', columns, sessions, keyOf, {isTruncated: Boolean(next_cursor), growsFreely: true, isPage});
        return [
            title('Sessions'), isPartial && partialNotice('may list only its own sessions'),
            h('p', {class: 'filter'}, h('span', {class: 'quiet total'}, isPage ? `Showing ${formatCount(sessions.length)}` : pluralise(sessions.length, 'session')), h('span', {class: 'slot'}, button)),
            rows.length === 0 ? h('p', null, isPage ? 'No more sessions.' : isPartial ? 'You have no sessions.' : 'No sessions are open.') : table(rows.map(sessionRow)),
            next_cursor && h('p', {class: 'below'}, h('a', {href: hrefTo('sessions', '', {cursor: next_cursor})}, 'Next page')),
        ];
    },
};
