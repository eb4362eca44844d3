// Exactly-once writes with sequenced idempotency keys.

import {GavelError, Unavailable} from './errors.js';
import {PATIENCE} from './members.js';

/** @import {Answer, Members, Request} from './members.js' */
/** @typedef {{name: string, sequence: number}} ClientId */
/** @typedef {{patience?: number, limit?: number, signal?: AbortSignal}} Limits */

// The limit of one attempt to learn the outcome of an abandoned write. There is time for two.
const UNDO_ATTEMPT = 1500;

// Sends each write under a client id that has no other write open.
export class Sequencer {
    #members;
    #randomId;
    #clock;
    /** @type {ClientId[]} */
    #idle = [];

    /**
     * @param {Members} members @param {() => string} randomId
     * @param {() => number} clock It keeps running while the machine sleeps.
     */
    constructor(members, randomId, clock) {
        this.#members = members;
        this.#randomId = randomId;
        this.#clock = clock;
    }

    /**
     * As Members.call(), but the cluster executes the request at most once.
     * If the call ends with an unknown outcome, the request is repeated and `undo` gets its response.
     * @param {Request} request @param {Limits} limits @param {(answer: Answer) => Promise<unknown>} [undo]
     */
    async write(request, limits, undo) {
        const client = this.#idle.pop() ?? {name: this.#randomId(), sequence: 0};
        try {
            return await this.#send(client, request, limits);
        } catch (error) {
            const isRejected = error instanceof GavelError && ![0, 504].includes(error.status);
            if (undo && request.attempts > 0 && !isRejected) {
                await this.#members.call(request, {patience: 2 * UNDO_ATTEMPT, limit: UNDO_ATTEMPT}).then(undo, () => {});
            }
            throw error;
        } finally {
            this.#idle.push(client);
        }
    }

    /** @param {ClientId} client @param {Request} request @param {Limits} limits */
    async #send(client, request, {patience = PATIENCE, limit, signal}) {
        const end = performance.now() + patience;
        for (;;) {
            request.headers['Idempotency-Key'] = `gavel-seq.${client.name}.${++client.sequence}.${this.#members.revision}`;
            const began = performance.now(), beganWithSleep = this.#clock();
            try {
                return await this.#members.call(request, {patience: end - began, limit, signal});
            } catch (error) {
                if (!(error instanceof GavelError) || error.code !== 'idempotency-key-expired') throw error;
                const {code, detail, status, problem} = error;
                this.#members.revision = request.revision;
                const age = Math.max(performance.now() - began, this.#clock() - beganWithSleep);
                // The cluster remembers all writes of the last retained_ms, so a younger one did not run.
                if (2 * age >= (problem.retained_ms ?? 0)) {
                    throw new Unavailable('outcome-unknown', 'the cluster no longer remembers whether it executed the write',
                                          status, problem);
                }
                if (performance.now() >= end) throw new Unavailable(code, detail, status, problem);
            }
        }
    }
}
