// A Snapshot is an immutable view of a cache at one revision.

import {compareNames} from './values.js';

/** @import {Entry} from '../index.js' */

export class Snapshot {
    #entries;

    /** @param {number} revision @param {ReadonlyMap<string, Entry>} entries The map must never change. */
    constructor(revision, entries) {
        this.revision = revision;
        this.size = entries.size;
        this.#entries = entries;
        Object.freeze(this);
    }

    /** @param {string} key */
    get(key) {
        return this.#entries.get(key) ?? null;
    }

    [Symbol.iterator]() {
        return [...this.#entries.values()].sort((one, other) => compareNames(one.key, other.key)).values();
    }
}
