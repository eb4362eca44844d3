// The program's end of the line to the keeper.

/** @import {News, Order} from './keeper.js' */

export class Keepers {
    #post;
    #lastKey = 0;
    /** @type {Map<number, (news: News) => void>} */
    #listeners = new Map();

    /** @param {(key: number, order: Order) => void} post @param {number} ttl The default. */
    constructor(post, ttl = 15_000) {
        this.#post = post;
        this.ttl = ttl;
    }

    /** Gives the function that sends the orders of one session. @param {(news: News) => void} listener */
    line(listener) {
        const key = ++this.#lastKey;
        this.#listeners.set(key, listener);
        return (/** @type {Order} */ order) => {
            if (order.do === 'drop') this.#listeners.delete(key);
            this.#post(key, order);
        };
    }

    /** @param {number} key @param {News} news */
    hear(key, news) {
        this.#listeners.get(key)?.(news);
    }

    // The worker has died, so its sessions will lapse.
    fail() {
        this.#listeners.forEach((listener) => listener({is: 'over'}));
    }
}
