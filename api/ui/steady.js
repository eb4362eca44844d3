// Nothing moves under the pointer.

import {byId, h} from './dom.js';
import {focusHeading, redraw} from './signals.js';
import {count} from './words.js';

/** @type {Map<string, Map<string, any>>} */
const lists = new Map();

/**
 * The rows of a list stay where they are. New ones wait until they are asked for, and those that have
 * gone stay until then. `most`: so many of the first are shown. `isCut`: the items end with a page, in
 * the order of their keys. `growsFreely`: nothing stands below it, so its first rows come by themselves.
 * @template Item
 * @param {string} name @param {Item[]} items @param {(item: Item) => string} keyOf
 * @param {{most?: number, isCut?: boolean, growsFreely?: boolean, neverGo?: boolean}} [how]
 */
export function steady(name, items, keyOf, {most = Infinity, isCut = false, growsFreely = false, neverGo = false} = {}) {
    const present = new Map(items.map((item) => [keyOf(item), item]));
    const first = [...present].slice(0, most);
    if (!lists.has(name) || (growsFreely && lists.get(name)?.size === 0)) lists.set(name, new Map(first));
    const shown = /** @type {Map<string, Item>} */ (lists.get(name));
    const last = first.at(-1)?.[0] ?? '';
    const rows = [...shown].map(([key, old]) => {
        const item = present.get(key);
        if (item) shown.set(key, item);
        // Of a row that others have pushed to the next page nothing is known.
        return {key, item: item ?? old, isLive: Boolean(item), isGone: !item && !neverGo && !(isCut && key > last)};
    });
    const fresh = first.filter(([key]) => !shown.has(key)).length;
    const renew = () => {
        lists.delete(name);
        redraw();
        focusHeading();
    };
    const isDue = fresh > 0 || rows.some((row) => !row.isLive && !neverGo);
    return {rows, fresh, button: isDue && h('button', {type: 'button', class: 'plain renew', onclick: renew}, fresh ? `${count(fresh)} new` : 'Refresh')};
}

export function renewAll() {
    lists.clear();
    document.body.style.padding = '';
}

/**
 * A finding, or a longer value, cannot wait to be asked for. The page then shifts by as much, so what
 * the pointer rests on stays there.
 * @param {() => void} change
 */
export function underThePointer(change) {
    const hovered = [...byId('main').querySelectorAll(':is(a, button, input, textarea, tr):hover')].at(-1);
    const before = hovered?.getBoundingClientRect().top ?? 0;
    change();
    if (!hovered?.isConnected) return;
    const shift = () => hovered.getBoundingClientRect().top - before;
    if (Math.abs(shift()) < 1) return;
    const {style} = document.body;
    const padding = parseFloat(style.paddingTop || '0');
    if (shift() > 0) style.paddingTop = `${Math.max(0, padding - shift())}px`;
    style.paddingBottom = '100vh';
    scrollBy(0, shift());
    if (shift() <= -1) style.paddingTop = `${padding - shift()}px`;
}
