// This module lists the keys that differ between two revisions. It reads a key's values only when its row is opened.

import {asProblem, orNull} from './api.js';
import {h} from './dom.js';
import {abbreviate} from './parts.js';
import {hrefTo} from './places.js';
import {redraw} from './signals.js';
import {readValue, valueDiff} from './value.js';
import {formatCount, pluralise} from './words.js';

/** @import {KeyChange} from './shapes.js' */

const openAtFirst = 5;
const rowsAdded = 200;

export class ChangeList {
    /** This has the diff of each open row, or null while its values are being read. @type {Map<string, HTMLElement | null>} */
    #diffs = new Map();
    #rowLimit = rowsAdded;

    /** @param {number} from @param {number} to @param {KeyChange[]} changes */
    constructor(from, to, changes) {
        this.from = from;
        this.to = to;
        this.changes = changes;
    }

    /** Resolves once the first rows have their diffs, so that they do not move after they appear. */
    async openFirst() {
        await Promise.all(this.changes.slice(0, openAtFirst).map(({key}) => this.#open(key)));
        return this;
    }

    /** @param {string} key */
    async #open(key) {
        this.#diffs.set(key, null);
        const read = (/** @type {number} */ revision) => readValue(key, String(revision)).catch(orNull(404));
        const diff = await Promise.all([read(this.from), read(this.to)]).then(([from, to]) => valueDiff(from, to),
            (error) => h('p', {class: 'error'}, `The values could not be read. ${asProblem(error).description}`));
        if (this.#diffs.has(key)) this.#diffs.set(key, h('div', null, diff));
    }

    /** @param {string} key */
    #toggle(key) {
        if (!this.#diffs.delete(key)) this.#open(key).then(redraw);
        redraw();
    }

    /** @param {KeyChange} change */
    #row({key, kind}) {
        const isOpen = this.#diffs.has(key);
        return h('li', {'data-key': key},
            h('p', null, h('span', {class: 'quiet'}, kind), h('a', {class: 'name', href: hrefTo('config', key)}, abbreviate(key)),
                h('button', {class: 'plain', 'aria-expanded': String(isOpen), onclick: () => this.#toggle(key)}, isOpen ? 'Hide diff' : 'Show diff')),
            isOpen && (this.#diffs.get(key)?.cloneNode(true) ?? h('div', {class: 'quiet'}, 'Loading…')));
    }

    draw() {
        const showMore = () => {
            this.#rowLimit += rowsAdded;
            redraw();
        };
        return [h('ul', {class: 'differences'}, this.changes.slice(0, this.#rowLimit).map((each) => this.#row(each))),
            this.changes.length > this.#rowLimit && h('p', {class: 'below'}, `Showing ${formatCount(this.#rowLimit)} of ${pluralise(this.changes.length, 'key')}. `,
                h('button', {class: 'plain', onclick: showMore}, 'Show more'))];
    }
}
