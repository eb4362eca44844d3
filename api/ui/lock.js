// The view at #/locks/NAME shows the holders, their sessions and the queue, and offers a forced release.

import {get, orNull, pathOf} from './api.js';
import {h} from './dom.js';
import {actionButton, authorAndReason, boldClientName, breadcrumb, clientName, definitionList, holdersOf, link, missingPermission, nameTitle, subtitle, table} from './parts.js';
import {hrefTo} from './places.js';
import {isAllowed} from './pulse.js';
import {confirmEndOfDelay, confirmForceRelease, grantOf} from './release.js';
import {metadataOf, sessionStatus} from './session.js';
import {stableList} from './steady.js';
import {formatAge, formatCount, formatDuration, formatTime, parseDuration, pluralise} from './words.js';

/** @import {Holder, Lock, Release, Session, View} from './shapes.js' */
/** @typedef {{lock: Lock, sessions: Map<string, Session | null>, mayBreak: boolean, seesSessions: boolean}} LockData */

// The pulse reports the leases of at most this many holders.
const holdersMax = 16;

/** @param {string} session @param {LockData} data */
const sessionLink = (session, data) => data.seesSessions ? link('sessions', session) : h('span', {class: 'name'}, session);

/**
 * Every holder gets the same rows, so the layout stays stable when holders change.
 * @param {LockData} data @param {Holder | undefined} holder @param {Holder} [named] This is the entry in a list of holders. Without `holder`, it has released the lock.
 */
function holderPanel(data, holder, named) {
    const {lock} = data;
    const metadata = {...data.sessions.get(holder?.session ?? '')?.metadata, ...holder?.metadata};
    const process = /^([\w.-]+):(\d+)$/.exec(holder?.session_name ?? '');  // `gavel lock` names its sessions in this form.
    const none = h('span', {class: 'quiet'}, 'Has released the lock.');
    return h('div', {class: named && !holder ? 'holder gone' : 'holder'},
        definitionList([
            named && ['Holder', boldClientName(named)],
            ['Status', h('div', {class: 'life'}, holder ? sessionStatus(holder.session, holder.asked_to_let_go) : none)],
            ['Client', h('div', {class: 'line'}, process ? `PID ${process[2]} on ${process[1]}` : holder?.session_name)],
            ['Session', holder && sessionLink(holder.session, data)],
            ['Held since', holder && [formatTime(holder.since), holder.mode === 'shared' && `, shared${lock.limit ? ` (limit ${lock.limit})` : ''}`]],
            ['Fencing token', holder && h('a', {href: hrefTo('locks', lock.name, {token: holder.token})}, holder.token)],
            ['Metadata', h('div', {class: 'said', tabindex: JSON.stringify(metadata).length > 60 && 0}, Object.keys(metadata).length ? metadataOf(metadata) : holder && h('span', {class: 'quiet'}, 'none'))]]),
        h('p', {class: 'acts'}, !data.mayBreak ? h('span', {class: 'quiet'}, 'Cannot force a release: ', missingPermission('break', 'this lock'))
            : holder ? actionButton('Force release…', () => confirmForceRelease(lock, holder, data.sessions.get(holder.session))) : h('button', {disabled: true, 'data-key': 'opener'}, 'Force release…')));
}

/** @param {LockData} data */
function holders(data) {
    const {lock} = data;
    const {rows, button} = stableList('holders', lock.holders, grantOf, {limit: holdersMax});
    if (rows.length <= 1 && lock.holder_count <= 1) return lock.holders.length > 0 && h('section', null, holderPanel(data, lock.holders[0]));
    return h('section', null, subtitle('Holders', button), rows.map(({item, isLive}) => holderPanel(data, isLive ? item : undefined, item)),
        furtherHolders(data, new Set(rows.map(({key}) => key))),
        lock.holder_count > lock.holders.length && h('p', {class: 'below'}, `Showing the first ${formatCount(lock.holders.length)} of ${formatCount(lock.holder_count)}.`));
}

/** Lists the holders that have no panel. @param {LockData} data @param {Set<string>} inPanels */
function furtherHolders(data, inPanels) {
    const {lock} = data;
    const {rows, button} = stableList('further holders', lock.holders.slice(holdersMax).filter((each) => !inPanels.has(grantOf(each))), grantOf);
    const holding = new Map(lock.holders.map((each) => [grantOf(each), each]));
    return (rows.length > 0 || button) && [subtitle('More holders', button), table([['Client'], ['Session', 'wide'], ['Action']], rows.map(({key, item}) => {
        const holder = holding.get(key);
        return h('tr', {'data-key': key, class: !holder && 'gone'},
            h('td', null, h('span', {class: 'name'}, clientName(item)), holder?.asked_to_let_go && [' was asked to release the lock (', authorAndReason(holder.asked_to_let_go), ')']),
            h('td', {class: 'wide'}, sessionLink(item.session, data)),
            h('td', null, holder && data.mayBreak && actionButton('Force release…', () => confirmForceRelease(lock, holder, null))));
    }))];
}

/** @param {LockData} data */
const delayNotice = ({lock, lock: {last_release: last}, mayBreak}) => lock.delay && last && !lock.held && h('section', null,
    h('p', null, 'No client can acquire the lock during the delay, which gives the former holder time to stop.'),
    h('p', {class: 'acts'}, mayBreak ? actionButton('End the delay…', () => confirmEndOfDelay(lock, last.token))
        : h('span', {class: 'quiet'}, 'Cannot end the delay: ', missingPermission('break', 'this lock'))));

/** @param {LockData} data */
function queue(data) {
    const {lock} = data;
    const {rows, button} = stableList('queue', lock.queue, (each) => `${each.session} ${each.since}`, {limit: 200, growsFreely: true});
    return rows.length > 0 && h('section', null, subtitle('Queue', button),
        table([['No.', 'place'], ['Client'], ['Session', 'wide'], ['Wait time', 'number'], ['Since', 'number wide']], rows.map(({key, item, isDeleted}) =>
            h('tr', {'data-key': key, class: isDeleted && 'gone'}, h('td', null, !isDeleted && item.position), h('td', null, h('span', {class: 'name'}, clientName(item))),
                h('td', {class: 'wide'}, sessionLink(item.session, data)),
                h('td', {class: 'number'}, !isDeleted ? formatAge(item.since) : lock.holders.some((each) => each.session === item.session) ? 'acquired' : 'left'),
                h('td', {class: 'number wide'}, formatTime(item.since))))),
        lock.queue_length > 200 && h('p', {class: 'below'}, `Showing the first 200 of ${formatCount(lock.queue_length)}.`));
}

/** @type {Record<string, string>} */
const releaseReasons = {released: 'released by the holder', expired: 'released: the session expired', ended: 'released: the session was closed', forced: 'released by force'};

/** @param {Release} last */
const lastRelease = (last) => [subtitle('Last release'), h('p', null, `${formatTime(last.at)} ${releaseReasons[last.reason] ?? last.reason}`),
    h('p', null, authorAndReason({...last, reason: last.comment})),
    h('p', {class: 'quiet'}, 'Was held by ', h('span', {class: 'name'}, clientName(last)), `, fencing token ${last.token}`)];

/** @param {Lock} lock */
function lockSummary(lock) {
    const [first] = lock.queue;
    const waiting = !first ? 'No waiters.' : `${pluralise(lock.queue_length, 'waiter')}${lock.queue_length === 1 ? ',' : ', the first'} for ${formatAge(first.since)}.`;
    if (lock.held) return ['Held by ', h('b', {class: 'name line who'}, holdersOf(lock)), ` for ${formatAge(lock.holders[0].since)}. ${waiting}`];
    if (lock.delay) return `Lock delay until ${formatTime(lock.delay.until)}, because a holder expired. ${waiting}`;
    if (lock.paused_for) return `Not held: no lock is granted for another ${formatDuration(parseDuration(lock.paused_for))}, because the cluster was restored. ${waiting}`;
    if (first) return `Not held: the first waiter also needs other locks. ${waiting}`;
    return lock.last_release ? 'The lock is free.' : 'No lock with this name is held, requested or recently released. Check the name.';
}

/** @param {Lock} lock @param {string} token */
function tokenNotice(lock, token) {
    if (lock.holders.some((each) => String(each.token) === token)) return `This link refers to fencing token ${token}, which is still valid.`;
    if (lock.holder_count > lock.holders.length) return `This link refers to fencing token ${token}, which none of the first ${formatCount(lock.holders.length)} holders has.`;
    return `This link refers to fencing token ${token}, which no current holder has. Showing the current state.`;
}

/** @type {View<LockData>} */
export const lockView = {
    title: (place) => place.name,
    watches: (place) => ({lock: place.name}),
    async load({name}) {
        const [lock, mayBreak, seesSessions] = await Promise.all([get(pathOf('locks', name)), isAllowed('locks', 'break', name), isAllowed('locks', 'read')]);
        /** @type {Holder[]} */
        const shown = seesSessions ? lock.holders.slice(0, holdersMax) : [];
        const sessions = await Promise.all(shown.map((each) => get(`sessions/${each.session}`).catch(orNull(403, 404))));
        return {lock, mayBreak, seesSessions, sessions: new Map(shown.map((each, i) => [each.session, sessions[i]]))};
    },
    draw({name, query}, data) {
        const token = query.get('token');
        return [
            breadcrumb('locks', 'Locks'), nameTitle(name, (prefix) => hrefTo('locks', '', {prefix})),
            token && h('p', {class: 'notice'}, tokenNotice(data.lock, token)),
            h('p', {class: 'lead two-lines'}, lockSummary(data.lock)),
            h('div', {class: 'beside'}, h('div', null, holders(data), delayNotice(data), queue(data)),
                h('aside', null, data.lock.last_release && lastRelease(data.lock.last_release))),
        ];
    },
};
