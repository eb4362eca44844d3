// This is the driver of the JavaScript client. ../driver.py describes the protocol.

import {spawn} from 'node:child_process';
import {createHash} from 'node:crypto';
import {once} from 'node:events';
import {writeSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {setTimeout as pause} from 'node:timers/promises';

import {Conflict, Gavel, GavelError, LockLost, LockTimeout, Unavailable}
    from '../../../../clients/javascript/src/node/index.js';

/** @import {Cache, Change, Entry, Leadership, Lock, Registration, Run, Session, Tag} from '../../../../clients/javascript/index.js' */
/** @typedef {Record<string, any>} Order */

class Own extends Error {}
class Cancelled extends Error {}

const ERRORS = new Map(/** @type {[Function, string][]} */ ([
    [LockLost, 'lost'], [LockTimeout, 'timeout'], [Cancelled, 'cancelled'], [Conflict, 'conflict'],
    [Unavailable, 'unavailable'], [Own, 'own']]));
let slept = 0;
/** @type {Gavel} */
let client;
/** @type {unknown} Every order gets this error if the client could not be constructed. */
let unusable;
try {
    client = new Gavel({clock: () => performance.now() + slept, author: process.env.GAVEL_TEST_AUTHOR,
                        sessionName: process.env.GAVEL_TEST_SESSION_NAME, tokenFile: process.env.GAVEL_TEST_TOKEN_FILE,
                        jwtFile: process.env.GAVEL_TEST_JWT_FILE});
} catch (error) {
    unusable = error;
}
/** @type {Map<string, Cache>} */
const caches = new Map();
/** @type {Map<string, Registration>} */
const registrations = new Map();
/** @type {Map<string, Leadership>} */
const terms = new Map();
/** @type {Map<string, Session>} */
const sessions = new Map();
/** @type {Map<string, (what: string) => void>} */
const blocks = new Map();
/** @type {Map<string, AbortController>} */
const cancels = new Map();
/** @type {Lock[]} */
const manyLocks = [];

/** @param {Order} order @param {string} event */
function tell(order, event, more = {}) {
    const line = Buffer.from(`${JSON.stringify({id: order.id, event, ...more})}\n`);
    for (let at = 0; at < line.length;) at += writeSync(1, line, at);
}

/** @param {any} error */
function described(error) {
    const code = error.code ?? error.name;
    return {error: ERRORS.get(error.constructor) ?? code, code, message: error.message || code};
}

const ms = (/** @type {number | undefined} */ seconds) => seconds === undefined ? undefined : seconds * 1000;
const bytes = (/** @type {string} */ text) => Buffer.from(text, 'base64');

/** @param {Entry | null | undefined} entry */
function shown(entry) {
    return entry ? {key: entry.key, value: Buffer.from(entry.value).toString('base64'),
                    content_type: entry.contentType, revision: entry.revision, ttl: entry.ttl && entry.ttl / 1000} : undefined;
}

/** @param {readonly Change[]} changes */
function shownChanges(changes) {
    return changes.map(({key, entry, expired}) => ({key, value: shown(entry)?.value, expired}));
}

/** Returns the options that all writes have. @param {Order} order */
function ofWrite({author, reason, if_revision: ifRevision}) {
    return {author, reason, ...(ifRevision !== undefined && {ifRevision})};
}

/** Returns an option with a point, if one is given. @param {string} name @param {any} point */
function ofPoint(name, point) {
    return point === undefined ? {} : {[name]: point.ms ? new Date(point.ms) : point};
}

/** @param {Tag[]} tags */
function shownTags(tags) {
    return {tags: tags.map(({name, prefix, revision, keys, author, reason, time}) =>
        ({name, prefix, revision, keys, author, reason, ms: time.getTime()}))};
}

/** @template T @param {Map<string, T>} all @param {string} id */
function named(all, id) {
    const found = all.get(id);
    if (!found) throw new Error(`no order has the id ${id}`);
    return found;
}

/** @param {AbortSignal} signal */
async function cancellation(signal) {
    if (!signal.aborted) await once(signal, 'abort');
}

/** @param {Order} order @param {Lock & Partial<Run>} lock @returns {Promise<void>} */
function withinBlock(order, lock) {
    lock.signal.addEventListener('abort', () => {
        tell(order, 'lost', {message: lock.signal.reason.message});
        if (order.heeds) blocks.get(order.id)?.('leave');
    });
    tell(order, 'held', {token: lock.token, session: lock.session.id, label: lock.label, attempt: lock.attempt});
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

/** @type {Record<string, (order: Order, signal: AbortSignal) => Promise<object | void>>} */
const lasting = {
    async hold(order, signal) {
        const onLost = order.on_lost === 'default' ? undefined : order.on_lost ?? (() => {});
        const options = {signal, ttl: ms(order.ttl), timeout: ms(order.timeout), onLost,
                         holdAtMost: ms(order.hold_at_most), lockDelay: ms(order.lock_delay)};
        const block = (/** @type {Lock} */ lock) => withinBlock(order, lock);
        if ('lead' in order) {
            return client.lead(order.names[0], order.lead, options, (term) => {
                terms.set(order.id, term);
                return block(term);
            });
        }
        if ('once' in order || 'every' in order) {
            const run = {...('once' in order && {label: order.once}), ...('every' in order && {every: ms(order.every)}),
                           offset: ms(order.offset), attempts: order.attempts, session: sessions.get(order.session)};
            return await client.runOnce(order.names[0], {...options, ...run}, block) ? {} : {skipped: true};
        }
        const sharing = {shared: order.shared, limit: order.limit, session: sessions.get(order.session)};
        return client.lock(order.names, {...options, ...sharing}, block);
    },
    async churn(order) {
        for (;;) {
            await client.lock(order.name, {ttl: ms(order.ttl), onLost() {}}, async (lock) => {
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
        const onContact = (/** @type {boolean} */ connected) => tell(order, 'contact', {connected});
        for await (const step of client.watch(order.prefix, {since: order.since, signal, onContact})) {
            if (step.type === 'reset') {
                tell(order, 'reset', {reason: step.reason});
            } else {
                tell(order, 'revision', {number: step.number, position: step.position, changes: shownChanges(step.changes)});
            }
        }
    },
    async cache(order, signal) {
        const cache = await client.cache(order.prefix, {
            signal, file: order.file, timeout: ms(order.timeout), onState: (state) => tell(order, 'state', {state}),
            onChange: order.quiet ? undefined
                : (changes, revision) => tell(order, 'change', {revision, changes: shownChanges(changes)})});
        caches.set(order.id, cache);
        tell(order, 'opened', {state: cache.state, revision: cache.revision});
        await cancellation(signal);
        await cache.close();
    },
    async register(order, signal) {
        const registration = await client.register(order.key, bytes(order.value), {
            signal, ttl: ms(order.ttl), onState: (registered) => tell(order, 'registered', {registered})});
        registrations.set(order.id, registration);
        await cancellation(signal);
        await registration.close();
    },
    async observe(order, signal) {
        for await (const entry of client.observe(order.name, {signal})) tell(order, 'leader', {entry: shown(entry)});
    },
};

/** @type {Record<string, (order: Order) => Promise<object | void>>} */
const brief = {
    async session(order) {
        const session = await client.session({ttl: ms(order.ttl), name: order.name,
                                              onLost: ({message}) => tell(order, 'lost', {message})});
        sessions.set(order.id, session);
        return {session: session.id};
    },
    nest: async ({name}) => client.lock(name, () => client.lock(name, () => {})),
    async many({prefix, count, ttl}) {
        let taken = 0;
        await Promise.all(Array.from({length: 16}, async () => {
            while (taken < count) manyLocks.push(await client.acquire(`${prefix}${taken++}`, {ttl: ms(ttl)}));
        }));
    },
    count_held: async () => ({count: manyLocks.filter((lock) => !lock.lost).length}),
    registered: async (order) => ({registered: named(registrations, order.registration).registered}),
    async sleep({seconds}) {
        slept += seconds * 1000;
    },
    async block({seconds}) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms(seconds));
    },
    get: async ({key, at}) => ({entry: shown(await client.get(key, ofPoint('at', at)))}),
    put: async (order) => ({revision: await client.put(order.key, bytes(order.value), {
        ...ofWrite(order), contentType: order.content_type, ttl: ms(order.ttl),
        ...(order.session && {session: sessions.get(order.session)})})}),
    delete: async (order) => ({existed: await client.delete(order.key, {...ofWrite(order), recursive: order.recursive})}),
    async entries({prefix, at}) {
        const entries = [];
        for await (const entry of client.entries(prefix, ofPoint('at', at))) entries.push(shown(entry));
        return {entries};
    },
    async apply(order) {
        const values = new Map(Object.entries(order.values).map(([name, value]) => [name, bytes(value)]));
        const done = await client.apply(order.prefix, values, {
            ...ofWrite(order), ...ofPoint('ifAsAt', order.if_as_at), prune: order.prune, dryRun: order.dry_run,
            ...(order.hold && {guard: named(terms, order.hold)})});
        return {revision: done.revision, previous_revision: done.previousRevision,
                changes: done.changes && Object.fromEntries(done.changes),
                counts: [done.created, done.changed, done.deleted, done.unchanged]};
    },
    rollback: async ({name, to}) => ({revision: await client.rollback(name, ofPoint('to', to).to)}),
    set_tag: async ({name, prefix, at, replace, author, reason}) =>
        shownTags([await client.setTag(name, prefix, {...ofPoint('at', at), replace, author, reason})]),
    tags: async ({prefix}) => shownTags(await client.tags(prefix)),
    delete_tag: async ({name, prefix}) => ({existed: await client.deleteTag(name, prefix)}),
    async swap({key, old, new: value, ttl, author, reason}) {
        const get = {get: {key}}, put = {put: {key, value: bytes(value), ttl: ms(ttl)}};
        const {succeeded, got} = await client.transact([{key, value: bytes(old)}], [put, get], [get], {author, reason});
        return {succeeded, entry: shown(got.get(key)) ?? null};
    },
    async read(order) {
        const cache = named(caches, order.cache), at = Date.now() / 1000, {state, error} = cache, snapshot = cache.snapshot();
        const head = {state, error_code: Object(error).code, revision: snapshot.revision, at};
        if (!order.digest) return {...head, entries: Array.from(snapshot, shown)};
        const lines = Array.from(snapshot, (entry) => `${entry.key} ${entry.revision} ${shown(entry)?.value}\n`);
        return {...head, count: snapshot.size, digest: createHash('sha256').update(lines.join('')).digest('hex')};
    },
    await: async (order) => named(caches, order.cache).waitFor(order.revision, {timeout: ms(order.timeout)}),
    update: async (order) => named(registrations, order.registration).update(bytes(order.value)),
    async proclaim(order) {
        await named(terms, order.hold).proclaim(order.value);
    },
    leader: async ({name}) => ({entry: shown(await client.leader(name))}),
    async inspect(order) {
        const {holders, waiters, holderCount, queueLength} = await client.inspectLock(order.name);
        return {holders: holders.map(({session, sessionName: name, token, mode}) => ({session, name, token, mode})),
                waiters: waiters.map(({session, sessionName: name, mode}) => ({session, name, mode})),
                holder_count: holderCount, queue_length: queueLength};
    },
    async history({key, limit}) {
        return {changes: (await client.history(key, {limit})).map(({revision, value, author, reason}) =>
            ({revision, value: value ? Buffer.from(value).toString('base64') : undefined, author, reason}))};
    },
    spawn: async ({argv}) => ({pid: spawn(argv[0], argv.slice(1), {stdio: 'ignore'}).pid}),
};

/** @param {Order} order */
async function carryOut(order) {
    if (unusable) return tell(order, order.do in brief ? 'done' : 'ended', described(unusable));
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
