// One form for every dangerous act: what it will do, why, the same as a command, and a button that names it.

import {Attempt, ignoreDoubleClick} from './attempt.js';
import {byId, h, show} from './dom.js';
import {command, noteInputs} from './parts.js';
import {whyNoWrites} from './pulse.js';
import {done, focusHeading, redraw} from './signals.js';

/** @import {Child} from './shapes.js' */

/**
 * The form stays as it was opened. `outdated` says why it is not true any more, by the view's latest
 * data, or is empty. `carryOut` gives the words for its success.
 * @typedef {{title: string, effects: Child[], needsReason?: boolean, button: string,
 *     same: (reason: string) => string[], outdated: (data: any) => string,
 *     carryOut: (reason: string, fields: Record<string, string>) => Promise<Child>}} Act
 */

const dialog = /** @type {HTMLDialogElement} */ (byId('dialog'));

/** @type {{act: Act, reason: string, attempt: Attempt} | null} */
let form = null;

async function submit() {
    if (!form || form.attempt.isBusy) return;
    const mine = form;
    const running = mine.attempt.run((fields) => mine.act.carryOut(mine.reason, fields));
    redraw();
    const words = await running;
    if (words && form === mine) dialog.close();
    if (words) done(words);
    else if (form !== mine) done([mine.act.title, ' ', mine.attempt.mayBeWritten ? 'No response was received, so the change may have been applied.' : 'The change was not applied.']);
    else redraw();
}

/** @param {unknown} data */
export function drawDialog(data) {
    if (!form) return;
    const {act, attempt, reason} = form;
    // Whoever does not know the end of his own act must be able to ask again, though things have changed.
    const hindrance = attempt.isBusy ? '' : whyNoWrites() || (attempt.isUnsure ? '' : data ? act.outdated(data) : 'The current state could not be loaded.');
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        submit();
    };
    show(dialog, h('form', {onsubmit},
        h('h2', {id: 'dialog-title'}, act.title),
        h('ul', {class: 'effects'}, act.effects.filter(Boolean).map((each) => h('li', null, each instanceof Node ? each.cloneNode(true) : each))),
        noteInputs(form, Boolean(act.needsReason), attempt.isFixed),
        h('div', {class: 'same'}, h('span', {class: 'quiet'}, 'Equivalent command'), command(act.same(reason))),
        h('p', {class: 'acts'},
            h('button', {type: 'button', onclick: () => dialog.close()}, attempt.isFixed ? 'Close' : 'Cancel'),
            h('button', {class: 'danger', disabled: Boolean(hindrance), 'aria-busy': attempt.isBusy && 'true', onclick: ignoreDoubleClick}, act.button)),
        h('div', {class: 'error', role: 'alert'}, attempt.explanation(), hindrance && h('p', null, hindrance))));
}

/** @param {Act} act */
export function confirm(act) {
    // Each drawing takes the nodes that it is given, so those that stay are copied.
    const effects = act.effects.map((each) => each && h('div', null, each));
    form = {act: {...act, effects}, reason: '', attempt: new Attempt()};
    dialog.replaceChildren();
    redraw();
    dialog.showModal();
    dialog.querySelector('input')?.focus();
}

export const closeDialog = () => dialog.close();

dialog.addEventListener('close', () => {
    if (dialog.open) return;
    form = null;
    if (!byId('main').contains(document.activeElement)) focusHeading();
});
