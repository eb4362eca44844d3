// This module provides exactly-once writes with sequenced idempotency keys.

/** @typedef {{name: string, sequence: number}} ClientId */
/** @typedef {{client: ClientId, text: string, began: number[]}} Key */

const randomId = () => [...crypto.getRandomValues(new Uint8Array(12))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

// The first clock may stop while the machine sleeps, and the second may be set back.
const clocks = () => [performance.now(), Date.now()];

// Gives each write a key under a client id that has no other write open.
export class Sequencer {
    #revision = 0;
    /** @type {ClientId[]} */
    #idle = [];

    /** @param {number} revision The `Gavel-Revision` of a response. */
    observe(revision) {
        if (revision > this.#revision) this.#revision = revision;
    }

    /** Call it just before the first attempt of a write. @returns {Key} */
    open() {
        const client = this.#idle.pop() ?? {name: randomId(), sequence: 0};
        return {client, text: `gavel-seq.${client.name}.${++client.sequence}.${this.#revision}`, began: clocks()};
    }

    /** The key will not be sent again. @param {Key} key */
    close(key) {
        this.#idle.push(key.client);
    }

    /**
     * Handles `idempotency-key-expired`. Returns the key with which to send the write again, or null if it may have been executed.
     * @param {Key} key @param {{revision: number, retainedMs: number}} problem
     */
    renew(key, {revision, retainedMs}) {
        this.#revision = revision;
        const age = Math.max(...clocks().map((now, at) => now - key.began[at]));
        if (2 * age >= retainedMs) return null;
        this.close(key);
        return this.open();
    }
}

export const sequencer = new Sequencer();
