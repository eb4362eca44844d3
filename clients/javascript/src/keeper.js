// The keeper sends keep-alives and detects lost locks. It runs in a worker, so a blocked program does not stop it.

import {batching} from './batching.js';
import {GavelError, Unavailable} from './errors.js';
import {ASKED, ENDED, LEASE_EXPIRED, LOST, Lease, OVERDUE, REVOKED, exitMessage} from './lease.js';
import {Members, Request} from './members.js';
import {SignIn} from './sign_in.js';
import {after, pause, unlessAborted} from './waiting.js';

/** @import {Endpoint} from './endpoints.js' */
/** @import {Stamp} from './lease.js' */
/** @import {Knowledge} from './members.js' */
/** @import {Basics, Settings} from './platform.js' */
/** @import {Timer} from './waiting.js' */

/**
 * @typedef {{name: string, token: number}} Held
 * @typedef {{names: readonly string[], token: number, subject: string, endsAt: number, exits: boolean,
 *            why: Int32Array}} Hold
 * @typedef {{do: 'keep', id: string, ttl: number, cells: ArrayBufferLike, skew: number, settings: Settings}} Keep
 * @typedef {Keep | {do: 'skew', skew: number} | {do: 'hold', hold: Hold} | {do: 'drop'} | {do: 'learn', knowledge: Knowledge}
 *           | {do: 'lose', name: string, why: number} | {do: 'forget', name: string}} Order
 * @typedef {{is: 'confirmed', sent: Stamp, took: number, held: Held[], servedBy?: string}
 *           | {is: 'over', why: number, note: string}
 *           | {is: 'lost', name: string, token: number, why: number} | {is: 'learnt', knowledge: Knowledge}} KeeperEvent
 */

// Keep-alives are sent early by up to this fraction of the TTL, so that those of many sessions share a batch.
const ALIGNMENT = 1 / 60, LONGEST_ALIGNMENT = 250;
// Without batches, a client sends this many keep-alives at a time, or one for so many sessions if that is more.
const LEAST_POOL = 16, SESSIONS_PER_CONNECTION = 50;
// The next attempt begins when one has had no response for this fraction of the TTL, so six begin before a loss.
const STAGGER = 1 / 15, LONGEST_STAGGER = 2000;
// A process that does not exit when it is interrupted is killed after this fraction of the TTL.
const EXITING = 1 / 20, LONGEST_EXITING = 500;

/**
 * Returns the function that receives orders. A key identifies each session, because ids repeat between clusters.
 * @param {Basics} basics @param {(key: number, event: KeeperEvent) => void} emit
 * @returns {(key: number, order: Order) => void}
 */
export function keeper(basics, emit) {
    /** @type {Map<number, KeptSession>} */
    const sessions = new Map();
    /** @type {Map<number | undefined, Pool>} The key is the ID of the client. */
    const pools = new Map();
    return (key, order) => {
        if (order.do === 'keep') {
            const pool = pools.get(order.settings.clientId) ?? new Pool(basics, order.settings);
            pools.set(order.settings.clientId, pool);
            pool.sessions++;
            sessions.set(key, new KeptSession(basics, order, (event) => emit(key, event), pool));
        }
        const session = sessions.get(key);
        session?.handle(order);
        if (order.do !== 'drop' || !session) return;
        sessions.delete(key);
        if (--session.pool.sessions > 0) return;
        pools.delete(session.pool.members.settings.clientId);
        session.pool.members.close();
    };
}

// The sessions of one client share a Pool: its connections, its access token and its knowledge of the cluster.
class Pool {
    sessions = 0;
    #running = 0;
    /** @type {((value?: unknown) => void)[]} */
    #queue = [];
    /** @type {Map<number, Promise<unknown>>} */
    #alarms = new Map();
    #basics;
    #transport;

    /** @param {Basics} basics @param {Settings} settings */
    constructor(basics, settings) {
        this.#basics = basics;
        const transport = this.#transport = batching(basics.transport(settings));
        const signIn = transport.jwt && new SignIn(settings, transport.jwt, () => [basics.now(), basics.clock()]);
        this.members = new Members(settings, transport, signIn);
    }

    /** Sessions that wait for the same time share one timer, and so continue together. @param {number} time */
    until(time) {
        const alarm = this.#alarms.get(time) ?? pause(time - this.#basics.now()).then(() => this.#alarms.delete(time));
        this.#alarms.set(time, alarm);
        return alarm;
    }

    /** @template T @param {() => Promise<T>} work */
    async run(work) {
        const hasCapacity = this.#transport.batches(this.members.directory.order[0])
            || this.#running < Math.max(LEAST_POOL, this.sessions / SESSIONS_PER_CONNECTION);
        if (hasCapacity) this.#running++;
        else await new Promise((resolve) => this.#queue.push(resolve));
        try {
            return await work();
        } finally {
            const next = this.#queue.shift();
            if (next) next();
            else this.#running--;
        }
    }
}

class KeptSession {
    #basics;
    #emit;
    #id;
    #lease;
    #skew;  // A custom clock is this far ahead. The function itself cannot be sent to a worker.
    #overBy = 0;  // Once the cluster has refused a keep-alive, this is the reason.
    #roundTrip = 0;
    #keeping = new AbortController();
    /** @type {Map<string, Hold & {isLost?: boolean, killsAt?: number}>} The key is the first name of the hold. */
    #holds = new Map();
    /** @type {Timer | undefined} */
    #timer;
    #share = (/** @type {Knowledge} */ knowledge) => this.#emit({is: 'learnt', knowledge});

    /** @param {Basics} basics @param {Keep} order @param {(event: KeeperEvent) => void} emit @param {Pool} pool */
    constructor(basics, order, emit, pool) {
        this.#basics = basics;
        this.#emit = emit;
        this.#id = order.id;
        this.#skew = order.skew;
        this.#lease = new Lease(order.ttl, () => [basics.now(), basics.clock() + this.#skew], order.cells);
        this.pool = pool;
        pool.members.listeners.add(this.#share);
        this.#keepAlive().catch((error) => {
            if (!this.#keeping.signal.aborted) throw error;
        });
    }

    /** @param {Order} order */
    handle(order) {
        if (order.do === 'skew') this.#skew = order.skew;
        if (order.do === 'learn') this.pool.members.adopt(order.knowledge);
        if (order.do === 'hold') this.#holds.set(order.hold.names[0], {...order.hold});
        if (order.do === 'lose') this.#lose(order.name, order.why);
        if (order.do === 'forget') this.#holds.delete(order.name);
        if (order.do === 'drop') {
            this.pool.members.listeners.delete(this.#share);
            this.#holds.clear();
            this.#keeping.abort();
        }
        this.#checkDeadlines();
    }

    async #keepAlive() {
        const {signal} = this.#keeping;
        while (!this.#overBy) {
            // A timer does not advance while the machine is suspended.
            const due = this.#dueAt(), now = this.#basics.now();
            if (due > now) await unlessAborted(this.pool.until(Math.min(due, 1000 * Math.floor(now / 1000 + 1))), signal);
            else if (!await this.pool.run(() => this.#renewOrMoveOn())) await pause(Math.min(this.#lease.ttl / 60, 500), signal);
        }
    }

    #dueAt() {
        const step = Math.min(ALIGNMENT * this.#lease.ttl, LONGEST_ALIGNMENT);
        return step * Math.floor((this.#lease.timeUntilDue() + this.#basics.now()) / step);
    }

    // Resolves to false after a failure. An attempt that takes long stays open beside the next one, because only the
    // link may be slow.
    async #renewOrMoveOn() {
        if (this.#overBy || this.#dueAt() > this.#basics.now()) return true;
        const {members} = this.pool, [endpoint] = members.directory.order;
        const request = new Request('POST', `/v1/sessions/${this.#id}/keepalive`);
        request.mayShare = true;
        const stagger = Math.max(Math.min(STAGGER * this.#lease.ttl, LONGEST_STAGGER), 2 * this.#roundTrip);
        let timer;
        const slow = new Promise((resolve) => timer = after(stagger, () => {
            if (this.#lease.timeUntilDue() <= 0) members.leave(endpoint, request);
            resolve(true);
        }));
        try {
            return await Promise.race([this.#renew(request, endpoint), slow]);
        } finally {
            clearTimeout(timer);
        }
    }

    /** @param {Request} request @param {Endpoint} endpoint */
    async #renew(request, endpoint) {
        const {members} = this.pool, sent = this.#lease.now();
        let answer;
        try {
            answer = (await members.attempt(request, this.#lease.attemptLimit, this.#keeping.signal)).json();
        } catch (error) {
            if (!(error instanceof GavelError) || error instanceof Unavailable) return false;
            if (error.code === 'session-not-found') this.#end(error.problem.asked_to_let_go);
            else members.directory.demote(endpoint);
            return false;
        }
        this.#checkDeadlines();  // An unobserved loss still counts.
        const {held = [], revision} = answer;
        if (answer.held) this.#reconcile(held, revision);
        this.#lease.confirm(sent);
        this.#roundTrip = this.#basics.now() - sent[0];
        this.#emit({is: 'confirmed', sent, took: this.#roundTrip, held, servedBy: request.servedBy?.url});
        this.#checkDeadlines();
        return true;
    }

    /** @param {{author?: string, identity?: string, reason?: string}} [asked] */
    #end(asked) {
        if (this.#overBy) return;
        const {author, identity, reason} = asked ?? {};
        const who = author && identity && author !== identity ? `${author} (${identity})` : author || identity;
        const note = `${who ? ` by ${who}` : ''}${reason ? `: ${reason}` : ''}`;
        this.#lease.annotate(note);
        this.#overBy = asked ? ASKED : ENDED;
        // This event comes first, because it carries the note to a page that shares no memory.
        this.#emit({is: 'over', why: this.#overBy, note});
        this.#checkDeadlines();
    }

    /**
     * The revision is checked because a lagging member may not know of a grant yet.
     * @param {Held[]} held @param {number} revision
     */
    #reconcile(held, revision) {
        const tokens = new Map(held.map(({name, token}) => [name, token]));
        for (const [first, {names, token}] of this.#holds) {
            const isGone = names.some((name) => tokens.get(name) !== token);
            if (isGone && revision >= token) this.#lose(first, REVOKED);
        }
    }

    // Handles the deadlines that have passed, and schedules the next check.
    #checkDeadlines() {
        const now = this.#basics.now(), left = this.#lease.timeUntil(LOST);
        let next = left > 0 ? Math.min(left, 1000) : 1000;
        for (const [name, hold] of this.#holds) {
            if (this.#overBy) this.#lose(name, this.#overBy);
            if (left <= 0) this.#lose(name, LEASE_EXPIRED);
            if (now >= hold.endsAt) {
                hold.endsAt = Infinity;
                this.#lose(name, OVERDUE);
                this.#keeping.abort();  // The session must expire even if the program hangs.
            }
            const killsAt = hold.killsAt ?? Infinity;
            if (now >= killsAt) {
                this.#basics.kill?.(exitMessage(hold.subject, this.#lease.describe(Atomics.load(hold.why, 0))),
                                    Math.min(EXITING * this.#lease.ttl, LONGEST_EXITING));
            }
            next = Math.min(next, hold.endsAt - now, killsAt - now);
        }
        clearTimeout(this.#timer);
        if (this.#holds.size > 0) this.#timer = after(next, () => this.#checkDeadlines());
    }

    /** @param {string} name @param {number} why */
    #lose(name, why) {
        const hold = this.#holds.get(name);
        if (!hold || hold.isLost) return;
        hold.isLost = true;
        if (hold.exits) hold.killsAt = this.#basics.now() + this.#lease.grace(why);
        Atomics.compareExchange(hold.why, 0, 0, why);
        this.#emit({is: 'lost', name, token: hold.token, why});
    }
}
