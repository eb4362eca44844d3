// Several views share these components.

import {author} from './api.js';
import {h} from './dom.js';
import {hrefTo} from './places.js';
import {pulse, writeBlocker} from './pulse.js';
import {announce, redraw} from './signals.js';

/** @import {Child, Claim, ListedLock, Note} from './shapes.js' */

/** @param {Child[]} children */
export const title = (...children) => h('h1', {tabindex: -1}, children);

/** @param {string} text */
export const name = (text) => h('span', {class: 'name'}, text);

const wholeNameMax = 400, shownAtEachEnd = 64;

/** Omits the middle of a very long name, because names in one list usually differ at their ends. @param {string} text */
export function abbreviate(text) {
    const characters = [...text];
    return characters.length <= wholeNameMax ? text : [...characters.slice(0, shownAtEachEnd), '…', ...characters.slice(-shownAtEachEnd)].join('');
}

/** @param {string} kind @param {string} text @param {Record<string, string | number | undefined>} [parameters] */
export const link = (kind, text, parameters) => h('a', {class: 'name', href: hrefTo(kind, text, parameters)}, abbreviate(text));

/** @param {string} kind @param {string} text */
export const breadcrumb = (kind, text) => h('nav', {class: 'path', 'aria-label': 'Breadcrumb'}, h('a', {href: hrefTo(kind)}, text));

/** Shows the full name, which can be copied as one text. Each folder links to its listing. @param {string} fullName @param {(folder: string) => string} hrefFor */
export function nameTitle(fullName, hrefFor) {
    const parts = fullName.replace(/\/$/, '').split('/');
    const folders = parts.slice(0, -1).map((part, i) => [h('a', {class: 'name', href: hrefFor(`${parts.slice(0, i + 1).join('/')}/`)}, part), '/']);
    return h('h1', {tabindex: -1, class: abbreviate(fullName) === fullName ? 'name' : 'name long'}, folders, h('b', {class: 'name'}, parts.at(-1)), fullName.endsWith('/') && '/');
}

/** @param {string} text @param {Child} [button] */
export const subtitle = (text, button) => h('div', {class: 'subtitle'}, h('h2', null, text), button);

/** @param {[string, string?][]} columns Each column has a heading and an optional class. @param {Child} rows */
export const table = (columns, rows) => h('table', null,
    h('thead', null, h('tr', null, columns.map(([text, kind]) => h('th', {class: kind, scope: 'col'}, text)))), h('tbody', null, rows));

/** @param {([string, Child] | false | undefined | '')[]} pairs @param {string} [kind] */
export const definitionList = (pairs, kind = '') => h('dl', {class: `facts ${kind}`},
    pairs.map((pair) => pair ? [h('dt', null, pair[0]), h('dd', null, pair[1])] : [null, null]));

/** @param {{session: string, session_name?: string} | Claim} claim */
export const clientName = (claim) => claim.session_name || claim.session;

/** @param {{session: string, session_name?: string}} claim */
export const boldClientName = (claim) => h('b', {class: 'name'}, clientName(claim));

/** @param {ListedLock} lock @param {Claim} [named] This is the holder to name, by default the first. */
export function holdersOf(lock, named = lock.holders[0]) {
    if (lock.holders.length === 0) return lock.delay ? 'lock delay' : lock.queue_length ? 'not granted yet' : 'free';
    return clientName(named) + (lock.holder_count > 1 ? ` and ${lock.holder_count - 1} more` : '');
}

/** The identity is authenticated, whereas the author is only what the client claimed. @param {Note} note */
export const authorLabel = ({author: claimed, identity}) => [claimed && h('bdi', null, claimed),
    identity && identity !== claimed && (claimed ? ` (as ${identity})` : identity)];

/** @param {Note} note */
export const authorAndReason = (note) => [authorLabel(note), (note.author || note.identity) && note.reason && ': ', note.reason && h('bdi', null, note.reason)];

/** @param {string} text */
function copy(text) {
    // The Clipboard API is unavailable over plain HTTP, but this method works.
    document.addEventListener('copy', (event) => {
        event.preventDefault();
        event.clipboardData?.setData('text/plain', text);
    }, {once: true});
    return document.execCommand('copy');
}

let copied = '';

/** @param {string[]} words Lines break only between these words. */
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

/** @param {string[]} words */
export const equivalentCommand = (words) => h('div', {class: 'same'}, h('span', {class: 'quiet'}, 'Equivalent command'), command(words));

/** Says that the member has omitted something from a list. @param {string} restriction */
export const partialNotice = (restriction) => h('p', {class: 'notice partial'}, h('b', null, 'Partial view: '), name(pulse.access?.identity ?? 'anonymous'), ` ${restriction}.`);

/** @param {string} verb @param {string} what */
export const missingPermission = (verb, what) => [name(pulse.access?.identity ?? 'anonymous'), ' has no ', h('code', null, verb), ` permission on ${what}.`];

/** Returns the button that starts a write. @param {string} text @param {() => unknown} onclick @param {string} key This differs between adjacent buttons. */
export const actionButton = (text, onclick, key = 'opener') => h('button', {onclick, disabled: Boolean(writeBlocker()), 'data-key': key}, text);

/** Enter opened the form, so it must not also submit it. @param {KeyboardEvent} event */
export const ignoreEnter = (event) => event.key === 'Enter' && event.preventDefault();

/** @param {string} group @param {string} text @param {boolean} checked @param {() => unknown} oninput */
export const radio = (group, text, checked, oninput, disabled = false) =>
    h('label', {class: 'radio'}, h('input', {type: 'radio', name: group, checked, disabled, oninput, onkeydown: ignoreEnter}), text);

/** @param {{reason: string}} note This receives the typed reason. @param {boolean} isRequired @param {boolean} isLocked */
export function reasonInputs(note, isRequired, isLocked) {
    /** @param {(text: string) => void} store */
    const inputHandler = (store) => (/** @type {{target: HTMLInputElement}} */ {target}) => {
        const bytes = new TextEncoder().encode(target.value).length;
        target.setCustomValidity(bytes > 256 ? 'Use at most 256 bytes.' : '');
        store(target.value);
        redraw();
    };
    return h('p', {class: 'pair', onkeydown: ignoreEnter},
        h('label', null, isRequired ? 'Reason' : 'Reason (optional, visible to others)', h('input', {
            name: 'reason', value: note.reason, required: isRequired, pattern: isRequired && '.*\\S.*', readonly: isLocked, autocomplete: 'off', oninput: inputHandler((text) => { note.reason = text; })})),
        h('label', {class: 'short'}, 'Your name', h('input', {
            name: 'author', value: author.get(), readonly: isLocked, autocomplete: 'off', oninput: inputHandler(author.set)})));
}

/** @param {string | false | undefined} next @param {string | false} first Each is a URL, unless there is no such page. */
export const pageLinks = (next, first) => (next || first) && h('p', {class: 'below'},
    next && h('a', {href: next}, 'Next page'), next && first && ' · ', first && h('a', {href: first}, 'First page'));

/** A filter matches only prefixes, so an empty list offers the search. @param {string | undefined} text */
export const searchLink = (text) => text && [' ', h('a', {href: hrefTo('find', text)}, 'Search in all parts of names')];

/** @type {ReturnType<typeof setTimeout> | undefined} */
let typingPause;

/**
 * The server applies the filter, so an empty result covers all names and not only this page.
 * @param {string} text @param {(typed: string) => string} hrefFor @param {Child} button @param {Child} words
 */
export function filter(text, hrefFor, button, words, label = 'Prefix') {
    const oninput = (/** @type {{target: HTMLInputElement}} */ {target}) => {
        clearTimeout(typingPause);
        typingPause = setTimeout(() => target.isConnected && location.replace(hrefFor(target.value)), 200);
    };
    return h('form', {class: 'filter', role: 'search', 'aria-label': 'Filter this list', 'data-key': `filter ${hrefFor('').split('?')[0]}`, onsubmit: (event) => event.preventDefault()},
        h('label', {for: 'prefix'}, label),
        h('input', {id: 'prefix', value: text, autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', oninput}),
        h('span', {class: 'slot'}, button), h('span', {class: 'quiet'}, words));
}
