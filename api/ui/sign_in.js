// This module handles sign-in. The token is stored for the tab and never appears in a URL.

import {asProblem, author, identityOf, signedIn, token} from './api.js';
import {confirmDiscard} from './discard.js';
import {h} from './dom.js';
import {countUnsavedDrafts, discardAllDrafts} from './editor.js';
import {command, title} from './parts.js';
import {isUnresponsive, pulse} from './pulse.js';
import {focusHeading, redraw, signals} from './signals.js';
import {pluralise} from './words.js';

/** @import {Problem} from './api.js' */

const invalidToken = 'The access token is not valid. It may be mistyped, revoked or expired.';

let isRequested = false;
let rejection = '';

/** Only a valid token is stored, so a mistyped one does not block what the caller could see before. @param {string} typed */
async function useToken(typed) {
    let identity = null;
    try {
        identity = await identityOf(typed);
        rejection = identity ? '' : invalidToken;
    } catch (error) {
        rejection = `The access token could not be checked. ${asProblem(error).description}`;
    }
    if (!identity) return void redraw();
    if (signedIn.get() && signedIn.get() !== identity) author.set('');
    signedIn.set(identity);
    token.set(typed);
    signals.dispatchEvent(new Event('caller'));
}

// The reload discards everything that any module remembers.
function signOut() {
    for (const each of [token, author, signedIn]) each.set('');
    discardAllDrafts();
    history.replaceState(null, '', '#/');
    location.reload();
}

function confirmSignOut() {
    const count = countUnsavedDrafts();
    if (count === 0) signOut();
    else confirmDiscard(`Sign out and discard ${pluralise(count, 'unsaved draft')}?`, 'Discard and sign out', signOut);
}

export function leaveSignIn() {
    isRequested = false;
    rejection = '';
}

export function identityBar() {
    if (!pulse.access?.enabled && !token.get()) return null;
    const openSignIn = () => {
        isRequested = true;
        redraw();
        document.getElementById('token')?.focus();
    };
    return h('p', {class: 'caller quiet'}, pulse.access?.enabled && ['Identity: ', h('span', {class: 'name'}, pulse.access.identity), ' · '], token.get()
        ? h('button', {class: 'plain', onclick: confirmSignOut}, 'Sign out')
        : h('button', {class: 'plain', onclick: openSignIn}, 'Sign in'));
}

/** Returns why sign-in is needed, or an empty string if the view can be shown. @param {Problem | null} loadError */
function signInReason(loadError) {
    const denial = [pulse.streamError, loadError].find((each) => each?.status === 401) ?? (pulse.streamError?.status === 403 ? pulse.streamError : null);
    const isIgnored = pulse.access?.enabled && pulse.access.identity === 'anonymous';
    if (token.get() && (denial?.status === 401 || isIgnored)) return invalidToken;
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
    return h('div', {'data-key': 'sign in', onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && cancel()}, title('Authentication required'), h('p', {class: 'lead', role: 'alert'}, rejection || reason),
        h('form', {class: 'filter', onsubmit}, h('label', {for: 'token'}, 'Access token'),
            h('input', {id: 'token', type: 'password', required: true, autocomplete: 'off', pattern: '\\s*[!-~]+\\s*', title: 'An access token, as printed by gavel token create'}),
            h('button', {class: 'main'}, 'Sign in'), isRequested && h('button', {type: 'button', onclick: cancel}, 'Cancel')),
        h('p', {class: 'quiet'}, 'The token is stored in this tab until you close it. ', !isSecureContext && 'This connection does not use TLS, so the token can be intercepted. ', 'An administrator can create one with:'),
        command(['gavel', 'token', 'create', 'IDENTITY']));
}
