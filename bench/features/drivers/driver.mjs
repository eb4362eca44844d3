// The JavaScript driver of bench/breadth; bench/features/library_jobs.py describes its input and output.
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {createInterface} from 'node:readline';
import {setTimeout as delay} from 'node:timers/promises';

/**
 * @typedef {(end: number) => Promise<number>} Turn Runs until its end, and counts its operations.
 * @typedef {() => Promise<boolean>} Release Resolves to whether the lock was still held.
 * @typedef {{get(key: string): Uint8Array | undefined, size(): number, isReady(): boolean,
 *     close(): Promise<void>}} Cache
 * @typedef {object} Store
 * @property {(key: string) => Promise<Uint8Array | undefined>} get
 * @property {(key: string, value: Buffer) => Promise<unknown>} put
 * @property {() => Promise<unknown>} transact
 * @property {(value: Buffer) => Promise<void>} apply
 * @property {(name: string, ttl: number) => Promise<Release>} acquire
 * @property {(each: (value: Uint8Array) => void) => Promise<void>} list
 * @property {(each: (value: Uint8Array | undefined) => boolean) => Promise<void>} watch Ends on false.
 * @property {(prefix: string, onChange: () => void, file?: string) => Promise<Cache>} cache
 */

const TTL_S = 15, HELD_TTL_S = 9, OPENED_AT_ONCE = 20, ETCD_PUTS_MAX = 128;
const job = JSON.parse(process.argv[2]);
const value = readFileSync(job.valueFile), keys = readFileSync(job.keysFile, 'utf8').split('\n');
/** @type {(() => Promise<unknown>)[]} These run after the last turn. */
const checks = [];

/** @returns {Promise<Store>} */
async function gavelStore() {
    const folder = new URL('../../../clients/javascript/', import.meta.url);
    const {exports} = JSON.parse(readFileSync(new URL('package.json', folder), 'utf8'));
    /** @type {typeof import('../../../clients/javascript/index.js')} */
    const {Gavel} = await import(new URL(exports['.'].node, folder).href);
    const client = new Gavel({endpoints: job.url, ...job.ca && {ca: job.ca, cert: job.cert, certKey: job.key}});
    return {
        get: async key => (await client.get(key))?.value,
        put: (key, value) => client.put(key, value),
        transact: () => client.transact([], keys.map(key => ({put: {key, value}}))),
        async apply(value) {
            const done = await client.apply(job.prefix, new Map(keys.map(key => [key.slice(job.prefix.length), value])));
            assert.equal(done.created + done.changed, job.count);
        },
        async acquire(name, ttl) {
            const lock = await client.acquire(name, {ttl: ttl * 1000});
            return () => lock.release();
        },
        async list(each) {
            for await (const entry of client.entries(job.prefix)) each(entry.value);
        },
        async watch(each) {
            for await (const update of client.watch(job.prefix, {since: String(job.since)})) {
                assert(update.type === 'revision');
                if (!update.changes.every(change => each(change.entry?.value))) return;
            }
        },
        async cache(prefix, onChange, file) {
            const cache = await client.cache(prefix, {onChange, ...file && {file}});
            return {
                get: key => cache.get(key)?.value,
                size: () => cache.snapshot().size,
                isReady: () => cache.state === 'ready',
                close: () => cache.close(),
            };
        },
    };
}

/** @returns {Store} */
function etcdStore() {
    const {Etcd3} = createRequire(import.meta.url)('etcd3');
    const client = new Etcd3({
        hosts: job.url,
        // The client sends its host as the server name, which Node.js refuses for an IP address.
        grpcOptions: {'grpc.max_receive_message_length': -1, 'grpc.ssl_target_name_override': job.memberName},
        credentials: job.ca && {
            rootCertificate: readFileSync(job.ca), certChain: readFileSync(job.cert), privateKey: readFileSync(job.key),
        },
    });
    /** @type {(prefix: string, since: number, onPut: (entry: {key: Buffer, value: Buffer}) => void) => any} */
    const watcher = (prefix, since, onPut) =>
        client.watch().prefix(prefix).startRevision(String(since + 1)).watcher().on('put', onPut);
    return {
        get: key => client.get(key).buffer(),
        put: (key, value) => client.put(key).value(value).exec(),
        transact: () => client.kv.txn({success: keys.map(key => ({request_put: {key: Buffer.from(key), value}}))}),
        async apply(value) {
            for (let first = 0; first < keys.length; first += ETCD_PUTS_MAX) {
                const some = keys.slice(first, first + ETCD_PUTS_MAX);
                await client.kv.txn({success: some.map(key => ({request_put: {key: Buffer.from(key), value}}))});
            }
        },
        async acquire(name, ttl) {
            const lock = await client.lock(name).ttl(ttl).acquire();
            return () => lock.release().then(() => true);  // It rejects if the lease has expired.
        },
        async list(each) {
            for (const entry of (await client.getAll().prefix(job.prefix).exec()).kvs) each(entry.value);
        },
        watch: each => new Promise(resolve => {
            const watch = watcher(job.prefix, job.since, entry => each(entry.value) || resolve(watch.cancel()));
        }),
        // A cache is a list into a map, and a watch.
        async cache(prefix, onChange) {
            const listed = await client.getAll().prefix(prefix).exec();
            const values = new Map();
            for (const entry of listed.kvs) values.set(entry.key.toString(), entry.value);
            let isReady = true;
            const watch = watcher(prefix, Number(listed.header.revision), entry => {
                values.set(entry.key.toString(), entry.value);
                onChange();
            }).on('disconnected', () => isReady = false);
            await new Promise(resolve => watch.once('connected', resolve));
            return {
                get: key => values.get(key),
                size: () => values.size,
                isReady: () => isReady,
                close: () => watch.cancel(),
            };
        },
    };
}

const store = job.system === 'gavel' ? await gavelStore() : etcdStore();

/** @type {(got: Uint8Array | undefined, wanted?: Buffer) => void} */
const expectValue = (got, wanted = value) => assert(got && wanted.equals(got), 'a value is wrong');

/** @type {(step: () => Promise<unknown>) => Turn} */
const repeated = step => async end => {
    let operations = 0;
    for (; !operations || performance.now() < end; operations++) await step();
    return operations;
};

/** @type {(step: (name: string) => Promise<unknown>, names: string[]) => Turn} */
const inLoops = (step, names) => async end =>
    (await Promise.all(names.map(name => repeated(() => step(name))(end)))).reduce((sum, each) => sum + each);

/** @type {Turn} */
const sleep = end => delay(Math.max(0, end - performance.now()), 1);

/** @type {<T, R>(work: (item: T) => Promise<R>, items: T[]) => Promise<R[]>} */
const inBatches = async (work, items) => {
    const results = [];
    for (let first = 0; first < items.length; first += OPENED_AT_ONCE) {
        results.push(...await Promise.all(items.slice(first, first + OPENED_AT_ONCE).map(work)));
    }
    return results;
};

let valuesSent = 0, changesDue = 0, onAllChanges = () => {};

function nextValue() {
    const next = Buffer.from(value);
    next.write(String(valuesSent++));
    return next;
}

function countChange() {
    if (--changesDue === 0) onAllChanges();
}

/**
 * Puts a new value, and resolves to it once so many changes have been reported.
 * @type {(key: string, changes: number) => Promise<Buffer>}
 */
const change = async (key, changes) => {
    const sent = nextValue();
    changesDue = changes;
    await Promise.all([new Promise(resolve => onAllChanges = () => resolve(null)), store.put(key, sent)]);
    return sent;
};

/** @type {(caches: Cache[], key?: string) => Promise<void>} */
const changeIn = async (caches, key = keys[0]) => {
    const sent = await change(key, caches.length);
    for (const cache of caches) expectValue(cache.get(key), sent);
};

/** @param {string[]} names */
function locks(names) {
    const held = new Set();
    return inLoops(async name => {
        const release = await store.acquire(name, TTL_S);
        assert(!held.has(name), 'a lock has two holders');
        held.add(name);
        await null;
        held.delete(name);
        assert(await release(), 'a lock was lost');
    }, names);
}

/** @type {Record<string, () => Turn | Promise<Turn>>} */
const features = {
    get: () => repeated(async () => expectValue(await store.get(keys[0]))),
    put: () => inLoops(key => store.put(key, value), keys),
    waves() {
        const wave = repeated(() => Promise.all(keys.map(key => store.put(key, value))));
        return async end => job.count * await wave(end);
    },
    transact: () => repeated(store.transact),
    apply: () => repeated(() => store.apply(nextValue())),
    lock: () => locks(keys),
    handoff: () => locks(keys.map(() => keys[0])),
    async hold() {
        const releases = await inBatches(key => store.acquire(key, HELD_TTL_S), keys);
        checks.push(() => inBatches(async release => assert(await release(), 'a lock was lost'), releases));
        return sleep;
    },
    list: () => repeated(async () => {
        let count = 0;
        await store.list(listed => {
            expectValue(listed);
            count++;
        });
        assert.equal(count, job.count);
    }),
    watch() {
        /** @type {Uint8Array | undefined} */
        let last;
        void store.watch(changed => {
            last = changed;
            countChange();
            return true;
        });
        return repeated(() => change(keys[0], 1).then(sent => expectValue(last, sent)));
    },
    replay: () => repeated(async () => {
        let count = 0;
        await store.watch(changed => {
            expectValue(changed);
            return ++count < job.count;
        });
        assert.equal(count, job.count);
    }),
    cache: () => repeated(async () => {
        const cache = await store.cache(job.prefix, countChange);
        assert.equal(cache.size(), job.count);
        expectValue(cache.get(keys[0]));
        await cache.close();
    }),
    async update() {
        const caches = await inBatches(() => store.cache(job.prefix, countChange), keys);
        return repeated(() => changeIn(caches));
    },
    async idle() {
        const caches = await inBatches(key => store.cache(`${key}/`, countChange), keys);
        checks.push(async () => assert(caches.every(cache => cache.isReady()), 'a cache is stale'));
        checks.push(() => changeIn([caches[0]], `${keys[0]}/key`));
        return sleep;
    },
    async snapshot() {
        const cache = await store.cache(job.prefix, countChange);
        return repeated(() => {
            if (job.hasFeature) assert.equal(cache.size(), job.count);  // This takes a snapshot.
            return changeIn([cache]);
        });
    },
    async file() {
        const cache = await store.cache(job.prefix, countChange, job.hasFeature ? job.cacheFile : undefined);
        return repeated(() => changeIn([cache]).then(() => delay(500)));
    },
};

const turn = await features[job.feature]();
for await (const line of createInterface(process.stdin)) {
    console.log(String(await turn(performance.now() + Number(line) * 1000)));
}
for (const check of checks) await check();
process.exit(0);
