// This module implements keys and transactions. index.d.ts describes the methods.

import {Cache} from './cache.js';
import {LockLost, codeOf} from './errors.js';
import {REVOKED} from './lease.js';
import {Lock} from './lock.js';
import {Request, inPath, withJson} from './members.js';
import {validateOptions} from './options.js';
import {history, pages, read} from './reading.js';
import {encoded, entryOf, inHeader, sent} from './values.js';
import {watch} from './watching.js';

/** @import * as Api from '../index.js' */
/** @import {Context} from './client.js' */

const OF_WRITES = ['signal', 'guard', 'author', 'reason'];

export class Config {
    #context;
    #members;

    /** @param {Context} context */
    constructor(context) {
        this.#context = context;
        this.#members = context.members;
    }

    /** @param {string} key @param {Api.Cancellable} options */
    async get(key, options = {}) {
        validateOptions(options, ['signal']);
        return read(this.#members, key, options).catch((error) => {
            if (codeOf(error) === 'key-not-found') return null;
            throw error;
        });
    }

    /** @param {string} key @param {unknown} value @param {Api.PutOptions} options @returns {Promise<number>} */
    async put(key, value, options = {}) {
        validateOptions(options, [...OF_WRITES, 'ifRevision', 'session', 'contentType']);
        if (/[^ -~]/.test(options.contentType ?? '')) throw new TypeError('contentType must be a single line of ASCII');
        const [body, ownType] = encoded(value);
        // Without its session, the key of an election would outlive the leader.
        const {guard} = options, isOfElection = guard instanceof Lock && guard.election === key;
        const session = options.session ?? (isOfElection ? guard.session : undefined);
        const target = `/v1/config/${inPath(key)}${session ? `?session=${session.id}` : ''}`;
        const request = new Request('PUT', target, body, {'Content-Type': options.contentType ?? ownType});
        return (await this.#write(request, options)).revision;
    }

    /** @param {string} key @param {Api.DeleteOptions} options */
    async delete(key, options = {}) {
        validateOptions(options, [...OF_WRITES, 'ifRevision', 'recursive']);
        const target = `/v1/config/${inPath(key)}${options.recursive ? '?recursive=true' : ''}`;
        return this.#write(new Request('DELETE', target), options).then(() => true, (error) => {
            if (codeOf(error) === 'key-not-found') return false;
            throw error;
        });
    }

    /** @param {Api.Cancellable} options @returns {AsyncGenerator<Api.Entry, void, void>} */
    async* entries(prefix = '', options = {}) {
        validateOptions(options, ['signal']);
        for await (const page of pages(prefix, (request) => this.#members.call(request, options))) {
            for (const item of page.items) yield entryOf(item);
        }
    }

    /**
     * @param {readonly Api.Condition[]} conditions @param {readonly Api.Operation[]} then
     * @param {readonly Api.Operation[]} otherwise @param {Api.WriteOptions} options
     * @returns {Promise<Api.Outcome>}
     */
    async transact(conditions, then, otherwise = [], options = {}) {
        validateOptions(options, OF_WRITES);
        const parts = {if: conditions.map(sent), then: then.map(sent), else: otherwise.map(sent)};
        const answer = await this.#write(withJson('POST', '/v1/transactions?values=base64', parts), options);
        const got = new Map();
        for (const {get: item} of answer.results) {
            if (!item) continue;
            if (!item.exists) got.set(item.key, null);
            else if ('value' in item) got.set(item.key, entryOf(item));
            // The response to a retry includes only values that are still current.
            else got.set(item.key, await read(this.#members, item.key, {revision: item.revision, signal: options.signal}));
        }
        return {succeeded: answer.succeeded, revision: answer.revision, got};
    }

    /** @param {Api.WatchOptions} options */
    watch(prefix = '', options = {}) {
        validateOptions(options, ['signal', 'since', 'onContact']);
        return watch(this.#context, prefix, options);
    }

    /** @param {string} prefix @param {Api.CacheOptions} options @returns {Promise<Api.Cache>} */
    async cache(prefix, options = {}) {
        validateOptions(options, ['signal', 'onChange', 'onState', 'file', 'timeout']);
        return Cache.open(this.#context, prefix, options);
    }

    /** @param {string} key @param {Api.HistoryOptions} options */
    async history(key, options = {}) {
        validateOptions(options, ['signal', 'limit']);
        const {limit = Infinity, signal} = options;
        if (limit !== Infinity && !(Number.isInteger(limit) && limit >= 0)) throw new TypeError('limit must be a whole number');
        return history(this.#members, key, limit, signal);
    }

    /** @param {Request} request @param {Api.WriteOptions & {ifRevision?: number}} options */
    async #write(request, options) {
        const {ifRevision, guard, signal, author = this.#context.author, reason} = options;
        if (ifRevision === undefined && 'ifRevision' in options) {
            this.#context.warnOnce('ifRevision is undefined, so the write is unconditional: '
                + 'write `ifRevision: entry?.revision ?? 0` to require that a missing key is still missing');
        }
        if (author) request.headers['Gavel-Author'] = inHeader(author);
        if (reason) request.headers['Gavel-Reason'] = inHeader(reason);
        if (ifRevision === 0) request.headers['If-None-Match'] = '*';
        else if (ifRevision !== undefined) request.headers['If-Match'] = `"${ifRevision}"`;
        if (guard !== undefined) {
            if (!(guard instanceof Lock)) throw new TypeError('guard must be a lock');
            request.headers['Gavel-Lock'] = await guard.guard();
        }
        try {
            return (await this.#context.sequencer.write(request, {signal})).json();
        } catch (error) {
            if (error instanceof LockLost && guard instanceof Lock) guard.loss.lose(REVOKED);
            throw error;
        }
    }
}
