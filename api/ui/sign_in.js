// The token: it is kept for the tab, and is never in an address.

import {token} from './api.js';
import {h} from './dom.js';
import {command, title} from './parts.js';
import {isSilent, line} from './pulse.js';
import {focusHeading, redraw, signals} from './signals.js';

/** @import {Problem} from './api.js' */

let isWanted = false;

/** @param {string} given */
function use(given) {
    token.set(given);
    isWanted = false;
    signals.dispatchEvent(new Event('caller'));
}

export const leaveSignIn = () => { isWanted = false; };

export function caller() {
    if (!line.access?.enabled) return null;
    const ask = () => {
        isWanted = true;
        redraw();
        document.getElementById('token')?.focus();
    };
    return h('p', {class: 'caller quiet'}, 'Identity: ', h('span', {class: 'name'}, line.access.identity), ' · ', token.get()
        ? h('button', {class: 'plain', onclick: () => use('')}, 'Sign out')
        : h('button', {class: 'plain', onclick: ask}, 'Sign in'));
}

/** Empty: the view can be shown. @param {Problem | null} unread */
function whyAsked(unread) {
    const refusal = [line.trouble, unread].find((each) => each?.status === 401) ?? (line.trouble?.status === 403 ? line.trouble : null);
    // Until anonymous is narrowed, a member takes a wrong token for none.
    const isIgnored = line.access?.enabled && line.access.identity === 'anonymous';
    if (token.get() && (refusal?.status === 401 || isIgnored)) return 'The access token is not valid. It may be mistyped, revoked or expired.';
    if (refusal && token.get()) return `This access token has no read permissions. ${refusal.inWords}`;
    return refusal || (isWanted && !isSilent()) ? 'Access control is enabled. The web UI shows only what your access token permits.' : '';
}

/** Null: no token is needed. @param {Problem | null} unread */
export function signIn(unread) {
    const why = whyAsked(unread);
    if (!why) return null;
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        const input = /** @type {HTMLInputElement} */ (document.getElementById('token'));
        const given = input.value.trim();
        input.value = '';
        use(given);
    };
    const goOn = () => {
        leaveSignIn();
        redraw();
        focusHeading();
    };
    return h('div', {'data-key': 'sign in', onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && goOn()}, title('Authentication required'), h('p', {class: 'lead', role: 'alert'}, why),
        h('form', {class: 'filter', onsubmit}, h('label', {for: 'token'}, 'Access token'),
            h('input', {id: 'token', type: 'password', required: true, autocomplete: 'off', pattern: '\\s*[!-~]+\\s*', title: 'An access token, as printed by gavel token create'}),
            h('button', {class: 'main'}, 'Sign in'), isWanted && h('button', {type: 'button', onclick: goOn}, 'Cancel')),
        h('p', {class: 'quiet'}, 'The token is stored in this tab until you close it. ', !isSecureContext && 'This connection does not use TLS, so the token can be intercepted. ', 'An administrator can create one with:'),
        command(['gavel', 'token', 'create', 'IDENTITY']));
}
