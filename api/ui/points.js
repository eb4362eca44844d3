// A point is a revision, a time, an age or a tag. The member resolves points; this module names them and lets the user enter them.

import {escapeInvisible, h} from './dom.js';
import {hrefTo} from './places.js';
import {toRfc3339} from './words.js';

/** @param {string} point */
export const isRevision = (point) => /^\d+$/.test(point);

/** @param {string} point */
export const describePoint = (point) => isRevision(point) ? `revision ${point}` : /^[a-z]/i.test(point) ? `tag ${point}` : point.includes(':') ? point : `${point} ago`;

/** Adds the revision, because a tag can move and an age means another state later. @param {string} point @param {number} revision */
export const resolvedPoint = (point, revision) => describePoint(point) + (isRevision(point) ? '' : ` (revision ${revision})`);

/**
 * Returns the form that opens a comparison. Each suggestion is a point and its description. `onRepeat` is called if that comparison is already open.
 * @param {string} folder @param {URLSearchParams} query @param {[string, string][]} suggestions @param {() => void} [onRepeat]
 */
export function compareForm(folder, query, suggestions, onRepeat) {
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        const fields = new FormData(/** @type {HTMLFormElement} */ (event.target));
        const [from, to] = ['from', 'to'].map((each) => toRfc3339(String(fields.get(each)).trim()));
        const before = location.hash;
        location.hash = hrefTo('compare', folder, {from, to: to && to !== 'now' ? to : undefined});
        if (location.hash === before) onRepeat?.();
    };
    /** @param {string} id @param {string} label @param {Record<string, string | boolean>} attributes */
    const field = (id, label, attributes) => h('label', null, label, h('input', {
        id, name: id, value: query.get(id) ?? '', list: 'points', 'aria-describedby': 'point-help', autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', ...attributes}));
    return h('form', {class: 'points', 'aria-label': 'Compare two points', 'data-key': `points ${folder} ${query.get('from')} ${query.get('to')}`, onsubmit},
        field('from', 'From', {required: true, pattern: '.*\\S.*'}), field('to', 'To', {placeholder: 'now'}), h('button', null, 'Compare'),
        h('p', {id: 'point-help', class: 'quiet'}, 'Enter a tag, a revision, an age such as 12h, or a time such as 2027-01-08 22:00.'),
        h('datalist', {id: 'points'}, suggestions.map(([value, label]) => h('option', {value, label: escapeInvisible(label)}))));
}
