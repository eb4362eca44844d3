// #/locks/NAME: who holds it, whether he lives, who waits, and the release by force.

import {author, get, orNull, pathOf, send} from './api.js';
import {confirm} from './dialog.js';
import {h} from './dom.js';
import {facts, holdersOf, lackOf, link, nameTitle, opener, signature, subtitle, table, wayUp, whose} from './parts.js';
import {to} from './places.js';
import {may} from './pulse.js';
import {lifeOf, metadataOf} from './session.js';
import {steady} from './steady.js';
import {clock, count, gavel, since} from './words.js';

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
    if (!next && holder_count > 1) return 'Nobody waits. The other holders keep it.';
    if (!next) return delay ? `Nobody waits. Nobody gets it before ${clock(delay.until)}, because another holder lapsed.` : 'Nobody waits: the lock is free afterwards.';
    if (holder_count > 1 || delay) return [strong(next), ' waits first, and gets the lock as soon as nothing else is in its way.'];
    return [strong(next), ' gets the lock in the same moment and begins, unless it waits for other locks, too.'];
}

/** All that the effects of a release rest on. @param {Lock} lock */
const outlookOf = (lock) => [lock.queue[0]?.session, lock.holder_count > 1, Boolean(lock.delay)].join();

/** @param {Session | null | undefined} session */
function fateOf(session) {
    if (session && !session.ends_with_locks) return '';
    return `${session ? 'Its session ends' : 'A session that was made for its locks ends'} with its last lock. Keys that go with the session are then deleted.`;
}

/** @param {OneLock} data @param {Holder} holder */
function force({lock, sessions}, holder) {
    const {token, session} = holder;
    const isShared = (/** @type {Lock} */ one) => one.holders.filter((each) => each.token === token).length > 1;
    confirm({
        title: `Take ${lock.name} from ${whose(holder)}?`,
        effects: [
            [strong(holder), ' loses the lock at once. ', h('b', null, 'Its process may go on working'), ': stop it first if you can.'],
            'A holder that notices may break off its work. By default, gavel lock sends its command TERM, then KILL.',
            fateOf(sessions.get(session)),
            whoComesNext(lock),
            isShared(lock) ? `Others share the token ${token}, so writes that name only the token are still taken.`
                : `Gavel refuses writes under this lock and the old token ${token}. A store that checks tokens does once it has seen a newer one. Any other may be written by both.`,
            'It cannot be undone.',
        ],
        needsReason: true,
        button: `Release from ${whose(holder)}`,
        same: (reason) => gavel('locks break', lock.name, {token, session, reason: reason || 'WHY'}),
        outdated(/** @type {OneLock} */ {lock: present}) {
            if (!present.holders.some((each) => grantOf(each) === grantOf(holder))) return `${whose(holder)} does not hold it any more. There is nothing to do here.`;
            return outlookOf(present) === outlookOf(lock) && isShared(present) === isShared(lock) ? '' : 'Who else holds it, or comes next, has changed meanwhile. Close this, and look again.';
        },
        async carryOut(reason, fields) {
            await send('DELETE', pathOf('locks', lock.name), {force: true, token, session, reason, author: author.get() || undefined}, fields);
            return ['The lock was taken from ', strong(holder), '.'];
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
    const none = h('span', {class: 'quiet'}, named ? 'It has let go of the lock.' : 'Nobody holds it.');
    return h('div', {class: named && !holder ? 'holder gone' : 'holder'},
        facts([
            named && ['Holder', strong(named)],
            ['Is it alive', h('div', {class: 'life'}, holder ? lifeOf(holder.session) : none)],
            ['By its name', h('div', {class: 'line'}, process ? `process ${process[2]} on ${process[1]}` : holder?.session_name)],
            ['Session', holder && sessionLink(holder.session, data)],
            ['Held since', holder && [clock(holder.since), holder.mode === 'shared' && `, shared${lock.limit ? ` by ${lock.limit} at most` : ''}`]],
            ['Fencing token', holder && h('a', {href: to('locks', lock.name, {token: holder.token})}, holder.token)],
            ['It says', h('div', {class: 'said', tabindex: JSON.stringify(said).length > 60 && 0}, Object.keys(said).length ? metadataOf(said) : holder && h('span', {class: 'quiet'}, 'nothing of itself'))]]),
        h('p', {class: 'acts'}, !data.mayBreak ? h('span', {class: 'quiet'}, 'To release it by force, ', lackOf('break', 'this lock'))
            : holder ? opener('Release by force…', () => force(data, holder)) : h('button', {disabled: true, 'data-key': 'opener'}, 'Release by force…')));
}

/** @param {OneLock} data */
function holders(data) {
    const {lock} = data;
    const {rows, button} = steady('holders', lock.holders, grantOf, {most: holdersMax});
    if (rows.length <= 1 && lock.holder_count <= 1) return h('section', null, holding(data, lock.holders[0]));
    return h('section', null, subtitle('Who holds it', button), rows.map(({item, isLive}) => holding(data, isLive ? item : undefined, item)),
        lock.holder_count > holdersMax && h('p', {class: 'below'}, `These are the first ${holdersMax} of ${count(lock.holder_count)}.`));
}

/** @param {OneLock} data */
function queue(data) {
    const {lock} = data;
    const {rows, button} = steady('queue', lock.queue, (each) => `${each.session} ${each.since}`, {most: 200, growsFreely: true});
    return rows.length > 0 && h('section', null, subtitle('Who waits, in this order', button),
        table([['Place', 'place'], ['Client'], ['Session', 'wide'], ['Waits for', 'number'], ['Since', 'number wide']], rows.map(({key, item, isGone}) =>
            h('tr', {'data-key': key, class: isGone && 'gone'}, h('td', null, !isGone && item.position), h('td', null, h('span', {class: 'name'}, whose(item))),
                h('td', {class: 'wide'}, sessionLink(item.session, data)),
                h('td', {class: 'number'}, !isGone ? since(item.since) : lock.holders.some((each) => each.session === item.session) ? 'has it now' : 'has left'),
                h('td', {class: 'number wide'}, clock(item.since))))),
        lock.queue_length > 200 && h('p', {class: 'below'}, `These are the first 200 of ${count(lock.queue_length)}.`));
}

/** @type {Record<string, string>} */
const ends = {released: 'released by its holder', expired: 'lost: the session of its holder lapsed', ended: 'let go: the session of its holder was ended', forced: 'released by force'};

/** @param {Release} last */
const lastRelease = (last) => [subtitle('How it was last let go'), h('p', null, `${clock(last.at)} ${ends[last.reason] ?? last.reason}`),
    h('p', null, signature({...last, reason: last.comment})),
    h('p', {class: 'quiet'}, 'Held until then by ', h('span', {class: 'name'}, whose(last)), `, token ${last.token}`)];

/** @param {Lock} lock */
function lead(lock) {
    const [first] = lock.queue;
    const waiting = !first ? 'Nobody waits.' : `${lock.queue_length === 1 ? 'One waits, for' : `${count(lock.queue_length)} wait, the first for`} ${since(first.since)}.`;
    if (lock.held) return ['Held by ', h('b', {class: 'name line who'}, holdersOf(lock)), ` for ${since(lock.holders[0].since)}. ${waiting}`];
    if (lock.delay) return `Nobody gets it before ${clock(lock.delay.until)}, because a holder lapsed. ${waiting}`;
    return first ? `Nobody holds it, and the first in its queue needs other locks, too. ${waiting}` : 'Free. Whoever asks gets it.';
}

/** @param {Lock} lock @param {string} token */
function aboutGrant(lock, token) {
    if (lock.holders.some((each) => String(each.token) === token)) return `The link that you opened is about the grant ${token}. It still holds.`;
    if (lock.holder_count > lock.holders.length) return `The link that you opened is about the grant ${token}. It is not among the first ${count(lock.holders.length)}.`;
    return `The link that you opened is about the grant ${token}. It has ended, if there was one, and this is how the lock is now.`;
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
