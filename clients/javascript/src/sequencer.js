// Sequenced idempotency keys make each write execute exactly once.

import {GavelError, Unavailable} from './errors.js';
import {PATIENCE} from './members.js';

/** @import {MemberResponse, Members, Request} from './members.js' */
/** @typedef {{name: string, sequence: number}} ClientId */
/** @typedef {{patience?: number, limit?: number, signal?: AbortSignal}} Limits */

// This limits one attempt to learn the outcome of an abandoned write. There is time for two.
const UNDO_ATTEMPT = 1500;
const EXPIRED = 'idempotency-key-expired';
const REUSED = 'idempotency-key-reused';

// Sends each write under a client id that has no other write in flight.
export class Sequencer {
    #members;
    #randomId;
    #clock;
    /** @type {ClientId[]} */
    #idle = [];

    /**
     * @param {Members} members @param {() => string} randomId
     * @param {() => number} clock It advances while the machine is suspended.
     */
    constructor(members, randomId, clock) {
        this.#members = members;
        this.#randomId = randomId;
        this.#clock = clock;
    }

    /**
     * Works like Members.call(), but the cluster executes the request at most once. If the call fails after an attempt
     * that may have been executed, it is retried and `undo` gets the response.
     * @param {Request} request @param {Limits} limits @param {(answer: MemberResponse) => Promise<unknown>} [undo]
     */
    async write(request, limits, undo) {
        const client = this.#idle.pop() ?? this.#newId();
        try {
            return await this.#send(client, request, limits);
        } catch (error) {
            const isFinal = error instanceof GavelError && error.status !== 0 && !(error instanceof Unavailable);
            if (undo && request.attempts > request.rejections && !isFinal) {
                await this.#members.call(request, {patience: 2 * UNDO_ATTEMPT, limit: UNDO_ATTEMPT}).then(undo, () => {});
            }
            throw error;
        } finally {
            this.#idle.push(client);
        }
    }

    /** @returns {ClientId} */
    #newId() {
        return {name: this.#randomId(), sequence: 0};
    }

    /** Discards an id that a clone of this process may be using. @param {ClientId} client */
    #replace(client) {
        Object.assign(client, this.#newId());
    }

    /** @param {ClientId} client @param {Request} request @param {Limits} limits */
    async #send(client, request, {patience = PATIENCE, limit, signal}) {
        const end = performance.now() + patience;
        for (;;) {
            request.headers['Idempotency-Key'] =
                `gavel-seq.${client.name}.${++client.sequence}.${this.#members.revision}.${this.#randomId()}`;
            const began = performance.now(), beganWithSleep = this.#clock();
            try {
                return await this.#members.call(request, {patience: end - began, limit, signal});
            } catch (error) {
                if (!(error instanceof GavelError) || ![EXPIRED, REUSED].includes(error.code)) throw error;
                const {code, detail, status, problem} = error;
                this.#members.revision = request.revision;
                const age = Math.max(performance.now() - began, this.#clock() - beganWithSleep);
                const isUnknown = code === REUSED
                    // The key was used by a clone, or by an unanswered attempt that a proxy rewrote.
                    ? request.attempts > request.rejections
                    // The cluster remembers all writes of the last retained_ms, so a younger one did not run.
                    : 2 * age >= (problem.retained_ms ?? 0);
                if (code === REUSED || isUnknown) this.#replace(client);
                if (isUnknown) {
                    throw new Unavailable('outcome-unknown',
                        'the write may have been applied, but the cluster no longer has its result',
                                          status, problem);
                }
                request.rejections = request.attempts;
                if (performance.now() >= end) throw new Unavailable(code, detail, status, problem);
            }
        }
    }
}
