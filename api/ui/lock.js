// #/locks/NAME: who holds it, whether he lives, who waits, and the release by force.

import {author, get, orNull, pathOf, send} from './api.js';
import {confirm} from './dialog.js';
import {h} from './dom.js';
import {facts, holdersOf, lackOf, link, nameTitle, opener, signature, subtitle, table, wayUp, whose} from './parts.js';
import {to} from './places.js';
import {may} from './pulse.js';
import {lifeOf, metadataOf} from './session.js';
import {steady} from './steady.js';
import {clock, count, gavel, many, since} from './words.js';

/** @import {Holder, Lock, Release, Session, View} from './shapes.js' */
/** @typedef {{lock: Lock, sessions: Map<string, Session | null>, mayBreak: boolean, seesSessions: boolean}} OneLock */

// The pulse tells the leases of so many.
const holdersMax = 16;

/** @param {Holder} holder */
const grantOf = (holder) => `${holder.token} ${holder.session}`;

/** @param {{session: string, session_name?: string}} claim */
const strong = (claim) => h('b', {class: 'name'}, whose(claim));

/** @param {Lock} lock */
function whoComesNext({queue: [next], holder_count, delay}) {
    if (!next && holder_count > 1) return 'There are no waiters. The other holders keep the lock.';
    if (!next) return delay ? `There are no waiters. Another holder expired, so a lock delay applies until ${clock(delay.until)}.` : 'There are no waiters, so the lock becomes free.';
    if (holder_count > 1 || delay) return [strong(next), ' is first in the queue, and acquires the lock as soon as it is available.'];
    return [strong(next), ' acquires the lock immediately, unless it is also waiting for other locks.'];
}

/** All that the effects of a release rest on. @param {Lock} lock */
const outlookOf = (lock) => [lock.queue[0]?.session, lock.holder_count > 1, Boolean(lock.delay)].join();

/** @param {Session | null | undefined} session */
function fateOf(session) {
    if (session && !session.ends_with_locks) return '';
    return `${session ? 'Its session is closed' : 'A session that was opened only for its locks is closed'} when its last lock is released, which deletes the session’s ephemeral keys.`;
}

/** @param {OneLock} data @param {Holder} holder */
function force({lock, sessions}, holder) {
    const {token, session} = holder;
    const isShared = (/** @type {Lock} */ one) => one.holders.filter((each) => each.token === token).length > 1;
    confirm({
        title: `Force release of ${lock.name} from ${whose(holder)}?`,
        effects: [
            [strong(holder), ' loses the lock immediately. ', h('b', null, 'Its process may keep running'), ': stop it first if you can.'],
            'A holder that detects the loss may abort its work. By default, gavel lock sends its command TERM, then KILL.',
            fateOf(sessions.get(session)),
            whoComesNext(lock),
            isShared(lock) ? `Other holders share fencing token ${token}, so writes that give only this token are still accepted.`
                : `Gavel rejects writes that are guarded by this lock with fencing token ${token}. An external resource that checks fencing tokens rejects them once it has seen a newer one. Any other resource may be written by both clients.`,
            'This cannot be undone.',
        ],
        needsReason: true,
        button: `Release from ${whose(holder)}`,
        same: (reason) => gavel('locks break', lock.name, {token, session, reason: reason || 'REASON'}),
        outdated(/** @type {OneLock} */ {lock: present}) {
            if (!present.holders.some((each) => grantOf(each) === grantOf(holder))) return `${whose(holder)} no longer holds the lock.`;
            return outlookOf(present) === outlookOf(lock) && isShared(present) === isShared(lock) ? '' : 'The holders or the queue have changed. Close this dialog and review the lock again.';
        },
        async carryOut(reason, fields) {
            await send('DELETE', pathOf('locks', lock.name), {force: true, token, session, reason, author: author.get() || undefined}, fields);
            return ['The lock was released from ', strong(holder), '.'];
        },
    });
}

/** @param {string} session @param {OneLock} data */
const sessionLink = (session, data) => data.seesSessions ? link('sessions', session) : h('span', {class: 'name'}, session);

/**
 * Holders come and go in its place, so it has the same lines for each, and for none.
 * @param {OneLock} data @param {Holder | undefined} holder @param {Holder} [named] Of a list of them; without `holder` he has let go.
 */
function holding(data, holder, named) {
    const {lock} = data;
    const said = {...data.sessions.get(holder?.session ?? '')?.metadata, ...holder?.metadata};
    const process = /^([\w.-]+):(\d+)$/.exec(holder?.session_name ?? '');  // So `gavel lock` names its sessions.
    const none = h('span', {class: 'quiet'}, named ? 'Has released the lock.' : 'The lock is not held.');
    return h('div', {class: named && !holder ? 'holder gone' : 'holder'},
        facts([
            named && ['Holder', strong(named)],
            ['Status', h('div', {class: 'life'}, holder ? lifeOf(holder.session) : none)],
            ['Client', h('div', {class: 'line'}, process ? `PID ${process[2]} on ${process[1]}` : holder?.session_name)],
            ['Session', holder && sessionLink(holder.session, data)],
            ['Held since', holder && [clock(holder.since), holder.mode === 'shared' && `, shared${lock.limit ? ` (limit ${lock.limit})` : ''}`]],
            ['Fencing token', holder && h('a', {href: to('locks', lock.name, {token: holder.token})}, holder.token)],
            ['Metadata', h('div', {class: 'said', tabindex: JSON.stringify(said).length > 60 && 0}, Object.keys(said).length ? metadataOf(said) : holder && h('span', {class: 'quiet'}, 'none'))]]),
        h('p', {class: 'acts'}, !data.mayBreak ? h('span', {class: 'quiet'}, 'Cannot force a release: ', lackOf('break', 'this lock'))
            : holder ? opener('Force release…', () => force(data, holder)) : h('button', {disabled: true, 'data-key': 'opener'}, 'Force release…')));
}

/** @param {OneLock} data */
function holders(data) {
    const {lock} = data;
    const {rows, button} = steady('holders', lock.holders, grantOf, {most: holdersMax});
    if (rows.length <= 1 && lock.holder_count <= 1) return h('section', null, holding(data, lock.holders[0]));
    return h('section', null, subtitle('Holders', button), rows.map(({item, isLive}) => holding(data, isLive ? item : undefined, item)),
        lock.holder_count > holdersMax && h('p', {class: 'below'}, `Showing the first ${holdersMax} of ${count(lock.holder_count)}.`));
}

/** @param {OneLock} data */
function queue(data) {
    const {lock} = data;
    const {rows, button} = steady('queue', lock.queue, (each) => `${each.session} ${each.since}`, {most: 200, growsFreely: true});
    return rows.length > 0 && h('section', null, subtitle('Queue', button),
        table([['No.', 'place'], ['Client'], ['Session', 'wide'], ['Wait time', 'number'], ['Since', 'number wide']], rows.map(({key, item, isGone}) =>
            h('tr', {'data-key': key, class: isGone && 'gone'}, h('td', null, !isGone && item.position), h('td', null, h('span', {class: 'name'}, whose(item))),
                h('td', {class: 'wide'}, sessionLink(item.session, data)),
                h('td', {class: 'number'}, !isGone ? since(item.since) : lock.holders.some((each) => each.session === item.session) ? 'acquired' : 'left'),
                h('td', {class: 'number wide'}, clock(item.since))))),
        lock.queue_length > 200 && h('p', {class: 'below'}, `Showing the first 200 of ${count(lock.queue_length)}.`));
}

/** @type {Record<string, string>} */
const ends = {released: 'released by the holder', expired: 'released: the session expired', ended: 'released: the session was closed', forced: 'released by force'};

/** @param {Release} last */
const lastRelease = (last) => [subtitle('Last release'), h('p', null, `${clock(last.at)} ${ends[last.reason] ?? last.reason}`),
    h('p', null, signature({...last, reason: last.comment})),
    h('p', {class: 'quiet'}, 'Was held by ', h('span', {class: 'name'}, whose(last)), `, fencing token ${last.token}`)];

/** @param {Lock} lock */
function lead(lock) {
    const [first] = lock.queue;
    const waiting = !first ? 'No waiters.' : `${many(lock.queue_length, 'waiter')}${lock.queue_length === 1 ? ',' : ', the first'} for ${since(first.since)}.`;
    if (lock.held) return ['Held by ', h('b', {class: 'name line who'}, holdersOf(lock)), ` for ${since(lock.holders[0].since)}. ${waiting}`];
    if (lock.delay) return `Lock delay until ${clock(lock.delay.until)}, because a holder expired. ${waiting}`;
    return first ? `Not held: the first waiter also needs other locks. ${waiting}` : 'The lock is free.';
}

/** @param {Lock} lock @param {string} token */
function aboutGrant(lock, token) {
    if (lock.holders.some((each) => String(each.token) === token)) return `This link refers to fencing token ${token}, which is still valid.`;
    if (lock.holder_count > lock.holders.length) return `This link refers to fencing token ${token}, which none of the first ${count(lock.holders.length)} holders has.`;
    return `This link refers to fencing token ${token}, which no current holder has. Showing the current state.`;
}

/** @type {View<OneLock>} */
export const lockView = {
    title: (place) => place.name,
    watches: (place) => ({lock: place.name}),
    async load({name}) {
        const [lock, mayBreak, seesSessions] = await Promise.all([get(pathOf('locks', name)), may('locks', 'break', name), may('locks', 'read')]);
        /** @type {Holder[]} */
        const shown = seesSessions ? lock.holders.slice(0, holdersMax) : [];
        const sessions = await Promise.all(shown.map((each) => get(`sessions/${each.session}`).catch(orNull(403, 404))));
        return {lock, mayBreak, seesSessions, sessions: new Map(shown.map((each, i) => [each.session, sessions[i]]))};
    },
    draw({name, query}, data) {
        const token = query.get('token');
        return [
            wayUp('locks', 'Locks'), nameTitle(name, (prefix) => to('locks', '', {prefix})),
            token && h('p', {class: 'notice'}, aboutGrant(data.lock, token)),
            h('p', {class: 'lead two-lines'}, lead(data.lock)),
            h('div', {class: 'beside'}, h('div', null, holders(data), queue(data)),
                h('aside', null, data.lock.last_release && lastRelease(data.lock.last_release))),
        ];
    },
};
