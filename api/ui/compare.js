// The view at #/compare/FOLDER/?from=POINT&to=POINT shows how the keys of a folder differ between two points.

import {get, orProblem, Problem} from './api.js';
import {ChangeList} from './changes.js';
import {h} from './dom.js';
import {folderAt, folderHeading} from './folder.js';
import {partialNotice, subtitle} from './parts.js';
import {hrefTo} from './places.js';
import {compareForm, describePoint, resolvedPoint} from './points.js';
import {rollbackObstacle} from './rollback.js';
import {reload} from './signals.js';
import {formatTime, now, pluralise} from './words.js';

/** @import {Child, Page, Place, View} from './shapes.js' */
/** @typedef {Page & {list: ChangeList, time: number, obstacle: () => Child}} Comparison */

/** A comparison does not follow changes, so that it stays in place while the user reads it. @type {WeakMap<Place, Comparison>} */
const comparisons = new WeakMap();

/** @param {Place} place */
function compareAgain(place) {
    comparisons.delete(place);
    reload();
}

/** @param {Place} place @returns {Promise<Comparison>} */
async function makeComparison(place) {
    const prefix = folderAt(place);
    const [from, to, cursor] = ['from', 'to', 'cursor'].map((each) => place.query.get(each) || undefined);
    const page = await get('diff', {prefix, from, to, cursor, limit: 200});
    const [list, obstacle] = await Promise.all([new ChangeList(page.from_revision, page.to_revision, page.changes).openFirst(), rollbackObstacle(prefix)]);
    const comparison = {list, obstacle, time: now(), next_cursor: page.next_cursor, isPartial: page.isPartial};
    comparisons.set(place, comparison);
    return comparison;
}

/** @param {Place} place @param {Comparison} comparison */
function differences(place, {list, time, obstacle, next_cursor, isPartial}) {
    const {query} = place;
    const folder = folderAt(place);
    const from = query.get('from') ?? '', to = query.get('to');
    const count = list.changes.length;
    const isPage = Boolean(next_cursor) || query.has('cursor');
    return h('section', {'aria-label': 'Differences'},
        subtitle(isPage ? `${pluralise(count, 'changed key')} on this page` : count ? pluralise(count, 'changed key') : 'No differences'),
        h('p', null, 'From ', resolvedPoint(from, list.from), ' to ', to ? [resolvedPoint(to, list.to), '.']
            : [`the state at ${formatTime(time)} (revision ${list.to}). `, h('button', {class: 'plain', onclick: () => compareAgain(place)}, 'Compare again')]),
        isPartial && partialNotice('may read only some of these keys'),
        h('p', {class: 'acts'}, obstacle() || h('a', {class: 'button', href: hrefTo('rollback', folder, {to: from})}, `Roll back to ${describePoint(from)}…`)),
        list.draw(),
        next_cursor && h('p', {class: 'below'}, h('a', {href: hrefTo('compare', folder, {from: list.from, to: list.to, cursor: next_cursor})}, 'Next page')));
}

/** @type {View<{result: Comparison | Problem | null}>} */
export const compareView = {
    title: (place) => `Compare ${folderAt(place) || 'all keys'}`,
    watches: () => ({}),
    load: async (place) => ({result: place.query.get('from') ? comparisons.get(place) ?? await makeComparison(place).catch(orProblem) : null}),
    draw: (place, {result}) => [folderHeading(folderAt(place), 'history', false), compareForm(folderAt(place), place.query, [], () => compareAgain(place)),
        result instanceof Problem ? h('p', {class: 'notice', role: 'alert'}, h('b', null, 'These points cannot be compared. '), result.description,
            result.code === 'compacted' && ' Choose a later point, or a tag.') : result && differences(place, result)],
};
