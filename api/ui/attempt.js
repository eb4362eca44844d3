// An Attempt applies one write at most once, however often its button is pressed.

import {asProblem, token, writeMs} from './api.js';
import {h} from './dom.js';
import {noLeader} from './pulse.js';
import {sequencer} from './sequencer.js';
import {clearOutcome} from './signals.js';

/** @import {Problem} from './api.js' */
/** @import {Key} from './sequencer.js' */

const expired = 'idempotency-key-expired';

export class Attempt {
    /** @type {Key | null} This is null while no write is in progress. */
    key = null;
    isBusy = false;
    // The outcome is unknown. Only the same request may be sent until a response settles it.
    isOutcomeUnknown = false;
    // Idempotency keys belong to one identity, so a different token cannot learn the outcome.
    firstToken = '';
    /** @type {Problem | null} */
    problem = null;

    get isLocked() { return this.isBusy || this.isOutcomeUnknown; }

    get mayBeWritten() { return this.isOutcomeUnknown || this.problem?.code === expired; }

    /**
     * Returns null unless the write is known to have succeeded. `explanation` then gives the reason.
     * @template T @param {(headers: Record<string, string>) => Promise<T>} write
     */
    async run(write) {
        clearOutcome();
        this.isBusy = true;
        if (!this.isOutcomeUnknown) this.firstToken = token.get();
        this.problem = null;
        try {
            const result = await this.send(write);
            this.isOutcomeUnknown = false;
            return result;
        } catch (error) {
            const {status, code, isRetryable} = this.problem = asProblem(error);
            const isUnknown = code === 'no-answer' ? isRetryable : status === 500 || status === 504;
            const isInconclusive = isRetryable || status === 401 || status === 403 || code === 'no-answer' || this.firstToken !== token.get();
            // No repeat of an expired key can succeed, so the next press starts a new write.
            this.isOutcomeUnknown = code !== expired && (isUnknown || (this.isOutcomeUnknown && isInconclusive));
            return null;
        } finally {
            this.isBusy = false;
            if (this.key && !this.isOutcomeUnknown) {
                sequencer.close(this.key);
                this.key = null;
            }
        }
    }

    /** @template T @param {(headers: Record<string, string>) => Promise<T>} write */
    async send(write) {
        const end = performance.now() + writeMs;
        for (;;) {
            const key = this.key ??= sequencer.open();
            try {
                return await write({'Idempotency-Key': key.text});
            } catch (error) {
                const problem = asProblem(error);
                const renewed = problem.code === expired && performance.now() < end && sequencer.renew(key, problem);
                if (!renewed) throw problem;
                this.key = renewed;
            }
        }
    }

    explanation() {
        const problem = this.problem;
        if (!problem) return null;
        if (this.isOutcomeUnknown && this.firstToken !== token.get()) return h('p', null, 'The change may have been applied with the previous access token. Check the current state.');
        if (problem.code === expired) return h('p', null, 'The change may have been applied, but the cluster no longer has its result. Check the current state.');
        if (this.isOutcomeUnknown) return h('p', null, 'No response was received, so the change may have been applied. It is safe to retry: it is applied at most once.');
        /** @type {Record<string, string>} */
        const messages = {'no-leader': noLeader, 'precondition-failed': 'Another client made a conflicting change.'};
        const message = messages[problem.code] ?? problem.description;
        return [h('p', null, `The change was not applied. ${message}`), violationList(problem.violations)];
    }
}

/** @param {Problem['violations']} violations */
export const violationList = (violations) => violations.length > 0 && h('ul', null,
    violations.map((each) => h('li', null, h('code', null, each.pointer || 'The value'), ` ${each.reason}`)));

/** The second click of a double click may hit a button that has just appeared. @param {MouseEvent} event */
export function ignoreDoubleClick(event) {
    if (event.detail > 1) event.preventDefault();
}
