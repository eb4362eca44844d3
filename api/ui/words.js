// Times, sizes, counts and commands as people read them.

import {hasUnseen} from './dom.js';

let ahead = Date.now() - performance.now();
let heardAt = Date.now();
let standsStill = false;
let utc = true;

// The member's clock: it dates what the page shows.
export const clockNow = () => performance.now() + ahead;

/** @param {string} time */
export function setClock(time) {
    heardAt = Date.parse(time);
    ahead = heardAt - performance.now();
}

/** Nobody knows how things went on behind a silent member. @param {boolean} wanted */
export const holdAges = (wanted) => { standsStill = wanted; };
export const now = () => standsStill ? heardAt : clockNow();

/** @param {string} [timeZone] */
const formatIn = (timeZone) => new Intl.DateTimeFormat('en-GB', {
    timeZone, year: 'numeric', month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit',
    second: '2-digit', hourCycle: 'h23', timeZoneName: 'short',
});
const formats = {utc: formatIn('UTC'), local: formatIn()};

/** @param {string | number} time */
const partsOf = (time) => Object.fromEntries(
    formats[utc ? 'utc' : 'local'].formatToParts(new Date(time)).map((part) => [part.type, part.value]));

export const changeZone = () => { utc = !utc; };
export const zone = () => partsOf(clockNow()).timeZoneName;

/** "03:12:44", with the day unless it is today's. @param {string | number} time */
export function clock(time) {
    const at = partsOf(time);
    const today = partsOf(clockNow());
    const hour = `${at.hour}:${at.minute}:${at.second}`;
    if (at.year !== today.year) return `${at.day} ${at.month} ${at.year} ${hour}`;
    return at.day === today.day && at.month === today.month ? hour : `${at.day} ${at.month} ${hour}`;
}

/** "2 h 14 min": two units at most. @param {number} ms */
export function lasting(ms) {
    const s = Math.max(0, Math.floor(ms / 1000));
    if (s < 60) return `${s} s`;
    if (s < 3600) return `${Math.floor(s / 60)} min${s < 600 ? ` ${s % 60} s` : ''}`;
    if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
    return `${Math.floor(s / 86400)} d ${Math.floor(s / 3600) % 24} h`;
}

/** @param {string} time */
export const since = (time) => lasting(now() - Date.parse(time));

/** Of "1.5s", "80ms" or "1m30s", as the API has them. @param {string} duration */
export function milliseconds(duration) {
    /** @type {Record<string, number>} */
    const units = {ms: 1, s: 1000, m: 60000, h: 3600000};
    return [...duration.matchAll(/([\d.]+)(ms|s|m|h)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * units[unit], 0);
}

/** @param {number} n */
export const count = (n) => n.toLocaleString('en-US').replaceAll(',', '\u202f');

/** @param {number} n @param {string} one */
export const many = (n, one) => `${count(n)} ${one}${n === 1 ? '' : 's'}`;

/** @param {number} bytes */
export function size(bytes) {
    if (bytes < 1024) return many(bytes, 'byte');
    if (bytes < 1048576) return `${(bytes / 1024).toFixed(bytes < 10240 ? 1 : 0)} KiB`;
    return `${(bytes / 1048576).toFixed(1)} MiB`;
}

/** @param {string[]} names */
export const listed = (names) => names.length > 1 ? `${names.slice(0, -1).join(', ')} and ${names.at(-1)}` : names.join('');

/** @param {string} text */
export const sentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}${text.endsWith('.') ? '' : '.'}`;

/** One word of a shell. @param {string} text */
function quoted(text) {
    if (/^[\w./:@,=-]+$/.test(text)) return text;
    if (!hasUnseen(text)) return `'${text.replaceAll('\'', '\'\\\'\'')}'`;
    const bytes = [...new TextEncoder().encode(text)].map((byte) => /[\w./ ]/.test(String.fromCharCode(byte))
        ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`);
    return `$'${bytes.join('')}'`;
}

/**
 * The words of a command of `gavel`. Options without a value are left out.
 * @param {string} verb @param {string} name @param {Record<string, string | number>} [options]
 */
export function gavel(verb, name, options = {}) {
    const given = Object.entries(options).filter(([, value]) => value !== '').map(([option, value]) =>
        `--${option}${String(value).startsWith('-') ? '=' : ' '}${quoted(String(value))}`);
    return ['gavel', verb, ...name.startsWith('-') ? [...given, '--', quoted(name)] : [quoted(name), ...given]];
}
