// This dialog asks before unsaved work is discarded. It is separate from dialog.js, because it sends no request.

import {ignoreDoubleClick} from './attempt.js';
import {h} from './dom.js';

/** @param {string} question @param {string} button @param {() => void} discard */
export function confirmDiscard(question, button, discard) {
    const dialog = /** @type {HTMLDialogElement} */ (h('dialog', {'aria-label': question}, h('form', {method: 'dialog'},
        h('h2', null, question),
        h('footer', null, h('p', {class: 'acts'}, h('button', {onclick: ignoreDoubleClick}, 'Cancel'),
            h('button', {class: 'danger', value: 'discard', onclick: ignoreDoubleClick}, button))))));
    dialog.addEventListener('close', () => {
        dialog.remove();
        if (dialog.returnValue === 'discard') discard();
    });
    document.body.append(dialog);
    dialog.showModal();
}
