// This module has the dialogs that force a release and end a lock delay. A release asks the holder first by default, so two clients never use the lock at once.

import {author, pathOf, send} from './api.js';
import {confirmAction} from './dialog.js';
import {h} from './dom.js';
import {boldClientName, clientName} from './parts.js';
import {formatDuration, formatTime, gavelCommand, parseDuration} from './words.js';

/** @import {Action} from './dialog.js' */
/** @import {Child, Holder, Lock, Session} from './shapes.js' */

/** @param {Holder} holder */
export const grantOf = (holder) => `${holder.token} ${holder.session}`;

/** @param {Lock} lock @param {Holder} holder */
const isHeldBy = (lock, holder) => lock.holders.some((each) => grantOf(each) === grantOf(holder));

/** @param {Lock} lock */
const listsAllHolders = (lock) => lock.holders.length >= lock.holder_count;

/** @param {Lock} lock */
function nextHolderText({queue: [next], holder_count, delay}) {
    if (!next && holder_count > 1) return 'There are no waiters. The other holders keep the lock.';
    if (!next) return delay ? `There are no waiters. Another holder expired, so a lock delay applies until ${formatTime(delay.until)}.` : 'There are no waiters, so the lock becomes free.';
    if (holder_count > 1 || delay) return [boldClientName(next), ' is first in the queue, and acquires the lock as soon as it is available.'];
    return [boldClientName(next), ' acquires the lock immediately, unless it is also waiting for other locks.'];
}

/** Returns the state on which the effects of a release depend. @param {Lock} lock */
const releaseContext = (lock) => [lock.queue[0]?.session, lock.holder_count > 1, Boolean(lock.delay)].join();

/** @param {Session | null | undefined} session */
function sessionEffectText(session) {
    if (session && !session.ends_with_locks) return '';
    return `${session ? 'Its session is closed' : 'A session that was opened only for its locks is closed'} when its last lock is released, which deletes the session’s ephemeral keys.`;
}

/** @param {Lock} lock @param {Holder} holder */
const sharesToken = (lock, holder) => lock.holders.filter((each) => each.token === holder.token).length > 1;

/** Returns what both methods have in common. @param {Lock} lock @param {Holder} holder @param {boolean} asksFirst @param {() => Child} outcome */
function releaseAction(lock, holder, asksFirst, outcome) {
    const {token, session} = holder;
    return {
        title: `Force release of ${lock.name} from ${clientName(holder)}?`,
        needsReason: true,
        commandFor: (/** @type {string} */ reason) => gavelCommand('locks break', lock.name, {immediately: !asksFirst, token, session, reason: reason || 'REASON'}),
        outdated(/** @type {{lock: Lock}} */ {lock: present}) {
            if (!isHeldBy(present, holder)) return `${clientName(holder)} no longer holds the lock${listsAllHolders(present) ? '' : ', or has moved to an earlier page'}.`;
            const isSame = releaseContext(present) === releaseContext(lock) && sharesToken(present, holder) === sharesToken(lock, holder);
            return isSame ? '' : 'The holders or the queue have changed. Close this dialog and review the lock again.';
        },
        /** @param {string} reason @param {Record<string, string>} headers */
        async execute(reason, headers) {
            await send('DELETE', pathOf('locks', lock.name), {force: true, ask_first: asksFirst, token, session, reason, author: author.get() || undefined}, headers);
            return outcome();
        },
    };
}

/** @param {Lock} lock @param {Holder} holder @param {Session | null | undefined} session @returns {Action} */
function askFirst(lock, holder, session) {
    const ttl = parseDuration(session?.ttl ?? '');
    return {
        ...releaseAction(lock, holder, true, () => [boldClientName(holder), ' was asked to release the lock. It keeps the lock until it does so or its session expires.']),
        isOutcomeCurrent: (/** @type {{lock: Lock}} */ {lock: present}) => isHeldBy(present, holder),
        choice: 'Ask the holder first',
        button: 'Ask to release',
        effects: [
            [boldClientName(holder), ` is told to stop at its next keep-alive, with your name and reason. It keeps the lock until it releases it or its session expires${ttl ? ` (TTL ${formatDuration(ttl)})` : ''}, so the next holder does not overlap with it.`],
            // The pulse does not report what else the session acquires, so a count could be too low.
            'It loses its whole session, including any other locks, waits and ephemeral keys.',
            lock.queue[0] && [boldClientName(lock.queue[0]), ' is first in the queue.'],
            'This cannot be undone.'],
    };
}

/** @param {Lock} lock @param {Holder} holder @param {Session | null | undefined} session @returns {Action} */
const releaseNow = (lock, holder, session) => ({
    ...releaseAction(lock, holder, false, () => ['The lock was released from ', boldClientName(holder), '.']),
    choice: 'Release immediately',
    button: 'Release now',
    effects: [
        holder.asked_to_let_go && 'The holder has already been asked to release the lock. It is safer to wait until it does so or its session expires.',
        [boldClientName(holder), ' loses the lock immediately. ', h('b', null, 'Its process may keep running'), ': stop it first if you can.'],
        'When it detects the loss, gavel lock by default sends its command TERM, then KILL.',
        sessionEffectText(session),
        nextHolderText(lock),
        sharesToken(lock, holder) ? `Other holders share fencing token ${holder.token}, so writes that give only this token are still accepted.`
            : `Fencing token ${holder.token} becomes invalid${listsAllHolders(lock) ? '' : ', unless another holder shares it'}. Both clients can write to any resource that does not check fencing tokens.`,
        'This cannot be undone.'],
});

/** @param {Lock} lock @param {Holder} holder @param {Session | null | undefined} session This is missing if the caller may not read it. */
export function confirmForceRelease(lock, holder, session) {
    const methods = holder.asked_to_let_go ? [releaseNow] : [askFirst, releaseNow];
    confirmAction(...methods.map((method) => method(lock, holder, session)));
}

/** @param {Lock} lock @param {number} token This is the token of the last release. It keeps a late request from affecting the next holder. */
export function confirmEndOfDelay(lock, token) {
    confirmAction({
        title: `End the lock delay of ${lock.name}?`,
        needsReason: true,
        button: 'End the delay',
        effects: [
            ['The former holder’s session expired. ', h('b', null, 'Its process may still be running'), ': stop it first if you can.'],
            lock.queue[0] ? [boldClientName(lock.queue[0]), ' is first in the queue, and can acquire the lock immediately.'] : 'There are no waiters, so the lock becomes free.',
            'This cannot be undone.'],
        commandFor: (reason) => gavelCommand('locks break', lock.name, {immediately: true, token, reason: reason || 'REASON'}),
        outdated: (/** @type {{lock: Lock}} */ {lock: present}) => present.delay && present.last_release?.token === token ? '' : 'The lock delay has ended.',
        async execute(reason, headers) {
            await send('DELETE', pathOf('locks', lock.name), {force: true, ask_first: false, token, reason, author: author.get() || undefined}, headers);
            return 'The lock delay was ended.';
        },
    });
}
