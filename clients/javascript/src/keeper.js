// The keeper sends keep-alives and detects lost locks. It runs in a worker, so a blocked program does not stop it.

import {codeOf} from './errors.js';
import {DUE, ENDED, LEASE_EXPIRED, LOST, Lease, OVERDUE, REVOKED} from './lease.js';
import {Members, Request} from './members.js';
import {SignIn} from './sign_in.js';
import {compareNames} from './values.js';
import {after, pause} from './waiting.js';

/** @import {Stamp} from './lease.js' */
/** @import {Basics, Settings} from './platform.js' */
/** @import {Timer} from './waiting.js' */

/**
 * @typedef {{name: string, token: number}} Held
 * @typedef {{names: readonly string[], token: number, endsAt: number, exits: boolean, why: Int32Array}} Hold
 * @typedef {{do: 'keep', id: string, ttl: number, cells: BigInt64Array, skew: number, settings: Settings,
 *            current: number}} Keep
 * @typedef {Keep | {do: 'skew', skew: number} | {do: 'hold', hold: Hold} | {do: 'drop'}
 *           | {do: 'lose', name: string, why: number} | {do: 'forget', name: string}} Order
 * @typedef {{is: 'confirmed', sent: Stamp, took: number, held: Held[], isCut: boolean} | {is: 'over'}
 *           | {is: 'lost', name: string, token: number, why: number}} KeeperEvent
 */

/**
 * Returns the function that receives orders. A key identifies each session, because ids repeat between clusters.
 * @param {Basics} basics @param {(key: number, event: KeeperEvent) => void} emit
 * @returns {(key: number, order: Order) => void}
 */
export function keeper(basics, emit) {
    /** @type {Map<number, KeptSession>} */
    const sessions = new Map();
    return (key, order) => {
        if (order.do === 'keep') {
            const signIn = sharedSignIn(sessions.values(), order.settings);
            sessions.set(key, new KeptSession(basics, order, (event) => emit(key, event), signIn));
        }
        sessions.get(key)?.handle(order);
        if (order.do === 'drop') sessions.delete(key);
    };
}

/**
 * The sessions of one client share their access token, so that they do not each renew it.
 * @param {Iterable<KeptSession>} sessions @param {Settings} settings
 */
function sharedSignIn(sessions, {signInId}) {
    for (const {members} of signInId ? sessions : []) {
        if (members.settings.signInId === signInId) return members.signIn;
    }
    return undefined;
}

class KeptSession {
    #basics;
    #emit;
    #id;
    #lease;
    #skew;  // A custom clock is this far ahead. The function itself cannot be sent to a worker.
    #isOver = false;
    #keeping = new AbortController();
    /** @type {Map<string, Hold & {isLost?: boolean, killsAt?: number}>} The key is the first name of the hold. */
    #holds = new Map();
    /** @type {Timer | undefined} */
    #timer;

    /** @param {Basics} basics @param {Keep} order @param {(event: KeeperEvent) => void} emit @param {SignIn} [signIn] */
    constructor(basics, order, emit, signIn) {
        this.#basics = basics;
        this.#emit = emit;
        this.#id = order.id;
        this.#skew = order.skew;
        this.#lease = new Lease(order.ttl, () => [basics.now(), basics.clock() + this.#skew], order.cells);
        const transport = basics.transport(order.settings);
        signIn ??= transport.jwt && new SignIn(order.settings, transport.jwt, () => [basics.now(), basics.clock()]);
        this.members = new Members(order.settings, transport, signIn);
        this.members.current = order.current;
        this.#keepAlive().catch((error) => {
            if (!this.#keeping.signal.aborted) throw error;
        }).finally(() => this.members.close());
    }

    /** @param {Order} order */
    handle(order) {
        if (order.do === 'skew') this.#skew = order.skew;
        if (order.do === 'hold') this.#holds.set(order.hold.names[0], {...order.hold});
        if (order.do === 'lose') this.#lose(order.name, order.why);
        if (order.do === 'forget') this.#holds.delete(order.name);
        if (order.do === 'drop') {
            this.#holds.clear();
            this.#keeping.abort();
        }
        this.#checkDeadlines();
    }

    async #keepAlive() {
        const {signal} = this.#keeping;
        while (!this.#isOver) {
            // A timer does not advance while the machine is suspended.
            const due = this.#lease.timeUntil(DUE);
            if (due > 0) await pause(Math.min(due, 1000), signal);
            else if (!await this.#renew()) await pause(Math.min(this.#lease.ttl / 60, 500), signal);
        }
    }

    async #renew() {
        const sent = this.#lease.now();
        let answer;
        try {
            const request = new Request('POST', `/v1/sessions/${this.#id}/keepalive`);
            answer = (await this.members.attempt(request, this.#lease.attemptLimit, this.#keeping.signal)).json();
        } catch (error) {
            if (codeOf(error) === 'session-not-found') {
                this.#isOver = true;
                this.#checkDeadlines();
                this.#emit({is: 'over'});
            }
            return false;
        }
        this.#checkDeadlines();  // An unobserved loss still counts.
        const {held = [], held_count: count = 0, revision} = answer, isCut = held.length < count;
        if (answer.held) this.#reconcile(held, isCut, revision);
        this.#lease.confirm(sent);
        this.#emit({is: 'confirmed', sent, took: this.#lease.now()[0] - sent[0], held, isCut});
        this.#checkDeadlines();
        return true;
    }

    /**
     * The revision is checked because a lagging member may not know of a grant yet. The list is sorted, so one that is
     * cut still covers the names up to its last.
     * @param {Held[]} held @param {boolean} isCut @param {number} revision
     */
    #reconcile(held, isCut, revision) {
        const isCovered = (/** @type {string} */ name) => !isCut || compareNames(name, held.at(-1)?.name ?? '') <= 0;
        const tokens = new Map(held.map(({name, token}) => [name, token]));
        for (const [first, {names, token}] of this.#holds) {
            const isGone = names.some((name) => tokens.get(name) !== token && isCovered(name));
            if (isGone && revision >= token) this.#lose(first, REVOKED);
        }
    }

    // Handles the deadlines that have passed, and schedules the next check.
    #checkDeadlines() {
        const now = this.#basics.now(), left = this.#lease.timeUntil(LOST);
        let next = left > 0 ? Math.min(left, 1000) : 1000;
        for (const [name, hold] of this.#holds) {
            if (this.#isOver) this.#lose(name, ENDED);
            if (left <= 0) this.#lose(name, LEASE_EXPIRED);
            if (now >= hold.endsAt) {
                hold.endsAt = Infinity;
                this.#lose(name, OVERDUE);
                this.#keeping.abort();  // The session must expire even if the program hangs.
            }
            const killsAt = hold.killsAt ?? Infinity;
            if (now >= killsAt) this.#basics.kill?.();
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
        if (hold.exits) hold.killsAt = this.#basics.now() + this.#lease.grace();
        Atomics.compareExchange(hold.why, 0, 0, why);
        this.#emit({is: 'lost', name, token: hold.token, why});
    }
}
