// First the text, then what differs, then the button: nobody puts what he has not seen.

import {Attempt, ignoreDoubleClick} from './attempt.js';
import {difference} from './difference.js';
import {byId, h} from './dom.js';
import {asTyped, toType} from './lines.js';
import {name, noteInputs} from './parts.js';
import {to} from './places.js';
import {whyNoWrites} from './pulse.js';
import {done, focusHeading, redraw} from './signals.js';
import {isPlain, putValue} from './value.js';

/** @import {Value} from './value.js' */
/**
 * `seen` is the text that is to be put, once its difference is shown; null while it is being written.
 * @typedef {{base: Value & {text: string}, typed: string, seen: string | null, reason: string, attempt: Attempt}} Draft
 */

/** By key. A draft outlives a walk through the page. @type {Map<string, Draft>} */
const drafts = new Map();

addEventListener('beforeunload', (event) => {
    if ([...drafts.values()].some(({base, typed}) => typed !== toType(base.text))) event.preventDefault();
});

/** @param {string} id */
function drawAndFocus(id) {
    redraw();
    byId(id).focus();
}

/** @param {Value & {text: string}} base */
export function beginDraft(base) {
    drafts.set(base.key, {base, typed: toType(base.text), seen: null, reason: '', attempt: new Attempt()});
    drawAndFocus('text');
}

/** @param {Draft} draft */
function look(draft) {
    Object.assign(draft, {seen: asTyped(draft.base.text, draft.typed), attempt: new Attempt()});
    drawAndFocus('what-changes');
}

/** @param {Draft} draft */
function giveUp(draft) {
    drafts.delete(draft.base.key);
    redraw();
    focusHeading();
}

/** @param {Draft} draft @param {string} text */
async function put(draft, text) {
    const {base, attempt} = draft;
    if (attempt.isBusy) return;
    const running = attempt.run((fields) => putValue({...base, bytes: new TextEncoder().encode(text)}, base, draft.reason, fields));
    redraw();
    const version = await running;
    if (version === null) {
        const isInSight = [...document.forms].some((form) => form.dataset.key === `looking ${base.key}`);
        if (isInSight) return void redraw();
        return void done([name(base.key), attempt.mayBeWritten ? ': no response was received, so it may have been saved. ' : ' was not saved. ', h('a', {href: to('config', base.key)}, 'Return to your draft')]);
    }
    drafts.delete(base.key);
    done([name(base.key), ` was saved as version ${version}. `, h('a', {href: to('config', base.key, {at: base.revision})}, `View version ${base.version}`)]);
}

/** @param {Draft} draft @param {Value | null} present */
function meanwhile(draft, present) {
    if (!present) return h('p', {class: 'notice', role: 'alert'}, 'The key was deleted while you were editing. Your draft is kept here, but cannot be saved.');
    const news = [h('bdi', null, present.author || 'Another client'), ` saved version ${present.version} while you were editing. Your draft is kept.`];
    if (!isPlain(present) || present.session) return h('p', {class: 'notice', role: 'alert'}, news, ' That version cannot be edited in the web UI.');
    const onclick = () => look(Object.assign(draft, {base: present}));
    return h('div', {class: 'notice'}, h('p', {role: 'alert'}, news), difference(draft.base.text, present.text),
        h('p', null, h('button', {type: 'button', class: 'plain', onclick}, `Compare with version ${present.version}`)));
}

/** @param {Draft} draft */
function writing(draft) {
    const area = h('textarea', {
        id: 'text', spellcheck: 'false', autocapitalize: 'off', rows: Math.min(24, Math.max(8, draft.base.text.split('\n').length + 1)),
        oninput: (/** @type {{target: HTMLTextAreaElement}} */ {target}) => { draft.typed = target.value; }});
    area.textContent = draft.typed;
    return h('div', {'data-key': `writing ${draft.base.key}`}, h('label', {for: 'text'}, `New value (version ${draft.base.version + 1})`), area,
        h('p', {class: 'acts'}, h('button', {onclick: () => giveUp(draft)}, 'Discard'), h('button', {class: 'main', onclick: () => look(draft)}, 'Review changes')));
}

/** @param {Draft} draft @param {string} text @param {boolean} isOutdated */
function looking(draft, text, isOutdated) {
    const {base, attempt} = draft;
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        put(draft, text);
    };
    const goOn = () => {
        Object.assign(draft, {seen: null, attempt: new Attempt()});
        drawAndFocus('text');
    };
    const hindrance = attempt.isBusy ? '' : whyNoWrites();
    return h('form', {'data-key': `looking ${base.key}`, onsubmit},
        h('h2', {id: 'what-changes', tabindex: -1}, `Changes from version ${base.version}`), difference(base.text, text),
        noteInputs(draft, false, attempt.isFixed),
        h('p', {class: 'quiet'}, 'Watchers are notified immediately. The value is saved only if no other client has changed the key. You can roll it back later.'),
        h('p', {class: 'acts'}, h('button', {type: 'button', disabled: attempt.isBusy, onclick: goOn}, 'Continue editing'),
            h('button', {class: 'main', disabled: text === base.text || isOutdated || Boolean(hindrance), 'aria-busy': attempt.isBusy && 'true', onclick: ignoreDoubleClick}, `Save version ${base.version + 1}`)),
        h('div', {class: 'error', role: 'alert'}, attempt.explanation(), hindrance && h('p', null, hindrance)));
}

/** Null: that key is not being changed. @param {string} key @param {Value | null} present */
export function editor(key, present) {
    const draft = drafts.get(key);
    if (!draft) return null;
    // The newer version may be his own, whose answer has not come.
    const isOutdated = present?.revision !== draft.base.revision && !draft.attempt.isFixed;
    return h('div', {'data-key': 'editor'}, draft.seen === null ? writing(draft) : looking(draft, draft.seen, isOutdated), isOutdated && meanwhile(draft, present));
}
