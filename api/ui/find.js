// This module has the search box in the header and the view of its results.

import {getIfAllowed} from './api.js';
import {byId, h} from './dom.js';
import {link, missingPermission, name, subtitle, title} from './parts.js';
import {hrefTo} from './places.js';
import {focusHeading} from './signals.js';
import {stableList} from './steady.js';

/** @import {KeyList, LockList, View} from './shapes.js' */

const shownMax = 20;

/** @param {string} prefix @returns {Promise<[LockList | null, KeyList | null]>} */
const lookUp = (prefix) => Promise.all([
    getIfAllowed('locks', {prefix, limit: shownMax}), getIfAllowed('config', {prefix, limit: shownMax, keys_only: true})]);

/** @param {Event} event */
async function submitSearch(event) {
    event.preventDefault();
    const input = /** @type {HTMLInputElement} */ (byId('go'));
    const wanted = input.value.trim();
    if (!wanted) return;
    // The results view reports any failure.
    const [locks, keys] = await lookUp(wanted).catch(() => [null, null]);
    const isLock = locks?.locks[0]?.name === wanted;
    const isKey = keys?.items[0]?.key === wanted;
    input.value = '';
    location.hash = hrefTo(isLock === isKey ? 'find' : isLock ? 'locks' : 'config', wanted);
}

export const searchBox = () => h('form', {class: 'go', role: 'search', 'aria-label': 'Locks and keys', onsubmit: submitSearch}, h('input', {
    id: 'go', 'aria-label': 'Find a lock or key', placeholder: 'Find a lock or key', autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off',
    onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && focusHeading(),
}));

/** @param {string} kind @param {string} noun @param {string[] | undefined} names @param {string | undefined} moreHref */
function resultSection(kind, noun, names, moreHref) {
    const {rows, button} = stableList(kind, names ?? [], (each) => each, {isTruncated: Boolean(moreHref)});
    return h('section', null, subtitle(kind === 'locks' ? 'Locks' : 'Keys', button),
        !names ? h('p', {class: 'quiet'}, missingPermission('read', `any matching ${noun}`))
            : rows.length === 0 ? h('p', {class: 'quiet'}, names.length ? `A matching ${noun} now exists.` : `No matching ${noun}s.`)
                : h('table', null, h('tbody', null, rows.map(({key, isDeleted}) => h('tr', {'data-key': key, class: isDeleted && 'gone'}, h('td', null, link(kind, key)))))),
        moreHref && h('p', {class: 'below'}, `Showing the first ${shownMax}. `, h('a', {href: moreHref}, 'Show more')));
}

/** @type {View<[LockList | null, KeyList | null]>} */
export const findView = {
    title: (place) => `Search for ${place.name}`,
    watches: (place) => ({locks: place.name, prefix: place.name}),
    load: (place) => lookUp(place.name),
    draw({name: text}, [locks, keys]) {
        const folder = text.slice(0, text.lastIndexOf('/') + 1);
        return [title('Search results for ', name(text)),
            resultSection('locks', 'lock', locks?.locks.map((each) => each.name), locks?.next_cursor && hrefTo('locks', '', {prefix: text})),
            resultSection('config', 'key', keys?.items.map((each) => each.key), keys?.next_cursor && hrefTo('config', folder, {prefix: text.slice(folder.length)}))];
    },
};
