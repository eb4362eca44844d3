// The editor shows the text, then the diff, and only then the save button, so users review what they write.

import {Attempt, ignoreDoubleClick} from './attempt.js';
import {diffView} from './difference.js';
import {byId, h} from './dom.js';
import {fromEditorText, toEditorText} from './lines.js';
import {name, reasonInputs} from './parts.js';
import {hrefTo} from './places.js';
import {writeBlocker} from './pulse.js';
import {focusHeading, redraw, reportOutcome} from './signals.js';
import {isEditableText, putValue} from './value.js';

/** @import {Value} from './value.js' */
/**
 * `reviewed` is the text to save once its diff is shown. It is null during editing.
 * @typedef {{base: Value & {text: string}, typed: string, reviewed: string | null, reason: string, attempt: Attempt}} Draft
 */

/** Drafts are stored by key, so they survive navigation. @type {Map<string, Draft>} */
const drafts = new Map();

addEventListener('beforeunload', (event) => {
    if ([...drafts.values()].some(({base, typed}) => typed !== toEditorText(base.text))) event.preventDefault();
});

/** @param {string} id */
function drawAndFocus(id) {
    redraw();
    byId(id).focus();
}

/** @param {Value & {text: string}} base */
export function beginDraft(base) {
    drafts.set(base.key, {base, typed: toEditorText(base.text), reviewed: null, reason: '', attempt: new Attempt()});
    drawAndFocus('text');
}

/** @param {Draft} draft */
function review(draft) {
    Object.assign(draft, {reviewed: fromEditorText(draft.base.text, draft.typed), attempt: new Attempt()});
    drawAndFocus('what-changes');
}

/** @param {Draft} draft */
function discard(draft) {
    drafts.delete(draft.base.key);
    redraw();
    focusHeading();
}

/** @param {Draft} draft @param {string} text */
async function put(draft, text) {
    const {base, attempt} = draft;
    if (attempt.isBusy) return;
    const running = attempt.run((headers) => putValue({...base, bytes: new TextEncoder().encode(text)}, base, draft.reason, headers));
    redraw();
    const version = await running;
    if (version === null) {
        const isVisible = [...document.forms].some((form) => form.dataset.key === `looking ${base.key}`);
        if (isVisible) return void redraw();
        return void reportOutcome([name(base.key), attempt.mayBeWritten ? ': no response was received, so it may have been saved. ' : ' was not saved. ', h('a', {href: hrefTo('config', base.key)}, 'Return to your draft')]);
    }
    drafts.delete(base.key);
    reportOutcome([name(base.key), ` was saved as version ${version}. `, h('a', {href: hrefTo('config', base.key, {at: base.revision})}, `View version ${base.version}`)]);
}

/** @param {Draft} draft @param {Value | null} current */
function conflictNotice(draft, current) {
    if (!current) return h('p', {class: 'notice', role: 'alert'}, 'The key was deleted while you were editing. Your draft is kept here, but cannot be saved.');
    const message = [h('bdi', null, current.author || 'Another client'), ` saved version ${current.version} while you were editing. Your draft is kept.`];
    if (!isEditableText(current) || current.session) return h('p', {class: 'notice', role: 'alert'}, message, ' That version cannot be edited in the web UI.');
    const onclick = () => review(Object.assign(draft, {base: current}));
    return h('div', {class: 'notice'}, h('p', {role: 'alert'}, message), diffView(draft.base.text, current.text),
        h('p', null, h('button', {type: 'button', class: 'plain', onclick}, `Compare with version ${current.version}`)));
}

/** @param {Draft} draft */
function editForm(draft) {
    const area = h('textarea', {
        id: 'text', spellcheck: 'false', autocapitalize: 'off', rows: Math.min(24, Math.max(8, draft.base.text.split('\n').length + 1)),
        oninput: (/** @type {{target: HTMLTextAreaElement}} */ {target}) => { draft.typed = target.value; }});
    area.textContent = draft.typed;
    return h('div', {'data-key': `writing ${draft.base.key}`}, h('label', {for: 'text'}, `New value (version ${draft.base.version + 1})`), area,
        h('p', {class: 'acts'}, h('button', {onclick: () => discard(draft)}, 'Discard'), h('button', {class: 'main', onclick: () => review(draft)}, 'Review changes')));
}

/** @param {Draft} draft @param {string} text @param {boolean} isOutdated */
function reviewForm(draft, text, isOutdated) {
    const {base, attempt} = draft;
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        put(draft, text);
    };
    const resumeEditing = () => {
        Object.assign(draft, {reviewed: null, attempt: new Attempt()});
        drawAndFocus('text');
    };
    const blocker = attempt.isBusy ? '' : writeBlocker();
    return h('form', {'data-key': `looking ${base.key}`, onsubmit},
        h('h2', {id: 'what-changes', tabindex: -1}, `Changes from version ${base.version}`), diffView(base.text, text),
        reasonInputs(draft, false, attempt.isLocked),
        h('p', {class: 'quiet'}, 'Watchers are notified immediately. The value is saved only if no other client has changed the key. You can roll it back later.'),
        h('p', {class: 'acts'}, h('button', {type: 'button', disabled: attempt.isBusy, onclick: resumeEditing}, 'Continue editing'),
            h('button', {class: 'main', disabled: text === base.text || isOutdated || Boolean(blocker), 'aria-busy': attempt.isBusy && 'true', onclick: ignoreDoubleClick}, `Save version ${base.version + 1}`)),
        h('div', {class: 'error', role: 'alert'}, attempt.explanation(), blocker && h('p', null, blocker)));
}

/** Returns null if the key has no draft. @param {string} key @param {Value | null} current */
export function editor(key, current) {
    const draft = drafts.get(key);
    if (!draft) return null;
    // The newer version may be the user's own write, whose response has not arrived.
    const isOutdated = current?.revision !== draft.base.revision && !draft.attempt.isLocked;
    return h('div', {'data-key': 'editor'}, draft.reviewed === null ? editForm(draft) : reviewForm(draft, draft.reviewed, isOutdated), isOutdated && conflictNotice(draft, current));
}
