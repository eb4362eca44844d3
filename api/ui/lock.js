// The view at #/locks/NAME shows the holders, their sessions, the queue and the job, and offers a forced release.

import {get, orNull, pathOf} from './api.js';
import {h} from './dom.js';
import {jobSection} from './job.js';
import {actionButton, authorAndReason, boldClientName, breadcrumb, clientName, definitionList, filter, holdersOf, link, missingPermission, name as nameText, nameTitle, pageLinks, searchLink, subtitle, table} from './parts.js';
import {hrefTo} from './places.js';
import {isAllowed} from './pulse.js';
import {confirmEndOfDelay, confirmForceRelease, grantOf} from './release.js';
import {metadataOf, sessionStatus} from './session.js';
import {stableList} from './steady.js';
import {formatAge, formatCount, formatDuration, formatTime, parseDuration, pluralise} from './words.js';

/** @import {Holder, Job, Lock, Place, Release, Session, View} from './shapes.js' */
/**
 * `selection` has the holders and waiters that the URL selects with a filter or a position, if it does. `lock` has the first of each, and also the selected holders.
 * @typedef {{lock: Lock, selection: Lock | null, job: Job | null, isTokenValid: boolean, sessions: Map<string, Session | null>, mayBreak: boolean, seesSessions: boolean}} LockData
 */

// The pulse reports the leases of at most this many holders.
const holdersMax = 16;
const pageSize = 200;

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
    const {lock, selection} = data;
    if (selection) {
        const selected = holderTable('Holders', selection.holders, data);
        return selected && h('section', null, selected);
    }
    const {rows, button} = stableList('holders', lock.holders, grantOf, {limit: holdersMax});
    if (rows.length <= 1 && lock.holder_count <= 1) return lock.holders.length > 0 && h('section', null, holderPanel(data, lock.holders[0]));
    const inPanels = new Set(rows.map(({key}) => key));
    return h('section', null, subtitle('Holders', button), rows.map(({item, isLive}) => holderPanel(data, isLive ? item : undefined, item)),
        holderTable('More holders', lock.holders.slice(holdersMax).filter((each) => !inPanels.has(grantOf(each))), data));
}

/** Lists the holders that have no panel. @param {string} heading @param {Holder[]} listed @param {LockData} data */
function holderTable(heading, listed, data) {
    const {lock} = data;
    const {rows, button} = stableList('further holders', listed, grantOf);
    const holding = new Map(lock.holders.map((each) => [grantOf(each), each]));
    return (rows.length > 0 || button) && [subtitle(heading, button), table([['Client'], ['Session', 'wide'], ['Held for', 'number wide'], ['Action']], rows.map(({key, item}) => {
        const holder = holding.get(key);
        return h('tr', {'data-key': key, class: !holder && 'gone'},
            h('td', null, h('span', {class: 'name'}, clientName(item)), holder?.asked_to_let_go && [' was asked to release the lock (', authorAndReason(holder.asked_to_let_go), ')']),
            h('td', {class: 'wide'}, sessionLink(item.session, data)), h('td', {class: 'number wide'}, holder && formatAge(holder.since)),
            h('td', null, holder && data.mayBreak && actionButton('Force release…', () => confirmForceRelease(lock, holder, null))));
    }))];
}

/** @param {LockData} data */
const delayNotice = ({lock, lock: {last_release: last}, mayBreak}) => lock.delay && last && !lock.held && h('section', null,
    h('p', null, 'No client can acquire the lock during the delay, which gives the former holder time to stop.'),
    h('p', {class: 'acts'}, mayBreak ? actionButton('End the delay…', () => confirmEndOfDelay(lock, last.token))
        : h('span', {class: 'quiet'}, 'Cannot end the delay: ', missingPermission('break', 'this lock'))));

/** @param {LockData} data @param {boolean} isFirstPage On a later page, a waiter also disappears when it advances. */
function queue(data, isFirstPage) {
    const {lock, selection} = data;
    const {rows, button} = stableList('queue', (selection ?? lock).queue, (each) => `${each.session} ${each.since}`, {growsFreely: true});
    return rows.length > 0 && h('section', null, subtitle('Queue', button),
        table([['No.', 'place'], ['Client'], ['Session', 'wide'], ['Wait time', 'number'], ['Since', 'number wide']], rows.map(({key, item, isDeleted}) =>
            h('tr', {'data-key': key, class: isDeleted && 'gone'}, h('td', null, !isDeleted && item.position), h('td', null, h('span', {class: 'name'}, clientName(item))),
                h('td', {class: 'wide'}, sessionLink(item.session, data)),
                h('td', {class: 'number'}, !isDeleted ? formatAge(item.since) : lock.holders.some((each) => each.session === item.session) ? 'acquired' : isFirstPage ? 'left' : 'moved or left'),
                h('td', {class: 'number wide'}, formatTime(item.since))))));
}

/** @param {Place} place */
const selectorAt = ({query}) => ({match: query.get('match') || undefined, from: query.get('from') ?? undefined});

/**
 * The member searches only a part of a long queue for each request, so this continues until something matches.
 * @param {string} name @param {string | undefined} match @param {string | number | undefined} position @returns {Promise<Lock>}
 */
async function readSelection(name, match, position) {
    const page = await get(pathOf('locks', name), {match, from_position: position, limit: pageSize});
    return page.next_position && page.holders.length + page.queue.length === 0 ? readSelection(name, match, page.next_position) : page;
}

/** @param {Place} place @param {string} [words] */
const clientField = (place, words) =>
    filter(selectorAt(place).match ?? '', (typed) => hrefTo('locks', place.name, {match: typed || undefined}), null, words, 'Client or session');

/** @param {Place} place @param {LockData} data */
function clientFilter(place, {lock, selection}) {
    const shown = selection ?? lock;
    /** @param {number} count @param {number} total @param {string} noun */
    const share = (count, total, noun) => `${count < total ? `${formatCount(count)} of ` : ''}${pluralise(total, noun)}`;
    // The field stays while it has the focus, so that erasing its text does not remove it.
    const isUseful = selection || lock.holder_count + lock.queue_length > holdersMax || document.activeElement?.id === 'prefix';
    return isUseful && clientField(place, `Showing ${share(shown.holders.length, lock.holder_count, 'holder')} and ${share(shown.queue.length, lock.queue_length, 'waiter')}`);
}

/** @param {Place} place @param {LockData} data */
function claims(place, data) {
    const {match, from} = selectorAt(place), shown = data.selection ?? data.lock;
    const isEmpty = data.selection && shown.holders.length + shown.queue.length === 0;
    return [holders(data), delayNotice(data), queue(data, !from),
        isEmpty && h('p', null, from ? 'No more holders or waiters.' : ['No holder or waiter matches ', nameText(match ?? ''), '.']),
        pageLinks(shown.next_position !== undefined && hrefTo('locks', place.name, {match, from: shown.next_position}), Boolean(from) && hrefTo('locks', place.name, {match})),
        match && h('p', {class: 'below'}, h('a', {href: hrefTo('locks', place.name)}, 'Show all holders and waiters'))];
}

/** @type {Record<string, string>} */
const releaseReasons = {released: 'released by the holder', expired: 'released: the session expired', ended: 'released: the session was closed', forced: 'released by force'};

/** @param {Release} last */
const lastRelease = (last) => [subtitle('Last release'), h('p', null, `${formatTime(last.at)} ${releaseReasons[last.reason] ?? last.reason}`),
    h('p', null, authorAndReason({...last, reason: last.comment})),
    h('p', {class: 'quiet'}, 'Was held by ', h('span', {class: 'name'}, clientName(last)), `, fencing token ${last.token}`)];

/** @param {LockData} data */
function lockSummary({lock, job}) {
    const [first] = lock.queue;
    const waiting = !first ? 'No waiters.' : `${pluralise(lock.queue_length, 'waiter')}${lock.queue_length === 1 ? ',' : ', the first'} for ${formatAge(first.since)}.`;
    if (lock.held) return ['Held by ', h('b', {class: 'name line who'}, holdersOf(lock)), ` for ${formatAge(lock.holders[0].since)}. ${waiting}`];
    if (lock.delay) return `Lock delay until ${formatTime(lock.delay.until)}, because a holder expired. ${waiting}`;
    if (lock.paused_for) return `Not held: no lock is granted for another ${formatDuration(parseDuration(lock.paused_for))}, because the cluster was restored. ${waiting}`;
    if (first) return `Not held: the first waiter also needs other locks. ${waiting}`;
    return lock.last_release || job ? 'The lock is free.' : ['No lock with this name is held, requested or recently released. Check the name.', searchLink(lock.name)];
}

/** A holder that is not listed may also have the token. @param {Lock} lock @param {string | null} token */
async function hasValidToken({name, holders: listed, holder_count: count}, token) {
    if (listed.some((each) => String(each.token) === token)) return true;
    return Boolean(token && count > listed.length && await get(pathOf('locks', name), {token}).catch(orNull(400, 409)));
}

/** @type {View<LockData>} */
export const lockView = {
    title: (place) => place.name,
    watches: (place) => ({lock: place.name}),
    // No event reports that a job has become overdue or was forgotten.
    isPolled: ({job}) => job !== null,
    filter: (place) => selectorAt(place).match && clientField(place),
    async load(place) {
        const {name, query} = place, {match, from} = selectorAt(place);
        const [first, selection, job, mayBreak, seesSessions] = await Promise.all([
            get(pathOf('locks', name), {limit: pageSize}), match || from ? readSelection(name, match, from) : null,
            get(pathOf('runs', name), {cursor: query.get('runs') ?? undefined}).catch(orNull(404)), isAllowed('locks', 'break', name), isAllowed('locks', 'read')]);
        /** @type {Lock} */
        const lock = {...first, holders: [...new Map([...first.holders, ...selection?.holders ?? []].map((each) => [grantOf(each), each])).values()]};
        const shown = seesSessions && !selection ? lock.holders.slice(0, holdersMax) : [];
        const sessions = await Promise.all(shown.map((each) => get(`sessions/${each.session}`).catch(orNull(403, 404))));
        const isTokenValid = await hasValidToken(lock, query.get('token'));
        return {lock, selection, job, isTokenValid, mayBreak, seesSessions, sessions: new Map(shown.map((each, i) => [each.session, sessions[i]]))};
    },
    draw(place, data) {
        const {name, query} = place, token = query.get('token');
        return [
            breadcrumb('locks', 'Locks'), nameTitle(name, (prefix) => hrefTo('locks', '', {prefix})),
            token && h('p', {class: 'notice'}, `This link refers to fencing token ${token}, which ${data.isTokenValid ? 'is still valid.' : 'no current holder has. Showing the current state.'}`),
            h('p', {class: 'lead two-lines'}, lockSummary(data)), clientFilter(place, data),
            h('div', {class: 'beside'}, h('div', null, claims(place, data), data.job && jobSection(data.job, data.mayBreak, !query.has('runs'))),
                h('aside', null, data.lock.last_release && lastRelease(data.lock.last_release))),
        ];
    },
};
