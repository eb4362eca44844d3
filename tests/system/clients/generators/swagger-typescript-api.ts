import {address, base64, check, key, metadata, name, prefix, run, same, sameBytes, text} from './common';
import {Api} from './made/client';

run(async () => {
    const {v1} = new Api({baseUrl: address});
    const held = await v1.acquireLock(name, {ttl: '60s'}, {metadata});
    check('token' in held.data, 'the lock is granted');
    const lock = await v1.explainLock(name);
    check('holders' in lock.data, 'the lock is explained');
    same(lock.data.holders[0].metadata, metadata);
    const released = await v1.releaseLock(name, {token: held.data.token});
    same(released.data.released, true);

    // putKey carries only text here, so bytes go in base64.
    const polled = v1.watch({prefix: [prefix], since: String(released.data.revision), wait: '20s'});
    const put = await v1.transact({then: [{put: {key, value: base64, encoding: 'base64'}}]});
    const [event] = (await polled).data.events;
    check(event.event === 'put', 'the put is seen');
    same([event.key, event.revision], [key, put.data.revision]);
    await sameBytes((await v1.getKey(key, {}, {format: 'blob'})).data);

    await v1.putKey(`${prefix}text`, text);
    same((await v1.listKeys({prefix})).data.items.map(each => each.key), [key, `${prefix}text`]);
});
