// Keeps sessions alive and judges their locks. It runs in a worker, so a blocked program changes nothing.

import {codeOf} from './errors.js';
import {DUE, ENDED, LAPSED, LOST, Lease, OVERDUE, TAKEN} from './lease.js';
import {Members, Request} from './members.js';
import {after, pause} from './waiting.js';

/** @import {Stamp} from './lease.js' */
/** @import {Basics, Settings} from './platform.js' */
/** @import {Timer} from './waiting.js' */

/**
 * @typedef {{name: string, token: number}} Held
 * @typedef {{names: readonly string[], token: number, endsAt: number, exits: boolean, why: Int32Array}} Hold
 * @typedef {{do: 'keep', id: string, ttl: number, cells: BigInt64Array, skew: number, settings: Settings,
 *            present: number}} Keep
 * @typedef {Keep | {do: 'skew', skew: number} | {do: 'hold', hold: Hold} | {do: 'drop'}
 *           | {do: 'lose', name: string, why: number} | {do: 'forget', name: string}} Order
 * @typedef {{is: 'confirmed', sent: Stamp, took: number, held: Held[]} | {is: 'over'}
 *           | {is: 'lost', name: string, token: number, why: number}} News
 */

/**
 * Gives the function that takes orders. A key stands for a session: ids repeat between clusters.
 * @param {Basics} basics @param {(key: number, news: News) => void} tell
 * @returns {(key: number, order: Order) => void}
 */
export function keeper(basics, tell) {
    /** @type {Map<number, Kept>} */
    const sessions = new Map();
    return (key, order) => {
        if (order.do === 'keep') sessions.set(key, new Kept(basics, order, (news) => tell(key, news)));
        sessions.get(key)?.obey(order);
        if (order.do === 'drop') sessions.delete(key);
    };
}

class Kept {
    #basics;
    #tell;
    #id;
    #lease;
    #members;
    #skew;  // How far a clock that was handed in is ahead. A function cannot come to a worker.
    #isOver = false;
    #keeping = new AbortController();
    /** @type {Map<string, Hold & {isLost?: boolean, killsAt?: number}>} By the first of their names. */
    #holds = new Map();
    /** @type {Timer | undefined} */
    #timer;

    /** @param {Basics} basics @param {Keep} order @param {(news: News) => void} tell */
    constructor(basics, order, tell) {
        this.#basics = basics;
        this.#tell = tell;
        this.#id = order.id;
        this.#skew = order.skew;
        this.#lease = new Lease(order.ttl, () => [basics.now(), basics.clock() + this.#skew], order.cells);
        this.#members = new Members(order.settings, basics.transport(order.settings));
        this.#members.present = order.present;
        this.#keepAlive().catch((error) => {
            if (!this.#keeping.signal.aborted) throw error;
        }).finally(() => this.#members.close());
    }

    /** @param {Order} order */
    obey(order) {
        if (order.do === 'skew') this.#skew = order.skew;
        if (order.do === 'hold') this.#holds.set(order.hold.names[0], {...order.hold});
        if (order.do === 'lose') this.#lose(order.name, order.why);
        if (order.do === 'forget') this.#holds.delete(order.name);
        if (order.do === 'drop') {
            this.#holds.clear();
            this.#keeping.abort();
        }
        this.#judge();
    }

    async #keepAlive() {
        const {signal} = this.#keeping;
        while (!this.#isOver) {
            // A pause does not count the time that the machine sleeps.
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
            answer = (await this.#members.attempt(request, this.#lease.attemptLimit, this.#keeping.signal)).json();
        } catch (error) {
            if (codeOf(error) === 'session-not-found') {
                this.#isOver = true;
                this.#judge();
                this.#tell({is: 'over'});
            }
            return false;
        }
        this.#judge();  // A loss that nobody saw still counts.
        if (answer.held && answer.held.length === answer.held_count) this.#compare(answer.held, answer.revision);
        this.#lease.confirm(sent);
        this.#tell({is: 'confirmed', sent, took: this.#lease.now()[0] - sent[0], held: answer.held ?? []});
        this.#judge();
        return true;
    }

    /** @param {Held[]} held @param {number} revision A member that lags may not know of a grant yet. */
    #compare(held, revision) {
        const tokens = new Map(held.map(({name, token}) => [name, token]));
        for (const [first, {names, token}] of this.#holds) {
            if (revision >= token && names.some((name) => tokens.get(name) !== token)) this.#lose(first, TAKEN);
        }
    }

    // Does what is due, and comes again when more is.
    #judge() {
        const now = this.#basics.now(), left = this.#lease.timeUntil(LOST);
        let next = left > 0 ? Math.min(left, 1000) : 1000;
        for (const [name, hold] of this.#holds) {
            if (this.#isOver) this.#lose(name, ENDED);
            if (left <= 0) this.#lose(name, LAPSED);
            if (now >= hold.endsAt) {
                hold.endsAt = Infinity;
                this.#lose(name, OVERDUE);
                this.#keeping.abort();  // The session lapses, though a program that hangs never closes it.
            }
            const killsAt = hold.killsAt ?? Infinity;
            if (now >= killsAt) this.#basics.kill?.();
            next = Math.min(next, hold.endsAt - now, killsAt - now);
        }
        clearTimeout(this.#timer);
        if (this.#holds.size > 0) this.#timer = after(next, () => this.#judge());
    }

    /** @param {string} name @param {number} why */
    #lose(name, why) {
        const hold = this.#holds.get(name);
        if (!hold || hold.isLost) return;
        hold.isLost = true;
        if (hold.exits) hold.killsAt = this.#basics.now() + this.#lease.grace();
        Atomics.compareExchange(hold.why, 0, 0, why);
        this.#tell({is: 'lost', name, token: hold.token, why});
    }
}
