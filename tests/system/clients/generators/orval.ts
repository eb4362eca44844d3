import {address, bytes, check, key, metadata, name, prefix, run, same, sameBytes, text} from './common';
import {acquireLock, explainLock, getKey, listKeys, putKey, releaseLock, watch} from './made/client';

// Unless `baseUrl` is configured, the client requests bare paths, as a web page would.
const plainFetch = fetch;
globalThis.fetch = (path, options) => plainFetch(`${address}${path}`, options);

run(async () => {
    const held = await acquireLock(name, {metadata}, {ttl: '60s'});
    check(held.status === 201, 'the lock is granted');
    const lock = await explainLock(name);
    check(lock.status === 200 && 'holders' in lock.data, 'the lock is explained');
    same(lock.data.holders[0].metadata, metadata);
    const released = await releaseLock(name, {token: held.data.token});
    check(released.status === 200 && released.data.released, 'the lock is released');

    const polled = watch({prefix: [prefix], since: String(released.data.revision), wait: '20s'});
    const put = await putKey(key, new Blob([bytes]));
    check(put.status === 201, 'the key is new');
    const changes = await polled;
    check(changes.status === 200 && typeof changes.data === 'object', 'the poll is answered');
    const [event] = changes.data.events;
    check(event.event === 'put', 'the put is seen');
    same([event.key, event.revision], [key, put.data.revision]);
    const value = await getKey(key);
    check(value.status === 200, 'the key is read');
    await sameBytes(value.data);

    await putKey(`${prefix}text`, text);
    const list = await listKeys({prefix});
    check(list.status === 200, 'the keys are listed');
    same(list.data.items.map(each => each.key), [key, `${prefix}text`]);
});
