// This module formats times, sizes, counts and commands.

import {hasInvisible} from './dom.js';

let clockOffset = Date.now() - performance.now();
let lastBeatAt = Date.now();
let isFrozen = false;
let utc = true;

// Returns the member's time, on which all displayed times are based.
export const clockNow = () => performance.now() + clockOffset;

/** @param {string} time */
export function setClock(time) {
    lastBeatAt = Date.parse(time);
    clockOffset = lastBeatAt - performance.now();
}

/** Ages stop while the member is unreachable, because the later state is unknown. @param {boolean} frozen */
export const freezeAges = (frozen) => { isFrozen = frozen; };
export const now = () => isFrozen ? lastBeatAt : clockNow();

/** @param {string} [timeZone] */
const formatIn = (timeZone) => new Intl.DateTimeFormat('en-GB', {
    timeZone, year: 'numeric', month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit',
    second: '2-digit', hourCycle: 'h23', timeZoneName: 'short',
});
const formats = {utc: formatIn('UTC'), local: formatIn()};

/** @param {string | number} time */
const partsOf = (time) => Object.fromEntries(
    formats[utc ? 'utc' : 'local'].formatToParts(new Date(time)).map((part) => [part.type, part.value]));

export const toggleTimeZone = () => { utc = !utc; };
export const timeZoneName = () => partsOf(clockNow()).timeZoneName;

/** Returns a text such as "03:12:44", with the date unless it is today. @param {string | number} time */
export function formatTime(time) {
    const at = partsOf(time);
    const today = partsOf(clockNow());
    const hour = `${at.hour}:${at.minute}:${at.second}`;
    if (at.year !== today.year) return `${at.day} ${at.month} ${at.year} ${hour}`;
    return at.day === today.day && at.month === today.month ? hour : `${at.day} ${at.month} ${hour}`;
}

/** Converts a time such as "2027-01-08 22:00" from the displayed time zone. Other text is returned as it is. @param {string} text */
export function toRfc3339(text) {
    const match = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d)?))?$/.exec(text);
    const time = match ? Date.parse(`${match[1]}T${match[2] ?? '00:00'}${utc ? 'Z' : ''}`) : NaN;
    return Number.isNaN(time) ? text : new Date(time).toISOString().replace('.000', '');
}

/** Returns a text with at most two units, such as "2 h 14 min". @param {number} ms */
export function formatDuration(ms) {
    const s = Math.max(0, Math.floor(ms / 1000));
    if (s < 60) return `${s} s`;
    if (s < 3600) return `${Math.floor(s / 60)} min${s < 600 ? ` ${s % 60} s` : ''}`;
    if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
    return `${Math.floor(s / 86400)} d ${Math.floor(s / 3600) % 24} h`;
}

/** Shows a duration of the API without rounding, such as "1 d" or "1 h 30 min". @param {string} duration */
export function formatPeriod(duration) {
    const ms = parseDuration(duration);
    const counts = {d: Math.floor(ms / 86400000), h: Math.floor(ms / 3600000) % 24, min: Math.floor(ms / 60000) % 60, s: Math.round(ms % 60000) / 1000};
    return Object.entries(counts).filter(([, count]) => count > 0).map(([unit, count]) => `${count} ${unit}`).join(' ');
}

/** @param {string} time */
export const formatAge = (time) => formatDuration(now() - Date.parse(time));

/** Parses a duration of the API, such as "1.5s", "80ms" or "1m30s". @param {string} duration */
export function parseDuration(duration) {
    /** @type {Record<string, number>} */
    const units = {ms: 1, s: 1000, m: 60000, h: 3600000};
    return [...duration.matchAll(/([\d.]+)(ms|s|m|h)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * units[unit], 0);
}

/** @param {number} n */
export const formatCount = (n) => n.toLocaleString('en-US').replaceAll(',', '\u202f');

/** @param {number} n @param {string} singular */
export const pluralise = (n, singular) => `${formatCount(n)} ${singular}${n === 1 ? '' : 's'}`;

/** @param {number} bytes */
export function formatSize(bytes) {
    if (bytes < 1024) return pluralise(bytes, 'byte');
    if (bytes < 1048576) return `${(bytes / 1024).toFixed(bytes < 10240 ? 1 : 0)} KiB`;
    return `${(bytes / 1048576).toFixed(1)} MiB`;
}

/** @param {string[]} names */
export const formatList = (names) => names.length > 1 ? `${names.slice(0, -1).join(', ')} and ${names.at(-1)}` : names.join('');

/** @param {string} text */
export const toSentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}${text.endsWith('.') ? '' : '.'}`;

/** Quotes the text as one shell word. @param {string} text */
function shellQuote(text) {
    if (/^[\w./:@,=-]+$/.test(text)) return text;
    if (!hasInvisible(text)) return `'${text.replaceAll('\'', '\'\\\'\'')}'`;
    const bytes = [...new TextEncoder().encode(text)].map((byte) => /[\w./ ]/.test(String.fromCharCode(byte))
        ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`);
    return `$'${bytes.join('')}'`;
}

/**
 * Returns the words of a `gavel` command. Options that are empty or false are omitted, and an array repeats its option.
 * @param {string} verb @param {string | string[]} operands @param {Record<string, string | number | boolean | string[]>} [options]
 */
export function gavelCommand(verb, operands, options = {}) {
    const flags = Object.entries(options).flatMap(([option, values]) => [values].flat().filter((value) => value !== '' && value !== false).map((value) =>
        value === true ? `--${option}` : `--${option}${String(value).startsWith('-') ? '=' : ' '}${shellQuote(String(value))}`));
    const texts = [operands].flat();
    const words = texts.map(shellQuote);
    return ['gavel', verb, ...texts.some((each) => each.startsWith('-')) ? [...flags, '--', ...words] : [...words, ...flags]];
}
