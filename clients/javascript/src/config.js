// This module implements keys and transactions. index.d.ts describes the methods.

import {LockLost, codeOf, rejectUnknown} from './errors.js';
import {REVOKED} from './lease.js';
import {Lock} from './lock.js';
import {PATIENCE, Request, inPath, withJson} from './members.js';
import {Entry, encoded, entryOf, sent} from './values.js';
import {pages, watch} from './watching.js';

/** @import * as Api from '../index.js' */
/** @import {Context} from './client.js' */

export class Config {
    #members;
    #sequencer;

    /** @param {Context} context */
    constructor({members, sequencer}) {
        this.#members = members;
        this.#sequencer = sequencer;
    }

    /** @param {string} key @param {Api.Cancellable} options */
    async get(key, options = {}) {
        rejectUnknown(options, ['signal']);
        return this.#read(key, '', options.signal).catch((error) => {
            if (codeOf(error) === 'key-not-found') return null;
            throw error;
        });
    }

    /** @param {string} key @param {unknown} value @param {Api.PutOptions} options @returns {Promise<number>} */
    async put(key, value, options = {}) {
        rejectUnknown(options, ['signal', 'guard', 'ifRevision', 'session', 'contentType']);
        if (/[^ -~]/.test(options.contentType ?? '')) throw new TypeError('contentType must be a single line of ASCII');
        const [body, ownType] = encoded(value);
        const target = `/v1/config/${inPath(key)}${options.session ? `?session=${options.session.id}` : ''}`;
        const request = new Request('PUT', target, body, {'Content-Type': options.contentType ?? ownType});
        return (await this.#write(request, options)).revision;
    }

    /** @param {string} key @param {Api.DeleteOptions} options */
    async delete(key, options = {}) {
        rejectUnknown(options, ['signal', 'guard', 'ifRevision', 'recursive']);
        const target = `/v1/config/${inPath(key)}${options.recursive ? '?recursive=true' : ''}`;
        return this.#write(new Request('DELETE', target), options).then(() => true, (error) => {
            if (codeOf(error) === 'key-not-found') return false;
            throw error;
        });
    }

    /** @param {Api.Cancellable} options @returns {AsyncGenerator<Entry, void, void>} */
    async* entries(prefix = '', options = {}) {
        rejectUnknown(options, ['signal']);
        for await (const page of pages(this.#members, prefix, PATIENCE, options.signal)) {
            for (const item of page.items) yield entryOf(item);
        }
    }

    /**
     * @param {readonly Api.Condition[]} conditions @param {readonly Api.Operation[]} then
     * @param {readonly Api.Operation[]} otherwise @param {Api.WriteOptions} options
     * @returns {Promise<Api.Outcome>}
     */
    async transact(conditions, then, otherwise = [], options = {}) {
        rejectUnknown(options, ['signal', 'guard']);
        const parts = {if: conditions.map(sent), then: then.map(sent), else: otherwise.map(sent)};
        const answer = await this.#write(withJson('POST', '/v1/transactions?values=base64', parts), options);
        const got = new Map();
        for (const {get: item} of answer.results) {
            if (!item) continue;
            if (!item.exists) got.set(item.key, null);
            else if ('value' in item) got.set(item.key, entryOf(item));
            // The response to a retry includes only values that are still current.
            else got.set(item.key, await this.#read(item.key, `?revision=${item.revision}`, options.signal));
        }
        return {succeeded: answer.succeeded, revision: answer.revision, got};
    }

    /** @param {Api.WatchOptions} options */
    watch(prefix = '', options = {}) {
        rejectUnknown(options, ['signal', 'since']);
        return watch(this.#members, prefix, options);
    }

    /** @param {string} key @param {string} query @param {AbortSignal} [signal] */
    async #read(key, query, signal) {
        const request = new Request('GET', `/v1/config/${inPath(key)}${query}`);
        const {body, header} = await this.#members.call(request, {signal});
        return new Entry(key, body, header('content-type'), Number(header('etag').replace(/\D/g, '')),
                         Number(header('gavel-version')));
    }

    /** @param {Request} request @param {Api.WriteOptions & {ifRevision?: number}} options */
    async #write(request, {ifRevision, guard, signal}) {
        if (ifRevision === 0) request.headers['If-None-Match'] = '*';
        else if (ifRevision !== undefined) request.headers['If-Match'] = `"${ifRevision}"`;
        if (guard !== undefined) {
            if (!(guard instanceof Lock)) throw new TypeError('guard must be a lock');
            request.headers['Gavel-Lock'] = await guard.guard();
        }
        try {
            return (await this.#sequencer.write(request, {signal})).json();
        } catch (error) {
            if (error instanceof LockLost && guard instanceof Lock) guard.lose(REVOKED);
            throw error;
        }
    }
}
