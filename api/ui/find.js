// The search in the head, and the view of what it found.

import {getIfAllowed} from './api.js';
import {byId, h} from './dom.js';
import {lackOf, link, name, subtitle, title} from './parts.js';
import {to} from './places.js';
import {focusHeading} from './signals.js';
import {steady} from './steady.js';

/** @import {KeyList, LockList, View} from './shapes.js' */

const shownMax = 20;

/** @param {string} prefix @returns {Promise<[LockList | null, KeyList | null]>} */
const lookUp = (prefix) => Promise.all([
    getIfAllowed('locks', {prefix, limit: shownMax}), getIfAllowed('config', {prefix, limit: shownMax, keys_only: true})]);

/** @param {Event} event */
async function jump(event) {
    event.preventDefault();
    const input = /** @type {HTMLInputElement} */ (byId('go'));
    const wanted = input.value.trim();
    if (!wanted) return;
    // The view tells of a failure.
    const [locks, keys] = await lookUp(wanted).catch(() => [null, null]);
    const isLock = locks?.locks[0]?.name === wanted;
    const isKey = keys?.items[0]?.key === wanted;
    input.value = '';
    location.hash = to(isLock === isKey ? 'find' : isLock ? 'locks' : 'config', wanted);
}

export const search = () => h('form', {class: 'go', role: 'search', 'aria-label': 'Locks and keys', onsubmit: jump}, h('input', {
    id: 'go', 'aria-label': 'Find a lock or key', placeholder: 'Find a lock or key', autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off',
    onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && focusHeading(),
}));

/** @param {string} kind @param {string} noun @param {string[] | undefined} names @param {string | undefined} wayToAll */
function found(kind, noun, names, wayToAll) {
    const {rows, button} = steady(kind, names ?? [], (each) => each, {isCut: Boolean(wayToAll)});
    return h('section', null, subtitle(kind === 'locks' ? 'Locks' : 'Keys', button),
        !names ? h('p', {class: 'quiet'}, lackOf('read', `any matching ${noun}`))
            : rows.length === 0 ? h('p', {class: 'quiet'}, names.length ? `A matching ${noun} now exists.` : `No matching ${noun}s.`)
                : h('table', null, h('tbody', null, rows.map(({key, isGone}) => h('tr', {'data-key': key, class: isGone && 'gone'}, h('td', null, link(kind, key)))))),
        wayToAll && h('p', {class: 'below'}, `Showing the first ${shownMax}. `, h('a', {href: wayToAll}, 'Show more')));
}

/** @type {View<[LockList | null, KeyList | null]>} */
export const findView = {
    title: (place) => `Search for ${place.name}`,
    watches: (place) => ({locks: place.name, prefix: place.name}),
    load: (place) => lookUp(place.name),
    draw({name: text}, [locks, keys]) {
        const folder = text.slice(0, text.lastIndexOf('/') + 1);
        return [title('Search results for ', name(text)),
            found('locks', 'lock', locks?.locks.map((each) => each.name), locks?.next_cursor && to('locks', '', {prefix: text})),
            found('config', 'key', keys?.items.map((each) => each.key), keys?.next_cursor && to('config', folder, {prefix: text.slice(folder.length)}))];
    },
};
