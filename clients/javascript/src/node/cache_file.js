// A CacheFile stores the contents of a cache. The libraries of all languages use the same format.
// It replaces only an empty file, or a cache of the same prefix. The first line has all entries, and each further line
// has the changes of one save.

import {randomUUID} from 'node:crypto';
import {constants} from 'node:fs';
import {open, readFile, readlink, realpath, rename, rm, stat} from 'node:fs/promises';
import {dirname, resolve} from 'node:path';

import {GavelError} from '../errors.js';
import {LazyEntry, entryOf, toBase64} from '../values.js';
import {afterUnref} from '../waiting.js';

/** @import {Change, Entry} from '../../index.js' */
/** @import {Contents} from '../platform.js' */
/** @import {Timer} from '../waiting.js' */

const FORMAT = 1;
const SAVE_INTERVAL = 1000;
// The file is rewritten when the appended bytes exceed both this and its first line.
const LEAST_APPENDED = 64 << 10;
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
    /** @type {Set<string> | undefined} These keys have changed since the last save. It is undefined if any may have. */
    #changed;
    /** @type {{dev: bigint, ino: bigint, mtimeNs: bigint, size: number, largest: number, revision: number} | undefined} */
    #written;  // This object has left the file in this state.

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
            return text === undefined ? undefined : parse(text, this.#prefix);
        } catch (error) {
            this.#warn(`ignoring the cache file ${this.#path}: ${Object(error).message}`);
            return undefined;
        }
    }

    /** @param {Change[]} [changes] */
    record(changes) {
        if (!changes) this.#changed = undefined;
        changes?.forEach(({key}) => this.#changed?.add(key));
    }

    /** @param {() => Contents} contents */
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

    /** @param {() => Contents} contents */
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

    /** @param {Contents} contents */
    async #write(contents) {
        const changed = this.#changed;
        this.#changed = new Set();
        try {
            if (!changed || !await this.#append(contents, changed).catch(() => false)) await this.#rewrite(contents);
            this.#isFailing = false;
        } catch (error) {
            this.#changed = undefined;
            if (!this.#isFailing) this.#warn(`cannot write the cache file ${this.#path}: ${Object(error).message}`);
            this.#isFailing = true;
        }
    }

    /** Resolves to false if the file must be rewritten. @param {Contents} contents @param {Set<string>} changed */
    async #append({revision, entries}, changed) {
        const written = this.#written, keys = [...changed];
        if (!written) return false;
        const line = changed.size === 0 && revision === written.revision ? Buffer.alloc(0) : lineOf({
            revision, entries: keys.flatMap((key) => entries.get(key) ?? []).map(itemOf), deleted: keys.filter((key) => !entries.get(key))});
        if (written.size + line.length > written.largest) return false;
        // The path may name a pipe by now, which must not block the opening.
        const file = await open(this.#path, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK);
        try {
            // Another writer's file may have reused the inode, so the time and the size must match, too.
            const {dev, ino, mtimeNs, size} = await file.stat({bigint: true});
            if (dev !== written.dev || ino !== written.ino || mtimeNs !== written.mtimeNs || Number(size) !== written.size) return false;
            await file.writeFile(line);
            await file.datasync();
            this.#written = {...written, mtimeNs: (await file.stat({bigint: true})).mtimeNs, size: written.size + line.length, revision};
        } finally {
            await file.close();
        }
        return true;
    }

    /** @param {Contents} contents */
    async #rewrite({revision, entries}) {
        await this.#readOwn();
        const target = await followLinks(this.#path), temporary = `${target}.${randomUUID()}.tmp`;
        const line = lineOf({format: FORMAT, prefix: this.#prefix, revision, entries: entries.entries().map(itemOf)});
        try {
            const file = await open(temporary, 'wx', 0o600);
            const {dev, ino, mtimeNs} = await file.writeFile(line).then(() => file.sync()).then(() => file.stat({bigint: true}))
                .finally(() => file.close());
            await rename(temporary, target);
            this.#written = {dev, ino, mtimeNs, size: line.length, largest: line.length + Math.max(line.length, LEAST_APPENDED), revision};
        } catch (error) {
            await rm(temporary, {force: true}).catch(() => {});
            throw error;
        }
    }
}

/** @param {object} document */
function lineOf(document) {
    return Buffer.from(`${JSON.stringify(document)}\n`);
}

/** @param {Entry | LazyEntry} entry */
function itemOf(entry) {
    const {key, contentType, revision, version, ttl} = entry;
    return {key, value: entry instanceof LazyEntry ? entry.base64 : toBase64(entry.value), content_type: contentType, revision, version,
            ttl: ttl && `${ttl / 1000}s`};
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
        return head ? JSON.parse(head[1]) === prefix : !text.trim() || Boolean(parse(text, prefix));
    } catch {
        return false;
    }
}

/** A last line without its newline is an interrupted append. @param {string} text @returns {any[]} */
function documentsIn(text) {
    const [first, ...later] = text.split('\n');
    let document;
    try {
        document = JSON.parse(first);
    } catch {
        return [JSON.parse(text)];  // An editor may have spread the document over several lines.
    }
    return later.some((line) => line.trim()) ? [document, ...later.slice(0, -1).map((line) => JSON.parse(line))] : [document];
}

/** @param {string} text @param {string} prefix */
function parse(text, prefix) {
    const [document, ...appended] = documentsIn(text);
    const isKey = (/** @type {any} */ key) => typeof key === 'string' && key.startsWith(prefix);
    const isCount = (/** @type {any} */ number) => Number.isSafeInteger(number) && number >= 0;
    const isEntry = (/** @type {any} */ item) =>
        isKey(item?.key) && typeof item.value === 'string' && typeof item.content_type === 'string'
        && isCount(item.revision) && isCount(item.version);
    if (document?.format !== FORMAT) throw new Error(`its format is not ${FORMAT}`);
    if (document.prefix !== prefix) throw new Error(`it is for the prefix "${document.prefix}", not "${prefix}"`);
    const items = new Map();
    for (const save of [{...document, deleted: []}, ...appended]) {
        const {revision, entries, deleted} = save ?? {};
        const isValid = isCount(revision) && Array.isArray(entries) && entries.every(isEntry)
            && Array.isArray(deleted) && deleted.every(isKey);
        if (!isValid) throw new Error('it is corrupt');
        for (const item of entries) items.set(item.key, item);
        for (const key of deleted) items.delete(key);
    }
    return {revision: (appended.at(-1) ?? document).revision, entries: Array.from(items.values(), entryOf)};
}
