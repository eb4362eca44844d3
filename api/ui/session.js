// The view at #/sessions/ID shows whether a session is alive and what it holds.

import {get, orNull, pathOf} from './api.js';
import {h} from './dom.js';
import {authorAndReason, breadcrumb, definitionList, link, name, partialNotice, subtitle} from './parts.js';
import {hrefTo} from './places.js';
import {pulse} from './pulse.js';
import {stableList} from './steady.js';
import {formatCount, formatDuration, now, parseDuration} from './words.js';

/** @import {Note, Session, View} from './shapes.js' */

/** @param {{expires_in?: string, at: number}} lease */
const remainingMs = (lease) => parseDuration(lease.expires_in ?? '') - Math.max(0, now() - lease.at);

/** The lease status helps the user to decide whether to wait, to contact the owner or to intervene. @param {string} session */
function leaseStatus(session) {
    const lease = pulse.leases.get(session);
    if (lease && !parseDuration(lease.ttl)) return 'The session has no TTL, and needs no keep-alives.';
    if (!pulse.beat?.leader_id || (lease && !lease.expires_in)) return 'Unknown: this member cannot reach a leader.';
    if (!lease?.expires_in) return 'Checking with the leader…';
    const ttl = parseDuration(lease.ttl);
    const remaining = remainingMs(lease);
    // Clients renew after a third of the TTL. A new leader gives every session its full TTL, even if its client has died.
    if (ttl - remaining < ttl * 0.6) return `Session renewed ${formatDuration(ttl - remaining)} ago. Its TTL is ${formatDuration(ttl)}.`;
    return h('b', {class: 'fading'}, `No keep-alive for ${formatDuration(ttl - remaining)}. The session expires in ${formatDuration(remaining)}.`);
}

/** A session that was asked to release its locks can no longer be renewed. @param {string} session @param {Note | undefined} request */
export function sessionStatus(session, request) {
    if (!request) return leaseStatus(session);
    const lease = pulse.leases.get(session);
    const expiry = pulse.beat?.leader_id && lease?.expires_in ? ` The session expires in ${formatDuration(remainingMs(lease))}.` : '';
    return [h('b', {class: 'fading'}, 'Asked to release its locks'), ' (', authorAndReason(request), ').', expiry];
}

/** @param {object} metadata */
export const metadataOf = (metadata) => Object.entries(metadata).map(([key, value], i) =>
    [i > 0 && ', ', name(key), ' ', name(typeof value === 'string' ? value : JSON.stringify(value))]);

/** @param {string} heading @param {string[]} names @param {number} total @param {string} id @param {string} linkText This labels the link to the session's row on the lock's view. */
function locksOf(heading, names, total, id, linkText) {
    const {rows, button} = stableList(heading, names, (each) => each);
    return h('section', null, subtitle(heading, button),
        rows.length > 0 && h('table', null, h('tbody', null, rows.map(({key, isDeleted}) => h('tr', {'data-key': key, class: isDeleted && 'gone'}, h('td', null, link('locks', key)),
            h('td', {class: 'number'}, !isDeleted && h('a', {href: hrefTo('locks', key, {match: id})}, linkText)))))),
        h('p', {class: 'below'}, total ? `${formatCount(total)} in total.` : 'None.'));
}

/** @type {View<{session: Session | null}>} */
export const sessionView = {
    title: (place) => `Session ${place.name}`,
    watches: (place) => ({session: place.name}),
    load: async (place) => ({session: await get(pathOf('sessions', place.name)).catch(orNull(404))}),
    draw: ({name: id}, {session}) => [
        breadcrumb('sessions', 'Sessions'),
        h('h1', {tabindex: -1, class: 'name'}, h('b', null, session?.name || id)),
        !session ? h('p', {class: 'lead'}, `Session ${id} does not exist. It may have expired or been closed, which releases its locks.`) : [
            session.isPartial && partialNotice('may see only some of this session’s locks, and none of its keys'),
            definitionList([['Status', sessionStatus(id, session.asked_to_let_go)], ['Session', name(id)], session.identity ? ['Identity', name(session.identity)] : false,
                ['TTL', parseDuration(session.ttl) ? formatDuration(parseDuration(session.ttl)) : 'none'], !session.isPartial && ['Ephemeral keys', session.keys],
                Object.keys(session.metadata).length > 0 && ['Metadata', metadataOf(session.metadata)]]),
            locksOf('Locks held', session.held, session.held_count, id, 'Show hold'), locksOf('Locks requested', session.waiting, session.waiting_count, id, 'Show place')],
    ],
};
