// A client's life in the cluster, as the program sees it. The keeper keeps it alive.

import {GavelError} from './errors.js';
import {CLOSED, ENDED, JEOPARDY, LEFT, LOST, Lease, SHARES_MEMORY} from './lease.js';
import {ATTEMPT, Request, duration, inPath, withJson} from './members.js';
import {idlyAfter, pause, unlessAborted} from './waiting.js';

/** @import {SessionOptions} from '../index.js' */
/** @import {Context} from './client.js' */
/** @import {Held, News} from './keeper.js' */
/** @import {Keepers} from './keepers.js' */
/** @import {Lock} from './lock.js' */
/** @import {Answer} from './members.js' */
/** @import {Timer} from './waiting.js' */

const TIDY_PATIENCE = 2000;
// The time in which a page takes the messages that have piled up while it was blocked.
const CATCHING_UP = 100;

/**
 * @param {Context} context @param {SessionOptions} options @param {boolean} isOfOneLock
 * @param {number} patience
 */
export async function openSession(context, options, isOfOneLock, patience) {
    const {name, ttl, limits, start} = await prepare(context, options, isOfOneLock, patience);
    const request = withJson('POST', '/v1/sessions', {
        name, ttl, lock_delay: duration(options.lockDelay ?? 0), ends_with_locks: isOfOneLock});
    const {id} = (await context.sequencer.write(request, limits)).json();
    return start(id, request.took);
}

/**
 * Sends an acquire that opens its own session.
 * @param {Context} context @param {SessionOptions} options @param {number} patience
 * @param {(terms: {name: string, ttl: string}) => Request} acquire
 * @returns {Promise<{session: Session, token: number}>}
 */
export async function openByAcquire(context, options, patience, acquire) {
    const {name, ttl, limits, start} = await prepare(context, options, true, patience);
    const request = acquire({name, ttl});
    const sessionOf = (/** @type {Answer} */ grant) => start(grant.json().session, request.took);
    const grant = await context.sequencer.write(request, limits, (late) => sessionOf(late).close());
    return {session: sessionOf(grant), token: grant.json().token};
}

/**
 * Starts the lease of a session that is about to be opened. `start` takes its id, and keeps it alive.
 * @param {Context} context @param {SessionOptions} options @param {boolean} isOfOneLock
 * @param {number} patience
 */
async function prepare(context, {ttl, signal}, isOfOneLock, patience) {
    const {platform, members} = context;
    const keepers = await unlessAborted(platform.keepers(), signal);
    const lease = new Lease(ttl ?? keepers.ttl, () => [platform.now(), (context.clock ?? platform.clock)()]);
    lease.confirm(lease.now());  // A repeat gets the session of the first attempt.
    const limit = Math.max(Math.min(lease.attemptLimit, patience / members.count), 100);
    /** @param {string} id @param {number} roundTrip */
    const start = (id, roundTrip) => {
        if (lease.ttl < 5000) context.warn(`a TTL of ${lease.ttl} ms may expire during a leader election`);
        return new Session(context, keepers, id, lease, isOfOneLock, roundTrip);
    };
    return {name: platform.name().slice(-200), ttl: duration(lease.ttl), limits: {patience, limit, signal}, start};
}

export class Session {
    isOver = false;
    #context;
    #callOffBeacon;
    #wasInJeopardy = false;
    #roundTrip;  // Of its opening, and then of the last keep-alive.
    /** @type {Map<string, () => void>} Names whose acquire is under way, with what makes it ask again. */
    #wanted = new Map();
    /** @type {Map<string, Lock>} */
    #locks = new Map();
    /** @type {Map<string, number>} The highest tokens whose release may still be on its way. */
    #released = new Map();
    /** @type {Promise<boolean> | undefined} */
    #closing;
    /** @type {Timer | undefined} */
    #timer;

    /**
     * @param {Context} context @param {Keepers} keepers @param {string} id @param {Lease} lease
     * @param {boolean} isOfOneLock @param {number} roundTrip
     */
    constructor(context, keepers, id, lease, isOfOneLock, roundTrip) {
        this.#roundTrip = roundTrip;
        this.id = id;
        this.ttl = lease.ttl;
        this.lease = lease;
        this.#context = context;
        this.isOfOneLock = isOfOneLock;
        const {settings, present} = context.members;
        this.order = keepers.line((news) => this.#hear(news));
        this.order({do: 'keep', id, ttl: lease.ttl, cells: lease.cells, skew: this.#skew(), settings, present});
        this.#callOffBeacon = context.platform.postAtLeaving?.(settings, `/v1/sessions/${id}/end`, () => {
            this.#end(LEFT);
            this.#stop();
        });
        this.#watchLater();
    }

    close() {
        if (!this.#closing) {
            this.#closing = this.#tidy(new Request('DELETE', `/v1/sessions/${this.id}`))
                .then((wasThere) => wasThere !== false).finally(this.#callOffBeacon);
            this.#end(CLOSED);
            this.#stop();
        }
        return this.#closing;
    }

    // The lease may only seem old, because the worker's news has not been taken yet.
    mayBeBehind() {
        return !SHARES_MEMORY && !this.isOver && this.lease.age() >= LOST;
    }

    async catchUp() {
        if (this.mayBeBehind()) await pause(CATCHING_UP);
    }

    isFresh() {
        return !this.isOver && this.lease.age() < JEOPARDY;
    }

    /** @param {readonly string[]} names @param {() => void} askAgain */
    claim(names, askAgain) {
        const taken = names.find((name) => this.#wanted.has(name) || this.#locks.has(name));
        if (taken) throw new GavelError('already-held', `session ${this.id} already holds or is waiting for ${taken}`);
        for (const name of names) this.#wanted.set(name, askAgain);
    }

    /** @param {Lock} lock */
    adopt(lock) {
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
     * Of a shared session. The token keeps a late request off the next hold. False: one was not held.
     * @param {readonly string[]} names @param {number} token
     */
    async release(names, token) {
        const outcomes = await Promise.all(names.map(async (name) => {
            if (!this.wasReleased(name, token)) this.#released.set(name, token);
            const target = `/v1/locks/${inPath(name)}?session=${this.id}&token=${token}`;
            const wasHeld = await this.#tidy(new Request('DELETE', target));
            // An acquire that is under way may yet be answered with this token.
            if (wasHeld !== undefined && this.#released.get(name) === token && !this.#wanted.has(name)) {
                this.#released.delete(name);
            }
            return wasHeld;
        }));
        return !outcomes.includes(false);
    }

    // The time for a release. A new connection takes four round trips.
    tidying() {
        const limit = Math.min(Math.max(TIDY_PATIENCE / 3, 5 * this.#roundTrip), ATTEMPT);
        return {patience: 3 * limit, limit};
    }

    /**
     * Undefined: no member has answered. False: the first attempt found nothing to let go of.
     * @param {Request} request
     */
    async #tidy(request) {
        try {
            await this.#context.members.call(request, this.tidying());
            return true;
        } catch (error) {
            if (error instanceof GavelError && [404, 409].includes(error.status)) return request.attempts > 1;
            this.#context.warn(`DELETE ${request.target} failed; a later keep-alive or session expiry will clean up: ${error}`);
            return undefined;
        }
    }

    /** @param {News} news */
    #hear(news) {
        if (news.is === 'over') {
            this.#end(ENDED);
        } else if (news.is === 'lost') {
            const lock = this.#locks.get(news.name);
            if (lock?.token === news.token) lock.lose(news.why);
        } else {
            if (!SHARES_MEMORY) this.lease.confirm(news.sent);
            this.#roundTrip = news.took;
            this.#context.members.noteRoundTrip(news.took);
            news.held.forEach((held) => this.#account(held));
        }
    }

    /** @param {Held} held */
    #account({name, token}) {
        const askAgain = this.#wanted.get(name);
        if (askAgain) askAgain();  // The member at which it waits may be frozen.
        // A request that was given up may yet be executed.
        else if (!this.#locks.has(name) && !this.isOfOneLock) void this.release([name], token);
    }

    /** @param {number} why */
    #end(why) {
        this.isOver = true;
        this.#locks.forEach((lock) => lock.lose(why));
        this.#wanted.forEach((askAgain) => askAgain());
    }

    #stop() {
        clearTimeout(this.#timer);
        this.#timer = undefined;
        // The keeper still has to end a program that goes on working under a lock of this session.
        if (![...this.#locks.values()].some((lock) => lock.mayExit())) this.order({do: 'drop'});
    }

    // A lock has been released, so the keeper may have nothing left to do.
    settle() {
        if (this.#closing) this.#stop();
    }

    #skew() {
        const {clock, platform} = this.#context;
        return clock ? clock() - platform.clock() : 0;
    }

    // Timers stand still while the machine sleeps, so it looks every second.
    #watchLater() {
        const ahead = [JEOPARDY, LOST].map((mark) => this.lease.timeUntil(mark)).filter((ms) => ms > 0);
        this.#timer = idlyAfter(Math.min(1000, ...ahead), () => this.#watch());
    }

    async #watch() {
        await this.catchUp();
        if (this.isOver) return;
        this.#watchLater();
        if (this.#context.clock) this.order({do: 'skew', skew: this.#skew()});
        const isInJeopardy = !this.isFresh(), isNews = isInJeopardy && !this.#wasInJeopardy;
        this.#wasInJeopardy = isInJeopardy;
        if (isInJeopardy) this.#locks.forEach((lock) => lock.judge());
        if (isNews && this.#locks.size > 0) {
            this.#context.warn(`session ${this.id} may expire: keep-alives are not being confirmed`);
        }
    }
}
