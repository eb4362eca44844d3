// These tests of the JavaScript library need no member. test_javascript.py runs them.

import assert from 'node:assert/strict';
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {PassThrough} from 'node:stream';
import {test} from 'node:test';
import {setImmediate as nextTurn} from 'node:timers/promises';

import {PartParser} from '../../../clients/javascript/src/batching.js';
import {Client} from '../../../clients/javascript/src/client.js';
import {parseEndpoints} from '../../../clients/javascript/src/endpoints.js';
import {MemberResponse} from '../../../clients/javascript/src/members.js';
import {CacheFile} from '../../../clients/javascript/src/node/cache_file.js';
import {EventParser} from '../../../clients/javascript/src/stream.js';
import {Tree} from '../../../clients/javascript/src/tree.js';
import {Entry, fromBase64, toBase64} from '../../../clients/javascript/src/values.js';

let state = Number(process.env.GAVEL_SEED ?? 1) % 2147483646 + 1;
const below = (limit) => (state = state * 48271 % 2147483647) % limit;
const bytesOf = (text) => new TextEncoder().encode(text);
const entryFor = (key, revision = 1, size = 1) => new Entry(key, new Uint8Array(size).fill(revision), 'a/b', revision, 1);

function parsedInPieces(parser, bytes) {
    const results = [];
    for (let at = 0, most = 1 + below(200); at < bytes.length;) results.push(...parser.parse(bytes.subarray(at, at += 1 + below(most))));
    return results;
}

async function until(condition) {
    while (!condition()) await nextTurn();
}

function part(index, body, status = 200) {
    const length = body ? `Content-Length: ${bytesOf(body).length}\r\n` : '';
    return `HTTP/1.1 ${status} OK\r\nGavel-Part: ${index}\r\nGavel-Revision: 1\r\n${length}\r\n${body}`;
}

function event(name, data, revision) {
    return `event: ${name}\ndata: ${JSON.stringify(data)}\n${revision ? `id: ${revision}.h\n` : ''}\n`;
}

// Returns a client whose member is empty at revision 1. The test writes the bodies of its streams and batches.
function mocked() {
    const member = {time: 0, requests: [], streams: []};
    async function exchange(_, request) {
        member.requests.push(request);
        const response = new MemberResponse(200, (name) => name === 'gavel-revision' ? '1' : '',
                                            bytesOf(JSON.stringify({position: '1.h', revision: 1, events: [], items: []})));
        if (request.isStreamed) {
            const pieces = new PassThrough();
            member.streams.push(pieces);
            response.stream = {pieces, close: () => pieces.destroy()};
        }
        await nextTurn();
        return response;
    }
    const platform = {now: () => member.time, clock: () => member.time, randomId: () => 'id',
                      settings: () => ({endpoints: parseEndpoints('127.0.0.1', 'http', false)}),
                      transport: () => ({exchange, soon: setImmediate})};
    return [new Client(platform, {warn() {}}), member];
}

test('the parts of a batch are parsed wherever the bytes are split', () => {
    for (let round = 0; round < 200; round++) {
        const bodies = Array.from({length: 1 + below(6)}, () => ['ü', '\r\n\r\n', part(9, 'x')][below(3)].repeat(below(4)));
        const parts = parsedInPieces(new PartParser(), bytesOf(bodies.map((body, at) => part(at, body, 200 + at)).join('')));
        assert.deepEqual(parts.map(([index, {status, header, body}]) => [index, status, header('gavel-revision'), body]),
                         bodies.map((body, at) => [at, 200 + at, '1', bytesOf(body)]));
    }
    for (const text of ['HTTP/1.1 200 OK\r\n\r\n', part(0, 'x').replace('h: 1', 'h: -1'), 'x'.repeat(70_000)]) {
        assert.throws(() => [...new PartParser().parse(bytesOf(text))]);
    }
});

test('a stream yields whole revisions wherever the bytes are split', () => {
    for (let round = 0; round < 200; round++) {
        const steps = Array.from({length: 1 + below(6)}, (_, at) => {
            const events = Array.from({length: below(3)}, () => ({key: 'ü😀\n: '.repeat(below(4)), event: 'delete'}));
            return {position: `${at + 1}.h`, events, confirmedMs: events.length === 0 ? below(5000) : undefined};
        });
        const text = steps.map(({events, confirmedMs}, at) => events.map(({key}, index) =>
            event('delete', {key}, index === events.length - 1 && at + 1)).join(': comment\n')
            || event('bookmark', {confirmed_ms: confirmedMs}, at + 1)).join('') + event('delete', {key: 'incomplete'});
        const parser = new EventParser();
        assert.deepEqual(parsedInPieces(parser, bytesOf(round % 2 ? text : text.replaceAll('\n', '\r\n'))), steps);
        assert.ok(parser.isInRevision);
    }
});

test('base64 keeps the bytes at every length', () => {
    for (let length = 0; length < 100; length++) {
        const bytes = Uint8Array.from({length}, () => below(256));
        assert.deepEqual(fromBase64(toBase64(bytes)), bytes);
    }
    assert.throws(() => fromBase64('a!b='));
});

test('a tree equals a map, and its earlier versions never change', () => {
    const model = new Map(Array.from({length: 2000}, (_, at) => [`${at}`, entryFor(`${at}`)])), versions = [];
    let tree = Tree.of([...model.values()]);
    const change = (key, entry) => {
        tree = tree.with(key, entry);
        if (entry) model.set(key, entry);
        else model.delete(key);
        if (below(500) === 0 || model.size === 0) versions.push([tree, new Map(model)]);
    };
    for (let round = 0; round < 2; round++) {
        for (let step = 0; step < 5000; step++) {
            const key = `${below(4000)}`;
            change(key, below(4) ? entryFor(key, step) : null);
        }
        for (const key of model.keys()) change(key, null);
    }
    for (const [version, expected] of versions) {
        assert.deepEqual([version.size, version.entries().map(({key}) => key)], [expected.size, [...expected.keys()].sort()]);
        for (let key = 0; key < 4000; key++) assert.equal(version.get(`${key}`), expected.get(`${key}`));
    }
});

test('a cache file is appended to until the changes outweigh it or another writer has changed it', async (t) => {
    const folder = mkdtempSync(`${tmpdir()}/gavel-`), path = `${folder}/cache.json`;
    t.after(() => rmSync(folder, {recursive: true}));
    const open = () => new CacheFile(path, '', assert.fail, AbortSignal.abort()), file = open();
    let entries = new Tree(), revision = 0;
    const linesAfter = async (key, size) => {
        const entry = size ? entryFor(key, ++revision, size) : null;
        entries = entries.with(key, entry);
        file.record([{key, entry}]);
        await file.save(() => ({revision, entries}));
        const loaded = await open().load();
        assert.deepEqual([loaded.revision, Tree.of(loaded.entries).entries()], [revision, entries.entries()]);
        return readFileSync(path, 'utf8').split('\n').length - 1;
    };
    for (let lines = 1; lines <= 10; lines++) assert.equal(await linesAfter(`${below(4)}`, below(3)), lines);
    assert.equal(await linesAfter('large', 64 << 10), 1);
    assert.equal(await linesAfter('a', 1), 2);
    writeFileSync(path, '{"revision"', {flag: 'a'});
    assert.equal(await linesAfter('a', 1), 1);
    file.record();
    assert.equal(await linesAfter('a', 1), 1);
});

test('a part of a batch neither waits for another nor fails with it', async () => {
    const [client, member] = mocked(), cancel = new AbortController();
    const calls = [client.get('slow'), client.get('cancelled', {signal: cancel.signal}), client.get('quick')];
    await until(() => member.streams[0]);
    cancel.abort();
    await assert.rejects(calls[1], {name: 'AbortError'});
    member.streams[0].write(part(2, 'quick'));
    assert.equal((await calls[2]).text(), 'quick');
    member.streams[0].end();
    await calls[0];
    assert.deepEqual(member.requests.map(({target}) => target), ['/v1/batch', '/v1/config/slow']);
});

test('a delayed confirmation does not make a cache look fresher than it is', async () => {
    const [client, member] = mocked(), states = [];
    const cache = await client.cache('', {onState: (each) => states.push(each)});
    await until(() => member.streams[0]);
    for (const [time, ms, revision] of [[0, 0, 2], [3000, 1000, 3], [3000, 9000, 4]]) {
        member.time = time;
        member.streams[0].write(event('bookmark', {confirmed_ms: ms}, revision));
        await cache.waitFor(revision);
        await nextTurn();
        const staleAt = Math.min(time, ms) + 4500;
        assert.deepEqual([staleAt - 1, staleAt].map((each) => (member.time = each, cache.state)), ['ready', 'stale']);
    }
    await until(() => states.includes('stale'));
    await cache.close();
    await until(() => member.streams.every(({destroyed}) => destroyed));
});

test('a watch that is not consumed returns to its own polls, and delays no cache', async () => {
    const [client, member] = mocked(), cache = await client.cache(''), watch = client.watch('', {since: '1.h'});
    const first = watch.next(), value = Buffer.alloc(1 << 20).toString('base64');
    await until(() => member.streams[0] && member.requests.filter(({target}) => target.includes('since=')).length === 3);
    await nextTurn();
    for (let revision = 2; revision <= 10; revision++) {
        member.streams[0].write(event('put', {key: 'a', revision, value}, revision));
        await cache.waitFor(revision);
        if (revision === 2) (await first).value.changes[0].entry.value.fill(1);
        assert.equal(cache.get('a').value[0], 0);
    }
    const sent = member.requests.length, numbers = [];
    const consuming = (async () => {
        for await (const {number} of watch) if (numbers.push(number) === 8) break;
    })();
    await until(() => member.requests.length > sent);
    assert.match(member.requests[sent].target, new RegExp(`since=${numbers.at(-1)}\\.h`));
    assert.ok(numbers.length < 8);
    member.streams[0].write(event('bookmark', {confirmed_ms: 0}, 10));
    await until(() => member.streams[1]);
    for (let revision = 2; revision <= 10; revision++) member.streams[1].write(event('delete', {key: 'a', revision}, revision));
    await consuming;
    assert.deepEqual(numbers, [3, 4, 5, 6, 7, 8, 9, 10]);
    assert.equal(cache.get('a').revision, 10);
    await cache.close();
});

test('a stream is replaced when it brings much that only a former subscriber wanted', async () => {
    const [client, member] = mocked(), all = await client.cache('');
    await until(() => member.streams[0]);
    const kept = await client.cache('app/');
    await until(() => member.requests.filter(({target}) => target.includes('since=')).length === 3);
    await nextTurn();
    await all.close();
    member.streams[0].write(event('put', {key: 'other', revision: 2, value: 'A'.repeat(2 << 20)}, 2));
    member.streams[0].write(event('bookmark', {confirmed_ms: 0}, 3));
    await kept.waitFor(3);
    try {
        assert.ok(member.streams[0].destroyed);
        await until(() => member.streams[1]);
        assert.deepEqual(JSON.parse(Buffer.from(member.requests.at(-1).body)), {prefixes: ['app/'], keys: []});
    } finally {
        await kept.close();
    }
});
