// This module defines the errors. index.d.ts says what each one means.

export class GavelError extends Error {
    name = 'GavelError';

    /** @param {string} code @param {string} detail @param {Record<string, any>} problem */
    constructor(code, detail, status = 0, problem = {}) {
        super(`${code}: ${detail}`);
        this.code = code;
        this.detail = detail;
        this.status = status;
        this.problem = problem;
    }
}

export class Unavailable extends GavelError { name = /** @type {const} */ ('Unavailable'); }
export class Conflict extends GavelError { name = /** @type {const} */ ('Conflict'); }
export class LockTimeout extends GavelError { name = /** @type {const} */ ('LockTimeout'); }
export class LockLost extends GavelError { name = /** @type {const} */ ('LockLost'); }

// The next two are causes of an Unavailable error.
export class Silence extends Error {}

export class TlsFailure extends Error {
    /** @param {Error} cause @param {boolean} isInHandshake */
    constructor(cause, isInHandshake) {
        super(cause.message.trim(), {cause});
        this.isInHandshake = isInHandshake;
    }
}

/**
 * Returns the failure that says more about the cause, or else the later one.
 * @param {GavelError | undefined} earlier @param {GavelError} later
 */
export function moreInformative(earlier, later) {
    const rank = (/** @type {GavelError} */ {code, status, cause}) =>
        code === 'wrong-cluster' ? 3 : status ? 4 : cause instanceof TlsFailure ? 2 : cause instanceof Silence ? 0 : 1;
    return earlier && rank(earlier) > rank(later) ? earlier : later;
}

/** @param {unknown} error */
export function codeOf(error) {
    return error instanceof GavelError ? error.code : '';
}
