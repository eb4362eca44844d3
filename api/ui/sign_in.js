// This module handles sign-in. The token is stored for the tab and never appears in a URL.

import {token} from './api.js';
import {h} from './dom.js';
import {command, title} from './parts.js';
import {isUnresponsive, pulse} from './pulse.js';
import {focusHeading, redraw, signals} from './signals.js';

/** @import {Problem} from './api.js' */

let isRequested = false;

/** @param {string} typed */
function useToken(typed) {
    token.set(typed);
    isRequested = false;
    signals.dispatchEvent(new Event('caller'));
}

export const leaveSignIn = () => { isRequested = false; };

export function identityBar() {
    if (!pulse.access?.enabled) return null;
    const openSignIn = () => {
        isRequested = true;
        redraw();
        document.getElementById('token')?.focus();
    };
    return h('p', {class: 'caller quiet'}, 'Identity: ', h('span', {class: 'name'}, pulse.access.identity), ' · ', token.get()
        ? h('button', {class: 'plain', onclick: () => useToken('')}, 'Sign out')
        : h('button', {class: 'plain', onclick: openSignIn}, 'Sign in'));
}

/** Returns why sign-in is needed, or an empty string if the view can be shown. @param {Problem | null} loadError */
function signInReason(loadError) {
    const denial = [pulse.streamError, loadError].find((each) => each?.status === 401) ?? (pulse.streamError?.status === 403 ? pulse.streamError : null);
    // Until the anonymous identity is restricted, a member treats an invalid token as no token.
    const isIgnored = pulse.access?.enabled && pulse.access.identity === 'anonymous';
    if (token.get() && (denial?.status === 401 || isIgnored)) return 'The access token is not valid. It may be mistyped, revoked or expired.';
    if (denial && token.get()) return `This access token has no read permissions. ${denial.description}`;
    return denial || (isRequested && !isUnresponsive()) ? 'Access control is enabled. The web UI shows only what your access token permits.' : '';
}

/** Returns null if no token is needed. @param {Problem | null} loadError */
export function signIn(loadError) {
    const reason = signInReason(loadError);
    if (!reason) return null;
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        const input = /** @type {HTMLInputElement} */ (document.getElementById('token'));
        const typed = input.value.trim();
        input.value = '';
        useToken(typed);
    };
    const cancel = () => {
        leaveSignIn();
        redraw();
        focusHeading();
    };
    return h('div', {'data-key': 'sign in', onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && cancel()}, title('Authentication required'), h('p', {class: 'lead', role: 'alert'}, reason),
        h('form', {class: 'filter', onsubmit}, h('label', {for: 'token'}, 'Access token'),
            h('input', {id: 'token', type: 'password', required: true, autocomplete: 'off', pattern: '\\s*[!-~]+\\s*', title: 'An access token, as printed by gavel token create'}),
            h('button', {class: 'main'}, 'Sign in'), isRequested && h('button', {type: 'button', onclick: cancel}, 'Cancel')),
        h('p', {class: 'quiet'}, 'The token is stored in this tab until you close it. ', !isSecureContext && 'This connection does not use TLS, so the token can be intercepted. ', 'An administrator can create one with:'),
        command(['gavel', 'token', 'create', 'IDENTITY']));
}
