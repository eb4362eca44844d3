// This module has the tables whose columns sort. Sorting happens in the browser, so it covers only the loaded rows.

import {h} from './dom.js';
import {redraw} from './signals.js';
import {resetList, stableList} from './steady.js';
import {pluralise} from './words.js';

/** @import {Child} from './shapes.js' */
/** @import {ListOptions} from './steady.js' */
/**
 * A column has a heading, a class, and a function that returns the value to sort by.
 * @template Item
 * @typedef {[string, string, (item: Item) => string | number | undefined]} Column
 */

/** A table keeps its order until the page is closed. @type {Map<string, {heading: string, sign: number}>} */
const orders = new Map();

const collator = new Intl.Collator('en', {numeric: true});

/** Rows without a value come last in both directions. @param {string | number | undefined} a @param {string | number | undefined} b @param {number} sign */
function compareValues(a, b, sign) {
    const [lacksA, lacksB] = [a, b].map((each) => each === undefined || each === '');
    if (lacksA || lacksB) return Number(lacksA) - Number(lacksB);
    return sign * (typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b)));
}

/** Returns a value that sorts by the time elapsed since then. @param {string | undefined} time */
export const byAge = (time) => time ? -Date.parse(time) : undefined;

/** Successive clicks sort, reverse the order, and restore the default. Numbers start with the largest. @param {string} name @param {string} heading @param {string} kind */
function headingCell(name, heading, kind) {
    const order = orders.get(name);
    const sign = order?.heading === heading ? order.sign : 0;
    const firstSign = kind.split(' ').includes('number') ? -1 : 1;
    const onclick = () => {
        if (sign === -firstSign) orders.delete(name);
        else orders.set(name, {heading, sign: sign ? -sign : firstSign});
        resetList(name);
        redraw();
    };
    return h('th', {class: kind, scope: 'col', 'aria-sort': sign !== 0 && (sign > 0 ? 'ascending' : 'descending')},
        h('button', {type: 'button', class: 'plain sort', onclick}, heading));
}

/**
 * Returns a stable list in the selected order, and a function that renders its table. `isPage` means that the server has further items.
 * @template Item
 * @param {string} name @param {Column<Item>[]} columns @param {Item[]} items @param {(item: Item) => string} keyOf
 * @param {ListOptions<Item> & {isPage?: boolean}} options
 */
export function sortableList(name, columns, items, keyOf, options) {
    const order = orders.get(name);
    const valueOf = columns.find(([heading]) => heading === order?.heading)?.[2];
    const compare = order && valueOf && ((/** @type {Item} */ a, /** @type {Item} */ b) => compareValues(valueOf(a), valueOf(b), order.sign));
    return {
        ...stableList(name, items, keyOf, {...options, compare}),
        /** @param {Child} rows */
        table: (rows) => [
            compare && options.isPage && h('p', {class: 'notice sorted'}, `Sorting covers only the ${pluralise(items.length, 'loaded row')}, not the whole list.`),
            h('table', {'data-key': name}, h('thead', null, h('tr', null, columns.map(([heading, kind]) => headingCell(name, heading, kind)))), h('tbody', null, rows))],
    };
}
