// This module acquires locks.

import {GavelError, LockTimeout, Unavailable, codeOf} from './errors.js';
import {Lock} from './lock.js';
import {ATTEMPT, PATIENCE, Request, duration, inPath, withJson} from './members.js';
import {inspectLock} from './reading.js';
import {NOT_STARTED, Session, openByAcquire, openSession} from './session.js';
import {after, pause, unlessAborted} from './waiting.js';

/** @import {LockOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Grant} from './session.js' */
/** @typedef {{once?: string, every?: string, offset?: string, attempts: number}} RunTerms */

// Even a timeout of 0 must leave time for a response.
const LEAST_PATIENCE = 2000;
// This exceeds LONGEST_WAIT, so that a waiter in a shared session outlives a frozen member.
const SHARED_LEAVE_AFTER = 60_000;
// A queued request that stays open for this long was not rejected.
const REJECTION_TIME = 1000;
// An acquire that opens its own session may be executed after the call has failed. Its lock is then blocked
// for the TTL plus the lock delay, so above this sum the client opens the session first.
const LONGEST_ORPHANED_HOLD = 30_000;

// An Acquire is the state of one acquire call. If the call fails, it gives up its place in the queue.
export class Acquire {
    #context;
    #names;
    #options;
    #run;
    #job;
    #token = 0;  // This is the token of the latest grant.
    #end;
    #interrupt = new AbortController();
    /** @type {GavelError | undefined} This is the error of the latest request. */
    #refusal;
    /** @type {Request | undefined} This is the latest request that does not wait. */
    #try;
    /** @type {Request | undefined} This is the latest request that waits. */
    #wait;
    #hasCheckedEnclosing = false;
    #wasQueuedAtOnce = false;
    /** @type {string | undefined} An enclosing block holds this lock, so the acquire must not wait. */
    #nested;

    /**
     * @param {Context} context @param {string | readonly string[]} names @param {LockOptions} options
     * @param {RunTerms} [run] These fields of the request make its grant a run.
     */
    constructor(context, names, options, run) {
        this.#context = context;
        this.#names = typeof names === 'string' ? [names] : [...names];
        this.#names.forEach(inPath);
        this.#options = options;
        this.#run = run;
        this.#job = run && this.#names[0];
        this.#end = performance.now() + (options.timeout ?? Infinity);
    }

    async run() {
        this.#options.signal?.throwIfAborted();
        const enclosing = this.#context.platform.enclosing.getStore() ?? [];
        this.#nested = this.#names.find((name) => enclosing.some((lock) => !lock.isReleased() && lock.holds(this.#context, name)));
        const isExclusive = !this.#options.shared && this.#options.limit === undefined;
        if (this.#nested && isExclusive) throw deadlock(this.#nested, 'an enclosing block');
        if (this.#options.session) return this.#inSharedSession(this.#options.session);
        let lock = await this.#mayUseOneRequest() ? await this.#inOneRequest() : undefined;
        for (let patience = this.#isHeld() ? Infinity : this.#firstPatience(); !lock; patience = Infinity) {
            const session = await openSession(this.#context, this.#options, true, this.#patience(patience));
            lock = await this.#inOwnSession(session, () => this.#acquireIn(session));
        }
        return lock;
    }

    // Without a timeout, the first contact has a time limit, so that a wrong address does not look like a queue.
    #firstPatience() {
        return this.#options.timeout === undefined && !this.#wasQueuedAtOnce ? PATIENCE : Infinity;
    }

    // Throws if the acquire would wait for an enclosing block, or for a `gavel lock` whose command is this process.
    async #refuseDeadlock() {
        if (this.#nested && this.#isHeld()) throw deadlock(this.#nested, 'an enclosing block');
        const {members} = this.#context, {enclosingSessions = []} = members.settings, {signal} = this.#options;
        if (enclosingSessions.length === 0 || !this.#isHeld() || this.#hasCheckedEnclosing) return;
        this.#hasCheckedEnclosing = true;
        const problem = this.#refusal?.problem ?? {};
        for (const name of this.#names) {
            /** @type {{session: string}[]} */
            const holders = await inspectLock(members, name, signal).then((lock) => lock.holders, () => {
                signal?.throwIfAborted();
                return (problem.lock ?? name) === name ? problem.holders ?? [] : [];
            });
            if (holders.some(({session}) => enclosingSessions.includes(session))) throw deadlock(name, 'an enclosing gavel lock');
        }
    }

    async #mayUseOneRequest() {
        if (this.#run) return false;  // An orphaned run would use up an attempt, and the other hosts would skip its label.
        const {platform} = this.#context, {lockDelay, signal} = this.#options;
        // The default TTL depends on whether a worker can be started.
        const ttl = this.#options.ttl ?? (await unlessAborted(platform.channel(), signal)).ttl;
        return ttl + (lockDelay ?? 0) <= LONGEST_ORPHANED_HOLD;
    }

    // Only a rejected try names the holders, which a short timeout and the deadlock checks need. A client that has
    // had no response yet does not know the other members, so it could not resume the wait. A browser has too few
    // connections, and the members' CORS rules lack the header.
    #mayQueueAtOnce() {
        const {revision, takesTurns, settings} = this.#context.members;
        return this.#left() > REJECTION_TIME && !this.#nested && !settings.enclosingSessions?.length
            && revision > 0 && !takesTurns;
    }

    // Sends an acquire that opens its own session. Returns undefined if the acquire must continue with a separate
    // session.
    async #inOneRequest() {
        let opened;
        try {
            opened = await openByAcquire(this.#context, this.#options, this.#patience(this.#firstPatience()),
                                         this.#mayQueueAtOnce(), (terms) => this.#request(terms, '0s'));
        } catch (refusal) {
            this.#options.signal?.throwIfAborted();
            if (!(refusal instanceof GavelError)) throw refusal;
            this.#refusal = refusal;
            if (!['lock-held', 'stale-token'].includes(refusal.code)) throw refusal;
            await this.#refuseDeadlock();
            if (this.#isHeld() && this.#left() <= 0) throw await this.#failure();
            return undefined;
        }
        const {session, grant} = opened;
        if (grant) return this.#inOwnSession(session, () => this.#take(session, grant));
        this.#refusal = new GavelError('lock-held', 'the lock is held');
        this.#wasQueuedAtOnce = true;
        return this.#inOwnSession(session, () => this.#acquireIn(session));
    }

    /**
     * Closes the session unless it gets the lock. Returns undefined if there is time for another session.
     * @param {Session} session @param {() => Promise<Lock | undefined>} get
     */
    async #inOwnSession(session, get) {
        let lock;
        this.#token = 0;
        try {
            session.claim(this.#names, () => this.#interrupt.abort());
            lock = await get();
        } finally {
            if (!lock) await session.abandon(this.#job, this.#token);
        }
        if (!lock && this.#left() <= 0) throw await this.#failure();
        return lock;
    }

    /** @param {object} session */
    async #inSharedSession(session) {
        if (!(session instanceof Session)) throw new TypeError('session must be an object returned by session()');
        if (session.isOfOneLock) throw new TypeError('this session belongs to a single lock: use session()');
        session.claim(this.#names, () => this.#interrupt.abort());
        if (this.#run) session.hasRuns = true;
        let lock;
        try {
            lock = await this.#acquireIn(session);
        } catch (error) {
            await this.#withdraw(session);
            throw error;
        } finally {
            if (!lock) session.forget(this.#names);
        }
        if (!lock) throw new GavelError('session-not-found', `session ${session.id} has expired or was closed`);
        return lock;
    }

    /**
     * Returns undefined if the session is closed, has expired or can no longer be used.
     * @param {Session} session
     */
    async #acquireIn(session) {
        const {signal} = this.#options;
        let queues = this.#isHeld() || this.#mayHavePendingTry(), rest = 50;
        while (!session.isOver) {
            const keepsLimit = this.#isAtLimit() && this.#left() < REJECTION_TIME;
            try {
                const grant = await this.#sendAcquire(session, queues && !this.#nested);
                this.#refusal = undefined;
                if (this.#names.some((name) => session.wasReleased(name, grant.token))) {
                    await session.release(this.#names, grant.token);  // An earlier release may still arrive.
                    if (this.#left() > -LEAST_PATIENCE) continue;
                } else {
                    const lock = await this.#take(session, grant);
                    if (lock) return lock;
                }
            } catch (refusal) {
                signal?.throwIfAborted();
                if (refusal instanceof GavelError && (refusal.status || !keepsLimit)) this.#refusal = refusal;
                if (codeOf(refusal) === 'session-not-found') return undefined;
                if (!isRetryable(refusal)) throw refusal;
                await this.#refuseDeadlock();
                if (queues && !this.#interrupt.signal.aborted) {
                    // The next request must arrive before the waiter leaves the queue.
                    if (this.#wasQueued()) rest = 50;
                    await pause(Math.min(rest, this.#left(), this.#context.members.longestWait() / 4), signal);
                    rest = Math.min(2 * rest, 1000);
                }
            }
            if (this.#left() > 0) {
                if (!queues && this.#mayHavePendingTry() && !this.#options.session) break;
                queues = true;
            } else if (queues && this.#refusal && !this.#isAtLimit()) {
                // Neither a queue nor an outage produces a response, so a last try distinguishes them.
                queues = false;
            } else {
                throw await this.#failure();
            }
        }
        return undefined;
    }

    /**
     * Waits until the lease is fresh enough. Returns undefined if the session is gone or the time has run out.
     * @param {Session} session @param {Grant} grant
     */
    async #take(session, grant) {
        this.#token = grant.token;
        const {signal} = this.#options, end = Math.max(this.#end, performance.now() + LEAST_PATIENCE);
        while (!session.isFresh() && !session.isOver && performance.now() < end) await pause(50, signal);
        signal?.throwIfAborted();
        return session.isFresh() ? new Lock(this.#context, session, this.#names, grant, this.#options) : undefined;
    }

    #isHeld() {
        return this.#refusal?.code === 'lock-held';
    }

    #isAtLimit() {
        return this.#refusal?.code === 'limit-reached';
    }

    #wasQueued() {
        return (this.#wait?.took ?? 0) >= REJECTION_TIME;
    }

    // A stalled member may still execute an earlier try, which would remove the session from the queue.
    #mayHavePendingTry() {
        return (this.#try?.attempts ?? 0) > 1;
    }

    /**
     * A queued request asks for a long wait, because a wait that times out at the server loses its place in the queue.
     * @param {Session} session @param {boolean} queues @returns {Promise<Grant>}
     */
    async #sendAcquire(session, queues) {
        const {members} = this.#context, {signal} = this.#options;
        const request = this.#request(session, queues ? '10m' : '0s');
        if (!queues) {
            this.#try = request;
            const patience = this.#left() > 0 ? this.#patience(PATIENCE) : session.tidying().patience;
            const limit = Math.min(ATTEMPT, patience / members.count);
            return (await members.call(request, {patience, limit, signal})).json();
        }
        // Silence is normal in a queue, so a frozen member would go unnoticed. The keep-alives know one that responds.
        if (this.#wasQueued()) {
            request.prefers = members.directory.order.find(({url}) => session.isFresh() && url === session.servedBy);
            if (!request.prefers) members.directory.explore();
        }
        this.#wait = request;
        request.waits = true;
        request.isUrgent = this.#interrupt.signal.aborted;
        const interrupt = this.#interrupt = new AbortController();
        // Timers count whole milliseconds, and this one must not be early.
        const timer = after(this.#left() + 2, () => interrupt.abort());
        try {
            return (await members.attempt(request, members.longestWait(), signal, interrupt.signal)).json();
        } finally {
            clearTimeout(timer);
        }
    }

    /**
     * The request opens its own session if it is given only a name and a TTL.
     * @param {Session | {name: string, ttl: string}} session @param {string} wait
     */
    #request(session, wait) {
        const {shared, limit, lockDelay, metadata = {}} = this.#options;
        const wish = {mode: shared ? 'shared' : undefined, limit, ...this.#run};
        const body = session instanceof Session ? {session: session.id, metadata}
            : {session_name: session.name, lock_delay: lockDelay ? duration(lockDelay) : undefined, metadata};
        const leaveAfter = wait !== '0s' && session instanceof Session && this.#leaveAfter(session);
        const times = {wait, ...(leaveAfter && {leave_after: duration(leaveAfter)}),
                       ...(!(session instanceof Session) && {ttl: session.ttl})};
        if (this.#names.length === 1) {
            const target = `/v1/locks/${inPath(this.#names[0])}?${new URLSearchParams(times)}`;
            return withJson('PUT', target, {...body, ...wish});
        }
        return withJson('POST', '/v1/locks', {...body, locks: this.#names.map((name) => ({name, ...wish})), ...times});
    }

    /**
     * Returns how long the waiter keeps its place without an open request, or 0 for no limit.
     * @param {Session} session
     */
    #leaveAfter(session) {
        // A waiter that shares a browser's connections may have no request open for minutes.
        if (this.#context.members.takesTurns) return 0;
        // A request may be executed after it was withdrawn, and a shared session stays open.
        if (!session.isOfOneLock) return SHARED_LEAVE_AFTER;
        // A killed waiter must not be granted the lock, and a live one reconnects within this time. A member before
        // 0.4.0, which sends no fingerprint, would also drop a live waiter whose member has frozen.
        return this.#context.members.settings.fingerprint ? session.tidying().patience : 0;
    }

    /**
     * Leaves the queue with an acquire that does not wait. A delayed DELETE could release the next hold.
     * @param {Session} session
     */
    async #withdraw(session) {
        try {
            const answer = await this.#context.members.call(this.#request(session, '0s'), session.tidying());
            const {token} = answer.json();
            await session.release(this.#names, token, this.#job && !session.wasReleased(this.#job, token) ? NOT_STARTED : '');
        } catch (error) {
            if (!(error instanceof GavelError)) throw error;
        }
    }

    #left() {
        return this.#end - performance.now();
    }

    /** @param {number} most */
    #patience(most) {
        return Math.min(most, Math.max(this.#left(), LEAST_PATIENCE));
    }

    // Returns the error at the deadline. It is a timeout only if a member reported that the lock is held.
    async #failure() {
        const refusal = this.#refusal, waiting = `waiting for ${this.#names.join(', ')}`;
        const why = refusal?.message ?? 'no keep-alive was confirmed';
        if (this.#isHeld()) {
            return new LockTimeout('timed-out', `${waiting}: ${await this.#holders() || why}`);
        }
        return refusal instanceof Unavailable ? refusal : new Unavailable('unconfirmed', `${waiting}: ${why}`);
    }

    // Names the holders of the first lock that is held now. If the cluster does not respond, it uses the last error.
    async #holders() {
        const problem = this.#refusal?.problem ?? {}, end = performance.now() + 500;
        const refused = problem.lock ?? this.#names[0];
        /** @param {string} name @param {{session: string, session_name?: string}[]} holders */
        const text = (name, holders) => holders.length === 0 ? '' : `${name} is held by ${
            holders.slice(0, 3).map((each) => `${each.session} (${each.session_name ?? ''})`).join(', ')}`;
        try {
            for (const name of new Set([refused, ...this.#names])) {
                const {holders} = (await this.#context.members.call(
                    new Request('GET', `/v1/locks/${inPath(name)}`),
                    {patience: end - performance.now(), limit: 250})).json();
                if (holders.length > 0) return text(name, holders);
            }
            return '';
        } catch {
            return text(refused, problem.holders ?? []);
        }
    }
}

/** @param {string} name @param {string} holder */
function deadlock(name, holder) {
    return new GavelError('deadlock', `${name} is held by ${holder}, and locks are not reentrant`);
}

/** @param {unknown} refusal @returns {refusal is GavelError} */
function isRetryable(refusal) {
    return refusal instanceof Unavailable || ['lock-held', 'stale-token'].includes(codeOf(refusal));
}
