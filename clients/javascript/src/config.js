// This module implements keys, transactions, deployments and tags. index.d.ts describes the methods.

import {Cache} from './cache.js';
import {appliedOf, applyRequest, tagOf, tagTarget} from './deployments.js';
import {LockLost, codeOf} from './errors.js';
import {REVOKED} from './lease.js';
import {Lock} from './lock.js';
import {ATTEMPT, PATIENCE, Request, inPath, withJson} from './members.js';
import {pointText, prefixIn, validateOptions, validateRestrictions} from './options.js';
import {history, pages, read} from './reading.js';
import {encoded, entryOf, inHeader, sent, ttlText} from './values.js';
import {onAbort} from './waiting.js';
import {watch} from './watching.js';

/** @import * as Api from '../index.js' */
/** @import {Context} from './client.js' */

const OF_WRITES = ['signal', 'guard', 'author', 'reason'];
const OF_CONDITIONS = ['key', 'exists', 'revision', 'version', 'lock', 'token', 'session'];
// A large request gets this much more time to be sent and committed.
const MS_PER_MIB = 1000;

export class Config {
    #context;
    #members;

    /** @param {Context} context */
    constructor(context) {
        this.#context = context;
        this.#members = context.members;
    }

    /** @param {string} key @param {Api.ReadOptions} options */
    async get(key, options = {}) {
        validateOptions(options, ['signal', 'at']);
        validateRestrictions(options, ['at']);
        return read(this.#members, key, {revision: options.at, signal: options.signal}).catch((error) => {
            if (codeOf(error) === 'key-not-found') return null;
            throw error;
        });
    }

    /** @param {string} key @param {unknown} value @param {Api.PutOptions} options @returns {Promise<number>} */
    async put(key, value, options = {}) {
        validateOptions(options, [...OF_WRITES, 'ifRevision', 'session', 'ttl', 'contentType']);
        validateRestrictions(options, ['ifRevision', 'session']);
        if (/[^ -~]/.test(options.contentType ?? '')) throw new TypeError('contentType must be a single line of ASCII');
        const [body, ownType] = encoded(value);
        // Without its session, the key of an election would outlive the leader.
        const {guard} = options, isOfElection = guard instanceof Lock && guard.election === key;
        const session = options.session ?? (isOfElection ? guard.session : undefined);
        const ttl = ttlText(options.ttl), query = [session && `session=${session.id}`, ttl && `ttl=${ttl}`].filter(Boolean).join('&');
        const target = `/v1/config/${inPath(key)}${query && `?${query}`}`;
        const type = {'Content-Type': options.contentType ?? ownType, 'Keep-Type': String(!options.contentType)};
        const put = async (/** @type {Api.PutOptions} */ given) =>
            (await this.#write(new Request('PUT', target, body, {...type}), given)).revision;
        if (!isOfElection || options.ifRevision !== undefined) return put(options);
        return guard.putAsLeader((condition) => put({...options, ...condition}), options.signal);
    }

    /** @param {string} key @param {Api.DeleteOptions} options */
    async delete(key, options = {}) {
        validateOptions(options, [...OF_WRITES, 'ifRevision', 'recursive']);
        const target = `/v1/config/${inPath(key)}${options.recursive ? '?recursive=true' : ''}`;
        return this.#write(new Request('DELETE', target), options, !options.recursive).then(() => true, (error) => {
            if (codeOf(error) === 'key-not-found') return false;
            throw error;
        });
    }

    /** @param {[prefix?: string, options?: Api.ReadOptions]} given @returns {AsyncGenerator<Api.Entry, void, void>} */
    async* entries(...given) {
        const prefix = prefixIn(given), [, options = {}] = given;
        validateOptions(options, ['signal', 'at']);
        validateRestrictions(options, ['at']);
        const stop = new AbortController(), {signal} = stop;
        const forget = onAbort(options.signal, () => stop.abort(options.signal?.reason));
        try {
            for await (const page of pages(this.#members, prefix, (request) => this.#members.call(request, {signal}), options.at)) {
                signal.throwIfAborted();
                for (const item of page.items) yield entryOf(item);
            }
        } finally {
            forget();
            stop.abort();
        }
    }

    /**
     * @param {readonly Api.Condition[]} conditions @param {readonly Api.Operation[]} then
     * @param {readonly Api.Operation[]} otherwise @param {Api.WriteOptions} options
     * @returns {Promise<Api.Outcome>}
     */
    async transact(conditions, then, otherwise = [], options = {}) {
        validateOptions(options, OF_WRITES);
        for (const condition of conditions) validateRestrictions(condition, OF_CONDITIONS);
        for (const operation of [...then, ...otherwise]) if ('put' in operation) validateRestrictions(operation.put, ['session']);
        const parts = {if: conditions.map(sent), then: then.map(sent), else: otherwise.map(sent)};
        const request = withJson('POST', '/v1/transactions?values=base64', parts);
        const keeps = [...then, ...otherwise].flatMap((operation) => 'put' in operation ? [!operation.put.content_type] : []);
        if (keeps.length > 0) request.headers['Keep-Type'] = keeps.join();
        const answer = await this.#write(request, options);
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

    /** @param {string} prefix @param {Api.Values} values @param {Api.ApplyOptions} options */
    async apply(prefix, values, options = {}) {
        validateOptions(options, [...OF_WRITES, 'prune', 'dryRun', 'ifAsAt']);
        validateRestrictions(options, ['ifAsAt']);
        return appliedOf(await this.#write(applyRequest(prefix, values, options), options, false));
    }

    /** @param {string} name @param {Api.Point} to @param {Api.WriteOptions} options @returns {Promise<number>} */
    async rollback(name, to, options = {}) {
        validateOptions(options, OF_WRITES);
        const request = withJson('POST', '/v1/rollback', {[name.endsWith('/') ? 'prefix' : 'key']: name, to_revision: pointText(to)});
        return (await this.#write(request, options, false)).revision;
    }

    /** @param {string} name @param {string} prefix @param {Api.TagOptions} options */
    async setTag(name, prefix, options = {}) {
        validateOptions(options, ['signal', 'author', 'reason', 'at', 'replace']);
        validateRestrictions(options, ['at']);
        const request = withJson('PUT', tagTarget(name, prefix), {revision: pointText(options.at), replace: options.replace});
        return tagOf(await this.#write(request, options, false));
    }

    /** @param {string} prefix @param {Api.Cancellable} options @returns {Promise<Api.Tag[]>} */
    async tags(prefix = '', options = {}) {
        validateOptions(options, ['signal']);
        const request = new Request('GET', `/v1/tags?prefix=${encodeURIComponent(prefix)}`);
        return (await this.#members.call(request, options)).json().tags.map(tagOf);
    }

    /** @param {string} name @param {string} prefix @param {Api.Cancellable} options */
    async deleteTag(name, prefix, options = {}) {
        validateOptions(options, ['signal']);
        return this.#write(new Request('DELETE', tagTarget(name, prefix)), options, false).then(() => true, (error) => {
            if (codeOf(error) === 'tag-not-found') return false;
            throw error;
        });
    }

    /** @param {[prefix?: string, options?: Api.WatchOptions]} given */
    watch(...given) {
        const prefix = prefixIn(given), [, options = {}] = given;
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
    async #write(request, options, mayShare = true) {
        const {ifRevision, guard, signal, author = this.#context.author, reason} = options;
        validateRestrictions(options, ['ifRevision', 'guard']);
        request.mayShare = mayShare;
        if (author) request.headers['Gavel-Author'] = inHeader(author);
        if (reason) request.headers['Gavel-Reason'] = inHeader(reason);
        if (ifRevision === 0) request.headers['If-None-Match'] = '*';
        else if (ifRevision !== undefined) request.headers['If-Match'] = `"${ifRevision}"`;
        if (guard !== undefined) {
            if (!(guard instanceof Lock)) throw new TypeError('guard must be a lock');
            Object.assign(request.headers, await guard.guard());
        }
        const extra = ((request.body?.length ?? 0) >> 20) * MS_PER_MIB;
        try {
            return (await this.#context.sequencer.write(request, {signal, patience: PATIENCE + extra, limit: ATTEMPT + extra})).json();
        } catch (error) {
            if (error instanceof LockLost && guard instanceof Lock) guard.loss.lose(REVOKED);
            throw error;
        }
    }
}
