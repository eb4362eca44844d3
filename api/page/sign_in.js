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
    return h('p', {class: 'caller quiet'}, 'As ', h('span', {class: 'name'}, line.access.identity), ' · ', token.get()
        ? h('button', {class: 'plain', onclick: () => use('')}, 'Forget the token')
        : h('button', {class: 'plain', onclick: ask}, 'Give a token'));
}

/** Empty: the view can be shown. @param {Problem | null} unread */
function whyAsked(unread) {
    const refusal = [line.trouble, unread].find((each) => each?.status === 401) ?? (line.trouble?.status === 403 ? line.trouble : null);
    // Until anonymous is narrowed, a member takes a wrong token for none.
    const isIgnored = line.access?.enabled && line.access.identity === 'anonymous';
    if (token.get() && (refusal?.status === 401 || isIgnored)) return 'This cluster does not know that token. It may be mistyped, revoked or expired.';
    if (refusal && token.get()) return `That token may read nothing here. ${refusal.inWords}`;
    return refusal || (isWanted && !isSilent()) ? 'This cluster has access control. The page shows what your token may see.' : '';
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
    return h('div', {'data-key': 'sign in', onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && goOn()}, title('A token is needed'), h('p', {class: 'lead', role: 'alert'}, why),
        h('form', {class: 'filter', onsubmit}, h('label', {for: 'token'}, 'Token'),
            h('input', {id: 'token', type: 'password', required: true, autocomplete: 'off', pattern: '\\s*[!-~]+\\s*', title: 'One word, as gavel token create prints it'}),
            h('button', {class: 'main'}, 'Use it'), isWanted && h('button', {type: 'button', onclick: goOn}, 'Go on without')),
        h('p', {class: 'quiet'}, 'This tab keeps it until it is closed. ', !isSecureContext && 'This connection has no TLS, so others on the way can read it. ', 'An operator makes one so:'),
        command(['gavel', 'token', 'create', 'IDENTITY']));
}
