// This dialog confirms every dangerous action. It shows the effects, a reason field, the equivalent command and a named button.

import {signedIn} from './api.js';
import {Attempt, ignoreDoubleClick} from './attempt.js';
import {byId, h, patchChildren} from './dom.js';
import {equivalentCommand, ignoreEnter, radio, reasonInputs} from './parts.js';
import {writeBlocker} from './pulse.js';
import {focusHeading, redraw, reportOutcome} from './signals.js';

/** @import {Child} from './shapes.js' */

/**
 * The dialog's content does not change while it is open. `outdated` returns why the view's latest data
 * contradicts it, or an empty string. `execute` returns the success message. `choice` labels one of several alternatives.
 * The success message is removed once `isOutcomeCurrent` returns false. `field` asks for one more text, which is passed on as `typed`.
 * @typedef {{title: string, choice?: string, effects: Child[], needsReason?: boolean, isWithoutReason?: boolean, button: string,
 *     field?: {label: string, pattern: string, hint: string},
 *     commandFor: (reason: string, typed: string) => string[], outdated: (data: any) => string, isOutcomeCurrent?: (data: any) => boolean,
 *     execute: (reason: string, headers: Record<string, string>, typed: string) => Promise<Child>}} Action
 */

const dialog = /** @type {HTMLDialogElement} */ (byId('dialog'));

/** @type {{alternatives: Action[], action: Action, reason: string, typed: string, attempt: Attempt} | null} */
let form = null;

// The typed reason is kept if the dialog is outdated, or is closed by something other than the user.
let draft = {owner: '', reason: ''};

/** @param {Action} action */
const ownerOf = (action) => `${signedIn.get()} ${action.title}`;

async function submit() {
    if (!form || form.attempt.isBusy) return;
    const submitted = form;
    const running = submitted.attempt.run((headers) => submitted.action.execute(submitted.reason, headers, submitted.typed));
    redraw();
    const message = await running;
    if (message && form === submitted) dialog.close();
    if (message) reportOutcome(message, submitted.action.isOutcomeCurrent);
    else if (form !== submitted) reportOutcome([submitted.action.title, ' ', submitted.attempt.mayBeWritten ? 'No response was received, so the change may have been applied.' : 'The change was not applied.']);
    else redraw();
}

/** @param {NonNullable<typeof form>} shown */
function choices(shown) {
    /** @param {Action} action */
    const choose = (action) => {
        Object.assign(shown, {action, attempt: new Attempt()});
        redraw();
    };
    // A write whose outcome is unknown may only be repeated unchanged.
    return h('p', {class: 'choices', role: 'radiogroup', 'aria-label': 'Method'},
        shown.alternatives.map((each) => radio('method', each.choice ?? '', each === shown.action, () => choose(each), shown.attempt.isLocked)));
}

/** @param {NonNullable<typeof form>} shown */
function fieldInput(shown) {
    const {field} = shown.action;
    const oninput = (/** @type {{target: HTMLInputElement}} */ {target}) => {
        shown.typed = target.value;
        redraw();
    };
    return field && h('p', {class: 'pair', onkeydown: ignoreEnter}, h('label', null, field.label, h('input', {
        name: 'typed', value: shown.typed, required: true, pattern: field.pattern, title: field.hint, readonly: shown.attempt.isLocked,
        autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', oninput}), field.hint));
}

/** @param {unknown} data */
export function drawDialog(data) {
    if (!form) return;
    const {action, attempt, reason} = form;
    // A user whose action has an unknown outcome must be able to retry, even if the state has changed.
    const blocker = attempt.isBusy ? '' : writeBlocker() || (attempt.isOutcomeUnknown ? '' : data ? action.outdated(data) : 'The current state could not be loaded.');
    if (dialog.open) draft = {owner: ownerOf(action), reason: blocker ? reason : ''};
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        submit();
    };
    patchChildren(dialog, h('form', {onsubmit},
        h('h2', {id: 'dialog-title'}, action.title),
        form.alternatives.length > 1 && choices(form),
        h('ul', {class: 'effects'}, action.effects.filter(Boolean).map((each) => h('li', null, each instanceof Node ? each.cloneNode(true) : each))),
        fieldInput(form),
        !action.isWithoutReason && reasonInputs(form, Boolean(action.needsReason), attempt.isLocked),
        equivalentCommand(action.commandFor(reason, form.typed)),
        h('footer', null, h('p', {class: 'acts'},
            h('button', {type: 'button', onclick: () => dialog.close()}, attempt.isLocked ? 'Close' : 'Cancel'),
            h('button', {class: 'danger', disabled: Boolean(blocker), 'aria-busy': attempt.isBusy && 'true', onclick: ignoreDoubleClick}, action.button)),
        h('div', {class: 'error', role: 'alert'}, attempt.explanation(), blocker && h('p', null, blocker)))));
}

/** @param {Action[]} actions These are alternatives, and the first is the default. */
export function confirmAction(...actions) {
    // Each render consumes its nodes, so the effects are wrapped in nodes that can be cloned.
    const alternatives = actions.map((action) => ({...action, effects: action.effects.map((each) => each && h('div', null, each))}));
    form = {alternatives, action: alternatives[0], reason: draft.owner === ownerOf(actions[0]) ? draft.reason : '', typed: '', attempt: new Attempt()};
    dialog.replaceChildren();
    redraw();
    dialog.showModal();
    /** @type {HTMLElement} */ (dialog.querySelector('.pair input, footer button')).focus({preventScroll: true});
}

export function closeDialog() {
    if (form && dialog.open && !form.attempt.isBusy) draft = {owner: ownerOf(form.action), reason: form.reason};
    dialog.close();
}

dialog.addEventListener('close', () => {
    if (dialog.open) return;
    form = null;
    if (!byId('main').contains(document.activeElement)) focusHeading();
});
