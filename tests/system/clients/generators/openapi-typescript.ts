import createClient from 'openapi-fetch';
import {address, binary, bytes, check, key, metadata, name, prefix, run, same, sameBytes, text} from './common';
import type {components, paths} from './made/client';

// openapi-fetch delivers a stream as bytes.
async function firstPut(stream: ReadableStream<Uint8Array>): Promise<components['schemas']['PutEvent']> {
    const reader = stream.getReader();
    const decoder = new TextDecoder();
    for (let told = ''; ;) {
        const {value, done} = await reader.read();
        check(!done, 'the stream goes on');
        told += decoder.decode(value, {stream: true});
        for (const [, data] of told.matchAll(/^data: (.*)\n/gm)) {
            const event: components['schemas']['StreamEvent'] = JSON.parse(data);
            if (event.event !== 'put') continue;
            await reader.cancel();
            return event;
        }
    }
}

run(async () => {
    const client = createClient<paths>({baseUrl: address});
    const path = {name};
    const held = await client.PUT('/v1/locks/{name}', {params: {path, query: {ttl: '60s'}}, body: {metadata}});
    check(held.data && 'token' in held.data, 'the lock is granted');
    const lock = await client.GET('/v1/locks/{name}', {params: {path}});
    check(lock.data && 'holders' in lock.data, 'the lock is explained');
    same(lock.data.holders[0].metadata, metadata);
    const released = await client.DELETE('/v1/locks/{name}', {params: {path, query: {token: held.data.token}}});
    check(released.data && 'released' in released.data, 'the lock is released');

    const events = await client.GET('/v1/events', {params: {query: {prefix: [prefix]}}, parseAs: 'stream'});
    check(events.data, 'there is a stream');
    // Binary is typed as a string, and each body would be sent as JSON.
    const put = await client.PUT('/v1/config/{key}', {
        params: {path: {key}}, headers: binary, body: '', bodySerializer: () => bytes});
    const event = await firstPut(events.data);
    same([event.key, event.revision], [key, put.data?.revision]);
    await sameBytes((await client.GET('/v1/config/{key}', {params: {path: {key}}, parseAs: 'blob'})).data);

    await client.PUT('/v1/config/{key}', {
        params: {path: {key: `${prefix}text`}}, headers: {'Content-Type': 'text/plain; charset=utf-8'},
        body: text, bodySerializer: body => body});
    const list = await client.GET('/v1/config', {params: {query: {prefix}}});
    same(list.data?.items.map(each => each.key), [key, `${prefix}text`]);
});
