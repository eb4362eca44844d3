// #/: the state in one sentence, what is wrong, who waits, what changed, and the members.

import {getIfAllowed} from './api.js';
import {h} from './dom.js';
import {findings, membersTable, summary} from './health.js';
import {command, holdersOf, lackOf, link, signature, subtitle, table, title} from './parts.js';
import {to} from './places.js';
import {line, noLeader} from './pulse.js';
import {steady} from './steady.js';
import {clock, count, many, since} from './words.js';

/** @import {Change, ListedLock, LockList, View} from './shapes.js' */
/** @typedef {{waited: LockList | null, changes: Change[], isEmpty: boolean}} Overview */

const waitedMax = 1000;

/** A standby waits for ever behind an old holder, so of equal queues the newest holder's comes first. @param {ListedLock} a @param {ListedLock} b */
const byUrgency = (a, b) => b.queue_length - a.queue_length || (b.holders[0]?.since ?? '').localeCompare(a.holders[0]?.since ?? '');

/** @param {LockList} list */
function waiting({locks, next_cursor}) {
    const {rows, button} = steady('waited', [...locks].sort(byUrgency), (each) => each.name, {most: 8});
    const others = locks.length - rows.filter((row) => row.isLive).length;
    return h('section', null, subtitle('Contended locks', button),
        rows.length === 0 ? h('p', {class: 'quiet'}, locks.length ? `Clients are now waiting for ${many(locks.length, 'lock')}.` : 'No locks have waiters.')
            : table([['Lock'], ['Held by', 'wide'], ['Held for', 'number wide'], ['Longest wait', 'number'], ['Waiters', 'number few']], rows.map(({key, item, isLive}) => {
                const who = isLive ? holdersOf(item) : next_cursor ? 'unknown' : 'no waiters';
                return h('tr', {'data-key': key, class: !isLive && 'gone'},
                    h('td', null, link('locks', key), h('span', {class: 'narrow line'}, who)), h('td', {class: 'wide line name'}, who),
                    h('td', {class: 'number wide'}, isLive && item.held && since(item.holders[0].since)),
                    h('td', {class: 'number'}, isLive && item.waited_since && since(item.waited_since)),
                    h('td', {class: 'number few'}, isLive && count(item.queue_length)));
            })),
        h('p', {class: 'below line'}, h('a', {href: to('locks')}, 'All locks'), rows.length > 0 && others > 0 && [' · ',
            h('a', {href: to('locks', '', {waited: 'true'})}, next_cursor ? `Only the first ${count(waitedMax)} contended locks are ranked` : `${count(others)} more with waiters`)]));
}

/** @type {Record<string, string>} */
const endings = {expired: 'was released: the session expired', broken: 'was released by force', delay_ended: 'reached the end of its lock delay'};

/** @param {Change} change */
function saying({event, revision, key = '', version, lock = '', token, name = '', change = ''}) {
    if (event === 'lock') return [link('locks', lock, {token}), ` ${endings[change] ?? change}`];
    if (event === 'member') return [link('members', name), ` was ${change}`];
    return event === 'put' ? [link('config', key, {at: revision}), ` version ${version}`] : [link('config', key), ' deleted'];
}

/** @param {Change[]} changes */
function latest(changes) {
    const keyOf = (/** @type {Change} */ each) => [each.revision, each.event, each.key, each.lock, each.session, each.name, each.change].join(' ');
    const {rows, button} = steady('changes', changes, keyOf, {neverGo: true, growsFreely: true});
    return h('section', null, subtitle('Recent changes', button), rows.length === 0 ? h('p', {class: 'quiet'}, 'No recent changes.')
        : h('table', {class: 'changes'}, h('tbody', null, rows.map(({key, item}) => h('tr', {'data-key': key},
            h('td', {class: 'when'}, item.time && clock(item.time)),
            h('td', null, saying(item), ' ', h('span', {class: 'quiet'}, signature({...item, reason: item.reason ?? item.comment}))))))));
}

const firstSteps = () => h('section', null, subtitle('The cluster is empty'),
    h('p', null, 'Try these commands in a terminal. This view updates automatically.'),
    command(['gavel', 'put', 'app/motd', '"Good morning"']), command(['gavel', 'lock', 'deploy', '--', 'sleep', '60']),
    h('p', {class: 'below'}, 'A cluster of three members tolerates one failure. To start a temporary one:'), command(['gavel', 'playground']));

/** @type {View<Overview>} */
export const overview = {
    title: () => 'Overview',
    watches: () => ({prefix: '', locks: ''}),
    async load() {
        const [waited, latestChanges] = await Promise.all([
            getIfAllowed('locks', {waited: true, limit: waitedMax}), getIfAllowed('changes', {limit: 8})]);
        /** @type {Change[]} */
        const changes = latestChanges?.events ?? [];
        // A token may hide what is stored.
        let isEmpty = !line.access?.enabled && changes.every((each) => each.event === 'member');
        isEmpty &&= (await getIfAllowed('locks', {limit: 1}))?.locks.length === 0;
        isEmpty &&= (await getIfAllowed('config', {limit: 1, keys_only: true}))?.items.length === 0;
        return {waited, changes, isEmpty};
    },
    draw(place, {waited, changes, isEmpty}) {
        const {health, beat} = line;
        const plain = !beat?.leader_id ? `${noLeader} Writes are unavailable.` : beat.ready ? 'The cluster is available.' : 'This member is not ready yet.';
        return [
            title(health ? summary(health) : plain),
            health && findings(health, isEmpty),
            h('div', {class: 'beside'},
                h('div', null, isEmpty ? firstSteps() : [
                    waited ? waiting(waited) : h('section', null, subtitle('Contended locks'), h('p', {class: 'quiet'}, lackOf('read', 'any lock'))),
                    latest(changes)]),
                h('aside', null, health ? membersTable(health, false) : beat?.ready && [subtitle('Members'), h('p', {class: 'quiet'}, lackOf('read', 'members'))])),
        ];
    },
};
