// The view at #/sessions lists one page of sessions.

import {get} from './api.js';
import {h} from './dom.js';
import {filter, name, pageLinks, partialNotice, title} from './parts.js';
import {hrefTo} from './places.js';
import {byAge, sortableList} from './sorting.js';
import {formatAge, formatCount, formatDuration, parseDuration, pluralise} from './words.js';

/** @import {Child, Place, Session, SessionList, View} from './shapes.js' */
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

/**
 * Reads one page. The member searches only a part of the sessions for each request, so this continues until the page is full.
 * @param {(path: string, parameters: Record<string, string | number | undefined>) => Promise<SessionList | null>} read
 * @param {string | undefined} match @param {number} limit @param {string} [cursor] @returns {Promise<SessionList | null>}
 */
export async function readSessions(read, match, limit, cursor) {
    const page = await read('sessions', {match, cursor, limit});
    if (!page?.next_cursor || page.sessions.length === limit) return page;
    const rest = await readSessions(read, match, limit - page.sessions.length, page.next_cursor);
    return rest && {...rest, sessions: [...page.sessions, ...rest.sessions]};
}

/** @param {Place} place */
const matchAt = ({query}) => query.get('match') || undefined;

/** @param {Place} place @param {Child} [button] @param {Child} [words] */
const matchField = (place, button, words) => filter(matchAt(place) ?? '', (typed) => hrefTo('sessions', '', {match: typed || undefined}), button, words, 'Name or ID');

/** @type {View<SessionList>} */
export const sessionsView = {
    title: () => 'Sessions',
    watches: () => ({}),
    isPolled: () => true,
    load: (place) => /** @type {Promise<SessionList>} */ (readSessions(get, matchAt(place), 200, place.query.get('cursor') ?? undefined)),
    filter: matchField,
    draw(place, {sessions, total, next_cursor, isPartial}) {
        const match = matchAt(place), isFirst = !place.query.has('cursor');
        const isPage = Boolean(next_cursor) || !isFirst;
        const {rows, button, table} = sortableList('sessions', columns, sessions, keyOf, {isTruncated: Boolean(next_cursor), growsFreely: true, isPage});
        const none = !isFirst ? 'No more sessions.' : match ? ['No session’s name contains ', name(match), ', and none has that ID.']
            : isPartial ? 'You have no sessions.' : 'No sessions are open.';
        return [
            title('Sessions'),
            matchField(place, button, !isPage && !match ? pluralise(sessions.length, 'session')
                : `Showing ${formatCount(sessions.length)}${total === undefined ? '' : ` of ${pluralise(total, 'session')}`}`),
            isPartial && partialNotice('may list only its own sessions'),
            rows.length === 0 ? h('p', null, none) : table(rows.map(sessionRow)),
            pageLinks(next_cursor && hrefTo('sessions', '', {match, cursor: next_cursor}), !isFirst && hrefTo('sessions', '', {match})),
        ];
    },
};
