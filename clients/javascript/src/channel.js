// A KeeperChannel carries orders from the program to the keeper, and events back.

import {ENDED} from './lease.js';

/** @import {KeeperEvent, Order} from './keeper.js' */

export class KeeperChannel {
    #post;
    #lastKey = 0;
    /** @type {Map<number, (event: KeeperEvent) => void>} */
    #listeners = new Map();

    /** `ttl` is the default for sessions. @param {(key: number, order: Order) => void} post @param {number} ttl */
    constructor(post, ttl = 15_000) {
        this.#post = post;
        this.ttl = ttl;
    }

    /**
     * Returns the function that sends the orders of one session.
     * @param {(event: KeeperEvent) => void} listener
     */
    connect(listener) {
        const key = ++this.#lastKey;
        this.#listeners.set(key, listener);
        return (/** @type {Order} */ order) => {
            if (order.do === 'drop') this.#listeners.delete(key);
            this.#post(key, order);
        };
    }

    /** @param {number} key @param {KeeperEvent} event */
    dispatch(key, event) {
        this.#listeners.get(key)?.(event);
    }

    // The worker has died, so its sessions will expire.
    fail() {
        this.#listeners.forEach((listener) => listener({is: 'over', why: ENDED, note: ''}));
    }
}
