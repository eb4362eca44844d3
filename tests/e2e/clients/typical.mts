// This typical TypeScript program is compiled, but never run.

import {Conflict, Gavel, LockLost, type Lock} from 'gavel-client';
import {startMember} from 'gavel-client/testing';
import type * as DeclaredFixture from 'gavel-client/testing';
import type * as Fixture from './client/src/node/testing.js';
import type * as Declared from 'gavel-client';
import type * as InBrowser from './client/src/browser/index.js';
import type * as InNode from './client/src/node/index.js';

const gavel = new Gavel({endpoints: ['127.0.0.1:7400'], token: 'secret', discover: false, clusterFingerprint: '0123abcd'});
const signal = AbortSignal.timeout(60_000);

try {
    const revision: number = await gavel.lock('deploy', {signal, ttl: 5000, onLost: 'continue'}, async (lock) => {
        lock.check();
        await fetch(`/store?token=${lock.token}`, {signal: lock.signal});
        return gavel.put('build', {number: 7}, {guard: lock, ifRevision: 0});
    });
    await gavel.transact([{key: 'build', revision}], [{delete: {key: 'build'}}], [{get: {key: 'build'}}]);
} catch (error) {
    if (error instanceof LockLost) console.log(error.detail);
    else if (error instanceof Conflict) console.log(error.problem.revision);
}

const ran: boolean = await gavel.runOnce('report', {every: 3_600_000, attempts: 2}, ({label, attempt}) =>
    gavel.put(`reports/${label}`, attempt, {ttl: 86_400_000}));
console.log(ran, (await gavel.get('build'))?.ttl);

const session = await gavel.session({ttl: 30_000});
const lock: Lock = await gavel.acquire(['disk/a', 'disk/b'], {session, shared: true, timeout: 0});
const wasHeld: boolean = await lock.release();
const led: string = await gavel.lead('web/leader', 'me', (term) => term.session.id);
for await (const entry of gavel.entries('app/')) console.log(entry.text(), wasHeld, led);
for await (const step of gavel.watch('app/', {signal})) {
    console.log(step.type === 'reset' ? step.reason : step.changes[0].entry?.value.length);
}

const member = await startMember();
const cache = await member.client({author: 'ada'}).cache('app/', {
    file: 'app.json', onChange: (changes, revision) => console.log(changes[0].entry?.text(), revision)});
await cache.waitFor(await gavel.put('app/a', 1, {reason: 'first'}), {timeout: 5000});
for (const entry of cache.snapshot()) console.log(entry.key, cache.state === 'stale' && cache.error?.message);
const registration = await gavel.register('nodes/a', 'host', {onState: (registered) => console.log(!registered)});
await Promise.all([registration.update('other'), gavel.lead('web/leader', 'me', (term) => term.proclaim('still me'))]);
for await (const leader of gavel.observe('web/leader', {signal})) console.log(leader?.text(), session.lost);
console.log((await gavel.inspectLock('deploy')).holders[0].token, (await gavel.history('app/a'))[0].time.getTime());

const plan = await gavel.apply('app/', {'db.json': {port: 5432}, motd: 'hello'}, {prune: true, dryRun: true});
const applied = await gavel.apply('app/', new Map([['motd', 'hello']]), {ifAsAt: plan.revision, guard: lock});
const tag = await gavel.setTag('v1', 'app/', {at: applied.previousRevision, replace: true});
console.log(applied.changes?.get('app/motd'), await gavel.get('app/motd', {at: tag.time}), await gavel.rollback('app/', 'v1'));
for (const {name, prefix} of await gavel.tags()) await gavel.deleteTag(name, prefix);

// @ts-expect-error Only a leader has a value.
await lock.proclaim('me');
// @ts-expect-error A time is a number.
await gavel.acquire('deploy', {ttl: '15s'});
// @ts-expect-error A key may be missing.
(await gavel.get('build')).text();
// @ts-expect-error An election cannot use a shared lock.
await gavel.lead('web/leader', 'me', {shared: true}, () => {});

// The code has everything that is declared, with these types, and nothing more.
type Same<A, B> = [A] extends [B] ? [B] extends [A] ? true : false : false;
declare const inNode: typeof InNode, inBrowser: typeof InBrowser;
export const fitting: (typeof Declared)[] = [inNode, inBrowser];
declare const fixture: typeof Fixture;
export const fittingFixture: typeof DeclaredFixture = fixture;
export const whole: [
    Same<keyof typeof Declared, keyof typeof InNode>, Same<keyof typeof Declared, keyof typeof InBrowser>,
    Same<keyof Declared.Gavel, keyof InNode.Gavel>,
] = [true, true, true];
