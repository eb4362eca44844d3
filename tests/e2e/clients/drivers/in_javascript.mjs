// This is the driver of the JavaScript client. ../driver.py describes the protocol.

import {writeSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {setTimeout as pause} from 'node:timers/promises';

import {Conflict, Gavel, GavelError, LockLost, LockTimeout, Unavailable}
    from '../../../../clients/javascript/src/node/index.js';

/** @import {Entry, Lock, Session} from '../../../../clients/javascript/index.js' */
/** @typedef {Record<string, any>} Order */

class Own extends Error {}
class Cancelled extends Error {}

const ERRORS = new Map(/** @type {[Function, string][]} */ ([
    [LockLost, 'lost'], [LockTimeout, 'timeout'], [Cancelled, 'cancelled'], [Conflict, 'conflict'],
    [Unavailable, 'unavailable'], [Own, 'own']]));
let slept = 0;
const client = new Gavel({clock: () => performance.now() + slept, warn: () => {}});
/** @type {Map<string, Session>} */
const sessions = new Map();
/** @type {Map<string, (what: string) => void>} */
const blocks = new Map();
/** @type {Map<string, AbortController>} */
const cancels = new Map();

/** @param {Order} order @param {string} event */
function tell(order, event, more = {}) {
    const line = Buffer.from(`${JSON.stringify({id: order.id, event, ...more})}\n`);
    for (let at = 0; at < line.length;) at += writeSync(1, line, at);
}

/** @param {any} error */
function described(error) {
    return {error: ERRORS.get(error.constructor) ?? error.code ?? error.stack, message: error.message};
}

const ms = (/** @type {number | undefined} */ seconds) => seconds === undefined ? undefined : seconds * 1000;
const bytes = (/** @type {string} */ text) => Buffer.from(text, 'base64');

/** @param {Entry | null | undefined} entry */
function shown(entry) {
    return entry ? {key: entry.key, value: Buffer.from(entry.value).toString('base64'),
                    content_type: entry.contentType, revision: entry.revision} : undefined;
}

/** @param {Order} order @param {Lock} lock @returns {Promise<void>} */
function withinBlock(order, lock) {
    lock.signal.addEventListener('abort', () => tell(order, 'lost'));
    tell(order, 'held', {token: lock.token, session: lock.session.id});
    return new Promise((leave, fail) => blocks.set(order.id, async (what) => {
        if (what === 'leave') return leave();
        if (what === 'fail') return fail(new Own());
        try {
            if (what === 'check') lock.check();
            else await (what === 'confirm' ? lock.confirm() : client.put('guarded', '', {guard: lock}));
            tell(order, 'done');
        } catch (error) {
            tell(order, 'done', described(error));
        }
    }));
}

/** @type {Record<string, (order: Order, signal: AbortSignal) => Promise<void>>} */
const lasting = {
    hold(order, signal) {
        const options = {signal, ttl: ms(order.ttl), timeout: ms(order.timeout), onLost: order.on_lost,
                         holdAtMost: ms(order.hold_at_most), lockDelay: ms(order.lock_delay)};
        const block = (/** @type {Lock} */ lock) => withinBlock(order, lock);
        if ('lead' in order) return client.lead(order.names[0], order.lead, options, block);
        const sharing = {shared: order.shared, limit: order.limit, session: sessions.get(order.session)};
        return client.lock(order.names, {...options, ...sharing}, block);
    },
    async churn(order) {
        for (;;) {
            await client.lock(order.name, {ttl: ms(order.ttl)}, async (lock) => {
                for (let round = 0; round < 3; round++) {
                    const at = Date.now() / 1000;
                    lock.check();
                    tell(order, 'believes', {token: lock.token, at});
                    await pause(50);
                }
            }).catch((error) => {
                if (!(error instanceof GavelError)) throw error;
            });
        }
    },
    async watch(order, signal) {
        for await (const step of client.watch(order.prefix, {since: order.since, signal})) {
            if (step.type === 'reset') {
                tell(order, 'reset', {reason: step.reason});
            } else {
                const changes = step.changes.map(({key, entry}) => ({key, value: shown(entry)?.value}));
                tell(order, 'revision', {number: step.number, position: step.position, changes});
            }
        }
    },
};

/** @type {Record<string, (order: Order) => Promise<object | void>>} */
const brief = {
    async session({id, ttl}) {
        const session = await client.session({ttl: ms(ttl)});
        sessions.set(id, session);
        return {session: session.id};
    },
    async sleep({seconds}) {
        slept += seconds * 1000;
    },
    async block({seconds}) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms(seconds));
    },
    get: async ({key}) => ({entry: shown(await client.get(key))}),
    put: async (order) => ({revision: await client.put(order.key, bytes(order.value), {
        ifRevision: order.if_revision, contentType: order.content_type, session: sessions.get(order.session)})}),
    delete: async (order) => ({existed: await client.delete(order.key, {ifRevision: order.if_revision})}),
    async entries({prefix}) {
        const entries = [];
        for await (const entry of client.entries(prefix)) entries.push(shown(entry));
        return {entries};
    },
    async swap({key, old, new: value}) {
        const get = {get: {key}}, put = {put: {key, value: bytes(value)}};
        const {succeeded, got} = await client.transact([{key, value: bytes(old)}], [put, get], [get]);
        return {succeeded, entry: shown(got.get(key)) ?? null};
    },
};

/** @param {Order} order */
async function carryOut(order) {
    if (order.do in brief) return tell(order, 'done', await brief[order.do](order).catch(described) ?? {});
    const cancel = new AbortController();
    cancels.set(order.id, cancel);
    tell(order, 'ended', await lasting[order.do](order, cancel.signal).catch(described) ?? {});
}

for await (const line of createInterface({input: process.stdin})) {
    const order = JSON.parse(line);
    if (order.do === 'cancel') cancels.get(order.id)?.abort(new Cancelled());
    else if (order.do in brief || order.do in lasting) void carryOut(order);
    else blocks.get(order.id)?.(order.do);
}
process.exit();
