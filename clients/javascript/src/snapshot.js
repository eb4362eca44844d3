// A Snapshot is an immutable view of a cache at one revision.

import {Entry, compareNames} from './values.js';

/** @import {Tree} from './tree.js' */

/**
 * Bytes cannot be frozen, so an entry leaves the cache only as a copy.
 * @param {import('../index.js').Entry} entry
 */
export function copyOf({key, value, contentType, revision, version, ttl}) {
    return Object.freeze(new Entry(key, new Uint8Array(value), contentType, revision, version, ttl));
}

export class Snapshot {
    #entries;

    /** @param {number} revision @param {Tree} entries */
    constructor(revision, entries) {
        this.revision = revision;
        this.size = entries.size;
        this.#entries = entries;
        Object.freeze(this);
    }

    /** @param {string} key */
    get(key) {
        const entry = this.#entries.get(key);
        return entry ? copyOf(entry) : null;
    }

    [Symbol.iterator]() {
        return this.#entries.entries().sort((one, other) => compareNames(one.key, other.key)).map(copyOf).values();
    }
}
