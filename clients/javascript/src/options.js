// This module validates the options of calls.

import {kindOf} from './values.js';

const TIMES = ['ttl', 'lockDelay', 'timeout', 'holdAtMost', 'every', 'offset'];
const LABELS = ['author', 'reason', 'name', 'sessionName'];
const CALLBACKS = ['onChange', 'onState', 'onContact'];
const FLAGS = ['discover', 'recursive', 'shared', 'prune', 'dryRun', 'replace'];
const CREDENTIALS = ['token', 'tokenFile', 'jwtFile', 'ca', 'cert', 'certKey'];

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
        if (FLAGS.includes(name) && typeof value !== 'boolean') throw new TypeError(`${name} must be true or false`);
        if (CREDENTIALS.includes(name) && value === '') throw new TypeError(`${name} is empty: give it a value, or omit it`);
        if (CALLBACKS.includes(name)) validateCallback(name, value);
        if (name === 'onLost' && value !== 'exit' && value !== 'continue') {
            validateCallback(name, value, 'a function, "exit" or "continue"');
        }
    }
}

/**
 * A field that restricts a write is usually undefined because a lookup has failed. It must not count as omitted.
 * @param {Record<string, any>} fields @param {string[]} names
 */
export function validateRestrictions(fields, names) {
    const name = names.find((each) => each in fields && (fields[each] === undefined || fields[each] === null));
    if (!name) return;
    const hint = /revision|version/i.test(name) ? ' (`?? 0` requires that the key does not exist)' : '';
    throw new TypeError(`${name} is ${fields[name]}: give it a value${hint}, or omit it`);
}

/** Returns the text of a point, which the cluster resolves. @param {import('../index.js').Point | undefined} point */
export function pointText(point) {
    if (point === undefined || typeof point === 'string') return point;
    if (Number.isSafeInteger(point)) return String(point);
    if (kindOf(point) === 'Date' && !Number.isNaN(Number(point))) return /** @type {Date} */ (point).toISOString();
    throw new TypeError('a point must be a revision, a valid Date, an age or a tag');
}

/** Only a call without arguments reads all keys. @param {unknown[]} given */
export function prefixIn(given) {
    const [prefix] = given.length > 0 ? given : [''];
    if (typeof prefix !== 'string') throw new TypeError('the prefix must be a string');
    return prefix;
}

/** @param {string} name @param {unknown} callback @returns {asserts callback is Function} */
export function validateCallback(name, callback, expected = 'a function') {
    if (typeof callback !== 'function') throw new TypeError(`${name} must be ${expected}`);
    if (kindOf(callback).endsWith('GeneratorFunction')) throw generatorError(name);
}

/** @param {string} name */
export function generatorError(name) {
    return new TypeError(`${name} must not be a generator, because calling one does not run its body`);
}
