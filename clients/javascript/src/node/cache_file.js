// A CacheFile stores the contents of a cache. The libraries of all languages use the same format.

import {randomUUID} from 'node:crypto';
import {open, readFile, rename, rm} from 'node:fs/promises';

import {entryOf} from '../values.js';
import {afterUnref} from '../waiting.js';

/** @import {Snapshot} from '../../index.js' */
/** @import {Timer} from '../waiting.js' */

const FORMAT = 1;
const SAVE_INTERVAL = 1000;

export class CacheFile {
    #path;
    #prefix;
    #warn;
    #closed;
    #writing = Promise.resolve();
    #isQueued = false;
    #isFailing = false;
    /** @type {Timer | undefined} */
    #timer;

    /**
     * A failed write is retried until `closed` is aborted.
     * @param {string} path @param {string} prefix @param {(message: string) => void} warn @param {AbortSignal} closed
     */
    constructor(path, prefix, warn, closed) {
        this.#path = path;
        this.#prefix = prefix;
        this.#warn = warn;
        this.#closed = closed;
    }

    async load() {
        try {
            // The decoder drops a byte-order mark.
            return parse(JSON.parse(new TextDecoder().decode(await readFile(this.#path))), this.#prefix);
        } catch (error) {
            if (Object(error).code !== 'ENOENT') this.#warn(`ignoring the cache file ${this.#path}: ${Object(error).message}`);
            return undefined;
        }
    }

    /** @param {() => Snapshot} contents */
    save(contents) {
        clearTimeout(this.#timer);
        this.#timer = undefined;
        if (!this.#isQueued) {
            this.#isQueued = true;
            this.#writing = this.#writing.then(async () => {
                this.#isQueued = false;
                await this.#write(contents());
                if (this.#isFailing && !this.#closed.aborted) this.saveSoon(contents);
            });
        }
        return this.#writing;
    }

    /** @param {() => Snapshot} contents */
    saveSoon(contents) {
        this.#timer ??= afterUnref(SAVE_INTERVAL, () => this.save(contents));
    }

    /** @param {Snapshot} snapshot */
    async #write(snapshot) {
        const temporary = `${this.#path}.${randomUUID()}.tmp`;
        try {
            const entries = Array.from(snapshot, ({key, value, contentType, revision, version}) =>
                ({key, value: Buffer.from(value).toString('base64'), content_type: contentType, revision, version}));
            const text = JSON.stringify({format: FORMAT, prefix: this.#prefix, revision: snapshot.revision, entries});
            const file = await open(temporary, 'wx', 0o600);
            await file.writeFile(`${text}\n`).then(() => file.sync()).finally(() => file.close());
            await rename(temporary, this.#path);
            this.#isFailing = false;
        } catch (error) {
            await rm(temporary, {force: true}).catch(() => {});
            if (!this.#isFailing) this.#warn(`cannot write the cache file ${this.#path}: ${Object(error).message}`);
            this.#isFailing = true;
        }
    }
}

/** @param {any} document @param {string} prefix */
function parse(document, prefix) {
    const isCount = (/** @type {any} */ number) => Number.isSafeInteger(number) && number >= 0;
    const isEntry = (/** @type {any} */ item) =>
        [item?.key, item?.value, item?.content_type].every((text) => typeof text === 'string')
        && item.key.startsWith(prefix) && isCount(item.revision) && isCount(item.version);
    if (document?.format !== FORMAT) throw new Error(`its format is not ${FORMAT}`);
    if (document.prefix !== prefix) throw new Error(`it is for the prefix "${document.prefix}", not "${prefix}"`);
    const {revision, entries} = document;
    if (!isCount(revision) || !Array.isArray(entries) || !entries.every(isEntry)) throw new Error('it is corrupt');
    return {revision, entries: entries.map(entryOf)};
}
