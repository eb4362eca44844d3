// A CacheFile stores the contents of a cache. The libraries of all languages use the same format.
// It replaces only an empty file, or a cache of the same prefix.

import {randomUUID} from 'node:crypto';
import {open, readFile, readlink, realpath, rename, rm, stat} from 'node:fs/promises';
import {dirname, resolve} from 'node:path';

import {GavelError} from '../errors.js';
import {entryOf} from '../values.js';
import {afterUnref} from '../waiting.js';

/** @import {Snapshot} from '../../index.js' */
/** @import {Timer} from '../waiting.js' */

const FORMAT = 1;
const SAVE_INTERVAL = 1000;
// Every library begins the file like this, so a corrupt one can still be recognised.
const HEAD = /^\{\s*"format":\s*\d+,\s*"prefix":\s*("(?:[^"\\]|\\.)*"),\s*"revision":/;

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
        const text = await this.#readOwn();
        try {
            return text === undefined ? undefined : parse(JSON.parse(text), this.#prefix);
        } catch (error) {
            this.#warn(`ignoring the cache file ${this.#path}: ${Object(error).message}`);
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

    // Resolves to undefined if the file is missing, and rejects if it must not be replaced.
    async #readOwn() {
        try {
            // The decoder drops a byte-order mark.
            const text = (await stat(this.#path)).isFile() && new TextDecoder().decode(await readFile(this.#path));
            if (text !== false && isOwn(text, this.#prefix)) return text;
        } catch (error) {
            if (Object(error).code === 'ENOENT') return undefined;
            throw new GavelError('bad-file', `${this.#path} cannot be read: ${Object(error).message}`);
        }
        throw new GavelError('bad-file',
            `${this.#path} is not a cache file of the prefix "${this.#prefix}": choose another path, or remove it`);
    }

    /** @param {Snapshot} snapshot */
    async #write(snapshot) {
        let temporary;
        try {
            await this.#readOwn();
            const target = await followLinks(this.#path);
            temporary = `${target}.${randomUUID()}.tmp`;
            const entries = Array.from(snapshot, ({key, value, contentType, revision, version}) =>
                ({key, value: Buffer.from(value).toString('base64'), content_type: contentType, revision, version}));
            const text = JSON.stringify({format: FORMAT, prefix: this.#prefix, revision: snapshot.revision, entries});
            const file = await open(temporary, 'wx', 0o600);
            await file.writeFile(`${text}\n`).then(() => file.sync()).finally(() => file.close());
            await rename(temporary, target);
            this.#isFailing = false;
        } catch (error) {
            if (temporary) await rm(temporary, {force: true}).catch(() => {});
            if (!this.#isFailing) this.#warn(`cannot write the cache file ${this.#path}: ${Object(error).message}`);
            this.#isFailing = true;
        }
    }
}

/** Unlike realpath(), this also follows a link whose target is missing. @param {string} path @returns {Promise<string>} */
async function followLinks(path) {
    const target = await readlink(path).catch(() => '');
    return target ? followLinks(resolve(await realpath(dirname(path)), target)) : path;
}

/** @param {string} text @param {string} prefix */
function isOwn(text, prefix) {
    const head = HEAD.exec(text);
    try {
        return head ? JSON.parse(head[1]) === prefix : !text.trim() || Boolean(parse(JSON.parse(text), prefix));
    } catch {
        return false;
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
