// #/sessions/ID: whether a session lives, and what it holds.

import {get, orNull, pathOf} from './api.js';
import {h} from './dom.js';
import {facts, link, name, subtitle, wayUp} from './parts.js';
import {line} from './pulse.js';
import {steady} from './steady.js';
import {count, lasting, milliseconds, now} from './words.js';

/** @import {Session, View} from './shapes.js' */

/** It decides whether to wait, to call somebody, or to act. @param {string} session */
export function lifeOf(session) {
    const lease = line.leases.get(session);
    if (!line.beat?.leader_id || (lease && !lease.expires_in)) return 'Unknown: this member cannot reach a leader.';
    if (!lease?.expires_in) return 'Checking with the leader…';
    const ttl = milliseconds(lease.ttl);
    const left = milliseconds(lease.expires_in) - Math.max(0, now() - lease.at);
    // Clients renew after a third of the time. A new leader gives every session its whole time, dead ones too.
    if (ttl - left < ttl * 0.6) return `Session renewed ${lasting(ttl - left)} ago. Its TTL is ${lasting(ttl)}.`;
    return h('b', {class: 'fading'}, `No keep-alive for ${lasting(ttl - left)}. The session expires in ${lasting(left)}.`);
}

/** @param {object} metadata */
export const metadataOf = (metadata) => Object.entries(metadata).map(([key, value], i) =>
    [i > 0 && ', ', name(key), ' ', name(typeof value === 'string' ? value : JSON.stringify(value))]);

/** @param {string} heading @param {string[]} names @param {number} total */
function locksOf(heading, names, total) {
    const {rows, button} = steady(heading, names, (each) => each, {most: 200});
    return h('section', null, subtitle(heading, button),
        rows.length > 0 && h('table', null, h('tbody', null, rows.map(({key, isGone}) => h('tr', {'data-key': key, class: isGone && 'gone'}, h('td', null, link('locks', key)))))),
        h('p', {class: 'below'}, total ? `${count(total)} in total.` : 'None.'));
}

/** @type {View<{session: Session | null}>} */
export const sessionView = {
    title: (place) => `Session ${place.name}`,
    watches: (place) => ({session: place.name}),
    load: async (place) => ({session: await get(pathOf('sessions', place.name)).catch(orNull(404))}),
    draw: ({name: id}, {session}) => [
        wayUp('locks', 'Locks'),
        h('h1', {tabindex: -1, class: 'name'}, h('b', null, session?.name || id)),
        !session ? h('p', {class: 'lead'}, `Session ${id} does not exist. It may have expired or been closed, which releases its locks.`) : [
            facts([['Status', lifeOf(id)], ['Session', name(id)], session.identity ? ['Identity', name(session.identity)] : false,
                ['TTL', lasting(milliseconds(session.ttl))], ['Ephemeral keys', session.keys],
                Object.keys(session.metadata).length > 0 && ['Metadata', metadataOf(session.metadata)]]),
            locksOf('Locks held', session.held, session.held_count), locksOf('Locks requested', session.waiting, session.waiting_count)],
    ],
};
