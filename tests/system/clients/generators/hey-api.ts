import {address, binary, bytes, check, key, metadata, name, prefix, run, same, sameBytes, text} from './common';
import {acquireLock, explainLock, getKey, listKeys, putKey, releaseLock, streamEvents} from './made';
import {client} from './made/client.gen';

run(async () => {
    client.setConfig({baseUrl: address});
    const path = {name};
    const held = await acquireLock({path, query: {ttl: '60s'}, body: {metadata}});
    check(held.data && 'token' in held.data, 'the lock is granted');
    const lock = await explainLock({path});
    check(lock.data && 'holders' in lock.data, 'the lock is explained');
    same(lock.data.holders[0].metadata, metadata);
    const released = await releaseLock({path, query: {token: held.data.token}});
    check(released.data && 'released' in released.data, 'the lock is released');

    const stop = new AbortController();
    const {stream} = await streamEvents({query: {prefix: [prefix]}, signal: stop.signal});
    same((await stream.next()).value?.event, 'bookmark');
    // The body is typed as a string, and sent as it is.
    const put = await putKey({path: {key}, headers: binary, body: new Blob([bytes]) as unknown as string});
    let seen;
    for await (const event of stream) {
        if (event.event !== 'put') continue;
        seen = [event.key, event.revision];
        break;
    }
    stop.abort();
    same(seen, [key, put.data?.revision]);
    await sameBytes((await getKey({path: {key}, parseAs: 'blob'})).data);

    await putKey({path: {key: `${prefix}text`}, body: text});
    same((await listKeys({query: {prefix}})).data?.items.map(each => each.key), [key, `${prefix}text`]);
});
