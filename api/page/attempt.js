// One write, however often its button is pressed.

import {asProblem, token} from './api.js';
import {h} from './dom.js';
import {noLeader} from './pulse.js';

/** @import {Problem} from './api.js' */

const freshKey = () => [...crypto.getRandomValues(new Uint8Array(12))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

export class Attempt {
    key = freshKey();
    isBusy = false;
    // An answer did not come. From then on only the same request may be sent, until one tells its end.
    isUnsure = false;
    // Each identity has its own Idempotency-Keys, so no other token learns that end.
    firstToken = '';
    /** @type {Problem | null} */
    problem = null;

    get isFixed() { return this.isBusy || this.isUnsure; }

    /**
     * Null: it is not known to be done, and `explanation` says why.
     * @template T @param {(fields: Record<string, string>) => Promise<T>} write
     */
    async run(write) {
        this.isBusy = true;
        if (!this.isUnsure) this.firstToken = token.get();
        this.problem = null;
        try {
            return await write({'Idempotency-Key': this.key});
        } catch (error) {
            const {status, code, mayPass} = this.problem = asProblem(error);
            const isUnknown = code === 'no-answer' ? mayPass : status === 500 || status === 504;
            const tellsNothing = mayPass || status === 401 || status === 403 || code === 'no-answer' || this.firstToken !== token.get();
            this.isUnsure = isUnknown || (this.isUnsure && tellsNothing);
            if (!this.isUnsure) this.key = freshKey();
            return null;
        } finally {
            this.isBusy = false;
        }
    }

    explanation() {
        const problem = this.problem;
        if (!problem) return null;
        if (this.isUnsure && this.firstToken !== token.get()) return h('p', null, 'It may have been written with the earlier token. Look at how it is now.');
        if (this.isUnsure) return h('p', null, 'No answer came, and it may have been written. Press again: it is never written twice.');
        /** @type {Record<string, string>} */
        const own = {'no-leader': noLeader, 'precondition-failed': 'Somebody else was faster.'};
        const why = own[problem.code] ?? problem.inWords.replace(/; nothing was done\.$/, '.');
        return [h('p', null, `${why} Nothing was written.`), problem.violations.length > 0 && h('ul', null,
            problem.violations.map((each) => h('li', null, h('code', null, each.pointer || 'The value'), ` ${each.reason}`)))];
    }
}

/** The second click of a double one may meet a button that has just come. @param {MouseEvent} event */
export function ignoreDoubleClick(event) {
    if (event.detail > 1) event.preventDefault();
}
