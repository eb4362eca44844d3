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

/** @param {unknown} error */
export function codeOf(error) {
    return error instanceof GavelError ? error.code : '';
}

/**
 * A misspelt option must not be ignored, because it may be a condition or a time limit.
 * @param {object} options @param {string[]} known
 */
export function rejectUnknown(options, known) {
    if (typeof options !== 'object') throw new TypeError('options must be an object');
    const unknown = Object.keys(options).find((name) => !known.includes(name));
    if (unknown) throw new TypeError(`unknown option ${unknown}; valid options are ${known.join(', ')}`);
}
