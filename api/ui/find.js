// This module has the search box in the header and the view of its results. The API filters locks, jobs and keys only
// by prefix, so the browser reads their names and matches them itself.

import {getIfAllowed, orNull} from './api.js';
import {deletedCells, deletedColumns} from './deleted.js';
import {byId, h} from './dom.js';
import {jobCells, jobColumns} from './jobs.js';
import {lockColumns} from './locks.js';
import {abbreviate, holdersOf, link, missingPermission, name, partialNotice, subtitle, table as plainTable, title} from './parts.js';
import {hrefTo} from './places.js';
import {isAllowed} from './pulse.js';
import {readSessions} from './sessions.js';
import {focusHeading, redraw, refresh} from './signals.js';
import {sortableList} from './sorting.js';
import {resetList} from './steady.js';
import {formatAge, formatCount, formatSize, formatTime, now, pluralise} from './words.js';

/** @import {Child, Claim, DeletedKey, Item, ListedJob, ListedLock, Place, SessionList, View} from './shapes.js' */
/** @import {Column} from './sorting.js' */
/**
 * `searched` is the number of names that were read, if there are more. `undecided` counts the items that may match in a part that was not read.
 * @template Found
 * @typedef {{matches: Found[], searched: number | null, undecided: number, isPartial: boolean}} Results
 */
/**
 * A source is a list of the API. `field` names the array in its pages. `isCut` says whether the list omits some of an item's holders.
 * @template Found
 * @typedef {{path: string, parameters: Record<string, boolean>, field: string, heading: string, noun: string, columns: Column<Found>[],
 *     nameOf: (item: Found) => string, isMatch: (item: Found, text: string) => boolean, isCut: (item: Found) => boolean,
 *     cells: (item: Found, text: string) => Child}} Source
 */

const pageSize = 1000;
const pagesMax = 10;
const listedHoldersMax = 16;
const rowsAtFirst = 20;
const rowsAdded = 200;
const claimsNamed = 3;

/** @param {string} whole @param {string} part */
const contains = (whole, part) => whole.toLowerCase().includes(part.toLowerCase());

/** A session ID must match whole, because most IDs begin with the same digits. @param {Claim} holder @param {string} text */
const isHolderMatch = (holder, text) => contains(holder.session_name ?? '', text) || holder.session === text.toLowerCase();

/** @type {Source<ListedLock>} */
const lockSource = {
    path: 'locks', parameters: {}, field: 'locks', heading: 'Locks', noun: 'lock',
    columns: lockColumns,
    nameOf: (lock) => lock.name,
    isMatch: (lock, text) => contains(lock.name, text) || lock.holders.some((each) => isHolderMatch(each, text)),
    isCut: (lock) => lock.holder_count > lock.holders.length,
    cells(lock, text) {
        const holder = holdersOf(lock, lock.holders.find((each) => isHolderMatch(each, text)));
        return [h('td', null, link('locks', lock.name), h('span', {class: 'narrow line'}, holder)), h('td', {class: 'wide line name'}, holder),
            h('td', {class: 'number'}, lock.held && formatAge(lock.holders[0].since)), h('td', {class: 'number few'}, lock.queue_length > 0 && formatCount(lock.queue_length))];
    },
};

/** @type {Source<ListedJob>} */
const jobSource = {
    path: 'runs', parameters: {}, field: 'items', heading: 'Jobs', noun: 'job',
    columns: jobColumns,
    nameOf: (job) => job.name,
    isMatch: (job, text) => contains(job.name, text),
    isCut: () => false,
    cells: jobCells,
};

/** @type {Source<Item>} */
const keySource = {
    path: 'config', parameters: {keys_only: true}, field: 'items', heading: 'Keys', noun: 'key',
    columns: [['Key', '', (each) => each.key], ['Size', 'number few size', (each) => each.size], ['Modified', 'number date', (each) => Date.parse(each.modified_at)]],
    nameOf: (item) => item.key,
    isMatch: (item, text) => contains(item.key, text),
    isCut: () => false,
    cells: (item) => [h('td', null, link('config', item.key)), h('td', {class: 'number few'}, formatSize(item.size)), h('td', {class: 'number date'}, formatTime(item.modified_at))],
};

/** @type {Source<DeletedKey>} */
const deletedSource = {
    path: 'deleted', parameters: {}, field: 'keys', heading: 'Deleted keys', noun: 'deleted key',
    columns: deletedColumns,
    nameOf: (item) => item.key,
    isMatch: (item, text) => contains(item.key, text),
    isCut: () => false,
    cells: (item) => deletedCells(item, ''),
};

/**
 * Returns null if the caller may read nothing of the source. An exact match comes first.
 * @template Found @param {Source<Found>} source @param {string} text @returns {Promise<Results<Found> | null>}
 */
async function search({path, parameters, field, nameOf, isMatch, isCut}, text) {
    const readPage = (/** @type {Record<string, string>} */ range) => getIfAllowed(path, {...parameters, ...range, limit: pageSize});
    let page = await readPage({});
    if (!page) return null;
    /** @type {Found[]} */
    const items = [...page[field]];
    for (let count = 1; page.next_cursor && count < pagesMax; count++) {
        // If the list's revision has been compacted, the search ends early and says so.
        const next = await readPage({cursor: page.next_cursor}).catch(orNull(410));
        if (!next) break;
        page = next;
        items.push(...page[field]);
    }
    const searched = page.next_cursor ? items.length : null;
    // The member still finds later names by their prefix, unless the text is not a valid prefix.
    if (searched !== null) items.push(...(await readPage({prefix: text}).catch(orNull(400)))?.[field] ?? []);
    const distinct = [...new Map(items.map((each) => [nameOf(each), each])).values()];
    const matches = distinct.filter((item) => isMatch(item, text)).sort((a, b) => Number(nameOf(b) === text) - Number(nameOf(a) === text));
    return {matches, searched, undecided: distinct.filter((item) => isCut(item) && !isMatch(item, text)).length, isPartial: page.isPartial};
}

/** @param {Event} event */
function submitSearch(event) {
    event.preventDefault();
    const input = /** @type {HTMLInputElement} */ (byId('go'));
    const wanted = input.value.trim();
    if (!wanted) return;
    input.value = '';
    const before = location.hash;
    location.hash = hrefTo('find', wanted);
    if (location.hash === before) refresh();
}

export const searchBox = () => h('form', {class: 'go', role: 'search', 'aria-label': 'Locks, clients and keys', onsubmit: submitSearch}, h('input', {
    id: 'go', 'aria-label': 'Find a lock, client or key', placeholder: 'Find a lock, client or key', autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off',
    onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && focusHeading(),
}));

/** This holds the number of rows shown for each source. @type {WeakMap<Place, Record<string, number>>} */
const rowLimits = new WeakMap();

/** @template Found @param {Place} place @param {Source<Found>} source @param {Results<Found> | null} results */
function resultSection(place, {heading, noun, columns, nameOf, cells}, results) {
    if (!results) return h('section', {'aria-label': heading}, subtitle(heading), h('p', {class: 'quiet'}, missingPermission('read', `any ${noun}`)));
    const {matches, searched, undecided, isPartial} = results;
    const listName = `found ${noun}s`;
    const limit = rowLimits.get(place)?.[noun] ?? rowsAtFirst;
    const {rows, button, table} = sortableList(listName, columns, matches, nameOf, {limit});
    const showMore = () => {
        rowLimits.set(place, {...rowLimits.get(place), [noun]: limit + rowsAdded});
        resetList(listName);
        redraw();
    };
    return h('section', {'aria-label': heading}, subtitle(heading, button),
        isPartial && partialNotice(`may read only some ${noun}s`),
        searched !== null && h('p', {class: 'notice bound'}, h('b', null, 'Incomplete results.'),
            ` Only the first ${pluralise(searched, noun)} in name order were searched. A later ${noun} is found only by the beginning of its name, up to ${formatCount(pageSize)} of them.`),
        undecided > 0 && h('p', {class: 'notice bound'}, h('b', null, 'Incomplete results.'),
            ` Only the first ${listedHoldersMax} holders of each lock were searched, and ${pluralise(undecided, 'other lock')} had more. Look under Sessions, or use the filter on the lock’s page.`),
        rows.length > 0 && table(rows.map(({key, item, isLive}) => h('tr', {'data-key': key, class: !isLive && 'gone'}, cells(item, place.name)))),
        h('p', {class: 'below'}, matches.length > limit ? [`Showing ${formatCount(limit)} of ${pluralise(matches.length, `matching ${noun}`)}. `, h('button', {class: 'plain', onclick: showMore}, 'Show more')]
            : matches.length ? `${pluralise(matches.length, `matching ${noun}`)}.` : `No matching ${noun}s${isPartial || searched !== null || undecided > 0 ? ' among those searched' : ''}.`));
}

/** Each link opens the lock at the session's row. @param {string} id @param {string[]} names @param {number} total */
const claimLinks = (id, names, total) => [names.slice(0, claimsNamed).map((each) => h('div', null, link('locks', each, {match: id}))),
    total > claimsNamed && h('a', {href: hrefTo('sessions', id)}, `${formatCount(total - claimsNamed)} more`)];

/** @param {string} text @param {SessionList | null} list */
function sessionSection(text, list) {
    if (!list) return h('p', {class: 'below'}, 'Sessions were not searched. To find a waiter, use the filter on its lock’s page.');
    const {sessions, next_cursor, isPartial} = list;
    return h('section', {'aria-label': 'Sessions'}, subtitle('Sessions'), isPartial && partialNotice('may list only its own sessions'),
        sessions.length > 0 && plainTable([['Client'], ['Holds'], ['Waits for']], sessions.map((each) => h('tr', {'data-key': each.id},
            h('td', null, h('a', {class: 'name', href: hrefTo('sessions', each.id)}, each.name || each.id)),
            h('td', null, claimLinks(each.id, each.held, each.held_count)), h('td', null, claimLinks(each.id, each.waiting, each.waiting_count))))),
        h('p', {class: 'below'}, next_cursor ? h('a', {href: hrefTo('sessions', '', {match: text})}, 'All matching sessions')
            : sessions.length > 0 ? `${pluralise(sessions.length, 'matching session')}.` : 'No matching sessions.'));
}

/**
 * @type {View<{locks: Results<ListedLock> | null, jobs: Results<ListedJob> | null, sessions: SessionList | null,
 *     keys: Results<Item> | null, deleted: Results<DeletedKey> | null, time: number}>}
 */
export const findView = {
    title: (place) => `Search for ${place.name}`,
    // A search is too expensive to repeat after every change.
    watches: () => ({}),
    async load(place) {
        const [locks, jobs, sessions, keys, deleted] = await Promise.all([search(lockSource, place.name), search(jobSource, place.name),
            // The member refuses a text that no session's name can contain.
            readSessions(getIfAllowed, place.name, rowsAtFirst).catch(orNull(400)), search(keySource, place.name),
            isAllowed('config', 'read', '').then((mayReadAll) => mayReadAll ? search(deletedSource, place.name) : null)]);
        return {locks, jobs, sessions, keys, deleted, time: now()};
    },
    draw: (place, {locks, jobs, sessions, keys, deleted, time}) => [title('Search results for ', name(abbreviate(place.name))),
        h('p', {class: 'below'}, `Results as of ${formatTime(time)}. `, h('button', {class: 'plain', onclick: refresh}, 'Search again')),
        resultSection(place, lockSource, locks), jobs && jobs.matches.length > 0 && resultSection(place, jobSource, jobs),
        sessionSection(place.name, sessions), resultSection(place, keySource, keys),
        deleted ? (deleted.matches.length > 0 || deleted.searched !== null) && resultSection(place, deletedSource, deleted)
            : keys && h('p', {class: 'below'}, 'Deleted keys were not searched, because you may not read all keys. Each folder lists its own.')],
};
