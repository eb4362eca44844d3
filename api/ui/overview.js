// The view at #/ shows a summary, the findings, jobs in trouble, contended locks, recent changes and the members.

import {getIfAllowed} from './api.js';
import {h} from './dom.js';
import {findings, membersTable, summary} from './health.js';
import {jobsSummary, readAllJobs} from './jobs.js';
import {lockColumns} from './locks.js';
import {authorAndReason, command, holdersOf, link, missingPermission, partialNotice, subtitle, title} from './parts.js';
import {hrefTo} from './places.js';
import {noLeader, pulse} from './pulse.js';
import {byAge, sortableList} from './sorting.js';
import {stableList} from './steady.js';
import {formatAge, formatCount, formatTime, pluralise} from './words.js';

/** @import {Change, JobList, ListedLock, LockList, View} from './shapes.js' */
/** @import {Column} from './sorting.js' */
/** @typedef {{waited: LockList | null, jobs: JobList | null, changes: Change[], hidesChanges: boolean, isEmpty: boolean}} Overview */

const waitedMax = 1000;

/** A standby may wait forever behind an old holder, so among equal queues the newest holder ranks first. @param {ListedLock} a @param {ListedLock} b */
const byUrgency = (a, b) => b.queue_length - a.queue_length || (b.holders[0]?.since ?? '').localeCompare(a.holders[0]?.since ?? '');

const [nameColumn, holderColumn, [, , heldFor], waitersColumn] = lockColumns;
/** @type {Column<ListedLock>[]} */
const columns = [nameColumn, holderColumn, ['Held for', 'number wide', heldFor], ['Longest wait', 'number longest', (each) => byAge(each.waited_since)], waitersColumn];

/** @param {LockList} list */
function contendedLocks({locks, next_cursor, isPartial}) {
    const {rows, button, table} = sortableList('waited', columns, [...locks].sort(byUrgency), (each) => each.name, {limit: 8, isPage: Boolean(next_cursor)});
    const others = locks.length - rows.filter((row) => row.isLive).length;
    return h('section', null, subtitle('Contended locks', button), isPartial && partialNotice('may read only some locks'),
        rows.length === 0 ? h('p', {class: 'quiet'}, locks.length ? `Clients are now waiting for ${pluralise(locks.length, 'lock')}.` : `No locks ${isPartial ? 'that you may read ' : ''}have waiters.`)
            : table(rows.map(({key, item, isLive}) => {
                const holder = isLive ? holdersOf(item) : next_cursor ? 'unknown' : 'no waiters';
                return h('tr', {'data-key': key, class: !isLive && 'gone'},
                    h('td', null, link('locks', key), h('span', {class: 'narrow line'}, holder)), h('td', {class: 'wide line name'}, holder),
                    h('td', {class: 'number wide'}, isLive && item.held && formatAge(item.holders[0].since)),
                    h('td', {class: 'number'}, isLive && item.waited_since && formatAge(item.waited_since)),
                    h('td', {class: 'number few'}, isLive && formatCount(item.queue_length)));
            })),
        h('p', {class: 'below line'}, h('a', {href: hrefTo('locks')}, 'All locks'), rows.length > 0 && others > 0 && [' · ',
            h('a', {href: hrefTo('locks', '', {waited: 'true'})}, next_cursor ? `Only the first ${formatCount(waitedMax)} contended locks are ranked` : `${formatCount(others)} more with waiters`)]));
}

/** @type {Record<string, string>} */
const lockChangeTexts = {expired: 'was released: the session expired', broken: 'was released by force', delay_ended: 'reached the end of its lock delay'};

/** @param {Change} change */
function describeChange({event, revision, key = '', version, lock = '', token, name = '', change = '', expired}) {
    if (event === 'lock') return [link('locks', lock, {token}), ` ${lockChangeTexts[change] ?? change}`];
    if (event === 'member') return [link('members', name), ` was ${change}`];
    return event === 'put' ? [link('config', key, {at: revision}), ` version ${version}`] : [link('config', key), expired ? ' expired' : ' deleted'];
}

/** @param {Change[]} changes @param {boolean} isPartial */
function recentChanges(changes, isPartial) {
    const keyOf = (/** @type {Change} */ each) => [each.revision, each.event, each.key, each.lock, each.session, each.name, each.change].join(' ');
    const {rows, button} = stableList('changes', changes, keyOf, {keepsRows: true, growsFreely: true});
    return h('section', null, subtitle('Recent changes', button), isPartial && partialNotice('may read only some changes'),
        rows.length === 0 ? h('p', {class: 'quiet'}, `No recent changes${isPartial ? ' that you may read' : ''}.`)
        : h('table', {class: 'changes'}, h('tbody', null, rows.map(({key, item}) => h('tr', {'data-key': key},
            h('td', {class: 'when'}, item.time && formatTime(item.time)),
            h('td', null, describeChange(item), ' ', h('span', {class: 'quiet'}, authorAndReason({...item, reason: item.reason ?? item.comment}))))))));
}

const firstSteps = () => h('section', null, subtitle('The cluster is empty'),
    h('p', null, 'Try these commands in a terminal. This view updates automatically.'),
    command(['gavel', 'put', 'app/motd', '"Good morning"']), command(['gavel', 'lock', 'deploy', '--', 'sleep', '60']),
    h('p', {class: 'below'}, 'A cluster of three members tolerates one failure. To start a temporary one:'), command(['gavel', 'playground']));

/** @type {View<Overview>} */
export const overview = {
    title: () => 'Overview',
    watches: () => ({prefix: '', locks: ''}),
    // No event reports that a job has become overdue or was forgotten.
    isPolled: ({jobs}) => Boolean(jobs?.items.length),
    async load() {
        const [waited, latestChanges, jobs] = await Promise.all([
            getIfAllowed('locks', {waited: true, limit: waitedMax}), getIfAllowed('changes', {limit: 8}), readAllJobs()]);
        /** @type {Change[]} */
        const changes = latestChanges?.events ?? [];
        // With access control, the caller may not see everything that is stored.
        let isEmpty = !pulse.access?.enabled && !jobs?.items.length && changes.every((each) => each.event === 'member');
        isEmpty &&= (await getIfAllowed('locks', {limit: 1}))?.locks.length === 0;
        isEmpty &&= (await getIfAllowed('config', {limit: 1, keys_only: true}))?.items.length === 0;
        return {waited, jobs, changes, hidesChanges: latestChanges?.isPartial ?? true, isEmpty};
    },
    draw(place, {waited, jobs, changes, hidesChanges, isEmpty}) {
        const {health, beat} = pulse;
        const fallbackSummary = !beat?.leader_id ? `${noLeader} Writes are unavailable.` : beat.ready ? 'The cluster is available.' : 'This member is not ready yet.';
        return [
            title(health ? summary(health) : fallbackSummary),
            health && findings(health, isEmpty),
            h('div', {class: 'beside'},
                h('div', null, isEmpty ? firstSteps() : [
                    jobsSummary(jobs),
                    waited ? contendedLocks(waited) : h('section', null, subtitle('Contended locks'), h('p', {class: 'quiet'}, missingPermission('read', 'any lock'))),
                    recentChanges(changes, hidesChanges)]),
                h('aside', null, health ? membersTable(health, false) : beat?.ready && [subtitle('Members'), h('p', {class: 'quiet'}, missingPermission('read', 'members'))])),
        ];
    },
};
