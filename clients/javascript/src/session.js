// This module implements the program's side of a session. The keeper sends its keep-alives.

import {GavelError, LockLost} from './errors.js';
import {CLOSED, CLOSING, JEOPARDY, LEFT, LOST, Lease, SHARES_MEMORY} from './lease.js';
import {LossMonitor} from './loss.js';
import {ATTEMPT, Request, duration, inPath, withJson} from './members.js';
import {afterUnref, pause, unlessAborted} from './waiting.js';

/** @import {NamedSessionOptions, SessionOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Held, KeeperEvent} from './keeper.js' */
/** @import {KeeperChannel} from './channel.js' */
/** @import {Lock} from './lock.js' */
/** @import {Knowledge, MemberResponse} from './members.js' */
/** @import {Timer} from './waiting.js' */

const CLEANUP_PATIENCE = 2000;
// A page gets this long to process the messages that accumulated while it was blocked.
const CATCHING_UP = 100;
// An acquire that opens its own session waits this long. Then it needs the session, for keep-alives.
const QUEUE_FOR = 250;
// The keeper follows the session itself like a hold. No lock has this name, and no revision reaches this token.
const OWN_HOLD = {names: [''], token: Infinity};
// A release reports one of these results for a run. Without one, the run counts as interrupted.
export const SUCCEEDED = '&exit_code=0', FAILED = '&exit_code=1', NOT_STARTED = '&started=false';

/** @typedef {{token: number, label?: string, attempt?: number}} Grant */

/**
 * @param {Context} context @param {NamedSessionOptions} options @param {boolean} isOfOneLock
 * @param {number} patience
 */
export async function openSession(context, options, isOfOneLock, patience) {
    const {name, ttl, lease, limits, start} = await prepare(context, options, isOfOneLock, patience);
    const request = withJson('POST', '/v1/sessions', {
        name, ttl, lock_delay: duration(options.lockDelay ?? 0), ends_with_locks: isOfOneLock});
    const {id} = (await context.sequencer.write(request, limits)).json();
    // After a long retry, the new session would otherwise count as lost from the start.
    if (!isOfOneLock && lease.age() >= JEOPARDY) {
        const sent = lease.now();
        await context.members.call(new Request('POST', `/v1/sessions/${id}/keepalive`), limits)
            .then(() => lease.confirm(sent), () => options.signal?.throwIfAborted());
    }
    return start(id, request);
}

/**
 * Sends an acquire that opens its own session. There is no grant if the session is still in the queue.
 * @param {Context} context @param {SessionOptions} options @param {number} patience
 * @param {boolean} queues @param {(terms: {name: string, ttl: string}) => Request} acquire
 * @returns {Promise<{session: Session, grant?: Grant}>}
 */
export async function openByAcquire(context, options, patience, queues, acquire) {
    const {name, ttl, limits, start} = await prepare(context, options, true, patience);
    const request = acquire({name, ttl}), queueFor = Math.min(QUEUE_FOR, limits.limit / 4);
    if (queues) request.headers['Queue-For'] = duration(queueFor);
    const sessionOf = (/** @type {MemberResponse} */ answer) => {
        if (answer.status === 202) request.took = Math.max(request.took - queueFor, 0);
        return start(answer.json().session, request);
    };
    const answer = await context.sequencer.write(request, limits, (late) => sessionOf(late).close());
    return {session: sessionOf(answer), grant: answer.status === 202 ? undefined : answer.json()};
}

/**
 * Starts the lease of a session that is about to be opened. `start` takes its id, and keeps it alive.
 * @param {Context} context @param {NamedSessionOptions} options @param {boolean} isOfOneLock
 * @param {number} patience
 */
async function prepare(context, {ttl, signal, name, onLost}, isOfOneLock, patience) {
    const {platform, members} = context;
    const channel = await unlessAborted(platform.channel(), signal);
    const lease = new Lease(ttl ?? channel.ttl, context.now);
    lease.confirm(lease.now());  // A retry gets the session of the first attempt.
    const limit = Math.max(Math.min(lease.attemptLimit, patience / members.count), 100);
    /** @param {string} id @param {Request} opening */
    const start = (id, opening) => {
        if (lease.ttl < 5000) context.warn(`a TTL of ${lease.ttl} ms may expire during a leader election`);
        return new Session(context, channel, id, lease, isOfOneLock, opening, onLost);
    };
    name ??= context.sessionName ?? platform.name().slice(-200);
    return {name, ttl: duration(lease.ttl), lease, limits: {patience, limit, signal}, start};
}

export class Session {
    isOver = false;
    isCloseDeferred = false;  // The release after the last block closes the session.
    hasRuns = false;  // An acquire in this shared session has asked for a run.
    // This is the session's own monitor, or that of its only lock. It is set before the program gets the session.
    loss = /** @type {LossMonitor} */ (/** @type {unknown} */ (undefined));
    /** @type {LossMonitor | undefined} */
    #ownLoss;
    #context;
    #cancelBeacon;
    #wasInJeopardy = false;
    #roundTrip;  // This is measured when the session is opened, and at each keep-alive.
    /** @type {Map<string, () => void>} Each name that is being acquired maps to a function that forces a retry. */
    #wanted = new Map();
    /** @type {Map<string, Lock>} */
    #locks = new Map();
    /** @type {Map<string, number>} These are the highest tokens whose release may still be in flight. */
    #released = new Map();
    /** @type {Promise<boolean> | undefined} */
    #closing;
    /** @type {Timer | undefined} */
    #timer;
    #share = (/** @type {Knowledge} */ knowledge) => this.order({do: 'learn', knowledge});

    /**
     * @param {Context} context @param {KeeperChannel} channel @param {string} id @param {Lease} lease
     * @param {boolean} isOfOneLock @param {Request} opening @param {NamedSessionOptions['onLost']} onLost
     */
    constructor(context, channel, id, lease, isOfOneLock, opening, onLost) {
        this.#roundTrip = opening.took;
        this.servedBy = opening.servedBy?.url;  // Each keep-alive updates this.
        this.id = id;
        this.ttl = lease.ttl;
        this.lease = lease;
        this.#context = context;
        this.isOfOneLock = isOfOneLock;
        const {settings, listeners} = context.members;
        this.order = channel.connect((event) => this.#onEvent(event));
        this.order({do: 'keep', id, ttl: lease.ttl, cells: lease.cells, skew: this.#skew(), settings});
        listeners.add(this.#share);
        // A waiter replaces a session of its own without notice, so that session counts as lost only with its lock.
        if (!isOfOneLock) {
            const errorOf = (/** @type {number} */ why) => new LockLost('session-lost', `session ${id}: ${lease.describe(why || CLOSED)}`);
            this.loss = this.#ownLoss = new LossMonitor(context, this, {...OWN_HOLD, subject: `the session ${id}`}, {onLost}, errorOf);
            this.signal.addEventListener('abort', () => context.warn(this.signal.reason.message));
        }
        this.#cancelBeacon = context.platform.postOnUnload?.(context.members, `/v1/sessions/${id}/end`, () => {
            this.#end(LEFT);
            this.#stop();
        });
        this.#watchLater();
    }

    get signal() {
        return this.loss.signal;
    }

    get lost() {
        return this.loss.isLost();
    }

    check() {
        this.loss.check();
    }

    // A deferred close does not wait for the blocks, because one of them may be the caller.
    close() {
        if (this.#closing) return this.#closing;
        const inBlocks = [...this.#locks.values()].filter((lock) => lock.hasBlock);
        this.isCloseDeferred = inBlocks.length > 0;
        if (!this.isCloseDeferred) {
            this.#closing = this.#cleanUp(new Request('DELETE', `/v1/sessions/${this.id}`))
                .then((wasThere) => wasThere !== false).finally(this.#cancelBeacon);
        }
        this.#ownLoss?.end();
        this.order({do: 'forget', name: OWN_HOLD.names[0]});
        inBlocks.forEach((lock) => lock.loss.lose(CLOSING));
        this.#end(CLOSED);
        this.settle();
        return this.#closing ?? Promise.resolve(true);
    }

    /**
     * Closes the session of a failed acquire. That alone would use up an attempt of a granted run.
     * @param {string | undefined} job
     */
    async abandon(job, token = 0) {
        if (job) await this.release([job], token, NOT_STARTED);
        await this.close();
    }

    // The lease may only seem old, because the worker's events have not been processed yet.
    mayBeBehind() {
        return !SHARES_MEMORY && !this.isOver && this.lease.age() >= LOST;
    }

    async catchUp() {
        if (this.mayBeBehind()) await pause(CATCHING_UP);
    }

    isFresh() {
        return !this.isOver && this.lease.age() < JEOPARDY;
    }

    /** @param {readonly string[]} names @param {() => void} retry */
    claim(names, retry) {
        const taken = names.find((name) => this.#wanted.has(name) || this.#locks.has(name));
        if (taken) throw new GavelError('already-held', `session ${this.id} already holds or is waiting for ${taken}`);
        for (const name of names) this.#wanted.set(name, retry);
    }

    /** @param {Lock} lock */
    adopt(lock) {
        this.loss = this.#ownLoss ?? lock.loss;
        for (const name of lock.names) {
            this.#wanted.delete(name);
            this.#released.delete(name);
            this.#locks.set(name, lock);
        }
    }

    /** @param {readonly string[]} names */
    forget(names) {
        for (const name of names) {
            this.#wanted.delete(name);
            this.#locks.delete(name);
        }
    }

    /** @param {string} name @param {number} token */
    wasReleased(name, token) {
        return token <= (this.#released.get(name) ?? 0);
    }

    /**
     * Resolves to false if a lock was not held. The token keeps a delayed request from releasing the next hold,
     * so it may be 0 only before the session is closed.
     * @param {readonly string[]} names @param {number} token
     */
    async release(names, token, result = '') {
        const outcomes = await Promise.all(names.map(async (name) => {
            if (!this.wasReleased(name, token)) this.#released.set(name, token);
            const target = `/v1/locks/${inPath(name)}?session=${this.id}${token ? `&token=${token}` : ''}${result}`;
            // Expiry would release the lock, but lose the result of a run.
            const wasHeld = await this.#cleanUp(new Request('DELETE', target), result && token ? this.ttl : 0);
            // An acquire in progress may still receive this token.
            if (wasHeld !== undefined && this.#released.get(name) === token && !this.#wanted.has(name)) {
                this.#released.delete(name);
            }
            return wasHeld;
        }));
        return !outcomes.includes(false);
    }

    // Returns the time limits of a release. A new connection takes four round trips.
    tidying() {
        const limit = Math.min(Math.max(CLEANUP_PATIENCE / 3, 5 * this.#roundTrip), ATTEMPT);
        return {patience: 3 * limit, limit};
    }

    /**
     * Resolves to undefined if no member responded, and to false if the first attempt found nothing to release.
     * @param {Request} request
     */
    async #cleanUp(request, leastPatience = 0) {
        const {patience, limit} = this.tidying();
        try {
            await this.#context.members.call(request, {patience: Math.max(patience, leastPatience), limit});
            return true;
        } catch (error) {
            if (error instanceof GavelError && [404, 409].includes(error.status)) return request.attempts > 1;
            this.#context.warn(`DELETE ${request.target} failed; a later keep-alive or session expiry will clean up: ${error}`);
            return undefined;
        }
    }

    /** @param {KeeperEvent} event */
    #onEvent(event) {
        if (event.is === 'over') {
            if (!SHARES_MEMORY) this.lease.annotate(event.note);
            this.#end(event.why);
        } else if (event.is === 'learnt') {
            this.#context.members.adopt(event.knowledge);
        } else if (event.is === 'lost') {
            const lock = this.#locks.get(event.name);
            if (lock?.token === event.token) lock.loss.lose(event.why);
            else if (event.token === OWN_HOLD.token) this.#ownLoss?.lose(event.why);
        } else {
            if (!SHARES_MEMORY) this.lease.confirm(event.sent);
            this.#roundTrip = event.took;
            this.servedBy = event.servedBy;
            this.#context.members.recordRoundTrip(event.took);
            event.held.forEach((held) => this.#reconcile(held));
        }
    }

    /** @param {Held} held */
    #reconcile({name, token}) {
        const retry = this.#wanted.get(name);
        if (retry) {
            // The member at which it waits may have stalled.
            this.#context.members.directory.explore();
            retry();
        } else if (!this.#locks.has(name) && !this.isOfOneLock) {
            // An abandoned request may still have been executed.
            void this.release([name], token, this.hasRuns && !this.wasReleased(name, token) ? NOT_STARTED : '');
        }
    }

    /** @param {number} why */
    #end(why) {
        this.isOver = true;
        this.#ownLoss?.lose(why);
        this.#locks.forEach((lock) => lock.loss.lose(why));
        this.#wanted.forEach((retry) => retry());
    }

    #stop() {
        clearTimeout(this.#timer);
        this.#timer = undefined;
        this.#context.members.listeners.delete(this.#share);
        // The keeper must still kill a program that continues to work under a lock of this session.
        if ([...this.#locks.values()].some((lock) => lock.loss.mayExit())) {
            this.order({do: 'forget', name: OWN_HOLD.names[0]});
        } else {
            this.order({do: 'drop'});
        }
    }

    // After a release or a close, the keeper may have nothing left to do.
    settle() {
        if (this.#closing) this.#stop();
    }

    #skew() {
        const {clock, platform} = this.#context;
        return clock ? clock() - platform.clock() : 0;
    }

    // Timers stop while the machine is suspended, so the lease is checked every second.
    #watchLater() {
        const ahead = [JEOPARDY, LOST].map((mark) => this.lease.timeUntil(mark)).filter((ms) => ms > 0);
        this.#timer = afterUnref(Math.min(1000, ...ahead), () => this.#watch());
    }

    async #watch() {
        await this.catchUp();
        if (this.isOver) return;
        this.#watchLater();
        if (this.#context.clock) this.order({do: 'skew', skew: this.#skew()});
        const isInJeopardy = !this.isFresh(), isNew = isInJeopardy && !this.#wasInJeopardy;
        this.#wasInJeopardy = isInJeopardy;
        if (isInJeopardy) {
            this.#ownLoss?.judge();
            this.#locks.forEach((lock) => lock.loss.judge());
        }
        if (isNew && this.#locks.size > 0) {
            this.#context.warn(`session ${this.id} may expire: keep-alives are not being confirmed`);
        }
    }
}
