// One write, however often its button is pressed.

import {asProblem, token, writeMs} from './api.js';
import {h} from './dom.js';
import {noLeader} from './pulse.js';
import {sequencer} from './sequencer.js';

/** @import {Problem} from './api.js' */
/** @import {Key} from './sequencer.js' */

const expired = 'idempotency-key-expired';

export class Attempt {
    /** @type {Key | null} Null while no write is open. */
    key = null;
    isBusy = false;
    // An answer did not come. From then on only the same request may be sent, until one tells its end.
    isUnsure = false;
    // Each identity has its own Idempotency-Keys, so no other token learns that end.
    firstToken = '';
    /** @type {Problem | null} */
    problem = null;

    get isFixed() { return this.isBusy || this.isUnsure; }

    get mayBeWritten() { return this.isUnsure || this.problem?.code === expired; }

    /**
     * Null: it is not known to be done, and `explanation` says why.
     * @template T @param {(fields: Record<string, string>) => Promise<T>} write
     */
    async run(write) {
        this.isBusy = true;
        if (!this.isUnsure) this.firstToken = token.get();
        this.problem = null;
        try {
            const result = await this.send(write);
            this.isUnsure = false;
            return result;
        } catch (error) {
            const {status, code, mayPass} = this.problem = asProblem(error);
            const isUnknown = code === 'no-answer' ? mayPass : status === 500 || status === 504;
            const tellsNothing = mayPass || status === 401 || status === 403 || code === 'no-answer' || this.firstToken !== token.get();
            // No repeat of an expired key can succeed, so the next press starts a new write.
            this.isUnsure = code !== expired && (isUnknown || (this.isUnsure && tellsNothing));
            return null;
        } finally {
            this.isBusy = false;
            if (this.key && !this.isUnsure) {
                sequencer.close(this.key);
                this.key = null;
            }
        }
    }

    /** @template T @param {(fields: Record<string, string>) => Promise<T>} write */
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
        if (this.isUnsure && this.firstToken !== token.get()) return h('p', null, 'The change may have been applied with the previous access token. Check the current state.');
        if (problem.code === expired) return h('p', null, 'The change may have been applied, but the cluster no longer has its result. Check the current state.');
        if (this.isUnsure) return h('p', null, 'No response was received, so the change may have been applied. It is safe to retry: it is applied at most once.');
        /** @type {Record<string, string>} */
        const own = {'no-leader': noLeader, 'precondition-failed': 'Another client made a conflicting change.'};
        const why = own[problem.code] ?? problem.inWords;
        return [h('p', null, `The change was not applied. ${why}`), problem.violations.length > 0 && h('ul', null,
            problem.violations.map((each) => h('li', null, h('code', null, each.pointer || 'The value'), ` ${each.reason}`)))];
    }
}

/** The second click of a double one may meet a button that has just come. @param {MouseEvent} event */
export function ignoreDoubleClick(event) {
    if (event.detail > 1) event.preventDefault();
}
