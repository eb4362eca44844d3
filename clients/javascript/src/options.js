// This module validates the options of calls.

const TIMES = ['ttl', 'lockDelay', 'timeout', 'holdAtMost'];
const LABELS = ['author', 'reason', 'name', 'sessionName'];
const CALLBACKS = ['onChange', 'onState', 'onContact'];

/**
 * A misspelt option must not be ignored, because it may be a condition or a time limit.
 * @param {object} options @param {string[]} known
 */
export function validateOptions(options, known) {
    if (typeof options !== 'object') throw new TypeError('options must be an object');
    for (const [name, value] of Object.entries(options)) {
        if (!known.includes(name)) throw new TypeError(`unknown option ${name}; valid options are ${known.join(', ')}`);
        if (value === undefined) continue;
        // A deadline of NaN would never be reached, and a string would be concatenated with the time.
        if (TIMES.includes(name) && (typeof value !== 'number' || Number.isNaN(value))) {
            throw new TypeError(`${name} must be a number of milliseconds`);
        }
        if (LABELS.includes(name) && (typeof value !== 'string' || /\p{Cc}/u.test(value))) {
            throw new TypeError(`${name} must be a single line of text without control characters`);
        }
        if (CALLBACKS.includes(name) && typeof value !== 'function') throw new TypeError(`${name} must be a function`);
    }
}
