import {address, base64, check, key, metadata, name, prefix, run, same, text} from './common';
import {ConfigService, LocksService, OpenAPI, WatchesService} from './made';

// Each response is typed as "or a Problem", although a problem is thrown.
run(async () => {
    OpenAPI.BASE = address;
    const held = await LocksService.acquireLock({name, ttl: '60s', requestBody: {metadata}});
    check('token' in held, 'the lock is granted');
    const lock = await LocksService.explainLock({name});
    check('queue' in lock, 'the lock is explained');
    same(lock.holders[0].metadata, metadata);
    const released = await LocksService.releaseLock({name, token: held.token});
    check('released' in released && released.released, 'the lock is released');

    // putKey and getKey carry only text here, so bytes go in base64.
    const polled = WatchesService.watch({prefix: [prefix], since: String(released.revision), wait: '20s'});
    const put = await ConfigService.transact({requestBody: {then: [{put: {key, value: base64, encoding: 'base64'}}]}});
    const changes = await polled;
    check('events' in changes && changes.events[0].event === 'put', 'the put is seen');
    same([changes.events[0].key, changes.events[0].revision], [key, put.revision]);

    await ConfigService.putKey({key: `${prefix}text`, requestBody: text});
    same(await ConfigService.getKey({key: `${prefix}text`}), text);
    const list = await ConfigService.listKeys({prefix, values: 'base64'});
    check('items' in list, 'the keys are listed');
    same(list.items.map(each => each.key), [key, `${prefix}text`]);
    same(list.items[0].value, base64);
});
