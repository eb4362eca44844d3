// Pieces that several views have.

import {author} from './api.js';
import {h} from './dom.js';
import {to} from './places.js';
import {line, whyNoWrites} from './pulse.js';
import {announce, redraw} from './signals.js';

/** @import {Child, Claim, ListedLock, Note} from './shapes.js' */

/** @param {Child[]} children */
export const title = (...children) => h('h1', {tabindex: -1}, children);

/** @param {string} text */
export const name = (text) => h('span', {class: 'name'}, text);

/** @param {string} kind @param {string} text @param {Record<string, string | number | undefined>} [parameters] */
export const link = (kind, text, parameters) => h('a', {class: 'name', href: to(kind, text, parameters)}, text);

/** @param {string} kind @param {string} text */
export const wayUp = (kind, text) => h('nav', {class: 'path', 'aria-label': 'Breadcrumb'}, h('a', {href: to(kind)}, text));

/** The whole name, to be read and copied as one. Its folders lead up. @param {string} whole @param {(folder: string) => string} wayTo */
export function nameTitle(whole, wayTo) {
    const parts = whole.replace(/\/$/, '').split('/');
    const folders = parts.slice(0, -1).map((part, i) => [h('a', {class: 'name', href: wayTo(`${parts.slice(0, i + 1).join('/')}/`)}, part), '/']);
    return h('h1', {tabindex: -1, class: 'name'}, folders, h('b', {class: 'name'}, parts.at(-1)), whole.endsWith('/') && '/');
}

/** @param {string} text @param {Child} [button] */
export const subtitle = (text, button) => h('div', {class: 'subtitle'}, h('h2', null, text), button);

/** @param {[string, string?][]} columns Each with its class. @param {Child} rows */
export const table = (columns, rows) => h('table', null,
    h('thead', null, h('tr', null, columns.map(([text, kind]) => h('th', {class: kind, scope: 'col'}, text)))), h('tbody', null, rows));

/** @param {([string, Child] | false | undefined | '')[]} pairs @param {string} [kind] */
export const facts = (pairs, kind = '') => h('dl', {class: `facts ${kind}`},
    pairs.map((pair) => pair ? [h('dt', null, pair[0]), h('dd', null, pair[1])] : [null, null]));

/** @param {{session: string, session_name?: string} | Claim} claim */
export const whose = (claim) => claim.session_name || claim.session;

/** @param {ListedLock} lock */
export function holdersOf(lock) {
    if (lock.holders.length === 0) return lock.delay ? 'lock delay' : lock.queue_length ? 'not granted yet' : 'free';
    return whose(lock.holders[0]) + (lock.holder_count > 1 ? ` and ${lock.holder_count - 1} more` : '');
}

/** The identity is proved, the author is what the client said. @param {Note} note */
export const signer = ({author: said, identity}) => [said && h('bdi', null, said),
    identity && identity !== said && (said ? ` (as ${identity})` : identity)];

/** @param {Note} note */
export const signature = (note) => [signer(note), (note.author || note.identity) && note.reason && ': ', note.reason && h('bdi', null, note.reason)];

/** @param {string} text */
function copy(text) {
    // Over plain HTTP a browser has no clipboard for scripts, but this still works.
    document.addEventListener('copy', (event) => {
        event.preventDefault();
        event.clipboardData?.setData('text/plain', text);
    }, {once: true});
    return document.execCommand('copy');
}

let copied = '';

/** @param {string[]} words A line breaks only between them. */
export function command(words) {
    const text = words.join(' ');
    const onclick = () => {
        copied = copy(text) ? text : '';
        announce(copied ? 'Copied.' : 'The browser denied access to the clipboard.');
        redraw();
    };
    return h('div', {class: 'command'}, h('code', null, words.map((word, i) => [i > 0 && ' ', h('span', null, word)])),
        h('button', {class: 'plain', type: 'button', onclick}, copied === text ? 'Copied' : 'Copy'));
}

/** @param {string} verb @param {string} what */
export const lackOf = (verb, what) => [name(line.access?.identity ?? 'anonymous'), ' has no ', h('code', null, verb), ` permission on ${what}.`];

/** The first step of a write. @param {string} text @param {() => unknown} onclick */
export const opener = (text, onclick) => h('button', {onclick, disabled: Boolean(whyNoWrites()), 'data-key': 'opener'}, text);

/** @param {{reason: string}} note Takes what is typed. @param {boolean} isNeeded @param {boolean} isFixed */
export function noteInputs(note, isNeeded, isFixed) {
    /** @param {(text: string) => void} keep */
    const typing = (keep) => (/** @type {{target: HTMLInputElement}} */ {target}) => {
        const bytes = new TextEncoder().encode(target.value).length;
        target.setCustomValidity(bytes > 256 ? 'Use at most 256 bytes.' : '');
        keep(target.value);
        redraw();
    };
    // Enter opened the form, so it must not carry out the act as well.
    return h('p', {class: 'pair', onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Enter' && event.preventDefault()},
        h('label', null, isNeeded ? 'Reason' : 'Reason (optional, visible to others)', h('input', {
            name: 'reason', value: note.reason, required: isNeeded, readonly: isFixed, autocomplete: 'off', oninput: typing((text) => { note.reason = text; })})),
        h('label', {class: 'short'}, 'Your name', h('input', {
            name: 'author', value: author.get(), readonly: isFixed, autocomplete: 'off', oninput: typing(author.set)})));
}

/** @type {ReturnType<typeof setTimeout> | undefined} */
let typingPause;

/**
 * The server searches, so "not there" is true of all names.
 * @param {string} prefix @param {(typed: string) => string} wayTo @param {Child} button @param {Child} words
 */
export function filter(prefix, wayTo, button, words) {
    const oninput = (/** @type {{target: HTMLInputElement}} */ {target}) => {
        clearTimeout(typingPause);
        typingPause = setTimeout(() => target.isConnected && location.replace(wayTo(target.value)), 200);
    };
    return h('form', {class: 'filter', role: 'search', 'aria-label': 'Filter this list', 'data-key': `filter ${wayTo('').split('?')[0]}`, onsubmit: (event) => event.preventDefault()},
        h('label', {for: 'prefix'}, 'Prefix'),
        h('input', {id: 'prefix', value: prefix, autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', oninput}),
        h('span', {class: 'slot'}, button), h('span', {class: 'quiet'}, words));
}
