// This module keeps content from moving under the pointer.

import {byId, h} from './dom.js';
import {focusHeading, redraw} from './signals.js';
import {formatCount} from './words.js';

/** @type {Map<string, Map<string, any>>} */
const lists = new Map();

/**
 * @template Item
 * @typedef {{limit?: number, isTruncated?: boolean, growsFreely?: boolean, keepsRows?: boolean, compare?: (a: Item, b: Item) => number}} ListOptions
 */

/**
 * Keeps the rows of a list in place. New rows appear, and deleted ones disappear, only when the user refreshes it.
 * `limit` is the number of rows shown. `isTruncated` means that the items are one page of a list that is sorted by key.
 * `growsFreely` means that nothing is below the list, so its first rows appear without a refresh.
 * `compare` sorts the items. A row whose rank changes also waits for a refresh.
 * @template Item
 * @param {string} name @param {Item[]} items @param {(item: Item) => string} keyOf
 * @param {ListOptions<Item>} [options]
 */
export function stableList(name, items, keyOf, {limit = Infinity, isTruncated = false, growsFreely = false, keepsRows = false, compare} = {}) {
    const present = new Map((compare ? [...items].sort(compare) : items).map((item) => [keyOf(item), item]));
    const first = [...present].slice(0, limit);
    if (!lists.has(name) || (growsFreely && lists.get(name)?.size === 0)) lists.set(name, new Map(first));
    const shown = /** @type {Map<string, Item>} */ (lists.get(name));
    const last = items.slice(-1).map(keyOf)[0] ?? '';
    const rows = [...shown].map(([key, old]) => {
        const item = present.get(key);
        if (item) shown.set(key, item);
        // Nothing is known about a row that has moved to the next page.
        return {key, item: item ?? old, isLive: Boolean(item), isDeleted: !item && !keepsRows && !(isTruncated && key > last)};
    });
    const fresh = first.filter(([key]) => !shown.has(key)).length;
    const renew = () => {
        resetList(name);
        redraw();
        focusHeading();
    };
    const isUnsorted = compare && rows.some((row, i) => i > 0 && compare(rows[i - 1].item, row.item) > 0);
    const isDue = fresh > 0 || isUnsorted || rows.some((row) => !row.isLive && !keepsRows);
    return {rows, fresh, button: isDue && h('button', {type: 'button', class: 'plain renew', onclick: renew}, fresh ? `${formatCount(fresh)} new` : 'Refresh')};
}

/** @param {string} name */
export const resetList = (name) => lists.delete(name);

export function resetLists() {
    lists.clear();
    document.body.style.padding = '';
}

/**
 * A new finding or a longer value cannot wait for a refresh. The page then scrolls by the same distance,
 * so the element under the pointer stays there.
 * @param {() => void} change
 */
export function keepPointerPosition(change) {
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
